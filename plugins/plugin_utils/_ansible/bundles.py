# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the *bundle* for a step's calls: the module that has their operations, and runs them in one go.

Ansible builds each module's payload in every run, at about a second per MB, and sends all of it with every call.
So there are few bundles. Most calls of a change travel in two of them: the small one, and that of its product.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from .._records import Facts, Result

PREFIX = "dbfleet.upgrade."

_RECORDS = {"node_copies", "node_handback", "node_journal", "node_lock", "node_note", "node_record"}
_INSPECTION = {"node_info", "node_install_info", "node_start_info"}
_HOST = {
    "cloudant_copies_info",
    "cloudant_install",
    "haproxy_config_info",
    "http_watch",
    "influxdb_legacy_fingerprint",
    "influxdb_migrated_shards",
    "node_hold",
}
_ANY_PRODUCT = {"node_health_info", "node_package", "node_package_info", "node_service", "node_swap"}
_COUCHDB = {"cloudant_baseline", "cloudant_config", "cloudant_config_info", "cloudant_copies_info"}
_INFLUXDB = {
    "influxdb2_change_info",
    "influxdb2_node_info",
    "influxdb2_tasks",
    "influxdb_backup",
    "influxdb_catch_up",
    "influxdb_convert_shards",
    "influxdb_data_check",
    "influxdb_data_verify",
    "influxdb_endpoint_info",
    "influxdb_node_info",
    "influxdb_rehearsal",
    "influxdb_restart_info",
    "influxdb_snapshot_info",
    "influxdb_trial",
}
_OTHER = {
    "cloudant_security_sync",
    "cloudant_trial",
    "http_info",
    "influxdb_fingerprint",
    "influxdb_join",
    "influxdb_join_info",
    "node_backup",
    "node_cleanup",
    "node_container",
    "node_package",
    "node_restore",
    "node_state_info",
}
OPERATIONS = {
    "fleet_calls": _RECORDS | {"swap_poll", "trial_poll"},
    "fleet_calls_host": _RECORDS | _INSPECTION | _HOST,
    "fleet_calls_couchdb": _RECORDS | _INSPECTION | _ANY_PRODUCT | _COUCHDB,
    "fleet_calls_influxdb": _RECORDS | _INSPECTION | _ANY_PRODUCT | _INFLUXDB,
    "fleet_calls_other": _RECORDS | _OTHER,
}
"""What each bundle has in its payload. For _ANY_PRODUCT, a product's bundle has only that product's code."""
PUBLIC = {
    "influxdb_backup",
    "influxdb_data_check",
    "influxdb_data_verify",
    "influxdb_rehearsal",
    "influxdb_trial",
    "node_copies",
}
"""The operations that users can call too, as modules of the same name."""
INTERNAL = set().union(*OPERATIONS.values()) - PUBLIC
_OF_ANY_MODULE = ("ansible_facts", "warnings", "deprecations")
"""What Ansible adds to a bundle's result, such as the interpreter that it has discovered. The first call gets it."""


@dataclass
class Call:
    """A call of a module or an operation, by its full name."""

    module: str
    arguments: Facts
    dry_run: bool = False
    stops_at: Sequence[str] = ()
    """The keys of its result that keep the later calls of a bundle from running."""
    result: Result | None = None


def is_internal(name: str) -> bool:
    """Return whether a full name is that of an operation which only a bundle can run."""
    return name.startswith(PREFIX) and name.removeprefix(PREFIX) in INTERNAL


def choose(modules: Iterable[str], role: str = "") -> str:
    """Return the full name of the smallest bundle that can run these calls on a node of a role, or ""."""
    if role.startswith("influxdb"):
        larger = ["fleet_calls_influxdb", "fleet_calls_other"]
    elif role.startswith("cloudant"):
        larger = ["fleet_calls_couchdb", "fleet_calls_other"]
    else:
        larger = ["fleet_calls_other"]
    names = set(modules)
    # A step may inspect a server before the run knows its role, or inspect another than the role's.
    for bundle in ["fleet_calls", "fleet_calls_host", *larger, "fleet_calls_couchdb", "fleet_calls_influxdb"]:
        if names <= {PREFIX + operation for operation in OPERATIONS[bundle]}:
            return PREFIX + bundle
    return ""


def arguments(calls: Iterable[Call]) -> Result:
    """Return the arguments of a bundle."""
    described = [
        {
            "module": call.module.removeprefix(PREFIX),
            "arguments": call.arguments,
            "check_mode": call.dry_run,
            "stops_at": call.stops_at,
        }
        for call in calls
    ]
    return {"calls": json.dumps(described, default=str)}  # default converts vault secrets and dates


def responses_in(result: Result) -> list[Result]:
    """Take the results of its calls out of a bundle's result. There are none if it has crashed."""
    responses = [dict(response) for response in result.pop("responses", ())]
    if responses:
        responses[0].update({key: result[key] for key in _OF_ANY_MODULE if key in result})
    return responses

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the module that runs several of a step's calls at once: a *bundle* of the operations behind other modules.

Ansible builds each module's payload in every run, at about a second per MB, and our modules share most of their code.
So a change uses only two: a small one for records and polls, and one for its product.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from .._records import Facts, Result

PREFIX = "dbfleet.upgrade."

_RECORDS = {
    "node_copies",
    "node_handback",
    "node_journal",
    "node_lock",
    "node_note",
    "node_record",
}
_ANY_PRODUCT = {
    "node_health_info",
    "node_info",
    "node_install_info",
    "node_package",
    "node_service",
    "node_start_info",
    "node_swap",
}
_COUCHDB = {
    "cloudant_baseline",
    "cloudant_config",
    "cloudant_config_info",
    "cloudant_copies_info",
}
_INFLUXDB = {
    "influxdb2_change_info",
    "influxdb2_node_info",
    "influxdb_backup",
    "influxdb_catch_up",
    "influxdb_data_check",
    "influxdb_data_verify",
    "influxdb_node_info",
    "influxdb_rehearsal",
    "influxdb_trial",
}
OPERATIONS = {
    "fleet_calls": _RECORDS | {"swap_poll", "trial_poll"},
    "fleet_calls_couchdb": _RECORDS | _ANY_PRODUCT | _COUCHDB,
    "fleet_calls_influxdb": _RECORDS | _ANY_PRODUCT | _INFLUXDB,
}
"""What each bundle has in its payload."""
_CHANGES = ("upgrade", "rollback", "recover")
"""Other runs call too few modules to gain from a product's bundle."""


@dataclass
class Call:
    """A call of a module, by its full name."""

    module: str
    arguments: Facts
    dry_run: bool = False
    stops_at: Sequence[str] = ()
    """The keys of its result that keep the later calls of a bundle from running."""
    result: Result | None = None


def choose(modules: Iterable[str], role: str, direction: str) -> str:
    """Return the full name of the smallest bundle that can run these modules on a node of a role, or ""."""
    candidates = ["fleet_calls"]
    if direction in _CHANGES and role.startswith("influxdb"):
        candidates.append("fleet_calls_influxdb")
    if direction in _CHANGES and role.startswith("cloudant"):
        candidates.append("fleet_calls_couchdb")
    names = set(modules)
    for bundle in candidates:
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

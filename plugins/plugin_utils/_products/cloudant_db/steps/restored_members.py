# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a cluster's members for the playbook restore, which has neither this role's detection nor its defaults."""

from __future__ import annotations

import time
from collections.abc import Sequence

from ...._node.fleet import Fleet
from ...._node.gates import require_readable_peers
from ...._node.inventory import members
from ...._records import Facts
from ...._steps.host import Host
from ..detection import PORT

CONNECT_SECONDS = 90
_OPTIONS = {
    "ssl": "cloudant_db_ssl",
    "validate_certs": "cloudant_db_validate_certs",
    "ca_path": "cloudant_db_ca_path",
    "timeout": "cloudant_db_timeout",
    "username": "cloudant_db_admin_user",
    "password": "cloudant_db_admin_password",
}
"""The variable of each option whose default in the module is also the role's."""


def in_inventory(fleet: Fleet) -> list[str]:
    """Return the hosts of the node's fleet_cluster. A host of another product may use the same name."""
    require_readable_peers(fleet)
    groups = fleet.variables["groups"]
    candidates = [*groups.get("cloudant_db", ()), *groups.get("couchdb", ())]
    if fleet.host.name not in candidates:
        candidates = groups["all"]
    return members(fleet.host.name, fleet.host.hostvars, candidates)


def peers(fleet: Fleet, server: Facts) -> list[str]:
    """Return the Erlang names of the node's current peers. Its own may have changed with a new installation."""
    response = _query(fleet, server, ["name", "membership"])
    return [name for name in response["membership"]["cluster_nodes"] if name != response["name"]]


def wait_for(fleet: Fleet, server: Facts, expected: Sequence[str]) -> list[str]:
    """Await the members, and return all connected nodes. An error is not retried: failed logins cause a lockout."""
    deadline = time.monotonic() + CONNECT_SECONDS
    while True:
        connected = _query(fleet, server, ["membership"])["membership"]["all_nodes"]
        if set(expected) <= set(connected) or time.monotonic() > deadline:
            return list(connected)
        time.sleep(1)


def _query(fleet: Fleet, server: Facts, gather: list[str]) -> Facts:
    return api_client(fleet).call("cloudant_node_info", gather=gather, **connection(fleet, server))


def api_client(fleet: Fleet) -> Host:
    return fleet.host.via(fleet.variables.get("cloudant_db_delegate", "localhost"))


def connection(fleet: Fleet, server: Facts) -> Facts:
    """Return the connection options of a module that api_client() runs."""
    variables = fleet.variables
    options = {option: variables[name] for option, name in _OPTIONS.items() if variables.get(name, "") != ""}
    port = variables.get("cloudant_db_port", PORT)
    published_ports = server["container"].get("ports", {})
    options["port"] = published_ports.get(str(port), port)
    options["host"] = variables.get("cloudant_db_host") or fleet.host.address
    return options

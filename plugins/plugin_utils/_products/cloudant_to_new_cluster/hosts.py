# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Connection options of both clusters. Reads only inventory variables, because most of these hosts are not in the run."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ....module_utils._errors import FleetError
from ....module_utils._http import connection
from ..._records import Facts

NEW = "cloudant_new"
GROUPS = {"old": "cloudant_db", "new": NEW}
"""The clusters' groups unless aliases apply, and always the prefixes of their variables."""
OPTIONS = ("port", "ssl", "validate_certs", "ca_path", "timeout")
PORT = 5984


def new_server(hosts: Sequence[str], hostvars: Facts) -> dict[str, Any]:
    """Return the module options for the new cluster's first host. They include a password and must not become a fact."""
    if not hosts:
        return {"host": "", "username": "", "password": ""}
    facts = _variables(hosts[0], hostvars)
    given = {name: facts.get(f"{NEW}_{name}") for name in OPTIONS}
    return {
        "host": _address(hosts[0], facts, NEW),
        "username": facts.get(f"{NEW}_admin_user") or "",
        "password": facts.get(f"{NEW}_admin_password") or "",
        **{name: value for name, value in given.items() if value not in (None, "")},
    }


def client_options(server: Facts) -> Facts:
    """Return the options of a module that queries one cluster."""
    return {**server, "ca_path": server.get("ca_path") or None}


def nodes(hosts: Sequence[str], hostvars: Facts, prefix: str) -> list[dict[str, Any]]:
    """Return each host's address and port, from its variables with this prefix."""
    found = {host: _variables(host, hostvars) for host in hosts}
    return [
        {"host": _address(host, facts, prefix), "port": int(facts.get(f"{prefix}_port") or PORT)}
        for host, facts in found.items()
    ]


def cluster_hosts(name: str, hostvars: Facts, hosts: Sequence[str]) -> list[str]:
    """Return a host followed by the others with the same fleet_cluster, which can be unset."""
    cluster = hostvars[name].get("fleet_cluster")
    return [name, *(host for host in hosts if host != name and hostvars[host].get("fleet_cluster") == cluster)]


def url(options: Facts) -> str:
    """Return the base URL for module options."""
    return connection.base_url({"port": PORT, **options, "ssl": boolean(options.get("ssl", False))})


def _variables(host: str, hostvars: Facts) -> Facts:
    if host not in hostvars:
        raise FleetError(f"{host} is not in the inventory", remedy="correct cloudant_to_new_cluster_nodes")
    found: Facts = hostvars[host]
    return found


def _address(name: str, facts: Facts, prefix: str) -> str:
    return str(facts.get(f"{prefix}_host") or facts.get("ansible_host") or name)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Connection options of both clusters, from inventory variables only: most of these hosts are not in the run."""

from __future__ import annotations

from collections.abc import Sequence

from ansible.module_utils.parsing.convert_bool import boolean

from ....module_utils._errors import FleetError
from ....module_utils._http import connection
from ..._node.inventory import read_error
from ..._records import Facts, HostVars, Result

NEW = "cloudant_new"
GROUPS = {"old": "cloudant_db", "new": NEW}
"""The clusters' groups unless aliases apply, and always the prefixes of their variables."""
OPTIONS = ("port", "ssl", "validate_certs", "ca_path", "timeout")
PORT = 5984


def new_server(hosts: Sequence[str], hostvars: HostVars) -> Result:
    """Return the module options for the new cluster's first host. They hold a password, and must not become a fact."""
    if not hosts:
        return {"host": "", "username": "", "password": ""}
    variables = _variables(hosts[0], hostvars)
    options: Result = {
        "host": _address(hosts[0], variables, NEW),
        "username": variables.get(f"{NEW}_admin_user") or "",
        "password": variables.get(f"{NEW}_admin_password") or "",
    }
    for name in OPTIONS:
        value = variables.get(f"{NEW}_{name}")
        if value not in (None, ""):
            options[name] = value
    return options


def client_options(server: Facts) -> Facts:
    """Return the options of a module that queries one cluster."""
    return {**server, "ca_path": server.get("ca_path") or None}


def nodes(hosts: Sequence[str], hostvars: HostVars, prefix: str) -> list[Result]:
    """Return each host's address and port, from its variables with this prefix."""
    variables_by_host = {host: _variables(host, hostvars) for host in hosts}
    addresses = []
    for host, variables in variables_by_host.items():
        port = int(variables.get(f"{prefix}_port") or PORT)
        addresses.append({"host": _address(host, variables, prefix), "port": port})
    return addresses


def cluster_hosts(name: str, hostvars: HostVars, hosts: Sequence[str]) -> list[str]:
    """Return a host followed by the others with the same fleet_cluster, which can be unset."""
    cluster = hostvars[name].get("fleet_cluster")
    others = [host for host in hosts if host != name and not read_error(host, hostvars)]
    peers = [host for host in others if hostvars[host].get("fleet_cluster") == cluster]
    return [name, *peers]


def url(options: Facts) -> str:
    """Return the base URL for module options."""
    return connection.base_url({"port": PORT, **options, "ssl": boolean(options.get("ssl", False))})


def _variables(host: str, hostvars: HostVars) -> Facts:
    if host not in hostvars:
        raise FleetError(f"{host} is not in the inventory", remedy="correct cloudant_to_new_cluster_nodes")
    return hostvars[host]


def _address(name: str, variables: Facts, prefix: str) -> str:
    """Return a host's PREFIX_host, or else the address that Ansible connects to."""
    if address := variables.get(f"{prefix}_host"):
        return str(address)
    return str(variables.get("ansible_host") or name)

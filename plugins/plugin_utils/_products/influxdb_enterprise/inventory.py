# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Matches the members of a cluster with the hosts of the inventory. cluster is a result of influxdb_cluster_info."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._errors import FleetError
from ..._node.checks import some
from ..._node.inventory import read_error
from ..._records import Facts
from .node import DATA, host_of, http_port_of, member_in, members_of_kind


def hosts_of(hosts: Sequence[str], hostvars: Mapping[str, Facts], cluster_name: str) -> list[str]:
    """Return the hosts whose fleet_cluster has this name. The name may be empty if all hosts are in one cluster."""
    hosts_by_cluster: dict[str, list[str]] = {}
    errors = []
    for host in hosts:
        if error := read_error(host, hostvars):
            errors.append(f"The variables of {host} cannot be read: {error}")
            continue
        name = str(hostvars[host].get("fleet_cluster") or "")
        hosts_by_cluster.setdefault(name, []).append(host)
    if errors and not (cluster_name and cluster_name in hosts_by_cluster):
        remedy = "make them readable, or name the cluster that takes the data in influxdb_to_enterprise_cluster"
        raise FleetError(errors[0], remedy=remedy)
    if cluster_name in hosts_by_cluster:
        return hosts_by_cluster[cluster_name]
    if len(hosts_by_cluster) == 1 and not cluster_name:
        return list(hosts)

    if cluster_name:
        problem = f"no cluster {cluster_name}"
    elif hosts_by_cluster:
        problem = "several clusters"
    else:
        problem = "no hosts"
    known_names = some(sorted(hosts_by_cluster)) or "none found"
    raise FleetError(
        f"The group influxdb_enterprise has {problem}",
        "the meta and data nodes of the cluster that takes the data, all with one fleet_cluster",
        f"name it in influxdb_to_enterprise_cluster ({known_names})",
    )


def addresses(hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> list[dict[str, Any]]:
    """Return the API address of each host."""
    return [{"host": api_host(host, hostvars[host])} for host in hosts]


def api_host(host: str, variables: Facts) -> str:
    """Return the name or address at which the API of an inventory host is reached."""
    for name in ("influxdb_enterprise_host", "ansible_host"):
        if variables.get(name):
            return str(variables[name])
    return str(host)


def members_of(cluster: Facts, hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> dict[str, str]:
    """Return the host of each data node that is in the inventory, by cluster address.

    If any host is not a data node, the result also has the key "".
    """
    host_by_address = {}
    for host in reversed(hosts):  # so that the first of several matching hosts wins
        names = [host.lower(), api_host(host, hostvars[host]).lower()]
        member = member_in(cluster, {"kind": DATA, "names": names})
        host_by_address[member.get("address", "")] = host
    return host_by_address


def data_nodes(cluster: Facts, hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> list[dict[str, Any]]:
    """Return the HTTP endpoint of each data node: its inventory address, or else its cluster name."""
    host_by_address = members_of(cluster, hosts, hostvars)
    endpoints = []
    for member in members_of_kind(cluster, DATA):
        host = host_by_address.get(member["address"])
        address = api_host(host, hostvars[host]) if host else host_of(member)
        endpoints.append({"host": address, "port": http_port_of(member)})
    return endpoints


def speaks_https(cluster: Facts) -> bool:
    """Return whether the data nodes use HTTPS."""
    return any(member["https"] for member in members_of_kind(cluster, DATA))

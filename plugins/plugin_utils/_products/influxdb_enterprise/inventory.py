# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Matches the members of a cluster with the hosts of the inventory."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._errors import FleetError
from ..._node.checks import some
from ..._records import Facts
from .node import DATA, host_of, member_in


def hosts_of(hosts: Sequence[str], hostvars: Mapping[str, Facts], cluster: str) -> list[str]:
    """Return the hosts of a cluster. Its name is required if the inventory has several."""
    clusters: dict[str, list[str]] = {}
    for host in hosts:
        clusters.setdefault(str(hostvars[host].get("fleet_cluster") or ""), []).append(host)
    if cluster in clusters:
        return clusters[cluster]
    if len(clusters) == 1 and not cluster:
        return next(iter(clusters.values()))
    raise FleetError(
        f"The group influxdb_enterprise has {f'no cluster {cluster}' if cluster else 'several clusters' if clusters else 'no hosts'}",
        "the meta and data nodes of the cluster that takes the data, all with one fleet_cluster",
        f"name it in influxdb_to_enterprise_cluster ({some(sorted(clusters)) or 'none found'})",
    )


def addresses(hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> list[dict[str, Any]]:
    """Return the API address of each host."""
    return [{"host": _address(host, hostvars[host])} for host in hosts]


def _address(host: str, facts: Facts) -> str:
    return str(facts.get("influxdb_enterprise_host") or facts.get("ansible_host") or host)


def members_of(cluster: Facts, hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> dict[str, str]:
    """Return the host of each data node that is in the inventory, by cluster address."""
    known = {}
    for host in reversed(hosts):
        names = [host.lower(), _address(host, hostvars[host]).lower()]
        known[member_in(cluster, {"kind": DATA, "names": names}).get("address", "")] = host
    return known


def data_nodes(cluster: Facts, hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> list[dict[str, Any]]:
    """Return the HTTP endpoint of each data node: its inventory address, or else its cluster name."""
    known = members_of(cluster, hosts, hostvars)
    return [
        {
            "host": _address(host, hostvars[host]) if (host := known.get(member["address"])) else host_of(member),
            "port": int(str(member["http_address"]).rpartition(":")[2]),
        }
        for member in cluster.get("members") or ()
        if member["kind"] == DATA
    ]


def speaks_https(cluster: Facts) -> bool:
    """Return whether the data nodes use HTTPS."""
    return any(member["https"] for member in cluster.get("members") or () if member["kind"] == DATA)

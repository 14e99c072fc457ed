# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Cluster members outside the run (peers), as with --limit. They have no facts, so the cluster's API describes them.

A peer has the keys of a node that the health gates read, so both go into one list.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._release import number
from ..._node.checks import finding, some
from ..._records import Facts, Finding
from ..._versions import release
from ..influxdb.records import EnterpriseNode
from .node import (
    DATA,
    META,
    host_of,
    member_in,
    needs_joint_rollback,
    nodes,
    rollback_state,
    uses_https,
)


def candidates(
    hosts: Sequence[str], hostvars: Mapping[str, Facts], in_run: Sequence[str], port: int
) -> list[dict[str, Any]]:
    """Return the inventory hosts that may run a peer, each as a meta node to query. Empty if the run has the whole cluster."""
    known = nodes(in_run, hostvars)
    services = {(one["machine"]["hostname"], one["kind"]) for one in known}
    port = next((one["address"]["port"] for one in known if one["kind"] == META), port)
    https = uses_https(known, META) or any(one["settings"].get("meta_https") for one in known)
    found = []
    for host in hosts:
        facts = hostvars[host]
        node = facts.get("influxdb_enterprise_node") if host in in_run else None
        if not node:
            address = str(facts.get("influxdb_enterprise_host") or facts.get("ansible_host") or host)
            found.append(_peer(META, address, port, https, names=[host.lower(), address.lower()]))
        elif (node["combined"] or node["runs_both"]) and any(
            (node["machine"]["hostname"], kind) not in services for kind in (META, DATA)
        ):
            found.append(_peer(META, node["address"]["host"], port, https, names=node["names"], in_run=True))
    return found


def peers(cluster: Facts, known: Sequence[Facts], hosts: Sequence[Facts]) -> list[Facts]:
    """Return the peers. cluster is the result of influxdb_cluster_info for the known nodes and the candidates (hosts).

    There are none if the inventory cannot account for them: they might be in this run under another fleet_cluster, and restart
    at the same time. Preflight then reports member-missing.
    """
    if "members" not in cluster:
        return list(hosts)  # the next query reports why they do not respond
    own = [member_in(cluster, one) for one in known]
    outside = [member for member in cluster["members"] if member not in own]
    # A second server on a host of the run may be unrelated to the cluster.
    hosts = [
        one
        for one in hosts
        if not one.get("in_run") or all(member_in(cluster, {**one, "kind": kind}) for kind in (META, DATA))
    ]
    if len({host_of(member) for member in outside}) > len(hosts):
        return []
    return [
        _peer(
            one["kind"],
            _address(one, cluster, hosts),
            int(one["http_address"].rpartition(":")[2]),
            one["https"],
            member=one,
        )
        for one in outside
    ]


def _peer(kind: str, host: str, port: int, https: bool, **more: Any) -> dict[str, Any]:
    return {
        "kind": kind,
        "address": {"host": host, "port": port},
        "settings": {"http": {"https": https}},
        "member": {},
        "resume": None,
        **more,
    }


def _address(member: Facts, cluster: Facts, hosts: Sequence[Facts]) -> str:
    """Prefer the inventory's address, because the cluster's names may not resolve on the controller."""
    responded = [
        one["host"]
        for one in cluster["meta_nodes"]
        if one["reached"] and host_of({"address": one["raft_address"]}) == host_of(member)
    ]
    named = [one["address"]["host"] for one in hosts if member_in(cluster, {**one, "kind": member["kind"]}) == member]
    return str(next(iter(responded + named), host_of(member)))


def peer_findings(
    node: EnterpriseNode, cluster: Facts, outside: Sequence[Facts], target: str, direction: str, backup: str
) -> list[Finding]:
    """Return the findings about changing this node without its peers."""
    addresses = {one["member"].get("address") for one in outside}
    members = [one for one in cluster.get("members") or () if one["address"] in addresses and one["version"]]
    if not members:
        return []
    if direction == "rollback":
        change = rollback_state(node)["last"]
        return _rollback_findings(node, members, change) if change else []
    if release(node["version"]) >= release(target):
        return []
    behind = [one for one in members if release(number(one["version"])) < release(target)]
    found = _deferred(node, behind)
    if node["kind"] == DATA and (metas := _listed(behind, META)):
        message = f"Meta nodes outside this run are older than {target}: {metas}"
        found.append(finding("member-order", "error", message, "upgrade all meta nodes before any data node"))
    if backup == "full" and any(one["tcp_address"] == cluster["leader"] for one in behind):
        message = f"The meta leader {cluster['leader']} takes the full backup and is not in this run"
        found.append(finding("backup-refused", "error", message, "include the leader in the first run"))
    return found


def _rollback_findings(node: EnterpriseNode, members: Sequence[Facts], change: Facts) -> list[Finding]:
    ahead = [one for one in members if release(number(one["version"])) > release(change["source"])]
    if ahead and needs_joint_rollback(node, change["source"], change["target"]):
        message = f"All nodes must roll back to {change['source']} together. Not in this run: {some(one['address'] for one in ahead)}"
        return [finding("member-missing", "error", message, "include the whole cluster")]
    if node["kind"] == META and (data := _listed(ahead, DATA)):
        message = f"Data nodes outside this run are newer than {change['source']}: {data}"
        return [finding("member-order", "error", message, "roll back all data nodes before any meta node")]
    return _deferred(node, ahead)


def _deferred(node: EnterpriseNode, different: Sequence[Facts]) -> list[Finding]:
    if node["kind"] != DATA or not (data := _listed(different, DATA)):
        return []
    message = f"Queries can be incomplete, and the data cannot be verified, while other data nodes run another version: {data}"
    return [finding("verification-deferred", "warning", message, "finish with a run on the whole cluster")]


def _listed(members: Sequence[Facts], kind: str) -> str:
    return some(one["address"] for one in members if one["kind"] == kind)

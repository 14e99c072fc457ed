# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds and checks the cluster members outside the run (peers), as with --limit.

Peers have no facts, so the cluster's API describes them. A peer has the keys of a node that the health gates read, so
both go into one list. Members count as peers only if the inventory has enough other hosts to account for them.

The findings keep the order of a change across runs: meta nodes are upgraded before data nodes and rolled back after
them, and a joint rollback includes every node. They ignore a peer that reports no version.
Throughout this file, cluster is the result of influxdb_cluster_info.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._release import number
from ..._node.checks import finding, some
from ..._records import Facts, Finding
from ..._versions import Release, release
from ..influxdb.records import EnterpriseNode
from .inventory import api_host
from .node import (
    DATA,
    META,
    host_in,
    host_of,
    http_port_of,
    member_in,
    needs_joint_rollback,
    nodes,
    rollback_state,
    uses_https,
)


def candidates(
    hosts: Sequence[str], hostvars: Mapping[str, Facts], in_run: Sequence[str], default_port: int
) -> list[dict[str, Any]]:
    """Return the inventory hosts that may run a peer, each as a meta node to query.

    These are the hosts that the run has not inspected, and those with a second node that it has not inspected. The list
    is empty if the run has the whole cluster.
    """
    inspected = nodes(in_run, hostvars)
    meta_ports = [node["address"]["port"] for node in inspected if node["kind"] == META]
    port = meta_ports[0] if meta_ports else default_port
    https = uses_https(inspected, META) or any(node["settings"].get("meta_https") for node in inspected)

    possible_peers = []
    for host in hosts:
        facts = hostvars[host]
        node = facts.get("influxdb_enterprise_node") if host in in_run else None
        if not node:
            address = api_host(host, facts)
            possible_peers.append(_peer(META, address, port, https, names=[host.lower(), address.lower()]))
        elif _has_uninspected_sibling(node, inspected):
            possible_peers.append(_peer(META, node["address"]["host"], port, https, names=node["names"], in_run=True))
    return possible_peers


def _has_uninspected_sibling(node: EnterpriseNode, inspected: Sequence[EnterpriseNode]) -> bool:
    """Return whether the node's host has both kinds of node, of which the run includes only one."""
    if not node["combined"] and not node["runs_both"]:
        return False
    hostname = node["machine"]["hostname"]
    inspected_kinds = {other["kind"] for other in inspected if other["machine"]["hostname"] == hostname}
    return META not in inspected_kinds or DATA not in inspected_kinds


def peers(cluster: Facts, inspected: Sequence[Facts], possible_peers: Sequence[Facts]) -> list[Facts]:
    """Return the peers. cluster was queried through the inspected nodes and the result of candidates().

    There are none if the inventory cannot account for them: they might be in this run under another fleet_cluster, and
    restart at the same time. Preflight then reports member-missing.
    """
    if "members" not in cluster:
        return list(possible_peers)  # the next query reports why they do not respond
    members_in_run = [member_in(cluster, node) for node in inspected]
    members_outside = [member for member in cluster["members"] if member not in members_in_run]
    hosts = [candidate for candidate in possible_peers if _can_account_for_peer(candidate, cluster)]
    machines_outside = {host_of(member) for member in members_outside}
    if len(machines_outside) > len(hosts):
        return []

    records: list[Facts] = []
    for member in members_outside:
        address = _reachable_address(member, cluster, hosts)
        records.append(_peer(member["kind"], address, http_port_of(member), member["https"], member=member))
    return records


def _can_account_for_peer(candidate: Facts, cluster: Facts) -> bool:
    if not candidate.get("in_run"):
        return True
    # A second server on a host of the run may be unrelated to the cluster.
    return all(member_in(cluster, {**candidate, "kind": kind}) for kind in (META, DATA))


def _peer(kind: str, host: str, port: int, https: bool, **further_keys: Any) -> dict[str, Any]:
    return {
        "kind": kind,
        "address": {"host": host, "port": port},
        "settings": {"http": {"https": https}},
        "member": {},
        "resume": None,
        **further_keys,
    }


def _reachable_address(member: Facts, cluster: Facts, hosts: Sequence[Facts]) -> str:
    """Return the address at which a member's host has responded, or else the inventory's, or else the cluster's."""
    for meta_node in cluster["meta_nodes"]:
        if meta_node["reached"] and host_in(meta_node["raft_address"]) == host_of(member):
            return str(meta_node["host"])
    for candidate in hosts:
        if member_in(cluster, {**candidate, "kind": member["kind"]}) == member:
            return str(candidate["address"]["host"])
    return host_of(member)  # the last choice, because the cluster's names may not resolve on the controller


def peer_findings(
    node: EnterpriseNode, cluster: Facts, outside: Sequence[Facts], target: str, direction: str, backup: str
) -> list[Finding]:
    """Return the findings about changing this node without its peers (outside). backup is the kind of backup."""
    peer_addresses = {peer["member"].get("address") for peer in outside}
    all_members = cluster.get("members") or ()
    members = [member for member in all_members if member["address"] in peer_addresses and member["version"]]
    if not members:
        return []
    if direction == "rollback":
        return _rollback_findings(node, members)
    if release(node["version"]) >= release(target):
        return []

    older = [member for member in members if _release_of(member) < release(target)]
    findings = _deferred_verification(node, older)
    older_meta_nodes = _addresses(older, META)
    if node["kind"] == DATA and older_meta_nodes:
        message = f"Meta nodes outside this run are older than {target}: {some(older_meta_nodes)}"
        findings.append(finding("member-order", "error", message, "upgrade all meta nodes before any data node"))
    if backup == "full" and any(member["tcp_address"] == cluster["leader"] for member in older):
        message = f"The meta leader {cluster['leader']} takes the full backup and is not in this run"
        findings.append(finding("backup-refused", "error", message, "include the leader in the first run"))
    return findings


def _rollback_findings(node: EnterpriseNode, members: Sequence[Facts]) -> list[Finding]:
    change = rollback_state(node)["last"]
    if not change:
        return []
    old_version = change["source"]
    newer = [member for member in members if _release_of(member) > release(old_version)]
    if newer and needs_joint_rollback(node, old_version, change["target"]):
        left_out = some(member["address"] for member in newer)
        message = f"All nodes must roll back to {old_version} together. Not in this run: {left_out}"
        return [finding("member-missing", "error", message, "include the whole cluster")]
    newer_data_nodes = _addresses(newer, DATA)
    if node["kind"] == META and newer_data_nodes:
        message = f"Data nodes outside this run are newer than {old_version}: {some(newer_data_nodes)}"
        return [finding("member-order", "error", message, "roll back all data nodes before any meta node")]
    return _deferred_verification(node, newer)


def _deferred_verification(node: EnterpriseNode, on_other_version: Sequence[Facts]) -> list[Finding]:
    """Return a warning for a data node if the run leaves other data nodes on another version."""
    data_nodes = _addresses(on_other_version, DATA)
    if node["kind"] != DATA or not data_nodes:
        return []
    message = (
        "Queries can be incomplete, and the data cannot be verified, while other data nodes run another version:"
        f" {some(data_nodes)}"
    )
    return [finding("verification-deferred", "warning", message, "finish with a run on the whole cluster")]


def _release_of(member: Facts) -> Release:
    """Return the version of the cluster product that a member reports."""
    return release(number(member["version"]))


def _addresses(members: Sequence[Facts], kind: str) -> list[str]:
    return [member["address"] for member in members if member["kind"] == kind]

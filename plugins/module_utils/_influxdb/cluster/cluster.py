# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a cluster's members, shards and problems from its meta leader."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import time

from ..._errors import FleetError, name_list
from ..._http import connection
from ..api.metadata import INTERNAL
from . import membership, survival
from .data_nodes import DataNodes

try:
    from typing import Any, Callable, Dict, Iterable, List, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass


PAUSE = 1.0
REBALANCE = "What to do: run the playbook dbfleet.upgrade.influxdb_rebalance"
REREADS = 3
"""A replica is also "not found" while its owner is slow to respond, or before the first write has reached it."""


def read_cluster(params, connect, clock=time.time, sleep=time.sleep, data_nodes=DataNodes):
    # type: (Found, Callable[[Found], Any], Callable[[], float], Callable[[float], Any], Any) -> Found
    """Return the result of influxdb_cluster_info. connect makes a MetaNode from the module's parameters and one address.

    Elections and gossip make a healthy cluster look unhealthy for seconds, so such a state counts only after params["patience"].
    """
    end = clock() + params["patience"]
    named = {endpoint["address"].lower() for endpoint in params.get("data_nodes") or ()}
    history = []  # type: List[Found]
    while True:
        try:
            client, leader, nodes = find_leader(params, connect)
        except FleetError as error:
            if error.facts["reason"] != "no-leader" or clock() >= end:
                raise
        else:
            members = client.members()
            announced = {member["address"]: member["version"] for member in members}
            direct = data_nodes(params, members)
            _confirm_versions(members, nodes, direct, named)
            problems = _member_problems(nodes, leader, members)
            history.append(_versions(members))
            is_unsettled = any(problem["id"] != "meta-unreached" for problem in problems) or not _is_stable(
                history, leader
            )
            if not is_unsettled or clock() >= end:
                break
        sleep(PAUSE)
    found = {
        "meta_nodes": nodes,
        "leader": leader["raft_address"],
        "members": members,
        "versions": _versions(members),
    }  # type: Found
    if not params["shards"]:
        return dict(found, problems=problems)

    shards, lost = _read_shards(client, members, sleep)
    data_members = [member for member in members if member["kind"] == "data"]
    listed = [member for member in data_members if member["address"].lower() in named]
    if membership.user_databases(shards):
        # A detached node seems to have lost its shards, but a rebalance would not help it.
        suspects = {member["address"] for member in listed}.union(address for _number, address in lost)
        checked = membership.check_databases(sorted(suspects), shards, client, direct, sleep)
    else:
        checked = membership.check_announcements(listed, announced)
    lost = {(number, address) for number, address in lost if address not in checked.detached}
    problems = [problem for problem in problems if not _is_explained(problem, checked)]
    problems += _membership_problems(checked, {member["address"] for member in listed if member["version"]})
    problems += _shard_problems(shards, lost, len(data_members))
    return dict(found, shards=shards, problems=problems)


def _is_explained(problem, checked):
    # type: (Found, membership.Membership) -> bool
    """Return whether a problem only says that detached nodes are silent, as they are once their last announcement has expired."""
    return problem["id"] == "member-silent" and set(problem["members"]) <= set(checked.detached)


def _membership_problems(checked, responding):
    # type: (membership.Membership, Set[str]) -> List[Found]
    """Return a problem for each data node that is detached, or that responds to this host and could not be checked."""
    problems = []
    for address, databases in sorted(checked.detached.items()):
        message = "The data node {0} runs without its cluster: it does not know the databases {1}. What to do: {2}"
        message = message.format(address, name_list(sorted(databases)), membership.REATTACH)
        problems.append(_problem("member-detached", message, [address], databases))
    for address, cause in sorted(checked.unknown.items()):
        if address in responding:
            message = (
                "Could not check whether {0} has joined its cluster: {1}. What to do: wait a minute, then see its log"
            )
            problems.append(_problem("member-unchecked", message.format(address, cause.rstrip(".")), [address]))
    return problems


def _read_shards(leader, members, sleep):
    # type: (Any, List[Found], Callable[[float], Any]) -> Tuple[List[Found], Set[Tuple[int, str]]]
    """Return the shards, and shard id and address of each replica that a running data node lacks."""
    running = {member["address"] for member in members if member["version"]}
    shards = leader.shards()
    lost = {replica for replica in survival.lost_replicas(shards) if replica[1] in running}
    for _read in range(REREADS):
        if lost:
            sleep(PAUSE)
            shards = leader.shards()
            lost &= survival.lost_replicas(shards)
    return shards, lost


def _is_stable(history, leader):
    # type: (List[Found], Found) -> bool
    """Meta nodes of InfluxDB Enterprise may not report their own version. Mixed versions then count only if three reads agree."""
    return bool(leader.get("version")) or len(history[-1]) < 2 or history[-3:] == [history[-1]] * 3


def _confirm_versions(members, meta_nodes, data_nodes, named):
    # type: (List[Found], List[Found], Any, Set[str]) -> None
    """Replace gossiped versions by what the nodes report themselves: in gossip, an older announcement can replace a newer one.

    A blank stays, because the cluster has not heard from that member. A data node whose address is not among the named may be out of this
    host's reach, so it is queried only if gossip shows several versions, and its silence means nothing.
    """
    own = {node["raft_address"]: node.get("version") for node in meta_nodes if node["reached"]}
    is_mixed = len(_versions(members)) > 1
    for member in [member for member in members if member["version"]]:
        if member["kind"] == "meta":
            member["version"] = own.get(member["tcp_address"]) or member["version"]
        elif member["address"].lower() in named:
            member["version"] = data_nodes.version(member["address"])
        elif is_mixed:
            member["version"] = data_nodes.version(member["address"]) or member["version"]


def find_leader(params, connect):
    # type: (Found, Callable[[Found], Any]) -> Tuple[Any, Found, List[Found]]
    """Return the leader's client, its status, and the status of every meta node. A single follower leads to its leader."""
    targets = connection.targets(params, "meta_nodes")
    clients = [connect(target) for target in targets]
    nodes = [connection.query_server(target, client.status) for client, target in zip(clients, targets)]
    if len(nodes) == 1 and nodes[0]["reached"] and nodes[0]["leader"] not in (None, nodes[0]["raft_address"]):
        for member in [one for one in clients[0].members() if one["tcp_address"] == nodes[0]["leader"]]:
            clients.append(connect(meta_target(params, member)))
            nodes.append(connection.query_server(meta_target(params, member), clients[-1].status))
    leader = _select_leader(nodes)
    return clients[nodes.index(leader)], leader, nodes


def meta_target(params, member):
    # type: (Found, Found) -> Found
    """Return the connection parameters for a meta node at its cluster address."""
    host, _colon, port = member["address"].rpartition(":")
    return dict(params, host=host.strip("[]"), port=int(port))


def _select_leader(nodes):
    # type: (List[Found]) -> Found
    """Return the meta node that calls itself the leader. Others may be behind, and without a quorum each shows an empty cluster."""
    reached = [node for node in nodes if node["reached"]]
    if not reached:
        raise FleetError(
            "No meta node can be queried. {0}".format(nodes[0]["error"]), reason=nodes[0]["reason"], meta_nodes=nodes
        )
    for node in reached:
        if node["leader"] == node["raft_address"]:
            return node
    queried = ", ".join("{0}:{1}".format(node["host"], node["port"]) for node in nodes)
    known = sorted({node["leader"] for node in reached if node["leader"]})
    if known:
        found = "The leader of the meta nodes, {0}, is not among those that respond ({1})".format(
            " or ".join(known), queried
        )
        remedy = "list every meta node in meta_nodes; if the leader is listed, start it or wait for an election"
    else:
        found = "The meta nodes have no leader (queried: {0})".format(queried)
        remedy = "start the other meta nodes: a leader needs a majority of the nodes that joined the cluster"
    raise FleetError(found, "a meta leader", remedy, reason="no-leader", meta_nodes=nodes)


def _versions(members):
    # type: (List[Found]) -> Dict[str, List[str]]
    found = {}  # type: Dict[str, List[str]]
    for member in members:
        if member["version"]:
            found.setdefault(member["version"], []).append(member["address"])
    return found


def _problem(name, message, members=(), databases=()):
    # type: (str, str, Iterable[str], Iterable[str]) -> Found
    return {
        "id": name,
        "message": message.rstrip(".") + ".",
        "members": sorted(members),
        "databases": sorted(databases),
    }


def _member_problems(nodes, leader, members):
    # type: (List[Found], Found, List[Found]) -> List[Found]
    problems = [
        _problem("meta-unreached", node["error"], ["{0}:{1}".format(node["host"], node["port"])])
        for node in nodes
        if not node["reached"]
    ]
    for node in nodes:
        if node["reached"] and (node["leader"], node["peers"]) != (leader["leader"], leader["peers"]):
            message = (
                "Meta node {0} reports leader {1} and peers {2}, but the leader reports {3} and {4}. "
                "What to do: wait, and restart this node if the difference persists"
            ).format(
                node["raft_address"],
                node["leader"] or "none",
                name_list(node["peers"]) or "none",
                leader["leader"],
                name_list(leader["peers"]),
            )
            problems.append(_problem("meta-disagrees", message, [node["raft_address"]]))
    known = {member["tcp_address"] for member in members if member["kind"] == "meta"}
    differing = known.symmetric_difference(leader["peers"])
    if differing:
        message = (
            "Raft and the metadata do not have the same meta nodes: {0} only in one of them. "
            "What to do: remove a meta node that is gone permanently (influxd-ctl remove-meta -force), or add it again"
        )
        problems.append(_problem("peers-differ", message.format(name_list(sorted(differing))), differing))
    silent = [member["address"] for member in members if not member["version"]]
    if silent:
        message = (
            "Members that report no version: {0}. They are down, or have been up for less than a minute. "
            "What to do: start them, or wait. If a data node runs and stays silent, {1}"
        )
        problems.append(
            _problem("member-silent", message.format(name_list(sorted(silent)), membership.REATTACH), silent)
        )
    return problems


def _shard_problems(shards, lost, data_node_count):
    # type: (List[Found], Set[Tuple[int, str]], int) -> List[Found]
    """Return the problems of lost, under-replicated, unreplicated and unowned shards. Members that are down have their own."""
    lost_counts = collections.Counter(number for number, _address in lost)
    incomplete, under_replicated, unreplicated, unowned = [], [], [], []
    for shard in shards:
        owner_count = len(shard["owners"])
        if lost_counts[shard["id"]]:
            incomplete.append(shard)
        if owner_count < min(shard["replicas"], data_node_count):
            under_replicated.append(shard)
        if owner_count - lost_counts[shard["id"]] == 1 and shard["database"] != INTERNAL:
            unreplicated.append(shard)
        if not owner_count:
            unowned.append(shard)

    problems = []
    if incomplete:
        lacking = sorted({address for _number, address in lost})
        words = "are missing on their owner {0}, which returns incomplete results. {1}".format(
            name_list(lacking), REBALANCE
        )
        problems.append(dict(_shard_problem("shard-copy-lost", incomplete, shards, words), members=lacking))
    if under_replicated:
        problems.append(
            _shard_problem("shard-copies-missing", under_replicated, shards, "are under-replicated. " + REBALANCE)
        )
    if unreplicated:
        words = "have one replica and are unavailable while its data node is down. What to do: accept that, or copy them first"
        problems.append(_shard_problem("shard-copy-single", unreplicated, shards, words))
    if unowned:
        words = "belong to no data node: every query leaves them out. What to do: import their data again"
        problems.append(_shard_problem("shard-unowned", unowned, shards, words))
    return problems


def _shard_problem(name, affected, shards, words):
    # type: (str, List[Found], List[Found], str) -> Found
    """Return the problem of the affected shards. Its members are their owners."""
    databases = {shard["database"] for shard in affected}
    message = "Shards in {0} ({1} of {2}) {3}".format(name_list(sorted(databases)), len(affected), len(shards), words)
    owners = {owner["address"] for shard in affected for owner in shard["owners"]}
    return _problem(name, message, owners, databases)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns what cluster.py has read into the problems that influxdb_cluster_info returns.

A problem has an id, a message with a remedy, and the members and databases that it concerns. There are three groups:
meta nodes that disagree and members that are silent; data nodes that run without their cluster; and shards with too few
replicas, whose ids all begin with "shard-". One shard can have several problems.

Nothing here sends a request or decides whether a problem stops a run. Replicas are only counted, so one that is
readable but lacks values is no problem here: replicas.py finds that.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t
from ..._errors import name_list
from ..api.metadata import INTERNAL
from .membership import REATTACH, Membership  # noqa: F401 (read by type comments)
from .survival import Replica  # noqa: F401 (read by type comments)

Member = t.Dict[str, t.Any]
MetaStatus = t.Dict[str, t.Any]
Problem = t.Dict[str, t.Any]
Shard = t.Dict[str, t.Any]

REBALANCE = "What to do: run the playbook dbfleet.upgrade.influxdb_rebalance"


def member_problems(meta_nodes, leader, members):
    # type: (list[MetaStatus], MetaStatus, list[Member]) -> list[Problem]
    """Return the problems of meta nodes that are unreachable or disagree, and of members without a version."""
    problems = []
    for node in meta_nodes:
        if not node["reached"]:
            address = "{0}:{1}".format(node["host"], node["port"])
            problems.append(_problem("meta-unreached", node["error"], [address]))

    for node in meta_nodes:
        if node["reached"] and (node["leader"] != leader["leader"] or node["peers"] != leader["peers"]):
            problems.append(_disagreement(node, leader))

    in_metadata = {member["tcp_address"] for member in members if member["kind"] == "meta"}
    differing = in_metadata.symmetric_difference(leader["peers"])
    if differing:
        message = (
            "Raft and the metadata do not have the same meta nodes: {0} only in one of them. "
            "What to do: remove a meta node that is gone permanently (influxd-ctl remove-meta -force), or add it again"
        ).format(name_list(sorted(differing)))
        problems.append(_problem("peers-differ", message, differing))

    silent = [member["address"] for member in members if not member["version"]]
    if silent:
        message = (
            "Members that report no version: {0}. They are down, or have been up for less than a minute. "
            "What to do: start them, or wait. If a data node runs and stays silent, {1}"
        ).format(name_list(sorted(silent)), REATTACH)
        problems.append(_problem("member-silent", message, silent))
    return problems


def _disagreement(node, leader):
    # type: (MetaStatus, MetaStatus) -> Problem
    """Return the problem of a meta node that reports another leader or other peers than the leader does."""
    template = (
        "Meta node {0} reports leader {1} and peers {2}, but the leader reports {3} and {4}. "
        "What to do: wait, and restart this node if the difference persists"
    )
    its_leader = node["leader"] or "none"
    its_peers = name_list(node["peers"]) or "none"
    message = template.format(node["raft_address"], its_leader, its_peers, leader["leader"], name_list(leader["peers"]))
    return _problem("meta-disagrees", message, [node["raft_address"]])


def is_explained_by_detachment(problem, membership):
    # type: (Problem, Membership) -> bool
    """Return whether a problem only says that detached nodes are silent, as they are once their gossip expires."""
    return problem["id"] == "member-silent" and set(problem["members"]) <= set(membership.detached)


def membership_problems(membership, responding):
    # type: (Membership, set[str]) -> list[Problem]
    """Return a problem for each data node that is detached, or that responds to this host and could not be checked."""
    problems = []
    for address, databases in sorted(membership.detached.items()):
        template = "The data node {0} runs without its cluster: it does not know the databases {1}. What to do: {2}"
        message = template.format(address, name_list(sorted(databases)), REATTACH)
        problems.append(_problem("member-detached", message, [address], databases))
    for address, cause in sorted(membership.unknown.items()):
        if address in responding:
            message = (
                "Could not check whether {0} has joined its cluster: {1}. What to do: wait a minute, then see its log"
            ).format(address, cause.rstrip("."))
            problems.append(_problem("member-unchecked", message, [address]))
    return problems


def shard_problems(shards, lost, data_node_count):
    # type: (list[Shard], set[Replica], int) -> list[Problem]
    """Return the problems of lost, under-replicated, unreplicated and unowned shards.

    lost: the replicas that running members lack. A member that is down has its own problem, and counts as an owner.
    """
    lost_counts = collections.Counter(replica.shard_id for replica in lost)
    incomplete = []
    under_replicated = []
    unreplicated = []
    unowned = []
    for shard in shards:
        owner_count = len(shard["owners"])
        lost_count = lost_counts[shard["id"]]
        if lost_count:
            incomplete.append(shard)
        if owner_count < min(shard["replicas"], data_node_count):
            under_replicated.append(shard)
        if owner_count - lost_count == 1 and shard["database"] != INTERNAL:
            unreplicated.append(shard)
        if not owner_count:
            unowned.append(shard)

    problems = []
    if incomplete:
        lacking = sorted({replica.address for replica in lost})
        template = "are missing on their owner {0}, which returns incomplete results. {1}"
        text = template.format(name_list(lacking), REBALANCE)
        problem = _shard_problem("shard-copy-lost", incomplete, len(shards), text)
        problem["members"] = lacking
        problem["lost_replicas"] = sorted("{0}@{1}".format(replica.shard_id, replica.address) for replica in lost)
        problems.append(problem)
    if under_replicated:
        text = "are under-replicated. " + REBALANCE
        problems.append(_shard_problem("shard-copies-missing", under_replicated, len(shards), text))
    if unreplicated:
        text = "have one replica and are unavailable while its data node is down. What to do: accept that, or copy them first"
        problems.append(_shard_problem("shard-copy-single", unreplicated, len(shards), text))
    if unowned:
        text = "belong to no data node: every query leaves them out. What to do: import their data again"
        problems.append(_shard_problem("shard-unowned", unowned, len(shards), text))
    return problems


def _shard_problem(problem_id, affected, shard_count, text):
    # type: (str, list[Shard], int, str) -> Problem
    """Return the problem of the affected shards, with their owners as its members. text continues "Shards in ..."."""
    databases = {shard["database"] for shard in affected}
    message = "Shards in {0} ({1} of {2}) {3}".format(name_list(sorted(databases)), len(affected), shard_count, text)
    owners = {owner["address"] for shard in affected for owner in shard["owners"]}
    return _problem(problem_id, message, owners, databases)


def _problem(problem_id, message, members=(), databases=()):
    # type: (str, str, t.Iterable[str], t.Iterable[str]) -> Problem
    return {
        "id": problem_id,
        "message": message.rstrip(".") + ".",
        "members": sorted(members),
        "databases": sorted(databases),
    }

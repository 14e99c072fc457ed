# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a cluster's members, shards and problems from its meta leader.

Elections and gossip make a healthy cluster look unhealthy for seconds. So the members are read again, for up to
params["patience"] seconds, while there is no leader or they show a problem. After that time a missing leader is an
error, and the problems are returned. An unreachable meta node alone is reported without waiting.

A replica counts as lost only if a running member lacks it in every one of several reads. Without params["shards"],
neither the shards nor the membership of the data nodes are checked. The values in the replicas are never read.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import time

from ... import _annotations as t
from ..._errors import FleetError
from .data_nodes import DataNodes
from .leader import find_leader
from .membership import (  # noqa: F401 (read by type comments)
    Membership,
    check_announcements,
    check_databases,
    user_databases,
)
from .problems import is_explained_by_detachment, member_problems, membership_problems, shard_problems
from .survival import Replica, lost_replicas, unreadable_replicas  # noqa: F401 (read by type comments)

Member = t.Dict[str, t.Any]
MetaStatus = t.Dict[str, t.Any]
Params = t.Dict[str, t.Any]
Shard = t.Dict[str, t.Any]
AddressesByVersion = t.Dict[str, t.List[str]]
Clock = t.Callable[[], float]
Sleep = t.Callable[[float], t.Any]

PAUSE = 1.0
"""Seconds between two reads."""
REREADS = 3
"""How often the shards are read again before a replica counts as lost."""
AGREEING_READS = 3
"""How many reads in a row must show the same mix of versions, if the leader does not report its own."""

_Roster = collections.namedtuple("_Roster", ["leader", "members", "announced", "data_nodes", "problems"])
"""One read of the members. announced: the versions by address as gossip has them, before the nodes were asked."""


def read_cluster(params, connect, clock=time.time, sleep=time.sleep, data_nodes=DataNodes):
    # type: (Params, t.Callable[[Params], t.Any], Clock, Sleep, t.Any) -> dict[str, t.Any]
    """Return the result of influxdb_cluster_info. connect makes a MetaNode from the parameters and one address."""
    roster = _read_settled_roster(params, connect, clock, sleep, data_nodes)
    cluster = {
        "meta_nodes": roster.leader.meta_nodes,
        "leader": roster.leader.status["raft_address"],
        "members": roster.members,
        "versions": _addresses_by_version(roster.members),
    }  # type: dict[str, t.Any]
    if not params["shards"]:
        return dict(cluster, problems=roster.problems)

    shards, lost = _read_shards(roster.leader.client, roster.members, sleep)
    data_members = [member for member in roster.members if member["kind"] == "data"]
    listed_addresses = _listed_addresses(params)
    listed = [member for member in data_members if member["address"].lower() in listed_addresses]
    membership = _check_membership(roster, listed, shards, lost, sleep)
    # A detached node seems to have lost its shards, but a rebalance would not help it.
    lost = {replica for replica in lost if replica.address not in membership.detached}
    responding = {member["address"] for member in listed if member["version"]}

    problems = [problem for problem in roster.problems if not is_explained_by_detachment(problem, membership)]
    problems += membership_problems(membership, responding)
    problems += shard_problems(shards, lost, len(data_members))
    return dict(cluster, shards=shards, problems=problems)


def _listed_addresses(params):
    # type: (Params) -> set[str]
    """Return the cluster addresses in the option data_nodes, in lower case."""
    return {endpoint["address"].lower() for endpoint in params.get("data_nodes") or ()}


def _read_settled_roster(params, connect, clock, sleep, data_nodes):
    # type: (Params, t.Callable[[Params], t.Any], Clock, Sleep, t.Any) -> _Roster
    """Read the members until they look healthy or the patience is used up, and return the last read."""
    deadline = clock() + params["patience"]
    history = []  # type: list[AddressesByVersion]
    while True:
        try:
            leader = find_leader(params, connect)
        except FleetError as error:
            if error.facts["reason"] != "no-leader" or clock() >= deadline:
                raise
            sleep(PAUSE)
            continue

        members = leader.client.members()
        announced = {member["address"]: member["version"] for member in members}
        nodes = data_nodes(params, members)
        _confirm_versions(members, leader.meta_nodes, nodes, _listed_addresses(params))
        problems = member_problems(leader.meta_nodes, leader.status, members)
        history.append(_addresses_by_version(members))

        is_healthy = all(problem["id"] == "meta-unreached" for problem in problems)
        is_settled = is_healthy and _are_versions_stable(history, leader.status)
        if is_settled or clock() >= deadline:
            return _Roster(leader, members, announced, nodes, problems)
        sleep(PAUSE)


def _confirm_versions(members, meta_nodes, data_nodes, listed_addresses):
    # type: (list[Member], list[MetaStatus], DataNodes, set[str]) -> None
    """Replace the gossiped version of each member by what the node reports itself.

    In gossip, an older announcement can replace a newer one.
    """
    meta_versions = {node["raft_address"]: node.get("version") for node in meta_nodes if node["reached"]}
    is_mixed = len(_addresses_by_version(members)) > 1
    for member in members:
        if not member["version"]:
            # The blank stays, because the cluster has not heard from this member.
            continue
        if member["kind"] == "meta":
            member["version"] = meta_versions.get(member["tcp_address"]) or member["version"]
        elif member["address"].lower() in listed_addresses:
            member["version"] = data_nodes.version(member["address"])
        elif is_mixed:
            # An unlisted data node may be out of this host's reach, so its silence means nothing.
            member["version"] = data_nodes.version(member["address"]) or member["version"]


def _are_versions_stable(history, leader):
    # type: (list[AddressesByVersion], MetaStatus) -> bool
    """Return whether the versions of the last read can be trusted."""
    latest = history[-1]
    if leader.get("version") or len(latest) <= 1:
        return True
    # Meta nodes of InfluxDB Enterprise may not report their own version, which leaves only gossip.
    recent = history[-AGREEING_READS:]
    return recent.count(latest) == AGREEING_READS


def _addresses_by_version(members):
    # type: (list[Member]) -> AddressesByVersion
    addresses = {}  # type: AddressesByVersion
    for member in members:
        if member["version"]:
            addresses.setdefault(member["version"], []).append(member["address"])
    return addresses


def _read_shards(leader, members, sleep):
    # type: (t.Any, list[Member], Sleep) -> tuple[list[Shard], set[Replica]]
    """Return the shards, and the replicas that running data nodes lack."""
    running = {member["address"] for member in members if member["version"]}
    shards = leader.shards()
    lost = lost_replicas(shards)
    # While the owner of its only intact replica is slow, a shard looks like one that was never written.
    for _read in range(REREADS):
        if not any(_may_hide_loss(shard, running) for shard in shards):
            break
        shards = leader.shards()
        lost |= lost_replicas(shards)
    lost = {replica for replica in lost if replica.address in running}
    # A replica is also "not found" while its owner is slow to respond, or before the first write has reached it.
    for _read in range(REREADS):
        if not lost:
            break
        sleep(PAUSE)
        shards = leader.shards()
        # Only its own owner can clear a replica. The others may be the slow ones this time.
        lost &= unreadable_replicas(shards)
    return shards, lost


def _may_hide_loss(shard, running):
    # type: (Shard, set[str]) -> bool
    """Return whether a shard has several running owners, none of which reports its replica."""
    owners = [owner for owner in shard["owners"] if owner["address"] in running]
    return len(owners) > 1 and all(owner.get("error") for owner in owners)


def _check_membership(roster, listed, shards, lost, sleep):
    # type: (_Roster, list[Member], list[Shard], set[Replica], Sleep) -> Membership
    """Check that the listed data nodes, and those that seem to have lost replicas, run with their cluster."""
    if not user_databases(shards):
        return check_announcements(listed, roster.announced)
    addresses = {member["address"] for member in listed}
    addresses.update(replica.address for replica in lost)
    return check_databases(sorted(addresses), shards, roster.leader.client, roster.data_nodes, sleep)

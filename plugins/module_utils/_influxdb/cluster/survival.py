# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether a cluster works without a member: a meta majority and a readable replica of every shard must remain.

The metadata also lists members that are down, and owners that have lost their shards. So a meta node counts only if it
responds and follows the leader, and a replica is readable only if its owner reports no error.

An owner has lost a shard if it cannot read it while another owner can. If no owner can, the shard was either never
written or lost everywhere, and only a query tells which. All of its owners then count as serving it.

These functions only judge what they are given. They cannot see whether a readable replica has every value, or still has
its files: removal.py checks that.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t
from ..api.metadata import INTERNAL

MetaStatus = t.Dict[str, t.Any]
Owner = t.Dict[str, t.Any]
Shard = t.Dict[str, t.Any]

Replica = collections.namedtuple("Replica", ["shard_id", "address"])
"""Names the replica of one shard on one data node."""


def has_majority(meta_nodes, leader, without, leaves):
    # type: (list[MetaStatus], str, str, bool) -> bool
    """Return whether more than half of the voters follow the leader, not counting the meta node without.

    meta_nodes: the status of each meta node that was queried. The voters are the peers in the leader's own status.
    leader, without: Raft addresses.
    leaves: without is removed from the cluster. Otherwise it is only stopped, and is still one of the voters.
    """
    followers = set()  # type: set[str]
    voters = set()  # type: set[str]
    for node in meta_nodes:
        if node["reached"] and node["leader"] == leader:
            followers.add(node["raft_address"])
            if node["raft_address"] == leader:
                voters.update(node["peers"])

    followers.discard(without)
    if leaves:
        voters.discard(without)
    votes = len(voters & followers)
    return 2 * votes > len(voters)


def readable(shard):
    # type: (Shard) -> list[Owner]
    """Return the owners that can read a shard, largest replica first. A shard that was never written has none."""
    owners = [owner for owner in shard["owners"] if not owner.get("error")]
    return sorted(owners, key=lambda owner: owner.get("size") or 0, reverse=True)


def owners_that_lost(shard):
    # type: (Shard) -> list[str]
    """Return the addresses of the owners that cannot read a shard that others can.

    Such an owner returns incomplete results without an error.
    """
    if not readable(shard):
        return []
    return [owner["address"] for owner in shard["owners"] if owner.get("error")]


def lost_replicas(shards):
    # type: (list[Shard]) -> set[Replica]
    """Return the lost replicas, except those of the cluster's own statistics (_internal)."""
    lost = set()
    for shard in shards:
        if shard["database"] != INTERNAL:
            for address in owners_that_lost(shard):
                lost.add(Replica(shard["id"], address))
    return lost


def unreadable_replicas(shards):
    # type: (list[Shard]) -> set[Replica]
    """Return the replicas that their owners cannot read, also those of a shard that was never written."""
    unreadable = set()  # type: set[Replica]
    for shard in shards:
        for owner in shard["owners"]:
            if owner.get("error"):
                unreadable.add(Replica(shard["id"], owner["address"]))
    return unreadable


def serving_owners(shard):
    # type: (Shard) -> list[str]
    """Return the addresses of the owners that have not lost a shard. That is all of them if none can read it."""
    lost = owners_that_lost(shard)
    return [owner["address"] for owner in shard["owners"] if owner["address"] not in lost]


def held_only_by(shards, address):
    # type: (list[Shard], str) -> list[Shard]
    """Return the shards that are unavailable without a data node, except the cluster's own statistics (_internal)."""
    return [shard for shard in shards if serving_owners(shard) == [address] and shard["database"] != INTERNAL]

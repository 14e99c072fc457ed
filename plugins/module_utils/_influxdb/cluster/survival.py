# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether a cluster works without a member: a meta majority and a readable replica of every shard must remain.

Only what responds counts. The metadata also lists members that are down, and owners that have lost their shards.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..api.metadata import INTERNAL

try:
    from typing import Any, Dict, List, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass


def has_majority(meta_nodes, leader, without, leaves):
    # type: (List[Found], str, str, bool) -> bool
    """Return whether the other meta nodes are a majority. leader and without are Raft addresses. leaves: it no longer votes.

    meta_nodes: the status of each one that was queried. A node that follows another leader, or none, does not count.
    """
    following = [node for node in meta_nodes if node["reached"] and node["leader"] == leader]
    voters = {peer for node in following if node["raft_address"] == leader for peer in node["peers"]}
    remaining = voters.intersection(node["raft_address"] for node in following) - {without}
    return 2 * len(remaining) > len(voters - {without} if leaves else voters)


def readable(shard):
    # type: (Found) -> List[Found]
    """Return the readable replicas, largest first. A shard that was never written has none."""
    return sorted(
        (owner for owner in shard["owners"] if not owner.get("error")), key=lambda owner: -(owner.get("size") or 0)
    )


def lost(shard):
    # type: (Found) -> List[str]
    """Return the owners that cannot read a shard that others can. They return incomplete results without an error."""
    return [owner["address"] for owner in shard["owners"] if owner.get("error")] if readable(shard) else []


def lost_replicas(shards):
    # type: (List[Found]) -> Set[Tuple[int, str]]
    """Return shard id and address of each lost replica of the users' data."""
    return {(shard["id"], address) for shard in shards if shard["database"] != INTERNAL for address in lost(shard)}


def holders(shard):
    # type: (Found) -> List[str]
    """Return the owners that serve a shard. If none reports it, only a query distinguishes an unwritten shard from a lost one."""
    return [owner["address"] for owner in shard["owners"] if owner["address"] not in lost(shard)]


def held_only_by(shards, address):
    # type: (List[Found], str) -> List[Found]
    """Return the shards that are unavailable without a data node. Its own statistics do not count."""
    return [shard for shard in shards if holders(shard) == [address] and shard["database"] != INTERNAL]

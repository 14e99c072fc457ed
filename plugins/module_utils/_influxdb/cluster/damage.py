# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the replicas that a replaced or emptied data node needs again.

Such a node has lost replicas, which it cannot read at all. It may also have incomplete ones, because a write creates a
lost shard again with only the new points.

A loss counts only if the owner confirms it. A replica counts as incomplete only if its node has a confirmed loss, its
shard is recent, and it lacks values of every other serving replica.

A replica also lacks values if the other node has missed a deletion, and the values do not show which of the two
happened. So only the recent shards of an emptied database qualify, and any other difference is left to the operator.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t
from ..._errors import FleetError
from ..api.timestamps import BILLION, parse_time
from .data_nodes import DataNodes  # noqa: F401 (read by type comments)
from .replicas import Comparison, Pair
from .survival import Replica, lost_replicas, readable, serving_owners

Shard = t.Dict[str, t.Any]

RECENT = 86400 * BILLION
"""Nanoseconds since its end within which a shard is expected to have had writes."""


def confirmed_losses(nodes, shards):
    # type: (DataNodes, list[Shard]) -> set[Replica]
    """Return the lost replicas that are also missing from their owner's own statistics."""
    lost = lost_replicas(shards)
    # A copy would overwrite the files of a replica that exists after all.
    existing = set()
    for address in {replica.address for replica in lost}:
        for row in nodes.statistics(address, "shard"):
            existing.add((int(row["tags"]["id"]), address))
    return lost.difference(existing)


def damaged_replicas(nodes, shards, sleep, now):
    # type: (DataNodes, list[Shard], t.Callable[[float], t.Any], str) -> set[Replica]
    """Return the lost replicas, and the incomplete ones that writes have created again since the loss."""
    lost = confirmed_losses(nodes, shards)
    horizon = parse_time(now) - RECENT

    pairs_by_suspect = {}  # type: dict[Replica, list[Pair]]
    for address in {replica.address for replica in lost}:
        for shard in _maybe_recreated(shards, address, lost, horizon):
            others = [other for other in serving_owners(shard) if other != address]
            pairs_by_suspect[Replica(shard["id"], address)] = [Pair(shard["id"], other, address) for other in others]

    all_pairs = [pair for pairs in pairs_by_suspect.values() for pair in pairs]
    comparison = Comparison(nodes, shards, sleep).run(all_pairs)
    if comparison.unread:
        message = min(comparison.unread.values())
        raise FleetError(message, remedy="check data_nodes and data_password", reason="replica-unread")

    damaged = set(lost)
    for suspect, pairs in pairs_by_suspect.items():
        if pairs and all(pair in comparison.lacks for pair in pairs):
            damaged.add(suspect)
    return damaged


def _maybe_recreated(shards, address, lost, horizon):
    # type: (list[Shard], str, set[Replica], int) -> list[Shard]
    """Return the shards of a node that end after horizon, in the databases that were emptied on it.

    If the node has no older shard left at all, every database counts as emptied. Otherwise a database does if the node
    has lost shards of it, and has no older one of it left.
    """
    recent = []
    with_older_shards = set()
    for shard in shards:
        if address not in serving_owners(shard):
            continue
        if parse_time(shard["end"]) > horizon:
            recent.append(shard)
        elif readable(shard):
            with_older_shards.add(shard["database"])
    if not with_older_shards:
        return recent

    with_losses = {shard["database"] for shard in shards if (shard["id"], address) in lost}
    emptied = with_losses - with_older_shards
    return [shard for shard in recent if shard["database"] in emptied]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the replicas that a replaced or emptied data node needs again."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import FleetError
from ..api.timestamps import parse_time
from .replicas import Comparison, Pair
from .survival import holders, lost_replicas, readable

try:
    from typing import Any, Callable, Dict, List, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass


RECENT = 86400 * 10**9
"""Nanoseconds since its end within which a shard is expected to have had writes."""


def confirmed_losses(nodes, shards):
    # type: (Any, List[Found]) -> Set[Tuple[int, str]]
    """Return the lost replicas that their owners confirm, because a copy overwrites the files of a replica that exists."""
    lost = lost_replicas(shards)
    addresses = {address for _number, address in lost}
    return lost - {
        (int(row["tags"]["id"]), address) for address in addresses for row in nodes.statistics(address, "shard")
    }


def damaged_replicas(nodes, shards, sleep, now):
    # type: (Any, List[Found], Callable[[float], Any], str) -> Set[Tuple[int, str]]
    """Return shard id and address of the lost replicas, and of the incomplete ones that writes have created again since the loss.

    A replica also lacks values if the other node has missed a deletion. So only the recent shards of an emptied database qualify,
    and any other difference is left to the operator.
    """
    lost = confirmed_losses(nodes, shards)
    horizon = parse_time(now) - RECENT
    pairs = {
        (shard["id"], address): [Pair(shard["id"], other, address) for other in holders(shard) if other != address]
        for address in {address for _number, address in lost}
        for shard in _maybe_recreated(shards, address, lost, horizon)
    }
    found = Comparison(nodes, shards, sleep).run([pair for some in pairs.values() for pair in some])
    if found.unread:
        raise FleetError(
            min(found.unread.values()), remedy="check data_nodes and data_password", reason="replica-unread"
        )
    return lost.union(replica for replica, some in pairs.items() if some and all(pair in found.lacks for pair in some))


def _maybe_recreated(shards, address, lost, horizon):
    # type: (List[Found], str, Set[Tuple[int, str]], int) -> List[Found]
    """Return a node's shards that end after horizon, if it has no older one left, at all or of a database of which it has lost some."""
    own = [shard for shard in shards if address in holders(shard)]
    kept = {shard["database"] for shard in own if readable(shard) and parse_time(shard["end"]) <= horizon}
    emptied = {shard["database"] for shard in shards if (shard["id"], address) in lost} - kept
    return [shard for shard in own if parse_time(shard["end"]) > horizon and (not kept or shard["database"] in emptied)]

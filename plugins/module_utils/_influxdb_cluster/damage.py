# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the replicas that a replaced or emptied data node needs again."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_cluster.replicas import Comparison, Pair
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_cluster.survival import holders, lost_replicas

try:
    from typing import Any, Callable, Dict, List, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass


def confirmed_losses(nodes, shards):
    # type: (Any, List[Found]) -> Set[Tuple[int, str]]
    """Return the lost replicas that their owners confirm, because a copy overwrites the files of a replica that exists."""
    lost = lost_replicas(shards)
    addresses = {address for _number, address in lost}
    return lost - {(int(row["tags"]["id"]), address) for address in addresses for row in nodes.statistics(address, "shard")}


def damaged_replicas(nodes, shards, sleep):
    # type: (Any, List[Found], Callable[[float], Any]) -> Set[Tuple[int, str]]
    """Return shard id and address of the lost replicas, and of the incomplete ones on the same nodes.

    A write to a lost shard creates it again, with that point alone. On a node that has lost nothing, the same difference may mean that
    the other node missed a deletion, so it is left to the operator.
    """
    lost = confirmed_losses(nodes, shards)
    suspects = {address for _number, address in lost}
    pairs = {
        (shard["id"], address): [Pair(shard["id"], other, address) for other in holders(shard) if other != address]
        for shard in shards
        for address in suspects.intersection(holders(shard))
    }
    found = Comparison(nodes, shards, sleep).run([pair for some in pairs.values() for pair in some])
    if found.unread:
        raise FleetError(min(found.unread.values()), remedy="check data_nodes and data_password", reason="replica-unread")
    return lost.union(replica for replica, some in pairs.items() if some and all(pair in found.lacks for pair in some))

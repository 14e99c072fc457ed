# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rule for removing a replica or a data node: another replica was read, has every value, and is on disk.

The meta nodes remove even the last replica of a shard without a word. So each leaving replica is compared with the
others, and the owners are read again afterwards. One other replica must then meet all three conditions.

The operator can waive two refusals. ACCEPT_DIFFERENT discards values that only the leaving replica has, and
ACCEPT_PARTIAL, or declaring its node gone, removes one that cannot be read. Nothing waives the other two conditions.

Deleted files show only on the cluster port of InfluxDB Cluster. If that port cannot be queried, the result is a
warning, not a refusal; InfluxDB Enterprise is not asked. A write that arrives after the comparison is not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t
from ..._errors import FleetError, name_list
from ..._verdict import ACCEPT_PARTIAL
from .changes import after_change
from .data_nodes import DataNodes  # noqa: F401 (read by type comments)
from .replicas import ACCEPT_DIFFERENT, MISSED_DELETION, Comparison, Pair
from .survival import Replica, owners_that_lost, readable, serving_owners

Shard = t.Dict[str, t.Any]

ACCEPT = {"type": "list", "elements": "str", "default": [], "choices": [ACCEPT_DIFFERENT, ACCEPT_PARTIAL]}
"""The option accept of the modules that remove replicas."""
UNCHECKED = (
    "The cluster port of {0} cannot be queried from this host, so the remaining replicas were not checked for deleted files. "
    "To check them, delegate to a member of the cluster"
)

_FileCheck = collections.namedtuple("_FileCheck", ["deleted", "unchecked"])
"""The replicas that are served from deleted files, and the sorted addresses of the nodes that could not be asked."""


def require_redundant(leader, nodes, address, shard_ids, accept=(), is_gone=False):
    # type: (t.Any, DataNodes, str, list[int], t.Sequence[str], bool) -> list[str]
    """Fail unless a node's replicas of these shards can be removed without loss. Return warnings.

    is_gone: the user says that the node is down permanently. If the meta nodes cannot read a replica of it either, only
    the other replicas have to be readable.
    """
    optional_owner = ""
    if is_gone and ACCEPT_PARTIAL in accept:
        optional_owner = address
    shards = nodes.with_sizes(leader.shards(), optional_owner)
    leaving_ids = set(shard_ids)
    leaving = [shard for shard in shards if shard["id"] in leaving_ids]
    held_alone = [shard for shard in leaving if serving_owners(shard) == [address]]
    if held_alone:
        raise _last_replica_error(address, held_alone)

    pairs_by_shard = {}  # type: dict[int, list[Pair]]
    all_pairs = []  # type: list[Pair]
    for shard in leaving:
        pairs = [Pair(shard["id"], address, other) for other in _other_owners(shard, address)]
        pairs_by_shard[shard["id"]] = pairs
        all_pairs += pairs
    comparison = Comparison(nodes, shards).run(all_pairs)
    files = _check_files(nodes, address, leaving)

    # The comparison may have taken hours, so only the owners that still serve a shard count.
    for shard in nodes.with_sizes(leader.shards(), optional_owner):
        if shard["id"] not in pairs_by_shard:
            continue
        others = _other_owners(shard, address)
        remaining = [pair for pair in pairs_by_shard[shard["id"]] if pair.other in others]
        if not remaining:
            raise _last_replica_error(address, [shard])
        on_disk = _require_on_disk(remaining, files.deleted)
        is_known_lost = is_gone and address in owners_that_lost(shard)
        _require_complete(comparison, on_disk, accept, is_known_lost)

    if files.unchecked:
        return [UNCHECKED.format(name_list(files.unchecked))]
    return []


def remove_replica(leader, shard_id, address):
    # type: (t.Any, int, str) -> None
    """Remove a replica, without any check of its values. Fail if the metadata still lists it."""
    leader.remove_shard(shard_id, address)
    # influxd-ctl may exit with 0 and do nothing.
    with after_change():
        shards = leader.shards()
    for shard in shards:
        if shard["id"] == shard_id and any(owner["address"] == address for owner in shard["owners"]):
            message = "{0} still owns shard {1}".format(address, shard_id)
            raise FleetError(message, remedy="see the logs of the meta nodes", reason="server")


def _other_owners(shard, address):
    # type: (Shard, str) -> list[str]
    """Return the addresses of the owners that serve a shard, without this one."""
    return [other for other in serving_owners(shard) if other != address]


def _check_files(nodes, address, shards):
    # type: (DataNodes, str, list[Shard]) -> _FileCheck
    """Ask the other owners that can read these shards whether the files still exist."""
    shards_by_owner = {}  # type: dict[str, list[Shard]]
    for shard in shards:
        others = {owner["address"] for owner in readable(shard)} - {address}
        for other in others:
            shards_by_owner.setdefault(other, []).append(shard)

    deleted = set()  # type: set[Replica]
    unchecked = []
    for other, its_shards in shards_by_owner.items():
        deleted_ids = nodes.without_files(other, its_shards)
        if deleted_ids is None:
            unchecked.append(other)
        else:
            deleted.update(Replica(shard_id, other) for shard_id in deleted_ids)
    return _FileCheck(deleted, sorted(unchecked))


def _require_on_disk(pairs, deleted):
    # type: (list[Pair], set[Replica]) -> list[Pair]
    """Return those of one shard's pairs whose other replica would survive a restart. Fail if there is none."""
    on_disk = [pair for pair in pairs if (pair.shard, pair.other) not in deleted]
    if on_disk:
        return on_disk
    shard_id, leaving, other = pairs[0]
    raise FleetError(
        "{0} serves shard {1} but cannot back it up, so its files were deleted or its disk fails".format(
            other, shard_id
        ),
        "a replica on disk besides that of {0}".format(leaving),
        "see the log of {0}. If the files are gone, restart it and run the playbook influxdb_rebalance".format(other),
        reason="last-copy",
    )


def _last_replica_error(address, shards):
    # type: (str, list[Shard]) -> FleetError
    shard_ids = name_list([shard["id"] for shard in shards])
    databases = name_list(sorted({shard["database"] for shard in shards}))
    return FleetError(
        "{0} has the only readable replica of shards {1}, in {2}".format(address, shard_ids, databases),
        "another replica of each",
        "start the other owners, or copy the shards to another data node or to the owner that lost them (influxdb_cluster_shard)",
        reason="last-copy",
    )


def _require_complete(comparison, pairs, accept, is_known_lost):
    # type: (Comparison, list[Pair], t.Sequence[str], bool) -> None
    """Fail unless another replica of one shard was read, and has every value of the leaving one.

    is_known_lost: the user and the meta nodes agree that the leaving replica is gone, so it need not have been read.
    """
    shard_id, leaving, first_other = pairs[0]
    read_pairs = [pair for pair in pairs if pair.other not in comparison.unread]
    if not read_pairs:
        template = "No other replica of shard {0} can be verified; check data_nodes and data_password. {1}"
        raise FleetError(template.format(shard_id, comparison.unread[first_other]), reason="replica-unread")

    is_each_incomplete = all(pair in comparison.lacks for pair in read_pairs)
    if is_each_incomplete and ACCEPT_DIFFERENT not in accept:
        remedy = (
            "{0}. Otherwise remove the incomplete replica and copy the shard again (influxdb_cluster_shard). "
            "To discard the values that only {1} has, add {2} to that module's option accept"
        ).format(MISSED_DELETION, leaving, ACCEPT_DIFFERENT)
        difference = comparison.lacks[read_pairs[0]]
        raise FleetError(difference, "a complete replica on another node", remedy, reason=ACCEPT_DIFFERENT)

    if leaving in comparison.unread and not is_known_lost and ACCEPT_PARTIAL not in accept:
        template = "Cannot verify that another replica of shard {0} is complete; add {1} to accept to remove this one anyway. {2}"
        raise FleetError(template.format(shard_id, ACCEPT_PARTIAL, comparison.unread[leaving]), reason="replica-unread")

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rule for removing a replica or a data node: another replica was read, has every value, and is on disk."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import FleetError, name_list
from ..._verdict import ACCEPT_PARTIAL
from .replicas import ACCEPT_DIFFERENT, MISSED_DELETION, Comparison, Pair
from .survival import holders, lost, readable

try:
    from typing import Any, Dict, List, Sequence, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

ACCEPT = {"type": "list", "elements": "str", "default": [], "choices": [ACCEPT_DIFFERENT, ACCEPT_PARTIAL]}
UNCHECKED = (
    "The cluster port of {0} cannot be queried from this host, so the remaining replicas were not checked for deleted files. "
    "To check them, delegate to a member of the cluster"
)


def require_redundant(leader, nodes, address, numbers, accept=(), gone=False):
    # type: (Any, Any, str, List[int], Sequence[str], bool) -> List[str]
    """Fail unless a node's replicas of the shards with these ids can be removed without loss. Returns warnings.

    gone: the user says that the node is down permanently. If the meta nodes cannot read it either, only the other replicas are read.
    """
    optional = address if gone and ACCEPT_PARTIAL in accept else ""
    shards, wanted = nodes.with_sizes(leader.shards(), optional), set(numbers)
    leaving = [shard for shard in shards if shard["id"] in wanted]
    _refuse_last(address, [shard for shard in leaving if holders(shard) == [address]])
    pairs = {shard["id"]: [Pair(shard["id"], address, other) for other in _others(shard, address)] for shard in leaving}
    found = Comparison(nodes, shards).run([pair for shard in leaving for pair in pairs[shard["id"]]])
    deleted, unchecked = _without_files(nodes, address, leaving)
    # The comparison may have taken hours.
    for shard in nodes.with_sizes(leader.shards(), optional):
        if shard["id"] in pairs:
            remaining = [pair for pair in pairs[shard["id"]] if pair.other in _others(shard, address)]
            _refuse_last(address, [] if remaining else [shard])
            is_gone = gone and address in lost(shard)
            _require_complete(found, _on_disk(remaining, deleted), accept, is_gone)
    return [UNCHECKED.format(name_list(unchecked))] if unchecked else []


def remove_replica(leader, number, address):
    # type: (Any, int, str) -> None
    """Remove a replica and confirm it in the metadata: influxd-ctl may exit with 0 and do nothing."""
    leader.remove_shard(number, address)
    if any(
        shard["id"] == number and owner["address"] == address for shard in leader.shards() for owner in shard["owners"]
    ):
        raise FleetError(
            "{0} still owns shard {1}".format(address, number), remedy="see the logs of the meta nodes", reason="server"
        )


def _others(shard, address):
    # type: (Found, str) -> List[str]
    return [other for other in holders(shard) if other != address]


def _without_files(nodes, address, shards):
    # type: (Any, str, List[Found]) -> Tuple[Set[Tuple[int, str]], List[str]]
    """Return shard id and address of the other replicas that are served from deleted files, and the nodes that cannot tell."""
    held = {}  # type: Dict[str, List[Found]]
    for shard in shards:
        for other in {owner["address"] for owner in readable(shard)} - {address}:
            held.setdefault(other, []).append(shard)
    found = {other: nodes.without_files(other, held[other]) for other in held}
    return {(number, other) for other in found for number in found[other] or ()}, sorted(
        one for one in found if found[one] is None
    )


def _on_disk(pairs, deleted):
    # type: (List[Pair], Set[Tuple[int, str]]) -> List[Pair]
    """Return the pairs whose other replica would survive a restart. Fail if there is none."""
    number, address, first = pairs[0]
    kept = [pair for pair in pairs if (number, pair.other) not in deleted]
    if not kept:
        raise FleetError(
            "{0} serves shard {1} but cannot back it up, so its files were deleted or its disk fails".format(
                first, number
            ),
            "a replica on disk besides that of {0}".format(address),
            "see the log of {0}. If the files are gone, restart it and run the playbook influxdb_rebalance".format(
                first
            ),
            reason="last-copy",
        )
    return kept


def _refuse_last(address, shards):
    # type: (str, List[Found]) -> None
    if shards:
        numbers, databases = [shard["id"] for shard in shards], sorted({shard["database"] for shard in shards})
        raise FleetError(
            "{0} has the only readable replica of shards {1}, in {2}".format(
                address, name_list(numbers), name_list(databases)
            ),
            "another replica of each",
            "start the other owners, or copy the shards to another data node or to the owner that lost them (influxdb_cluster_shard)",
            reason="last-copy",
        )


def _require_complete(found, pairs, accept, is_gone):
    # type: (Comparison, List[Pair], Sequence[str], bool) -> None
    number, address, first = pairs[0]
    read = [pair for pair in pairs if pair.other not in found.unread]
    if not read:
        message = "No other replica of shard {0} can be verified; check data_nodes and data_password. {1}"
        raise FleetError(message.format(number, found.unread[first]), reason="replica-unread")
    if all(pair in found.lacks for pair in read) and ACCEPT_DIFFERENT not in accept:
        raise FleetError(
            found.lacks[read[0]],
            "a complete replica on another node",
            "{0}. Otherwise remove the incomplete replica and copy the shard again (influxdb_cluster_shard). To discard the values "
            "that only {1} has, add {2} to that module's option accept".format(
                MISSED_DELETION, address, ACCEPT_DIFFERENT
            ),
            reason=ACCEPT_DIFFERENT,
        )
    if address in found.unread and not is_gone and ACCEPT_PARTIAL not in accept:
        message = "Cannot verify that another replica of shard {0} is complete; add {1} to accept to remove this one anyway. {2}"
        raise FleetError(message.format(number, ACCEPT_PARTIAL, found.unread[address]), reason="replica-unread")

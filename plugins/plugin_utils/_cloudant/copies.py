# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether the copies of a cluster are in sync, from what every node recorded of its own (cloudant_copies_info)."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.copies import RecordedClient
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.sync import Node, Observer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

Recording = Mapping[str, Any]
Results = Sequence[Mapping[str, Any] | None]


def compared(later: Results, earlier: Results, subject: str | None = None) -> dict[str, Any]:
    """Return what cloudant_sync would: in_sync, pairs, pending, behind, differing_maps and jobs; or msg and reason.

    Both lists are results of cloudant_copies_info from all members, the earlier one recorded before the later one began. The
    checkpoints of the later are compared with the sequences of the earlier, which proves that all that was written before
    has arrived. The same list twice will do where nobody writes. subject is the node whose pairs count, as in cloudant_sync.
    """
    try:
        return _compared(_recordings(later), _recordings(earlier), subject)
    except FleetError as error:
        return {**error.facts, "msg": str(error)}


def gone_back(before: Mapping[str, Any], after: Mapping[str, Any]) -> list[str]:
    """Return what is wrong with copies that no other node has, since the node left the service: nobody wrote to them meanwhile.

    Both are results of cloudant_copies_info with sole; before is {} where the server was gone when the node was found. A start of the
    server may add a change of its own; nothing takes one away.
    """
    now = _shards(after)
    return [f"{shard} {wrong}" for shard, was in _shards(before).items() if (wrong := _gone_back(was, now.get(shard)))]


def _shards(result: Mapping[str, Any]) -> Recording:
    shards: Recording = result["copies"]["shards"] if result else {}
    return shards


def _gone_back(was: Recording, now: Recording | None) -> str:
    if now is None:
        return "is not there"
    if now["uuid"] != was["uuid"]:
        return "is another file than before"
    for key, what in (("update_seq", "changes"), ("documents", "documents")):
        if now[key] < was[key]:
            return f"has {now[key]} {what}, and had {was[key]}"
    return ""


def without_baseline(before: Mapping[str, Any], after: Mapping[str, Any]) -> list[str]:
    """List the unreplicated shards that cannot be compared because no baseline was recorded."""
    return [] if before else [f"{shard}: the server was down when its baseline was due" for shard in _shards(after)]


def counted(result: Mapping[str, Any]) -> dict[str, int]:
    """Return how much a recording of cloudant_copies_info holds."""
    shards = _shards(result)
    return {"sole_copies": len(shards), "documents": sum(copy["documents"] for copy in shards.values())}


def formats(result: Mapping[str, Any]) -> dict[str, Any]:
    """Return the format of the files of each database of which a recording has copies."""
    copies = _shards(result)
    ranges = [(name, shard) for name, found in result["copies"]["maps"].items() for shard, _nodes in found.values()]
    return {name: copies[shard]["disk_format"] for name, shard in ranges if shard in copies}


def shares(result: Mapping[str, Any]) -> bool:
    """Say whether there is a range of which this node and another one have copies."""
    name, maps = result["copies"]["name"], result["copies"]["maps"].values()
    return any(name in nodes and len(nodes) > 1 for ranges in maps for _shard, nodes in ranges.values())


def _compared(later: Sequence[Recording], earlier: Sequence[Recording], subject: str | None) -> dict[str, Any]:
    before = {recording["name"]: recording for recording in earlier}
    if before.keys() != {recording["name"] for recording in later}:
        raise FleetError(
            f"Recorded were {_names(earlier)}, and later {_names(later)}",
            "the same nodes twice",
            "see whether a node changed its name, and record all members again",
            reason="members",
        )
    clients = [RecordedClient(dict(before[recording["name"]])) for recording in later]
    observer = Observer(
        [Node(client, now["host"], now["port"]) for client, now in zip(clients, later, strict=True)], _each, subject
    )
    observer.look()
    for client, now in zip(clients, later, strict=True):
        client.recording = dict(now)
    return observer.look().describe()


def _recordings(results: Results) -> list[Recording]:
    if not results:
        raise FleetError(
            "No nodes were recorded", "a result of cloudant_copies_info from every member", reason="members"
        )
    return [_recording(result or {}, f"{number} of {len(results)}") for number, result in enumerate(results, 1)]


def _recording(result: Mapping[str, Any], place: str) -> Recording:
    if "copies" not in result:
        raise FleetError(
            f"Result {place} tells of no copies: {result.get('msg', 'nothing was recorded')}",
            "a result of cloudant_copies_info from every member",
            "mend that node, and record all members again",
            reason=result.get("reason", "unreachable"),
        )
    recording: Recording = result["copies"]
    return recording


def _names(recordings: Sequence[Recording]) -> str:
    return ", ".join(sorted(recording["name"] for recording in recordings))


def _each(function: Callable[[Node], Any], nodes: Sequence[Node]) -> list[Any]:
    return [function(node) for node in nodes]

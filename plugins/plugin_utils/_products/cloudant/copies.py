# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Evaluate the results of cloudant_copies_info."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ....module_utils._couchdb.node.copies import RecordedClient
from ....module_utils._couchdb.node.sync import Node, Observer
from ....module_utils._errors import FleetError

Recording = Mapping[str, Any]
Results = Sequence[Mapping[str, Any] | None]


def compared(
    later: Results,
    earlier: Results,
    subject: str | None = None,
    previous: Mapping[str, Any] | None = None,
    waited: float = 0,
) -> dict[str, Any]:
    """Return a result like that of cloudant_sync, or msg and reason.

    Both lists hold a result for every member. The later checkpoints must have reached the earlier sequences.
    subject limits the check to one node's pairs. With the previous poll's result, which may be empty, see with_stall.
    """
    try:
        result = _compared(_recordings(later), _recordings(earlier), subject)
    except FleetError as error:
        return {**error.facts, "msg": str(error)}
    return result if previous is None else with_stall(result, previous, float(waited))


def with_stall(result: Mapping[str, Any], previous: Mapping[str, Any], waited: float) -> dict[str, Any]:
    """Add stalled, the seconds since the most pairs were done or the fewest changes were pending. waited: since the first poll."""
    before = previous.get("best") or {"done": -1, "pending": result["pending"], "waited": waited}
    best = {"done": max(result["pairs"]["done"], before["done"]), "pending": min(result["pending"], before["pending"])}
    best["waited"] = before["waited"] if best.items() <= before.items() else waited
    return {**result, "best": best, "stalled": waited - best["waited"]}


def formats(result: Mapping[str, Any]) -> dict[str, Any]:
    """Return the newest disk format among the recorded shards of each database."""
    copies = result["copies"]["shards"]
    return {
        name: max(found)
        for name, ranges in result["copies"]["maps"].items()
        if (found := [copies[shard]["disk_format"] or 0 for shard, _nodes in ranges.values() if shard in copies])
    }


def _compared(later: Sequence[Recording], earlier: Sequence[Recording], subject: str | None) -> dict[str, Any]:
    before = {recording["name"]: recording for recording in earlier}
    if before.keys() != {recording["name"] for recording in later}:
        raise FleetError(
            f"The members changed from {_names(earlier)} to {_names(later)}",
            "the same nodes twice",
            "check whether a node changed its name, and record all members again",
            reason="members",
        )
    clients = [RecordedClient(dict(before[recording["name"]])) for recording in later]
    observer = Observer(
        [Node(client, now["host"], now["port"]) for client, now in zip(clients, later, strict=True)], _each, subject
    )
    observer.observe()
    for client, now in zip(clients, later, strict=True):
        client.recording = dict(now)
    return observer.observe().describe()


def _recordings(results: Results) -> list[Recording]:
    if not results:
        raise FleetError(
            "No nodes were recorded", "a result of cloudant_copies_info from every member", reason="members"
        )
    return [_recording(result or {}, f"{number} of {len(results)}") for number, result in enumerate(results, 1)]


def _recording(result: Mapping[str, Any], place: str) -> Recording:
    if "copies" not in result:
        raise FleetError(
            f"Result {place} has no shards: {result.get('msg', 'nothing was recorded')}",
            "a result of cloudant_copies_info from every member",
            "fix that node, and record all members again",
            reason=result.get("reason", "unreachable"),
        )
    recording: Recording = result["copies"]
    return recording


def _names(recordings: Sequence[Recording]) -> str:
    return ", ".join(sorted(recording["name"] for recording in recordings))


def _each(function: Callable[[Node], Any], nodes: Sequence[Node]) -> list[Any]:
    return [function(node) for node in nodes]

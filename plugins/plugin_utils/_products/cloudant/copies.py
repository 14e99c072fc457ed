# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides from recordings whether the replicas of a cluster's shards have caught up.

Before CouchDB 3.0, a node exposes its shards only on its loopback interface. cloudant_copies_info therefore records
them on each member, and this file replays the recordings through the Observer that cloudant_sync runs on live nodes.
Replicas are in sync when the checkpoints of the later recordings have reached the sequences of the earlier ones.

A missing recording, or a change of the members, is an error and never counts as in sync. Documents are not compared,
and writes after the earlier recordings are not waited for.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from ....module_utils._couchdb.node.copies import RecordedClient
from ....module_utils._couchdb.node.replicas import Node
from ....module_utils._couchdb.node.sync import Observer
from ....module_utils._errors import FleetError
from ..._records import Facts, Result

Recording = Facts
"""One node's shards: "copies" in a result of cloudant_copies_info."""
Results = Sequence[Facts | None]


def compared(
    later: Results,
    earlier: Results,
    subject: str | None = None,
    previous: Facts | None = None,
    waited: float = 0,
    goals: Result | None = None,
) -> Result:
    """Return a result like that of cloudant_sync, or else msg and reason.

    later and earlier hold a result of cloudant_copies_info for every member. subject, an Erlang name, limits the check
    to that node's replica pairs. If previous is given, even as {}, the result also has the keys of with_stall.
    goals has the sequences that earlier calls waited for, which then stay. Those of further replicas are added to it.
    """
    try:
        result = _compared(_recordings(later), _recordings(earlier), subject, goals)
    except FleetError as error:
        return {**error.facts, **error.fields()}
    if previous is None:
        return result
    return with_stall(result, previous, float(waited))


def with_stall(result: Facts, previous: Facts, waited: float) -> Result:
    """Return a poll's result with "stalled", the seconds without progress, and "best", which the next poll needs.

    Progress means more finished pairs, or fewer pending changes, than in any earlier poll. previous is the result of
    the previous poll, and waited the seconds since the first one.
    """
    # No poll has -1 finished pairs, so the first one always counts as progress.
    best_before = previous.get("best") or {"done": -1, "pending": result["pending"], "waited": waited}
    most_done = max(result["pairs"]["done"], best_before["done"])
    least_pending = min(result["pending"], best_before["pending"])
    has_progressed = most_done != best_before["done"] or least_pending != best_before["pending"]
    progressed_at = waited if has_progressed else best_before["waited"]
    return {
        **result,
        "best": {"done": most_done, "pending": least_pending, "waited": progressed_at},
        "stalled": waited - progressed_at,
    }


def formats(result: Facts) -> dict[str, int]:
    """Return the newest disk format of each database that has shards on the node. An unreported format counts as 0."""
    replicas = result["copies"]["shards"]
    newest = {}
    for database, ranges in result["copies"]["maps"].items():
        local_shards = [shard for shard, _nodes in ranges.values() if shard in replicas]
        if local_shards:
            newest[database] = max(replicas[shard]["disk_format"] or 0 for shard in local_shards)
    return newest


def _compared(
    later: Sequence[Recording], earlier: Sequence[Recording], subject: str | None, goals: Result | None
) -> Result:
    """Replay both sets of recordings as two polls, and return the result of the second."""
    earlier_by_name = {recording["name"]: recording for recording in earlier}
    if set(earlier_by_name) != {recording["name"] for recording in later}:
        raise FleetError(
            f"The members changed from {_names(earlier)} to {_names(later)}",
            "the same nodes twice",
            "check whether a node changed its name, and record all members again",
            reason="members",
        )
    clients = []
    nodes = []
    for recording in later:
        client = RecordedClient(dict(earlier_by_name[recording["name"]]))
        clients.append(client)
        nodes.append(Node(client, recording["host"], recording["port"]))
    observer = Observer(nodes, _for_each_node, subject, goals=goals)
    observer.observe()  # the first poll sets the sequences to wait for
    for client, recording in zip(clients, later, strict=True):
        client.recording = dict(recording)
    return observer.observe().describe()


def _recordings(results: Results) -> list[Recording]:
    """Return the recording in each result. Raises FleetError if one is missing, or if there are no results."""
    if not results:
        raise FleetError(
            "No nodes were recorded", "a result of cloudant_copies_info from every member", reason="members"
        )
    recordings = []
    for number, result in enumerate(results, 1):
        result = result or {}
        if "copies" not in result:
            raise FleetError(
                f"Result {number} of {len(results)} has no shards: {result.get('msg', 'nothing was recorded')}",
                "a result of cloudant_copies_info from every member",
                "fix that node, and record all members again",
                reason=result.get("reason", "unreachable"),
            )
        recordings.append(result["copies"])
    return recordings


def _names(recordings: Sequence[Recording]) -> str:
    return ", ".join(sorted(recording["name"] for recording in recordings))


def _for_each_node(function: Callable[[Node], Any], nodes: Sequence[Node]) -> list[Any]:
    return [function(node) for node in nodes]

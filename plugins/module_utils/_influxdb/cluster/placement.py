# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans which data nodes gain and lose replicas. Nothing is changed here.

A plan is made in this order: restore() for lost and incomplete replicas, complete() for missing ones, and on request
even_out() for surplus replicas and uneven nodes. Each step counts as done when the next one is planned.

No copy is planned onto a node without the disk space for it, if that is known. even_out() touches only cold shards that
have no other step, and removes a surplus replica only if another one has the same size.

The plan sees sizes, not values. So removal.py compares the replicas before a planned removal takes place.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t
from ..api.timestamps import BILLION, parse_time
from .survival import Replica, owners_that_lost, readable  # noqa: F401 (read by type comments)

Owner = t.Dict[str, t.Any]
Shard = t.Dict[str, t.Any]

SLACK = 0.1
"""The tolerated imbalance, as a fraction of the average node size."""
LARGEST_MOVE = 0.75
"""The largest replica to move, as a fraction of the gap between two nodes. A larger one would barely reduce the gap."""
QUIET = 30
"""Seconds without a write after which a closed shard is no longer expected to get late points."""

COPY = "copy"
MOVE = "move"
REMOVE = "remove"

Step = collections.namedtuple("Step", ["action", "shard", "source", "destination"])
"""source: the owner whose replica is copied, moved or removed. destination: an address, or None for a removal."""


def is_closed(shard, now):
    # type: (Shard, str) -> bool
    """Return whether new points go to later shards. now: the time as the meta nodes write it."""
    if shard["truncated"] and shard["truncated"] <= now:
        return True
    return bool(shard["end"] <= now)


def is_cold(shard, now):
    # type: (Shard, str) -> bool
    """Return whether a shard can be copied: it is closed, and its replicas are whole files without deletions.

    A replica whose state is not reported (None) counts as cold.
    """
    return is_closed(shard, now) and all(owner["state"] in ("cold", None) for owner in readable(shard))


def is_quiet(shard, now):
    # type: (Shard, str) -> bool
    """Return whether a shard is closed, and known not to have been written for QUIET seconds.

    It may have deletions that a copy undoes, so the copy must be compared by value.
    """
    quiet_since = parse_time(now) - QUIET * BILLION
    if not is_closed(shard, now):
        return False
    return all(owner["modified"] and parse_time(owner["modified"]) <= quiet_since for owner in readable(shard))


def _urgency(shard):
    # type: (Shard) -> t.Any
    """Return the sort key that puts the shards with the fewest readable replicas first, and among them the largest."""
    return len(readable(shard)), -_largest_size(shard), shard["id"]


def _largest_size(shard):
    # type: (Shard) -> int
    return readable(shard)[0]["size"]


class Placement(object):
    """Plans step by step, and knows what each data node will hold then.

    shards: those with a readable replica, as influxdb_cluster_info returns them.
    data_nodes: the addresses of all data nodes.
    room: the usable bytes of each data node. It is empty if they are unknown.

    The results are steps, without_room (the shards that need a replica for which there is no disk space), and held
    (the bytes on each data node after the steps).
    """

    def __init__(self, shards, data_nodes, room, now):
        # type: (list[Shard], list[str], dict[str, int], str) -> None
        self.steps = []  # type: list[Step]
        self.without_room = []  # type: list[Shard]
        self.held = dict.fromkeys(data_nodes, 0)  # type: dict[str, int]
        self._free_space = dict(room)
        self._now = now
        self._shards = sorted(shards, key=_urgency)
        # By shard id: the addresses of its owners after the steps.
        self._owners = {}  # type: dict[int, list[str]]
        for shard in shards:
            self._owners[shard["id"]] = [owner["address"] for owner in shard["owners"]]
            for owner in readable(shard):
                self.held[owner["address"]] += owner["size"]

    def restore(self, damaged):
        # type: (set[Replica]) -> None
        """Plan a copy onto each owner that has lost a shard, and the removal of each damaged replica that is readable.

        complete() then plans a new replica for each removed one.
        """
        for shard in self._shards:
            for owner in readable(shard):
                if (shard["id"], owner["address"]) in damaged:
                    self._plan(Step(REMOVE, shard, owner, None))

            owners = self._owners[shard["id"]]
            for address in owners_that_lost(shard):
                owners.remove(address)
                if self._can_take(address, shard):
                    self._plan(Step(COPY, shard, self._source(shard), address))
                else:
                    owners.append(address)
                    self.without_room.append(shard)

    def complete(self):
        # type: () -> None
        """Plan the missing replicas, each on the emptiest node that can take it."""
        for shard in self._shards:
            wanted_count = min(shard["replicas"], len(self.held))
            while len(self._owners[shard["id"]]) < wanted_count:
                candidates = [address for address in self.held if self._can_take(address, shard)]
                if not candidates:
                    self.without_room.append(shard)
                    break
                emptiest = min(candidates, key=lambda address: (self.held[address], address))
                self._plan(Step(COPY, shard, self._source(shard), emptiest))

    def even_out(self):
        # type: () -> None
        """Plan the removal of surplus replicas, then moves from the fullest node until the sizes are even.

        A shard that already has a step is left for the next plan.
        """
        restoring = self._planned_shard_ids()
        cold = [shard for shard in self._shards if is_cold(shard, self._now) and shard["id"] not in restoring]
        for shard in cold:
            self._remove_surplus(shard)

        planned = self._planned_shard_ids()
        while True:
            movable = [shard for shard in cold if shard["id"] not in planned]
            move = self._next_move(movable)
            if move is None:
                return
            self._plan(move)
            planned.add(move.shard["id"])

    def _source(self, shard):
        # type: (Shard) -> Owner
        """Return the owner to copy from: the one with the largest replica that stays."""
        owners = readable(shard)
        for owner in owners:
            if owner["address"] in self._owners[shard["id"]]:
                return owner
        # Each replica lacks values. Their removal is refused before this copy is made.
        return owners[0]

    def _planned_shard_ids(self):
        # type: () -> set[int]
        return {step.shard["id"] for step in self.steps}

    def _remove_surplus(self, shard):
        # type: (Shard) -> None
        """Plan removals from the fullest nodes, down to the shard's replication factor."""
        readable_owners = readable(shard)
        while len(self._owners[shard["id"]]) > shard["replicas"]:
            remaining = [owner for owner in readable_owners if owner["address"] in self._owners[shard["id"]]]
            sizes = [owner["size"] for owner in remaining]
            # Of two replicas with different sizes, either may have more points.
            removable = [owner for owner in remaining if sizes.count(owner["size"]) > 1]
            if not removable:
                break
            fullest = max(removable, key=lambda owner: self.held[owner["address"]])
            self._plan(Step(REMOVE, shard, fullest, None))

    def _next_move(self, shards):
        # type: (list[Shard]) -> t.Optional[Step]
        """Return a move from the fullest node to the emptiest one that can take a shard, or None if none helps."""
        fullest = max(self.held, key=lambda address: self.held[address])
        for destination in sorted(self.held, key=lambda address: self.held[address]):
            gap = self.held[fullest] - self.held[destination]
            is_even_enough = gap * len(self.held) <= SLACK * sum(self.held.values())
            if is_even_enough:
                return None
            move = self._best_move(shards, fullest, destination, gap)
            if move is not None:
                return move
        return None

    def _best_move(self, shards, source, destination, gap):
        # type: (list[Shard], str, str, int) -> t.Optional[Step]
        """Return the move that brings two nodes closest together, or None. gap: the bytes that source holds more."""
        moves = []
        for shard in shards:
            if not self._can_take(destination, shard):
                continue
            for owner in readable(shard):
                if owner["address"] == source and 0 < owner["size"] <= LARGEST_MOVE * gap:
                    moves.append(Step(MOVE, shard, owner, destination))
        if not moves:
            return None
        ideal_size = gap / 2.0
        return min(moves, key=lambda move: (abs(move.source["size"] - ideal_size), move.shard["id"]))

    def _can_take(self, address, shard):
        # type: (str, Shard) -> bool
        """Return whether a data node lacks a shard, and is not known to lack the disk space for it."""
        if address in self._owners[shard["id"]]:
            return False
        if address not in self._free_space:
            return True
        return _largest_size(shard) <= self._free_space[address]

    def _plan(self, step):
        # type: (Step) -> None
        """Add a step, and account for its effect. The space that a removal frees is not planned with."""
        owners = self._owners[step.shard["id"]]
        size = step.source["size"]
        if step.action in (COPY, MOVE):
            owners.append(step.destination)
            self.held[step.destination] += size
            if step.destination in self._free_space:
                self._free_space[step.destination] -= size
        if step.action in (MOVE, REMOVE):
            owners.remove(step.source["address"])
            self.held[step.source["address"]] -= size
        self.steps.append(step)

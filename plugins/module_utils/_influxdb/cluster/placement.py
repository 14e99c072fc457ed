# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans which data nodes gain and lose replicas."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..api.timestamps import BILLION, parse_time
from .survival import lost, readable

try:
    from typing import Any, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

SLACK = 0.1
"""The tolerated imbalance, as a fraction of the average node size."""
QUIET = 30
"""Seconds without a write after which a closed shard is no longer expected to get late points."""

COPY, MOVE, REMOVE = "copy", "move", "remove"


def is_closed(shard, now):
    # type: (Found, str) -> bool
    """Return whether new points go to later shards. now: the time as the meta nodes write it."""
    return bool(min(shard["end"], shard["truncated"] or shard["end"]) <= now)


def is_cold(shard, now):
    # type: (Found, str) -> bool
    """Return whether a shard can be copied: it is closed, and its copies are whole files without deletions, as far as is known."""
    return is_closed(shard, now) and all(copy["state"] in ("cold", None) for copy in readable(shard))


def is_quiet(shard, now):
    # type: (Found, str) -> bool
    """Return whether a shard is closed and idle. It may have deletions that a copy undoes, so the copy must be compared by value."""
    latest = parse_time(now) - QUIET * BILLION
    return is_closed(shard, now) and all(
        copy["modified"] and parse_time(copy["modified"]) <= latest for copy in readable(shard)
    )


class Placement(object):
    """Plans step by step, and knows what each data node will hold then.

    shards are those that can be read, as influxdb_cluster_info returns them. data_nodes are the addresses of all data nodes. room has the
    usable bytes of each, and is empty if they are unknown.
    """

    def __init__(self, shards, data_nodes, room, now):
        # type: (List[Found], List[str], Dict[str, int], str) -> None
        self.steps = []  # type: List[Found]
        self.without_room = []  # type: List[Found]
        self.held = dict.fromkeys(data_nodes, 0)  # type: Dict[str, int]
        self._free_space = dict(room)
        self._now = now
        self._owners = {}  # type: Dict[int, List[str]]
        # Shards with the fewest replicas come first.
        self._shards = sorted(
            shards, key=lambda shard: (len(readable(shard)), -readable(shard)[0]["size"], shard["id"])
        )
        for shard in shards:
            self._owners[shard["id"]] = [owner["address"] for owner in shard["owners"]]
            for owner in readable(shard):
                self.held[owner["address"]] += owner["size"]

    def restore(self, damaged):
        # type: (Set[Tuple[int, str]]) -> None
        """Plan a copy onto each owner that has lost a shard. An incomplete replica is removed, and complete() plans a new one."""
        for shard in self._shards:
            for copy in [copy for copy in readable(shard) if (shard["id"], copy["address"]) in damaged]:
                self._plan(REMOVE, shard, copy, None)
            for node in lost(shard):
                self._owners[shard["id"]].remove(node)
                if self._takes(node, shard):
                    self._plan(COPY, shard, self._source(shard), node)
                else:
                    self._owners[shard["id"]].append(node)
                    self.without_room.append(shard)

    def _source(self, shard):
        # type: (Found) -> Found
        """Return the largest replica that stays. If each lacks values, their removal is refused before the copy."""
        return max(readable(shard), key=lambda copy: copy["address"] in self._owners[shard["id"]])

    def complete(self):
        # type: () -> None
        """Plan the missing replicas."""
        for shard in self._shards:
            missing = min(shard["replicas"], len(self.held)) - len(self._owners[shard["id"]])
            for _copy in range(missing):
                free = [node for node in self.held if self._takes(node, shard)]
                if not free:
                    self.without_room.append(shard)
                    break
                self._plan(COPY, shard, self._source(shard), min(free, key=lambda node: (self.held[node], node)))

    def even_out(self):
        # type: () -> None
        """Plan the removal of surplus replicas, then moves from the fullest node until sizes are even."""
        restoring = self._planned()
        cold = [shard for shard in self._shards if is_cold(shard, self._now) and shard["id"] not in restoring]
        for shard in cold:
            self._reduce(shard)
        # Shards with a planned step are reconsidered in the next round.
        planned = self._planned()
        while self._move([shard for shard in cold if shard["id"] not in planned]):
            planned.add(self.steps[-1]["shard"]["id"])

    def _planned(self):
        # type: () -> Set[int]
        return {step["shard"]["id"] for step in self.steps}

    def _reduce(self, shard):
        # type: (Found) -> None
        """Plan a removal only if another replica has the same size: otherwise either may have more points."""
        copies = readable(shard)
        while len(self._owners[shard["id"]]) > shard["replicas"]:
            left = [copy for copy in copies if copy["address"] in self._owners[shard["id"]]]
            sizes = [copy["size"] for copy in left]
            alike = [copy for copy in left if sizes.count(copy["size"]) > 1]
            if not alike:
                break
            self._plan(REMOVE, shard, max(alike, key=lambda copy: self.held[copy["address"]]), None)

    def _move(self, shards):
        # type: (List[Found]) -> bool
        """Plan the move of the shard that brings the fullest data node and another one closest together; return whether there was one."""
        full = max(self.held, key=lambda address: self.held[address])
        for node in sorted(self.held, key=lambda address: self.held[address]):
            gap = self.held[full] - self.held[node]
            if gap * len(self.held) <= SLACK * sum(self.held.values()):
                return False
            # Moving a larger shard would barely reduce the imbalance.
            fitting = [
                (abs(copy["size"] - gap / 2.0), shard["id"], shard, copy)
                for shard in shards
                if self._takes(node, shard)
                for copy in readable(shard)
                if copy["address"] == full and 0 < copy["size"] <= 0.75 * gap
            ]
            if fitting:
                _distance, _number, shard, copy = min(fitting, key=lambda one: one[:2])
                self._plan(MOVE, shard, copy, node)
                return True
        return False

    def _takes(self, node, shard):
        # type: (str, Found) -> bool
        """Return whether a data node lacks a shard, and has disk space for it."""
        size = readable(shard)[0]["size"]
        return node not in self._owners[shard["id"]] and size <= self._free_space.get(node, size)

    def _plan(self, action, shard, copy, node):
        # type: (str, Found, Found, Optional[str]) -> None
        if node is not None:
            self._owners[shard["id"]].append(node)
            self.held[node] += copy["size"]
            if node in self._free_space:
                self._free_space[node] -= copy["size"]
        if action != COPY:
            self._owners[shard["id"]].remove(copy["address"])
            self.held[copy["address"]] -= copy["size"]
        self.steps.append({"action": action, "shard": shard, "source": copy, "destination": node})

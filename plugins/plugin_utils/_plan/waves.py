# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Assigns nodes to waves: the nodes of a cluster one after another, clusters in parallel.

A turn is one node, or all nodes of a cluster that must change together. Each cluster has a queue of turns. A wave has
at most one turn of each cluster, a cluster's turns keep their order, and a turn is never split: one that is larger
than the limit gets a wave of its own.

The first wave holds the canaries, if any are requested, taken in inventory order. After that, the clusters with the
most turns left go first, because they determine the number of waves. A rollout that spans runs first finishes the
clusters that it has begun, so that few are left with mixed versions.
"""

from __future__ import annotations

import heapq
from collections import deque
from collections.abc import Collection, Sequence
from typing import NamedTuple

Turn = Sequence[str]


class Progress(NamedTuple):
    """Where a rollout that spans runs stands. Clusters are given by their position in the list of queues."""

    sizes: Sequence[int] = ()  # of its waves; the last one repeats
    finished: int = 0  # nodes
    begun: Collection[int] = ()
    deferred: Collection[int] = ()  # clusters that go last


class _Candidate(NamedTuple):
    """A cluster that waits for a wave. The lowest goes first."""

    is_deferred: bool
    is_untouched: bool
    negative_length: int
    position: int  # in the list of queues, which is in inventory order


def cut_waves(
    queues: Sequence[Sequence[Turn]], limit: int, canary: int, progress: Progress | None = None
) -> list[list[str]]:
    """Cut the clusters' queues into waves of at most limit nodes, the first of at most canary. 0 disables either."""
    spans_runs = progress is not None
    if progress is None:
        progress = Progress()
    waiting = _Waiting(queues, progress, spans_runs)
    position = progress.finished
    sizes = progress.sizes
    waves = []
    if canary and waiting.heap:
        waves.append(waiting.take_canaries(_tightest(canary, limit, _room(sizes, position))))
        position += len(waves[0])
    while waiting.heap:
        wave = waiting.take(_tightest(limit, _room(sizes, position)))
        waves.append(wave)
        position += len(wave)
    return waves


def _room(sizes: Sequence[int], position: int) -> int:
    """Return how many nodes the next wave takes once position nodes have had their turn, or 0 without sizes."""
    if not sizes:
        return 0
    end = 0
    for size in sizes[:-1]:
        end += size
        if position < end:
            return end - position
    return sizes[-1]


def _tightest(*limits: int) -> int:
    return min((limit for limit in limits if limit), default=0)


class _Waiting:
    """The turns that have no wave yet."""

    def __init__(self, queues: Sequence[Sequence[Turn]], progress: Progress, spans_runs: bool) -> None:
        self._queues = [deque(queue) for queue in queues]
        self._spans_runs = spans_runs
        self._begun = set(progress.begun)
        self._deferred = set(progress.deferred)
        self.heap = self._candidates()

    def _candidates(self) -> list[_Candidate]:
        return sorted(self._candidate(position) for position, queue in enumerate(self._queues) if queue)

    def _candidate(self, position: int) -> _Candidate:
        is_untouched = self._spans_runs and position not in self._begun
        return _Candidate(position in self._deferred, is_untouched, -len(self._queues[position]), position)

    def take_canaries(self, limit: int) -> list[str]:
        """Remove one wave in inventory order."""
        self.heap = sorted(candidate._replace(is_untouched=False, negative_length=0) for candidate in self.heap)
        wave = self.take(limit)
        self.heap = self._candidates()
        return wave

    def take(self, limit: int) -> list[str]:
        """Remove one wave in the heap's order, and return its nodes by cluster."""
        turns: dict[int, Turn] = {}
        visited = []
        size = 0
        while self.heap:
            if limit and size >= limit:
                break
            position = heapq.heappop(self.heap).position
            visited.append(position)
            next_turn = self._queues[position][0]
            has_room = not limit or size + len(next_turn) <= limit
            # An empty wave takes a turn of any size.
            if has_room or not turns:
                turns[position] = self._queues[position].popleft()
                size += len(next_turn)
        self._begun.update(turns)

        # Only now, so that no cluster gets two turns in this wave.
        for position in visited:
            if self._queues[position]:
                heapq.heappush(self.heap, self._candidate(position))

        wave: list[str] = []
        for position in sorted(turns):
            wave += turns[position]
        return wave

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Assigns nodes to waves: the nodes of a cluster one after another, clusters in parallel.

A turn is one node, or all nodes of a cluster that must change together. Each cluster has a queue of turns. A wave has
at most one turn of each cluster, a cluster's turns keep their order, and a turn is never split: one that is larger
than the limit gets a wave of its own.

Each release has its own canaries, taken in inventory order, and its own place in the list of sizes. No other node shares
a wave with canaries. Interrupted nodes may be out of service, so they go first too. After that, the clusters with the
most turns left go first, because they determine the number of waves. A rollout that spans runs first finishes the
clusters that it has begun, so that few are left with mixed versions.
"""

from __future__ import annotations

import heapq
from collections import Counter, deque
from collections.abc import Collection, Mapping, Sequence
from itertools import chain
from typing import NamedTuple


class Turn(NamedTuple):
    names: Sequence[str]
    release: str = ""  # the product and its target version
    is_interrupted: bool = False
    is_saved_canary: bool = False


class Pace(NamedTuple):
    """How many nodes a wave may take."""

    limit: int  # 0 for none
    sizes: Sequence[int]  # the last one repeats
    canaries: Mapping[str, int]  # that are due, by release
    finished: Mapping[str, int]  # the nodes that earlier runs have upgraded, by release


class Progress(NamedTuple):
    """Where a rollout that spans runs stands. Clusters are given by their position in the list of queues."""

    begun: Collection[int]
    deferred: Collection[int]  # clusters that go last


class _Candidate(NamedTuple):
    """A cluster that waits for a wave. The lowest goes first."""

    is_deferred: bool
    is_untouched: bool
    rank: int  # outside a wave of canaries, the negative number of turns left
    position: int  # in the list of queues, which is in inventory order


def cut_waves(
    queues: Sequence[Sequence[Turn]], pace: Pace, progress: Progress | None = None
) -> tuple[list[list[str]], list[str]]:
    """Cut the clusters' queues into waves. Return the waves, and the canaries."""
    waiting = _Waiting(queues, progress)
    positions = Counter(pace.finished)
    due = {release: count for release, count in pace.canaries.items() if count > 0}
    waves = []
    canaries: list[str] = []
    while waiting.heap:
        rooms = {release: _room(pace.sizes, positions[release]) for release in waiting.releases()}
        limit = _tightest(pace.limit, max([*pace.sizes[-1:], *rooms.values()]))
        proven_rooms = {release: rooms[release] for release in rooms if release not in due}
        canary_rooms = {release: _tightest(due[release], rooms[release]) for release in rooms if release in due}
        turns = waiting.take_interrupted(limit, proven_rooms)
        if not turns and any(pace.finished.values()):  # the other canaries must wait for the soak time of those
            tried_rooms = {release: rooms[release] for release in canary_rooms if pace.finished.get(release)}
            turns = waiting.take_interrupted(limit, canary_rooms | tried_rooms)
        only_resumes = bool(turns)
        turns = turns or waiting.take_canaries(limit, canary_rooms)
        turns = turns or waiting.take(limit, proven_rooms)

        wave: list[str] = []
        for turn in turns:
            wave += turn.names
            positions[turn.release] += len(turn.names)
            if turn.release in canary_rooms:
                canaries += turn.names
                remaining = due.pop(turn.release, 0) - len(turn.names)
                if only_resumes and remaining > 0:
                    due[turn.release] = remaining
        waves.append(wave)
    return waves, canaries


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


def _fits(turn: Turn, taken: int, limit: int) -> bool:
    """Return whether a turn can join so many nodes. The first turn may have any size."""
    return not limit or not taken or taken + len(turn.names) <= limit


class _Waiting:
    """The turns that have no wave yet. A wave takes only the releases in rooms, each up to its number; 0 means any."""

    def __init__(self, queues: Sequence[Sequence[Turn]], progress: Progress | None) -> None:
        self._queues = [deque(queue) for queue in queues]
        self._spans_runs = progress is not None
        if progress is None:
            progress = Progress(begun=(), deferred=())
        self._begun = set(progress.begun)
        self._deferred = set(progress.deferred)
        self._turns_left = Counter(turn.release for turn in chain(*queues))
        self._interrupted_left = sum(turn.is_interrupted for turn in chain(*queues))
        self.heap = self._candidates()

    def releases(self) -> list[str]:
        return [release for release, count in self._turns_left.items() if count]

    def _candidates(self) -> list[_Candidate]:
        return sorted(self._candidate(position) for position, queue in enumerate(self._queues) if queue)

    def _candidate(self, position: int) -> _Candidate:
        is_untouched = self._spans_runs and position not in self._begun
        return _Candidate(position in self._deferred, is_untouched, -len(self._queues[position]), position)

    def _is_interrupted(self, candidate: _Candidate) -> bool:
        return self._queues[candidate.position][0].is_interrupted

    def take_interrupted(self, limit: int, rooms: Mapping[str, int]) -> list[Turn]:
        """Remove a wave of interrupted turns, if there are any."""
        if not self._interrupted_left:
            return []
        interrupted = [candidate for candidate in self.heap if self._is_interrupted(candidate)]
        return self._take_among(interrupted, limit, rooms)

    def take_canaries(self, limit: int, rooms: Mapping[str, int]) -> list[Turn]:
        """Remove one wave in inventory order, with interrupted turns first, and then those of a saved plan."""
        if not rooms:
            return []
        candidates = []
        for candidate in self.heap:
            turn = self._queues[candidate.position][0]
            rank = 0 if turn.is_saved_canary else 1
            candidates.append(candidate._replace(is_untouched=not turn.is_interrupted, rank=rank))
        return self._take_among(candidates, limit, rooms)

    def _take_among(self, candidates: Sequence[_Candidate], limit: int, rooms: Mapping[str, int]) -> list[Turn]:
        self.heap = sorted(candidates)
        turns = self.take(limit, rooms)
        self.heap = self._candidates()
        return turns

    def take(self, limit: int, rooms: Mapping[str, int]) -> list[Turn]:
        """Remove one wave in the heap's order, and return its turns by cluster."""
        turns: dict[int, Turn] = {}
        visited = []
        taken: Counter[str] = Counter()
        while self.heap:
            if limit and taken.total() >= limit:
                break
            position = heapq.heappop(self.heap).position
            visited.append(position)
            turn = self._queues[position][0]
            if turn.release not in rooms:
                continue
            if _fits(turn, taken.total(), limit) and _fits(turn, taken[turn.release], rooms[turn.release]):
                turns[position] = self._queues[position].popleft()
                taken[turn.release] += len(turn.names)
                self._turns_left[turn.release] -= 1
                self._interrupted_left -= turn.is_interrupted
        self._begun.update(turns)

        # Only now, so that no cluster gets two turns in this wave.
        for position in visited:
            if self._queues[position]:
                heapq.heappush(self.heap, self._candidate(position))
        return [turns[position] for position in sorted(turns)]

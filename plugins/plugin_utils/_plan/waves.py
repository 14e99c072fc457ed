# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Assigns nodes to waves: the nodes of a cluster one after another, clusters in parallel.

A turn is one node, or all nodes of a cluster that must change together. Each cluster has a queue of turns. A wave has
at most one turn of each cluster, a cluster's turns keep their order, and a turn is never split: one that is larger
than the limit gets a wave of its own.

The first wave holds the canaries, if any are requested, taken in inventory order. After that, the clusters with the
most turns left go first, because they determine the number of waves.
"""

from __future__ import annotations

import heapq
from collections import deque
from collections.abc import Sequence
from typing import NamedTuple

Turn = Sequence[str]


class _Candidate(NamedTuple):
    """A cluster that waits for a wave. The lowest priority goes first, and then the lowest position."""

    priority: int
    position: int  # in the list of queues, which is in inventory order


def cut_waves(queues: Sequence[Sequence[Turn]], limit: int, canary: int) -> list[list[str]]:
    """Cut the clusters' queues into waves of at most limit nodes, the first of at most canary. 0 disables either."""
    remaining = [deque(queue) for queue in queues if queue]
    waves = []
    if canary and remaining:
        in_inventory_order = [_Candidate(0, position) for position in range(len(remaining))]
        canary_limit = min(canary, limit) if limit else canary
        waves.append(_take_wave(remaining, in_inventory_order, canary_limit))

    heap = [_longest_first(queue, position) for position, queue in enumerate(remaining) if queue]
    heapq.heapify(heap)
    while heap:
        waves.append(_take_wave(remaining, heap, limit))
    return waves


def _longest_first(queue: deque[Turn], position: int) -> _Candidate:
    return _Candidate(-len(queue), position)


def _take_wave(queues: Sequence[deque[Turn]], heap: list[_Candidate], limit: int) -> list[str]:
    """Remove one wave from the queues, in the heap's order, and update the heap. Return its nodes by cluster."""
    turns: dict[int, Turn] = {}
    visited = []
    size = 0
    while heap:
        if limit and size >= limit:
            break
        position = heapq.heappop(heap).position
        visited.append(position)
        next_turn = queues[position][0]
        has_room = not limit or size + len(next_turn) <= limit
        # An empty wave takes a turn of any size.
        if has_room or not turns:
            turns[position] = queues[position].popleft()
            size += len(next_turn)

    # Only now, so that no cluster gets two turns in this wave.
    for position in visited:
        if queues[position]:
            heapq.heappush(heap, _longest_first(queues[position], position))

    wave: list[str] = []
    for position in sorted(turns):
        wave += turns[position]
    return wave

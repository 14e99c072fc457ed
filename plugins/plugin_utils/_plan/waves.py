# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Assigns nodes to waves: the nodes of a cluster one after another, clusters in parallel.

A turn is one node, or all nodes of a cluster that must change together. A wave has at most one turn of each cluster.
"""

from __future__ import annotations

import heapq
from collections import deque
from collections.abc import Sequence


def cut_waves(queues: Sequence[Sequence[Sequence[str]]], limit: int, canary: int) -> list[list[str]]:
    """Cut the clusters' queues of turns into waves of at most limit nodes (0: no limit). A larger turn gets a wave of its own.

    The first wave has at most canary nodes, taken in inventory order. After that, the clusters with the most turns left go first,
    because they determine the number of waves.
    """
    rest = [deque(queue) for queue in queues if queue]
    waves = []
    if canary and rest:
        waves.append(_take(rest, [(0, index) for index in range(len(rest))], min(canary, limit or canary)))
    heap = sorted((-len(queue), index) for index, queue in enumerate(rest) if queue)
    while heap:
        waves.append(_take(rest, heap, limit))
    return waves


def _take(rest: Sequence[deque[Sequence[str]]], heap: list[tuple[int, int]], size: int) -> list[str]:
    """Remove one wave from the queues, in the heap's order, and update the heap."""
    turns: dict[int, Sequence[str]] = {}
    seen, count = [], 0
    while heap and (not size or count < size):
        index = heapq.heappop(heap)[1]
        seen.append(index)
        if not turns or not size or count + len(rest[index][0]) <= size:
            turns[index] = rest[index].popleft()
            count += len(turns[index])
    for index in seen:
        if rest[index]:
            heapq.heappush(heap, (-len(rest[index]), index))
    return [name for index in sorted(turns) for name in turns[index]]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The time ranges that shards cover, and arithmetic on them. Times are nanoseconds; first and last are inclusive."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t  # noqa: F401
from ..api.timestamps import BILLION, LAST_TIME

FIRST_TIME = -(2**63) + 2
HOUR = 3600 * BILLION
YEAR_ONE = -62135596800 * BILLION
"""Shard groups start at multiples of their duration, counted from this time."""

Extent = collections.namedtuple("Extent", ["first", "last", "id"])
"""A shard and the timestamps that it covers."""
Interval = collections.namedtuple("Interval", ["first", "last", "ids"])
"""A time range, and the ids of the shards that can have values in it."""


def extent(start, end, shard_id):
    # type: (int, int, int) -> Extent
    """Return the extent of a shard whose shard group lasts from start until just before end."""
    last = min(end - 1, LAST_TIME)
    if start >= end:
        # The start of the earliest possible shard group overflows in the metastore.
        return Extent(FIRST_TIME, last, shard_id)
    return Extent(max(start, FIRST_TIME), last, shard_id)


def shard_group_start(time, duration):
    # type: (int, int) -> int
    """Return the start of the shard group of this duration that a write at this time would create."""
    return time - (time - YEAR_ONE) % duration


def intervals(extents):
    # type: (t.Iterable[Extent]) -> t.Iterator[Interval]
    """Cut the time that shards cover at each of their bounds. Yield the parts in time order, with ascending ids."""
    edges = []
    for shard in extents:
        edges.append((shard.first, shard.id))
        edges.append((shard.last + 1, shard.id))
    edges.sort()

    covering = set()  # type: set[int]
    for (time, shard_id), (next_time, _next_id) in zip(edges, edges[1:]):
        if shard_id in covering:
            covering.remove(shard_id)
        else:
            covering.add(shard_id)
        if covering and time < next_time:
            yield Interval(time, next_time - 1, sorted(covering))


def uncovered(extents, covered):
    # type: (list[Extent], list[Interval]) -> list[Interval]
    """Return the parts of some extents that lie in none of the covered intervals. The parts have no ids."""
    # Both kinds are cut together, and the sign of an id tells them apart.
    positive = [Extent(interval.first, interval.last, number) for number, interval in enumerate(covered, 1)]
    negative = [shard._replace(id=-shard.id) for shard in extents]
    parts = []
    for interval in intervals(positive + negative):
        if max(interval.ids) < 0:
            parts.append(Interval(interval.first, interval.last, []))
    return parts


def joined(ordered, shard_id):
    # type: (list[Interval], int) -> list[Interval]
    """Return the ordered intervals, with all from the first to the last that has this shard merged into one."""
    positions = [position for position, interval in enumerate(ordered) if shard_id in interval.ids]
    start = min(positions)
    end = max(positions) + 1
    parts = ordered[start:end]
    ids = set()  # type: set[int]
    for part in parts:
        ids.update(part.ids)
    whole = Interval(parts[0].first, parts[-1].last, sorted(ids))
    return ordered[:start] + [whole] + ordered[end:]

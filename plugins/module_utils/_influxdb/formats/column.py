# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The values of one field of one series in a shard, merged from TSM files, tombstones and the WAL as the server merges them.

A column is a list of parts, oldest first; a later part overrides an earlier one. A part is (TsmFile, index entries, deleted ranges), or
(None, log, b"") for the WAL.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import bisect
import operator

from . import encoding, index, wal
from .errors import MALFORMED, Damaged
from .index import ENTRY
from .tombstones import RANGE

try:
    from typing import (  # noqa: F401 (read by type comments)
        Any,
        Callable,
        Dict,
        Iterator,
        List,
        Optional,
        Sequence,
        Tuple,
    )
except ImportError:  # Python 2.7 on the node has no typing
    pass


class Block(object):
    """Points from the timestamp first to last. rank: a higher one overrides a lower one."""

    first = last = rank = 0
    deleted = ()  # type: Sequence[Any]

    def content(self):
        # type: () -> Any
        """Return the undecoded points."""
        raise NotImplementedError

    def decode(self):
        # type: () -> Tuple[List[int], List[Any]]
        raise NotImplementedError

    def is_unsigned(self):
        # type: () -> bool
        raise NotImplementedError

    def count(self):
        # type: () -> int
        return len(self.decode()[0])

    def first_value(self):
        # type: () -> Any
        return self.decode()[1][0]

    def points(self, start, end):
        # type: (int, int) -> Dict[int, Any]
        """Return the points from start to end that are not deleted."""
        times, values = self.decode()
        low, high = bisect.bisect_left(times, start), bisect.bisect_right(times, end)
        found = dict(zip(times[low:high], values[low:high]))
        for first, last in self.deleted:
            for time in times[
                bisect.bisect_left(times, first, low, high) : bisect.bisect_right(times, last, low, high)
            ]:
                found.pop(time, None)
        return found


class FileBlock(Block):
    """A block of a TSM file, read when it is first needed."""

    def __init__(self, source, entry, deleted):
        # type: (Any, Tuple[int, ...], List[Any]) -> None
        self.first, self.last, self._offset, self._size = entry
        self.deleted = deleted and [
            (first, last) for first, last in deleted if first <= self.last and last >= self.first
        ]
        self._source = source
        self._decoded = None  # type: Any

    def content(self):
        # type: () -> Any
        return self._source.block(self._offset, self._size)

    def decode(self):
        # type: () -> Tuple[List[int], List[Any]]
        self._decoded = self._decoded or self._parse(encoding.decode)
        if self._decoded[0][0] < self.first or self._decoded[0][-1] > self.last:
            raise Damaged(
                self._source.path, "its index has the wrong time range for the block at byte {0}".format(self._offset)
            )
        return self._decoded

    def is_unsigned(self):
        # type: () -> bool
        return bool(self.content()[0] == encoding.UNSIGNED)

    def count(self):
        # type: () -> int
        return self._parse(encoding.count)

    def first_value(self):
        # type: () -> Any
        return self._parse(encoding.first_value)

    def _parse(self, parser):
        # type: (Callable[[bytearray], Any]) -> Any
        try:
            return parser(self.content())
        except MALFORMED as error:
            raise Damaged(self._source.path, error)


class WalBlock(Block):
    """The points that the WAL holds for a key; at least one."""

    def __init__(self, values, log):
        # type: (Dict[int, Any], bytes) -> None
        self._log = log
        times = sorted(values)
        self.first, self.last = times[0], times[-1]
        self._decoded = (times, [values[time] for time in times])

    def decode(self):
        # type: () -> Tuple[List[int], List[Any]]
        return self._decoded

    content = decode

    def is_unsigned(self):
        # type: () -> bool
        return wal.last_type(self._log) == wal.UNSIGNED


def blocks(column):
    # type: (Sequence[Any]) -> List[Block]
    """Return the blocks of a column in the order of their rank."""
    found = []  # type: List[Block]
    for source, data, tombstones in column:
        if source is None:
            values = wal.replay(data)
            found += [WalBlock(values, data)] if values else []
        else:
            deleted = [RANGE.unpack_from(tombstones, at) for at in range(0, len(tombstones), RANGE.size)]
            found += [FileBlock(source, ENTRY.unpack_from(data, at), deleted) for at in range(0, len(data), ENTRY.size)]
    for rank, block in enumerate(found):
        block.rank = rank
    return found


def reaches(part, first, last):
    # type: (Any, int, int) -> bool
    """Return whether a part may have points in a time range, without making its blocks."""
    times = index.times(part[1]) if part[0] else (first,)
    return bool(min(times) <= last and max(times) >= first)


def windows(*columns):
    # type: (*Sequence[Any]) -> Iterator[Tuple[int, int, List[List[Block]]]]
    """Cut the time that columns cover into ascending windows. Yield start, end, and each column's blocks that reach into the window.

    A window ends where a block ends. Blocks are released once they are passed, so only a few are ever decoded at the same time.
    """
    waiting = [(block.first, side, block) for side, column in enumerate(columns) for block in blocks(column)]
    waiting.sort(key=operator.itemgetter(0), reverse=True)
    active = []  # type: List[Tuple[int, int, Block]]
    end = 0
    while waiting or active:
        start = end + 1 if active else waiting[-1][0]
        active = active or [waiting.pop()]
        end = min(item[2].last for item in active)
        while waiting and waiting[-1][0] <= end:
            active.append(waiting.pop())
            end = min(end, active[-1][2].last)
        active.sort(key=lambda item: item[2].rank)
        yield start, end, [[item[2] for item in active if item[1] == side] for side in range(len(columns))]
        active = [item for item in active if item[2].last > end]


def points(overlapping, start, end):
    # type: (Sequence[Block], int, int) -> Dict[int, Any]
    """Return the values by timestamp in a window."""
    found = {}  # type: Dict[int, Any]
    for block in overlapping:
        found.update(block.points(start, end))
    return found


def count(overlapping, start, end):
    # type: (Sequence[Block], int, int) -> int
    """Return the number of values in a window, without decoding where it is one whole block."""
    block = overlapping[0]
    if len(overlapping) == 1 and not block.deleted and start <= block.first and block.last <= end:
        return block.count()
    return len(points(overlapping, start, end))


def first_point(column):
    # type: (Sequence[Any]) -> Optional[Tuple[int, Any]]
    """Return the earliest timestamp and its value; None if everything is deleted."""
    earliest = None  # type: Any
    for part in column:
        if part[2]:
            break
        entry = _first_entry(part[1]) if part[0] else _first_logged(part[1])
        if entry and (earliest is None or entry[0] <= earliest[1][0]):
            earliest = part[0], entry
    else:
        if earliest is None or earliest[0] is None:
            return earliest and earliest[1]
        return earliest[1][0], FileBlock(earliest[0], earliest[1], []).first_value()
    for start, end, sides in windows(column):
        found = points(sides[0], start, end)
        if found:
            return min(found.items())
    return None


def _first_entry(entries):
    # type: (bytes) -> Tuple[int, ...]
    """Of blocks that begin at the same time, the last overrides."""
    if len(entries) == ENTRY.size:
        return ENTRY.unpack(entries)
    firsts = index.times(entries)[-2::-2]
    return ENTRY.unpack_from(entries, len(entries) - ENTRY.size * (1 + firsts.index(min(firsts))))


def _first_logged(log):
    # type: (bytes) -> Any
    values = wal.replay(log)
    return min(values.items()) if values else None


def points_between(column, start, end):
    # type: (Sequence[Any], int, int) -> Dict[int, Any]
    return points([block for block in blocks(column) if block.first <= end and block.last >= start], start, end)


def point_at(column, time):
    # type: (Sequence[Any], int) -> Optional[Tuple[int, Any]]
    found = points_between(column, time, time)
    return found.popitem() if found else None

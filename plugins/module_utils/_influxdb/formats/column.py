# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The values of one field of one series in a shard, merged from TSM files, tombstones and the WAL as the server does.

A column is a list of parts, oldest first; a later part overrides an earlier one. A part is (source, data, tombstones):

    of a TSM file   the TsmFile, the key's packed ENTRY records, and the packed RANGEs that were deleted from that file
    of the WAL      None, the key's log (wal.py), and b""

A delete applies only to its own part. Parts are plain tuples of undecoded bytes, because one is made for every key,
and most are never read. A point is a timestamp and a value; all time ranges include both ends.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import bisect
import operator

from ... import _annotations as t  # noqa: F401
from . import encoding, index, wal
from .errors import MALFORMED, Damaged
from .index import ENTRY
from .tombstones import RANGE

_BY_FIRST_TIME = operator.attrgetter("first")
_BY_RANK = operator.attrgetter("rank")


class Block(object):
    """Some points of a column.

    first, last: the range of their timestamps.
    deleted: the time ranges whose points do not count.
    rank: a block with a higher one overrides this one. blocks() sets it.
    side: the number of the block's column, among those that windows() was given.
    """

    first = 0
    last = 0
    deleted = ()  # type: t.Sequence[t.Any]
    rank = 0
    side = 0

    def content(self):
        # type: () -> t.Any
        """Return the points in the form that is cheapest to compare."""
        raise NotImplementedError

    def decode(self):
        # type: () -> tuple[list[int], list[t.Any]]
        """Return the ascending timestamps and their values, including deleted ones."""
        raise NotImplementedError

    def value_type(self):
        # type: () -> int
        """Return one of the types of encoding.py."""
        raise NotImplementedError

    def is_unsigned(self):
        # type: () -> bool
        return self.value_type() == encoding.UNSIGNED

    def count(self):
        # type: () -> int
        """Return the number of points, including deleted ones."""
        times, _values = self.decode()
        return len(times)

    def first_value(self):
        # type: () -> t.Any
        _times, values = self.decode()
        return values[0]

    def points(self, start, end):
        # type: (int, int) -> dict[int, t.Any]
        """Return the values by timestamp, from start to end, that are not deleted."""
        times, values = self.decode()
        low = bisect.bisect_left(times, start)
        high = bisect.bisect_right(times, end)
        values_by_time = dict(zip(times[low:high], values[low:high]))
        for first, last in self.deleted:
            deleted_low = bisect.bisect_left(times, first, low, high)
            deleted_high = bisect.bisect_right(times, last, low, high)
            for time in times[deleted_low:deleted_high]:
                values_by_time.pop(time, None)
        return values_by_time


class FileBlock(Block):
    """A block of a TSM file, read when it is first needed. Reading raises Damaged."""

    def __init__(self, source, entry, deleted):
        # type: (t.Any, tuple[int, ...], list[t.Any]) -> None
        """entry: an unpacked ENTRY. deleted: the ranges of the whole key, of which the block keeps its own."""
        self.first, self.last, self._offset, self._size = entry
        if deleted:
            deleted = [(first, last) for first, last in deleted if first <= self.last and last >= self.first]
        self.deleted = deleted
        self._source = source
        self._decoded = None  # type: t.Any

    def content(self):
        # type: () -> t.Any
        return self._source.block(self._offset, self._size)

    def decode(self):
        # type: () -> tuple[list[int], list[t.Any]]
        if self._decoded is None:
            self._decoded = self._parse(encoding.decode)
        times, _values = self._decoded
        if times[0] < self.first or times[-1] > self.last:
            problem = "its index has the wrong time range for the block at byte {0}".format(self._offset)
            raise Damaged(self._source.path, problem)
        return self._decoded

    def value_type(self):
        # type: () -> int
        return int(self.content()[0])

    def count(self):
        # type: () -> int
        return self._parse(encoding.count)

    def first_value(self):
        # type: () -> t.Any
        return self._parse(encoding.first_value)

    def _parse(self, parser):
        # type: (t.Callable[[bytearray], t.Any]) -> t.Any
        try:
            return parser(self.content())
        except MALFORMED as error:
            raise Damaged(self._source.path, error)


class WalBlock(Block):
    """The points that the WAL holds for a key; at least one. The WAL's deletes are already applied."""

    def __init__(self, values_by_time, log):
        # type: (dict[int, t.Any], bytes) -> None
        times = sorted(values_by_time)
        self.first = times[0]
        self.last = times[-1]
        self._decoded = (times, [values_by_time[time] for time in times])
        self._log = log

    def content(self):
        # type: () -> t.Any
        return self._decoded

    def decode(self):
        # type: () -> tuple[list[int], list[t.Any]]
        return self._decoded

    def value_type(self):
        # type: () -> int
        return wal.last_type(self._log) - 1  # the WAL numbers the same types from 1


def blocks(column):
    # type: (t.Sequence[t.Any]) -> list[Block]
    """Return the blocks of a column in the order of their rank."""
    ranked = []  # type: list[Block]
    for source, data, tombstones in column:
        if source is None:
            values_by_time = wal.replay(data)
            if values_by_time:
                ranked.append(WalBlock(values_by_time, data))
        else:
            deleted = [RANGE.unpack_from(tombstones, offset) for offset in range(0, len(tombstones), RANGE.size)]
            for offset in range(0, len(data), ENTRY.size):
                ranked.append(FileBlock(source, ENTRY.unpack_from(data, offset), deleted))
    for rank, block in enumerate(ranked):
        block.rank = rank
    return ranked


def packed_times(source, entries):
    # type: (t.Any, bytes) -> t.Iterator[bytes]
    """Yield the encoded timestamps of each block of a key in a TSM file, without making the blocks. Raises Damaged."""
    for position in range(0, len(entries), ENTRY.size):
        _first, _last, offset, size = ENTRY.unpack_from(entries, position)
        try:
            yield encoding.packed_times(source.block(offset, size))
        except MALFORMED as error:
            raise Damaged(source.path, error)


def value_types(column):
    # type: (t.Sequence[t.Any]) -> set[int]
    """Return the types (encoding.py) of a column's values that are not deleted. Each part has only one."""
    remaining_parts = [part for part in column if first_point([part])]
    return {blocks([part])[0].value_type() for part in remaining_parts}


def reaches(part, first, last):
    # type: (t.Any, int, int) -> bool
    """Return whether a part may have points in a time range, without making its blocks."""
    source, entries, _tombstones = part
    if source is None:  # the WAL has no index, so it may have points in any range that is not empty
        return first <= last
    times = index.times(entries)
    return min(times) <= last and max(times) >= first


def windows(*columns):
    # type: (*t.Sequence[t.Any]) -> t.Iterator[tuple[int, int, list[list[Block]]]]
    """Cut the time that columns cover into ascending windows.

    Yield the start and the end of each, and for each column the blocks that reach into the window, by rank.
    A window ends where a block ends. Blocks are released once they are passed, so only a few are ever decoded at the
    same time.
    """
    waiting = []  # type: list[Block]
    for side, column in enumerate(columns):
        for block in blocks(column):
            block.side = side
            waiting.append(block)
    waiting.sort(key=_BY_FIRST_TIME, reverse=True)  # so that pop() takes the earliest

    active = []  # type: list[Block]
    end = 0
    while waiting or active:
        if active:
            start = end + 1
        else:
            start = waiting[-1].first
            active = [waiting.pop()]
        end = min(block.last for block in active)
        while waiting and waiting[-1].first <= end:
            joining = waiting.pop()
            active.append(joining)
            end = min(end, joining.last)

        active.sort(key=_BY_RANK)
        blocks_by_side = [[] for _column in columns]  # type: list[list[Block]]
        for block in active:
            blocks_by_side[block.side].append(block)
        yield start, end, blocks_by_side
        active = [block for block in active if block.last > end]


def points(overlapping, start, end):
    # type: (t.Sequence[Block], int, int) -> dict[int, t.Any]
    """Return the values by timestamp that some blocks, in the order of their rank, have in a window."""
    values_by_time = {}  # type: dict[int, t.Any]
    for block in overlapping:
        values_by_time.update(block.points(start, end))
    return values_by_time


def count(overlapping, start, end):
    # type: (t.Sequence[Block], int, int) -> int
    """Return the number of values in a window, without decoding where it is one whole block."""
    block = overlapping[0]
    if len(overlapping) == 1 and not block.deleted and start <= block.first and block.last <= end:
        return block.count()
    return len(points(overlapping, start, end))


def first_point(column):
    # type: (t.Sequence[t.Any]) -> t.Optional[tuple[int, t.Any]]
    """Return the earliest timestamp and its value; None if everything is deleted."""
    # This runs for every series. Without tombstones, the index shows which single block has to be read.
    earliest = None  # type: t.Any  # a file's ENTRY or the WAL's point; both begin with the timestamp
    earliest_source = None
    for source, data, tombstones in column:
        if tombstones:
            return _first_merged_point(column)
        candidate = _first_logged_point(data) if source is None else _first_entry(data)
        if candidate and (earliest is None or candidate[0] <= earliest[0]):
            earliest = candidate
            earliest_source = source
    if earliest_source is None:
        return earliest
    block = FileBlock(earliest_source, earliest, [])
    return block.first, block.first_value()


def _first_merged_point(column):
    # type: (t.Sequence[t.Any]) -> t.Optional[tuple[int, t.Any]]
    for start, end, (overlapping,) in windows(column):
        values_by_time = points(overlapping, start, end)
        if values_by_time:
            return min(values_by_time.items())
    return None


def _first_entry(entries):
    # type: (bytes) -> tuple[int, ...]
    """Return the ENTRY of the block that begins first. Of several such blocks that is the last, which overrides."""
    if len(entries) == ENTRY.size:
        return ENTRY.unpack(entries)
    first_times_backwards = index.times(entries)[-2::-2]
    later_entries = first_times_backwards.index(min(first_times_backwards))
    return ENTRY.unpack_from(entries, len(entries) - ENTRY.size * (1 + later_entries))


def _first_logged_point(log):
    # type: (bytes) -> t.Any
    values_by_time = wal.replay(log)
    return min(values_by_time.items()) if values_by_time else None


def points_between(column, start, end):
    # type: (t.Sequence[t.Any], int, int) -> dict[int, t.Any]
    """Return the values by timestamp that a column has from start to end."""
    overlapping = [block for block in blocks(column) if block.first <= end and block.last >= start]
    return points(overlapping, start, end)


def point_at(column, time):
    # type: (t.Sequence[t.Any], int) -> t.Optional[tuple[int, t.Any]]
    """Return the timestamp and the value that a column has then; None if it has none."""
    values_by_time = points_between(column, time, time)
    return values_by_time.popitem() if values_by_time else None

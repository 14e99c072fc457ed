# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the values of a span from the source's files, and holds back those that cannot be migrated.

The values are those that the server would return: deletes are applied, and the WAL overrides the TSM files. Where the
shards of a span overlap, a later shard overrides an earlier one.

A value is held back if line protocol cannot carry it, if queries would not return it for the comparison, or if a later
shard has another value at the same time. chunks() passes each such value, with the reason, to its argument
hold_back. Whether the target will accept a value is not known here.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import collections
import itertools
import re

from ... import _annotations as t  # noqa: F401
from ..formats import column, keys
from ..formats.shard import Shard
from ..formats.sorting import merged
from ..verify.probes import SYSTEM_FIELDS
from . import line_protocol
from .line_protocol import Unsigned, Value

Chunk = collections.namedtuple("Chunk", ["measurement", "series", "field", "times", "values"])
"""Consecutive values of one type. The chunks of a series come together, and those of a field in time order."""

CHUNK_SIZE = 1000
FIELDS_AT_ONCE = 32
"""So many fields of a series are read in step, so that they can share lines."""
SYSTEM_NAMES = (b"_fieldKeys", b"_measurements", b"_name", b"_series", b"_tagKey", b"_tagKeys", b"_tags")
MISINDEXED = re.compile(br'\\[, ="]')
"""The server indexes a measurement with these escapes differently than it stores it."""

UNCARRIED = "line protocol cannot carry this name or value"
UNREADABLE = "queries do not return this series reliably, so it cannot be verified"
SHADOWED = "a newer shard that overlaps this one has another value at the same time"


class Content(object):
    """A consistent view of a span, as a context manager."""

    def __init__(self, span, advance=lambda _done: None):
        # type: (t.Any, t.Callable[[int], None]) -> None
        """advance(bytes) receives how much of the TSM files' blocks has been read."""
        self._advance = advance
        self._shards = [Shard(span.dirs, path) for path in span.paths]
        self._hold_back = _ignore  # type: t.Callable[[str, list[Value]], None]

    def __enter__(self):
        # type: () -> Content
        try:
            for shard in self._shards:
                shard.__enter__()  # pylint: disable=unnecessary-dunder-call
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_error):
        # type: (*t.Any) -> None
        for shard in self._shards:
            shard.__exit__()

    def count(self, first, last):
        # type: (int, int) -> int
        """Return the number of stored values in a time range. Each shard counts on its own."""
        total = 0
        for shard in self._shards:
            for _key, parts in shard.columns():
                for start, end, (blocks,) in column.windows(parts):
                    if start <= last and end >= first:
                        total += column.count(blocks, max(start, first), min(end, last))
        return total

    def chunks(self, first, last, measurements=None, hold_back=None):
        # type: (int, int, t.Optional[t.Container[bytes]], t.Optional[t.Callable[[str, list[Value]], None]]) -> t.Iterator[Chunk]
        """Yield the values of some measurements, or of all. hold_back(reason, values) receives those left out."""
        self._hold_back = hold_back or _ignore
        all_columns = merged([shard.columns() for shard in self._shards])
        for stored_series, series_columns in itertools.groupby(all_columns, _series_of):
            measurement, tags = keys.parse_series(stored_series)
            measurement = measurement.replace(b"\\=", b"=").replace(b'\\"', b'"')  # as the server's index names it
            if measurements is not None and measurement not in measurements:
                continue
            obstacle = _series_obstacle(stored_series, measurement)
            series = stored_series if obstacle else line_protocol.series_key(measurement, tags)
            streams = self._field_streams(measurement, series, series_columns, first, last, obstacle)
            for chunk in _interleaved(streams):
                yield chunk

            bytes_read = 0
            for shard in self._shards:
                for tsm in shard.files:
                    bytes_read += tsm.bytes_read
            self._advance(bytes_read)

    def _field_streams(self, measurement, series, series_columns, first, last, obstacle):
        # type: (bytes, bytes, t.Iterable[tuple[bytes, list[t.Any]]], int, int, str) -> t.Iterator[t.Iterator[Chunk]]
        """Yield a stream of chunks for each field of a series."""
        for key, columns in series_columns:
            _series, _separator, field = key.partition(keys.SEPARATOR)
            yield self._field_chunks(Chunk(measurement, series, field, (), ()), columns, first, last, obstacle)

    def _field_chunks(self, names, columns, first, last, series_obstacle):
        # type: (Chunk, list[t.Any], int, int, str) -> t.Iterator[Chunk]
        """Yield the values of one field. names: a chunk without values. columns: the field in each shard."""
        measurement, series, field, _times, _values = names
        obstacle = series_obstacle or _field_obstacle(field)
        has_plain_names = line_protocol.is_plain(series + b" " + field)
        for times, values in self._runs(names, columns, first, last):
            for start in range(0, len(times), CHUNK_SIZE):
                end = start + CHUNK_SIZE
                chunk = Chunk(measurement, series, field, times[start:end], values[start:end])
                if obstacle:
                    self._hold_back(obstacle, values_of(chunk))
                    continue
                # Zero times a sum is zero unless the sum is NaN or infinite. That tests a whole chunk at once.
                may_be_not_finite = isinstance(values[0], float) and sum(chunk.values) * 0 != 0
                if may_be_not_finite or not has_plain_names:
                    chunk = self._without_uncarried(chunk)
                if chunk.times:
                    yield chunk

    def _without_uncarried(self, chunk):
        # type: (Chunk) -> Chunk
        """Hold back the values that line protocol cannot carry, and return a chunk of the others."""
        values = values_of(chunk)
        is_carried = [line_protocol.survives(value) for value in values]
        self._hold_back(UNCARRIED, [value for value, is_kept in zip(values, is_carried) if not is_kept])
        return chunk._replace(
            times=list(itertools.compress(chunk.times, is_carried)),
            values=list(itertools.compress(chunk.values, is_carried)),
        )

    def _runs(self, names, columns, first, last):
        # type: (Chunk, list[t.Any], int, int) -> t.Iterator[tuple[list[int], list[t.Any]]]
        """Yield timestamps and values of one type, in time order."""
        for window_start, window_end, blocks_by_shard in column.windows(*columns):
            start = max(window_start, first)
            end = min(window_end, last)
            if start > end:
                continue
            # The common case needs no merge: a single block, which is wanted in full.
            if len(blocks_by_shard) == 1 and len(blocks_by_shard[0]) == 1:
                block = blocks_by_shard[0][0]
                if not block.deleted and start <= block.first and block.last <= end:
                    times, values = block.decode()
                    yield times, _typed(values, block)
                    continue
            points = self._merge(names, blocks_by_shard, start, end)
            for _type, run in itertools.groupby(sorted(points.items()), _type_of_value):
                run_times, run_values = zip(*run)
                yield list(run_times), list(run_values)

    def _merge(self, names, blocks_by_shard, start, end):
        # type: (Chunk, list[list[column.Block]], int, int) -> dict[int, t.Any]
        """Return the values of a window by timestamp. Hold back each that a later shard replaces with another."""
        points = {}  # type: dict[int, t.Any]
        for blocks in blocks_by_shard:
            if not blocks:
                continue
            untyped = column.points(blocks, start, end)
            newer = dict(zip(untyped, _typed(list(untyped.values()), blocks[-1])))
            for time in sorted(time for time in points if time in newer):
                old_literal = line_protocol.literals([points[time]])[0]
                new_literal = line_protocol.literals([newer[time]])[0]
                if old_literal != new_literal:
                    self._hold_back(SHADOWED, [Value(names.series, names.field, time, old_literal)])
            points.update(newer)
        return points


def values_of(chunk):
    # type: (Chunk) -> list[Value]
    literals = line_protocol.literals(chunk.values)
    return [Value(chunk.series, chunk.field, time, literal) for time, literal in zip(chunk.times, literals)]


def _series_of(keyed_columns):
    # type: (tuple[bytes, t.Any]) -> bytes
    key, _columns = keyed_columns
    series, _separator, _field = key.partition(keys.SEPARATOR)
    return series


def _type_of_value(point):
    # type: (tuple[int, t.Any]) -> type
    _time, value = point
    return type(value)


def _typed(values, block):
    # type: (list[t.Any], column.Block) -> list[t.Any]
    """Return decoded values, as Unsigned if their block has that type."""
    if not values or isinstance(values[0], (float, bool, bytes)):
        return values
    if block.is_unsigned():
        return [Unsigned(value) for value in values]
    return values


def _series_obstacle(series, measurement):
    # type: (bytes, bytes) -> str
    """Return why a series cannot be migrated, or "" if it can."""
    if not line_protocol.carries_series(series):
        return UNCARRIED
    has_nul_in_tags = series.count(b"\0") > measurement.count(b"\0")
    if has_nul_in_tags or measurement in SYSTEM_NAMES or MISINDEXED.search(measurement):
        return UNREADABLE
    return ""


def _field_obstacle(field):
    # type: (bytes) -> str
    """Return why a field of this name cannot be migrated, or "" if it can."""
    if not line_protocol.carries_field(field):
        return UNCARRIED
    # Data nodes exchange field names as JSON, which replaces invalid UTF-8.
    name = field.decode("utf-8", "replace")
    if name.encode("utf-8") != field or name in SYSTEM_FIELDS:
        return UNREADABLE
    return ""


def _interleaved(streams):
    # type: (t.Iterator[t.Iterator[Chunk]]) -> t.Iterator[Chunk]
    """Take one chunk from each stream in turn, with at most FIELDS_AT_ONCE of them open."""
    while True:
        open_streams = collections.deque(itertools.islice(streams, FIELDS_AT_ONCE))
        if not open_streams:
            return
        while open_streams:
            stream = open_streams.popleft()
            chunk = next(stream, None)
            if chunk is not None:
                open_streams.append(stream)
                yield chunk


def _ignore(_reason, _values):
    # type: (str, list[Value]) -> None
    pass

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the values of a span from the source's files, and holds back those that cannot be migrated."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import collections
import itertools
import re

from ..formats import column, keys
from ..formats.shard import Shard
from ..formats.sorting import merged
from ..verify.probes import SYSTEM_FIELDS
from . import line_protocol
from .line_protocol import Unsigned, Value

try:
    from typing import Any, Callable, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Chunk = collections.namedtuple("Chunk", ["measurement", "series", "field", "times", "values"])
"""Consecutive values of one type. The chunks of a series come together, and those of a field in time order."""

CHUNK_SIZE = 1000
FIELDS_AT_ONCE = 32
"""So many fields of a series are read in step, so that they can share lines."""
SYSTEM_NAMES = (b"_fieldKeys", b"_measurements", b"_name", b"_series", b"_tagKey", b"_tagKeys", b"_tags")
MISINDEXED = re.compile(br'\\[, ="]')

UNCARRIED = "line protocol cannot carry this name or value"
UNREADABLE = "queries do not return this series reliably, so it cannot be verified"
SHADOWED = "a newer shard that overlaps this one has another value at the same time"


class Content(object):
    """A consistent view of a span, as a context manager."""

    def __init__(self, span, advance=lambda _done: None):
        # type: (Any, Callable[[int], None]) -> None
        """advance(bytes) receives how much of the TSM files' blocks has been read."""
        self._advance = advance
        self._shards = [Shard(span.dirs, path) for path in span.paths]
        self._hold_back = _ignore  # type: Callable[[str, List[Value]], None]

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
        # type: (*Any) -> None
        for shard in self._shards:
            shard.__exit__()

    def count(self, first, last):
        # type: (int, int) -> int
        """Return the number of stored values in a time range."""
        return sum(
            column.count(sides[0], max(start, first), min(end, last))
            for shard in self._shards
            for _key, parts in shard.columns()
            for start, end, sides in column.windows(parts)
            if start <= last and end >= first
        )

    def chunks(self, first, last, measurements=None, hold_back=None):
        # type: (int, int, Any, Any) -> Iterator[Chunk]
        """Yield the values of some measurements, or of all. hold_back(reason, values) receives those that are left out."""
        self._hold_back = hold_back or _ignore
        stored = merged([shard.columns() for shard in self._shards])
        for key, columns in itertools.groupby(stored, lambda item: item[0].partition(keys.SEPARATOR)[0]):
            measurement, tags = keys.parse_series(key)
            measurement = measurement.replace(b"\\=", b"=").replace(b'\\"', b'"')  # as the server's index names it
            if measurements is not None and measurement not in measurements:
                continue
            obstacle = _obstacle(key, measurement)
            series = key if obstacle else line_protocol.series_key(measurement, tags)
            fields = (
                self._field(
                    Chunk(measurement, series, name.partition(keys.SEPARATOR)[2], (), ()), parts, first, last, obstacle
                )
                for name, parts in columns
            )
            for chunk in _interleaved(fields):
                yield chunk
            self._advance(sum(source.bytes_read for shard in self._shards for source in shard.files))

    def _field(self, names, columns, first, last, obstacle):
        # type: (Chunk, List[Any], int, int, str) -> Iterator[Chunk]
        obstacle = obstacle or (_unless_utf8(names.field) if line_protocol.carries_field(names.field) else UNCARRIED)
        obstacle = obstacle or (UNREADABLE if names.field.decode("utf-8") in SYSTEM_FIELDS else "")
        is_plain = line_protocol.is_plain(names.series + b" " + names.field)
        for times, values in self._runs(names, columns, first, last):
            for at in range(0, len(times), CHUNK_SIZE):
                chunk = Chunk(
                    names.measurement,
                    names.series,
                    names.field,
                    times[at : at + CHUNK_SIZE],
                    values[at : at + CHUNK_SIZE],
                )
                if obstacle:
                    self._hold_back(obstacle, values_of(chunk))
                    continue
                if not is_plain or (isinstance(values[0], float) and sum(chunk.values) * 0 != 0):  # NaN or infinity
                    chunk = self._survivors(chunk)
                if chunk.times:
                    yield chunk

    def _survivors(self, chunk):
        # type: (Chunk) -> Chunk
        values = values_of(chunk)
        survives = [line_protocol.survives(value) for value in values]
        self._hold_back(UNCARRIED, [value for value, is_kept in zip(values, survives) if not is_kept])
        times, kept = (list(itertools.compress(part, survives)) for part in (chunk.times, chunk.values))
        return chunk._replace(times=times, values=kept)

    def _runs(self, names, columns, first, last):
        # type: (Chunk, List[Any], int, int) -> Iterator[Tuple[List[int], List[Any]]]
        """Yield timestamps and values of one type. columns: the field in each shard that has it, oldest shard first."""
        for low, high, sides in column.windows(*columns):
            start, end = max(low, first), min(high, last)
            if start > end:
                continue
            block = sides[0][0] if len(sides) == len(sides[0]) == 1 else None
            if block and not block.deleted and start <= block.first and block.last <= end:
                yield block.decode()[0], _typed(block.decode()[1], block)
                continue
            points = self._merge(names, sides, start, end)
            for _kind, run in itertools.groupby(sorted(points.items()), lambda point: type(point[1])):
                times, values = zip(*run)
                yield list(times), list(values)

    def _merge(self, names, sides, start, end):
        # type: (Chunk, List[Any], int, int) -> Dict[int, Any]
        points = {}  # type: Dict[int, Any]
        for blocks in filter(None, sides):
            newer = column.points(blocks, start, end)
            newer = dict(zip(newer, _typed(list(newer.values()), blocks[-1])))
            for time in sorted(time for time in points if time in newer):
                old, new = (line_protocol.literals([side[time]])[0] for side in (points, newer))
                if old != new:
                    self._hold_back(SHADOWED, [Value(names.series, names.field, time, old)])
            points.update(newer)
        return points


def values_of(chunk):
    # type: (Chunk) -> List[Value]
    return [
        Value(chunk.series, chunk.field, *point) for point in zip(chunk.times, line_protocol.literals(chunk.values))
    ]


def _typed(values, block):
    # type: (List[Any], Any) -> List[Any]
    is_integer = values and not isinstance(values[0], (float, bool, bytes))
    return [Unsigned(value) for value in values] if is_integer and block.is_unsigned() else values


def _obstacle(series, measurement):
    # type: (bytes, bytes) -> str
    """Return why a series cannot be migrated, or "". The server indexes some escaped names differently than it stores them."""
    if not line_protocol.carries_series(series):
        return UNCARRIED
    has_nul_in_tags = series.count(b"\0") > measurement.count(b"\0")
    return UNREADABLE if has_nul_in_tags or measurement in SYSTEM_NAMES or MISINDEXED.search(measurement) else ""


def _unless_utf8(name):
    # type: (bytes) -> str
    """Data nodes exchange field names as JSON, which replaces invalid UTF-8."""
    return "" if name.decode("utf-8", "replace").encode("utf-8") == name else UNREADABLE


def _interleaved(streams):
    # type: (Iterator[Iterator[Chunk]]) -> Iterator[Chunk]
    """Take one chunk from each stream in turn, with a bounded number of them open."""
    for batch in iter(lambda: list(itertools.islice(streams, FIELDS_AT_ONCE)), []):
        waiting = collections.deque(batch)
        while waiting:
            stream = waiting.popleft()
            chunk = next(stream, None)
            if chunk:
                waiting.append(stream)
                yield chunk


def _ignore(_reason, _values):
    # type: (str, List[Value]) -> None
    pass

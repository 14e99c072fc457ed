# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The few keys of a shard that show all its names: one for each series, and one for each field and type of each measurement."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from . import column, index, keys, wal
from .shard import Shard
from .sorting import Cursor

try:
    from typing import Any, Dict, Iterator, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

REMEMBERED = 200000
"""Names that are kept in memory at most. Forgetting one only adds a key."""
SHAPES = 100
MERGED_BLOCKS = 100000
AS_STORED = "In {0}, a value that was overwritten or deleted counts until a compaction removes it"
WAL_TYPES = {b"\1": b"\0", b"\2": b"\1", b"\3": b"\2", b"\4": b"\3", b"\5": b"\4"}
"""The types of the WAL in the numbering of TSM files."""


class Outline(Shard):
    """A column here may lack parts, so it may show a value that a later part overrides.

    logged: the values in the WAL.
    mixed: the pairs of measurement and field that the columns so far have in two types.
    skip: a result of positions(), to leave out most of the columns before it.
    excerpt: for a shard that is a single file, the state of its ExcerptBuilder. The columns are then only those of the excerpt.
    """

    def __init__(self, dirs, path, reads_wal=True):
        # type: (Dict[str, str], str, bool) -> None
        super(Outline, self).__init__(dirs, path)
        self._reads_wal = reads_wal
        self._place = dirs, path
        self.logged = 0
        self.excerpt = None  # type: Optional[Dict[str, Any]]
        self._series_count = None  # type: Optional[int]
        self.skip = {}  # type: Dict[str, int]
        self._pieces = {}  # type: Dict[str, List[Tuple[bytes, int]]]
        self.mixed = set()  # type: Set[Tuple[bytes, bytes]]
        self._types = {}  # type: Dict[int, bytes]
        self._logged_series = {}  # type: Dict[int, Set[bytes]]
        self._logged_fields = {}  # type: Dict[bytes, Set[bytes]]

    def count(self, by_file):
        # type: (List[Any]) -> Tuple[int, bool]
        """Return the number of values, given what TsmFile.check returned for each file, and whether each point counts only once.

        Only a merge shows which stored values are the same point or are deleted, and that is affordable for a small shard alone.
        """
        is_small = sum(one.index_bytes() for one in self.files) // index.ENTRY.size + self.logged <= MERGED_BLOCKS
        is_exact = len(by_file) == 1 and self.is_immutable()
        if None not in by_file and (is_exact or not is_small):
            return sum(by_file) + self.logged, is_exact
        with Shard(*self._place) as shard:
            windows = (window for _key, parts in shard.columns() for window in column.windows(parts))
            return sum(column.count(sides[0], start, end) for start, end, sides in windows), True

    def columns(self):
        # type: () -> Iterator[Tuple[bytes, List[Any]]]
        is_complete = not self.skip and not self.excerpt
        count, previous = 0, None
        for item in super(Outline, self).columns():
            series = item[0].partition(keys.SEPARATOR)[0]
            if series != previous:
                count, previous = count + 1, series
            yield item
        if self.excerpt:
            self._series_count = self.excerpt["series"]
        elif is_complete:
            self._series_count = count

    def count_series(self):
        # type: () -> int
        """Return the number of series, including deleted ones. This completes mixed, and reads all columns unless that was done."""
        if self._series_count is None:
            self.skip = {}
            collections.deque(self.columns(), 0)
        return self._series_count or 0

    def positions(self, key):
        # type: (bytes) -> Dict[str, int]
        """Return for each file a position in its index that precedes a key which the columns have reached."""
        earlier = {name: [at for first, at in pieces if first < key] for name, pieces in self._pieces.items()}
        return dict(self.skip, **{name: max(found) for name, found in earlier.items() if found})

    def _read_wal(self):
        # type: () -> None
        if self._reads_wal:
            super(Outline, self)._read_wal()

    def _add_operation(self, key, operation):
        # type: (bytes, bytes) -> None
        series, _separator, field = key.partition(keys.SEPARATOR)
        self.logged += wal.HEADER.unpack_from(operation)[1]
        fields, name = self._logged_series.get(hash(series)), field + operation[:1]
        if fields is not None and name in fields:
            return
        self._log.add(key, operation)
        if (
            len(self._logged_series) > REMEMBERED or operation[:1] not in WAL_TYPES
        ):  # after a delete, any write may be the only one left
            self._logged_series, self._logged_fields = {}, {}
        if operation[:1] in WAL_TYPES:
            measurement = keys.measurement_of(series)
            fields = self._logged_series[hash(series)] = self._logged_fields.setdefault(measurement, set())
            if name not in fields:
                fields.add(name)
                self._note_type(measurement, field, WAL_TYPES[operation[:1]])

    def _note_type(self, measurement, field, kind):
        # type: (bytes, bytes, bytes) -> None
        if self._types.setdefault(hash((measurement, field)), kind) != kind:
            self.mixed.add((measurement, field))

    def _parts(self, source):
        # type: (Any) -> Iterator[Tuple[bytes, Any]]
        """A series is usually like an earlier one of its measurement: then only its first key is needed, and the others are skipped.

        A key with tombstones may have no value left, so it does not stand for its series or field.
        """
        deleted = None if self._deleted[source.name].is_empty() else Cursor(self._deleted[source.name].items())
        measurement, seen, shapes, covered = b"", set(), set(), b""  # type: bytes, Set[bytes], Set[Any], bytes
        for data, found in self._read_index(source):
            for at, prefix, layout in found:
                if not (measurement and prefix.startswith(measurement)):
                    measurement, seen, shapes = keys.measurement_of(prefix[:-4]) + b",", set(), set()
                if layout in shapes:
                    key, entries = layout.first.unpack_from(data, at)
                    covered = prefix
                    yield key, (source, entries, b"")
                    continue
                pairs = layout.pairs.unpack_from(data, at)
                for name, key, record in zip(layout.names, pairs[0::2], pairs[1::2]):
                    if name not in seen:
                        self._note_type(measurement[:-1], name[:-1], name[-1:])
                    elif covered == prefix:
                        continue
                    tombstones = deleted.get(key, b"") if deleted else b""
                    if not tombstones:
                        covered = prefix
                        seen.add(name)
                    yield key, (source, record[3:], tombstones)
                if not deleted and len(shapes) < SHAPES:
                    shapes.add(layout)

    def _read_index(self, source):
        # type: (Any) -> Iterator[Tuple[bytes, List[Any]]]
        """Yield the pieces of a file's index that the columns need, each with its series."""
        if self.excerpt:
            for data, found, _following in source.series_within(self.excerpt["ranges"]):
                yield data, found
            return
        identity = "{0} {1}".format(source.name, source.status.st_size)
        position, pieces = self.skip.get(identity, 0), self._pieces.setdefault(identity, [])
        for data, found, following in source.series(position):
            pieces.append((found[0][1], position))
            position = following
            yield data, found

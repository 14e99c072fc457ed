# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The few keys of a shard that show all its names: one for each series, and one for each field of each measurement.

A shard has about as many keys as series times fields. Its outline has about their sum, and is read that much faster.
Each TSM file and the WAL are thinned out separately, and a field that has two types gets a key for each.

A column of an outline may therefore lack parts, and so show a value that a later part overrides or deletes. An outline
is for choosing what to query. Only a Shard has the values that the server must return.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from . import column, index, keys, long_strings, wal
from .index import RECORD_BYTES, SEPARATOR_BYTES
from .shard import Shard
from .sorting import Cursor

REMEMBERED_SERIES = 200000
"""So many series of the WAL are kept in memory at most. Forgetting one only adds a key."""
REMEMBERED_LAYOUTS = 100
"""So many layouts of one measurement are kept. A series with another one is only slower to read."""
MERGED_BLOCKS = 100000
"""A shard with more blocks and WAL values than this is too large to be merged for a count."""
AS_STORED = "In {0}, a value that was overwritten or deleted counts until a compaction removes it"
TSM_TYPE_OF_WAL_TYPE = {b"\1": b"\0", b"\2": b"\1", b"\3": b"\2", b"\4": b"\3", b"\5": b"\4"}


class Outline(Shard):
    """A Shard whose columns() yields only the keys of the outline.

    Results:
        logged: the number of values in the WAL.
        long_strings: the fields that may have one in the WAL.
        mixed: the pairs of measurement and field that the columns so far have in two types.
    Settings, which shorten the next columns():
        skip: a result of positions(), to leave out most of the columns before it.
        excerpt: for a shard that is a single file, the state of its ExcerptBuilder, to read only that excerpt.
    """

    def __init__(self, dirs, path, reads_wal=True):
        # type: (dict[str, str], str, bool) -> None
        super(Outline, self).__init__(dirs, path)
        self.logged = 0
        self.long_strings = set()  # type: set[str]
        self.mixed = set()  # type: set[tuple[bytes, bytes]]
        self.skip = {}  # type: dict[str, int]
        self.excerpt = None  # type: t.Optional[dict[str, t.Any]]
        self._dirs = dirs
        self._path = path
        self._reads_wal = reads_wal
        self._series_count = None  # type: t.Optional[int]
        # For each file, the first prefix and the position of each piece of its index that was read.
        self._pieces_by_file = {}  # type: dict[str, list[tuple[bytes, int]]]
        # The first type that was seen, by the hash of measurement and field.
        self._type_by_field = {}  # type: dict[int, bytes]
        # The fields, each with its type, for which the WAL's outline has a key. The series of a measurement share its
        # set, so that one look-up by the hash of a series shows that neither the series nor the field is new.
        self._logged_fields_by_measurement = {}  # type: dict[bytes, set[bytes]]
        self._logged_fields_by_series = {}  # type: dict[int, set[bytes]]

    def count(self, by_file):
        # type: (list[t.Any]) -> tuple[int, bool]
        """Return the number of values, and whether it is exact. by_file: what TsmFile.check returned for each file.

        A count that is not exact includes overwritten and deleted values. Only a merge shows which those are, and that
        is affordable for a small shard alone. It is also the only way to count a file whose own blocks overlap.
        """
        if None in by_file:
            return self._count_merged(), True
        stored_values = sum(by_file) + self.logged
        if len(by_file) == 1 and self.is_immutable():
            return stored_values, True
        most_blocks = sum(source.index_bytes() for source in self.files) // index.ENTRY.size
        if most_blocks + self.logged > MERGED_BLOCKS:
            return stored_values, False
        return self._count_merged(), True

    def _count_merged(self):
        # type: () -> int
        values = 0
        with Shard(self._dirs, self._path) as shard:
            for _key, parts in shard.columns():
                for start, end, (blocks,) in column.windows(parts):
                    values += column.count(blocks, start, end)
        return values

    def columns(self):
        # type: () -> t.Iterator[tuple[bytes, list[t.Any]]]
        """Yield the keys of the outline with their columns, in key order. A complete pass also counts the series."""
        is_complete = not self.skip and not self.excerpt
        series_count = 0
        previous_series = None
        for key, parts in super(Outline, self).columns():
            series = key.partition(keys.SEPARATOR)[0]
            if series != previous_series:
                series_count += 1
                previous_series = series
            yield key, parts
        if self.excerpt:
            self._series_count = self.excerpt["series"]
        elif is_complete:
            self._series_count = series_count

    def count_series(self):
        # type: () -> int
        """Return the number of series, including deleted ones.

        This reads all columns unless that was done, so mixed is complete afterwards.
        """
        if self._series_count is None:
            self.skip = {}
            for _column in self.columns():
                pass
        return self._series_count or 0

    def positions(self, key):
        # type: (bytes) -> dict[str, int]
        """Return for each file a position in its index that precedes a key which the columns have reached."""
        position_by_file = dict(self.skip)
        for file_id, pieces in self._pieces_by_file.items():
            earlier = [position for first_prefix, position in pieces if first_prefix < key]
            if earlier:
                position_by_file[file_id] = max(earlier)
        return position_by_file

    def _read_wal(self):
        # type: () -> None
        if self._reads_wal:
            super(Outline, self)._read_wal()

    def _add_operation(self, key, operation):
        # type: (bytes, bytes) -> None
        """Keep every delete, the first write of each series, and that of each field and type of a measurement."""
        series, _separator, field = key.partition(keys.SEPARATOR)
        _type, value_count = wal.HEADER.unpack_from(operation)
        self.logged += value_count
        wal_type = operation[:1]
        if len(operation) > long_strings.LIMIT and TSM_TYPE_OF_WAL_TYPE.get(wal_type) == long_strings.STRING_TYPE:
            self.long_strings.add(long_strings.field_name(key))
        typed_field = field + wal_type
        known_fields = self._logged_fields_by_series.get(hash(series))
        if known_fields is not None and typed_field in known_fields:
            return

        self._log.add(key, operation)
        is_delete = wal_type not in TSM_TYPE_OF_WAL_TYPE
        # After a delete, any write may be the only one left.
        if is_delete or len(self._logged_fields_by_series) > REMEMBERED_SERIES:
            self._logged_fields_by_series = {}
            self._logged_fields_by_measurement = {}
        if is_delete:
            return

        measurement = keys.measurement_of(series)
        known_fields = self._logged_fields_by_measurement.setdefault(measurement, set())
        self._logged_fields_by_series[hash(series)] = known_fields
        if typed_field not in known_fields:
            known_fields.add(typed_field)
            self._note_type(measurement, field, TSM_TYPE_OF_WAL_TYPE[wal_type])

    def _note_type(self, measurement, field, value_type):
        # type: (bytes, bytes, bytes) -> None
        """Add a field to mixed if it was seen with another type before."""
        first_type = self._type_by_field.setdefault(hash((measurement, field)), value_type)
        if value_type != first_type:
            self.mixed.add((measurement, field))

    def _parts(self, source):
        # type: (t.Any) -> t.Iterator[tuple[bytes, t.Any]]
        """Yield the first key of each series in a file, and that of each field and type of a measurement, with parts.

        A key with tombstones may have no value left, so it does not stand for its series or field.
        """
        deleted = None
        if not self._deleted[source.name].is_empty():
            deleted = Cursor(self._deleted[source.name].items())

        measurement = b""
        measurement_prefix = None  # how the further series of that measurement begin
        covered_fields = set()  # type: set[bytes]
        covered_layouts = set()  # type: set[index.Layout]
        covered_series = b""  # the prefix of the last series for which a key without tombstones was yielded
        for piece, series in self._read_index(source):
            for offset, prefix, layout in series:
                if measurement_prefix is None or not prefix.startswith(measurement_prefix):
                    measurement = keys.measurement_of(prefix[:-SEPARATOR_BYTES])
                    measurement_prefix = measurement + b","
                    covered_fields = set()
                    covered_layouts = set()

                # The usual case: the series is like an earlier one, so no key but its first is even unpacked.
                if layout in covered_layouts:
                    key, entries = layout.first.unpack_from(piece, offset)
                    covered_series = prefix
                    yield key, (source, entries, b"")
                    continue

                pairs = layout.pairs.unpack_from(piece, offset)
                for typed_field, key, record in zip(layout.names, pairs[0::2], pairs[1::2]):
                    if typed_field not in covered_fields:
                        self._note_type(measurement, field=typed_field[:-1], value_type=typed_field[-1:])
                    elif covered_series == prefix:
                        continue
                    tombstones = b"" if deleted is None else deleted.get(key, b"")
                    if not tombstones:
                        covered_series = prefix
                        covered_fields.add(typed_field)
                    yield key, (source, record[RECORD_BYTES:], tombstones)
                if deleted is None and len(covered_layouts) < REMEMBERED_LAYOUTS:
                    covered_layouts.add(layout)

    def _read_index(self, source):
        # type: (t.Any) -> t.Iterator[tuple[bytes, list[t.Any]]]
        """Yield the pieces of a file's index that the columns need, each with its series."""
        if self.excerpt:
            for piece, series, _next_position in source.series_within(self.excerpt["ranges"]):
                yield piece, series
            return

        file_id = "{0} {1}".format(source.name, source.status.st_size)
        pieces = self._pieces_by_file.setdefault(file_id, [])
        position = self.skip.get(file_id, 0)
        for piece, series, next_position in source.series(position):
            _offset, first_prefix, _layout = series[0]
            pieces.append((first_prefix, position))
            position = next_position
            yield piece, series

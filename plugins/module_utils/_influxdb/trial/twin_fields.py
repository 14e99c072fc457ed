# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the fields of a shard whose count would show no delete that the count of another field does not.

Two fields of a measurement are twins if they have the same series and timestamps in each TSM file and in the WAL, and
the same tombstones. That is usual, because a collector writes all fields of a point together. A delete applies to all
fields of a series, so it takes the same points from twins, whether or not the files record it.

A twin says nothing about a value that only the server's cache has. The caller needs other evidence for the cache.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t  # noqa: F401
from ..formats import column, keys, wal
from ..formats.shard import Shard
from .count import NUMERIC, Count, parse_key  # noqa: F401 (Count is read by type comments)


class TwinFields(Shard):
    """A Shard that notes where each field has values. Call without_twins() after one complete pass over columns().

    The columns have every key, but lack the WAL's part of most keys that a TSM file has too. They suit only a Sample.
    """

    def __init__(self, dirs, path):
        # type: (dict[str, str], str) -> None
        super(TwinFields, self).__init__(dirs, path)
        # By measurement and field. Each is a sum of hashes, so neither its size nor the order of the keys matters.
        self._digests = collections.defaultdict(int)  # type: dict[tuple[bytes, bytes], int]
        self._stored_fields = {}  # type: dict[int, set[bytes]]  # by the hash of a series and the separator

    def _read_wal(self):
        # type: () -> None
        """List the keys of the TSM files first. Sorting these again from the WAL would take most of the time."""
        self._open_files()
        for source in self.files:
            for _piece, series, _position in source.series():
                self._note_stored(series)
        self._close_files()
        super(TwinFields, self)._read_wal()

    def _note_stored(self, series):
        # type: (list[t.Any]) -> None
        """Note the fields of the series in a piece of an index. Those with one layout share a set."""
        layouts = {layout for _offset, _prefix, layout in series}
        fields_by_layout = {layout: set(layout.fields) for layout in layouts}
        for _offset, prefix, layout in series:
            self._stored_fields[hash(prefix)] = fields_by_layout[layout]

    def _add_operation(self, key, operation):
        # type: (bytes, bytes) -> None
        series, separator, field = key.partition(keys.SEPARATOR)
        if field not in self._stored_fields.get(hash(series + separator), ()):
            super(TwinFields, self)._add_operation(key, operation)
        self._note(key, wal.packed_times(operation))

    def _parts(self, source):
        # type: (t.Any) -> t.Iterator[tuple[bytes, t.Any]]
        file_id = str(self.files.index(source)).encode("ascii")
        for key, part in super(TwinFields, self)._parts(source):
            _source, entries, tombstones = part
            for times in column.packed_times(source, entries):
                self._note(key, file_id + times + tombstones)
            yield key, part

    def _note(self, key, position):
        # type: (bytes, bytes) -> None
        series, _separator, field = key.partition(keys.SEPARATOR)
        self._digests[keys.measurement_of(series), field] += hash(series + position)

    def without_twins(self, query):
        # type: (Count) -> Count
        """Return a query with only one of each set of twins. It keeps the fields that the files lack."""
        digests = {}
        for (measurement, field), digest in self._digests.items():
            name = parse_key(measurement + keys.SEPARATOR + field)
            digests[name.measurement, name.field] = digest

        remaining = []
        for measurement, fields in query.fields:
            field_by_digest = {}  # type: dict[t.Any, t.Any]
            # A number is preferred, because the server can add it up. Other values must be read one by one.
            for field, kind in sorted(fields, key=lambda pair: pair[1] not in NUMERIC):
                digest_or_name = digests.get((measurement, field), field)
                field_by_digest.setdefault(digest_or_name, (field, kind))
            remaining.append((measurement, tuple(sorted(field_by_digest.values()))))
        return query._replace(fields=tuple(remaining))

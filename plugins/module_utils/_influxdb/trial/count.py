# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A query that counts the values of each series and field of a selection.

A Count is an immutable description, so the very same query can be sent to the live server and to a trial server. Its
result has a Tally for each field of each series that has values: their number, and a sum that shows changed values.
A query that is too large can be split into parts that together read the same keys; a Sample of the shard's files
suggests where. Numbers and sums cannot show a value that has moved to another time, or changes that cancel out.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import itertools
import json
import zlib

from ... import _annotations as t  # noqa: F401
from ..._version_rules.influxdb import CASTS
from ..api.query import halves, quote
from ..api.selection import thinned
from ..formats import column, keys

Key = collections.namedtuple("Key", ["measurement", "tags", "field"])
"""One field of one series. tags: sorted pairs."""
Tally = collections.namedtuple("Tally", ["values", "total"])
"""The number of a key's values, and the sum of these or of their checksums. The total is None if nothing was added."""
Sample = collections.namedtuple("Sample", ["keys", "weight", "points", "latest", "sizes"])
"""Evenly spaced keys of a shard, each of which stands for weight keys.

points: the mean size of their first blocks. latest: their last time. sizes: the Size of each measurement.
"""
Size = collections.namedtuple("Size", ["series", "keys"])

DECODED = 200
"""So many keys of a sample show the size of blocks."""
NUMERIC = ("float", "integer", "unsigned")

COUNT = "count"
"""The server counts the values of each key."""
FIRST = "first"
"""Reads only which keys have values. Each gets a tally of one."""
VALUES = "values"
"""Reads every value and adds up checksums, for the types that the server cannot add."""


class Count(collections.namedtuple("Count", "shard selection fields function sums")):
    """A query for some fields of a shard, within a Selection of its times and series.

    fields: pairs of a measurement and its (field, type) pairs. function: COUNT, FIRST or VALUES.
    sums: whether the server also adds up the numeric fields.
    """

    is_metadata = False

    def read(self, api):
        # type: (t.Any) -> dict[Key, Tally]
        """Return the tally of each key that has values. Raises QueryFailed."""
        tallies = {}  # type: dict[Key, Tally]
        fields_by_measurement = dict(self.fields)
        database, policy = api.names(*place_of(self.selection))
        text = self._text(policy, has_casts=CASTS.applies_to(api.version))
        for series in api.series(text, database):
            tags = _tags_of(series)
            if not self.selection.matches(tags):  # a damaged index selects other series too
                continue
            fields = fields_by_measurement.get(series["name"], ())
            for row in series["values"]:
                for field, tally in self._tallies(fields, row):
                    key = Key(series["name"], tags, field)
                    if self.function == VALUES and key in tallies:  # each value has a row of its own
                        tally = Tally(tallies[key].values + 1, tallies[key].total + tally.total)
                    tallies[key] = tally
        return tallies

    def _tallies(self, fields, row):
        # type: (t.Any, list[t.Any]) -> t.Iterator[tuple[str, Tally]]
        """Yield each field with values. The row has the time, a column for each field, and then the sums."""
        sums = dict(zip(self._summed(fields), row[1 + len(fields) :]))
        for (field, _type), value in zip(fields, row[1:]):
            if value is None:
                continue
            if self.function == VALUES:
                yield field, Tally(1, _checksum(row[0], value))
            elif self.function == FIRST:
                yield field, Tally(1, None)
            elif value:  # the count; a key with none has no tally
                total = sums.get(field)
                yield field, Tally(value, None if total is None else float(total))

    def _summed(self, fields):
        # type: (t.Any) -> list[str]
        """Return the names of those of a measurement's fields that the server adds up."""
        if not self.sums:
            return []
        return [field for field, kind in fields if kind in NUMERIC]

    def _text(self, policy, has_casts):
        # type: (str, bool) -> str
        """Return the statements. has_casts: the server is 1.0 or later."""
        selection = self.selection._replace(is_exact=has_casts, casts=has_casts)
        cast = u"::field" if has_casts else u""
        statements = []
        # A statement for several measurements could crash the server (api/live.py).
        for measurement, fields in self.fields:
            calls = [quote(field) + cast for field, _type in fields]
            if self.function != VALUES:
                calls = [u"{0}({1})".format(self.function, name) for name in calls]
            calls += [u"sum({0}{1})".format(quote(field), cast) for field in self._summed(fields)]
            statements.append(selection.select(u",".join(calls), quote(policy, measurement)) + u" GROUP BY *")
        return u";".join(statements)

    def split(self, sample):
        # type: (list[Key]) -> list[Count]
        """Return two queries that together equal this one; none if it is for a single key.

        They divide the measurements if there are several, or else the series of a sample, or else the fields.
        """
        if len(self.fields) > 1:
            return [self._replace(fields=half) for half in halves(self.fields)]
        by_series = self.of_each(self.selection.by_series([key.tags for key in sample]))
        if by_series:
            return by_series
        measurement, fields = self.fields[0]
        return [self._replace(fields=((measurement, half),)) for half in halves(fields)]

    def by_type(self):
        # type: () -> tuple[Count, Count]
        """Return this query for the fields that are known to hold numbers, and for the others."""
        numbers = []
        others = []
        for measurement, fields in self.fields:
            numeric = tuple((field, kind) for field, kind in fields if kind in NUMERIC)
            rest = tuple((field, kind) for field, kind in fields if kind not in NUMERIC)
            if numeric:
                numbers.append((measurement, numeric))
            if rest:
                others.append((measurement, rest))
        return self._replace(fields=tuple(numbers)), self._replace(fields=tuple(others))

    def of_each(self, selections):
        # type: (list[t.Any]) -> list[Count]
        """Return this query for each of some selections."""
        return [self._replace(selection=selection._replace(sample=())) for selection in selections]

    def share(self, sample):
        # type: (Sample) -> Sample
        """Return the part of a sample that has this query's series, with all their fields."""
        measurements = {measurement for measurement, _fields in self.fields}
        named = [key for key in sample.keys if key.measurement in measurements]
        return sample._replace(keys=[key for key in named if self.selection.matches(key.tags)])


def _checksum(moment, value):
    # type: (int, t.Any) -> int
    """Return a checksum of a value and its time. The mask makes it unsigned on Python 2 as well."""
    return zlib.crc32(json.dumps([moment, value]).encode("ascii")) & 0xFFFFFFFF


def place_of(selection):
    # type: (t.Any) -> tuple[str, str]
    """Return the database and retention policy of a selection."""
    return selection.database, selection.policy


def _tags_of(series):
    # type: (dict[str, t.Any]) -> tuple[tuple[str, str], ...]
    """Return the sorted tags of a series in a response, which also lists the tags that the series lacks."""
    tags = series.get("tags") or {}
    return tuple(sorted((name, value) for name, value in tags.items() if value))


def sample_of(shard):
    # type: (t.Any) -> Sample
    """Return a sample of the keys in an open Shard."""
    sizes = {}  # type: dict[str, Size]
    columns, weight = thinned(_measured(shard.columns(), sizes))
    step = 1 + len(columns) // DECODED
    first_block_sizes = []
    latest = 0
    for _key, parts in columns[::step]:
        blocks = column.blocks(parts)
        if blocks:
            first_block_sizes.append(blocks[0].count())
            latest = max(latest, blocks[-1].last)
    points = sum(first_block_sizes) // max(1, len(first_block_sizes))
    return Sample([parse_key(key) for key, _parts in columns], weight, points, latest, sizes)


def _measured(columns, sizes):
    # type: (t.Iterable[t.Any], dict[str, Size]) -> t.Iterator[t.Any]
    """Yield sorted columns, and add up the sizes of their measurements."""
    for series, of_series in itertools.groupby(columns, key=lambda item: item[0].partition(keys.SEPARATOR)[0]):
        key_count = 0
        for item in of_series:
            key_count += 1
            yield item
        measurement = parse_key(keys.measurement_of(series)).measurement
        size = sizes.get(measurement, Size(0, 0))
        sizes[measurement] = Size(size.series + 1, size.keys + key_count)


def parse_key(key):
    # type: (bytes) -> Key
    """Return the Key for a key as TSM files and the WAL store it."""
    series, _separator, field = key.partition(keys.SEPARATOR)
    measurement, pairs = keys.parse_series(series)
    tags = tuple((name.decode("utf-8", "replace"), value.decode("utf-8", "replace")) for name, value in pairs)
    return Key(measurement.decode("utf-8", "replace"), tags, field.decode("utf-8", "replace"))

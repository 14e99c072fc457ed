# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the points of a shard to query: one for each series, each field of a measurement, each TSM file and the WAL.

The cost of a query grows with series times fields. Covering each of them once costs only their sum. A series or a field
gets its first point, and a file gets the last point of one of its keys.

The probes show that the server has opened every file, and finds every series and every field. They do not cover each
pair of series and field, nor names that InfluxQL cannot express.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import collections

from ... import _annotations as t  # noqa: F401
from ..api.query import UNQUOTABLE
from ..formats import column, keys

Probe = collections.namedtuple("Probe", ["series", "measurement", "tags", "time", "values", "is_first"])
"""series: as stored. measurement and tags: as text, the tags as sorted pairs of name and value.

values: {field: value} at that time. is_first: it is the first point of these fields in the series.
"""

SYSTEM_FIELDS = frozenset([u"_fieldKey", u"_name", u"_seriesKey", u"_tagKey", u"_tagValue", u"time"])
"""A query for a field with such a name returns a column of the server's own. 1.12 and 2.9 can store a field "time"."""
STORED_SYSTEM_FIELDS = frozenset(name.encode("ascii") for name in SYSTEM_FIELDS)
SPACING = 1.4
"""A full sample has the series at the powers of this: 1, 2, 3, 5, 7, 10, 14 and so on, which makes 41 of a million."""
POWERS = 60
REMEMBERED_SHAPES = 10000
"""Forgetting a shape only adds probes."""


class Probes(object):
    """The probes of a shard. unqueryable: how many series or fields no query can name."""

    def __init__(self, shard):
        # type: (t.Any) -> None
        self.unqueryable = 0
        self.shard = shard
        self._covered_sources = set()  # type: set[t.Any]  # TSM files, and None for the WAL

    def since(self, first_key):
        # type: (bytes) -> t.Iterator[Probe]
        """Yield the probes from a key on."""
        current_series = b""
        current_measurement = b""
        needs_point = False  # whether the current series is yet to get a probe
        covered_fields = set()  # type: set[bytes]  # of the current measurement
        # The chosen values of the current series: by field, under the time and is_first of their probe.
        chosen = {}  # type: dict[tuple[int, bool], dict[bytes, t.Any]]

        # This loop runs for every key. It reads a block only for a key that covers something new.
        for key, parts in self._columns():
            if key < first_key:
                continue
            series, _separator, field = key.partition(keys.SEPARATOR)
            if series != current_series:
                for probe in self._probes_of(current_series, chosen):
                    yield probe
                chosen = {}
                needs_point = self._needs_series(series) or not current_series
                current_series = series
                measurement = keys.measurement_of(series)
                if measurement != current_measurement:
                    current_measurement = measurement
                    covered_fields = set()

            if field in STORED_SYSTEM_FIELDS:  # another field must cover its series and its files
                self.unqueryable += 1
                continue

            if needs_point or field not in covered_fields:
                point = column.first_point(parts)
                if point:  # otherwise everything was deleted
                    time, value = point
                    chosen.setdefault((time, True), {})[field] = value
                    covered_fields.add(field)
                    needs_point = False

            for part in parts:
                source = part[0]
                if source in self._covered_sources:
                    continue
                point = _point_at_end_of(part, parts)
                if point:
                    time, value = point
                    chosen.setdefault((time, False), {})[field] = value
                    self._covered_sources.add(source)

        for probe in self._probes_of(current_series, chosen):
            yield probe

    def _columns(self):
        # type: () -> t.Iterator[tuple[bytes, list[t.Any]]]
        columns = self.shard.columns()  # type: t.Iterator[tuple[bytes, list[t.Any]]]
        return columns

    def _needs_series(self, series):
        # type: (bytes) -> bool
        """Return whether a series gets a probe even if its fields are covered. This is called once for each series."""
        return True

    def _probes_of(self, series, chosen):
        # type: (bytes, dict[tuple[int, bool], dict[bytes, t.Any]]) -> list[Probe]
        """Return the probes for the chosen values of a series, and count what no query can name."""
        if not chosen:
            return []
        series_text = series.decode("utf-8", "replace")
        if UNQUOTABLE.search(series_text):
            self.unqueryable += 1
            return []
        measurement, tags = _measurement_and_tags(series, series_text)

        probes = []
        for (time, is_first), stored_values in chosen.items():
            values = {}
            for stored_field, value in stored_values.items():
                field = stored_field.decode("utf-8", "replace")
                if UNQUOTABLE.search(field):
                    self.unqueryable += 1
                else:
                    values[field] = value
            if values:
                probes.append(Probe(series, measurement, tags, time, values, is_first))
        return probes


def _point_at_end_of(part, parts):
    # type: (t.Any, list[t.Any]) -> t.Optional[tuple[int, t.Any]]
    """Return the point that a column has at the last timestamp of one of its parts; None if that is deleted."""
    blocks = column.blocks([part])
    if not blocks:
        return None
    return column.point_at(parts, blocks[-1].last)


def _measurement_and_tags(series, series_text):
    # type: (bytes, str) -> tuple[str, tuple[t.Any, ...]]
    """Return as text the measurement of a series, and its sorted tags that have a value."""
    if u"\\" in series_text:
        measurement, stored_tags = keys.parse_series(series)
        tags = [(name.decode("utf-8"), value.decode("utf-8")) for name, value in stored_tags if value]
        return measurement.decode("utf-8"), tuple(sorted(tags))

    # The usual case. Splitting the text saves decoding each name and value.
    parts = series_text.split(u",")
    tags = []
    for tag in parts[1:]:
        tag_name, _equals, tag_value = tag.partition(u"=")
        if tag_value:
            tags.append((tag_name, tag_value))
    return parts[0], tuple(sorted(tags))


class SampleProbes(Probes):
    """The probes for every field and file, but only for some series of each shape (keys.shape_of).

    These are the first, and then ever more distant ones. thinning: only one in so many of a full sample is taken.
    """

    def __init__(self, shard, thinning):
        # type: (t.Any, int) -> None
        super(SampleProbes, self).__init__(shard)
        self._places = {int(SPACING**power) for power in range(0, POWERS, thinning)}
        self._series_count_by_shape = {}  # type: dict[t.Any, int]

    def _needs_series(self, series):
        # type: (bytes) -> bool
        if len(self._series_count_by_shape) > REMEMBERED_SHAPES:
            self._series_count_by_shape.clear()
        shape = keys.shape_of(series)
        place = self._series_count_by_shape.get(shape, 0) + 1
        self._series_count_by_shape[shape] = place
        return place in self._places


class MeasurementProbes(Probes):
    """The probes of some measurements, which are named with their escapes."""

    def __init__(self, shard, measurements):
        # type: (t.Any, set[bytes]) -> None
        super(MeasurementProbes, self).__init__(shard)
        self._measurements = measurements

    def _columns(self):
        # type: () -> t.Iterator[tuple[bytes, list[t.Any]]]
        for key, parts in self.shard.columns():
            series = key.partition(keys.SEPARATOR)[0]
            if keys.measurement_of(series) in self._measurements:
                yield key, parts

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the points of a shard to query: one for each series, each field of each measurement, each TSM file and the WAL.

The cost of a query grows with series times fields. Covering each of them once costs only their sum.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import collections
import itertools
import os

from ..._errors import FleetError
from ..api.query import UNQUOTABLE
from ..formats import column, keys
from ..formats import meta_file as metastore

try:
    from typing import Any, Dict, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Probe = collections.namedtuple("Probe", ["series", "measurement", "tags", "time", "values", "is_first"])
"""values: {field: value} at that time. is_first: it is the first point of these fields in the series."""

SYSTEM_FIELDS = frozenset([u"_fieldKey", u"_name", u"_seriesKey", u"_tagKey", u"_tagValue"])
"""A query for a field with such a name returns a column of the server's own."""
REMEMBERED_NAMES = 100000


def _add(points, field, point, is_first):
    # type: (Dict[Tuple[int, bool], Dict[bytes, Any]], bytes, Any, bool) -> bool
    """Add a point, unless it is None because everything was deleted."""
    if point:
        points.setdefault((point[0], is_first), {})[field] = point[1]
    return bool(point)


def _last_point(part, parts):
    # type: (Any, List[Any]) -> Any
    blocks = column.blocks([part])
    return column.point_at(parts, blocks[-1].last) if blocks else None


class Probes(object):
    """The probes of a shard. unqueryable: how many series or fields no query can name."""

    def __init__(self, shard):
        # type: (Any) -> None
        self.unqueryable = 0
        self.shard = shard
        self._sources = set()  # type: Set[Any]

    def since(self, first):
        # type: (bytes) -> Iterator[Probe]
        """Yield the probes from a key on."""
        current, measurement, needs_series = b"", b"", False
        points = {}  # type: Dict[Tuple[int, bool], Dict[bytes, Any]]
        covered = set()  # type: Set[bytes]
        for key, parts in itertools.dropwhile(lambda item: item[0] < first, self.shard.columns()):
            series, _separator, field = key.partition(keys.SEPARATOR)
            if series != current:
                for probe in self._of_series(current, points):
                    yield probe
                needs_series, name = self._needs_series(series) or not current, keys.measurement_of(series)
                current, measurement, points, covered = series, name, {}, covered if name == measurement else set()
            if needs_series or field not in covered:
                is_needed = needs_series or self._needs_field(measurement, field)
                if not is_needed or _add(points, field, column.first_point(parts), True):
                    covered.add(field)
                    needs_series = False
            for part in parts:
                if part[0] not in self._sources and _add(points, field, _last_point(part, parts), False):
                    self._sources.add(part[0])
        for probe in self._of_series(current, points):
            yield probe

    def _needs_series(self, series):
        # type: (bytes) -> bool
        return True

    def _needs_field(self, measurement, field):
        # type: (bytes, bytes) -> bool
        return True

    def _of_series(self, series, points):
        # type: (bytes, Dict[Tuple[int, bool], Dict[bytes, Any]]) -> List[Probe]
        if not points:
            return []
        text = series.decode("utf-8", "replace")
        if UNQUOTABLE.search(text):
            self.unqueryable += 1
            return []
        measurement, tags = _names(series, text)
        found = []
        for (time, is_first), stored in points.items():
            named = [(field.decode("utf-8", "replace"), value) for field, value in stored.items()]
            values = {field: value for field, value in named if not UNQUOTABLE.search(field) and field not in SYSTEM_FIELDS}
            self.unqueryable += len(stored) - len(values)
            found += [Probe(series, measurement, tags, time, values, is_first)] if values else []
        return found


def _names(series, text):
    # type: (bytes, str) -> Tuple[str, Tuple[Any, ...]]
    """Return the measurement and the sorted tags."""
    if u"\\" not in text:
        parts = text.split(u",")
        return parts[0], tuple(sorted([pair[::2] for pair in [part.partition(u"=") for part in parts[1:]] if pair[2]]))
    measurement, pairs = keys.parse_series(series)
    return measurement.decode("utf-8"), tuple(sorted((name.decode("utf-8"), value.decode("utf-8")) for name, value in pairs if value))


class ScreeningProbes(Probes):
    """The fewer probes that reveal whether a shard has data that a restart would not serve either.

    That can only be because of a name, or of an index on disk. So a name that an earlier shard served (in the set served) is left out,
    unless the series is in a tsi1 index or the field is missing from fields.idx. names: what was not left out.
    """

    def __init__(self, shard, served):
        # type: (Any, Set[Any]) -> None
        super(ScreeningProbes, self).__init__(shard)
        self.names = set()  # type: Set[Any]
        self._served = served
        self._database = os.path.dirname(os.path.dirname(shard.data_dir))
        self._is_tsi1 = os.path.isdir(os.path.join(shard.data_dir, "index"))
        self._field_index = _read_field_index(os.path.join(shard.data_dir, "fields.idx"))

    def assume_served(self):
        # type: () -> None
        """Collect the names without a probe."""
        for key, _parts in self.shard.columns():
            series, _separator, field = key.partition(keys.SEPARATOR)
            self._needs_series(series)
            self._is_new((keys.measurement_of(series), field))

    def _needs_series(self, series):
        # type: (bytes) -> bool
        return self._is_tsi1 or self._is_new(series)

    def _needs_field(self, measurement, field):
        # type: (bytes, bytes) -> bool
        entry = bytes(bytearray([len(field) & 255])) + field + b"\x10"
        return self._is_new((measurement, field)) or entry not in self._field_index.get(measurement, b"")

    def _is_new(self, name):
        # type: (Any) -> bool
        name = self._database, name  # each has its own index
        if name in self._served:
            return False
        if len(self.names) + len(self._served) < REMEMBERED_NAMES:
            self.names.add(name)
        return True


def _read_field_index(path):
    # type: (str) -> Dict[bytes, bytes]
    """Return the protobuf message of each measurement in fields.idx. It starts with the name; each field is a name and a type."""
    try:
        messages = [value for _number, _kind, value in metastore.fields(metastore.content_of(path)[4:])]
        return {next(metastore.fields(message))[2]: message for message in messages if message}
    except (FleetError, ValueError, TypeError):
        return {}

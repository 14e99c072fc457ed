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

from ..api.query import UNQUOTABLE
from ..formats import column, keys

try:
    from typing import Any, Dict, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Probe = collections.namedtuple("Probe", ["series", "measurement", "tags", "time", "values", "is_first"])
"""values: {field: value} at that time. is_first: it is the first point of these fields in the series."""

SYSTEM_FIELDS = frozenset([u"_fieldKey", u"_name", u"_seriesKey", u"_tagKey", u"_tagValue"])
"""A query for a field with such a name returns a column of the server's own."""
SAMPLED = frozenset(int(1.4**power) for power in range(60))
"""The places of the series that a sample has: 1, 2, 3, 5, 7, 10, 14 and so on, which makes 41 of a million."""
REMEMBERED_SHAPES = 10000
"""Forgetting a shape only adds probes."""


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
            if (needs_series or field not in covered) and _add(points, field, column.first_point(parts), True):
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
            values = {
                field: value for field, value in named if not UNQUOTABLE.search(field) and field not in SYSTEM_FIELDS
            }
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
    return measurement.decode("utf-8"), tuple(
        sorted((name.decode("utf-8"), value.decode("utf-8")) for name, value in pairs if value)
    )


class SampleProbes(Probes):
    """The probes for every field and file, but only for some series of each shape (keys.shape_of).

    These are the first few, and then ever more distant ones.
    """

    def __init__(self, shard):
        # type: (Any) -> None
        super(SampleProbes, self).__init__(shard)
        self._seen = {}  # type: Dict[Any, int]

    def _needs_series(self, series):
        # type: (bytes) -> bool
        if len(self._seen) > REMEMBERED_SHAPES:
            self._seen.clear()
        shape = keys.shape_of(series)
        number = self._seen[shape] = self._seen.get(shape, 0) + 1
        return number in SAMPLED

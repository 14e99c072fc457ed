# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the points of a shard to query: one for each series, each field of each measurement, each TSM file and the WAL.

The cost of a query grows with series times fields. Covering each of them once costs only their sum.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm import column, keys

try:
    from typing import Any, Dict, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Probe = collections.namedtuple("Probe", ["series", "measurement", "tags", "time", "values", "is_first"])
"""values: {field: value} at that time. is_first: it is the first point of these fields in the series."""

UNSPEAKABLE = re.compile(u"[\r\0\ufffd]")
"""What InfluxQL cannot express: its scanner changes the first two, and the third stands for invalid UTF-8."""
REMEMBERED_FIELDS = 100000


class Probes(object):
    """Iterates over the probes of a shard. unqueryable: how many series or fields no query can name."""

    def __init__(self, shard):
        # type: (Any) -> None
        self.unqueryable = 0
        self._shard = shard
        self._fields = set()  # type: Set[Tuple[bytes, bytes]]
        self._sources = set()  # type: Set[Any]

    def __iter__(self):
        # type: () -> Iterator[Probe]
        current, measurement, points = b"", b"", {}  # type: bytes, bytes, Dict[Tuple[int, bool], Dict[bytes, Any]]
        has_several = len(self._shard.files) > 1 or not self._shard.is_immutable()
        for key, parts in self._shard.columns():
            series, _separator, field = key.partition(keys.SEPARATOR)
            if series != current:
                for probe in self._of_series(current, points):
                    yield probe
                current, measurement, points = series, keys.COMMA.split(series, maxsplit=1)[0], {}
            if not points or (measurement, field) not in self._fields:
                point = column.first_point(parts)
                if point:
                    points.setdefault((point[0], True), {})[field] = point[1]
                    self._fields.add((measurement, field))
            for time, value in self._of_new_sources(parts) if has_several else ():
                points.setdefault((time, False), {})[field] = value
        for probe in self._of_series(current, points):
            yield probe

    def _of_new_sources(self, parts):
        # type: (List[Any]) -> List[Tuple[int, Any]]
        found = []
        for part in parts:
            blocks = [] if part[0] in self._sources else column.blocks([part])
            point = column.point_at(parts, blocks[-1].last) if blocks else None
            if point:
                self._sources.add(part[0])
                found.append(point)
        return found

    def _of_series(self, series, points):
        # type: (bytes, Dict[Tuple[int, bool], Dict[bytes, Any]]) -> List[Probe]
        if len(self._fields) > REMEMBERED_FIELDS:
            self._fields.clear()
        if UNSPEAKABLE.search(series.decode("utf-8", "replace")):
            self.unqueryable += 1
            return []
        measurement, pairs = keys.parse_series(series)
        tags = tuple(sorted((name.decode("utf-8"), value.decode("utf-8")) for name, value in pairs if value))
        found = []
        for (time, is_first), stored in points.items():
            named = {field.decode("utf-8", "replace"): value for field, value in stored.items()}
            values = {field: value for field, value in named.items() if not UNSPEAKABLE.search(field)}
            self.unqueryable += len(stored) - len(values)
            found += [Probe(series, measurement.decode("utf-8"), tags, time, values, is_first)] if values else []
        return found

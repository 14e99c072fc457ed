# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the values that one data node stores itself, without those that it would fetch from other nodes."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t
from ..._version_rules.influxdb import EMPTY_NAME_MEANS_ALL
from ..api.index import ANY_NAME
from ..api.query import Row, quote, rows_of  # noqa: F401 (read by type comments)
from ..api.selection import Selection
from ..api.splitter import Splitter
from ..api.timestamps import LAST_TIME, parse_time
from ..fingerprint.buckets import FIRST_TIME

Shard = t.Dict[str, t.Any]
Table = t.Dict[str, t.Any]

EARLIEST_POINT = FIRST_TIME + 2
"""InfluxDB reserves the two lowest times (MinNanoTime in models/time.go)."""


def whole_shard(shard, measurement):
    # type: (Shard, str) -> Selection
    """Return the selection of one measurement in a shard's retention policy and time range."""
    start, end = bounds(shard)
    return Selection.of((shard["database"], shard["retention_policy"]), measurement, start, end)


def bounds(shard):
    # type: (Shard) -> tuple[int, int]
    """Return a shard's start and exclusive end in nanoseconds, within the times that a point can have."""
    start = parse_time(shard["start"])
    end = min(parse_time(shard["end"]), LAST_TIME + 1)
    # The start of the earliest possible shard overflows in the metadata.
    if not EARLIEST_POINT < start < end:
        start = EARLIEST_POINT
    return start, end


class LocalReader(object):
    """Queries the shards of one data node. client is connected to that node."""

    def __init__(self, client, node_id):
        # type: (t.Any, int) -> None
        self.client = client
        self._node_id = str(node_id)
        self._splitter = Splitter(self)
        self._columns = {}  # type: dict[tuple[str, str], dict[str, set[str]]]

    def columns(self, shard):
        # type: (Shard) -> dict[str, set[str]]
        """Return the fields in a shard's retention policy by measurement, each as "name"::type. They are read once."""
        database = shard["database"]
        policy = shard["retention_policy"]
        if (database, policy) not in self._columns:
            self._columns[database, policy] = self._read_columns(database, policy)
        return self._columns[database, policy]

    def parts(self, selection):
        # type: (Selection) -> list[Selection]
        """Divide a measurement into parts that the node can read in bounded memory."""
        return self._splitter.parts(selection)

    def ping(self):
        # type: () -> dict[str, t.Any]
        return self.client.ping()

    def stream(self, statement, database):
        # type: (str, str) -> t.Iterator[Row]
        return rows_of(self._tables(statement, database))

    def series(self, part, columns):
        # type: (Selection, list[str]) -> t.Iterator[Table]
        """Stream the rows of a selection in chunks, each of one series."""
        return self._tables(part.select(u",".join(columns)) + u" GROUP BY *", part.database)

    def has_points(self, part):
        # type: (Selection) -> bool
        tables = list(self._tables(part.select(u"*") + u" LIMIT 1", part.database))
        return bool(tables)

    def _read_columns(self, database, policy):
        # type: (str, str) -> dict[str, set[str]]
        by_measurement = {}  # type: dict[str, set[str]]
        wildcard = u'""' if EMPTY_NAME_MEANS_ALL.applies_to(self._splitter.index.version()) else ANY_NAME
        for table in self._tables(u"SHOW FIELD KEYS FROM {0}.{1}".format(quote(policy), wildcard), database):
            columns = by_measurement.setdefault(table["name"], set())
            # A field can have several types, and SELECT * would show only one of them.
            for name, field_type in table["values"]:
                columns.add(quote(name) + u"::" + field_type)
        return by_measurement

    def _tables(self, statement, database):
        # type: (str, str) -> t.Iterator[Table]
        # node_id restricts a query to the node's own shards. A server without it still prefers its own replicas.
        return self.client.tables(statement, database, node_id=self._node_id)

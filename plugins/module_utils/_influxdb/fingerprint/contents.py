# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What there is to count in each database, and the faults of the server's version that counting must allow for.

count(*) needs 1.0 (influxdata/influxdb#5750). It runs per measurement, because a single query would return a column for
every field of every measurement. Older versions need the field names, and list them for the whole database; later ones
list only the default policy's (observed). If that policy has no shard group, 0.11 to 0.13 list nothing.

Each listing is queried once, so measurements and fields that are created later are not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t  # noqa: F401
from ..._version_rules.influxdb import (
    COUNTS_ALL_FIELDS,
    EMPTY_NAME_MEANS_ALL,
    INDEXES_SERIES_ONCE,
    LISTS_ALL_FIELDS,
    MAY_HIDE_FIELDS,
    MAY_REPEAT_SERIES,
    RANGES_BEFORE_1970,
)
from ..api.metadata import read_shards, version_tuple
from ..api.query import UNQUOTABLE, QueryFailed, quote
from ..api.selection import Selection  # noqa: F401 (read by type comments)
from ..api.splitter import CURSORS, Splitter
from ..api.timestamps import parse_time
from .buckets import FIRST_TIME, first_rows, tag_condition

MOST_NAMED_FIELDS = 50
"""Limits the length of a statement, which is sent in the URL."""

RepeatedSeries = collections.namedtuple("RepeatedSeries", ["measurement", "condition", "multiplicity"])
"""A series that the server counts more than once. condition: the continuation of a WHERE clause that selects it."""


class Contents(object):
    """A cache of each database's measurements and the fields to count.

    earliest: the first time that the server can count.
    needs_field_names: whether the server lacks count(*).
    may_omit_fields: whether counts may be incomplete.
    splitter: divides the reads of wide measurements.
    """

    def __init__(self, client):
        # type: (t.Any) -> None
        self._client = client
        self.splitter = Splitter(client)
        self._fields_by_database = {}  # type: dict[str, dict[str, t.Optional[list[str]]]]
        self._repeated_by_policy = {}  # type: dict[tuple[str, str], t.Optional[list[RepeatedSeries]]]
        version_text = client.ping()["version"]
        version = version_tuple(version_text)
        self.needs_field_names = not COUNTS_ALL_FIELDS.applies_to(version)
        self._may_hide_fields = MAY_HIDE_FIELDS.applies_to(version) and not LISTS_ALL_FIELDS.applies_to(version)
        self._may_repeat_series = MAY_REPEAT_SERIES.applies_to(version) and not INDEXES_SERIES_ONCE.applies_to(version)
        self.earliest = FIRST_TIME if RANGES_BEFORE_1970.applies_to(version) else 0
        # A data node of InfluxDB Cluster sometimes omits fields if a peer has no point in the range (observed with
        # 1.8.11-c1.2.0; query.Iterators.coerce).
        self.may_omit_fields = "-c" in version_text
        self._lists_fields_by_policy = EMPTY_NAME_MEANS_ALL.applies_to(version)

    def fields(self, database):
        # type: (str) -> dict[str, t.Optional[list[str]]]
        """Return the fields to count by measurement: a sorted list, or None if the server can count(*)."""
        if database not in self._fields_by_database:
            if self.needs_field_names:
                fields = self.splitter.index.fields(database)
                self._fields_by_database[database] = {name: sorted(fields[name]) for name in fields}
            else:
                self._fields_by_database[database] = dict.fromkeys(self.splitter.index.measurements(database))
        return self._fields_by_database[database]

    def field_groups(self, selection):
        # type: (Selection) -> list[t.Optional[list[str]]]
        """Return the fields of a measurement in groups to count together. None stands for all fields.

        The server evaluates a condition on tags once for each counted field, so a split by fields costs it far less.
        """
        fields = self.fields(selection.database).get(selection.measurement)
        if self.splitter.is_small(selection):
            return [fields]
        if fields is None and self._lists_fields_by_policy:
            fields = sorted(self.splitter.fields(selection))
        if not fields or any(UNQUOTABLE.search(field) or field.lower() == u"time" for field in fields):
            return [fields if self.needs_field_names else None]
        size = min(MOST_NAMED_FIELDS, self.splitter.fields_at_once(selection))
        if self.may_omit_fields:
            size = 1  # each count of whole rows opens all fields of its subquery
        return [fields[start : start + size] for start in range(0, len(fields), size)]

    def is_hidden(self, database):
        # type: (str) -> bool
        """Return whether the server lists no field of a database, although it may have some."""
        return self._may_hide_fields and not self.fields(database)

    def repeated_series(self, bucket):
        # type: (Selection) -> list[RepeatedSeries]
        """Return the series that the server counts more than once, at least those in a bucket's time range.

        If several shards create a series concurrently, as at startup, 0.12 and 0.13 may index it once per shard
        (observed; fixed in 1.0).
        """
        if not self._may_repeat_series:
            return []
        place = (bucket.database, bucket.policy)
        selections = [bucket._replace(measurement=name) for name in sorted(self.fields(bucket.database))]
        if place not in self._repeated_by_policy:
            self._repeated_by_policy[place] = self._repeated_in_small_policy(place, selections)
        in_policy = self._repeated_by_policy[place]
        if in_policy is not None:
            return in_policy
        parts = [part for selection in selections for part in self.splitter.parts(selection)]
        return list(self._repeated_in(place, first_rows(self._client, parts, u"LIMIT 2")))

    def _repeated_in_small_policy(self, place, selections):
        # type: (tuple[str, str], list[Selection]) -> t.Optional[list[RepeatedSeries]]
        """Search all shards of a policy in one query. Return None if it is too large for that."""
        database, _policy = place
        shards = [shard for shard in read_shards(self._client) if (shard["database"], shard["policy"]) == place]
        cursors = len(shards) * sum(self.splitter.cursors(selection) for selection in selections)
        if not 0 < cursors <= CURSORS:
            return None
        try:
            rows = self._client.query(u"SELECT * FROM {0}./.*/ GROUP BY * LIMIT 2".format(quote(*place)), database)
        except QueryFailed as failure:
            if not failure.is_limit:
                raise
            return None
        return list(self._repeated_in(place, rows))

    def _repeated_in(self, place, first_two_rows):
        # type: (tuple[str, str], t.Iterable[dict[str, t.Any]]) -> t.Iterator[RepeatedSeries]
        database, policy = place
        previous_point = None
        for row in first_two_rows:
            point = (row["_name"], row["_tags"], row["time"])
            # A series has one value per time, so two first rows with the same time reveal a repetition.
            if point == previous_point:
                condition = tag_condition(row["_tags"] or {})
                source = quote(database, policy, row["_name"])
                statement = u"SELECT * FROM {0} WHERE time = {1}{2}".format(source, parse_time(row["time"]), condition)
                copies = self._client.query(statement, database=database)
                yield RepeatedSeries(row["_name"], condition, len(copies))
            previous_point = point

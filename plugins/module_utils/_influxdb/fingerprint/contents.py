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

from ..._version_rules.influxdb import (
    COUNTS_ALL_FIELDS,
    INDEXES_SERIES_ONCE,
    LISTS_ALL_FIELDS,
    MAY_HIDE_FIELDS,
    MAY_REPEAT_SERIES,
    RANGES_BEFORE_1970,
)
from ..api.metadata import version_tuple
from ..api.query import QueryFailed, quote
from ..api.selection import Selection
from ..api.timestamps import parse_time
from .buckets import FIRST_TIME, LAST_TIME, first_rows, tag_condition

try:
    from typing import Any, Dict, Iterable, Iterator, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

RepeatedSeries = collections.namedtuple("RepeatedSeries", ["measurement", "condition", "multiplicity"])
"""A series that the server counts more than once. condition: the continuation of a WHERE clause that selects it."""


class Contents(object):
    """A cache of each database's measurements and the fields to count.

    earliest: the first time that the server can count.
    may_omit_fields: whether counts may be incomplete.
    """

    def __init__(self, client):
        # type: (Any) -> None
        self._client = client
        self._fields_by_database = {}  # type: Dict[str, Dict[str, Optional[List[str]]]]
        self._repeated_by_policy = {}  # type: Dict[Tuple[str, str], List[RepeatedSeries]]
        version_text = client.ping()["version"]
        version = version_tuple(version_text)
        self._needs_field_names = not COUNTS_ALL_FIELDS.applies_to(version)
        self._may_hide_fields = MAY_HIDE_FIELDS.applies_to(version) and not LISTS_ALL_FIELDS.applies_to(version)
        self._may_repeat_series = MAY_REPEAT_SERIES.applies_to(version) and not INDEXES_SERIES_ONCE.applies_to(version)
        self.earliest = FIRST_TIME if RANGES_BEFORE_1970.applies_to(version) else 0
        # A data node of InfluxDB Cluster sometimes omits fields if a peer has no point in the range (observed with
        # 1.8.11-c1.2.0; query.Iterators.coerce).
        self.may_omit_fields = "-c" in version_text

    def fields(self, database):
        # type: (str) -> Dict[str, Optional[List[str]]]
        """Return the fields to count by measurement: a sorted list, or None if the server can count(*)."""
        if database not in self._fields_by_database:
            if self._needs_field_names:
                self._fields_by_database[database] = self._list_fields(database)
            else:
                self._fields_by_database[database] = self._list_measurements(database)
        return self._fields_by_database[database]

    def is_hidden(self, database):
        # type: (str) -> bool
        """Return whether the server lists no field of a database, although it may have some."""
        return self._may_hide_fields and not self.fields(database)

    def repeated_series(self, database, policy):
        # type: (str, str) -> List[RepeatedSeries]
        """Return the series of a policy that the server counts more than once.

        If several shards create a series concurrently, as at startup, 0.12 and 0.13 may index it once per shard
        (observed; fixed in 1.0).
        """
        if not self._may_repeat_series:
            return []
        if (database, policy) not in self._repeated_by_policy:
            self._repeated_by_policy[database, policy] = list(self._find_repeated_series(database, policy))
        return self._repeated_by_policy[database, policy]

    def _find_repeated_series(self, database, policy):
        # type: (str, str) -> Iterator[RepeatedSeries]
        previous_point = None
        for row in self._first_two_rows(database, policy):
            point = (row["_name"], row["_tags"], row["time"])
            # A series has one value per time, so two first rows with the same time reveal a repetition.
            if point == previous_point:
                condition = tag_condition(row["_tags"] or {})
                source = quote(database, policy, row["_name"])
                statement = u"SELECT * FROM {0} WHERE time = {1}{2}".format(source, parse_time(row["time"]), condition)
                copies = self._client.query(statement, database=database)
                yield RepeatedSeries(row["_name"], condition, len(copies))
            previous_point = point

    def _first_two_rows(self, database, policy):
        # type: (str, str) -> Iterable[Dict[str, Any]]
        """Return the first two rows of each series: in one query, or by measurement if that exceeds a limit."""
        statement = u"SELECT * FROM {0}./.*/ GROUP BY * LIMIT 2".format(quote(database, policy))
        try:
            return self._client.query(statement, database)
        except QueryFailed as failure:
            if not failure.is_limit:
                raise
        return self._first_two_rows_by_measurement(database, policy)

    def _first_two_rows_by_measurement(self, database, policy):
        # type: (str, str) -> Iterator[Dict[str, Any]]
        for measurement in self.fields(database):
            selection = Selection.of((database, policy), measurement, 0, LAST_TIME, is_current=False)
            # pylint: disable-next=unknown-option-value,use-yield-from
            for row in first_rows(self._client, selection, u"LIMIT 2"):
                yield row

    def _list_measurements(self, database):
        # type: (str) -> Dict[str, Optional[List[str]]]
        return {row["name"]: None for row in self._client.stream(u"SHOW MEASUREMENTS", database=database)}

    def _list_fields(self, database):
        # type: (str) -> Dict[str, Optional[List[str]]]
        fields = {}  # type: Dict[str, Set[str]]
        for row in self._client.stream(u"SHOW FIELD KEYS", database=database):
            fields.setdefault(row["_name"], set()).add(row["fieldKey"])
        return {measurement: sorted(names) for measurement, names in fields.items()}

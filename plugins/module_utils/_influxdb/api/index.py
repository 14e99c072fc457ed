# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the measurements, series and fields in a server's index. No values are read.

From 1.4 on, a SHOW statement with /.*/ scans all measurements once for each of them (coordinator/shard_mapper.go,
CreateIterator). The empty name avoids that. While it lists series, the server holds their keys to remove duplicates.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ... import _annotations as t  # noqa: F401
from ..._version_rules.influxdb import EMPTY_NAME_MEANS_ALL, LISTS_ALL_FIELDS
from .metadata import version_tuple
from .query import QueryFailed, quote

ANY_NAME = u"/.*/"
FEW_MEASUREMENTS = 5
"""Up to so many are listed with ANY_NAME, which is the documented form."""


class Index(object):
    """client has ping() and stream(). The version and the measurements are queried once."""

    def __init__(self, client):
        # type: (t.Any) -> None
        self._client = client
        self._version = None  # type: t.Optional[list[int]]
        self._measurements = {}  # type: dict[str, list[str]]

    def version(self):
        # type: () -> list[int]
        if self._version is None:
            self._version = version_tuple(self._client.ping()["version"])
        return self._version

    def measurements(self, database):
        # type: (str) -> list[str]
        if database not in self._measurements:
            self._measurements[database] = [row["name"] for row in self._client.stream(u"SHOW MEASUREMENTS", database)]
        return self._measurements[database]

    def wildcard(self, database):
        # type: (str) -> str
        """Return what stands for all measurements of a database in a SHOW statement."""
        if EMPTY_NAME_MEANS_ALL.applies_to(self.version()) and len(self.measurements(database)) > FEW_MEASUREMENTS:
            return u'""'
        return ANY_NAME

    def series_counts(self, database, policy, has_shards=True):
        # type: (str, str, bool) -> dict[str, int]
        """Count the series by measurement: in one query, or in one for each if that exceeds a limit.

        The inmem index lists the series of the whole database. has_shards: false if there is nothing to scan.
        """
        wildcard = self.wildcard(database) if has_shards else ANY_NAME
        try:
            return self._count_series(database, policy, [wildcard])
        except QueryFailed as failure:
            if not failure.is_limit:
                raise
        names = [quote(name) for name in self.measurements(database)]
        return self._count_series(database, policy, names)

    def _count_series(self, database, policy, names):
        # type: (str, str, list[str]) -> dict[str, int]
        counts = collections.Counter()  # type: collections.Counter[str]
        for name in names:
            source = u"{0}.{1}".format(quote(database, policy), name)
            counts.update(measurement_of(key) for key in series_keys(self._client, database, source))
        return counts

    def fields(self, database, policy=u""):
        # type: (str, str) -> dict[str, set[str]]
        """Return the fields by measurement. Before 1.4 the server ignores the policy."""
        statement = u"SHOW FIELD KEYS"
        if policy and LISTS_ALL_FIELDS.applies_to(self.version()):
            statement += u" FROM {0}.{1}".format(quote(policy), self.wildcard(database))
        fields = {}  # type: dict[str, set[str]]
        for row in self._client.stream(statement, database):
            fields.setdefault(row["_name"], set()).add(row["fieldKey"])
        return fields


def series_keys(client, database, source):
    # type: (t.Any, str, str) -> t.Iterator[str]
    """Yield the keys of some series. source: the FROM clause, and any WHERE clause."""
    for row in client.stream(u"SHOW SERIES FROM " + source, database):
        yield row["_key"] if "_key" in row else row["key"]  # 0.10 calls the column _key


def measurement_of(key):
    # type: (str) -> str
    """Return the measurement of a series key, which ends at the first unescaped comma."""
    escaped = re.sub(r"(?s)^((?:\\.|[^,\\])*),.*", r"\1", key)
    return re.sub(r"\\([, ])", r"\1", escaped)

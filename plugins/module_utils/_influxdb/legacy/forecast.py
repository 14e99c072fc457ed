# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what the migration will meet in the data of InfluxDB 0.7.

It reports which default shard spaces each old shard feeds, the series that 0.8 cannot migrate, and the future-dated
points that the migration leaves out.

Names come from each shard's own index: no query shows a series with a tilde, and "list series" reads only the newest
shards. So only the shards on this node's disk are seen, and only the databases that the server still lists. Future
points are counted up to MAX_FUTURE_POINTS per series.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ansible.module_utils.common.text.converters import to_text

from ... import _annotations as t
from ..._host.paths import os_path
from .fingerprint_counts import SECOND, one_of
from .leveldb import keys_from

Shard = t.Dict[str, t.Any]

# The prefixes of the index keys (datastore/leveldb_shard_datastore.go in v0.7.3).
COLUMN_PREFIX = b"\xff" * 7 + b"\xfe"  # followed by database~series~column
SERIES_PREFIX = b"\xff" * 8  # followed by database~series

UNMIGRATABLE = re.compile(r'["\\~]')
"""The migration puts a series name between quotes without escaping it, and cuts names at a tilde."""
LONG_TERM = re.compile(r"[A-Z]")
"""Matches the start of a series name that belongs in the space long_term."""
LEAD = 30
"""Seconds. Points that are dated less far ahead are in the past when the migration starts."""
SERIES_PER_QUERY = 5
MAX_FUTURE_POINTS = 10000

Series = collections.namedtuple("Series", ["database", "name"])
Indexes = collections.namedtuple("Indexes", ["contents", "unmigratable"])
"""contents: by shard id, its pairs [database, default space]. unmigratable: the sorted Series that 0.8 leaves out."""


def forecast(client, old_shards, shards, now):
    # type: (t.Any, list[Shard], list[Shard], float) -> dict[str, t.Any]
    """Return the part migration of influxdb_legacy_info. old_shards are those on disk, shards those of the cluster."""
    databases = [to_text(name) for name in client.databases()]
    indexes = read_indexes(old_shards, databases)
    with_points = [series for series in indexes.unmigratable if _may_have_points(client, series)]
    last_end = max([0] + [shard["end"] for shard in shards])
    return {
        "contents": indexes.contents,
        "unmigratable": [{"database": series.database, "series": series.name} for series in with_points],
        "future": _future_points(client, databases, int(now) + LEAD, last_end),
    }


def read_indexes(old_shards, databases):
    # type: (list[Shard], list[str]) -> Indexes
    """Read the series and column names of these databases from the shards' files."""
    contents = {}
    unmigratable = set()  # type: set[Series]
    for shard in old_shards:
        keys = keys_from(os_path(shard["path"]), COLUMN_PREFIX)
        listed = {(database, name) for database, name in _split_keys(keys, SERIES_PREFIX) if database in databases}

        spaces = set()
        for database, name in listed:
            space = "long_term" if LONG_TERM.match(name) else "short_term"
            spaces.add((database, space))
            if UNMIGRATABLE.search(name):
                unmigratable.add(Series(database, name))
        contents[shard["id"]] = [list(pair) for pair in sorted(spaces)]

        for database, series_and_column in _split_keys(keys, COLUMN_PREFIX):
            # One tilde separates the two names, so any further one is part of a name.
            if series_and_column.count(u"~") > 1:
                name, _tilde, _column = series_and_column.partition(u"~")
                if (database, name) in listed:
                    unmigratable.add(Series(database, name))
    return Indexes(contents, sorted(unmigratable))


def expected_errors(unmigratable):
    # type: (list[Series]) -> list[str]
    """Return parts of the lines that 0.8 logs for these series."""
    # It fails to parse a name, or looks for what it has made of the name.
    fragments = [u"Problem migrating series "]
    for series in unmigratable:
        before_tilde, _tilde, _rest = series.name.partition(u"~")
        misread = before_tilde.replace(u"\\", u"")
        fragments.append(u"Error looking up fields for {0}: ".format(misread))
    return fragments


def _split_keys(keys, prefix):
    # type: (list[bytes], bytes) -> list[tuple[str, str]]
    """Return the database and the rest of each key with a prefix."""
    pairs = []
    for key in keys:
        if key.startswith(prefix):
            database, _tilde, rest = to_text(key[len(prefix) :], errors="replace").partition(u"~")
            pairs.append((database, rest))
    return pairs


def _may_have_points(client, series):
    # type: (t.Any, Series) -> bool
    """Return False only for a series with a backslash or a quote in its name that a query shows as empty."""
    # A tilde hides a series from regular expressions.
    if u"~" in series.name:
        return True
    is_listed_for_a_column = not UNMIGRATABLE.search(series.name)
    if is_listed_for_a_column:
        return True
    # A series with a backslash cannot be dropped, only emptied.
    tables = client.query(series.database, u"select * from {0} limit 1".format(one_of([series.name])))
    return any(table["points"] for table in tables)


def _future_points(client, databases, start, end):
    # type: (t.Any, list[str], int, int) -> list[dict[str, t.Any]]
    """Return the series that have points between two times in seconds, and how many.

    The migration leaves those out, because its query ends at the present time.
    """
    if start >= end:
        return []
    period = u"where time > {0}s and time < {1}s".format(start, end)
    start_microseconds = start * SECOND
    future = []
    for database in databases:
        for table in _tables_in(client, database, period):
            # Other members of a cluster return past points instead. The first column is the time.
            rows = [row for row in table["points"] if row[0] >= start_microseconds]
            if rows:
                future.append({"database": database, "series": table["name"], "points": len(rows)})
    return future


def _tables_in(client, database, period):
    # type: (t.Any, str, str) -> t.Iterator[dict[str, t.Any]]
    """Yield the rows of each series in a period. A limit applies to each series, so only a few share a response."""
    first_rows = client.query(database, u"select * from /.*/ {0} limit 1".format(period))
    names = sorted({table["name"] for table in first_rows})
    for first in range(0, len(names), SERIES_PER_QUERY):
        regex = one_of(names[first : first + SERIES_PER_QUERY])
        statement = u"select * from {0} {1} limit {2}".format(regex, period, MAX_FUTURE_POINTS)
        # pylint: disable-next=unknown-option-value,use-yield-from
        for table in client.query(database, statement):
            yield table

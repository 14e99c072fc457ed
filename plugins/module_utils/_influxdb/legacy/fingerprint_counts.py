# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts the values in each column of an InfluxDB 0.7 or 0.8 server, by time bucket.

Series names come from one row of each series, because 0.7.3's "list series" is wrong. "group by time()" is not used, because each
version rounds times before 1970 differently.

If a database's shard spaces differ in shard duration, each space is queried separately. Otherwise 0.8 silently omits shards: it does a
binary search on a list that is sorted by start time only.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ansible.module_utils.common.text.converters import to_text

from ..._errors import FleetError
from .client import HAS_SPACES, parse_version
from .info import shards_of
from .shard_regex import query_regex
from .shard_space import MICROSECONDS, ordered, same_length

try:
    from typing import Any, Dict, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

KEYS = ("time", "sequence_number")
SECOND, HOUR = MICROSECONDS["s"], MICROSECONDS["h"]

QUERYABLE = re.compile(r'^[^."\\]+$')
"""Columns that can be queried by name. The server reads a dot as a series prefix, drops a backslash, and overflows on a quote."""

ALL_SERIES = u"/.*/"
REGEX_LENGTH = 3000
"""Maximum length of a regular expression, which is sent in the URL."""


def shard_spans(client):
    # type: (Any) -> List[Tuple[Optional[str], int, int]]
    """Return database (None for all), start and end of each shard."""
    return [(shard["database"], shard["start"] * SECOND, shard["end"] * SECOND) for shard in shards_of(client.shards())]


def spaces_by_series(client):
    # type: (Any) -> Dict[str, Dict[str, str]]
    """Return {database: {series: shard space}} for databases whose spaces must be queried separately."""
    series_spaces = {}  # type: Dict[str, Dict[str, str]]
    spaces = ordered(client.spaces()) if parse_version(client.version()) >= HAS_SPACES else []
    for database in {space["database"] for space in spaces}:
        mine = [space for space in spaces if space["database"] == database]
        if not same_length(mine):
            series_spaces[to_text(database)] = space_of_series(client, database, mine)
    return series_spaces


def space_of_series(client, database, spaces):
    # type: (Any, str, List[Dict[str, Any]]) -> Dict[str, str]
    """Return {series: name of the first of the database's spaces that matches it}."""
    return {
        name: space["name"]
        for space in reversed(spaces)
        for name in client.series(database, query_regex(space["regex"]))
    }


def group_by_space(names, series_spaces):
    # type: (Any, Dict[str, str]) -> List[List[str]]
    """Group series names by shard space. series_spaces: {series: shard space}."""
    found = {}  # type: Dict[str, List[str]]
    for name in sorted(names):
        found.setdefault(series_spaces.get(name, u""), []).append(name)
    return [found[space] for space in sorted(found)]


def bucket_list(databases, spans, length, since, until):
    # type: (List[str], List[Tuple[Optional[str], int, int]], int, Optional[int], int) -> List[Dict[str, Any]]
    """Return the buckets that have shards, in time order: database, start (None for no limit) and end (exclusive)."""
    found = {
        (end, start, database)
        for database in databases
        for start, end in _ranges([span[1:] for span in spans if span[0] in (None, database)], length, since, until)
    }
    # Python 3 cannot sort None with numbers
    ordered = sorted(found, key=lambda one: (one[0], one[2]))
    return [{"database": database, "start": start, "end": end} for end, start, database in ordered]


def _ranges(spans, length, since, until):
    # type: (List[Tuple[int, int]], int, Optional[int], int) -> Iterator[Tuple[Optional[int], int]]
    """Times before 1970 belong to the first bucket, because the server stores them in arbitrary shards."""
    for first, end in spans:
        for start in range(first // length * length, min(end, until), length):
            last = min(max(start, 0) + length, until)
            if since is None:
                yield start if start > 0 else None, last
            elif last > since:
                yield max(start, since), last


def within(start, end):
    # type: (Optional[int], int) -> str
    """Return a time condition. The server supports only > and <, and treats both as inclusive."""
    lower = u"" if start is None else u"time > {0}u and ".format(start - 1)
    return u"where {0}time < {1}u".format(lower, end - 1)


def is_within(row, start, end):
    # type: (List[Any], Optional[int], int) -> bool
    """Return whether a row meets the condition of within()."""
    return bool((start is None or row[0] >= start - 1) and row[0] < end)


def count_within(client, buckets, spans, series_spaces, budget):
    # type: (Any, List[Dict[str, Any]], List[Tuple[Optional[str], int, int]], Dict[str, Dict[str, str]], int) -> List[Dict[str, Any]]
    """Count buckets until the budget is reached (0: unlimited), and return them in time order."""
    counted, used = [], 0
    for bucket in buckets:
        counts = count(client, bucket, columns_of(client, bucket, spans, series_spaces), series_spaces)
        used += sum(len(counts[series]) for series in counts)
        if 0 < budget < used:
            break
        counted.append(dict(bucket, counts=counts))
    return sorted(counted, key=lambda bucket: (bucket["end"], bucket["database"]))


def columns_of(client, bucket, spans, series_spaces):
    # type: (Any, Dict[str, Any], List[Tuple[Optional[str], int, int]], Dict[str, Dict[str, str]]) -> Dict[str, Any]
    """Return {series: columns}. Each shard is queried, because a row has only the columns of its own shard."""
    found = {}  # type: Dict[str, Any]
    apart = series_spaces.get(bucket["database"])
    every = [regex for names in group_by_space(apart, apart) for regex in regexes(names)] if apart else [ALL_SERIES]
    for start, end in split_at_shards(bucket, spans):
        for regex in every:
            statement = u"select * from {0} {1} limit 1".format(regex, within(start, end))
            for table in client.query(bucket["database"], statement):
                found.setdefault(table["name"], set()).update(set(table["columns"]) - set(KEYS))
    return found


def split_at_shards(bucket, spans):
    # type: (Dict[str, Any], List[Tuple[Optional[str], int, int]]) -> List[Tuple[Optional[int], int]]
    """Split a bucket at shard boundaries."""
    edges = {edge for span in spans if span[0] in (None, bucket["database"]) for edge in span[1:]}
    cuts = sorted(edge for edge in edges if (bucket["start"] or 0) < edge < bucket["end"])
    return list(zip([bucket["start"]] + cuts, cuts + [bucket["end"]]))


def count(client, bucket, columns, series_spaces):
    # type: (Any, Dict[str, Any], Dict[str, Any], Dict[str, Dict[str, str]]) -> Dict[str, Dict[str, int]]
    """Return a bucket's {series: {column: non-null values}}, without zeros. series_spaces: {series: shard space}."""
    if client.ignores_time():
        found = {name: _count_rows(client, bucket, name) for name in columns}
        return {name: of_series for name, of_series in found.items() if of_series}
    apart = series_spaces.get(bucket["database"], {})
    counts = {}  # type: Dict[str, Dict[str, int]]
    for column in sorted({column for series in columns for column in columns[series]}):
        names = [name for name in columns if column in columns[name]]
        every = len(names) == len(columns) and not apart
        for part in group_by_space(names, apart):
            if QUERYABLE.match(column):
                numbers = _counted(client, bucket, column, part, ALL_SERIES if every else one_of(part))
            else:
                numbers = [(name, _count_rows(client, bucket, name).get(column, 0)) for name in part]
            for series, number in numbers:
                if number:
                    of_series = counts.setdefault(series, {})
                    of_series[column] = of_series.get(column, 0) + number
    return counts


def _counted(client, bucket, column, names, regex):
    # type: (Any, Dict[str, Any], str, List[str], str) -> List[Tuple[str, int]]
    """Count one column of many series on the server. A count of several columns would count rows instead.

    0.8 rejects the query if any matched series never had the column. The series with data are then queried by name, and if that fails
    too, one by one.
    """
    if len(names) == 1 or len(regex) <= REGEX_LENGTH:
        statement = u'select count("{0}") from {1} {2}'.format(column, regex, within(bucket["start"], bucket["end"]))
        try:
            tables = client.query(bucket["database"], statement)
            return [
                (table["name"], row[table["columns"].index("count")] or 0)
                for table in tables
                for row in table["points"]
            ]
        except FleetError as error:
            if error.facts.get("reason") != "column":
                raise
            if regex != ALL_SERIES and len(names) == 1:
                return []
    half = 0 if regex == ALL_SERIES else len(names) // 2
    parts = [part for part in (names[:half], names[half:]) if part]
    return [found for part in parts for found in _counted(client, bucket, column, part, one_of(part))]


def _count_rows(client, bucket, series):
    # type: (Any, Dict[str, Any], str) -> Dict[str, int]
    """Count the values in each column of one series by reading them, where the server cannot count."""
    counts = collections.Counter()  # type: Any
    statement = u"select * from {0} {1}".format(one_of([series]), within(bucket["start"], bucket["end"]))
    for table in client.query(bucket["database"], statement):
        for row in [row for row in table["points"] if is_within(row, bucket["start"], bucket["end"])]:
            counts.update(
                column for column, value in zip(table["columns"], row) if value is not None and column not in KEYS
            )
    return dict(counts)


def one_of(names):
    # type: (List[str]) -> str
    """Return a regular expression for exactly these series. Quoted names have the same defects as column names."""
    return u"/^({0})$/".format(u"|".join(re.sub(r"([!-/:-@\[-`{-~])", r"\\\1", name) for name in names))


def regexes(names):
    # type: (List[str]) -> List[str]
    """Return regular expressions of bounded length that together match exactly these series."""
    regex, half = one_of(names), len(names) // 2
    return regexes(names[:half]) + regexes(names[half:]) if half and len(regex) > REGEX_LENGTH else [regex]

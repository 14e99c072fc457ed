# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts the values in each column of an InfluxDB 0.7 or 0.8 server, by time bucket. Times are in microseconds.

Series names come from one row of each series, because 0.7.3's "list series" is wrong. "group by time()" is not used,
because each version rounds times before 1970 differently. Where the server cannot count, the rows are read instead.

If a database's shard spaces differ in shard duration, each space is queried separately. Otherwise 0.8 silently omits
shards: it does a binary search on a list that is sorted by start time only.

Only buckets that overlap a listed shard are counted. A count does not show a changed value: fingerprint_values.py does.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ansible.module_utils.common.text.converters import to_text

from ... import _annotations as t
from ..._errors import FleetError
from ..._version_rules.influxdb import SHARD_SPACES
from .client import parse_version
from .info import shards_of
from .pages import Range, read_tables, within
from .shard_space import MICROSECONDS, ordered, same_length, space_of_series

Bucket = t.Dict[str, t.Any]  # database, start (None for no limit), exclusive end, and later counts
Counts = t.Dict[str, t.Dict[str, int]]  # by series and column
SeriesSpaces = t.Dict[str, t.Dict[str, str]]  # the name of the shard space, by database and series

KEYS = ("time", "sequence_number")
"""The first two columns of every row. They identify it, and are not counted."""
SECOND = MICROSECONDS["s"]
HOUR = MICROSECONDS["h"]

QUERYABLE = re.compile(r'^[^."\\]+$')
"""Columns that can be queried by name.

The server reads a dot as a series prefix, drops a backslash, and overflows on a quote.
"""
PLAIN_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*\Z")
KEYWORD = re.compile(
    r"(and|as|asc|by|delete|desc|drop|explain|false|from|group|in|include|inner|into|join|limit|list|merge|or|order"
    r"|select|series|spaces|true|where)\Z",
    re.IGNORECASE,
)
"""Plain names that need quotes too (parser/query.lex in v0.8.8)."""
PUNCTUATION = re.compile(r"([!-/:-@\[-`{-~])")

ALL_SERIES = u"/.*/"
REGEX_LENGTH = 3000
"""Maximum length of a regular expression, which is sent in the URL."""

Span = collections.namedtuple("Span", ["database", "start", "end"])
"""The time range of a shard. database is None on 0.7, whose shards hold all databases."""


def shard_spans(client):
    # type: (t.Any) -> list[Span]
    shards = shards_of(client.shards())
    return [Span(shard["database"], shard["start"] * SECOND, shard["end"] * SECOND) for shard in shards]


def shard_spaces(client):
    # type: (t.Any) -> list[dict[str, t.Any]]
    """Return the shard spaces by database and in evaluation order. 0.7 has none."""
    if not SHARD_SPACES.applies_to(parse_version(client.version())):
        return []
    return ordered(client.spaces())


def spaces_by_series(client):
    # type: (t.Any) -> SeriesSpaces
    """Return the shard space of each series, only for the databases whose spaces must be queried separately."""
    series_spaces = {}  # type: SeriesSpaces
    spaces = shard_spaces(client)
    for database in {space["database"] for space in spaces}:
        database_spaces = [space for space in spaces if space["database"] == database]
        if not same_length(database_spaces):
            series_spaces[to_text(database)] = space_of_series(client, database, database_spaces)
    return series_spaces


def group_by_space(names, space_by_series):
    # type: (t.Iterable[str], dict[str, str]) -> list[list[str]]
    """Group series names by shard space, all sorted. Those without a known space form one group."""
    groups = {}  # type: dict[str, list[str]]
    for name in sorted(names):
        groups.setdefault(space_by_series.get(name, u""), []).append(name)
    return [groups[space] for space in sorted(groups)]


def bucket_list(databases, spans, length, since, until):
    # type: (list[str], list[Span], int, t.Optional[int], int) -> list[Bucket]
    """Return the buckets that have shards, between since (None for no limit) and until, in time order."""
    distinct = set()
    for database in databases:
        for shard_start, shard_end in _shard_ranges(spans, database):
            for start, end in _bucket_ranges(shard_start, shard_end, length, since, until):
                distinct.add((database, start, end))
    buckets = [{"database": database, "start": start, "end": end} for database, start, end in distinct]
    return _in_time_order(buckets)


def _in_time_order(buckets):
    # type: (list[Bucket]) -> list[Bucket]
    # By the end, because a start may be None, which Python 3 cannot sort with numbers.
    return sorted(buckets, key=lambda bucket: (bucket["end"], bucket["database"]))


def _shard_ranges(spans, database):
    # type: (list[Span], str) -> list[tuple[int, int]]
    """Return start and end of the shards that may have points of a database."""
    return [(start, end) for owner, start, end in spans if owner is None or owner == database]


def _bucket_ranges(shard_start, shard_end, length, since, until):
    # type: (int, int, int, t.Optional[int], int) -> t.Iterator[tuple[t.Optional[int], int]]
    """Yield start and end of the buckets that overlap a shard. Their borders are multiples of length."""
    aligned_start = shard_start // length * length
    for start in range(aligned_start, min(shard_end, until), length):
        # Times before 1970 belong to the first bucket, because the server stores them in arbitrary shards.
        end = min(max(start, 0) + length, until)
        if since is not None:
            if end > since:
                yield max(start, since), end
        elif start > 0:
            yield start, end
        else:
            yield None, end


def count_within(client, buckets, spans, series_spaces, budget):
    # type: (t.Any, list[Bucket], list[Span], SeriesSpaces, int) -> list[Bucket]
    """Count buckets until one exceeds the budget, and return those before it in time order.

    budget: how many counts to keep; a bucket has one per series and column. 0 is unlimited.
    """
    counted = []
    used = 0
    for bucket in buckets:
        columns = columns_of(client, bucket, spans, series_spaces)
        counts = count(client, bucket, columns, series_spaces)
        used += sum(len(column_counts) for column_counts in counts.values())
        if budget > 0 and used > budget:
            break
        counted.append(dict(bucket, counts=counts))
    return _in_time_order(counted)


def columns_of(client, bucket, spans, series_spaces):
    # type: (t.Any, Bucket, list[Span], SeriesSpaces) -> dict[str, set[str]]
    """Return the columns of each series that has a row in a bucket."""
    space_by_series = series_spaces.get(bucket["database"])
    if space_by_series:
        series_regexes = []
        for names in group_by_space(space_by_series.keys(), space_by_series):
            series_regexes += regexes(names)
    else:
        series_regexes = [ALL_SERIES]

    columns = {}  # type: dict[str, set[str]]
    # Each shard is queried, because a row has only the columns of its own shard.
    for start, end in split_at_shards(bucket, spans):
        for regex in series_regexes:
            statement = u"select * from {0} {1} limit 1".format(regex, within(start, end))
            for table in client.query(bucket["database"], statement):
                columns.setdefault(table["name"], set()).update(set(table["columns"]) - set(KEYS))
    return columns


def split_at_shards(bucket, spans):
    # type: (Bucket, list[Span]) -> list[tuple[t.Optional[int], int]]
    """Split a bucket at the shard boundaries after 1970, and return start and end of each piece."""
    boundaries = set()  # type: set[int]
    for shard_start, shard_end in _shard_ranges(spans, bucket["database"]):
        boundaries.update((shard_start, shard_end))
    earliest = bucket["start"] or 0
    cuts = sorted(boundary for boundary in boundaries if earliest < boundary < bucket["end"])
    starts = [bucket["start"]] + cuts
    ends = cuts + [bucket["end"]]
    return list(zip(starts, ends))


def count(client, bucket, columns, series_spaces):
    # type: (t.Any, Bucket, dict[str, t.Any], SeriesSpaces) -> Counts
    """Return the number of non-null values in a bucket, without zeros. columns: the column names by series."""
    if client.ignores_time():
        return _count_all_by_reading(client, bucket, columns)

    space_by_series = series_spaces.get(bucket["database"], {})
    counts = {}  # type: Counts
    all_columns = {column for series in columns for column in columns[series]}
    queryable = _queryable_columns(client, all_columns)
    for column in sorted(queryable):
        with_column = [name for name in columns if column in columns[name]]
        can_query_all = len(with_column) == len(columns) and not space_by_series
        for names in group_by_space(with_column, space_by_series):
            if can_query_all:
                numbers = _count_on_server(client, bucket, column, names, ALL_SERIES)
            else:
                numbers = _count_on_server(client, bucket, column, names, one_of(names))
            for series, number in numbers:
                if number:
                    column_counts = counts.setdefault(series, {})
                    column_counts[column] = column_counts.get(column, 0) + number

    for name in columns:
        unqueryable = set(columns[name]) - queryable
        if unqueryable:
            other_counts = [counts.get(name, {}).get(column, 0) for column in queryable.intersection(columns[name])]
            expected_rows = max(other_counts) if other_counts else 0
            by_column = _count_by_reading(client, bucket, name, expected_rows)
            for column in unqueryable.intersection(by_column):
                counts.setdefault(name, {})[column] = by_column[column]
    return counts


def _queryable_columns(client, columns):
    # type: (t.Any, set[str]) -> set[str]
    """Return the columns that the server can count by name."""
    queryable = {column for column in columns if QUERYABLE.match(column)}
    needing_quotes = {column for column in queryable if KEYWORD.match(column) or not PLAIN_NAME.match(column)}
    # A cluster forwards a name without its quotes (parser/value.go).
    if needing_quotes and client.is_cluster():
        return queryable - needing_quotes
    return queryable


def _count_on_server(client, bucket, column, names, regex):
    # type: (t.Any, Bucket, str, list[str], str) -> list[tuple[str, int]]
    """Return (series, count) for one column of the series with these names, which regex matches.

    0.8 rejects the query if any matched series never had the column. The series with data are then queried by name, and
    if that fails too, in halves, down to single series.
    """
    is_single = len(names) == 1
    if is_single or len(regex) <= REGEX_LENGTH:
        try:
            return _query_count(client, bucket, column, regex)
        except FleetError as error:
            if error.facts.get("reason") != "column":
                raise

    if regex == ALL_SERIES:
        return _count_on_server(client, bucket, column, names, one_of(names))
    if is_single:
        return []
    middle = len(names) // 2
    numbers = []
    for half in (names[:middle], names[middle:]):
        numbers += _count_on_server(client, bucket, column, half, one_of(half))
    return numbers


def _query_count(client, bucket, column, regex):
    # type: (t.Any, Bucket, str, str) -> list[tuple[str, int]]
    # A count of several columns would count rows instead.
    statement = u'select count("{0}") from {1} {2}'.format(column, regex, within(bucket["start"], bucket["end"]))
    numbers = []
    for table in client.query(bucket["database"], statement):
        for row in table["points"]:
            number = row[table["columns"].index("count")]
            numbers.append((table["name"], number or 0))
    return numbers


def _count_all_by_reading(client, bucket, names):
    # type: (t.Any, Bucket, t.Iterable[str]) -> Counts
    counts = {}
    for name in names:
        column_counts = _count_by_reading(client, bucket, name)
        if column_counts:
            counts[name] = column_counts
    return counts


def _count_by_reading(client, bucket, series, expected_rows=0):
    # type: (t.Any, Bucket, str, int) -> dict[str, int]
    """Count the values in each column of one series by reading its rows. expected_rows: as its other columns show."""
    start = bucket["start"]
    end = bucket["end"]
    counts = {}  # type: dict[str, int]
    for table in read_tables(client, bucket["database"], one_of([series]), Range(start, end, expected_rows), start):
        for row in table["points"]:
            for column, value in zip(table["columns"], row):
                if value is not None and column not in KEYS:
                    counts[column] = counts.get(column, 0) + 1
    return counts


def one_of(names):
    # type: (list[str]) -> str
    """Return a regular expression for exactly these series. Quoted names have the same defects as column names."""
    escaped = [PUNCTUATION.sub(r"\\\1", name) for name in names]
    # A cluster forwards an escaped slash without its backslash (parser/value.go). The other member cannot parse that.
    alternatives = u"|".join(escaped).replace(u"\\/", u"\\x2f")
    return u"/^({0})$/".format(alternatives)


def regexes(names):
    # type: (list[str]) -> list[str]
    """Return regular expressions of bounded length that together match exactly these series."""
    regex = one_of(names)
    if len(regex) <= REGEX_LENGTH or len(names) <= 1:
        return [regex]
    middle = len(names) // 2
    return regexes(names[:middle]) + regexes(names[middle:])

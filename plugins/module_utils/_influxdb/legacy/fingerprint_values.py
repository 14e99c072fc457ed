# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads every value of an InfluxDB 0.7 or 0.8 server into digests, in responses of bounded size.

The counts of a bucket say which series to read, and how many rows to expect. Small series share a query. A time range
is halved until no series fills a page, so a limit never cuts values off. Times are in microseconds.

A range that cannot be halved is read without a limit, and so is every range of a server that ignores time conditions.
A series without counts in a bucket is not read there.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ..fingerprint.buckets import batches
from ..fingerprint.digests import ACTIVE, RECENT_SECONDS, SETTLED
from .fingerprint_counts import KEYS, SECOND, group_by_space, is_within, regexes, split_at_shards, within

try:
    from typing import Any, Dict, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)

    Table = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

PAGE = 20000
"""The most rows of one series in one response."""

_Range = collections.namedtuple("_Range", ["start", "end", "expected_rows"])
"""start is None for no limit, and end is exclusive."""


def read_values(client, digests, content, spans, series_spaces):
    # type: (Any, Any, Dict[str, Any], List[Any], Dict[str, Dict[str, str]]) -> None
    """Add the values of the counted buckets to digests, each with its time and sequence number."""
    recent = content["until"] - RECENT_SECONDS * SECOND
    for bucket in content["buckets"]:
        database = bucket["database"]
        for regex, bucket_rows in _queries(bucket["counts"], series_spaces.get(database, {})):
            # One shard at a time: a response has the columns of its shard.
            for start, end in split_at_shards(bucket, spans):
                whole = _Range(start, end, int(bucket_rows * _share_of(bucket, start, end)))
                for table in _read_tables(client, database, regex, whole, bucket["start"]):
                    place = (database, bucket["start"], bucket["end"], table["name"])
                    _add_table(digests, place, table, recent)


def _share_of(bucket, start, end):
    # type: (Dict[str, Any], Optional[int], int) -> float
    """Return the fraction of a bucket's rows to expect in a range. One without a start may have them all."""
    if start is None:
        return 1
    bucket_length = bucket["end"] - (bucket["start"] or 0)
    return (end - start) / bucket_length


def _queries(counts, space_by_series):
    # type: (Dict[str, Dict[str, int]], Dict[str, str]) -> Iterator[Tuple[str, int]]
    """Yield regular expressions that read small series together, each with the expected number of rows."""
    rows = {name: max(columns.values()) for name, columns in counts.items()}
    for names in group_by_space(rows, space_by_series):
        for batch in batches(names, lambda name: rows[name], PAGE // 2):
            batch_rows = sum(rows[name] for name in batch)
            for regex in regexes(batch):
                yield regex, batch_rows


def _read_tables(client, database, regex, whole, bucket_start):
    # type: (Any, str, str, _Range, Optional[int]) -> Iterator[Table]
    """Yield the tables of a range in time order, halving it until no response is cut off by its limit."""
    pending = [whole]
    while pending:
        start, end, expected_rows = pending.pop()
        lowest = start or 1  # these versions cannot express earlier times
        can_halve = end - lowest > 1 and not client.ignores_time()
        statement = u"select * from {0} {1}".format(regex, within(start, end))
        if can_halve:
            tables = _query_page(client, database, statement, expected_rows)
        else:
            tables = client.query(database, statement)

        if tables is None:
            middle = (lowest + end) // 2
            pending.append(_Range(middle, end, expected_rows // 2))
            pending.append(_Range(start, middle, expected_rows // 2))
            continue
        for table in tables:
            rows = [row for row in table["points"] if is_within(row, start, end)]
            # A query also returns the microsecond before its start. The counts include that of the bucket's start.
            if start != bucket_start:
                rows = [row for row in rows if row[0] >= lowest]
            yield dict(table, points=rows)


def _query_page(client, database, statement, expected_rows):
    # type: (Any, str, str, int) -> Optional[List[Table]]
    """Return the tables of a query, or None if they do not fit into a page or are not expected to."""
    if expected_rows >= PAGE:
        return None
    tables = client.query(database, statement + u" limit {0}".format(PAGE))
    if any(len(table["points"]) >= PAGE for table in tables):
        return None
    return tables


def _add_table(digests, place, table, recent):
    # type: (Any, Tuple[Any, ...], Table, int) -> None
    """Add each column's values to digests. Those from the time recent on are kept apart, as active."""
    for index, column in enumerate(table["columns"]):
        if column in KEYS:
            continue
        # Rows begin with the time and the sequence number, and a point begins with the same two.
        points = [(row[0], u"%d" % row[1], row[index]) for row in table["points"] if row[index] is not None]
        digests.add(place, column, SETTLED, [point for point in points if point[0] < recent])
        digests.add(place, column, ACTIVE, [point for point in points if point[0] >= recent])

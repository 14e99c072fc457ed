# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads every value of an InfluxDB 0.7 or 0.8 server into digests, in responses of bounded size."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..fingerprint.buckets import batches
from ..fingerprint.digests import ACTIVE, RECENT_SECONDS, SETTLED
from .fingerprint_counts import KEYS, SECOND, group_by_space, is_within, regexes, split_at_shards, within

try:
    from typing import Any, Dict, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PAGE = 20000
"""The most rows of one series in one response."""


def read_values(client, digests, content, spans, series_spaces):
    # type: (Any, Any, Dict[str, Any], List[Any], Dict[str, Dict[str, str]]) -> None
    """Add the values of the counted buckets to digests, each with its time and sequence number."""
    recent = content["until"] - RECENT_SECONDS * SECOND
    for bucket in content["buckets"]:
        database = bucket["database"]
        for regex, rows in _queries(bucket["counts"], series_spaces.get(database, {})):
            # One shard at a time: a response has the columns of its shard.
            for start, end in split_at_shards(bucket, spans):
                share = 1 if start is None else (end - start) / (bucket["end"] - (bucket["start"] or 0))
                for table in _tables(client, database, regex, (start, end, int(rows * share)), bucket["start"]):
                    _add(digests, (database, bucket["start"], bucket["end"], table["name"]), table, recent)


def _queries(counts, series_spaces):
    # type: (Dict[str, Dict[str, int]], Dict[str, str]) -> Iterator[Tuple[str, int]]
    """Yield regular expressions that read small series together, each with the expected number of rows."""
    rows = {name: max(columns.values()) for name, columns in counts.items()}
    for names in group_by_space(rows, series_spaces):
        for batch in batches(names, lambda name: rows[name], PAGE // 2):
            for regex in regexes(batch):
                yield regex, sum(rows[name] for name in batch)


def _tables(client, database, regex, whole, first):
    # type: (Any, str, str, Tuple[Optional[int], int, int], Optional[int]) -> Iterator[Dict[str, Any]]
    """Yield the tables of a range (start, end, expected rows), halving it until no response is cut off by its limit.

    A query also returns the microsecond before its start. That is dropped, except at the bucket's start (first), whose counts include it.
    """
    pending = [whole]
    while pending:
        start, end, rows = pending.pop()
        lowest = start or 1  # these versions cannot express earlier times
        divisible = end - lowest > 1 and not client.ignores_time()
        if rows < PAGE or not divisible:
            limit = u" limit {0}".format(PAGE) if divisible else u""
            tables = client.query(database, u"select * from {0} {1}{2}".format(regex, within(start, end), limit))
            if not divisible or all(len(table["points"]) < PAGE for table in tables):
                for table in tables:
                    points = [row for row in table["points"] if is_within(row, start, end)]
                    yield dict(table, points=[row for row in points if start == first or row[0] >= lowest])
                continue
        middle = (lowest + end) // 2
        pending += [(middle, end, rows // 2), (start, middle, rows // 2)]


def _add(digests, place, table, recent):
    # type: (Any, Tuple[Any, ...], Dict[str, Any], int) -> None
    """Rows begin with the time and the sequence number."""
    for index, column in enumerate(table["columns"]):
        if column not in KEYS:
            points = [(row[0], u"%d" % row[1], row[index]) for row in table["points"] if row[index] is not None]
            digests.add(place, column, SETTLED, [point for point in points if point[0] < recent])
            digests.add(place, column, ACTIVE, [point for point in points if point[0] >= recent])

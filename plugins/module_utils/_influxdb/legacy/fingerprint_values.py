# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads every value of an InfluxDB 0.7 or 0.8 server into digests, in responses of bounded size.

The counts of a bucket say which series to read, and how many rows to expect. Small series share a query.
A series without counts in a bucket is not read there.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t
from ..fingerprint.buckets import batches
from ..fingerprint.digests import ACTIVE, RECENT_SECONDS, SETTLED
from .fingerprint_counts import KEYS, SECOND, group_by_space, regexes, split_at_shards
from .pages import PAGE, Range, read_tables

Table = t.Dict[str, t.Any]


def read_values(client, digests, content, spans, series_spaces):
    # type: (t.Any, t.Any, dict[str, t.Any], list[t.Any], dict[str, dict[str, str]]) -> None
    """Add the values of the counted buckets to digests, each with its time and sequence number."""
    recent = content["until"] - RECENT_SECONDS * SECOND
    for bucket in content["buckets"]:
        database = bucket["database"]
        for regex, bucket_rows in _queries(bucket["counts"], series_spaces.get(database, {})):
            # One shard at a time: a response has the columns of its shard.
            for start, end in split_at_shards(bucket, spans):
                whole = Range(start, end, int(bucket_rows * _share_of(bucket, start, end)))
                for table in read_tables(client, database, regex, whole, bucket["start"]):
                    place = (database, bucket["start"], bucket["end"], table["name"])
                    _add_table(digests, place, table, recent)


def _share_of(bucket, start, end):
    # type: (dict[str, t.Any], t.Optional[int], int) -> float
    """Return the fraction of a bucket's rows to expect in a range. One without a start may have them all."""
    if start is None:
        return 1
    bucket_length = bucket["end"] - (bucket["start"] or 0)
    return (end - start) / bucket_length


def _queries(counts, space_by_series):
    # type: (dict[str, dict[str, int]], dict[str, str]) -> t.Iterator[tuple[str, int]]
    """Yield regular expressions that read small series together, each with the expected number of rows."""
    rows = {name: max(columns.values()) for name, columns in counts.items()}
    for names in group_by_space(rows, space_by_series):
        for batch in batches(names, lambda name: rows[name], PAGE // 2):
            batch_rows = sum(rows[name] for name in batch)
            for regex in regexes(batch):
                yield regex, batch_rows


def _add_table(digests, place, table, recent):
    # type: (t.Any, tuple[t.Any, ...], Table, int) -> None
    """Add each column's values to digests. Those from the time recent on are kept apart, as active."""
    for index, column in enumerate(table["columns"]):
        if column in KEYS:
            continue
        # Rows begin with the time and the sequence number, and a point begins with the same two.
        points = [(row[0], u"%d" % row[1], row[index]) for row in table["points"] if row[index] is not None]
        digests.add(place, column, SETTLED, [point for point in points if point[0] < recent])
        digests.add(place, column, ACTIVE, [point for point in points if point[0] >= recent])

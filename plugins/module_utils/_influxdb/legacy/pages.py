# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the rows of InfluxDB 0.7 or 0.8 in pages, because the server builds a whole response in memory.

A time range is halved until no series fills a page, so a limit never cuts values off. Times are in microseconds.
A range that cannot be halved is read without a limit, and so is every range of a server that ignores time conditions.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t

Table = t.Dict[str, t.Any]

PAGE = 20000
"""The most rows of one series in one response."""

Range = collections.namedtuple("Range", ["start", "end", "expected_rows"])
"""start is None for no limit, and end is exclusive."""


def within(start, end):
    # type: (t.Optional[int], int) -> str
    """Return the condition for the times before end, from the microsecond before start on."""
    # The server supports only > and <, and treats both as inclusive.
    lower = u"" if start is None else u"time > {0}u and ".format(start - 1)
    return u"where {0}time < {1}u".format(lower, end - 1)


def is_within(row, start, end):
    # type: (list[t.Any], t.Optional[int], int) -> bool
    """Return whether a row meets the condition of within()."""
    moment = row[0]
    return (start is None or moment >= start - 1) and moment < end


def read_tables(client, database, regex, whole, bucket_start):
    # type: (t.Any, str, str, Range, t.Optional[int]) -> t.Iterator[Table]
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
            pending.append(Range(middle, end, expected_rows // 2))
            pending.append(Range(start, middle, expected_rows // 2))
            continue
        for table in tables:
            rows = [row for row in table["points"] if is_within(row, start, end)]
            # A query also returns the microsecond before its start. The counts include that of the bucket's start.
            if start != bucket_start:
                rows = [row for row in rows if row[0] >= lowest]
            yield dict(table, points=rows)


def _query_page(client, database, statement, expected_rows):
    # type: (t.Any, str, str, int) -> t.Optional[list[Table]]
    """Return the tables of a query, or None if they do not fit into a page or are not expected to."""
    if expected_rows >= PAGE:
        return None
    tables = client.query(database, statement + u" limit {0}".format(PAGE))
    if any(len(table["points"]) >= PAGE for table in tables):
        return None
    return tables

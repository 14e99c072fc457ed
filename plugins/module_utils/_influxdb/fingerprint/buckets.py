# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The buckets of a fingerprint, which are the time ranges of shard groups, and their queries."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools

from ... import _annotations as t  # noqa: F401
from ..api.query import literal, quote
from ..api.selection import Selection, within_limits
from ..api.timestamps import BILLION, parse_time

QUERY_LENGTH = 3000
"""Length after which no statement is added to a query. It is sent in the URL, which proxies may truncate."""

FIRST_TIME = -(2**63)
"""The server's minimum time. Its shard group (September 1677) is not counted, because results vary between queries and
restarts (observed).
"""

BUCKET = ("database", "policy", "start", "end")
"""The keys that identify a bucket: the time range of a shard group."""


def bucket_key(bucket):
    # type: (dict[str, t.Any]) -> tuple[str, ...]
    return tuple(bucket[key] for key in BUCKET)


def expired(bucket, now):
    # type: (dict[str, t.Any], float) -> bool
    """Return whether retention may have removed a bucket. now: seconds since 1970."""
    return bucket["expiry"] is not None and parse_time(bucket["expiry"]) <= now * BILLION


def describe(place, field):
    # type: (tuple[str, ...], str) -> str
    """Describe a field for a message. place: a bucket's key and a measurement."""
    database, policy, start, end, measurement = place
    template = u'Database "{0}", policy "{1}", measurement "{2}", field "{3}", from {4} to {5}'
    return template.format(database, policy, measurement, field, start, end)


def selection_of(bucket, measurement, end, earliest=FIRST_TIME):
    # type: (dict[str, t.Any], str, int, int) -> Selection
    """Select a measurement in the part of a bucket from earliest until before end, in the syntax of every version."""
    selected_start = max(earliest, parse_time(bucket["start"]))
    selected_end = min(end, parse_time(bucket["end"]))
    return Selection.of(bucket_key(bucket), measurement, selected_start, selected_end, is_current=False)


def tag_condition(tags):
    # type: (dict[str, str]) -> str
    """Return the continuation of a WHERE clause that selects the series with these tags."""
    return u"".join(u" AND {0} = {1}".format(quote(tag), literal(tags[tag])) for tag in sorted(tags))


def first_rows(client, parts, limits):
    # type: (t.Any, list[Selection], str) -> t.Iterator[dict[str, t.Any]]
    """Iterate over the first rows of each series. limits: the LIMIT and SLIMIT clauses."""

    def query(part):
        # type: (Selection) -> list[dict[str, t.Any]]
        return client.query(part.select(u"*") + u" GROUP BY * " + limits, part.database)

    results = (rows for part in parts for rows in within_limits(client, part, query))
    return itertools.chain.from_iterable(results)


def batches(items, size, enough):
    # type: (t.Iterable[t.Any], t.Callable[[t.Any], int], int) -> t.Iterator[list[t.Any]]
    """Group items, ending each group as soon as the sum of their sizes exceeds enough."""
    batch = []
    total = 0
    for item in items:
        batch.append(item)
        total += size(item)
        if total > enough:
            yield batch
            batch = []
            total = 0
    if batch:
        yield batch

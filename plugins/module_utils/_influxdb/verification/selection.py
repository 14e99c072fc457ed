# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects one measurement in one shard group, in as many queries as the server's limits require."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metadata import version_tuple
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.query import (
    halves,
    literal,
    quote,
    read_in_parts,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.timestamps import BILLION, parse_time

try:
    from typing import Any, Callable, Dict, Iterable, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

QUERY_LENGTH = 3000
"""Length after which no statement is added to a query. It is sent in the URL, which proxies may truncate."""

FIRST_TIME = -(2**63)
"""The server's minimum time. Its shard group (September 1677) is not counted, because results vary between queries and restarts
(observed).
"""
LAST_TIME = 2**63 - 2

BUCKET = ("database", "policy", "start", "end")
"""The keys that identify a bucket: the time range of a shard group."""

SHORTEST = 10**6
"""Nanoseconds of a single series below which a query is not split further."""


def bucket_key(bucket):
    # type: (Dict[str, Any]) -> Tuple[str, ...]
    return tuple(bucket[key] for key in BUCKET)


def expired(bucket, now):
    # type: (Dict[str, Any], float) -> bool
    """Return whether retention may have removed a bucket. now: seconds since 1970."""
    return bucket["expiry"] is not None and parse_time(bucket["expiry"]) <= now * BILLION


def describe(place, field):
    # type: (Tuple[str, ...], str) -> str
    """Describe a field for a message. place: a bucket's key and a measurement."""
    return u'Database "{0}", policy "{1}", measurement "{4}", field "{field}", from {2} to {3}'.format(*place, field=field)


class Selection(collections.namedtuple("Selection", ["database", "policy", "measurement", "start", "end", "series"])):
    """start and end: nanoseconds. series: one condition for each selected series, empty for all."""

    @classmethod
    def of(cls, bucket, measurement, ends, earliest=FIRST_TIME):
        # type: (Dict[str, Any], str, int, int) -> Selection
        start, end = max(earliest, parse_time(bucket["start"])), min(ends, parse_time(bucket["end"]))
        return cls(bucket["database"], bucket["policy"], measurement, start, end, ())

    @property
    def source(self):
        # type: () -> str
        return quote(*self[:3])

    def condition(self, keyword=u"AND"):
        # type: (str) -> str
        return u" {0} ({1})".format(keyword, u" OR ".join(self.series)) if self.series else u""

    def select(self, what):
        # type: (str) -> str
        """0.13 accepts no date before 1970 or after 2050, but every version accepts microseconds."""
        text = u"SELECT {0} FROM {1} WHERE time >= {2}u AND time < {3}u{4}"
        return text.format(what, self.source, self.start // 1000, self.end // 1000, self.condition())


def tag_condition(tags):
    # type: (Dict[str, str]) -> str
    """Return the continuation of a WHERE clause that selects the series with these tags."""
    return u"".join(u" AND {0} = {1}".format(quote(tag), literal(tags[tag])) for tag in sorted(tags))


def within_limits(client, selection, read):
    # type: (Any, Selection, Callable[[Selection], Any]) -> Iterator[Any]
    """Yield read(part) for disjoint parts that cover the selection, each series in order of time.

    A part that exceeds a limit is split by series, and a single series by time. SLIMIT does not help: the server checks
    max-select-series first.
    """

    def split(part, failure):
        # type: (Selection, Any) -> List[Selection]
        if failure.is_limit and not failure.is_busy:
            smaller = (_by_series(client, part) if part is selection else []) or _halves(part)
            if smaller:
                return smaller
        raise failure

    return read_in_parts([selection], read, split)


def first_rows(client, selection, limits):
    # type: (Any, Selection, str) -> Iterator[Dict[str, Any]]
    """Yield the first rows of each series. limits: the LIMIT and SLIMIT clauses."""
    results = within_limits(client, selection, lambda part: client.query(part.select(u"*") + u" GROUP BY * " + limits, part.database))
    return (row for rows in results for row in rows)


def _halves(part):
    # type: (Selection) -> List[Selection]
    if len(part.series) > 1:
        return [part._replace(series=half) for half in halves(part.series)]
    middle = (part.start + part.end) // 2000 * 1000
    return [part._replace(end=middle), part._replace(start=middle)] if part.end - part.start > SHORTEST else []


def _by_series(client, selection):
    # type: (Any, Selection) -> List[Selection]
    """Each condition names every tag of the measurement, so that it matches no series with further tags."""
    keys = sorted({row["key"] for row in client.stream(u"SHOW SERIES FROM " + selection.source, selection.database)})
    names = sorted({name for key in keys for name in tags_of(key)})
    # Without the cast, a field of the same name takes precedence.
    term = u"{0}::tag = {1}" if version_tuple(client.ping()["version"]) >= [1] else u"{0} = {1}"
    conditions = (
        u"({0})".format(u" AND ".join(term.format(quote(name), literal(tags.get(name, u""))) for name in names))
        for tags in (tags_of(key) for key in keys if names)
    )
    return [selection._replace(series=batch) for batch in batches(conditions, len, QUERY_LENGTH)]


def tags_of(key):
    # type: (str) -> Dict[str, str]
    """Parse the tags of a series key."""
    pairs = (re.split(r"(?<!\\)=", pair, maxsplit=1) for pair in re.split(r"(?<!\\),", key)[1:])
    return {_unescape(pair[0]): _unescape(pair[-1]) for pair in pairs}


def _unescape(text):
    # type: (str) -> str
    return re.sub(r"\\([, =])", r"\1", text)


def batches(items, size, enough):
    # type: (Iterable[Any], Callable[[Any], int], int) -> Iterator[List[Any]]
    """Group items, ending each group as soon as its size exceeds enough."""
    batch, total = [], 0
    for item in items:
        batch.append(item)
        total += size(item)
        if total > enough:
            yield batch
            batch, total = [], 0
    if batch:
        yield batch

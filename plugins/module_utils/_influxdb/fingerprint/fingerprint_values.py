# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Streams every value of the counted shard groups, with its time and tags, into digests.

Each value gets a kind (see digests.py) from the baseline alone, so that both readings agree on it. Recent values are
ACTIVE, or REWRITTEN in a measurement that a continuous query resamples; there, recent reaches back by the query's
periods too. Older values are SETTLED, or ACTIVE if their shard group expires within a day.

A value counts once, even if the server returns it twice. Values that the server counts but does not return have no
digest; unread_values() lists them.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import functools
import json
import re

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._version_rules.influxdb import PADS_FIELDS, RESTART_HIDES_NAMES, UNPADDED_FIELDS
from ..api.durations import SECONDS
from ..api.metadata import version_tuple
from ..api.query import quote
from ..api.selection import Selection  # noqa: F401 (read by type comments)
from ..api.splitter import Splitter  # noqa: F401 (read by type comments)
from ..api.timestamps import BILLION, DAY, parse_time
from .buckets import bucket_key, describe, selection_of
from .comparison import unread
from .contents import Contents  # noqa: F401 (read by type comments)
from .digests import ACTIVE, RECENT_SECONDS, REWRITTEN, SETTLED, Digests  # noqa: F401 (read by type comments)

NAME = r'("(?:[^"\\]|\\.)*"|[^\s."]*)'
RESAMPLING = re.compile(r" RESAMPLE (.*?) BEGIN .*? INTO (?:{0}\.)??(?:{0}\.)?{0} FROM .*time\((\w+)".format(NAME))
"""Its groups: the RESAMPLE clause; the database, policy and measurement after INTO; the interval of GROUP BY."""
MISREAD_NAME = re.compile(r"[ ,]|\\$")
"""A measurement with a space or a comma, or one that the server has cut off at its comma."""

Resampling = collections.namedtuple("Resampling", ["database", "policy", "measurement", "reach"])
"""Where a continuous query with RESAMPLE writes, and how many nanoseconds back."""
ANY = u""
"""In a Resampling, the policy that the query does not name, or the measurement :MEASUREMENT."""

Kinds = collections.namedtuple("Kinds", ["older", "boundary", "recent"])
"""The kind of the values before a timestamp, that timestamp, and the kind of the values from it on."""


def read_values(client, digests, buckets, baseline, contents, end):
    # type: (t.Any, Digests, list[dict[str, t.Any]], dict[str, t.Any], Contents, int) -> None
    """Add the buckets' values before end to digests. baseline: has until and metadata."""
    until = parse_time(baseline["until"])
    resamplings = list(_resamplings(baseline["metadata"]))
    version = version_tuple(client.ping()["version"])
    needs_query_per_field = PADS_FIELDS.applies_to(version) and not UNPADDED_FIELDS.applies_to(version)
    for bucket in buckets:
        for measurement, by_field in sorted(bucket["counts"].items()):
            selection = selection_of(bucket, measurement, end, contents.earliest)
            kinds = _kinds(bucket, measurement, until, resamplings)
            reader = _MeasurementReader(client, contents.splitter, digests, bucket_key(bucket) + (measurement,), kinds)
            if needs_query_per_field:
                for field in sorted(by_field):
                    reader.read(quote(field), selection)
            else:
                reader.read(u"*", selection)


def _kinds(bucket, measurement, until, resamplings):
    # type: (dict[str, t.Any], str, int, list[Resampling]) -> Kinds
    expires_soon = bucket["expiry"] is not None and parse_time(bucket["expiry"]) < until + DAY
    older = ACTIVE if expires_soon else SETTLED
    recent_since = until - RECENT_SECONDS * BILLION
    reaches = [resampling.reach for resampling in resamplings if _writes_to(resampling, bucket, measurement)]
    if reaches:
        return Kinds(older, recent_since - max(reaches), REWRITTEN)
    return Kinds(older, recent_since, ACTIVE)


def _writes_to(resampling, bucket, measurement):
    # type: (Resampling, dict[str, t.Any], str) -> bool
    return (
        resampling.database in (ANY, bucket["database"])
        and resampling.policy in (ANY, bucket["policy"])
        and resampling.measurement in (ANY, measurement)
    )


def _resamplings(metadata):
    # type: (dict[str, t.Any]) -> t.Iterator[Resampling]
    for database in metadata["databases"]:
        for query in database["continuous_queries"]:
            match = RESAMPLING.search(query["query"])
            if not match:
                continue
            clause, into_database, into_policy, into_measurement, interval = match.groups()
            measurement = _unquoted(into_measurement)
            if measurement == u":MEASUREMENT":
                measurement = ANY
            periods = re.findall(r"(\d+)([smhdw])(?!s)", u" ".join([clause, interval]))
            seconds = sum(int(number) * SECONDS[unit] for number, unit in periods)
            database_name = _unquoted(into_database) or database["name"]
            yield Resampling(database_name, _unquoted(into_policy), measurement, seconds * BILLION)


def _unquoted(name):
    # type: (t.Optional[str]) -> str
    """Return an identifier without its quotation marks and escapes; empty if the query omits it."""
    if not name:
        return u""
    return re.sub(r'\\(.)|"', lambda match: match.group(1) or u"", name)


class _MeasurementReader(object):
    """Reads one measurement in one bucket into digests."""

    def __init__(self, client, splitter, digests, place, kinds):
        # type: (t.Any, Splitter, Digests, tuple[str, ...], Kinds) -> None
        self._client = client
        self._splitter = splitter
        self._digests = digests
        self._place = place
        self._kinds = kinds
        self._latest_by_series = {}  # type: dict[str, int]

    def read(self, columns, selection):
        # type: (str, Selection) -> None
        """Read what a SELECT of these columns returns."""
        self._latest_by_series = {}
        try:
            for _result in self._splitter.read(selection, functools.partial(self._read_part, columns)):
                pass  # iterating sends the queries
        except FleetError as error:
            # 0.10 refuses a measurement with a tag and a field of the same name; unread_values() reports it.
            if "can not use field in GROUP BY clause" not in str(error):
                raise

    def _read_part(self, columns, part):
        # type: (str, Selection) -> None
        for table in self._client.tables(part.select(columns) + u" GROUP BY *", part.database):
            tags = table.get("tags") or {}
            # A tag that only other series have is empty.
            series = json.dumps(sorted((tag, value) for tag, value in tags.items() if value))
            older, recent = self._new_rows(series, table["values"])
            for kind, rows in ((self._kinds.older, older), (self._kinds.recent, recent)):
                if not rows:
                    continue
                # The first column has the times.
                for index, field in enumerate(table["columns"][1:], 1):
                    points = [(row[0], series, row[index]) for row in rows if row[index] is not None]
                    self._digests.add(self._place, field, kind, points)

    def _new_rows(self, series, rows):
        # type: (str, list[list[t.Any]]) -> tuple[list[list[t.Any]], list[list[t.Any]]]
        """Return the rows that were not read before, as the older and the recent ones."""
        boundary = self._kinds.boundary
        older = []
        recent = []
        for row in rows:
            time = row[0]
            # A query is retried after a limit, and 0.12 and 0.13 may return a series twice.
            if series in self._latest_by_series and time <= self._latest_by_series[series]:
                continue
            self._latest_by_series[series] = time
            if time < boundary:
                older.append(row)
            else:
                recent.append(row)
        return older, recent


def unread_values(digests, buckets):
    # type: (Digests, list[dict[str, t.Any]]) -> list[str]
    """List the fields of which fewer values were read than counted."""
    sentences = []
    for bucket in buckets:
        for measurement, by_field in sorted(bucket["counts"].items()):
            place = bucket_key(bucket) + (measurement,)
            for field, counted in sorted(by_field.items()):
                sentences.extend(unread(describe(place, field), digests.count(place, field), counted))
    return sentences


def unreadable_measurements(client, buckets):
    # type: (t.Any, list[dict[str, t.Any]]) -> list[str]
    """List the measurements that versions before 0.13 name, but return nothing of after a restart."""
    if not RESTART_HIDES_NAMES.applies_to(version_tuple(client.ping()["version"])):
        return []
    counted_by_database = {}  # type: dict[str, set[str]]
    for bucket in buckets:
        counted_by_database.setdefault(bucket["database"], set()).update(bucket["counts"])

    template = u'Database "{0}", measurement "{1}": this version cannot read a name with a space or a comma'
    sentences = []
    for database, counted in sorted(counted_by_database.items()):
        for row in client.query(u"SHOW MEASUREMENTS", database):
            name = row["name"]
            if not MISREAD_NAME.search(name):
                continue
            if name not in counted and name.replace("\\ ", " ") not in counted:
                sentences.append(template.format(database, name))
    return sentences

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Streams every value of the counted shard groups, with its time and tags, into digests."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools
import json
import re

from ..._errors import FleetError
from ..api.metadata import NAMES_KEPT_SINCE, version_tuple
from ..api.query import quote
from ..api.selection import within_limits
from ..api.timestamps import BILLION, DAY, parse_time
from .buckets import bucket_key, describe, selection_of
from .comparison import unread
from .digests import ACTIVE, RECENT_SECONDS, REWRITTEN, SETTLED

try:
    from typing import Any, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

NAME = r'("(?:[^"\\]|\\.)*"|[^\s."]*)'
RESAMPLING = re.compile(r" RESAMPLE (.*?) BEGIN .*? INTO (?:{0}\.)??(?:{0}\.)?{0} FROM .*time\((\w+)".format(NAME))
SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86400, "w": 604800}


def read_values(client, digests, buckets, baseline, span):
    # type: (Any, Any, List[Dict[str, Any]], Dict[str, Any], Tuple[int, int]) -> None
    """Add the values of the buckets within span to digests. baseline: its until and metadata decide the kind of each value."""
    until, targets = parse_time(baseline["until"]), list(resampled(baseline["metadata"]))
    recent = until - RECENT_SECONDS * BILLION
    # In a row of several fields, 0.11 returns zeros after a field's last value. 1.3 is the first version known not to.
    by_field = [0, 11] <= version_tuple(client.ping()["version"]) < [1, 3]
    for bucket in buckets:
        expiring = bucket["expiry"] is not None and parse_time(bucket["expiry"]) < until + DAY
        for name in sorted(bucket["counts"]):
            selection = selection_of(bucket, name, span[1], span[0])
            windows = [
                window for target, window in targets if all(one in (u"", mine) for one, mine in zip(target, selection))
            ]
            kinds = (ACTIVE if expiring else SETTLED, REWRITTEN if windows else ACTIVE)
            reader = _Reader(client, digests, bucket_key(bucket) + (name,), recent - max(windows + [0]), kinds)
            for columns in [quote(field) for field in sorted(bucket["counts"][name])] if by_field else [u"*"]:
                reader.read(columns, selection)


def unread_values(digests, buckets):
    # type: (Any, List[Dict[str, Any]]) -> List[str]
    """List the fields of which fewer values were read than counted."""
    found = []
    for bucket in buckets:
        for name, fields in sorted(bucket["counts"].items()):
            place = bucket_key(bucket) + (name,)
            for field in sorted(fields):
                found.extend(unread(describe(place, field), digests.count(place, field), fields[field]))
    return found


def resampled(metadata):
    # type: (Dict[str, Any]) -> Iterator[Tuple[Tuple[str, str, str], int]]
    """Yield the target (database, policy, measurement; empty for any) of each RESAMPLE query, and how many nanoseconds back it writes."""
    for database in metadata["databases"]:
        for query in database["continuous_queries"]:
            match = RESAMPLING.search(query["query"])
            if match:
                into, policy, name = (
                    re.sub(r'\\(.)|"', lambda one: one.group(1) or u"", part or u"") for part in match.group(2, 3, 4)
                )
                durations = re.findall(r"(\d+)([smhdw])(?!s)", u" ".join(match.group(1, 5)))
                seconds = sum(int(number) * SECONDS[unit] for number, unit in durations)
                yield (into or database["name"], policy, u"" if name == u":MEASUREMENT" else name), seconds * BILLION


class _Reader(object):
    """Reads one measurement in one bucket. kinds: of the values before the boundary, and of those from it on."""

    def __init__(self, client, digests, place, boundary, kinds):
        # type: (Any, Any, Tuple[str, ...], int, Tuple[str, str]) -> None
        self._client, self._digests, self._place, self._boundary, self._kinds = client, digests, place, boundary, kinds
        self._latest = {}  # type: Dict[str, int]

    def read(self, columns, selection):
        # type: (str, Any) -> None
        self._latest = {}
        try:
            list(within_limits(self._client, selection, functools.partial(self._read_part, columns)))
        except FleetError as error:
            # 0.10 refuses a measurement with a tag and a field of the same name; unread_values() reports it.
            if "can not use field in GROUP BY clause" not in str(error):
                raise

    def _read_part(self, columns, part):
        # type: (str, Any) -> None
        for table in self._client.tables(part.select(columns) + u" GROUP BY *", part.database):
            # A tag that only other series have is empty.
            series = json.dumps(sorted((tag, value) for tag, value in (table.get("tags") or {}).items() if value))
            for kind, rows in zip(self._kinds, self._new_rows(series, table["values"])):
                for index, field in enumerate(table["columns"][1:] if rows else (), 1):
                    self._digests.add(
                        self._place,
                        field,
                        kind,
                        [(row[0], series, row[index]) for row in rows if row[index] is not None],
                    )

    def _new_rows(self, series, rows):
        # type: (str, List[List[Any]]) -> Tuple[List[Any], List[Any]]
        """Split rows at the boundary, and drop repeats: a query is retried after a limit, and 0.12 and 0.13 may return a series twice."""
        found = ([], [])  # type: Tuple[List[Any], List[Any]]
        for row in rows:
            if series not in self._latest or row[0] > self._latest[series]:
                self._latest[series] = row[0]
                found[row[0] >= self._boundary].append(row)
        return found


def unreadable_measurements(client, buckets):
    # type: (Any, List[Dict[str, Any]]) -> List[str]
    """List the measurements that versions before 0.13 name, but return nothing of after a restart."""
    if tuple(version_tuple(client.ping()["version"])) >= NAMES_KEPT_SINCE:
        return []
    counted = {(bucket["database"], name) for bucket in buckets for name in bucket["counts"]}
    return [
        u'Database "{0}", measurement "{1}": this version cannot read a name with a space or a comma'.format(
            database, row["name"]
        )
        for database in sorted({bucket["database"] for bucket in buckets})
        for row in client.query(u"SHOW MEASUREMENTS", database)
        if re.search(r"[ ,]|\\$", row["name"])
        and not {(database, row["name"]), (database, row["name"].replace("\\ ", " "))} & counted
    ]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts the values of each field in each shard group. Writers can only add values, so a lower count is a loss."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ..._text import plural
from ..api.metadata import INTERNAL, version_tuple
from ..api.query import QueryFailed, quote
from ..api.selection import Selection, within_limits
from ..api.timestamps import format_time, parse_time
from .buckets import (
    BUCKET,
    FIRST_TIME,
    LAST_TIME,
    QUERY_LENGTH,
    batches,
    bucket_key,
    describe,
    expired,
    first_rows,
    selection_of,
    tag_condition,
)
from .comparison import alternating

try:
    from typing import Any, Dict, Iterable, Iterator, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def shard_groups(shards, ends):
    # type: (List[Dict[str, Any]], int) -> List[Dict[str, Any]]
    """Return the distinct time ranges of the shards, in time order."""
    groups = {}
    for shard in shards:
        if shard["database"] != INTERNAL and _in_range(shard) and parse_time(shard["start"]) < ends:
            group = {key: shard[key] for key in BUCKET + ("expiry",)}
            groups[bucket_key(group)] = group
    return sorted(groups.values(), key=lambda group: (parse_time(group["start"]), group["database"], group["policy"]))


def _in_range(shard):
    # type: (Dict[str, Any]) -> bool
    """The start of the earliest possible shard group overflows to 2262 at a restart."""
    return FIRST_TIME <= parse_time(shard["start"]) < parse_time(shard["end"])


def take_counts(client, contents, shards, ends, budget):
    # type: (Any, Contents, List[Dict[str, Any]], int, Optional[int]) -> Tuple[List[Dict[str, Any]], List[str]]
    """Return the counted buckets, and what was left out. budget: the most counts to record, None for no limit."""
    groups = shard_groups(shards, ends)
    skipped = sorted(set(_unreadable(contents, shards, groups)))
    visible = [group for group in alternating(groups) if not contents.hidden(group["database"])]
    buckets = []  # type: List[Dict[str, Any]]
    for group in visible:
        counts = count_bucket(client, contents, group, ends)
        if budget is not None:
            budget -= sum(len(fields) for fields in counts.values())
            if budget < 0:
                skipped.append(
                    u"{0} of {1}: row_budget is used up".format(
                        len(visible) - len(buckets), plural(len(groups), "shard group")
                    )
                )
                break
        buckets.append(dict(group, counts=counts))
    return buckets, skipped


def _unreadable(contents, shards, groups):
    # type: (Contents, List[Dict[str, Any]], List[Dict[str, Any]]) -> Iterator[str]
    for shard in shards:
        if not _in_range(shard):
            yield u'Database "{database}", policy "{policy}": queries are unreliable in the shard group of September 1677'.format(
                **shard
            )
    for group in groups:
        if contents.hidden(group["database"]):
            yield u'Database "{database}": this version lists none of its fields'.format(**group)
        elif parse_time(group["start"]) < contents.earliest:
            yield u'Database "{database}", policy "{policy}": this version cannot query times before 1970'.format(
                **group
            )


class Contents(object):
    """A cache of each database's measurements and the fields to count.

    count(*) needs 1.0 (influxdata/influxdb#5750). It runs per measurement, because a single query would return a column for every field
    of every measurement. Older versions need the field names, and list them for the whole database; later ones list only the default
    policy's (observed). If that policy has no shard group, 0.11 to 0.13 list nothing.

    earliest: the first time that the server can count. 0.10 returns nothing for a range that starts before it (observed).

    may_lack: whether counts may be incomplete. An InfluxDB Cluster data node sometimes omits fields if a peer has no point in the range
    (observed with 1.8.11-c1.2.0; query.Iterators.coerce).
    """

    def __init__(self, client):
        # type: (Any) -> None
        self._client = client
        self._known = {}  # type: Dict[str, Dict[str, Optional[List[str]]]]
        named = client.ping()["version"]
        version = version_tuple(named)
        self._by_field = version < [1, 0, 0]
        self._hides = [0, 11, 0] <= version < [1, 0, 0]
        self._repeats = [0, 12, 0] <= version < [1, 0, 0]
        self._repeated = {}  # type: Dict[Tuple[str, str], List[Tuple[str, str, int]]]
        self.earliest = 0 if version < [0, 11, 0] else FIRST_TIME
        self.may_lack = "-c" in named

    def of(self, database):
        # type: (str) -> Dict[str, Optional[List[str]]]
        """Return {measurement: fields}. None stands for all fields."""
        if database not in self._known:
            self._known[database] = (self._fields if self._by_field else self._measurements)(database)
        return self._known[database]

    def hidden(self, database):
        # type: (str) -> bool
        """Return whether the database may have fields that the server does not list."""
        return self._hides and not self.of(database)

    def repeated(self, database, policy):
        # type: (str, str) -> List[Tuple[str, str, int]]
        """Return measurement, WHERE condition and multiplicity of each series that the server counts more than once.

        If several shards create a series concurrently, as at startup, 0.12 and 0.13 may index it once per shard (observed; fixed in
        1.0). Two first rows with the same time reveal this, because a series has one value per time.
        """
        place = (database, policy)
        if place not in self._repeated:
            self._repeated[place] = list(self._find_repeated(database, policy, quote(*place))) if self._repeats else []
        return self._repeated[place]

    def _find_repeated(self, database, policy, source):
        # type: (str, str, str) -> Iterator[Tuple[str, str, int]]
        last = None
        for row in self._first_rows(database, policy, source):
            this = (row["_name"], row["_tags"], row["time"])
            if this == last:
                series = tag_condition(row["_tags"] or {})
                text = u"SELECT * FROM {0}.{1} WHERE time = {2}{3}".format(
                    source, quote(row["_name"]), parse_time(row["time"]), series
                )
                yield row["_name"], series, len(self._client.query(text, database=database))
            last = this

    def _first_rows(self, database, policy, source):
        # type: (str, str, str) -> Iterable[Dict[str, Any]]
        try:
            return self._client.query(u"SELECT * FROM {0}./.*/ GROUP BY * LIMIT 2".format(source), database)
        except QueryFailed as failure:
            if not failure.is_limit:
                raise
            selections = [
                Selection.of((database, policy), name, 0, LAST_TIME, is_current=False) for name in self.of(database)
            ]
            return (row for one in selections for row in first_rows(self._client, one, u"LIMIT 2"))

    def _measurements(self, database):
        # type: (str) -> Dict[str, Optional[List[str]]]
        return {row["name"]: None for row in self._client.stream(u"SHOW MEASUREMENTS", database=database)}

    def _fields(self, database):
        # type: (str) -> Dict[str, Optional[List[str]]]
        found = {}  # type: Dict[str, Any]
        for row in self._client.stream(u"SHOW FIELD KEYS", database=database):
            found.setdefault(row["_name"], set()).add(row["fieldKey"])
        return {measurement: sorted(found[measurement]) for measurement in found}


def count_bucket(client, contents, bucket, ends):
    # type: (Any, Contents, Dict[str, Any], int) -> Dict[str, Dict[str, int]]
    """Return {measurement: {field: number of values}} of one bucket, without zeros."""
    counts = {}  # type: Dict[str, Dict[str, int]]
    fields = contents.of(bucket["database"])
    whole = selection_of(bucket, u"", ends, contents.earliest)
    statements = [(name, _statement(whole._replace(measurement=name), fields[name])) for name in sorted(fields)]
    for batch in batches(statements, lambda pair: len(pair[1]), QUERY_LENGTH):
        try:
            rows = client.query(u"; ".join(text for _name, text in batch), bucket["database"])
            found = [(row["_name"], _numbers(fields[row["_name"]], row)) for row in rows]
        except QueryFailed as failure:
            if not failure.is_limit:
                raise
            found = [(name, _count(client, whole._replace(measurement=name), fields[name])) for name, _text in batch]
        counts.update(pair for pair in found if pair[1])
    for name, series, times in contents.repeated(bucket["database"], bucket["policy"]):
        if name in counts:
            counted = sorted(counts[name])
            for row in client.query(_statement(whole._replace(measurement=name), counted) + series, bucket["database"]):
                for field, number in _numbers(counted, row).items():
                    counts[name][field] -= number // times * (times - 1)
    return counts


def recount_bucket(client, contents, bucket, ends):
    # type: (Any, Contents, Dict[str, Any], int) -> Dict[str, Dict[str, int]]
    """Recount a baseline's bucket. If a cluster reports less, query whole rows, which is slower but complete."""
    counts = count_bucket(client, contents, bucket, ends)
    for name, before in bucket["counts"].items():
        if contents.may_lack and any(counts.get(name, {}).get(field, 0) < before[field] for field in before):
            numbers = _count(client, selection_of(bucket, name, ends), None, whole_rows=True)
            if numbers:
                counts[name] = numbers
    return counts


def _count(client, selection, fields, whole_rows=False):
    # type: (Any, Selection, Optional[List[str]], bool) -> Dict[str, int]
    total = collections.Counter()  # type: Any
    for rows in within_limits(
        client, selection, lambda part: client.query(_statement(part, fields, whole_rows), part.database)
    ):
        for row in rows:
            total.update(_numbers(fields, row))
    return dict(total)


def _statement(part, fields, whole_rows=False):
    # type: (Selection, Optional[List[str]], bool) -> str
    if fields is not None:
        return part.select(
            u", ".join(u"count({0}) AS n{1}".format(quote(field), index) for index, field in enumerate(fields))
        )
    times = u"time >= '{0}' AND time < '{1}'".format(format_time(part.start), format_time(part.end))
    if whole_rows:
        return u"SELECT count(*) FROM (SELECT * FROM {0}{1}) WHERE {2}".format(
            part.source, part.condition(u"WHERE"), times
        )
    return u"SELECT count(*) FROM {0} WHERE {1}{2}".format(part.source, times, part.condition())


def _numbers(fields, row):
    # type: (Optional[List[str]], Dict[str, Any]) -> Dict[str, int]
    """Values by field. The columns are count_FIELD of count(*), or n0, n1, ... A field without values is null, 0 or missing."""
    if fields is None:
        columns = [(name, name[len("count_") :]) for name in row if name.startswith("count_")]
    else:
        columns = [("n{0}".format(index), field) for index, field in enumerate(fields)]
    return {field: row[column] for column, field in columns if row.get(column)}


def compare_counts(comparison, before, after, now, blanks_hidden):
    # type: (Any, Dict[str, Any], Dict[str, Any], float, bool) -> Set[Tuple[str, ...]]
    """Compare the buckets of two fingerprints, and return the places whose digests are comparable.

    blanks_hidden: after a restart, the server returns nothing of a measurement with a space in its name.
    """
    comparable, skipped = set(), set()
    for bucket, again in zip(before["buckets"], after["buckets"]):
        present = again["counts"]
        for name, fields in sorted(bucket["counts"].items()):
            place, names = bucket_key(bucket) + (name,), _names_of(name, present)
            what = u'Database "{0}", measurement "{1}"'.format(bucket["database"], name)
            if expired(bucket, now):
                comparison.expired_values += sum(fields.values())
            elif (
                blanks_hidden
                and u" " in name
                and any(present.get(name, {}).get(field, 0) < fields[field] for field in fields)
            ):
                skipped.add(what + u": this version cannot read a name with a space after a restart")
            else:
                for field in sorted(fields):
                    comparison.counts(
                        describe(place, field), fields[field], sum(present[one].get(field, 0) for one in names)
                    )
                if name in present:
                    comparable.add(place)
                elif names and "digests" in before:
                    skipped.add(
                        what + u": compared by count only, because versions before 0.13 misread a name with a comma"
                    )
    comparison.skipped.extend(sorted(skipped))
    return comparable


def _names_of(measurement, present):
    # type: (str, Iterable[str]) -> List[str]
    """Return a measurement's names in a fingerprint from a version that parses names differently.

    After a restart, versions before 0.13 report both "a,b" and "a,c" as "a\\" (influxdata/influxdb#6496).
    """
    if measurement in present:
        return [measurement]
    return [name for name in present if measurement == _misread(name) or name == _misread(measurement)]


def _misread(name):
    # type: (str) -> str
    return name.partition(u",")[0] + u"\\" if u"," in name else name

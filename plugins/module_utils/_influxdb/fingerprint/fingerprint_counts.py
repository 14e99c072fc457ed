# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts the values of each field in each shard group, and compares two such counts.

Writers can only add values, so a lower count is a loss, unless retention may have removed the shard group. A shard
group that the server's version cannot query, or that exceeds the budget, is listed as skipped.

Counts cannot show that a value was changed, and new values in the same shard group can hide lost ones. The digests of
fingerprint_values.py cover that. A client's delete looks like a loss.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import functools

from ... import _annotations as t  # noqa: F401
from ..._evidence import Remark
from ..._text import plural
from ..api.metadata import INTERNAL
from ..api.query import QueryFailed, quote
from ..api.selection import Selection  # noqa: F401 (read by type comments)
from ..api.timestamps import format_time, parse_time
from .buckets import BUCKET, FIRST_TIME, QUERY_LENGTH, batches, bucket_key, describe, expired, selection_of
from .comparison import Comparison, alternating  # noqa: F401 (read by type comments)
from .contents import Contents, RepeatedSeries  # noqa: F401 (read by type comments)

COUNT_PREFIX = "count_"
"""count(*) names each column after its field, with this in front."""


def shard_groups(shards, end):
    # type: (list[dict[str, t.Any]], int) -> list[dict[str, t.Any]]
    """Return the distinct time ranges of the user databases' shards that begin before end, in time order."""
    groups = {}
    for shard in shards:
        if shard["database"] == INTERNAL or _is_earliest_possible(shard):
            continue
        if parse_time(shard["start"]) < end:
            group = {key: shard[key] for key in BUCKET + ("expiry",)}
            groups[bucket_key(group)] = group
    return sorted(groups.values(), key=_time_order)


def _time_order(group):
    # type: (dict[str, t.Any]) -> tuple[int, str, str]
    return parse_time(group["start"]), group["database"], group["policy"]


def _is_earliest_possible(shard):
    # type: (dict[str, t.Any]) -> bool
    """Return whether a shard is in the shard group of September 1677."""
    start = parse_time(shard["start"])
    # At a restart, its start overflows to 2262.
    return start < FIRST_TIME or start >= parse_time(shard["end"])


def take_counts(client, contents, shards, end, budget):
    # type: (t.Any, Contents, list[dict[str, t.Any]], int, t.Optional[int]) -> tuple[list[dict[str, t.Any]], list[str]]
    """Return the counted buckets, and what was left out. budget: the most counts to record, None for no limit."""
    groups = shard_groups(shards, end)
    skipped = sorted(set(_unreadable(contents, shards, groups)))
    countable = [group for group in alternating(groups) if not contents.is_hidden(group["database"])]
    buckets = []  # type: list[dict[str, t.Any]]
    for group in countable:
        counts = count_bucket(client, contents, group, end)
        if budget is not None:
            budget -= sum(len(by_field) for by_field in counts.values())
            if budget < 0:
                left_out = len(countable) - len(buckets)
                skipped.append(
                    u"{0} of {1}: row_budget is used up".format(left_out, plural(len(groups), "shard group"))
                )
                break
        buckets.append(dict(group, counts=counts))
    return buckets, skipped


def _unreadable(contents, shards, groups):
    # type: (Contents, list[dict[str, t.Any]], list[dict[str, t.Any]]) -> t.Iterator[str]
    """Yield a sentence for each shard or shard group that cannot be counted in full."""
    for shard in shards:
        if _is_earliest_possible(shard):
            yield _describe_policy(shard) + u": queries are unreliable in the shard group of September 1677"
    for group in groups:
        if contents.is_hidden(group["database"]):
            yield u'Database "{database}": this version lists none of its fields'.format(**group)
        elif parse_time(group["start"]) < contents.earliest:
            yield _describe_policy(group) + u": this version cannot query times before 1970"


def _describe_policy(group):
    # type: (dict[str, t.Any]) -> str
    return u'Database "{database}", policy "{policy}"'.format(**group)


def count_bucket(client, contents, bucket, end):
    # type: (t.Any, Contents, dict[str, t.Any], int) -> dict[str, dict[str, int]]
    """Return {measurement: {field: number of values}} of one bucket before end, without zeros."""
    fields = contents.fields(bucket["database"])
    whole_bucket = selection_of(bucket, u"", end, contents.earliest)
    statements = {}
    in_parts = []
    for measurement in sorted(fields):
        selection = whole_bucket._replace(measurement=measurement)
        if contents.splitter.is_small(selection):
            statements[measurement] = _statement(selection, fields[measurement])
        else:
            in_parts.append(measurement)

    counted = []
    for measurements in batches(sorted(statements), lambda measurement: len(statements[measurement]), QUERY_LENGTH):
        batch = u"; ".join(statements[measurement] for measurement in measurements)
        try:
            for row in client.query(batch, bucket["database"]):
                counted.append((row["_name"], _counts_in(row, fields[row["_name"]])))
        except QueryFailed as failure:
            if not failure.is_limit:
                raise
            in_parts += measurements
    for measurement in in_parts:
        selection = whole_bucket._replace(measurement=measurement)
        # The smaller a part, the likelier a peer has no point of it.
        whole_rows = contents.may_omit_fields and not contents.splitter.is_small(selection)
        counted.append((measurement, _count_in_parts(client, contents, selection, whole_rows)))
    counts = {measurement: by_field for measurement, by_field in counted if by_field}

    for series in contents.repeated_series(whole_bucket):
        if series.measurement in counts:
            _subtract_repeats(client, whole_bucket, series, counts[series.measurement])
    return counts


def _subtract_repeats(client, whole_bucket, series, by_field):
    # type: (t.Any, Selection, RepeatedSeries, dict[str, int]) -> None
    """Correct the counts of a measurement, so that they include a repeated series only once."""
    fields = sorted(by_field)
    selection = whole_bucket._replace(measurement=series.measurement)
    for row in client.query(_statement(selection, fields) + series.condition, selection.database):
        for field, inflated in _counts_in(row, fields).items():
            real = inflated // series.multiplicity
            by_field[field] -= real * (series.multiplicity - 1)


def recount_bucket(client, contents, bucket, end):
    # type: (t.Any, Contents, dict[str, t.Any], int) -> dict[str, dict[str, int]]
    """Recount a baseline's bucket. If a cluster reports less, query whole rows, which is slower but complete."""
    counts = count_bucket(client, contents, bucket, end)
    if not contents.may_omit_fields:
        return counts
    for measurement, before in bucket["counts"].items():
        if _has_fewer(counts.get(measurement, {}), before):
            selection = selection_of(bucket, measurement, end)
            by_field = _count_in_parts(client, contents, selection, whole_rows=True)
            if by_field:
                counts[measurement] = by_field
    return counts


def _has_fewer(after, before):
    # type: (dict[str, int], dict[str, int]) -> bool
    """Return whether any field has fewer values than before."""
    return any(after.get(field, 0) < count for field, count in before.items())


def _count_in_parts(client, contents, selection, whole_rows):
    # type: (t.Any, Contents, Selection, bool) -> dict[str, int]
    """Count one measurement, in as many queries as its size and the server's limits require."""

    def query(fields, part):
        # type: (t.Optional[list[str]], Selection) -> list[dict[str, t.Any]]
        return client.query(_statement(part, fields, whole_rows), part.database)

    # Named fields are counted until the same nanosecond as count(*) would be.
    selection = selection._replace(is_exact=not contents.needs_field_names)
    total = collections.Counter()  # type: collections.Counter[str]
    for fields in contents.field_groups(selection):
        field_count = len(fields) if fields else None
        for rows in contents.splitter.read(selection, functools.partial(query, fields), field_count):
            for row in rows:
                total.update(_counts_in(row, fields))
    return dict(total)


def _statement(selection, fields, whole_rows=False):
    # type: (Selection, t.Optional[list[str]], bool) -> str
    """Return the query that counts some fields, or all if fields is None."""
    if fields is not None:
        columns = [u"count({0}) AS n{1}".format(quote(field), index) for index, field in enumerate(fields)]
        if not whole_rows:
            return selection.select(u", ".join(columns))
        names = u", ".join(quote(field) + u"::field" for field in fields)
        rows = u"(SELECT {0} FROM {1}{2})".format(names, selection.source, selection.condition(u"WHERE"))
        return selection._replace(tests=()).select(u", ".join(columns), rows)
    times = u"time >= '{0}' AND time < '{1}'".format(format_time(selection.start), format_time(selection.end))
    if whole_rows:
        template = u"SELECT count(*) FROM (SELECT * FROM {0}{1}) WHERE {2}"
        return template.format(selection.source, selection.condition(u"WHERE"), times)
    return u"SELECT count(*) FROM {0} WHERE {1}{2}".format(selection.source, times, selection.condition())


def _counts_in(row, fields):
    # type: (dict[str, t.Any], t.Optional[list[str]]) -> dict[str, int]
    """Return the counts by field in a row of the result of _statement(), without zeros."""
    if fields is None:
        columns = [(name, name[len(COUNT_PREFIX) :]) for name in row if name.startswith(COUNT_PREFIX)]
    else:
        columns = [("n{0}".format(index), field) for index, field in enumerate(fields)]
    # A field without values is null, 0 or missing.
    return {field: row[column] for column, field in columns if row.get(column)}


def compare_counts(comparison, before, after, now, blanks_hidden):
    # type: (Comparison, dict[str, t.Any], dict[str, t.Any], float, bool) -> set[tuple[str, ...]]
    """Compare the buckets of two fingerprints, and return the places whose digests are comparable.

    blanks_hidden: after a restart, the server returns nothing of a measurement with a space in its name.
    """
    comparable = set()
    skipped = set()
    for bucket, recounted in zip(before["buckets"], after["buckets"]):
        present = recounted["counts"]
        for measurement, by_field in sorted(bucket["counts"].items()):
            if expired(bucket, now):
                comparison.expired_values += sum(by_field.values())
                continue
            label = u'Database "{0}", measurement "{1}"'.format(bucket["database"], measurement)
            may_be_hidden = blanks_hidden and u" " in measurement
            if may_be_hidden and _has_fewer(present.get(measurement, {}), by_field):
                reason = u": this version cannot read a name with a space after a restart"
                skipped.add(Remark(label + reason, (u"unread|" + label,)))
                continue

            place = bucket_key(bucket) + (measurement,)
            present_names = _names_of(measurement, present)
            for field, count in sorted(by_field.items()):
                count_after = sum(present[name].get(field, 0) for name in present_names)
                comparison.counts(describe(place, field), count, count_after)
            if measurement in present:
                comparable.add(place)
            elif present_names and "digests" in before:
                reason = u": compared by count only, because versions before 0.13 misread a name with a comma"
                skipped.add(Remark(label + reason, (u"counted|" + label,)))
    comparison.skipped.extend(sorted(skipped))
    return comparable


def _names_of(measurement, present):
    # type: (str, t.Iterable[str]) -> list[str]
    """Return a measurement's names in a fingerprint from a version that may parse names differently."""
    if measurement in present:
        return [measurement]
    return [name for name in present if measurement == _misread(name) or name == _misread(measurement)]


def _misread(name):
    # type: (str) -> str
    """Return a name as versions before 0.13 report it after a restart (influxdata/influxdb#6496).

    Both "a,b" and "a,c" become "a\\".
    """
    start, comma, _rest = name.partition(u",")
    return start + u"\\" if comma else name

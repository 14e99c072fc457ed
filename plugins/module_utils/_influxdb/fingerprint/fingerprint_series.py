# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts the series of each measurement in the index, allowing for those that retention removes.

Fewer series than before are a loss, unless shard groups have expired in between. The baseline therefore also counts the
series of each shard group that expires within a day, and a measurement may lose that many. If a shard group without
such a count has expired, retention cannot be told from loss, and the measurement is listed as skipped.

Only numbers are compared: a new series can hide a lost one, and no value is checked.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._evidence import Remark
from ..api.index import Index
from ..api.splitter import Splitter
from ..api.timestamps import BILLION, DAY, LAST_TIME
from .buckets import expired, first_rows, selection_of
from .comparison import Comparison  # noqa: F401 (read by type comments)

NOT_COUNTED = None
"""In place of the series of a shard group that expires later than a day after the baseline."""


def take_series(client, databases, shards, budget):
    # type: (t.Any, list[dict[str, t.Any]], list[dict[str, t.Any]], t.Optional[int]) -> tuple[dict[str, dict[str, int]], list[str]]
    """Return {database: {measurement: number of series}}, and what was left out.

    budget: the most series in all databases together, None for no limit.
    """
    series = {}
    skipped = []
    for database in databases:
        counts = count_series(client, database, shards)
        if budget is not None:
            total = sum(counts.values())
            if total > budget:
                skipped.append(u'Database "{0}": its series exceed row_budget'.format(database["name"]))
                continue
            budget -= total
        series[database["name"]] = counts
    return series, skipped


def count_series(client, database, shards):
    # type: (t.Any, dict[str, t.Any], list[dict[str, t.Any]]) -> dict[str, int]
    """Return {measurement: number of series}, the largest of any policy.

    The inmem index lists the series of the whole database for each policy that has a shard group; tsi1 lists those of
    the policy.
    """
    index = Index(client)
    has_shards = any(shard["database"] == database["name"] for shard in shards)
    largest = {}  # type: dict[str, int]
    for policy in database["retention_policies"]:
        for measurement, count in index.series_counts(database["name"], policy["name"], has_shards).items():
            largest[measurement] = max(count, largest.get(measurement, 0))
    return largest


def expiring_series(client, groups, series, now):
    # type: (t.Any, list[dict[str, t.Any]], dict[str, dict[str, int]], float) -> list[dict[str, t.Any]]
    """List the shard groups that will ever expire. Those that do within a day have their series counted."""
    tomorrow = now + DAY // BILLION
    splitter = Splitter(client)
    expiring = []
    for group in groups:
        database = group["database"]
        if group["expiry"] is None or database not in series:
            continue
        counts = NOT_COUNTED  # type: t.Optional[dict[str, int]]
        if expired(group, tomorrow):
            counts = _count_in_group(client, splitter, group, series[database])
        expiring.append({"database": database, "expiry": group["expiry"], "series": counts})
    return expiring


def _count_in_group(client, splitter, group, measurements):
    # type: (t.Any, Splitter, dict[str, t.Any], t.Iterable[str]) -> dict[str, int]
    """Return how many series of each measurement have a value in a shard group."""
    counts = {}
    for measurement in measurements:
        parts = splitter.parts(selection_of(group, measurement, LAST_TIME))
        one_row_per_series = first_rows(client, parts, u"LIMIT 1")
        counts[measurement] = sum(1 for _row in one_row_per_series)
    return counts


def compare_series(comparison, before, after, now):
    # type: (Comparison, dict[str, t.Any], dict[str, t.Any], float) -> None
    """Record each measurement that has fewer series: as a note, as skipped, or as a difference."""
    for database, counts in sorted(before["series"].items()):
        expired_counts = []
        for group in before.get("expiring", []):
            if group["database"] == database and expired(group, now):
                expired_counts.append(group["series"])

        for measurement, count in sorted(counts.items()):
            remaining = after["series"].get(database, {}).get(measurement, 0)
            if remaining >= count:
                continue
            template = u'Database "{0}", measurement "{1}": {2} series before, {3} after'
            text = template.format(database, measurement, count, remaining)
            subjects = [u"series|{0}|{1}".format(database, measurement)]
            may_have_expired = sum(group_counts[measurement] for group_counts in expired_counts if group_counts)
            if count - remaining <= may_have_expired:
                comparison.notes.append(text + u"; shard groups with at least as many series as are gone have expired")
            elif NOT_COUNTED in expired_counts:
                text += u"; the baseline is too old to tell retention from loss"
                comparison.skipped.append(Remark(text, subjects))
            else:
                comparison.differences.append(Remark(text, subjects))

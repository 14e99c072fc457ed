# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts the series of each measurement in the index, allowing for those that retention removes."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ..api.query import QueryFailed, quote
from ..api.timestamps import BILLION, DAY
from .buckets import LAST_TIME, expired, first_rows, selection_of

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def take_series(client, databases, budget):
    # type: (Any, List[Dict[str, Any]], Optional[int]) -> Tuple[Dict[str, Dict[str, int]], List[str]]
    """Return {database: {measurement: number of series}}, and what was left out. budget: the most series, None for no limit."""
    series, skipped = {}, []
    for database in databases:
        counts = count_series(client, database)
        if budget is not None:
            if sum(counts.values()) > budget:
                skipped.append(u'Database "{0}": its series exceed row_budget'.format(database["name"]))
                continue
            budget -= sum(counts.values())
        series[database["name"]] = counts
    return series, skipped


def count_series(client, database):
    # type: (Any, Dict[str, Any]) -> Dict[str, int]
    """Return {measurement: number of series}, the largest of any policy.

    The inmem index lists the series of the whole database for each policy that has a shard group; tsi1 lists those of the policy.
    """
    name = database["name"]
    most = collections.Counter()  # type: Any
    for policy in database["retention_policies"]:
        text = u"SHOW SERIES FROM {0}.".format(quote(name, policy["name"]))
        try:
            most |= _listed(client, name, [text + u"/.*/"])
        except QueryFailed as failure:
            if not failure.is_limit:
                raise
            most |= _listed(
                client, name, [text + quote(row["name"]) for row in client.query(u"SHOW MEASUREMENTS", name)]
            )
    return dict(most)


def _listed(client, database, statements):
    # type: (Any, str, List[str]) -> Any
    """0.10 calls the column _key."""
    rows = (row for text in statements for row in client.stream(text, database))
    return collections.Counter(measurement_of(row["_key"] if "_key" in row else row["key"]) for row in rows)


def measurement_of(key):
    # type: (str) -> str
    """Return the measurement of a series key, which ends at the first unescaped comma."""
    measurement = re.sub(r"(?s)^((?:\\.|[^,\\])*),.*", r"\1", key)
    return re.sub(r"\\([, ])", r"\1", measurement)


def expiring_series(client, groups, series, now):
    # type: (Any, List[Dict[str, Any]], Dict[str, Dict[str, int]], float) -> List[Dict[str, Any]]
    """List the shard groups that will expire. Those that do within a day have their series counted; the others have None."""
    found = []
    for group in groups:
        if group["expiry"] is not None and group["database"] in series:
            counts = None
            if expired(group, now + DAY // BILLION):
                selections = [selection_of(group, name, LAST_TIME) for name in series[group["database"]]]
                counts = {one.measurement: sum(1 for _row in first_rows(client, one, u"LIMIT 1")) for one in selections}
            found.append({"database": group["database"], "expiry": group["expiry"], "series": counts})
    return found


def compare_series(comparison, before, after, now):
    # type: (Any, Dict[str, Any], Dict[str, Any], float) -> None
    """A measurement may lose as many series as its expired shard groups held."""
    for database, counts in sorted(before["series"].items()):
        gone = [
            group["series"]
            for group in before.get("expiring", [])
            if group["database"] == database and expired(group, now)
        ]
        for name, number in sorted(counts.items()):
            left = after["series"].get(database, {}).get(name, 0)
            if left >= number:
                continue
            text = u'Database "{0}", measurement "{1}": {2} series before, {3} after'.format(
                database, name, number, left
            )
            if number - left <= sum(group[name] for group in gone if group):
                comparison.notes.append(text + u"; shard groups with at least as many series as are gone have expired")
            elif None in gone:
                comparison.skipped.append(text + u"; the baseline is too old to tell retention from loss")
            else:
                comparison.differences.append(text)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks InfluxDB 0.8 whether migrated points lie in a space from which it no longer reads their series.

A point that a query misses may also have been deleted by a client. But a query for several series reads all of them
from the shards of all their spaces. So a hidden point appears beside a series of the space that holds it.

A new space hides everything that was migrated before it. A few points therefore stand for all, if the earliest is one.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t  # noqa: F401
from .fingerprint_counts import SECOND, one_of

PROBES = 5
"""The most points that are queried for one pair of spaces."""

Point = collections.namedtuple("Point", ["migrated_at", "series", "moment", "old_shard_id"])
"""Sorts in the order of the migration."""


def probes(points):
    # type: (list[Point]) -> list[Point]
    """Return the point that was migrated first, and a few at even distances."""
    distance = (len(points) + PROBES - 1) // PROBES
    return sorted(points)[::distance]


def is_returned(client, database, point, beside):
    # type: (t.Any, str, Point, list[str]) -> bool
    """Return whether a query returns a point, if it also names the series beside."""
    microseconds = round(point.moment * SECOND)
    template = u"select * from {0} where time > {1:.0f}u and time < {2:.0f}u limit 1"
    statement = template.format(one_of([point.series] + beside), microseconds - 1, microseconds + 1)
    return any(table["points"] for table in client.query(database, statement) if table["name"] == point.series)

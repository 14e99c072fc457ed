# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the shard spaces of InfluxDB 0.8 keep and show the points of the 0.7 shards.

The server migrates without an error into a space that then expires the points, or that a later space hides. Spaces can
change while it migrates, so the check is made before the start and at the end.

The evidence is the first points of the series in this node's old shards, and the server's lists of spaces and shards.
Of a space that neither expires nor hides anything, only a sample is read. A point is queried only if a hidden space may
hold it, because clients may delete points. An expression that only Go can read may or may not match.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import time
from functools import partial

from ansible.module_utils.common.text.converters import to_native, to_text

from ..._errors import FleetError, name_list
from .fingerprint_counts import SECOND, one_of
from .forecast import Series  # noqa: F401 (read by type comments)
from .old_points import first_times
from .shard_regex import matches, relation
from .shard_space import FOREVER, expires_within, of_database, ordered, shard_end

try:
    from typing import Any, Dict, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

AGAIN = "remove the MIGRATED files of these shards and run again, which restores the old values that were deleted or overwritten since"

SAMPLE = 20
"""Series for each old shard and space. They reveal the shards that an earlier, shorter retention has deleted."""

_Route = collections.namedtuple("_Route", ["spaces", "hidden", "is_matched"])
"""spaces: those that a series may go to. hidden: those that match it too, but that no series reaches."""


def require_kept(client, old_shards, began, now):
    # type: (Any, List[Dict[str, Any]], float, float) -> None
    """Fail if points of the old shards are, or would be, hidden or deleted. began: when the migration did, or now."""
    spaces = ordered(client.spaces())
    shards = client.shards()
    names = [to_text(name) for name in client.databases()]
    databases = {name: _Database(client, name, spaces, shards) for name in names}
    for old_shard in old_shards:
        for series, moment in first_times(old_shard, names, select=partial(_select, databases)).items():
            database = databases[series.database]
            database.add_point(series.name, moment, began)
            if old_shard["marked"]:
                database.add_migrated_point(series.name, moment, old_shard["id"], now)
    for name in names:
        databases[name].refuse_unmatched()
        databases[name].refuse_expired()
        databases[name].refuse_lost()


def _select(databases, listed):
    # type: (Dict[str, _Database], List[Series]) -> List[Series]
    """Return those series of an old shard that are at risk, and a sample of the others."""
    selected = []
    counts = collections.defaultdict(int)  # type: Dict[Tuple[str, ...], int]
    for series in listed:
        route = databases[series.database].route(series.name)
        group = (series.database,) + tuple(space["name"] for space in route.spaces)
        counts[group] += 1
        may_expire = any(space["retention_policy"] not in FOREVER for space in route.spaces)
        if may_expire or route.hidden or counts[group] <= SAMPLE:
            selected.append(series)
    return selected


class _Database(object):
    """Collects what the spaces of one database do to its old points."""

    def __init__(self, client, name, spaces, shards):
        # type: (Any, str, List[Dict[str, Any]], List[Dict[str, Any]]) -> None
        self._client = client
        self._name = to_native(name)
        self._spaces = of_database(spaces, name)
        self._shards = of_database(shards, name)
        self._routes = {}  # type: Dict[str, _Route]
        # The oldest time, by the names of space and series.
        self._expired = {}  # type: Dict[Tuple[str, str], float]
        self._lost_series = set()  # type: Set[str]
        self._lost_shards = set()  # type: Set[str]

    def route(self, series):
        # type: (str) -> _Route
        """Return where a series goes, and remember it for refuse_unmatched()."""
        if series not in self._routes:
            self._routes[series] = _route(series, self._spaces)
        return self._routes[series]

    def add_point(self, series, moment, began):
        # type: (str, float, float) -> None
        for space in self.route(series).spaces:
            if _is_expired(space, moment, began):
                key = (space["name"], series)
                self._expired[key] = min(moment, self._expired.get(key, moment))

    def add_migrated_point(self, series, moment, old_shard_id, now):
        # type: (str, float, str, float) -> None
        """Note a point as lost if its space has no shard for its time, or if it went to a space that is hidden now."""
        route = self.route(series)
        has_aged_out = any(_is_expired(space, moment, now) for space in route.spaces)
        if has_aged_out or moment > now:
            return
        holders = {shard["spaceName"] for shard in self._shards if shard["startTime"] <= moment < shard["endTime"]}
        has_shard = any(space["name"] in holders for space in route.spaces)
        may_be_hidden = any(space["name"] in holders for space in route.hidden)
        if not has_shard or (may_be_hidden and not self._returns_point(series, moment)):
            self._lost_series.add(series)
            self._lost_shards.add(old_shard_id)

    def _returns_point(self, series, moment):
        # type: (str, float) -> bool
        microseconds = round(moment * SECOND)
        template = u"select * from {0} where time > {1:.0f}u and time < {2:.0f}u limit 1"
        statement = template.format(one_of([series]), microseconds - 1, microseconds + 1)
        return any(table["points"] for table in self._client.query(self._name, statement))

    def refuse_unmatched(self):
        # type: () -> None
        """Refuse series for which the server would create the space default, unless that has nothing to hide."""
        unmatched = sorted(series for series, route in self._routes.items() if not route.is_matched)
        others_get_data = bool(self._shards) or any(route.spaces for route in self._routes.values())
        # An existing space of that name gets the points, but queries do not look there.
        has_default = any(space["name"] == "default" for space in self._spaces)
        if unmatched and (others_get_data or has_default):
            raise FleetError(
                "No shard space of {0} is known to match {1}".format(self._name, name_list(unmatched)),
                "a space for every series, or the server creates one that hides the points of all others",
                "add a space for these series, or remove the empty spaces and create one for /.*/ first; force skips this check",
                reason="shard-spaces",
            )

    def refuse_expired(self):
        # type: () -> None
        if not self._expired:
            return
        spaces = sorted({space for space, _series in self._expired})
        names = sorted({series for _space, series in self._expired})
        oldest = time.strftime("%Y-%m-%d", time.gmtime(min(self._expired.values())))
        template = (
            "The shard space {0} of {1} deletes points of {2} minutes after their migration. The oldest is of {3}"
        )
        raise FleetError(
            template.format(name_list(spaces), self._name, name_list(names), oldest),
            remedy="give the space a longer retention_policy, or set force if those points are not needed",
            reason="shard-spaces",
        )

    def refuse_lost(self):
        # type: () -> None
        if not self._lost_series:
            return
        template = (
            "Points of {0} (database {1}) from the migrated shards {2} were deleted, or a newer shard space hides them"
        )
        shard_ids = name_list(sorted(self._lost_shards), most=len(self._lost_shards))
        raise FleetError(
            template.format(name_list(sorted(self._lost_series)), self._name, shard_ids),
            remedy=AGAIN + ". Set force if those points are not needed",
            reason="shard-spaces",
        )


def _route(series, spaces):
    # type: (str, List[Dict[str, Any]]) -> _Route
    candidates = []
    for index, space in enumerate(spaces):
        is_match = matches(space["regex"], series)
        if is_match is not False:
            candidates.append(space)
        if is_match:
            later = [other for other in spaces[index + 1 :] if matches(other["regex"], series)]
            hidden = [other for other in later if relation(space["regex"], other["regex"]) in ("same", "covers")]
            return _Route(candidates, hidden, is_matched=True)
    return _Route(candidates, [], is_matched=False)


def _is_expired(space, moment, now):
    # type: (Dict[str, Any], float, float) -> bool
    """Return whether the server deletes a point. It deletes whole shards, by their end (GetExpiredShards)."""
    return expires_within(space, now - moment) and expires_within(space, now - shard_end(space, moment))

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the shard spaces of InfluxDB 0.8 keep and show the points of the 0.7 shards.

The server migrates without an error into a space that then expires the points, or that a later space hides. Spaces can
change while it migrates, so the check is made before the start and at the end.

The evidence is the first points of the series in this node's old shards, and the server's lists of spaces and shards.
Of a space that expires nothing, only a sample is read. Points are queried only if two spaces may hold them: see
hidden_points.py. An expression that only Go can read may or may not match.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import time

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from .forecast import Series  # noqa: F401 (read by type comments)
from .hidden_points import Point, is_returned, probes
from .shard_regex import EVERYTHING, matches, shape
from .shard_space import FOREVER, expires_within, of_database, ordered, same_length, shard_end

AGAIN = "remove the MIGRATED files of these shards and run again, which restores the old values that were deleted or overwritten since"

SAMPLE = 20
"""Series for each old shard and space. They reveal the shards that an earlier, shorter retention has deleted."""

_Route = collections.namedtuple("_Route", ["spaces", "hidden", "is_matched", "unreadable"])
"""spaces: those that a series may go to. hidden: the later ones that may match it too. unreadable: the expressions
that leave its space open."""


def catch_all_warnings(server_spaces):
    # type: (list[dict[str, t.Any]]) -> list[str]
    """Warn of the databases in which one write can make the server create the space default."""
    exposed = {space["database"] for space in server_spaces}
    for space in server_spaces:
        if space["name"] == "default" or shape(space["regex"]) == EVERYTHING:
            exposed.discard(space["database"])
    if not exposed:
        return []
    template = (
        "No shard space of {0} is for /.*/. The first write to an unmatched series creates one that hides all stored"
        " points. To prevent that, change the regex of the oldest space to /.*/"
    )
    return [template.format(name_list(sorted(exposed)))]


class Placement(object):
    """Collects the first points of the old shards, and judges them. marker_times are by the id of the shard."""

    def __init__(self, client, databases, marker_times, now):
        # type: (t.Any, list[str], dict[str, float], float) -> None
        spaces = ordered(client.spaces())
        shards = client.shards()
        self._databases = {name: _Database(client, name, spaces, shards) for name in databases}
        self._marker_times = marker_times
        self._now = now

    def select(self, old_shard_id, listed):
        # type: (str, list[Series]) -> list[Series]
        """Return those series of an old shard that may expire, and a sample of the others if it is migrated."""
        sample_size = SAMPLE if old_shard_id in self._marker_times else 0
        selected = []
        counts = collections.defaultdict(int)  # type: dict[tuple[str, ...], int]
        for series in listed:
            route = self._databases[series.database].route(series.name)
            group = (series.database,) + tuple(space["name"] for space in route.spaces + route.hidden)
            counts[group] += 1
            may_expire = any(space["retention_policy"] not in FOREVER for space in route.spaces)
            if may_expire or counts[group] <= sample_size:
                selected.append(series)
        return selected

    def add(self, old_shard_id, first_times):
        # type: (str, dict[Series, float]) -> None
        migrated_at = min(self._now, self._marker_times.get(old_shard_id, self._now))
        for series, moment in first_times.items():
            database = self._databases[series.database]
            point = Point(migrated_at, series.name, moment, old_shard_id)
            database.add_point(point)
            if old_shard_id in self._marker_times:
                database.add_migrated_point(point, self._now)

    def require_kept(self, is_past):
        # type: (bool) -> list[str]
        """Fail if points are, or would be, hidden or deleted. Return warnings.

        is_past: the migration ended before this task, so a retention may have been shortened on purpose since.
        """
        warnings = []
        for _name, database in sorted(self._databases.items()):
            database.refuse_unmatched()
            try:
                database.refuse_expired()
                database.refuse_unreadable()
            except FleetError as error:
                if not is_past:
                    raise
                warnings.append(str(error))
            database.find_hidden()
            database.refuse_lost()
            database.refuse_unexplained()
        return warnings


class _Database(object):
    """Collects what the spaces of one database do to its old points."""

    def __init__(self, client, name, spaces, shards):
        # type: (t.Any, str, list[dict[str, t.Any]], list[dict[str, t.Any]]) -> None
        self._client = client
        self._name = to_native(name)
        self._spaces = of_database(spaces, name)
        self._shards = of_database(shards, name)
        self._routes = {}  # type: dict[str, _Route]
        # The oldest time, by the names of space and series.
        self._expired = {}  # type: dict[tuple[str, str], float]
        self._unreadable = set()  # type: set[str]
        # By the names of the space that should hold them, and of a later one that may.
        self._suspects = collections.defaultdict(list)  # type: dict[tuple[str, str], list[Point]]
        self._live_owners = None  # type: t.Optional[dict[str, t.Optional[str]]]
        self._lost_series = set()  # type: set[str]
        self._lost_shards = set()  # type: set[str]
        self._unexplained_series = set()  # type: set[str]

    def route(self, series):
        # type: (str) -> _Route
        """Return where a series goes, and remember it for refuse_unmatched()."""
        if series not in self._routes:
            self._routes[series] = _route(series, self._spaces)
        return self._routes[series]

    def add_point(self, point):
        # type: (Point) -> None
        route = self.route(point.series)
        expiring = [space for space in route.spaces if _is_expired(space, point.moment, point.migrated_at)]
        if expiring and route.unreadable:
            self._unreadable.update(route.unreadable)
        elif expiring:
            key = (expiring[0]["name"], point.series)
            self._expired[key] = min(point.moment, self._expired.get(key, point.moment))

    def add_migrated_point(self, point, now):
        # type: (Point, float) -> None
        """Note a point as lost if its space has no shard for its time, or as suspect if a later space has one too."""
        route = self.route(point.series)
        has_aged_out = any(_is_expired(space, point.moment, now) for space in route.spaces)
        was_future = point.moment > point.migrated_at
        if has_aged_out or was_future:
            return
        covering = [shard for shard in self._shards if shard["startTime"] <= point.moment < shard["endTime"]]
        holders = {shard["spaceName"] for shard in covering}
        if not any(space["name"] in holders for space in route.spaces):
            self._lost_series.add(point.series)
            self._lost_shards.add(point.old_shard_id)
            return
        for space in route.hidden:
            if space["name"] in holders:
                self._suspects[route.spaces[0]["name"], space["name"]].append(point)

    def find_hidden(self):
        # type: () -> None
        """Note the suspects that a newer space hides as lost, and those that may also be deleted as unexplained."""
        for (_owner, holder), points in sorted(self._suspects.items()):
            for point in probes(points):
                is_hidden = self._is_hidden(point, holder)
                if is_hidden:
                    self._lost_series.add(point.series)
                    self._lost_shards.update(suspect.old_shard_id for suspect in points)
                elif is_hidden is None:
                    self._unexplained_series.add(point.series)

    def _is_hidden(self, point, holder):
        # type: (Point, str) -> t.Optional[bool]
        """Return whether a point is only in the later space holder, or None if that is unknown."""
        if is_returned(self._client, self._name, point, beside=[]):
            return False
        if self._live_owners is None:
            listed = self._client.series(self._name, u"/.*/")
            self._live_owners = {series: _owner_of(_route(series, self._spaces)) for series in listed}
        if point.series not in self._live_owners:  # a client has dropped it
            return False

        residents = [series for series, owner in self._live_owners.items() if owner == holder]
        if not residents:
            # Its shard is then one of hidden series, unless it had series of its own.
            reached = {space["name"] for route in self._routes.values() for space in route.spaces}
            return None if holder in reached else True
        if is_returned(self._client, self._name, point, beside=[min(residents)]):
            return True
        return False if same_length(self._spaces) else None

    def refuse_unmatched(self):
        # type: () -> None
        """Refuse series for which the server would create the space default, unless that has nothing to hide."""
        others_get_data = bool(self._shards) or any(route.spaces for route in self._routes.values())
        # An existing space of that name gets the points, but queries do not look there.
        has_default = any(space["name"] == "default" for space in self._spaces)
        unmatched = sorted(series for series, route in self._routes.items() if not route.spaces)
        if unmatched and (others_get_data or has_default):
            raise FleetError(
                "No shard space of {0} matches {1}".format(self._name, name_list(unmatched)),
                "a space for every series, or the server creates one that hides the points of all others",
                "add a space for these series, or remove the empty spaces and create one for /.*/ first; force skips this check",
                reason="shard-spaces",
            )

    def refuse_unreadable(self):
        # type: () -> None
        """Refuse the expressions that only Go can read, if they decide whether a series expires or has a space."""
        deciding = set(self._unreadable)
        for route in self._routes.values():
            if not route.is_matched:
                deciding.update(route.unreadable)
        if deciding:
            template = "The expression {0} cannot be evaluated, so it is unknown whether the shard spaces of {1} keep all old points"
            raise FleetError(
                template.format(name_list(sorted(deciding)), self._name),
                remedy="write it with plain classes such as [A-Z], or check the spaces yourself and set force",
                reason="shard-spaces",
            )

    def refuse_expired(self):
        # type: () -> None
        if not self._expired:
            return
        spaces = sorted({space for space, _series in self._expired})
        names = sorted({series for _space, series in self._expired})
        oldest = time.strftime("%Y-%m-%d", time.gmtime(min(self._expired.values())))
        template = "The retention of the shard space {0} of {1} deletes old points of {2}. The oldest is of {3}"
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

    def refuse_unexplained(self):
        # type: () -> None
        if not self._unexplained_series:
            return
        template = "Migrated points of {0} (database {1}) are missing. Unless a client deleted them, a newer shard space hides them"
        raise FleetError(
            template.format(name_list(sorted(self._unexplained_series)), self._name),
            remedy="set force if they were deleted. Otherwise remove the MIGRATED files of their shards and run again",
            reason="shard-spaces",
        )


def _route(series, spaces):
    # type: (str, list[dict[str, t.Any]]) -> _Route
    candidates = []
    unreadable = []  # type: list[str]
    for index, space in enumerate(spaces):
        is_match = matches(space["regex"], series)
        if is_match is None:
            candidates.append(space)
            unreadable.append(space["regex"])
        elif is_match:
            hidden = [other for other in spaces[index + 1 :] if matches(other["regex"], series) is not False]
            return _Route(candidates + [space], hidden, is_matched=True, unreadable=unreadable)
    return _Route(candidates, [], is_matched=False, unreadable=unreadable)


def _owner_of(route):
    # type: (_Route) -> t.Optional[str]
    """Return the name of the only space that a series may go to."""
    return route.spaces[0]["name"] if len(route.spaces) == 1 else None


def _is_expired(space, moment, now):
    # type: (dict[str, t.Any], float, float) -> bool
    """Return whether the server deletes a point. It deletes whole shards, by their end (GetExpiredShards)."""
    return expires_within(space, now - moment) and expires_within(space, now - shard_end(space, moment))

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The retention policies and shards of the server or cluster that receives the data."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import bisect
import collections

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._host.store import native
from ..api.metadata import read_metadata, read_shards
from ..api.query import quote
from ..api.timestamps import BILLION, parse_time
from ..metastore.completeness import nanoseconds
from .extents import Extent, Interval, extent, intervals  # noqa: F401 (read by type comments)
from .nodes import Nodes  # noqa: F401 (read by type comments)
from .source import Place, Span  # noqa: F401 (read by type comments)

Policy = collections.namedtuple("Policy", ["duration", "shard_duration"])
"""In nanoseconds. The shard duration is 0 if the server does not report it."""
INFINITE = 0
"""The duration of a policy that keeps its points forever."""


class Target(object):
    """policies and extents are by place. The extents are those of the last call of list_shards()."""

    def __init__(self, nodes):
        # type: (Nodes) -> None
        self.nodes = nodes
        self.policies = {}  # type: dict[Place, Policy]
        for database in native(read_metadata(nodes)["databases"]):
            for policy in database["retention_policies"]:
                duration = nanoseconds(policy["duration"])
                shard_duration = nanoseconds(policy["shard_group_duration"] or "0s")
                self.policies[Place(database["name"], policy["name"])] = Policy(duration, shard_duration)
        self.extents = {}  # type: dict[Place, list[Extent]]
        self._intervals = {}  # type: dict[Place, list[Interval]]
        self.list_shards()

    def list_shards(self):
        # type: () -> None
        """Query the target's shards again."""
        shards = native(read_shards(self.nodes))
        self.extents = {}
        for shard in shards:
            place = Place(shard["database"], shard["policy"])
            self.extents.setdefault(place, []).append(_extent_of(shard))
        self._intervals = {place: list(intervals(extents)) for place, extents in self.extents.items()}

    def shards(self, span):
        # type: (Span) -> list[int]
        """Return the sorted ids of the listed shards that overlap a span."""
        ordered = self._intervals.get(span.place, [])
        # Intervals sort by their first timestamp. The last one that begins before the span may reach into it.
        start = max(0, bisect.bisect(ordered, (span.first,)) - 1)
        end = bisect.bisect(ordered, (span.last + 1,))
        shard_ids = set()  # type: set[int]
        for interval in ordered[start:end]:
            if interval.last >= span.first:
                shard_ids.update(interval.ids)
        return sorted(shard_ids)

    def has_new_shard(self, place, first, last):
        # type: (Place, int, int) -> bool
        """Return whether a shard that is new since the last listing overlaps a time range. Clients create them too."""
        listed = {bounds.id for bounds in self.extents.get(place, ())}
        for shard in read_shards(self.nodes):
            if shard["id"] in listed or native([shard["database"], shard["policy"]]) != list(place):
                continue
            bounds = _extent_of(shard)
            if bounds.first <= last and first <= bounds.last:
                return True
        return False

    def require(self, source_policies):
        # type: (dict[Place, dict[str, t.Any]]) -> None
        """Fail unless each policy of the source exists here and retains data at least as long."""
        unfit = []
        for place in sorted(source_policies):
            if not self._retains(place, source_policies[place]["duration_ns"]):
                unfit.append(u" on ".join([quote(place.policy), quote(place.database)]))
        if unfit:
            message = "The target lacks these retention policies, or keeps their points for a shorter time: {0}"
            raise FleetError(
                message.format(name_list(unfit)),
                "the databases and policies of the source",
                "create or alter them, for example with influxdb_metadata",
                reason="policies",
            )

    def _retains(self, place, duration):
        # type: (Place, int) -> bool
        if place not in self.policies:
            return False
        own_duration = self.policies[place].duration
        if own_duration == INFINITE:
            return True
        return 0 < duration <= own_duration

    def set_shard_duration(self, place, duration):
        # type: (Place, int) -> None
        template = u"ALTER RETENTION POLICY {0} ON {1} SHARD DURATION {2}s"
        self.nodes.execute(template.format(quote(place.policy), quote(place.database), duration // BILLION))
        self.policies[place] = self.policies[place]._replace(shard_duration=duration)


def _extent_of(shard):
    # type: (dict[str, t.Any]) -> Extent
    return extent(parse_time(shard["start"]), parse_time(shard["end"]), shard["id"])

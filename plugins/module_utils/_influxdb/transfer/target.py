# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The retention policies and shards of the server or cluster that receives the data."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import bisect
import collections

from ..._errors import FleetError, name_list
from ..._host.store import native
from ..api.metadata import read_metadata, read_shards
from ..api.query import quote
from ..api.timestamps import BILLION, parse_time
from ..metastore.completeness import nanoseconds
from .source import Place, extent, intervals

try:
    from typing import Any, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Policy = collections.namedtuple("Policy", ["duration", "shard_duration"])
"""In nanoseconds. A duration of 0 is infinite."""


class Target(object):
    """policies and extents are by place. The extents are those of the last call of list_shards()."""

    def __init__(self, nodes):
        # type: (Any) -> None
        self.nodes = nodes
        self.policies = {
            Place(database["name"], one["name"]): Policy(
                nanoseconds(one["duration"]), nanoseconds(one["shard_group_duration"] or "0s")
            )
            for database in native(read_metadata(nodes)["databases"])
            for one in database["retention_policies"]
        }
        self.extents = {}  # type: Dict[Place, List[Any]]
        self._intervals = {}  # type: Dict[Place, List[Any]]
        self.list_shards()

    def list_shards(self):
        # type: () -> None
        shards, self.extents = native(read_shards(self.nodes)), {}
        for shard in shards:
            found = extent(parse_time(shard["start"]), parse_time(shard["end"]), shard["id"])
            self.extents.setdefault(Place(shard["database"], shard["policy"]), []).append(found)
        self._intervals = {place: list(intervals(extents)) for place, extents in self.extents.items()}

    def shards(self, span):
        # type: (Any) -> List[int]
        """Return the ids of the shards that overlap a span."""
        found = self._intervals.get(span.place, [])
        near = found[max(0, bisect.bisect(found, (span.first,)) - 1) : bisect.bisect(found, (span.last + 1,))]
        return sorted({number for _first, last, ids in near if last >= span.first for number in ids})

    def is_empty(self, place, first, last):
        # type: (Place, int, int) -> bool
        """Return whether a time range is known to have no values. Clients may have created a shard since the last listing."""
        statement = u"SELECT *::field FROM {0}./.*/ WHERE time >= {1} AND time <= {2} LIMIT 1".format(
            quote(*place), first, last
        )
        try:
            return not self.nodes.query(statement, place.database)
        except FleetError as error:
            if error.facts.get("reason") != "server":
                raise
            return False

    def require(self, policies):
        # type: (Dict[Place, Dict[str, Any]]) -> None
        """Fail unless each policy of the source exists here and retains data at least as long."""
        unfit = sorted(
            place for place, policy in policies.items() if not _retains(self.policies.get(place), policy["duration_ns"])
        )
        if unfit:
            names = name_list([u" on ".join(quote(name) for name in reversed(place)) for place in unfit])
            raise FleetError(
                "The target lacks these retention policies, or keeps their points for a shorter time: {0}".format(
                    names
                ),
                "the databases and policies of the source",
                "create or alter them, for example with influxdb_metadata",
                reason="policies",
            )

    def set_shard_duration(self, place, duration):
        # type: (Place, int) -> None
        database, policy = (quote(name) for name in place)
        self.nodes.execute(
            u"ALTER RETENTION POLICY {0} ON {1} SHARD DURATION {2}s".format(policy, database, duration // BILLION)
        )
        self.policies[place] = self.policies[place]._replace(shard_duration=duration)


def _retains(policy, duration):
    # type: (Optional[Policy], int) -> bool
    return policy is not None and (policy.duration == 0 or 0 < duration <= policy.duration)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Truncates the current shards, unless that would duplicate future-dated points.

After a truncation, points dated later go to new shards. A point that is already stored with such a date stays in the
old shard, so rewriting it stores a second value for the same time.

Unless the operator accepts ACCEPT_FUTURE, every owner of a current shard is therefore asked for such points first, also
in check mode. The cluster's own statistics (_internal) are not searched, and a point that is written after the search
is not seen. The truncation counts only once the metadata shows it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t
from ..._errors import FleetError, name_list
from ..._verdict import ACCEPT_FUTURE
from ..api.metadata import INTERNAL
from ..api.selection import within_limits
from ..api.timestamps import BILLION, format_time, parse_time
from .changes import after_change
from .data_nodes import DataNodes
from .leader import find_leader
from .local_reader import whole_shard
from .routing import groups_of

Params = t.Dict[str, t.Any]
Shard = t.Dict[str, t.Any]


def truncate(params, connect, check_mode, now, data_nodes=DataNodes):
    # type: (Params, t.Callable[[Params], t.Any], bool, str, t.Any) -> dict[str, t.Any]
    """Return the result of influxdb_cluster_truncate. now: RFC3339 in UTC."""
    leader = find_leader(params, connect).client
    cut = parse_time(now) + params["delay"] * BILLION
    current = [shard for shard in leader.shards() if parse_time(shard["end"]) > cut and not shard["truncated"]]
    if not current:
        return {"changed": False, "shards": []}

    leader.require_changeable()
    if ACCEPT_FUTURE not in params["accept"]:
        _refuse_future_points(data_nodes(params, leader.members()), current, cut)
    shard_ids = [shard["id"] for shard in current]
    if not check_mode:
        leader.truncate_shards(params["delay"])
        with after_change():
            _require_truncated(leader, shard_ids)
    return {"changed": True, "shards": shard_ids}


def _require_truncated(leader, shard_ids):
    # type: (t.Any, list[int]) -> None
    still_open = [shard["id"] for shard in leader.shards() if shard["id"] in shard_ids and not shard["truncated"]]
    if still_open:
        message = "Shards {0} were not truncated".format(name_list(still_open))
        raise FleetError(message, remedy="see the logs of the meta nodes", reason="server")


def _refuse_future_points(nodes, shards, cut):
    # type: (DataNodes, list[Shard], int) -> None
    """Fail if a user's shard has a point at or after cut, which is in nanoseconds."""
    user_shards = [shard for shard in shards if shard["database"] != INTERNAL]
    measurements = sorted(_measurements_with_points_from(nodes, user_shards, cut))
    if not measurements:
        return
    remedy = "do not truncate (influxdb_rebalance_truncate: false), or accept {0} if they are never rewritten"
    raise FleetError(
        "There are points dated after the truncation time {0}, in {1}".format(
            format_time(cut), name_list(measurements)
        ),
        "none, because rewriting such a point after the truncation stores a second value for the same time",
        remedy.format(ACCEPT_FUTURE),
        reason=ACCEPT_FUTURE,
    )


def _measurements_with_points_from(nodes, shards, cut):
    # type: (DataNodes, list[Shard], int) -> set[str]
    """Return the full names of the measurements that have a point at or after cut in any replica."""
    measurements = set()
    owners = {owner["address"] for shard in shards for owner in shard["owners"]}
    for address in sorted(owners):
        reader = nodes.reader(address)
        for group in groups_of(shards):
            # The shards of a group have the same retention policy and time range.
            shard = group[0]
            for measurement in reader.columns(shard):
                whole = whole_shard(shard, measurement)
                after_cut = whole._replace(start=max(cut, whole.start))
                for part in reader.parts(after_cut):
                    if any(within_limits(reader.client, part, reader.has_points)):
                        measurements.add(whole.source)
                        break
    return measurements

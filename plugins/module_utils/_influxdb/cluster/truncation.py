# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Truncates the current shards, unless that would duplicate future-dated points."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import FleetError, name_list
from ..api.metadata import INTERNAL
from ..api.selection import within_limits
from ..api.timestamps import BILLION, format_time, parse_time
from .cluster import find_leader
from .data_nodes import DataNodes
from .local_reader import whole_shard
from .routing import groups_of

try:
    from typing import Any, Callable, Dict, Iterator, List  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

ACCEPT_FUTURE = "future-points"


def truncate(params, connect, check_mode, now, data_nodes=DataNodes):
    # type: (Found, Callable[[Found], Any], bool, str, Any) -> Found
    """Return the result of influxdb_cluster_truncate. now: RFC3339 in UTC."""
    leader = find_leader(params, connect)[0]
    cut = parse_time(now) + params["delay"] * BILLION
    current = [shard for shard in leader.shards() if parse_time(shard["end"]) > cut and not shard["truncated"]]
    numbers = [shard["id"] for shard in current]
    if current:
        leader.require_changeable()
        if ACCEPT_FUTURE not in params["accept"]:
            _refuse_future_points(data_nodes(params, leader.members()), current, cut)
    if current and not check_mode:
        leader.truncate_shards(params["delay"])
        left = [shard["id"] for shard in leader.shards() if shard["id"] in numbers and not shard["truncated"]]
        if left:
            raise FleetError(
                "Shards {0} were not truncated".format(name_list(left)),
                remedy="see the logs of the meta nodes",
                reason="server",
            )
    return {"changed": bool(current), "shards": numbers}


def _refuse_future_points(nodes, shards, cut):
    # type: (Any, List[Found], int) -> None
    sources = sorted(set(_written_after(nodes, [shard for shard in shards if shard["database"] != INTERNAL], cut)))
    if sources:
        raise FleetError(
            "There are points dated after the truncation time {0}, in {1}".format(format_time(cut), name_list(sources)),
            "none, because rewriting such a point after the truncation stores a second value for the same time",
            "do not truncate (influxdb_rebalance_truncate: false), or accept {0} if they are never rewritten".format(
                ACCEPT_FUTURE
            ),
            reason=ACCEPT_FUTURE,
        )


def _written_after(nodes, shards, cut):
    # type: (Any, List[Found], int) -> Iterator[str]
    """Yield the measurements that have a point at or after cut in any replica."""
    for address in sorted({owner["address"] for shard in shards for owner in shard["owners"]}):
        reader = nodes.reader(address)
        for group in groups_of(shards):
            for measurement in reader.columns(group[0]):
                part = whole_shard(group[0], measurement)
                if any(within_limits(reader.client, part._replace(start=max(cut, part.start)), reader.has_points)):
                    yield part.source

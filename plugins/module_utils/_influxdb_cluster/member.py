# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Members of a cluster of InfluxDB are added and removed. What the cluster says afterwards counts, not the answer to the request."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError, some
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_cluster.cluster import INTERNAL, find_leader
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_cluster.data_nodes import DataNodes

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

LOOKS = 20
PAUSE = 0.5
"""Seconds between two looks at the cluster: a change is there at once, unless another meta node comes to lead them just then."""


def set_member(params, connect, check_mode, sleep, data_nodes=DataNodes):
    # type: (Found, Callable[[Found], Any], bool, Callable[[float], Any], Any) -> Found
    """What influxdb_cluster_member returns. connect makes a MetaNode out of the module's parameters and one address."""
    leader, _said, nodes = find_leader(params, connect)
    member = _find(leader, params)
    wanted = params["state"] == "present"
    if wanted == (member is not None):
        return {"changed": False, "member": member}
    if member:
        _can_go(member, leader.shards(), params["force"])
    elif params["kind"] == "data":
        _require_empty(data_nodes(params, leader.members()), params["address"], params["force"])
    if check_mode:
        return {"changed": True, "member": None}
    failure = _attempted(_change(leader, member, params, nodes, connect))
    for _look in range(LOOKS):
        member = _find(find_leader(params, connect)[0], params)
        if wanted == (member is not None):
            return {"changed": True, "member": member}
        if failure:
            raise failure
        sleep(PAUSE)
    raise FleetError(
        "The meta nodes answered that it was done, and the cluster does not show it",
        "{0} to be {1}".format(params["address"], params["state"]),
        "see the logs of the meta nodes",
        reason="server",
    )


def _find(leader, params):
    # type: (Any, Found) -> Optional[Found]
    named = [member for member in leader.members() if member["kind"] == params["kind"]]
    return next((member for member in named if member["address"].lower() == params["address"].lower()), None)


def _change(leader, member, params, nodes, connect):
    # type: (Any, Optional[Found], Found, List[Found], Callable[[Found], Any]) -> Callable[[], None]
    """What brings the member in, or out. A meta node that is up has to leave by itself, where it answers for whoever asks."""
    if member is None:
        return lambda: leader.add(params["kind"], params["address"])
    if member["kind"] == "data" or params["force"]:
        return lambda: leader.remove(member, params["force"])
    own = [node for node in nodes if node["reached"] and node["raft_address"] == member["tcp_address"]]
    if not own:
        raise FleetError(
            "{0} is none of the meta nodes that answer".format(member["address"]),
            "the meta node itself among meta_nodes, for it has to leave by itself",
            "name all of them; set force where it is gone for good",
            reason="unreachable",
        )
    return connect(dict(params, host=own[0]["host"], port=own[0]["port"])).leave


def _attempted(change):
    # type: (Callable[[], None]) -> Optional[FleetError]
    """Why it failed, None where it did not. What failed may have been done: the removal of a data node that was down is."""
    try:
        change()
    except FleetError as error:
        return error
    return None


def _require_empty(nodes, address, force):
    # type: (Any, str, bool) -> None
    """Refuse a joining node that has shards: it finds shards by id, and would serve its own as those of the cluster's databases."""
    try:
        shards = nodes.statistics(address, "shard")
    except FleetError as error:
        if force:
            return
        raise FleetError(
            "Cannot check that {0} has no shards. List its HTTP API in data_nodes, or set force if its data and wal directories "
            "are empty. {1}".format(address, error),
            reason="node-unchecked",
        )
    if shards:
        databases = sorted({shard["tags"]["database"] for shard in shards})
        raise FleetError(
            "{0} already has {1} shards, in {2}".format(address, len(shards), some(databases)),
            "an empty node, because its shard ids would collide with the cluster's and mix databases",
            "stop the node, move its meta, data and wal directories aside, and start it again; influxdb_transfer can import them later",
            reason="node-not-empty",
        )


def _can_go(member, shards, force):
    # type: (Found, List[Found], bool) -> None
    """Refuse what would lose data, or leave half of it done."""
    last = [shard for shard in shards if [owner["id"] for owner in shard["owners"]] == [member["id"]]]
    lost = sorted({shard["database"] for shard in last if shard["database"] != INTERNAL})
    if member["kind"] == "data" and lost:
        raise FleetError(
            "{0} has the only copy of {1} shards, in {2}".format(member["address"], len(last), some(lost)),
            "another copy of each, for the cluster would forget them without a word",
            "copy them to other data nodes first (influxd-ctl copy-shard), or remove them",
            reason="last-copy",
        )
    if member["version"] is None and not force:
        raise FleetError(
            "{0} does not tell its release, so that it is down or was just started".format(member["address"]),
            "a member that can be told to leave",
            "start it, or wait; set force where it is gone for good",
            reason="member-silent",
        )

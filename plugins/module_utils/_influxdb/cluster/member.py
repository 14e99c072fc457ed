# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adds and removes cluster members, and confirms each change in the metadata."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import FleetError, name_list
from ..._http import connection
from ..._text import plural
from ..._verdict import ACCEPT_PARTIAL
from ..api.metadata import INTERNAL
from .cluster import find_leader, meta_target
from .data_nodes import DataNodes
from .hinted_handoff import read_queues
from .membership import REATTACH
from .removal import require_redundant
from .survival import has_majority

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

POLLS = 20
PAUSE = 0.5
"""Seconds between polls. A change shows at once, except during a leader election."""


def set_member(params, connect, check_mode, sleep, data_nodes=DataNodes):
    # type: (Found, Callable[[Found], Any], bool, Callable[[float], Any], Any) -> Found
    """Return the result of influxdb_cluster_member. connect makes a MetaNode out of the module's parameters and one address."""
    leader, status, nodes = find_leader(params, connect)
    member = _find(leader, params)
    wanted = params["state"] == "present"
    if wanted and member and member["kind"] == "data":
        _require_joined(leader, data_nodes(params, leader.members()), member["address"])
    if wanted == (member is not None):
        return dict(_other_kind(leader, params), changed=False, member=member)
    leader.require_changeable()
    direct = data_nodes(params, leader.members())
    if not member:
        _require_cluster_address(params, direct)
    if params["kind"] == "meta":
        nodes += _query_unlisted(params, connect, leader.members(), nodes)
        _require_majority(status, nodes, member)
    if member and not params["force"]:
        _require_running(member, nodes, direct)
    warnings = []  # type: List[str]
    if params["kind"] == "data" and member:
        warnings = _require_dispensable(leader, direct, member["address"], params)
    elif params["kind"] == "data":
        warnings = _require_empty(direct, params["address"], params["force"], check_mode)
    if check_mode and not member and not warnings:
        warnings = _address_warnings(params, connect, direct)
    change = _change(leader, member, params, nodes, connect)
    member = None if check_mode else _confirm(params, connect, member, _attempted(change), sleep)
    return {"changed": True, "member": member, "warnings": warnings}


def _require_cluster_address(params, nodes):
    # type: (Found, Any) -> None
    """The meta nodes report these mistakes as "max message size exceeded", if at all."""
    host, _colon, port = params["address"].rpartition(":")
    if not (host and port.isdigit()) or (
        params["kind"] == "data" and nodes.url(params["address"]).endswith(":" + port)
    ):
        raise FleetError(
            "address is {0}".format(params["address"]),
            "HOST:PORT with the bind-address of a data node (8088, not its HTTP port) or the HTTP port of a meta node (8091)",
            "correct address",
            reason="address",
        )


def _address_warnings(params, connect, nodes):
    # type: (Found, Callable[[Found], Any], Any) -> List[str]
    """Predict whether the leader can reach a joining node. A firewall may tell it from this host, so this only warns."""
    if params["kind"] == "data":
        responds = nodes.listens(params["address"])
    else:
        target = meta_target(params, params)
        responds = connection.query_server(target, connect(target).status)["reached"]
    words = "No {kind} node responds to this host at {address}. Check mode assumes that the meta nodes will reach it"
    if responds:
        return []
    return [words.format(**params)]


def _confirm(params, connect, member, failure, sleep):
    # type: (Found, Callable[[Found], Any], Optional[Found], Optional[FleetError], Callable[[float], Any]) -> Optional[Found]
    """Wait until the metadata shows the change, and return the member. member: as before the change. failure: of the request."""
    wanted = member is None
    for _poll in range(POLLS):
        try:
            member = _find(find_leader(params, connect)[0], params)
        except FleetError as error:
            # Removing the leader starts an election.
            if error.facts["reason"] != "no-leader":
                raise
        if wanted == (member is not None):
            return member
        if failure:
            raise failure
        sleep(PAUSE)
    raise FleetError(
        "The meta nodes accepted the change, but the metadata does not show it",
        "{0} to be {1}".format(params["address"], params["state"]),
        "see the logs of the meta nodes",
        reason="server",
    )


def _find(leader, params):
    # type: (Any, Found) -> Optional[Found]
    members = leader.members()
    if not members:
        raise FleetError(
            "The meta node shows no members, so it has lost its quorum", remedy="run again", reason="no-leader"
        )
    named = [member for member in members if member["kind"] == params["kind"]]
    return next((member for member in named if member["address"].lower() == params["address"].lower()), None)


def _other_kind(leader, params):
    # type: (Any, Found) -> Found
    """Return a warning if the address is that of a member of the other kind."""
    other = "meta" if params["kind"] == "data" else "data"
    if params["state"] == "absent" and _find(leader, dict(params, kind=other)):
        return {"warnings": ["{0} is a {1} node. Set kind to {1} to remove it".format(params["address"], other)]}
    return {}


def _change(leader, member, params, nodes, connect):
    # type: (Any, Optional[Found], Found, List[Found], Callable[[Found], Any]) -> Callable[[], None]
    """Select the request that adds or removes the member. A running meta node must be told to leave itself."""
    if member is None:
        return lambda: leader.add(params["kind"], params["address"])
    if member["kind"] == "data" or params["force"]:
        return lambda: leader.remove(member, params["force"])
    own = _endpoints(member, nodes)
    if not own:
        raise FleetError(
            "{0} is not among the meta nodes that respond".format(member["address"]),
            "the meta node itself among meta_nodes, because it must remove itself",
            "list all meta nodes, or set force if this one is gone permanently",
            reason="unreachable",
        )
    return lambda: connect(dict(params, host=own[0]["host"], port=own[0]["port"])).remove(member, False)


def _endpoints(member, meta_nodes):
    # type: (Found, List[Found]) -> List[Found]
    return [node for node in meta_nodes if node["reached"] and node["raft_address"] == member["tcp_address"]]


def _attempted(change):
    # type: (Callable[[], None]) -> Optional[FleetError]
    """Return the request's error, or None. A failed request may still take effect, as when a stopped data node is removed."""
    try:
        change()
    except FleetError as error:
        return error
    return None


def _query_unlisted(params, connect, members, nodes):
    # type: (Found, Callable[[Found], Any], List[Found], List[Found]) -> List[Found]
    """Return the status of the meta nodes that meta_nodes leaves out, queried at their cluster address."""
    targets = [meta_target(params, one) for one in members if one["kind"] == "meta" and not _endpoints(one, nodes)]
    return [connection.query_server(target, connect(target).status) for target in targets]


def _require_majority(leader, nodes, leaving):
    # type: (Found, List[Found], Optional[Found]) -> None
    """Refuse a change of meta nodes that leaves no majority. The leader itself refuses a new node that does not respond."""
    if leaving and leader["peers"] == [leaving["tcp_address"]]:
        raise FleetError(
            "{0} is the only meta node, and its removal would erase all databases and users".format(leaving["address"]),
            remedy="add another meta node first",
            reason="last-meta",
        )
    if not has_majority(nodes, leader["raft_address"], leaving["tcp_address"] if leaving else "", True):
        silent = set(leader["peers"]).difference(
            node["raft_address"] for node in nodes if node.get("leader") == leader["leader"]
        )
        raise FleetError(
            "The meta nodes would have no majority, because these do not respond or follow the leader: "
            + name_list(sorted(silent)),
            remedy="start them and list them in meta_nodes; remove those that are gone permanently first, with force",
            reason="meta-majority",
        )


def _require_joined(leader, nodes, address):
    # type: (Any, Any, str) -> None
    """Refuse a listed data node that has lost its meta directory: add-data does nothing for it. One that is down is not judged."""
    try:
        known = nodes.databases(address)
    except FleetError:
        return
    if known == [] and leader.shards():
        raise FleetError(
            "{0} is listed as a member, but the server at {1} does not know the cluster's databases".format(
                address, nodes.url(address)
            ),
            remedy="check data_nodes. If this is the member and it has its data, {0}. Otherwise replace it".format(
                REATTACH
            ),
            reason="node-not-joined",
        )


def _require_empty(nodes, address, force, check_mode):
    # type: (Any, str, bool, bool) -> List[str]
    """Refuse a joining node that has shards: it finds shards by id, and would serve its own as those of the cluster's databases.

    Returns a warning if check mode cannot tell.
    """
    try:
        shards = nodes.statistics(address, "shard")
    except FleetError as error:
        if force:
            return []
        if check_mode and error.facts["reason"] == "unreachable":
            return [
                "{0} does not respond. Check mode assumes that an earlier task starts it, without shards".format(
                    address
                )
            ]
        raise FleetError(
            "Cannot check that {0} has no shards. List its HTTP API in data_nodes, or set force if its data and wal directories "
            "are empty. {1}".format(address, error),
            reason="node-unchecked",
        )
    if shards:
        databases = sorted({shard["tags"]["database"] for shard in shards})
        raise FleetError(
            "{0} already has {1}, in {2}".format(
                nodes.url(address), plural(len(shards), "shard"), name_list(databases)
            ),
            "an empty node, because its shard ids would collide with the cluster's and mix databases",
            "check address and data_nodes, which may lead to a member under another name. A standalone server joins with its data "
            "through the playbook influxdb_to_enterprise",
            reason="node-not-empty",
        )
    return []


def _require_running(member, meta_nodes, nodes):
    # type: (Found, List[Found], Any) -> None
    """Gossip forgets running members for seconds, so a member without a version is queried directly."""
    if member["version"] or (
        nodes.version(member["address"]) if member["kind"] == "data" else _endpoints(member, meta_nodes)
    ):
        return
    raise FleetError(
        "{0} reports no version and does not respond".format(member["address"]),
        remedy="start it, or set force if it is gone permanently",
        reason="member-silent",
    )


def _require_dispensable(leader, nodes, address, params):
    # type: (Any, Any, str, Found) -> List[str]
    """Refuse to remove a data node that alone holds some values, in a shard or in its hinted handoff queues. Returns warnings."""
    shards = [shard for shard in leader.shards() if shard["database"] != INTERNAL]
    owned = []
    for shard in shards:
        if any(owner["address"] == address for owner in shard["owners"]):
            owned.append(shard["id"])
    warnings = require_redundant(leader, nodes, address, owned, params["accept"], params["force"])
    try:
        queues = read_queues(nodes.reader(address).client)["queues"]
    except FleetError:
        if params["force"] or ACCEPT_PARTIAL in params["accept"]:
            return warnings
        raise
    if any(queues.values()):
        raise FleetError(
            "{0} has writes for other nodes in its hinted handoff queues".format(address),
            remedy="take it out of the load balancers, and wait until they are empty (influxdb_hinted_handoff_info)",
            reason="handoff-waiting",
        )
    return warnings

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adds and removes cluster members, and confirms each change in the metadata.

A data node joins only without shards. It leaves only if other nodes have its values (removal.py) and its hinted
handoff queues are empty. A meta node joins or leaves only if a majority remains, and the last one never leaves.

force removes a member that is down, and adds a data node whose shards cannot be listed or that lacks the members'
authentication. It never waives the majority, the last replica of a shard, or shards and queued writes that were seen.
Check mode makes the same checks.

The response to a request does not show whether it took effect, so only the metadata decides. Writes that are queued on
a leaving node that cannot be queried are not seen, and the cluster's own statistics (_internal) are not protected.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t
from ..._errors import FleetError, name_list, problem_of
from ..._http import connection
from ..._http.addresses import resolve, split_address
from ..._text import plural
from ..._verdict import ACCEPT_PARTIAL
from ..api.metadata import INTERNAL
from .data_nodes import DataNodes
from .hinted_handoff import read_queues
from .hostnames import require_reachable_names
from .identity import Members, listed_member
from .leader import Leader, find_leader, meta_target  # noqa: F401 (read by type comments)
from .membership import REATTACH
from .removal import require_redundant
from .survival import has_majority

Member = t.Dict[str, t.Any]
MetaStatus = t.Dict[str, t.Any]
Params = t.Dict[str, t.Any]
Connect = t.Callable[[Params], t.Any]

POLLS = 20
PAUSE = 0.5
"""Seconds between polls. A change shows at once, except during a leader election."""
FAILED_POLLS = 3
"""Each may take the whole timeout."""

_Change = collections.namedtuple("_Change", ["send", "warnings"])
"""A change that has passed its checks. send() makes the request, and may return the address of a new member."""


def set_member(params, connect, check_mode, sleep, data_nodes=DataNodes, resolve=resolve):
    # type: (Params, Connect, bool, t.Callable[[float], t.Any], t.Any, t.Callable[[str], list[str]]) -> dict[str, t.Any]
    """Return the result of influxdb_cluster_member. connect makes an AdminMetaNode from the parameters and a host."""
    kind = params["kind"]
    should_exist = params["state"] == "present"
    leader = find_leader(params, connect)
    members = Members(params, connect, _read_members(leader), data_nodes, resolve)
    member, own_address = members.identify(kind, params["address"], to_remove=not should_exist)
    if should_exist and member:
        if kind == "data":
            _require_joined(leader.client, members.data_nodes, member["address"])
        unchanged = {"changed": False, "member": member}  # type: dict[str, t.Any]
        warnings = members.name_warnings(params["address"], own_address)
        return dict(unchanged, warnings=warnings) if warnings else unchanged
    if not member and own_address:
        has_been_replaced = not should_exist and members.leads_elsewhere(own_address, params["address"])
        if not has_been_replaced:
            _require_unlisted(members, kind, params["address"], own_address)
    if not should_exist and not member:
        return _already_absent(members, params)

    leader.client.require_changeable()
    if member:
        change = _prepare_removal(params, connect, leader, members.data_nodes, member)
    else:
        change = _prepare_addition(params, connect, leader, members, own_address, check_mode)
    address = own_address or params["address"]
    if check_mode:
        return _result(members, params, address, None, change.warnings)

    if member and kind == "meta":
        params = dict(params, meta_nodes=_remaining_meta_nodes(params, connect, leader, member))
    failure = None
    try:
        address = change.send() or address
    except FleetError as error:
        # A failed request may still take effect, as when a stopped data node is removed.
        failure = error
        failure.facts["warnings"] = change.warnings
    member = _await_change(dict(params, address=address), connect, failure, sleep)
    return _result(members, params, address, member, change.warnings)


def _result(members, params, address, member, warnings):
    # type: (Members, Params, str, t.Optional[Member], list[str]) -> dict[str, t.Any]
    """Return the result of a request. It has changed nothing if only its response showed that the node is a member."""
    before = set(members.addresses(params["kind"]))
    if params["state"] == "present":
        after = before | {address}
    else:
        after = before - {address}
    key = params["kind"] + "_nodes"
    diff = {"before": {key: sorted(before)}, "after": {key: sorted(after)}}
    return {"changed": before != after, "member": member, "warnings": warnings, "diff": diff}


def _read_members(leader):
    # type: (Leader) -> list[Member]
    members = leader.client.members()
    if not members:
        message = "The meta node shows no members, so it has lost its quorum"
        raise FleetError(message, remedy="run again", reason="no-leader")
    return members


def _require_unlisted(members, kind, address, own_address):
    # type: (Members, str, str, str) -> None
    """Refuse a node outside the cluster that has a member's name. It would take that member's place without its data."""
    if listed_member(members.listed, kind, own_address):
        raise FleetError(
            "{0} calls itself {1}, as a member does, but is not part of the cluster".format(address, own_address),
            remedy="give it a hostname of its own. If you mean the member, set address to " + own_address,
            reason="node-not-joined",
        )


def _already_absent(members, params):
    # type: (Members, Params) -> dict[str, t.Any]
    """Return the unchanged result. Raises FleetError if the address seems to mean a member, which would stay."""
    address = params["address"]
    for member in members.listed:
        if member["address"].lower() == address.lower():
            problem = "{0} is a {1} node".format(address, member["kind"])
            raise FleetError(problem, remedy="to remove it, set kind to " + member["kind"], reason="address")
        host, _port = split_address(member["address"])
        near_misses = [text.lower() for text in (host, member["http_address"], member["tcp_address"])]
        if member["kind"] == params["kind"] and address.lower() in near_misses:
            problem = "{0} is listed as {1}".format(address, member["address"])
            raise FleetError(problem, remedy="to remove it, set address to that", reason="address")
    return {"changed": False, "member": None}


def _require_joined(leader, nodes, address):
    # type: (t.Any, DataNodes, str) -> None
    """Refuse a listed data node that has lost its meta directory, because add-data does nothing for it."""
    try:
        databases = nodes.databases(address)
    except FleetError:
        # A node that is down is not judged.
        return
    # None would mean that the node hides its databases from this login.
    if databases == [] and leader.shards():
        message = "{0} is listed as a member, but the server at {1} does not know the cluster's databases"
        remedy = "check data_nodes. If this is the member and it has its data, {0}. Otherwise replace it"
        raise FleetError(
            message.format(address, nodes.url(address)), remedy=remedy.format(REATTACH), reason="node-not-joined"
        )


def _await_change(params, connect, failure, sleep):
    # type: (Params, Connect, t.Optional[FleetError], t.Callable[[float], t.Any]) -> t.Optional[Member]
    """Wait until the metadata shows the change, and return the member, or None after a removal.

    failure: the request's error. If the server has answered with it, the first reading decides.
    """
    should_exist = params["state"] == "present"
    errors = []
    for _poll in range(POLLS):
        try:
            members = _read_members(find_leader(params, connect))
        except FleetError as error:
            # Removing the leader starts an election.
            if error.facts["reason"] != "no-leader":
                errors.append(error)
            if len(errors) == FAILED_POLLS:
                break
        else:
            member = listed_member(members, params["kind"], params["address"])
            if bool(member) == should_exist:
                return member
            if failure and not failure.facts.get("changed"):
                raise failure
        sleep(PAUSE)
    if failure:
        raise _unconfirmed(params, problem_of(failure), failure.facts["reason"])
    if errors:
        raise _unconfirmed(params, problem_of(errors[-1]), errors[-1].facts["reason"])
    raise _unconfirmed(params, "The meta nodes accepted it, but the metadata does not show it", "server")


def _unconfirmed(params, cause, reason):
    # type: (Params, str, str) -> FleetError
    return FleetError(
        "The change was sent, and may still take effect. " + cause,
        "{0} to be {1}".format(params["address"], params["state"]),
        "see the logs of the meta nodes, and run again",
        reason=reason,
        changed=True,
    )


# Adding


def _prepare_addition(params, connect, leader, members, own_address, check_mode):
    # type: (Params, Connect, Leader, Members, t.Optional[str], bool) -> _Change
    """Fail unless the node can join. own_address: what it calls itself, if that is known."""
    nodes = members.data_nodes
    _require_cluster_address(params, members, own_address)
    warnings = require_reachable_names(members, leader.status["host"], params["address"], own_address)
    warnings += members.name_warnings(params["address"], own_address)
    if params["kind"] == "meta":
        # The leader itself refuses a new node that does not respond.
        _require_majority(leader.status, _query_all_meta_nodes(params, connect, leader), without="")
    else:
        _require_no_other_cluster(members, params["address"])
        warnings += _require_empty(nodes, params["address"], params["force"], check_mode)
        warnings += _require_login(members, params["address"], params["force"])

    # A firewall may treat the leader and this host differently, so this only warns.
    if check_mode and not warnings and not _responds_to_this_host(params, connect, nodes):
        template = (
            "No {kind} node responds to this host at {address}. Check mode assumes that the meta nodes will reach it"
        )
        warnings = [template.format(**params)]
    return _Change(lambda: leader.client.add(params["kind"], params["address"]), warnings)


def _require_no_other_cluster(members, address):
    # type: (Members, str) -> None
    meta_nodes = members.other_cluster.get(address)
    if meta_nodes:
        raise FleetError(
            "{0} has joined the cluster of {1}".format(address, name_list(meta_nodes)),
            remedy="correct address and meta_nodes, or remove the node from that cluster first",
            reason="address",
        )


def _require_login(members, address, force):
    # type: (Members, str, bool) -> list[str]
    """Refuse a joining data node that would serve without the members' login. With force, return a warning."""
    problem = _login_problem(members, address)
    if not problem:
        return []
    if force:
        return [problem]
    remedy = "set auth-enabled in its [http] as on the members, and list their HTTP APIs in data_nodes; or set force"
    raise FleetError(problem, remedy=remedy, reason="auth-differs")


def _login_problem(members, address):
    # type: (Members, str) -> str
    nodes = members.data_nodes
    if nodes.requires_login(address) is not False:
        return ""
    exposure = "As a member, {0} serves all of the cluster's data without a login".format(address)
    answers = set()
    for other in members.addresses("data"):
        answers.add(nodes.requires_login(other))
        if True in answers:
            return exposure + ", although the members require one"
    if answers == {None}:
        return exposure + ". Cannot check whether the members require one, because none responds to this host"
    return ""


def _require_cluster_address(params, members, own_address):
    # type: (Params, Members, t.Optional[str]) -> None
    """Refuse an address without a port, or with a data node's HTTP port."""
    host, _colon, port = params["address"].rpartition(":")
    if host and port.isdigit():
        is_data_http_port = params["kind"] == "data" and _is_http_port(members, params["address"], own_address)
        if not is_data_http_port:
            return
    # The meta nodes report these mistakes as "max message size exceeded", if at all.
    raise FleetError(
        "address is {0}".format(params["address"]),
        "HOST:PORT with the bind-address of a data node (8088, not its HTTP port) or the HTTP port of a meta node (8091)",
        "correct address",
        reason="address",
    )


def _is_http_port(members, address, own_address):
    # type: (Members, str, t.Optional[str]) -> bool
    nodes = members.data_nodes
    _host, _colon, port = address.rpartition(":")
    if nodes.url(address).endswith(":" + port):
        return True
    # InfluxDB Enterprise documents no HTTP request to a cluster port, so only a doubtful address gets one.
    if own_address or nodes.version(address):
        return False
    return bool(nodes.is_http_api(address))


def _responds_to_this_host(params, connect, nodes):
    # type: (Params, Connect, DataNodes) -> bool
    """Return whether the joining node can be reached at its cluster address."""
    if params["kind"] == "data":
        return nodes.listens(params["address"])
    return _query_meta_node(params, connect, params["address"])["reached"]


def _require_empty(nodes, address, force, check_mode):
    # type: (DataNodes, str, bool, bool) -> list[str]
    """Refuse a joining data node that has shards. Return a warning if check mode cannot tell."""
    try:
        shards = nodes.statistics(address, "shard")
    except FleetError as error:
        if force:
            return []
        if check_mode and error.facts["reason"] == "unreachable":
            template = "{0} does not respond. Check mode assumes that an earlier task starts it, without shards"
            return [template.format(address)]
        raise FleetError(
            "Cannot check that {0} has no shards. List its HTTP API in data_nodes, or set force if its data and wal directories "
            "are empty. {1}".format(address, error),
            reason="node-unchecked",
        )
    if not shards:
        return []

    # A node finds shards by id, and would serve its own as those of the cluster's databases.
    databases = sorted({shard["tags"]["database"] for shard in shards})
    raise FleetError(
        "{0} already has {1}, in {2}".format(nodes.url(address), plural(len(shards), "shard"), name_list(databases)),
        "an empty node, because its shard ids would collide with the cluster's and mix databases",
        "check address and data_nodes, which may lead to a member under another name. A standalone server joins with its data "
        "through the playbook influxdb_to_enterprise. A member with a new hostname needs influxd-ctl update-data",
        reason="node-not-empty",
    )


# Removing


def _prepare_removal(params, connect, leader, nodes, member):
    # type: (Params, Connect, Leader, DataNodes, Member) -> _Change
    """Fail unless the member can leave."""
    if member["kind"] == "meta":
        return _prepare_meta_removal(params, connect, leader, member)

    # Gossip forgets running members for seconds, so a member without a version is queried directly.
    if not params["force"] and not member["version"] and not nodes.version(member["address"]):
        raise _silent_error(member)
    warnings = _require_dispensable(leader.client, nodes, member["address"], params)
    return _Change(lambda: leader.client.remove(member, params["force"]), warnings)


def _prepare_meta_removal(params, connect, leader, member):
    # type: (Params, Connect, Leader, Member) -> _Change
    meta_nodes = _query_all_meta_nodes(params, connect, leader)
    if leader.status["peers"] == [member["tcp_address"]]:
        raise FleetError(
            "{0} is the only meta node, and its removal would erase all databases and users".format(member["address"]),
            remedy="add another meta node first",
            reason="last-meta",
        )
    _require_majority(leader.status, meta_nodes, without=member["tcp_address"])
    if params["force"]:
        return _Change(lambda: leader.client.remove(member, params["force"]), [])

    # A running meta node must be told to leave itself.
    status = _status_of(member, meta_nodes)
    if status is None and not member["version"]:
        raise _silent_error(member)
    if status is None:
        raise FleetError(
            "{0} is not among the meta nodes that respond".format(member["address"]),
            "the meta node itself among meta_nodes, because it must remove itself",
            "list all meta nodes, or set force if this one is gone permanently",
            reason="unreachable",
        )
    target = dict(params, host=status["host"], port=status["port"])
    return _Change(lambda: connect(target).remove(member, False), [])


def _silent_error(member):
    # type: (Member) -> FleetError
    return FleetError(
        "{0} reports no version and does not respond".format(member["address"]),
        remedy="start it, or set force if it is gone permanently",
        reason="member-silent",
    )


def _require_dispensable(leader, nodes, address, params):
    # type: (t.Any, DataNodes, str, Params) -> list[str]
    """Refuse a data node that alone has some values, in a shard or a hinted handoff queue. Return warnings."""
    owned_ids = []
    for shard in leader.shards():
        if shard["database"] != INTERNAL and any(owner["address"] == address for owner in shard["owners"]):
            owned_ids.append(shard["id"])
    warnings = require_redundant(leader, nodes, address, owned_ids, params["accept"], is_gone=params["force"])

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


# The majority of the meta nodes


def _query_all_meta_nodes(params, connect, leader):
    # type: (Params, Connect, Leader) -> list[MetaStatus]
    """Return the statuses known so far, and those of the other meta nodes, queried at their cluster address."""
    statuses = list(leader.meta_nodes)
    for member in leader.client.members():
        if member["kind"] == "meta" and _status_of(member, leader.meta_nodes) is None:
            statuses.append(_query_meta_node(params, connect, member["address"]))
    return statuses


def _remaining_meta_nodes(params, connect, leader, leaving):
    # type: (Params, Connect, Leader, Member) -> list[Params]
    """Return the meta nodes that can confirm a removal. The option meta_nodes may list only the leaving one."""
    remaining = []
    for node in _query_all_meta_nodes(params, connect, leader):
        if node["reached"] and node["raft_address"] != leaving["tcp_address"]:
            remaining.append({"host": node["host"], "port": node["port"]})
    return remaining


def _query_meta_node(params, connect, address):
    # type: (Params, Connect, str) -> MetaStatus
    target = meta_target(params, address)
    return connection.query_server(target, connect(target).status)


def _status_of(member, meta_nodes):
    # type: (Member, list[MetaStatus]) -> t.Optional[MetaStatus]
    """Return the status that a meta member has reported itself, or None if it has not responded."""
    for node in meta_nodes:
        if node["reached"] and node["raft_address"] == member["tcp_address"]:
            return node
    return None


def _require_majority(leader, meta_nodes, without):
    # type: (MetaStatus, list[MetaStatus], str) -> None
    """Refuse a change that leaves no majority. without: the Raft address of the leaving node, or "" if none leaves."""
    if has_majority(meta_nodes, leader["raft_address"], without, leaves=True):
        return
    followers = {node["raft_address"] for node in meta_nodes if node.get("leader") == leader["leader"]}
    absent = sorted(set(leader["peers"]) - followers)
    raise FleetError(
        "The meta nodes would have no majority, because these do not respond or follow the leader: "
        + name_list(absent),
        remedy="start them and list them in meta_nodes; remove those that are gone permanently first, with force",
        reason="meta-majority",
    )

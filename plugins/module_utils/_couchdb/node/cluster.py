# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Query every member of a cluster and list its health problems."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError, name_list
from ..._http import connection
from ..._text import plural
from ..api.client import NODE_PROXY
from .node import read_node

try:
    from typing import Any, Callable, Dict, Iterable, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

GATHER = ["up", "membership", "name", "maintenance", "replication"]


def read_cluster(params, connect):
    # type: (Dict[str, Any], Callable[[Dict[str, Any]], Any]) -> Found
    """Return the result of cloudant_cluster_info."""
    targets = connection.targets(params, "nodes")
    clients = [connect(target) for target in targets]
    nodes = [_read_member(client, target) for client, target in zip(clients, targets)]
    reached = [node for node in nodes if node["reached"]]
    if not reached:
        raise FleetError(
            "No cluster member responds. {0}".format(nodes[0]["error"]), reason=nodes[0]["reason"], nodes=nodes
        )
    problems = member_problems(nodes, params["members"])
    found = {"nodes": nodes, "names": names(reached), "versions": _versions(reached)}  # type: Found
    if params["databases"]:
        best = best_observer(reached)
        in_service = available(best, reached)
        databases, unreadable = read_databases(clients[nodes.index(best)], set(found["names"]) - in_service)
        found["databases"] = databases
        problems += unreadable
        problems += _short_of_copies(databases, in_service)
        problems += _uneven(databases)
        if len(found["names"]) > 1:
            problems += _without_another_copy(databases)
    return dict(found, problems=problems)


def _read_member(client, target):
    # type: (Any, Dict[str, Any]) -> Found
    """Return a node's state or its error."""

    def read():
        # type: () -> Found
        found = read_node(client, target["host"], GATHER, target.get("name"))
        membership = found.pop("membership")
        return dict(found, **membership)

    return connection.query_server(target, read)


def names(reached):
    # type: (List[Found]) -> List[str]
    """Every name that any node knows, connected or not."""
    return sorted(_union(reached, "all_nodes") | _union(reached, "cluster_nodes"))


def _union(reached, key):
    # type: (List[Found], str) -> Set[str]
    return {name for node in reached for name in node[key]}


def _versions(reached):
    # type: (List[Found]) -> Dict[str, List[str]]
    found = {}  # type: Dict[str, List[str]]
    for node in reached:
        found.setdefault(node["version"], []).append(node["host"])
    return found


def member_problems(nodes, expected):
    # type: (List[Found], Optional[List[str]]) -> List[Found]
    """List membership problems. expected holds the Erlang names, if known."""
    reached = [node for node in nodes if node["reached"]]
    problems = [_unreached(node) for node in nodes if not node["reached"]]
    problems += [_unnamed(node) for node in reached if node["name"] is None]
    problems += _repeated(reached)
    problems += _down(reached)
    problems += _differing(reached)
    problems += _non_members(reached)
    problems += _miscounted(nodes, reached)
    problems += _changed(reached, expected)
    problems += [_not_up(node) for node in reached if node["up"]["status"] != "ok"]
    return problems


def _problem(name, message, nodes=(), databases=()):
    # type: (str, str, Iterable[str], Iterable[str]) -> Found
    return {"id": name, "message": message.rstrip(".") + ".", "nodes": sorted(nodes), "databases": sorted(databases)}


def _called(node):
    # type: (Found) -> str
    return node["name"] or node["host"]


def _list(found):
    # type: (Iterable[str]) -> str
    return name_list(sorted(found)) or "none"


def _unreached(node):
    # type: (Found) -> Found
    return _problem("member-unreached", node["error"], [node["host"]])


def _unnamed(node):
    # type: (Found) -> Found
    message = (
        "{0} does not report its Erlang name, and no unique member has this address. "
        "What to do: name the host as the Erlang name does"
    )
    return _problem("name-unknown", message.format(node["host"]), [node["host"]])


def _repeated(reached):
    # type: (List[Found]) -> List[Found]
    hosts = {}  # type: Dict[str, List[str]]
    for node in reached:
        if node["name"]:
            hosts.setdefault(node["name"], []).append("{0}:{1}".format(node["host"], node["port"]))
    message = (
        "{0} responds at more than one address: {1}. What to do: give each node's own address, not a load balancer's"
    )
    return [
        _problem("name-repeated", message.format(name, _list(found)), [name])
        for name, found in sorted(hosts.items())
        if len(found) > 1
    ]


def _down(reached):
    # type: (List[Found]) -> List[Found]
    down = _union(reached, "cluster_nodes") - _union(reached, "all_nodes")
    if not down:
        return []
    message = (
        "Members that no node is connected to: {0}. What to do: start them; a member that was renamed or is gone for good "
        "has to be removed from the cluster"
    )
    return [_problem("member-down", message.format(_list(down)), down)]


def _differing(reached):
    # type: (List[Found]) -> List[Found]
    """A node with a changed cookie looks healthy and accepts writes, but has no peers."""
    views = {}  # type: Dict[Tuple[Any, ...], List[str]]
    for node in reached:
        views.setdefault((tuple(node["all_nodes"]), tuple(node["cluster_nodes"])), []).append(_called(node))
    if len(views) < 2:
        return []
    said = "; ".join(
        "seen from {0}, connected: {1}, members: {2}".format(_list(group), _list(view[0]), _list(view[1]))
        for view, group in sorted(views.items())
    )
    message = (
        "The nodes do not agree: {0}. What to do: compare their Erlang cookies and names, and the network between them"
    )
    return [_problem("membership-differs", message.format(said), [_called(node) for node in reached])]


def _non_members(reached):
    # type: (List[Found]) -> List[Found]
    strangers = _union(reached, "all_nodes") - _union(reached, "cluster_nodes")
    if not strangers:
        return []
    message = "Connected nodes that are not members: {0}. What to do: stop them, or add them to the cluster"
    return [_problem("member-unknown", message.format(_list(strangers)), strangers)]


def _miscounted(nodes, reached):
    # type: (List[Found], List[Found]) -> List[Found]
    members = _union(reached, "cluster_nodes")
    if len(members) == len(nodes):
        return []
    message = (
        "The cluster has {0} ({1}), but nodes lists {2}. What to do: give the address of every member; "
        "a node that rejoined with another name counts twice"
    )
    queried = {node["name"] for node in reached}
    return [
        _problem(
            "member-count-differs",
            message.format(plural(len(members), "member"), _list(members), len(nodes)),
            members - queried,
        )
    ]


def _changed(reached, expected):
    # type: (List[Found], Optional[List[str]]) -> List[Found]
    if expected is None or sorted(expected) == names(reached):
        return []
    lost, new = set(expected) - set(names(reached)), set(names(reached)) - set(expected)
    message = "The membership has changed: lost {0}, new {1}. What to do: compare -name in vm.args"
    return [_problem("members-changed", message.format(_list(lost), _list(new)), lost | new)]


def _not_up(node):
    # type: (Found) -> Found
    status = node["up"]["status"]
    message = "/_up of {0} reports {1}. What to do: {2}"
    if status in ("maintenance_mode", "nolb"):
        remedy = "find out who set it, and take the node out of maintenance"
        return _problem("in-maintenance", message.format(_called(node), status, remedy), [_called(node)])
    remedy = "wait until the node is ready"
    return _problem("member-not-ready", message.format(_called(node), status, remedy), [_called(node)])


def best_observer(reached):
    # type: (List[Found]) -> Found
    """Return the node in service with the most connections."""
    return max(reached, key=lambda node: (node["up"]["status"] == "ok", len(node["all_nodes"])))


def available(observer, reached):
    # type: (Found, List[Found]) -> Set[str]
    """Return the members that are connected and in service."""
    return set(observer["all_nodes"]) - {node["name"] for node in reached if node["up"]["status"] != "ok"}


def read_databases(client, out):
    # type: (Any, Set[str]) -> Tuple[List[Found], List[Found]]
    """Return each database's shards and security, and problems for unreadable ones. Three requests for each database.

    A problem names the members that are out of service (out) if their absence explains it.
    """
    try:
        listed = client.all_dbs()
    except FleetError as error:
        if error.facts["reason"] == "node-down":
            return [], [_problem("database-unreadable", str(error), out)]
        return [], [_problem("database-unreadable", str(error))]
    databases, unreadable = [], []  # type: List[Found], List[Found]
    for name in sorted(listed):
        try:
            databases.append(client.unless_deleted(name, lambda database: _read_database(client, database)))
        except FleetError as error:
            unreadable.append(_problem("database-unreadable", str(error), _sole_holders(client, name, out), [name]))
    databases = [database for database in databases if database]
    if not databases and not unreadable and _hides_databases(client):  # an empty list would pass every check
        unreadable.append(
            _problem("database-unreadable", "{0} lists no database, although its shard map has some".format(client.url))
        )
    return databases, unreadable


def _hides_databases(client):
    # type: (Any) -> bool
    """Return whether /_all_dbs lists none of the databases in the shard map, which the API exposes from 3.0."""
    if client.api() < NODE_PROXY:
        return False
    mapped = set(client.shard_maps())
    return bool(mapped) and mapped.isdisjoint(client.all_dbs())


def _sole_holders(client, name, out):
    # type: (Any, str, Set[str]) -> Set[str]
    """Return the members out of service that have all replicas of one of the database's ranges."""
    if not out:
        return set()
    try:
        ranges = client.shards(name)
    except FleetError:
        return set()
    holders = set()  # type: Set[str]
    for replicas in ranges.values():
        if set(replicas) <= out:
            holders.update(replicas)
    return holders


def _read_database(client, name):
    # type: (Any, str) -> Found
    shards = client.shards(name)
    if not shards or not all(shards.values()):
        raise FleetError("{0} lists no replica for a range of {1}".format(client.url, to_native(name)), reason="server")
    return {
        "name": name,
        "n": max(len(copies) for copies in shards.values()),
        "shards": shards,
        "security": client.security(name),
        "disk_format": client.database(name).get("disk_format_version"),
    }


def _short_of_copies(databases, there):
    # type: (List[Found], Set[str]) -> List[Found]
    """Report ranges with a replica outside the available members (there)."""
    short = [(database, shard) for database, shard in _ranges(databases) if set(database["shards"][shard]) - there]
    if not short:
        return []
    database, shard = short[0]
    copies = set(database["shards"][shard])
    message = (
        "Shard ranges with unavailable replicas: {0}, among them {1} of {2}, with {3} of {4}. "
        "What to do: restore the members, and wait until they have caught up"
    ).format(len(short), shard, to_native(database["name"]), len(copies & there), len(copies))
    gone = {name for database, shard in short for name in database["shards"][shard]} - there
    return [_problem("shard-copies-missing", message, gone, {database["name"] for database, _shard in short})]


def _uneven(databases):
    # type: (List[Found]) -> List[Found]
    """Report databases whose ranges have different numbers of replicas."""
    names = {
        database["name"] for database, shard in _ranges(databases) if len(database["shards"][shard]) < database["n"]
    }
    if not names:
        return []
    message = (
        "Databases with uneven numbers of replicas: {0}. "
        "What to do: add the missing replicas to the shard map, and wait until they have caught up"
    )
    return [_problem("shard-copies-uneven", message.format(_list(names)), databases=names)]


def _ranges(databases):
    # type: (List[Found]) -> List[Tuple[Found, str]]
    return [(database, shard) for database in databases for shard in sorted(database["shards"])]


def _without_another_copy(databases):
    # type: (List[Found]) -> List[Found]
    """Report databases with a single replica."""
    single = {database["name"] for database in databases if database["n"] == 1}
    if not single:
        return []
    message = (
        "Databases with a single replica: {0}. They are unavailable while their node is out of service. "
        "What to do: accept that, or add replicas first"
    )
    return [_problem("shard-copy-single", message.format(_list(single)), databases=single)]

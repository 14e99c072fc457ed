# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Query every member of a cluster and list its health problems.

/_up alone proves little: a node with another cookie or name reports ok. So the members' views of /_membership are
compared with each other, with the given addresses and, if they are known, with the expected names. With the option
databases, the shard ranges are also checked for replicas that are unavailable, uneven or single.

Whatever cannot be read of a member or a database is a problem. Only a cluster without any response is an error.
Whether the replicas hold the same data is not seen here, but in sync.py.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t
from ..._errors import FleetError, name_list
from ..._http import connection
from ..._text import plural
from ..._version_rules.couchdb import NODE_PROXY
from ..api.client import member_targets
from .node import is_being_rebuilt, read_node

Json = t.Dict[str, t.Any]

GATHER = ["up", "membership", "name", "maintenance", "replication"]
FEW_DATABASES = 10
"""More databases than this are read in bulk."""

Bulk = collections.namedtuple("Bulk", ["shards", "infos"])
"""What bulk requests have returned, by database. What they lack is requested for each database."""

Membership = collections.namedtuple("Membership", ["connected", "members"])
"""One node's all_nodes and cluster_nodes."""

Range = collections.namedtuple("Range", ["database", "bounds", "nodes"])
"""A shard range of a database, and the set of nodes that hold a replica."""


def read_cluster(params, connect):
    # type: (Json, t.Callable[[Json], t.Any]) -> Json
    """Return the result of cloudant_cluster_info."""
    targets = member_targets(params)
    clients = [connect(target) for target in targets]
    nodes = [read_member(client, target) for client, target in zip(clients, targets)]
    reached = [node for node in nodes if node["reached"]]
    if not reached:
        first = nodes[0]
        raise FleetError("No cluster member responds. {0}".format(first["error"]), reason=first["reason"], nodes=nodes)
    problems = member_problems(nodes, params["members"])
    names = _known_names(reached)
    result = {"nodes": nodes, "names": names, "versions": hosts_by_version(reached)}  # type: Json
    if params["databases"]:
        observer = _best_observer(reached)
        in_service = _in_service(observer, reached)
        client = clients[nodes.index(observer)]
        databases, unreadable = _read_databases(client, set(names) - in_service, params["security"])
        result["databases"] = databases
        problems += unreadable
        problems += _unavailable_replicas(databases, in_service)
        problems += _uneven_replicas(databases)
        if len(names) > 1:
            problems += _single_replicas(databases)
    result["problems"] = problems
    return result


def read_member(client, target):
    # type: (t.Any, Json) -> Json
    """Return a node's state or its error."""

    def read():
        # type: () -> Json
        state = read_node(client, target["host"], GATHER, target.get("name"))
        membership = state.pop("membership")
        return dict(state, **membership)

    return connection.query_server(target, read)


def _connected(reached):
    # type: (list[Json]) -> set[str]
    """Return the names to which any node is connected, including its own."""
    names = set()  # type: set[str]
    for node in reached:
        names.update(node["all_nodes"])
    return names


def _members(reached):
    # type: (list[Json]) -> set[str]
    """Return the names that any node lists as members."""
    names = set()  # type: set[str]
    for node in reached:
        names.update(node["cluster_nodes"])
    return names


def _known_names(reached):
    # type: (list[Json]) -> list[str]
    """Return every name that any node knows, connected or not."""
    return sorted(_connected(reached) | _members(reached))


def hosts_by_version(reached):
    # type: (list[Json]) -> dict[str, list[str]]
    hosts = {}  # type: dict[str, list[str]]
    for node in reached:
        hosts.setdefault(node["version"], []).append(node["host"])
    return hosts


def _is_up(node):
    # type: (Json) -> bool
    return node["up"]["status"] == "ok"


def _problem(problem_id, message, nodes=(), databases=()):
    # type: (str, str, t.Iterable[str], t.Iterable[str]) -> Json
    return {
        "id": problem_id,
        "message": message.rstrip(".") + ".",
        "nodes": sorted(nodes),
        "databases": sorted(databases),
    }


def _name_or_host(node):
    # type: (Json) -> str
    return node["name"] or node["host"]


def _listed(names):
    # type: (t.Iterable[str]) -> str
    return name_list(sorted(names)) or "none"


# Members


def member_problems(nodes, expected):
    # type: (list[Json], t.Optional[list[str]]) -> list[Json]
    """List membership problems. expected holds the Erlang names, if known."""
    reached = [node for node in nodes if node["reached"]]
    problems = [_unreached(node) for node in nodes if not node["reached"]]
    problems += [_unnamed(node) for node in reached if node["name"] is None]
    problems += _repeated_names(reached)
    problems += _down_members(reached)
    problems += _differing_membership(reached)
    problems += _connected_non_members(reached)
    problems += _wrong_member_count(nodes, reached)
    if expected is not None:
        problems += _changed_members(reached, expected)
    problems += [_not_up(node) for node in reached if not _is_up(node)]
    return problems


def _unreached(node):
    # type: (Json) -> Json
    return _problem("member-unreached", node["error"], [node["host"]])


def _unnamed(node):
    # type: (Json) -> Json
    message = (
        "{0} does not report its Erlang name, and no unique member has this address. "
        "What to do: name the host as the Erlang name does"
    )
    return _problem("name-unknown", message.format(node["host"]), [node["host"]])


def _repeated_names(reached):
    # type: (list[Json]) -> list[Json]
    addresses_by_name = {}  # type: dict[str, list[str]]
    for node in reached:
        if node["name"]:
            address = "{0}:{1}".format(node["host"], node["port"])
            addresses_by_name.setdefault(node["name"], []).append(address)
    message = (
        "{0} responds at more than one address: {1}. What to do: give each node's own address, not a load balancer's"
    )
    problems = []
    for name, addresses in sorted(addresses_by_name.items()):
        if len(addresses) > 1:
            problems.append(_problem("name-repeated", message.format(name, _listed(addresses)), [name]))
    return problems


def _down_members(reached):
    # type: (list[Json]) -> list[Json]
    down = _members(reached) - _connected(reached)
    if not down:
        return []
    message = (
        "Members that no node is connected to: {0}. "
        "What to do: start them; a member that was renamed or is gone for good has to be removed from the cluster"
    )
    return [_problem("member-down", message.format(_listed(down)), down)]


def _differing_membership(reached):
    # type: (list[Json]) -> list[Json]
    """Report nodes that disagree on who is connected, or on who is a member."""
    # A node with a changed cookie looks healthy and accepts writes, but has no peers.
    nodes_by_membership = {}  # type: dict[Membership, list[str]]
    for node in reached:
        membership = Membership(tuple(node["all_nodes"]), tuple(node["cluster_nodes"]))
        nodes_by_membership.setdefault(membership, []).append(_name_or_host(node))
    if len(nodes_by_membership) < 2:
        return []
    view = "seen from {0}, connected: {1}, members: {2}"
    views = []
    for membership, names in sorted(nodes_by_membership.items()):
        views.append(view.format(_listed(names), _listed(membership.connected), _listed(membership.members)))
    message = (
        "The nodes do not agree: {0}. What to do: compare their Erlang cookies and names, and the network between them"
    )
    return [_problem("membership-differs", message.format("; ".join(views)), [_name_or_host(node) for node in reached])]


def _connected_non_members(reached):
    # type: (list[Json]) -> list[Json]
    non_members = _connected(reached) - _members(reached)
    if not non_members:
        return []
    message = "Connected nodes that are not members: {0}. What to do: stop them, or add them to the cluster"
    return [_problem("member-unknown", message.format(_listed(non_members)), non_members)]


def _wrong_member_count(nodes, reached):
    # type: (list[Json], list[Json]) -> list[Json]
    """Report a cluster with more or fewer members than addresses were given."""
    members = _members(reached)
    if len(members) == len(nodes):
        return []
    message = (
        "The cluster has {0} ({1}), but nodes lists {2}. What to do: give the address of every member; "
        "a node that rejoined with another name counts twice"
    ).format(plural(len(members), "member"), _listed(members), len(nodes))
    not_queried = members - {node["name"] for node in reached}
    return [_problem("member-count-differs", message, not_queried)]


def _changed_members(reached, expected):
    # type: (list[Json], list[str]) -> list[Json]
    names = _known_names(reached)
    if sorted(expected) == names:
        return []
    lost = set(expected) - set(names)
    new = set(names) - set(expected)
    message = "The membership has changed: lost {0}, new {1}. What to do: compare -name in vm.args"
    return [_problem("members-changed", message.format(_listed(lost), _listed(new)), lost | new)]


def _not_up(node):
    # type: (Json) -> Json
    name = _name_or_host(node)
    status = node["up"]["status"]
    if status in ("maintenance_mode", "nolb"):
        problem_id = "in-maintenance"
        remedy = "find out who set it, and take the node out of maintenance"
        if is_being_rebuilt(node):
            remedy = "finish its rebuild with dbfleet.upgrade.restore"
    else:
        problem_id = "member-not-ready"
        remedy = "wait until the node is ready"
    return _problem(problem_id, "/_up of {0} reports {1}. What to do: {2}".format(name, status, remedy), [name])


# Databases


def _best_observer(reached):
    # type: (list[Json]) -> Json
    """Return the node with the most connections, among those in service if there are any."""
    candidates = [node for node in reached if _is_up(node)] or reached
    return max(candidates, key=lambda node: len(node["all_nodes"]))


def _in_service(observer, reached):
    # type: (Json, list[Json]) -> set[str]
    """Return the nodes that are connected to the observer, except those whose /_up does not report ok."""
    not_up = {node["name"] for node in reached if not _is_up(node)}
    return set(observer["all_nodes"]) - not_up


def _read_databases(client, out_of_service, with_security):
    # type: (t.Any, set[str], bool) -> tuple[list[Json], list[Json]]
    """Return each database's description, and problems for unreadable ones.

    A problem names the members that are out of service if their absence explains it.
    """
    try:
        names = client.all_dbs()
    except FleetError as error:
        if error.facts["reason"] == "node-down":
            return [], [_problem("database-unreadable", str(error), out_of_service)]
        return [], [_problem("database-unreadable", str(error))]
    bulk = _read_in_bulk(client, names)
    databases = []
    problems = []
    for name in sorted(names):
        try:
            database = client.unless_deleted(name, lambda listed: _read_database(client, listed, bulk, with_security))
        except FleetError as error:
            responsible = _holders_of_unavailable_ranges(client, name, out_of_service)
            problems.append(_problem("database-unreadable", str(error), responsible, [name]))
            continue
        if database:
            databases.append(database)
    # An empty list would pass every check.
    if not databases and not problems and _hides_databases(client):
        message = "{0} lists no database, although its shard map has some".format(client.url)
        problems.append(_problem("database-unreadable", message))
    return databases, problems


def _read_in_bulk(client, names):
    # type: (t.Any, list[str]) -> Bulk
    if len(names) <= FEW_DATABASES:
        return Bulk({}, {})
    try:
        return Bulk(client.bulk_shards(), client.bulk_info(names))
    except FleetError:  # single requests show which database is the cause
        return Bulk({}, {})


def _read_database(client, name, bulk, with_security):
    # type: (t.Any, str, Bulk, bool) -> Json
    shards = bulk.shards.get(name) or client.shards(name)
    if not shards or not all(shards.values()):
        raise FleetError("{0} lists no replica for a range of {1}".format(client.url, to_native(name)), reason="server")
    database = {"name": name, "n": max(len(nodes) for nodes in shards.values()), "shards": shards}
    if with_security:
        database["security"] = client.security(name)
    info = bulk.infos.get(name) or client.database(name)
    database["disk_format"] = info.get("disk_format_version")
    return database


def _hides_databases(client):
    # type: (t.Any) -> bool
    """Return whether /_all_dbs lists none of the databases in the shard map."""
    if not NODE_PROXY.applies_to(client.api()):  # the clustered port does not expose the shard map
        return False
    mapped = set(client.shard_maps())
    return bool(mapped) and mapped.isdisjoint(client.all_dbs())


def _holders_of_unavailable_ranges(client, database, out_of_service):
    # type: (t.Any, str, set[str]) -> set[str]
    """Return the members out of service that have all replicas of one of the database's ranges."""
    if not out_of_service:
        return set()
    try:
        ranges = client.shards(database)
    except FleetError:
        return set()
    holders = set()  # type: set[str]
    for nodes in ranges.values():
        if set(nodes) <= out_of_service:
            holders.update(nodes)
    return holders


def _unavailable_replicas(databases, in_service):
    # type: (list[Json], set[str]) -> list[Json]
    """Report the ranges that have a replica on a node that is not in service."""
    degraded = []
    unavailable_nodes = set()  # type: set[str]
    for database in databases:
        for bounds, nodes in sorted(database["shards"].items()):
            unavailable = set(nodes) - in_service
            if unavailable:
                degraded.append(Range(database["name"], bounds, set(nodes)))
                unavailable_nodes.update(unavailable)
    if not degraded:
        return []
    example = degraded[0]
    available_count = len(example.nodes & in_service)
    message = (
        "Shard ranges with unavailable replicas: {0}, among them {1} of {2}, with {3} of {4}. "
        "What to do: restore the members, and wait until they have caught up"
    ).format(len(degraded), example.bounds, to_native(example.database), available_count, len(example.nodes))
    names = {shard_range.database for shard_range in degraded}
    return [_problem("shard-copies-missing", message, unavailable_nodes, names)]


def _uneven_replicas(databases):
    # type: (list[Json]) -> list[Json]
    """Report databases whose ranges have different numbers of replicas."""
    names = set()
    for database in databases:
        if any(len(nodes) < database["n"] for nodes in database["shards"].values()):
            names.add(database["name"])
    if not names:
        return []
    message = (
        "Databases with uneven numbers of replicas: {0}. "
        "What to do: add the missing replicas to the shard map, and wait until they have caught up"
    )
    return [_problem("shard-copies-uneven", message.format(_listed(names)), databases=names)]


def _single_replicas(databases):
    # type: (list[Json]) -> list[Json]
    """Report databases with a single replica."""
    names = {database["name"] for database in databases if database["n"] == 1}
    if not names:
        return []
    message = (
        "Databases with a single replica: {0}. They are unavailable while their node is out of service. "
        "What to do: accept that, or add replicas first"
    )
    return [_problem("shard-copy-single", message.format(_listed(names)), databases=names)]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that the other members of a cluster can rebuild one that has lost its data.

They must be healthy apart from its absence, have a file of each of its shards, and agree on that shard's _security.
Whether their files hold every write is not seen: nothing is left to compare them with.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools

from ... import _annotations as t
from ..._errors import FleetError
from ..._version_rules.couchdb import NODE_PROXY, READS_BOTH
from ..api.api import url_path
from ..api.client import member_targets
from ..config import shared_settings
from .cluster import hosts_by_version, member_problems, read_member

Json = t.Dict[str, t.Any]

SECOND_READING = 1.0
"""Seconds after which a database with a fault is read again, because a client may be changing it."""


def read_peers(params, connect, sleep):
    # type: (Json, t.Callable[[Json], t.Any], t.Callable[[float], t.Any]) -> Json
    """Return the result of cloudant_cluster_info with the option lost."""
    name = params["lost"]
    targets = member_targets(params)
    clients = [connect(target) for target in targets]
    nodes = [read_member(client, target) for client, target in zip(clients, targets)]
    reached = [node for node in nodes if node["reached"]]
    if not reached:
        raise FleetError("No peer responds. {0}".format(nodes[0]["error"]), reason=nodes[0]["reason"], nodes=nodes)

    problems = member_problems([_without(name, node) for node in nodes], None)
    lost = {
        "is_member": all(name in node["cluster_nodes"] for node in reached),
        "is_connected": any(name in node["all_nodes"] for node in reached),
    }  # type: Json
    if not problems and all(NODE_PROXY.applies_to(client.api()) for client in clients):
        by_name = {node["name"]: client for node, client in zip(nodes, clients)}
        lost.update(_survey_shards(by_name, name, sleep))
        lost["has_new_hashes"] = any(_has_new_hashes(client) for client in clients)
    return {"nodes": nodes, "versions": hosts_by_version(reached), "problems": problems, "lost": lost}


def _without(name, node):
    # type: (str, Json) -> Json
    """Return a peer's state as if the cluster lacked the member."""
    if not node["reached"]:
        return node
    reduced = dict(node)
    for key in ("all_nodes", "cluster_nodes"):
        reduced[key] = [member for member in node[key] if member != name]
    return reduced


def _has_new_hashes(client):
    # type: (t.Any) -> bool
    """Return whether a peer has or writes password hashes that no version before 3.4 can read."""
    if not READS_BOTH.applies_to(client.api()):
        return False
    settings = shared_settings.flattened(client.request("GET", url_path("_node", "_local", "_config")))
    function = settings.get(("chttpd_auth", "pbkdf2_prf")) or settings.get(("couch_httpd_auth", "pbkdf2_prf"))
    return function != "sha" or bool(shared_settings.admins_with_new_hash(settings))


def _survey_shards(clients, name, sleep):
    # type: (dict[str, t.Any], str, t.Callable[[float], t.Any]) -> Json
    first = clients[min(clients)]
    maps = first.shard_maps()
    faults = _faults(clients, name, maps)
    if faults:
        sleep(SECOND_READING)
        maps = first.shard_maps()
        faults = _faults(clients, name, {database: maps[database] for database in faults if database in maps})
    survey = {"shards": 0, "sole": [], "disputed": []}  # type: Json
    for ranges in maps.values():
        survey["shards"] += sum(name in nodes for _shard, nodes in ranges.values())
    for database, fault in sorted(faults.items()):
        survey["sole"] += fault["sole"]
        if fault["is_disputed"]:
            survey["disputed"].append(database)
    return survey


def _faults(clients, name, maps):
    # type: (dict[str, t.Any], str, Json) -> dict[str, Json]
    """Return the databases that have a shard without a copy on a peer, or different _security objects."""
    faults = {}
    for database in maps:
        read = functools.partial(_read_database, clients, name, maps[database])
        found = clients[min(clients)].unless_deleted(database, read)
        if found and (found["sole"] or found["is_disputed"]):
            faults[database] = found
    return faults


def _read_database(clients, name, ranges, database):
    # type: (dict[str, t.Any], str, Json, str) -> Json
    sole = []
    objects = []  # type: list[t.Any]
    for bounds, (shard, nodes) in sorted(ranges.items()):
        if name not in nodes:
            continue
        holders = [node for node in nodes if node in clients]
        replies = [clients[node].find(url_path("_node", node, shard, "_security")) for node in holders]
        found = [security for security in replies if security is not None]
        if not found:
            sole.append({"database": database, "range": bounds})
        objects += found
    return {"sole": sole, "is_disputed": any(security != objects[0] for security in objects)}

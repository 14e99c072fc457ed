# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the facts of a database node from module results."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._release import canonical
from ..._node.changes import last_change, package_facts, revision_facts, swap_id, unfinished
from ..._records import Change, Facts, NodeInfo, NodeSummary, Recovery
from ..._versions import parse

PORT = 5984
SWAP_ID = swap_id("couchdb")


class DbNode(NodeInfo):
    """The fact cloudant_db_node."""

    product: str
    server: Facts | None  # the result of cloudant_node_info; None if it failed
    api: Facts  # reason and message of that failure
    running: str
    version: str  # from before an interrupted change
    resume: Facts  # the maintenance record of that change, or {}
    name: str  # the Erlang name
    hosts: list[str]  # the cluster's inventory names, this node first
    nodes: list[Facts]  # their addresses
    pending: list[str]  # what a restart would change; only status looks
    rollback_obstacle: str  # likewise


class CloudantChange(Change):
    one_way: bool  # the old version is uninstalled


def addresses(
    names: Sequence[str], hostvars: Mapping[str, Any], port: int, erlang: Sequence[str] = ()
) -> list[dict[str, Any]]:
    """Return the API address of each member. erlang lists their Erlang names, where known."""
    own = dict(zip(names, erlang, strict=False))
    if names and "cloudant_db_port" in hostvars[names[0]]:
        port = PORT  # an inventory variable of this host does not apply to its peers
    return [_address(name, hostvars[name], port) | _named(own.get(name)) for name in names]


def _address(name: str, facts: Mapping[str, Any], port: int) -> dict[str, Any]:
    """Prefer what the host resolved itself, because hostvars lacks play variables. Hosts outside the run have no facts."""
    if resolved := facts.get("cloudant_db_endpoint"):
        return {"host": str(resolved["host"]), "port": int(resolved["port"])}
    host = facts.get("cloudant_db_host") or facts.get("ansible_host") or name
    return {"host": str(host), "port": int(facts.get("cloudant_db_port") or port)}


def _named(name: str | None) -> dict[str, str]:
    return {"name": name} if name else {}


def node_record(
    info: NodeInfo, response: Facts, note: Facts, names: Sequence[str], nodes: Sequence[Facts], product: str
) -> DbNode:
    """Combine the results of node_info and cloudant_node_info with the maintenance record (note).

    names and nodes are the cluster's hosts and addresses, this node first.
    An unfinished change resumes from its original version, whichever version is running.
    """
    server = dict(response) if "version" in response else None
    running = server["version"] if server else canonical(info["package"].get("upstream") or "")
    resuming = dict(note) or _unfinished(info)
    return {
        **info,
        "product": product,
        "server": server,
        "api": {"reason": response.get("reason"), "message": response.get("msg") or "no response"},
        "running": running,
        "resume": resuming,
        "name": (server or {}).get("name") or resuming.get("node") or nodes[0].get("name") or "",
        "hosts": list(names),
        "nodes": list(nodes),
        "pending": [],
        "rollback_obstacle": "",
        "version": resuming["from"] if resuming else running,
    }


def _unfinished(info: NodeInfo) -> dict[str, Any]:
    """Return {id, from, to} of an unfinished swap, or {}."""
    swap = unfinished(info, SWAP_ID)
    return {"id": swap["id"], "from": swap["source"], "to": swap["target"]} if swap else {}


def summary(node: DbNode, package: Facts, cluster: str, rank: int) -> NodeSummary:
    """Return the planner's input. A node with an unfinished change goes first in its cluster."""
    needed = 2 * (int(package.get("size") or 0) + int(package.get("installed_size") or 0))
    return {
        "product": node["product"],
        "version": node["version"],
        "arch": node["package"].get("arch") or "",
        "package_manager": node["package"].get("manager") or "",
        "package": package_facts(package),
        **revision_facts(node, package),
        "cluster": cluster,
        "rank": -1 if node["resume"] else rank,
        "state_dir_free": node["disk"]["state_dir"]["free"],
        "disk_needed": needed,
    }


def recovery_state(node: DbNode) -> Recovery:
    """Return the unfinished change and the last finished one, for recover and rollback."""
    resume = node["resume"]
    unfinished = _unfinished_change(resume) if resume else None
    return {
        "unfinished": unfinished,
        "last": last_change(node, SWAP_ID, node["running"]),
        "locked": node["state"]["lock"] is not None,
    }


def _unfinished_change(resume: Facts) -> CloudantChange:
    change: Change = {"id": resume["id"], "source": resume["from"], "target": resume["to"]}
    return {**change, "one_way": bool(resume.get("one_way"))}


def hides_name(info: NodeInfo, product: str) -> bool:
    """Return whether Erlang names must be read from vm.args, because the API does not report them before 2.2."""
    version = parse(info["package"].get("upstream") or "")
    return product == "cloudant" or (version is not None and version.release < (2, 2))

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the facts of a database node from module results."""

from __future__ import annotations

from collections.abc import Sequence

from ....module_utils._release import canonical
from ....module_utils._version_rules.couchdb import LOCAL_ALIAS
from ..._node.changes import last_change, package_facts, revision_facts, swap_id, unfinished
from ..._records import Facts, HostVars, Result
from ..._records.node import Change, NodeInfo, NodeSummary, Recovery
from ..._records.packages import PackageInfo
from ..._versions import parse

PORT = 5984
SWAP_ID = swap_id("couchdb")
FIRST_RANK = -1
"""Lower ranks are changed first within a cluster."""


class DbNode(NodeInfo):
    """The fact cloudant_db_node."""

    product: str
    server: Facts | None  # the result of cloudant_node_info; None if it failed
    api: Facts  # reason and message of that failure
    running: str  # the version that the server reports, or else the package's
    version: str  # the same, or the version from before an interrupted change
    resume: Facts  # the maintenance record of that change, or {}
    name: str  # the Erlang name, or "" if it is unknown
    hosts: list[str]  # the cluster's inventory names, this node first
    nodes: list[Facts]  # their addresses
    pending: list[str]  # what a restart would change; filled only for the playbook status
    rollback_obstacle: str  # why the last upgrade cannot be rolled back; likewise


class CloudantChange(Change):
    one_way: bool  # the old version is uninstalled


def addresses(names: Sequence[str], hostvars: HostVars, port: int, erlang: Sequence[str] = ()) -> list[Result]:
    """Return host, port and, where known, the Erlang name of each member.

    names are inventory names, this node first, and erlang has the same order. port is this node's cloudant_db_port.
    """
    erlang_names = dict(zip(names, erlang, strict=False))
    default_port = port
    if names and "cloudant_db_port" in hostvars[names[0]]:
        default_port = PORT  # an inventory variable of this host does not apply to its peers
    members = []
    for name in names:
        member = _address(name, hostvars[name], default_port)
        if erlang_names.get(name):
            member["name"] = erlang_names[name]
        members.append(member)
    return members


def _address(name: str, variables: Facts, default_port: int) -> Result:
    """Return host and port of a member's API."""
    # Prefer what the host resolved itself, because hostvars lacks play variables.
    if endpoint := variables.get("cloudant_db_endpoint"):
        return {"host": str(endpoint["host"]), "port": int(endpoint["port"])}
    # Hosts outside the run have no facts.
    host = variables.get("cloudant_db_host")
    if not host:
        host = variables.get("ansible_host") or name
    port = variables.get("cloudant_db_port") or default_port
    return {"host": str(host), "port": int(port)}


def node_record(
    info: NodeInfo, response: Facts, note: Facts, names: Sequence[str], nodes: Sequence[Facts], product: str
) -> DbNode:
    """Combine the results of node_info (info) and cloudant_node_info (response) with the maintenance record (note).

    names and nodes are the cluster's hosts and addresses, this node first.
    An unfinished change resumes from its original version, whichever version is running.
    """
    if "version" in response:
        server = dict(response)
        running = response["version"]
    else:
        server = None
        running = canonical(info["package"].get("upstream") or "")
    resume = dict(note) or _unfinished_swap(info)
    return {
        **info,
        "product": product,
        "server": server,
        "api": {
            "reason": response.get("reason"),
            "message": response.get("msg") or "no response",
            "message_parts": response.get("msg_parts"),
        },
        "running": running,
        "resume": resume,
        "name": _erlang_name(server, resume, nodes),
        "hosts": list(names),
        "nodes": list(nodes),
        "pending": [],
        "rollback_obstacle": "",
        "version": resume["from"] if resume else running,
    }


def _erlang_name(server: Facts | None, resume: Facts, nodes: Sequence[Facts]) -> str:
    """Return the node's Erlang name from the server, the maintenance record or vm.args, or else ""."""
    if server and server.get("name"):
        return server["name"]
    if resume.get("node"):
        return resume["node"]
    return nodes[0].get("name") or ""


def _unfinished_swap(info: NodeInfo) -> Result:
    """Return an unfinished swap in the form of a maintenance record, or {}."""
    swap = unfinished(info, SWAP_ID)
    if not swap:
        return {}
    return {"id": swap["id"], "from": swap["source"], "to": swap["target"]}


def summary(node: DbNode, package: PackageInfo, cluster: str, rank: int) -> NodeSummary:
    """Return the planner's input. A node with an unfinished change goes first in its cluster."""
    package_bytes = int(package.get("size") or 0) + int(package.get("installed_size") or 0)
    return {
        "product": node["product"],
        "version": node["version"],
        "arch": node["package"].get("arch") or "",
        "package_manager": node["package"].get("manager") or "",
        "package": package_facts(package),
        **revision_facts(node, package),
        "cluster": cluster,
        "rank": FIRST_RANK if node["resume"] else rank,
        "state_dir_free": node["disk"]["state_dir"]["free"],
        "disk_needed": 2 * package_bytes,
    }


def recovery_state(node: DbNode) -> Recovery:
    """Return the unfinished change and the last finished one, for recover and rollback."""
    resume = node["resume"]
    return {
        "unfinished": _unfinished_change(resume) if resume else None,
        "last": last_change(node, SWAP_ID, node["running"]),
        "locked": node["state"]["lock"] is not None,
    }


def _unfinished_change(resume: Facts) -> CloudantChange:
    return {
        "id": resume["id"],
        "source": resume["from"],
        "target": resume["to"],
        "one_way": bool(resume.get("one_way")),
    }


def hides_name(info: NodeInfo, product: str) -> bool:
    """Return whether Erlang names must be read from vm.args, because the API does not report them."""
    version = parse(info["package"].get("upstream") or "")
    if product == "cloudant":  # even Cloudant Local 1.1.0 has only the API of CouchDB 2.0
        return True
    return version is not None and not LOCAL_ALIAS.applies_to(version.release)

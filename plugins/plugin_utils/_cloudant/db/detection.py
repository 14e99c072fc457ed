# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the facts of a database node from module results."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._release import canonical
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.changes import package_facts, swap_id, unfinished
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Facts, NodeInfo
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import parse, same

PORT = 5984
SWAP_ID = swap_id("couchdb")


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


def looked_at(
    look: NodeInfo, answer: Facts, note: Facts, names: Sequence[str], nodes: Sequence[Facts], product: str
) -> dict[str, Any]:
    """Combine the results of node_info and cloudant_node_info with the maintenance record (note).

    names and nodes are the cluster's hosts and addresses, this node first.
    An unfinished change resumes from its original version, whichever version is running.
    """
    asked = dict(answer) if "version" in answer else None
    running = asked["version"] if asked else canonical(look["package"].get("upstream") or "")
    under_way = dict(note) or _unfinished(look)
    return {
        **look,
        "product": product,
        "server": asked,
        "api": {"reason": answer.get("reason"), "message": answer.get("msg") or "no response"},
        "running": running,
        "resume": under_way,
        "name": (asked or {}).get("name") or under_way.get("node") or nodes[0].get("name") or "",
        "hosts": list(names),
        "nodes": list(nodes),
        "version": under_way["from"] if under_way else running,
    }


def _unfinished(look: NodeInfo) -> dict[str, Any]:
    """Return {id, from, to} of an unfinished swap, or {}."""
    swap = unfinished(look, SWAP_ID)
    return {"id": swap["id"], "from": swap["source"], "to": swap["target"]} if swap else {}


def summary(node: Facts, package: Facts, cluster: str, rank: int) -> dict[str, Any]:
    """Return the planner's input. A node with an unfinished change goes first in its cluster."""
    needed = 2 * (int(package.get("size") or 0) + int(package.get("installed_size") or 0))
    return {
        "product": node["product"],
        "version": node["version"],
        "arch": node["package"].get("arch") or "",
        "package_manager": node["package"].get("manager") or "",
        "package": package_facts(package),
        "cluster": cluster,
        "rank": -1 if node["resume"] else rank,
        "state_dir_free": node["disk"]["state_dir"]["free"],
        "disk_needed": needed,
    }


def kept(node: Facts) -> dict[str, Any]:
    """Return the unfinished change and the last finished one, for recover and rollback."""
    resume = node["resume"]
    unfinished = _unfinished_change(resume) if resume else None
    ids = [name.split("-") for name in node["state"]["backups"] if SWAP_ID.match(name)]
    last = next((parts for parts in reversed(ids) if same(parts[2], node["running"])), None)
    return {
        "unfinished": unfinished,
        "last": {"id": "-".join(last), "source": last[1], "target": last[2]} if last else None,
        "locked": node["state"]["lock"] is not None,
    }


def _unfinished_change(resume: Facts) -> dict[str, Any]:
    change = {"id": resume["id"], "source": resume["from"], "target": resume["to"]}
    return {**change, "one_way": bool(resume.get("one_way"))}


def hides_name(look: NodeInfo, product: str) -> bool:
    """Return whether Erlang names must be read from vm.args, because the API does not report them before 2.2."""
    version = parse(look["package"].get("upstream") or "")
    return product == "cloudant" or (version is not None and version.release < (2, 2))

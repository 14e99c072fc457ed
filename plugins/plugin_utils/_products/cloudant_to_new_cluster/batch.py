# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the databases of a run, and decides which earlier verifications still hold."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ....module_utils._couchdb.api.names import USERS, is_cluster_local, matching
from ....module_utils._couchdb.compare.view_digest import hashed
from ....module_utils._verdict import accepted_ids
from ..._records import Facts, NodeInfo, NodeSummary
from .state import changes, load

CLOUDANT_INTERNAL = ("metrics", "metrics_app", "stats", "dbs", "nodes")
OCCUPIED = "documents-there"


def select(old: Facts, patterns: Sequence[str]) -> tuple[list[str], list[str]]:
    """Return the databases to migrate, smallest first, and Cloudant's internal ones, which only an exact name selects."""
    sizes = old.get("databases") or {}
    names = {name for name in matching(sizes, patterns) if name == USERS or not name.startswith("_")}
    names = {name for name in names if not is_cluster_local(name)}
    internal = names.intersection(CLOUDANT_INTERNAL).difference(patterns) if old.get("product") == "cloudant" else set()
    return sorted(names - internal, key=lambda name: (sizes[name], name)), sorted(internal)


def plan_batch(stored: Facts, old: Facts, new: Facts, request: Facts) -> dict[str, Any]:
    """Return what a run has to do.

    old and new are results of couchdb_info, failed or not. request has patterns, the urls of both clusters, finish and accept.
    """
    cluster = new.get("uuid") or request["urls"][1]
    state = stored if stored["cluster"] == cluster else load({"cluster": cluster})
    sources = sorted({*state["sources"], request["urls"][0]})
    patterns = [str(pattern) for pattern in request["patterns"]]
    databases, internal = select(old, patterns)
    unselected = sorted(set(select(old, ["*"])[0]) - set(databases))
    jobs = _jobs(new, sources)
    targets = new.get("details") or {}
    entries, lost = _current_entries(state["databases"], databases, targets)
    entries = {**{name: {} for name in jobs}, **entries}
    occupied = [name for name in databases if name not in entries and name in targets and not targets[name]["empty"]]
    entries = {**{name: {} for name in databases}, **{name: {"merged": True} for name in occupied}, **entries}
    engines = hashed([_engine(old), _engine(new)])
    accept = accepted_ids(request["accept"])
    modified = {
        name: sorted(found) for name in databases if (found := changes(entries[name], "source", old["details"][name]))
    }
    entries |= {name: {**entries[name], "written": True} for name, found in modified.items() if "seq" in found}
    pending = [
        name
        for name in databases
        if name in modified or name in lost or not _is_still_verified(entries[name], targets.get(name), engines, accept)
    ]
    deleted = sorted(
        name
        for name, entry in entries.items()
        if name not in old.get("databases", entries) and not entry.get("finished")
    )
    all_finished = _is_finished(state, entries, databases, patterns)
    exempted = set(new.get("exempted", ()))
    leftover = bool(exempted) or any(entries[name].get("finished") for name in jobs)
    finish = bool(request["finish"] or all_finished)
    return {
        "state": {**state, "sources": sources, "databases": entries},
        "urls": request["urls"],
        "patterns": patterns,
        "databases": databases,
        "pending": pending,
        "in_use": [
            name for name in databases if "counts" in entries[name] and (finish or entries[name].get("finished"))
        ],
        "unselected": len(unselected),
        "remaining": [name for name in unselected if not entries.get(name, {}).get("finished")],
        "internal": internal,
        "occupied": occupied,
        "modified": modified,
        "lost": sorted(lost),
        "deleted": deleted,
        "jobs": sorted({*jobs, *pending}),
        "exempted": sorted(exempted - set(pending)),  # a replication removes its own
        "engines": engines,
        "finish": finish,
        "moved": all_finished and "version" in new and not (pending or leftover or deleted),
    }


def _jobs(new: Facts, sources: Sequence[str]) -> list[str]:
    """Return the databases for which the new cluster holds a replication document of this migration."""
    parts = (name.split(" ") for name in new.get("replications") or ())
    return [words[-1] for words in parts if any(words == ["dbfleet", url, words[-1], words[-1]] for url in sources)]


def _current_entries(stored: Facts, databases: Sequence[str], targets: Facts) -> tuple[dict[str, Any], set[str]]:
    """Return the entries without those whose target was deleted or recreated, and the finished databases that lost data there."""
    entries, lost = dict(stored), set()
    for name in set(databases) & set(stored):
        entry = stored[name]
        found = changes(entry, "target", targets[name]) if name in targets else {"created"}
        shrunk = "documents" in found and targets[name]["mark"]["documents"] < entry["marks"]["target"]["documents"]
        if entry.get("finished") and (shrunk or found & {"created", "purges"}):
            lost.add(name)
        if "created" in found:
            del entries[name]
    return entries, lost


def _is_still_verified(entry: Facts, target: Facts | None, engines: int, accept: Sequence[str]) -> bool:
    """Return whether the verification of an unchanged source still holds. A finished target belongs to the applications."""
    if "marks" not in entry:
        return False
    if entry.get("finished"):
        return True
    return (
        not changes(entry, "target", target) and entry["engines"] == engines and set(entry["accepted"]) <= set(accept)
    )


def _is_finished(state: Facts, entries: Facts, databases: Sequence[str], patterns: Sequence[str]) -> bool:
    """Without databases, as after the old cluster was decommissioned, only the recorded patterns can decide."""
    if databases:
        return all(entries[name].get("finished") for name in databases)
    return bool(patterns) and set(patterns) <= set(state["patterns"])


def _engine(info: Facts) -> list[Any]:
    return [
        info.get("version"),
        {name: value for name, value in (info.get("settings") or {}).items() if "query_server" in name},
    ]


def baselines(batch: Facts) -> dict[str, Any]:
    """Return the option baselines of couchdb_metadata."""
    entries = batch["state"]["databases"]
    return {
        name: entries[name].get("marks", {}).get("source", {}) for name in batch["pending"] if "counts" in entries[name]
    }


def target_since(batch: Facts) -> dict[str, Any]:
    """Return the option target_since of couchdb_compare."""
    return {name: batch["state"]["databases"][name].get("since", 0) for name in batch["in_use"]}


def summary(node: NodeInfo, batch: Facts, old: Facts, new: Facts, cluster: str) -> NodeSummary:
    """Return the fact fleet_node. If a cluster is unreachable, the versions stay empty and a finding explains it."""
    both = "version" in old and "version" in new
    return {
        "product": old.get("product") or "couchdb",
        "version": old["version"] if both else "",
        "target_version": new["version"] if both else "",
        "moved": batch["moved"],
        "arch": node["package"].get("arch") or "",
        "package_manager": node["package"].get("manager") or "",
        "package": None,
        "cluster": cluster,
        "rank": 0,
        "state_dir_free": node["disk"]["state_dir"]["free"],
        "disk_needed": 0,
    }

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the databases of a run, and decides which earlier verifications still hold.

A batch is the databases that the run's patterns select. A database is pending, to be copied and compared, unless it was
verified and neither side has changed since. Another server version or query server, or a difference that is no longer
accepted, also ends a verification. Once a database is finished, its target belongs to the applications. It is pending
again only together with a blocker (after_switch.py).

The decision rests on the marks in the state file (state.py), on the finish markers in the new cluster, and on
couchdb_info. No document is read, and a state file that was written for another new cluster is ignored.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from ....module_utils._couchdb.api.names import USERS, is_cluster_local, matching
from ....module_utils._couchdb.compare.view_digest import hashed
from ....module_utils._couchdb.migrate import finish_marker
from ....module_utils._verdict import accepted_ids
from ..._records import Facts, Result
from ..._records.node import NodeInfo, NodeSummary
from . import after_switch
from .state import changes, load

CLOUDANT_INTERNAL = ("metrics", "metrics_app", "stats", "dbs", "nodes")
OCCUPIED = "documents-there"
"""The finding id for documents that only the new cluster has. Accepting it merges the databases."""


class Selection(NamedTuple):
    databases: list[str]  # to migrate, smallest first
    internal: list[str]  # Cloudant Local's own, which match a pattern and are left out


def select(old: Facts, patterns: Sequence[str]) -> Selection:
    """Return the databases of the old cluster that the patterns select.

    Of the system databases, only _users is migrated. An internal one of Cloudant Local needs its exact name.
    """
    sizes = old.get("databases") or {}
    names = {name for name in matching(sizes, patterns) if _can_migrate(name)}
    internal: set[str] = set()
    if old.get("product") == "cloudant":
        internal = names.intersection(CLOUDANT_INTERNAL).difference(patterns)
    smallest_first = sorted(names - internal, key=lambda name: (sizes[name], name))
    return Selection(smallest_first, sorted(internal))


def _can_migrate(name: str) -> bool:
    if name.startswith("_") and name != USERS:
        return False
    return not is_cluster_local(name)


def plan_batch(stored: Facts, old: Facts, new: Facts, request: Facts) -> Result:
    """Return what a run has to do.

    stored is the state file. old and new are results of couchdb_info, failed or not. request has patterns, finish,
    accept, and the urls of the old and the new cluster. If the result has source_since, plan again with unreplicated
    in the request: that result of couchdb_compare by database. Besides urls, patterns and unreplicated, the result has:

    state       the state file, with an entry for each selected database
    databases   the selected databases, smallest first
    pending     those of them to copy and compare
    in_use      those that were verified once, and that applications may now use in the new cluster
    occupied    those that no run has copied, and that already have documents in the new cluster
    modified    unfinished ones whose source changed since the verification, each with the changed keys of its mark
    lost        finished ones that have lost data in the new cluster
    late        finished ones with later writes in the old cluster
    source_since  the option of couchdb_compare that finds what a copy would change in databases that are in use
    unselected  the number of databases that the patterns leave out
    remaining   those of them that are not finished
    internal    see Selection
    deleted     unfinished databases in the state that the old cluster no longer has
    orphaned    those of them that the new cluster still has
    jobs        the databases that have or will get a replication document
    exempted    databases that are not pending, where an interrupted run left an exemption from validation
    engines     a hash of both servers' versions and query server settings
    finish      the run ends the batch
    moved       the batch is finished, and nothing is left to do
    """
    old_url, new_url = request["urls"]
    cluster = new.get("uuid") or new_url
    state = stored if stored["cluster"] == cluster else load({"cluster": cluster})
    sources = sorted({*state["sources"], old_url})
    patterns = [str(pattern) for pattern in request["patterns"]]
    databases, internal = select(old, patterns)
    unselected = sorted(set(select(old, ["*"]).databases) - set(databases))
    jobs = _databases_with_jobs(new, sources)
    targets = new.get("details") or {}

    unreplicated = request.get("unreplicated", {})

    known = _with_marked_finishes(state["databases"], databases, old, targets, sources)
    lost = set()
    for name in databases:
        if after_switch.has_lost_data(known.get(name, {}), old["details"][name], targets.get(name)):
            lost.add(name)
    begun = _begun_entries(known, databases, targets, jobs, lost)
    occupied = [name for name in databases if name not in begun and _has_documents(targets, name)]
    entries = _all_entries(databases, occupied, begun)
    finished = {name for name, entry in entries.items() if entry.get("finished")}
    source_since = _sequences_to_inspect(entries, databases, old, targets, bool(request["finish"]))
    late = [name for name in databases if after_switch.has_late_writes(entries[name], unreplicated.get(name))]
    for name in late:  # it is stored only if preflight passes, so the operator has accepted it
        entries[name] = {**entries[name], "reopened": True, "written": True}
    modified = _source_changes(entries, [name for name in databases if name not in finished], old)
    for name, changed_keys in modified.items():
        if "seq" in changed_keys:
            entries[name] = {**entries[name], "written": True}

    engines = hashed([_engine(old), _engine(new)])
    accept = accepted_ids(request["accept"])
    pending = []
    for name in databases:
        if name in finished:
            is_pending = name in lost or name in late
        else:
            is_pending = name in modified or not _is_still_verified(entries[name], targets.get(name), engines, accept)
        if is_pending:
            pending.append(name)

    is_batch_finished = _is_batch_finished(state, finished, databases, patterns, old)
    finish = bool(request["finish"] or is_batch_finished)
    verified_once = [name for name in databases if "counts" in entries[name]]
    in_use = [name for name in verified_once if finish or name in finished]
    remaining = [name for name in unselected if name not in finished]
    deleted = _deleted_in_source(entries, finished, old)
    if is_batch_finished:  # a repeated run does not answer for other batches
        deleted = matching(deleted, patterns)
    exempted = set(new.get("exempted", ()))
    has_leftovers = bool(exempted) or any(name in finished for name in jobs)
    has_work = bool(pending or deleted or has_leftovers)
    return {
        "state": {**state, "sources": sources, "databases": entries},
        "urls": request["urls"],
        "patterns": patterns,
        "databases": databases,
        "pending": pending,
        "in_use": in_use,
        "unselected": len(unselected),
        "remaining": remaining,
        "internal": internal,
        "occupied": occupied,
        "modified": modified,
        "lost": sorted(lost),
        "late": late,
        "source_since": source_since,
        "unreplicated": unreplicated,
        "deleted": deleted,
        "orphaned": [name for name in deleted if name in new.get("databases", ())],
        "jobs": sorted({*jobs, *pending}),
        "exempted": sorted(exempted - set(pending)),  # a replication removes its own
        "engines": engines,
        "finish": finish,
        "moved": is_batch_finished and "version" in new and not has_work,
    }


def _databases_with_jobs(new: Facts, sources: Sequence[str]) -> list[str]:
    """Return the databases for which the new cluster holds a replication document of this migration."""
    databases = []
    for document_id in new.get("replications") or ():
        words = document_id.split(" ")
        database = words[-1]
        # The id is "dbfleet SOURCE_URL SOURCE_DATABASE TARGET_DATABASE".
        if any(words == ["dbfleet", url, database, database] for url in sources):
            databases.append(database)
    return databases


def _is_target_replaced(entry: Facts, target: Facts | None) -> bool:
    """Return whether a database is missing in the new cluster, or was recreated there since its verification."""
    return target is None or "created" in changes(entry, "target", target)


def _with_marked_finishes(
    stored: Facts, databases: Sequence[str], old: Facts, targets: Facts, urls: list[str]
) -> Result:
    """Return the stored entries, and a finished one for each database that only its marker shows to be finished."""
    entries = dict(stored)
    for name in databases:
        if entries.get(name, {}).get("finished"):
            continue
        marker = targets.get(name, {}).get("finish_marker")
        if marker and finish_marker.names_source(marker, finish_marker.source_ids(urls, old["uuid"], name)):
            entries[name] = {"finished": True, "counts": [0, 0], "source_seq": marker["source_seq"]}
    return entries


def _begun_entries(
    stored: Facts, databases: Sequence[str], targets: Facts, jobs: Sequence[str], lost: set[str]
) -> Result:
    """Return an entry for each database that a run has begun to copy, by the state file or a replication document.

    A selected database loses its stored entry if its target was deleted or recreated. A finished one must be lost too.
    """
    selected = set(databases)
    entries: Result = {name: {} for name in jobs}
    for name, entry in stored.items():
        stays_finished = entry.get("finished") and name not in lost
        if name in selected and not stays_finished and _is_target_replaced(entry, targets.get(name)):
            continue
        entries[name] = entry
    return entries


def _has_documents(targets: Facts, name: str) -> bool:
    return name in targets and not targets[name]["empty"]


def _all_entries(databases: Sequence[str], occupied: Sequence[str], begun: Facts) -> Result:
    """Return the entries that exist, and a new one for each other selected database."""
    entries: Result = {name: {} for name in databases}
    for name in occupied:
        entries[name] = {"merged": True}  # it is stored only if preflight passes, so the operator has accepted it
    entries.update(begun)
    return entries


def _source_changes(entries: Facts, databases: Sequence[str], old: Facts) -> dict[str, list[str]]:
    """Return the changed keys of the mark, for each database whose source has changed since its verification."""
    modified = {}
    for name in databases:
        if changed_keys := changes(entries[name], "source", old["details"][name]):
            modified[name] = sorted(changed_keys)
    return modified


def _sequences_to_inspect(entries: Facts, databases: Sequence[str], old: Facts, targets: Facts, finish: bool) -> Result:
    sequences = {}
    for name in databases:
        since = after_switch.sequence_to_inspect(entries[name], old["details"][name], targets.get(name), finish)
        if since is not None:
            sequences[name] = since
    return sequences


def _deleted_in_source(entries: Facts, finished: set[str], old: Facts) -> list[str]:
    """Return the unfinished databases that the old cluster no longer has."""
    if "databases" not in old:  # it is unreachable
        return []
    return sorted(set(entries) - finished - set(old["databases"]))


def _is_still_verified(entry: Facts, target: Facts | None, engines: int, accept: Sequence[str]) -> bool:
    """Return whether the verification of an unfinished database with an unchanged source still holds."""
    if "marks" not in entry:
        return False
    if changes(entry, "target", target):
        return False
    if entry["engines"] != engines:
        return False
    return set(entry["accepted"]) <= set(accept)


def _is_batch_finished(
    state: Facts, finished: set[str], databases: Sequence[str], patterns: Sequence[str], old: Facts
) -> bool:
    if databases:
        return set(databases) <= finished
    if "databases" in old and matching(finished, patterns):  # they were deleted in the old cluster
        return True
    # Once the old cluster is decommissioned, only the recorded patterns can decide.
    return bool(patterns) and set(patterns) <= set(state["patterns"])


def _engine(info: Facts) -> list[object]:
    """Return what the results of a server's views and functions depend on. Its hash is stored in the state file."""
    settings = info.get("settings") or {}
    query_server_settings = {name: value for name, value in settings.items() if "query_server" in name}
    return [info.get("version"), query_server_settings]


def baselines(batch: Facts) -> Result:
    """Return the option baselines of couchdb_metadata: the source's mark of each pending database that was verified."""
    marks = {}
    for name in batch["pending"]:
        entry = batch["state"]["databases"][name]
        if "counts" in entry:
            marks[name] = entry.get("marks", {}).get("source", {})  # an entry from format 1 has no marks
    return marks


def target_since(batch: Facts) -> Result:
    """Return the option target_since of couchdb_compare: after which sequence clients may have written to a target."""
    return {name: batch["state"]["databases"][name].get("since", 0) for name in batch["in_use"]}


def summary(node: NodeInfo, batch: Facts, old: Facts, new: Facts, cluster: str) -> NodeSummary:
    """Return the fact fleet_node. If a cluster is unreachable, the versions stay empty and a finding explains it."""
    both_respond = "version" in old and "version" in new
    return {
        "product": old.get("product") or "couchdb",
        "version": old["version"] if both_respond else "",
        "target_version": new["version"] if both_respond else "",
        "moved": batch["moved"],
        "arch": node["package"].get("arch") or "",
        "package_manager": node["package"].get("manager") or "",
        "package": None,
        "cluster": cluster,
        "rank": 0,
        "state_dir_free": node["disk"]["state_dir"]["free"],
        "disk_needed": 0,
    }

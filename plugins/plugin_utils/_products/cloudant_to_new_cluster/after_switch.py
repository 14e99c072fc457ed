# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Protects the databases that the applications use in the new cluster from what happens in the old one.

A finished database is not written again without a decision. Retiring its source needs none, and is never copied by
itself: deleting or purging documents, recreating the database, and changing design documents, _security or limits.
Only two things are a known harm, and each is a blocker whose acceptance copies the database again:

late-writes     the old cluster has documents or updates that the new one lacks
target-changed  the new cluster has lost the database or some of its documents, and the old one still has documents

A replication cannot leave out the deletions. So destructive-copy blocks as well, if it would delete documents that the
applications use. That includes a verified database whose switch was not recorded by a finish yet.

An entry is a database's entry in the state file. source and target are its details in the results of couchdb_info;
target is None if the new cluster lacks the database.
"""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._errors import name_list
from ....module_utils._text import plural
from ..._node.checks import finding
from ..._records import Facts, Finding
from .checks import findings_naming
from .state import changes

LATE_WRITES = "late-writes"
DESTRUCTIVE_COPY = "destructive-copy"

MAY_BE_RECREATED = {"created", "head"}
"""The keys of a mark whose change can mean that its sequence belongs to an earlier database of that name."""


def has_lost_data(entry: Facts, source: Facts, target: Facts | None) -> bool:
    """Return whether a finished database has lost data in the new cluster that a further copy could bring back."""
    if not entry.get("finished") or source.get("emptied"):
        return False
    if target is None:
        return True
    changed_keys = changes(entry, "target", target)
    if "created" in changed_keys:
        return True
    if "documents" not in changed_keys:
        return False
    # The count includes deleted documents, so only a purge lowers it on purpose.
    verified = entry["marks"]["target"]
    was_purged = target["mark"]["purges"] > verified["purges"]
    return target["mark"]["documents"] < verified["documents"] and not was_purged


def sequence_to_inspect(entry: Facts, source: Facts, target: Facts | None, finish: bool) -> object | None:
    """Return the sequence after which the source's changes must be inspected before a copy, or None if none must."""
    if target is None:
        return None
    if entry.get("finished"):
        if source.get("emptied") and not entry.get("reopened"):
            return None
        if "marks" not in entry:
            return entry.get("source_seq", 0)
    else:
        has_switched = finish or "seq" in changes(entry, "target", target)
        if not has_switched and not source.get("emptied"):
            return None
    changed_keys = changes(entry, "source", source)
    if changed_keys & MAY_BE_RECREATED:
        return 0
    if "seq" in changed_keys:
        return entry["marks"]["source"]["seq"]
    return None


def has_late_writes(entry: Facts, unreplicated: Facts | None) -> bool:
    """Return whether a finished database has writes in the old cluster that no verification has covered.

    unreplicated is that result of couchdb_compare, or None if the source was not inspected.
    """
    if not entry.get("finished"):
        return False
    if entry.get("reopened"):  # they may have been copied, but can have caused conflicts
        return True
    return unreplicated is not None and unreplicated["writes"]["documents"] > 0


def blockers(batch: Facts) -> Iterator[Finding]:
    """Yield the decisions that a batch needs before it writes to databases that the applications use."""
    if batch["late"]:
        described = name_list([_with_late_ids(name, batch) for name in batch["late"]])
        yield finding(
            LATE_WRITES,
            "blocker",
            f"Written in the old cluster after the migration finished: {described}",
            f"stop the client that still writes there. Then add {LATE_WRITES} to fleet_accept to copy these writes, which"
            " can conflict with newer ones, or delete the documents in the old cluster to discard them",
            subjects=batch["late"],
        )
    yield from findings_naming(
        "target-changed",
        "blocker",
        batch["lost"],
        "The new cluster has lost these databases, or documents of them, after the migration finished",
        "if that is intended, delete them in the old cluster too, or leave them out of cloudant_to_new_cluster_databases."
        " Otherwise add target-changed to fleet_accept to copy them again",
    )
    yield from _destructive_copy_findings(batch)


def _with_late_ids(name: str, batch: Facts) -> str:
    writes = batch["unreplicated"].get(name, {}).get("writes")
    if not writes or not writes["documents"]:
        return f"{name} (copied, but not verified)"
    return f"{name} ({plural(writes['documents'], 'document')} such as {writes['first'][0]})"


def _destructive_copy_findings(batch: Facts) -> Iterator[Finding]:
    counts = {}
    for name in batch["pending"]:
        unreplicated = batch["unreplicated"].get(name)
        if not unreplicated:
            continue
        count = unreplicated["deletions"]["documents"]
        # Until the finish, design documents are fixed in the old cluster. Afterwards a change can be a ban on writes.
        if batch["state"]["databases"][name].get("finished"):
            count += unreplicated["designs"]["documents"]
        if count:
            counts[name] = count
    if not counts:
        return
    described = name_list([f"{name} ({plural(count, 'document')})" for name, count in counts.items()])
    yield finding(
        DESTRUCTIVE_COPY,
        "blocker",
        f"A copy would delete documents, or replace design documents, that the applications may use in the new cluster: {described}",
        "to keep the new cluster's data, save any late writes and delete these databases in the old cluster."
        f" To apply the old cluster's changes, add {DESTRUCTIVE_COPY} to fleet_accept",
        subjects=counts,
        amount=sum(counts.values()),
    )

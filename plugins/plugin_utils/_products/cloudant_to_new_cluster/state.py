# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The state file of a migration, cloudant_to_new_cluster.json.

cluster    the uuid or URL of the new cluster
sources    the URLs of the old cluster that replication documents were written for
patterns   the database patterns of finished batches
databases  an entry for each database that a run began to copy, with these optional members:

merged     the new cluster had documents of its own, and the operator accepted that
counts     documents in the old cluster, and how many of them the new one has; present once verified
marks      both sides at the last verification (Metadata.mark)
engines    a hash of both servers' versions and query server settings at that time
since      the target's sequence when it was last verified before the switch
written    source documents may have been written since the last verification
accepted   the differences and gaps that the operator accepted, by finding id
notes      facts that are not losses
finished   the applications use the new cluster
reopened   the operator has decided to copy late writes after the finish, and they are not verified yet
source_seq in place of marks, if the finish is known only from the new cluster (migrate/finish_marker.py)
"""

from __future__ import annotations

from ....module_utils._errors import FleetError
from ..._records import Facts, Result

FORMAT = 2


def load(stored: Facts) -> Result:
    """Return the content of a state file in the current format. For {}, return the state of a new migration."""
    if stored.get("format") == FORMAT:
        return dict(stored)
    if "format" in stored:
        raise FleetError(
            "cloudant_to_new_cluster.json was written by a newer version of the collection", remedy="use that version"
        )
    # Format 1 has no key "format". It has no marks either, so its databases are compared again.
    is_finished = stored.get("state") in ("finishing", "moved")
    databases = {}
    for name, counts in stored.get("compared", {}).items():
        databases[name] = {"counts": counts, "finished": is_finished, "written": True}
    return {"format": FORMAT, "cluster": stored.get("cluster"), "sources": [], "patterns": [], "databases": databases}


def sequences(state: Facts, side: str) -> Result:
    """Return the sequence of the source or target at each database's last verification."""
    return {name: entry["marks"][side]["seq"] for name, entry in state["databases"].items() if "marks" in entry}


def changes(entry: Facts, side: str, details: Facts | None) -> set[str]:
    """Return the keys of the source's or target's mark that changed since the verification, if there was one.

    details are the database's in a result of couchdb_info, or None if it no longer exists. The key "seq" stands for
    written documents, and "created" for a deleted or recreated database.
    """
    if "marks" not in entry:
        return set()
    if details is None:
        return {"created"}
    verified_mark = entry["marks"][side]
    # The text of a sequence depends on which replicas responded, so couchdb_info looks for writes in the changes feed.
    comparable_keys = [key for key in verified_mark if key != "seq"]
    changed_keys = {key for key in comparable_keys if verified_mark[key] != details["mark"][key]}
    if details["written"]:
        changed_keys.add("seq")
    if not verified_mark["created"]:
        # An upgrade to 3.3 makes the creation time visible.
        changed_keys.discard("created")
    return changed_keys


def finished(batch: Facts) -> Result:
    """Return the state with the batch's databases finished, including those that only the new cluster still has."""
    state = batch["state"]
    entries = dict(state["databases"])
    for name in batch["deleted"]:
        if name not in batch["orphaned"]:
            del entries[name]
    for name in (*batch["databases"], *batch["orphaned"]):
        entries[name] = {**entries[name], "finished": True}
    return {**state, "databases": entries, "patterns": sorted({*state["patterns"], *batch["patterns"]})}


def to_mark(batch: Facts) -> Result:
    """Return the option finished of couchdb_replication: the verified source sequence of what this finish completes."""
    entries = batch["state"]["databases"]
    completed = {*batch["pending"], *batch["orphaned"]}
    completed.update(name for name in batch["databases"] if not entries[name].get("finished"))
    # A run can have been interrupted between the state file and the markers.
    completed.update(name for name in batch["jobs"] if entries.get(name, {}).get("finished"))
    verified = sequences(batch["state"], "source")
    return {name: verified.get(name, entries[name].get("source_seq", 0)) for name in sorted(completed)}

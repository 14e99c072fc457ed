# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The state file of a migration, cloudant_to_new_cluster.json.

cluster    the uuid or URL of the new cluster
sources    the URLs of the old cluster that replication documents were written for
patterns   the database patterns of finished batches
databases  an entry for each database that a run began to copy, with these optional members:

merged     the new cluster had documents of its own, and the user accepted that
counts     documents in the old cluster, and how many of them the new one has; present once verified
marks      both sides at the last verification (Metadata.mark)
engines    a hash of both servers' versions and query server settings at that time
since      the target's sequence when it was last verified before the switch
written    source documents may have been written since the last verification
accepted   the differences and gaps that the user accepted, by finding id
notes      facts that are not losses
finished   the applications use the new cluster
"""

from __future__ import annotations

from typing import Any

from ....module_utils._errors import FleetError
from ..._records import Facts

FORMAT = 2


def load(stored: Facts) -> dict[str, Any]:
    """Return the content of a state file in the current format. Format 1 has no marks, so its databases are compared again."""
    if stored.get("format") == FORMAT:
        return dict(stored)
    if "format" in stored:
        raise FleetError(
            "cloudant_to_new_cluster.json was written by a newer version of the collection", remedy="use that version"
        )
    finished = stored.get("state") in ("finishing", "moved")
    databases = {
        name: {"counts": counts, "finished": finished, "written": True}
        for name, counts in stored.get("compared", {}).items()
    }
    return {"format": FORMAT, "cluster": stored.get("cluster"), "sources": [], "patterns": [], "databases": databases}


def sequences(state: Facts, side: str) -> dict[str, Any]:
    """Return the sequence of the source or target at each database's last verification."""
    return {name: entry["marks"][side]["seq"] for name, entry in state["databases"].items() if "marks" in entry}


def changes(entry: Facts, side: str, details: Facts | None) -> set[str]:
    """Return which members of a side's mark changed since the verification. details come from couchdb_info."""
    if "marks" not in entry:
        return set()
    if details is None:
        return {"created"}
    found = {key for key, value in entry["marks"][side].items() if key != "seq" and value != details["mark"][key]}
    if not entry["marks"][side]["created"]:
        # An upgrade to 3.3 makes the creation time visible.
        found.discard("created")
    return found | {"seq"} if details["written"] else found


def finished(batch: Facts) -> dict[str, Any]:
    """Return the state after the selected batch is finished."""
    state = batch["state"]
    done = {name: {**state["databases"][name], "finished": True} for name in (*batch["databases"], *batch["deleted"])}
    return {
        **state,
        "databases": {**state["databases"], **done},
        "patterns": sorted({*state["patterns"], *batch["patterns"]}),
    }

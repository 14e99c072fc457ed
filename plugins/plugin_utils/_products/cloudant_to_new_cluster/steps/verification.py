# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The comparison, its assessment, the verdict, and the end of a batch."""

from __future__ import annotations

from .....module_utils._verdict import objection
from ...._node.gates import fail_on
from .. import results, state
from ..scope import Migration
from .replication import compare, replication_options


def compare_databases(db: Migration) -> None:
    db.comparison = compare(db, db.batch["pending"], with_views=True)


def assess_comparison(db: Migration) -> None:
    """Copy and compare incomplete databases again, and record the verified ones."""
    comparison = db.comparison
    if names := results.incomplete(comparison):
        # A replication never returns to a document before its checkpoint, such as one purged in the new cluster.
        db.api_client.call("couchdb_replication", **replication_options(db), databases=names, since_seq="0")
        repeated = compare(db, names, with_views=True)
        comparison = {"databases": {**comparison["databases"], **repeated["databases"]}, "recopied": names}
    db.batch = results.assess(db.batch, comparison, db.fleet.accept)
    db.host.write_json(db.state_file, db.batch["state"])


def require_verified(db: Migration) -> None:
    """Query both clusters again, and fail on an objection. Without a finish, the run then waits for the operator."""
    fleet = db.fleet
    batch = db.batch
    old = db.query("source", batch["state"], details=db.databases)
    new = db.query("target", batch["state"])
    verdict = results.verdict(batch, old, new, fleet.accept)
    fleet.fingerprint = verdict["record"]
    fleet.phase_detail = verdict["detail"]
    db.fleet.acceptable += verdict["acceptable"]
    fail_on(verdict["objection"])
    if not batch["finish"]:
        fleet.waiting = (
            f"{verdict['headline']}. Point the applications to it, then run again with"
            " -e cloudant_to_new_cluster_finish=true"
        )


def finish_batch(db: Migration) -> None:
    """Record the batch as finished, if its comparison permits that."""
    fail_on(objection(db.fleet.fingerprint))
    # If the run is interrupted after this, the next one finds the remaining replication documents and removes them.
    db.host.write_json(db.state_file, state.finished(db.batch))
    db.fleet.phase_detail = "replication documents removed; the old cluster keeps its data"


def remove_replications(db: Migration) -> None:
    """Mark the finished databases, and delete the replication documents, which hold both clusters' passwords."""
    finished = state.to_mark(db.batch)
    db.api_client.call(
        "couchdb_replication",
        **db.pair,
        databases=sorted({*db.batch["jobs"], *finished}),
        finished=finished,
        former_sources=db.batch["state"]["sources"],
        in_use=db.batch["in_use"],
        state="absent",
    )

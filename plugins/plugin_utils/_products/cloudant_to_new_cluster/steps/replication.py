# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that copy databases, and the module calls that the comparison shares with them."""

from __future__ import annotations

from collections.abc import Sequence

from .....module_utils._errors import FleetError
from ...._node.checks import some
from ...._records import Facts, Result
from ...._steps.errors import ModuleError
from .. import results
from ..batch import baselines
from ..hosts import client_options
from ..scope import Migration


def replication_options(db: Migration) -> Facts:
    """Return the options with which couchdb_replication copies databases and waits for them."""
    return {
        **db.pair,
        "state": "completed",
        "in_use": db.batch["in_use"],
        "force": True,  # preflight has decided on finished databases, and a comparison judges rejected documents
        "parallel": db.parallel,
        "limit": db.limit,
    }


def compare(db: Migration, names: Sequence[str], with_views: bool) -> Result:
    """Return the result of couchdb_compare. The caller assesses the databases that failed."""
    result = db.api_client.attempt(
        "couchdb_compare",
        **db.pair,
        databases=names,
        views=with_views,
        functions=with_views,
        sample=db.sample,
        target_since=db.target_since,
        work_dir=db.work_dir or None,
    )
    if "databases" not in result:
        raise ModuleError(result)
    return result


def remove_exemptions(db: Migration, names: Sequence[str]) -> None:
    """End the replications of an interrupted run, and so their exemptions from validation."""
    if names:
        # These databases can belong to another batch, and be in use.
        db.api_client.call("couchdb_replication", **db.pair, databases=names, in_use=names, state="absent")


def begin_batch(db: Migration) -> None:
    """Store the batch in the state file, and clean up after an interrupted run."""
    db.host.write_json(db.state_file, db.batch["state"])
    remove_exemptions(db, db.batch["exempted"])


def replicate_smallest(db: Migration) -> None:
    """Copy the smallest pending database, which shows that the new cluster reaches the old one with enough rights."""
    pending = db.batch["pending"]
    db.api_client.call("couchdb_replication", **replication_options(db), databases=pending[:1])
    db.fleet.staged_detail = f"databases to copy: {len(pending)} of {len(db.batch['databases'])}"


def replicate_pending(db: Migration) -> None:
    db.jobs = db.api_client.call("couchdb_replication", **replication_options(db), databases=db.batch["pending"])


def require_no_rejections(db: Migration) -> None:
    """Fail if documents that the new cluster rejected are still missing there."""
    names = results.rejected(db.jobs)
    if not names:
        return
    # The replicator's count can include documents that have arrived since.
    losses = results.losses(compare(db, names, with_views=False))
    if losses:
        raise FleetError(
            f"The new cluster rejected documents. {'; '.join(losses)}. What to do: find the reason in its log."
            f" Usual causes are size limits (max_document_size is {db.new_info['max_document_size']}), its own"
            " validate_doc_update functions, and design documents that its JavaScript engine cannot compile."
            " Fix the new cluster or the documents in the old one, and run again."
        )


def copy_metadata(db: Migration) -> None:
    """Copy what does not replicate, such as _security, for the pending databases."""
    verified = baselines(db.batch)
    # A verified database is updated only right before a comparison, which renews its baseline.
    names = [name for name in db.batch["pending"] if db.writes_stopped or name not in verified]
    db.api_client.call("couchdb_metadata", **db.pair, databases=names, baselines=verified, force=True)


def build_views(db: Migration) -> None:
    """Build the views of the pending databases in both clusters. A failure in one does not skip the other."""
    # The comparison queries both sides, and should not spend the downtime waiting for an index.
    options = {"databases": db.batch["pending"], "limit": db.limit}
    old = db.api_client.attempt("couchdb_views", **client_options(db.old), **options)
    new = db.api_client.attempt("couchdb_views", **client_options(db.new), **options)
    for result in (old, new):
        if result.get("failed"):
            raise ModuleError(result)
    db.fleet.phase_detail = results.copy_summary(db.batch, db.jobs, new)


def require_no_writes(db: Migration) -> None:
    """End the run here until the operator has stopped the writes, and then check that they have stopped."""
    pending = db.batch["pending"]
    if not pending:
        return
    if not db.writes_stopped:
        db.fleet.waiting = (
            "Stop writes to these databases in the old cluster, then run again with"
            " -e cloudant_to_new_cluster_writes_are_off=true. Until then, each run copies the latest changes"
        )
        return
    # After a pause, a dry run shows whether anything was written since the copy.
    db.host.via("localhost").call("ansible.builtin.wait_for", timeout=db.watch)
    jobs = db.api_client.dry_run.call("couchdb_replication", **replication_options(db), databases=pending)
    if written := results.changed(jobs):
        raise FleetError(
            f"A client still writes to the old cluster, to {some(written)}. What to do: stop the client or the"
            " replication into the old cluster, and run again to copy its writes."
        )

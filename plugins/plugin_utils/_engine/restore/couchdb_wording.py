# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore tells the operator about CouchDB's replications."""

from __future__ import annotations

import json
import shlex
from collections.abc import Sequence

from ....module_utils._couchdb.peers.checkpoints import COUCHDB, POUCHDB
from ....module_utils._couchdb.peers.resync import RESTORED
from ....module_utils._errors import FleetError
from ....module_utils._http.connection import base_url
from ....module_utils._text import plural
from ..._products.cloudant_db.replications import databases_with
from ..._records import Facts, Result
from ..._records.full_backup import Replications
from ..._report.formatting import clause, names

SHOWN = 10
# With restore-replaces, the run would count as a retry of the job, which does not apply the choice again.
AGAIN = "repeat this run without fleet_accept"
CHOICES = (
    "-e fleet_restore_keep=newer to get the peers' newer changes, as after a lost disk,"
    " or -e fleet_restore_keep=restored to keep the restored documents on both sites, as after a mistaken deletion"
)
CHOOSE_NOW = (
    "Replications with this server can skip documents, or repeat deletions."
    f" To fix that, {AGAIN} within a day, and add {CHOICES}."
)
CHANGES_READERS = "Start every program that reads _changes again from sequence 0, or it can miss new writes."
REPEAT = "REQUIRED once these have caught up, and within a day: bring back the restored documents that they delete"
REPEAT_IF_MISSING = "If a restored document is missing once all replications have caught up, bring it back within a day"
UNLISTED = (
    "The replaced server has not listed all its deletions, so they can be undone only when they come back from a peer."
    " For each database that a peer only receives, replicate once from that peer to this server,"
    ' with "selector": {"_deleted": true}.'
)
AWAITS_DELETIONS = "Deletions may still arrive from the peers: do the next steps."
NOT_IN_UNDO = "An undo overrules only the deletions that the running server has listed. Check for missing documents."
UNDO_CHOICES = (
    "use -e fleet_restore_keep=newer to let the peers' deletions apply, or add deletions-unlisted to fleet_accept"
)
PEER_LOGIN = {
    "host": '{{ lookup("env", "PEER_HOST", default=undef()) }}',
    "port": '{{ lookup("env", "PEER_PORT") or 5984 }}',
    "ssl": '{{ lookup("env", "PEER_SSL") or false }}',
    "username": '{{ lookup("env", "PEER_USER") }}',
    "password": '{{ lookup("env", "PEER_PASSWORD") }}',
}


def affected(known: Replications, keep: str, obstacle: str) -> str:
    """Name the replications, and what the restore does to them. obstacle: why the server cannot be queried, or ""."""
    sentences = []
    if known["jobs"]:
        jobs = [f"{job['name']} ({job['source']} to {job['target']})" for job in known["jobs"]]
        noun = "replication" if known["job_count"] == 1 else "replications"
        sentences.append(f"This server runs the {noun} {names(jobs, SHOWN, known['job_count'])}")
    if databases := databases_with(known, COUCHDB):
        sentences.append(
            f"Jobs that run on other servers, or have ended, have left checkpoints in {names(databases, SHOWN)}"
        )
    if databases := databases_with(known, POUCHDB):
        sentences.append(f"PouchDB replicates with {names(databases, SHOWN)}")
    if known["unchecked"]:
        sentences.append(f"{plural(known['unchecked'], 'database')} could not be checked for replications in time")
    if keep == RESTORED and obstacle:
        sentences.append(
            f"The deletions since the backup cannot be listed ({clause(obstacle)})."
            " Undoing them will take further steps, also on the peers"
        )
    elif keep == RESTORED:
        sentences.append(
            "Documents that were deleted since the backup will also return wherever this server replicates to"
        )
    elif keep:
        sentences.append("Replications to this server will bring the peers' newer changes, including their deletions")
    else:
        sentences.append("After a restore, replications skip documents without an error, or repeat deletions")
    return ". ".join(sentences)


def choices(keep: str) -> str:
    """Return the blocker's remedy."""
    readers = "stop the programs that read _changes, which must start again from 0"
    if keep == RESTORED:
        return f"stop whatever made the deletions, and {readers}. The replications can keep running"
    if keep:
        return f"{readers}. The replications can keep running"
    return f"add {CHOICES}. Beforehand, {readers}. The replications can keep running"


def not_in_step(keep: str, error: FleetError) -> FleetError:
    remedy = "remove the cause"
    if error.facts.get("reason") == "credentials":
        remedy = "set cloudant_db_admin_user and cloudant_db_admin_password to an administrator's from the time of the backup"
    remedy += f", and {AGAIN}" if keep else ", and run again; or add peers-skipped to fleet_accept"
    problem = f"The server is restored, but its replications may be out of step: {error.problem}"
    return FleetError(problem, remedy=remedy, reason=error.facts.get("reason", ""))


def done(result: Result) -> list[str]:
    """Return the notes on a resync that has changed something."""
    notes = []
    if result["kept"]:
        notes.append(f"Kept against the peers' deletions: {plural(result['kept'], 'document')}")
    if result["restarted"]:
        notes.append(f"Restarted from the beginning: {plural(result['restarted'], 'replication')}")
    return notes


def problems(result: Result, has_sequences: bool, how_to_repeat: str) -> list[str]:
    """Return a step for each thing that a resync could not do. how_to_repeat is "" for an undo."""
    steps = []
    if failing := [job for job in result["job_problems"] if not job["is_done"] or job["write_failures"]]:
        jobs = [f"{job['name']} {job['problem']}" for job in failing]
        listing = "/_scheduler/docs" if result["has_scheduler"] else "/_active_tasks"
        step = f"Check the replications in {listing}: {names(jobs)}."
        if any(job["error"] == "db_not_found" for job in failing):
            step += " Create the missing database, and the job fills it."
        steps.append(f"{step} Once they have caught up, {AGAIN}.")
    if result["rejected"]["count"]:
        steps.append(
            f"A validate_doc_update function rejects new revisions of {_documents(result['rejected'])},"
            f" so the peers' deletions apply. Let it accept the administrator on both sites, and {AGAIN}."
        )
    if result["lost"]["count"]:
        step = (
            f"Could not bring back {_documents(result['lost'])}: they were created after the backup, or a compaction"
            " has removed them."
        )
        if how_to_repeat:
            step += (
                f" If you need them, repeat this run, and {how_to_repeat}."
                " It restores the backup again, and then knows these deletions beforehand."
            )
        steps.append(step)
    if result["unsearched"]["count"] and has_sequences:
        steps.append(
            f"Check {_documents(result['unsearched'])} for missing documents: their shards are not the backup's."
        )
    if result["uuid_error"]:
        steps.append(
            f"PouchDB needs a new [couchdb] uuid, which CouchDB could not save: {clause(result['uuid_error'])}."
            " Change it in the configuration of every member, and restart them."
        )
    return steps


def _documents(sample: Facts) -> str:
    return names(sample["first"], SHOWN, sample["count"])


def no_sequences(path: str) -> str:
    return f"Deletions that have already arrived were not undone, because {path} cannot be read. Mount it, and {AGAIN}."


def for_peers(known: Replications, command: str, is_certain: bool) -> list[str]:
    """Return the steps on other servers and in clients. is_certain: no job can be missing from the record."""
    steps = []
    databases = databases_with(known, COUCHDB)
    if databases or not is_certain:
        which = names(databases, SHOWN) if databases else "this server"
        steps.append(
            f"If another CouchDB runs jobs that replicate with {which}, restart them from the beginning."
            " For each such server, export PEER_HOST, PEER_USER and PEER_PASSWORD (and PEER_PORT and PEER_SSL=true"
            f" unless it has HTTP on 5984), and run:\n{command}"
        )
    if databases := databases_with(known, POUCHDB):
        steps.append(
            f"Restart each PouchDB sync with {names(databases, SHOWN)}, for example by reloading the application."
            f" If a proxy hides / from PouchDB, stop the syncs, {AGAIN}, and then start them."
        )
    return steps


def peer_command(addresses: Sequence[Facts], job_ids: Sequence[str], restart_id: str) -> str:
    """Return the command that restarts a peer's jobs. It takes that server's login from the environment."""
    arguments = {
        "state": "restarted",
        "target": PEER_LOGIN,
        "source": addresses[0],
        "former_sources": [base_url(dict(address)) for address in addresses[1:]],
        "databases": ["*"],
        "job_ids": list(job_ids),
        "restart_id": restart_id,
    }
    encoded = json.dumps(arguments, separators=(",", ":"))
    return shlex.join(["ansible", "localhost", "-m", "dbfleet.upgrade.couchdb_replication", "-a", encoded])

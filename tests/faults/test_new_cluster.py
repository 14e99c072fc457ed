# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interrupted and refused migrations to a new cluster."""

from __future__ import annotations

import new_cluster_fleet
import pytest
from new_cluster_fleet import FINISH, FORBIDS, NEW, OFF, OLD, Move
from runs import phrase
from triggers import kill_at, step

from dbfleet_lab.clients.couch_load import Load

move = new_cluster_fleet.move


@pytest.mark.sample
def test_killed_while_it_copies_and_written_to_after_the_comparison(move: Move) -> None:
    move.set(NEW, "replicator", "startup_jitter", "4000")
    cut_off = move.start(cloudant_to_new_cluster_parallel=1)
    cut_off.wait_until("two databases are replicated", lambda: len(move.jobs()) > 2)
    cut_off.kill()
    again = move.run()
    assert (again.code, again.statuses()) == (0, {OLD: "waiting"})
    move.is_moved()
    compared = move.run(**OFF)
    assert (compared.code, compared.statuses()) == (0, {OLD: "waiting"})
    assert compared.nodes[OLD]["data"] == "same"
    move.old.put("accounts", "late", body={"from": "a client that nobody thought of"})
    finished = move.run(**FINISH)
    assert (finished.code, finished.statuses()) == (0, {OLD: "done"})
    move.is_moved()
    assert move.new.get("accounts", "late")["from"] and move.jobs() == []


def test_the_last_job_runs_again_after_the_old_cluster_was_emptied(move: Move) -> None:
    assert move.run(**FINISH).statuses() == {OLD: "done"}
    move.new.put("accounts", "newer", body={})
    migrated = move.revisions(move.new, "accounts")
    rows = move.old.get("accounts", "_all_docs")["rows"]
    tombstones = [{"_id": row["id"], "_rev": row["value"]["rev"], "_deleted": True} for row in rows]
    move.old.post("accounts", "_bulk_docs", body={"docs": tombstones})
    again = move.run(**FINISH)
    assert (again.code, again.statuses()) == (0, {OLD: "nothing"}), again.text

    move.old.put("empty", "late", body={})
    refused = move.run(**FINISH)
    assert refused.code == 2 and refused.is_stopped_by("late-writes"), refused.text
    copied = move.run(fleet_accept=["late-writes"], **FINISH)
    assert (copied.code, copied.statuses()) == (0, {OLD: "done"}), copied.text
    move.is_moved("empty")
    assert move.revisions(move.new, "accounts") == migrated


def test_a_controller_that_is_killed_in_one_phase_after_the_other(move: Move) -> None:
    for moment, variables in (
        (step("cloudant_to_new_cluster.replicate_smallest"), {}),
        (step("cloudant_to_new_cluster.copy_metadata"), {}),
        (step("cloudant_to_new_cluster.compare_databases"), OFF),
        (step("cloudant_to_new_cluster.remove_replications"), FINISH),
    ):
        kill_at(move.start(**variables), moment)
    again = move.run(**FINISH)
    assert again.code == 0 and again.statuses()[OLD] in ("done", "nothing"), again.text
    move.is_moved()
    assert move.jobs() == []


@pytest.mark.sample
def test_rejected_documents_are_reported_and_copied_once_accepted(move: Move) -> None:
    move.new.put("accounts")
    guard = move.new.put("accounts", "_design/guard", body={"validate_doc_update": FORBIDS})
    source = move.revisions(move.old, "accounts")
    run = move.run(fleet_accept=["documents-there"])
    assert (run.code, run.statuses()) == (2, {OLD: "failed"})
    reason = run.nodes[OLD]["outcome"]["reason"]
    assert "accounts: " in reason and phrase("not in the new cluster") in reason and "metrics/east" not in reason
    assert move.revisions(move.old, "accounts") == source
    move.new.put("accounts", "_design/guard", body={"_rev": guard["rev"]})
    run = move.run(fleet_accept=["documents-there"], **OFF)
    assert (run.code, run.statuses()) == (0, {OLD: "waiting"})
    assert run.nodes[OLD]["data"] == "same"


def test_active_writers_are_detected_before_the_comparison(move: Move) -> None:
    with Load(move.old) as clients:
        run = move.run(**OFF)
    assert (run.code, run.statuses()) == (2, {OLD: "failed"})
    assert run.error_of("cloudant_to_new_cluster.require_no_writes")
    assert clients.database in run.nodes[OLD]["outcome"]["reason"]
    assert move.run(**OFF).statuses() == {OLD: "waiting"}
    move.is_moved(clients.database)


def test_recover_removes_the_exemption_of_a_killed_run(move: Move) -> None:
    move.old.put("accounts", "_design", "guard", body={"validate_doc_update": FORBIDS})
    move.set(NEW, "replicator", "startup_jitter", "600000000")
    killed = move.start(cloudant_to_new_cluster_databases="accounts")
    # A job draws its delay, up to startup_jitter, when its process starts, which is later than its document appears.
    killed.wait_until(
        "the job has a process", lambda: any(job["pid"] for job in move.new.get("_scheduler", "jobs")["jobs"])
    )
    killed.kill()
    assert "dbfleet" in move.new.get("accounts", "_design", "guard")["validate_doc_update"]
    move.set(NEW, "replicator", "startup_jitter", "1")
    run = move.run(playbook="recover", fleet_hosts="cloudant_db", cloudant_to_new_cluster_databases="empty")
    assert run.code == 0, run.text
    assert move.new.get("accounts", "_all_docs")["rows"] == []
    assert move.run(cloudant_to_new_cluster_databases="accounts", **FINISH).statuses() == {OLD: "done"}
    assert move.new.get("accounts", "_design", "guard")["validate_doc_update"] == FORBIDS

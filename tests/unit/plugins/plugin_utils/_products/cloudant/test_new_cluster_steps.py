# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later


"""The steps of the CouchDB migration, with scripted modules."""

from __future__ import annotations

import base64
import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster import results
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.scope import Migration
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.steps import (
    inspection,
    replication,
    verification,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

from .test_new_cluster import DOWN, HEALTHY, info

FILE = "/state/cloudant_to_new_cluster.json"
NODE = {"package": {}, "disk": {"state_dir": {"free": 1}}, "state": {"lock": None}, "unprotected_conffiles": {}}


def detected(modules=(), *, old=None, new=None, stored="{}", nodes="n", direction="upgrade", **settings):
    """Return a migration after detection, and the modules that it calls from then on."""
    servers = {"a": old or info("x", "yy"), "n": new or info()}
    db, called = scripted(
        Migration,
        {
            "node_info": {"node": NODE, "files": {FILE: {"content": base64.b64encode(stored.encode()).decode()}}},
            "couchdb_info": lambda arguments: servers[arguments["host"]],
            **{name: {} for name in ("node_note", "couchdb_replication", "couchdb_metadata", "wait_for")},
            **dict(modules),
        },
        direction=direction,
        others={"n": {"cloudant_new_admin_password": "new-secret", "cloudant_new_data_dir": "/srv"}},
        groups={"cloudant_db": ["a"]},
        fleet_state_dir="/state",
        cloudant_to_new_cluster_nodes=nodes,
        cloudant_to_new_cluster_old={"host": "a", "ca_path": "", "password": "old-secret"},
        **{f"cloudant_to_new_cluster_{name}": value for name, value in settings.items()},
    )
    inspection.detect(db)
    called.calls.clear()
    return db, called


def test_no_fact_holds_a_password():
    db, _called = detected({"cloudant_cluster_info": HEALTHY})
    inspection.preflight(db)
    assert (db.batch["pending"], db.data_dirs, db.fleet.findings) == (["x", "yy"], {"n": "/srv"}, [])
    assert "-secret" not in json.dumps(db.host.facts)


def test_a_damaged_state_file_is_named():
    with pytest.raises(FleetError, match=f"{FILE} is not valid JSON"):
        detected(stored="{")


@pytest.mark.parametrize(("direction", "expected"), [("upgrade", ["new-cluster-unreachable"]), ("rollback", [])])
def test_a_new_cluster_without_hosts_is_not_queried(direction, expected):
    db, called = detected(nodes="", direction=direction)
    inspection.preflight(db)
    assert ([one["id"] for one in db.fleet.findings], db.data_dirs, called.names) == (expected, {}, [])


@pytest.mark.parametrize(("direction", "removed"), [("recover", [["z"]]), ("upgrade", [])])
def test_recovery_removes_exemptions_even_if_the_old_cluster_is_down(direction, removed):
    db, called = detected(old=DOWN, new=info(exempted=["z"]), direction=direction)
    with pytest.raises(FleetError, match="does not respond: connection refused"):
        inspection.verify(db)
    assert [one["in_use"] for one in called.arguments("couchdb_replication")] == removed


def test_rejected_documents_that_arrived_later_are_no_failure():
    jobs = {"databases": {"x": {"doc_write_failures": 1}, "yy": {"doc_write_failures": 0}}}
    db, called = detected({"couchdb_compare": [{"databases": {"x": {}}}, DOWN]})
    db.jobs = jobs
    replication.require_no_rejections(db)
    assert [(one["databases"], one["views"]) for one in called.arguments("couchdb_compare")] == [(["x"], False)]
    with pytest.raises(FleetError, match="connection refused"):
        replication.require_no_rejections(db)


@pytest.mark.parametrize(("stopped", "expected"), [("false", ["yy"]), ("true", ["x", "yy"])])
def test_verified_metadata_is_updated_only_before_a_comparison(stopped, expected):
    db, called = detected(writes_are_off=stopped)
    db.batch["state"]["databases"]["x"]["counts"] = [1, 1]
    replication.copy_metadata(db)
    assert called.arguments("couchdb_metadata")[0]["databases"] == expected


def test_a_failed_view_build_does_not_skip_the_other_cluster():
    db, called = detected({"couchdb_views": [DOWN, {"databases": {}}]})
    with pytest.raises(FleetError, match="connection refused"):
        replication.build_views(db)
    assert [one["host"] for one in called.arguments("couchdb_views")] == ["a", "n"]


def test_finish_implies_the_check_for_writes_which_copies_nothing():
    db, called = detected({"couchdb_replication": {"databases": {"x": {"changed": True}}}}, finish=True)
    with pytest.raises(FleetError, match="still writes to the old cluster, to x"):
        replication.require_no_writes(db)
    assert [(name, one["dry_run"]) for name, one in called.calls] == [
        ("wait_for", False),
        ("couchdb_replication", True),
    ]


def test_incomplete_databases_are_copied_from_the_start(monkeypatch):
    monkeypatch.setattr(results, "assess", lambda batch, comparison, _accept: {**batch, "assessed": comparison})
    db, called = detected({"couchdb_compare": {"databases": {"x": {}}}})
    db.comparison = {"databases": {"x": {"differences": {"missing": 1}}, "yy": {}}}
    verification.assess_comparison(db)
    assert called.names == ["couchdb_replication", "couchdb_compare", "node_note"]
    assert [(one["databases"], one["since_seq"]) for one in called.arguments("couchdb_replication")] == [(["x"], "0")]
    assert db.batch["assessed"] == {"databases": {"x": {}, "yy": {}}, "recopied": ["x"]}


def test_a_failed_comparison_is_recorded_and_prevents_the_finish():
    db, called = detected()
    db.batch = results.assess(db.batch, {"databases": {}}, [])
    for step in (verification.require_verified, verification.finish_batch):
        with pytest.raises(FleetError):
            step(db)
    assert db.fleet.fingerprint["skipped"] and not db.fleet.waiting and "node_note" not in called.names


@pytest.mark.parametrize(("exempted", "removed"), [([], []), (["x"], []), (["x", "z"], [(["z"], "absent")])])
def test_a_batch_ends_only_the_interrupted_replications_that_it_does_not_resume(exempted, removed):
    db, called = detected(new=info(exempted=exempted))
    replication.begin_batch(db)
    assert [(one["databases"], one["state"]) for one in called.arguments("couchdb_replication")] == removed


@pytest.mark.parametrize(("moved", "clusters"), [(False, 2), (True, 0)])
def test_preflight_measures_no_disks_without_pending_databases(moved, clusters):
    db, called = detected({"cloudant_cluster_info": HEALTHY})
    db.batch = {**db.batch, "moved": moved, "pending": []}
    inspection.preflight(db)
    assert (called.names, db.data_dirs) == (["cloudant_cluster_info"] * clusters, {})


def test_after_the_move_only_the_new_cluster_must_respond():
    db, _called = detected(old=DOWN, new=info(version="3.4.2"))
    db.batch = {**db.batch, "moved": True}
    inspection.verify(db)
    assert db.fleet.phase_detail == "3.4.2 responds"


def test_rejected_documents_that_are_still_missing_stop_the_copy(monkeypatch):
    monkeypatch.setattr(results, "losses", lambda _comparison: ["x: 1 document is missing"])
    db, _called = detected({"couchdb_compare": {"databases": {"x": {}}}})
    db.jobs = {"databases": {"x": {"doc_write_failures": 1}}}
    with pytest.raises(FleetError, match=r"rejected documents\. x: 1 document is missing.*max_document_size is 1"):
        replication.require_no_rejections(db)


@pytest.mark.parametrize(
    ("pending", "stopped", "waits", "calls"),
    [
        (["x"], False, True, []),
        (["x"], True, False, ["wait_for", "couchdb_replication"]),
        ([], False, False, []),
        ([], True, False, []),
    ],
)
def test_the_run_waits_for_writes_to_stop_only_while_databases_are_pending(pending, stopped, waits, calls):
    db, called = detected({"couchdb_replication": {"databases": {"x": {"changed": False}}}}, writes_are_off=stopped)
    db.batch = {**db.batch, "pending": pending}
    replication.require_no_writes(db)
    assert (db.fleet.waiting.startswith("Stop writes"), called.names) == (waits, calls)


@pytest.mark.parametrize("finish", [False, True])
def test_a_verified_batch_waits_for_the_applications_unless_it_is_to_finish(finish):
    db, _called = detected(old=info(), finish=finish)
    db.batch = results.assess(db.batch, {"databases": {}}, [])
    verification.require_verified(db)
    assert ("Point the applications to it" in db.fleet.waiting) is not finish

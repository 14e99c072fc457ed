# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the steps of the role influxdb_enterprise check, skip and refuse in a fresh run, a resumed run and a rollback."""

from contextlib import nullcontext
from unittest.mock import create_autospec

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise.steps import (
    preflight,
    rollback,
    stage,
    upgrade,
    verification,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb_enterprise.test_steps import (
    BALANCERS,
    FAILED,
    HEALTHY,
    MEMBER,
    PACKAGE,
    node,
    record,
)

RESUMED = {"resume": {"id": "id"}}
MIXED = {**HEALTHY, "members": [MEMBER, {**MEMBER, "address": "b:8088", "version": "1.1.4-c1.1.5"}]}
UNVERIFIED = {"state": {**record()["state"], "unproved": [{"id": "influxdb_enterprise-1.1.4-1.1.5", "since": 1}]}}
ERROR = {"id": "member-silent", "severity": "error"}


def replace(monkeypatch, owner, name, result=None):
    """Replace a function that has tests of its own with a mock."""
    mock = create_autospec(getattr(owner, name), return_value=result)
    monkeypatch.setattr(owner, name, mock)
    return mock


@pytest.mark.parametrize(
    ("own", "variables", "expected"),
    [
        ({}, {}, "health balancers installation data"),
        (RESUMED, {}, "health balancers"),
        ({"version": "1.2.5"}, {}, "health"),
        ({"version": "1.2.5"}, {"fleet_node": {"revision": "2"}}, "health balancers installation data"),
        (UNVERIFIED, {}, "health balancers earlier installation data"),
        (UNVERIFIED, {"influxdb_enterprise_cluster_info": MIXED}, "health balancers installation data"),
        (UNVERIFIED, {"fleet_findings": [ERROR]}, "health balancers installation"),
        ({**UNVERIFIED, "kind": "meta"}, {}, "health balancers installation"),
        (
            {"kind": "meta", "leads": True},
            {"influxdb_enterprise_backup": "full"},
            "health balancers backup installation",
        ),
        (UNVERIFIED, {"direction": "rollback"}, "health joint balancers"),
        (UNVERIFIED, {"direction": "recover"}, ""),
    ],
)
def test_preflight_runs_the_checks_that_apply_to_the_change(monkeypatch, own, variables, expected):
    checks = {
        "health": (preflight, "health_findings"),
        "joint": (preflight.checks, "joint_rollback_findings"),
        "balancers": (preflight, "query_balancers"),
        "earlier": (preflight.data, "compare_earlier_change"),
        "backup": (preflight.checks, "backup_findings"),
        "installation": (preflight.packages, "check_installation"),
        "data": (preflight.data, "check_data"),
    }
    mocks = {name: replace(monkeypatch, *function, []) for name, function in checks.items()}
    for name in ("index_findings", "check_clients", "rollback_package_findings", "membership_findings"):
        replace(monkeypatch, preflight, name, [])
    results = {"influxdb_shard_info": {}, "node_package": PACKAGE, "influxdb_cluster_backup": {}}
    common = {"influxdb_enterprise_cluster_info": HEALTHY, "fleet_node": {}, "fleet_packages": {"new": {}, "old": {}}}
    db, modules = node(results, record(**{"version": "1.1.5", **own}), **{**common, **variables})
    preflight.preflight(db)
    assert [name for name, mock in mocks.items() if mock.called] == expected.split()
    assert all(one["dry_run"] for one in modules.arguments("influxdb_cluster_backup"))


@pytest.mark.parametrize(("own", "states"), [({}, ["predicted", "recorded"]), (RESUMED, [])])
def test_a_resumed_upgrade_keeps_the_baseline_of_the_service(monkeypatch, own, states):
    replace(monkeypatch, stage.packages, "stage_packages")
    copied = {"fleet_copies": {"bytes": 1, "files": [{}]}, "__influxdb_enterprise_backup": {}}
    db, modules = node({"node_service": {"findings": [], "announced": []}}, record(**own), **copied)
    stage.stage_packages(db)
    upgrade.record_backup(db)
    assert [one["state"] for one in modules.arguments("node_service")] == states


@pytest.mark.parametrize(
    ("direction", "own", "states"), [("rollback", {}, ["recorded"]), ("rollback", RESUMED, []), ("upgrade", {}, [])]
)
def test_only_a_fresh_requested_rollback_records_the_service(direction, own, states):
    db, modules = node({"node_package": PACKAGE, "node_service": {}}, record("meta", **own), direction=direction)
    rollback.prepare_rollback(db)
    assert [one["state"] for one in modules.arguments("node_service")] == states
    assert all(one["keep_answers"] for one in modules.arguments("node_service"))  # 1.1.5 gets its metadata back


@pytest.mark.parametrize(
    ("backup", "own", "attempt", "is_full"),
    [
        ("full", {}, "r1", True),
        ("full", RESUMED, None, False),
        ("full", {"leads": False}, "r1", False),
        ("metadata", {}, "r1", False),
    ],
)
def test_only_a_fresh_run_renews_the_backup_and_only_the_leader_takes_a_full_one(
    monkeypatch, backup, own, attempt, is_full
):
    replace(monkeypatch, stage, "files_of_service", [])
    others = {"b": {"fleet_cluster": "a", "influxdb_enterprise_node": record()}}
    results = {"node_copies": {"bytes": 1, "files": []}}
    db, modules = node(
        results, record("meta", **{"leads": True, **own}), others=others, influxdb_enterprise_backup=backup
    )
    stage.back_up_files(db)
    assert modules.arguments("node_copies")[0].get("attempt") == attempt
    assert db.full_backup.get("dest") == ("/state/backup/id/data" if is_full else None)


@pytest.mark.parametrize("exists", [False, True])
def test_an_existing_baseline_is_not_replaced(monkeypatch, exists):
    save = replace(monkeypatch, stage.data, "save_baseline")
    db, _modules = node({"stat": {"stat": {"exists": exists}}, "influxdb_snapshot_info": {"in_use": True}})
    stage.save_baseline(db)
    assert (save.called, db.uses_snapshot) == (not exists, exists)


@pytest.mark.parametrize(
    ("info", "out", "direction", "has_rejoined"),
    [
        (HEALTHY, [], "upgrade", True),
        (HEALTHY, BALANCERS, "upgrade", False),
        (FAILED, [], "upgrade", False),
        (FAILED, [], "recover", True),
    ],
)
def test_a_node_has_rejoined_if_undrained_and_healthy_or_recovering(info, out, direction, has_rejoined):
    db, _modules = node({"influxdb_cluster_info": info}, record(out=out), direction=direction)
    verification.check_version(db)
    assert db.has_rejoined is has_rejoined


@pytest.mark.parametrize(
    ("kind", "info", "hosts", "lost"),
    [("data", HEALTHY, ["a"], 0), ("data", MIXED, [], 0), ("meta", HEALTHY, [], 1)],
)
def test_data_is_verified_on_one_version_only_and_a_meta_node_verifies_the_members(
    monkeypatch, kind, info, hosts, lost
):
    replace(monkeypatch, verification, "changes_to_verify", [{"host": "a"}])
    db, _modules = node(own=record(kind, members=["data node gone:8088"]), influxdb_enterprise_cluster_info=info)
    verification.select_data_nodes(db)
    assert [one["host"] for one in db.changes_to_verify] == hosts
    assert len(db.fleet.fingerprint.get("differences", ())) == lost


@pytest.mark.parametrize(
    ("kind", "direction", "info"),
    [("meta", "upgrade", HEALTHY), ("data", "recover", HEALTHY), ("data", "upgrade", MIXED)],
)
def test_replicas_are_not_compared_by_a_meta_node_in_recovery_or_on_mixed_versions(kind, direction, info):
    db, modules = node({"node_service": {}}, record(kind), direction=direction, influxdb_enterprise_cluster_info=info)
    verification.compare_replicas_and_service(db)
    assert modules.names == ["node_service"]


def test_a_data_node_that_lost_data_fails_after_its_service_is_compared():
    db, modules = node({"node_service": {}}, fleet_fingerprint={"differences": ["cpu is missing"]})
    with pytest.raises(FleetError, match="cpu is missing"):
        verification.compare_replicas_and_service(db)
    assert modules.arguments("node_service")[0]["state"] == "compared"


@pytest.mark.parametrize("objection", ["", "A port is closed"])
@pytest.mark.parametrize(("state", "paths"), [("nothing", ["/state/backup/old/proved.json"]), ("upgrade", [])])
def test_verification_saves_an_earlier_verdict_only_on_an_unchanged_node(state, paths, objection):
    db, modules = node({"node_note": {}}, fleet_plan_node={"state": state, "to": "1.2.5"})
    db.unverified, db.fleet.service = {"id": "old", "comparison": {"differences": []}}, {"objection": objection}
    with pytest.raises(FleetError, match=objection) if objection else nullcontext():
        verification.finish_verification(db)
    assert [one["path"] for one in modules.arguments("node_note")] == paths


@pytest.mark.parametrize(
    ("own", "direction", "stages", "expected"),
    [
        ({}, "rollback", True, "clients preview"),
        ({}, "rollback", False, "clients"),
        ({"kind": "meta"}, "rollback", True, "preview"),
        (RESUMED, "rollback", True, ""),
        ({}, "recover", True, ""),
    ],
)
def test_only_a_fresh_requested_rollback_is_previewed(monkeypatch, own, direction, stages, expected):
    for name in ("health_findings", "index_findings", "membership_findings"):
        replace(monkeypatch, preflight, name, [])
    replace(monkeypatch, preflight.preview, "old_package", "/old.deb")
    mocks = {
        "clients": replace(monkeypatch, preflight, "check_clients"),
        "preview": replace(monkeypatch, preflight, "predict_service"),
    }
    facts = {"fleet_node": {"stages_rollback": stages}}
    db, _modules = node({"influxdb_shard_info": {}}, record(**own), direction=direction, **facts)
    db.fleet.recovery = {"last": {"source": "1.1.5"}}
    preflight.preflight(db)
    assert [name for name, mock in mocks.items() if mock.called] == expected.split()


@pytest.mark.parametrize(("modified", "gaps"), [([None, None], 1), ([None, "2020-01-01T00:00:00Z"], 0), ([], 0)])
def test_replicas_without_modification_times_leave_a_gap(modified, gaps):
    info = {**HEALTHY, "shards": [{"owners": [{"modified": time} for time in modified]}]}
    results = {"stat": {"stat": {}}, "influxdb_cluster_info": info, "node_service": {}}
    db, _modules = node(results, influxdb_enterprise_cluster_info=HEALTHY)
    verification.compare_replicas_and_service(db)
    assert len(db.fleet.findings) == gaps

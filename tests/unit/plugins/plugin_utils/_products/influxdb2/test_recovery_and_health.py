# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The decisions about an interrupted conversion, a rollback, and a server's health."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2 import checks
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2.product import PRODUCT
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2.steps import change, stage
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb2.test_steps import (
    CONVERSION,
    UPGRADE,
    WORK,
    checked,
    detected,
    inspected,
    refusals,
)


@pytest.mark.parametrize(
    ("server", "severity", "expected"),
    [
        ({"metadata_error": "Locked"}, "error", [("metadata-unchecked", "blocker")]),
        ({"metadata_error": "Locked"}, "warning", [("metadata-unchecked", "warning")]),
        ({"stale_passwords": ["a"]}, "error", [("password-stale", "warning")]),
        ({"passwords_error": "Locked"}, "error", [("not-checked", "info")]),
    ],
)
def test_unreadable_metadata_blocks_only_a_planned_restart(server, severity, expected):
    findings = checks.metadata_findings({"server": server}, "2.9.1", severity)
    assert [(finding["id"], finding["severity"]) for finding in findings] == expected


@pytest.mark.parametrize(
    ("kind", "version", "is_refused"), [("tasks", "2.4.0", False), ("tasks", "2.5.0", True), ("buckets", "2.4.0", True)]
)
def test_a_task_without_an_organization_prevents_a_start_from_2_5(kind, version, is_refused):
    node = {"server": {"start_obstacles": {kind: ["a"]}}}
    assert bool(checks.metadata_findings(node, version)) is is_refused


@pytest.mark.parametrize(
    ("api", "other_bolt", "status"),
    [({"reason": "empty"}, False, "down"), ({"version": "2.9.1"}, True, "degraded"), ({}, False, "ok")],
)
def test_a_server_that_responds_is_healthy_only_with_its_own_data(api, other_bolt, status):
    node = {"api": {"reason": None, "message": "", **api}, "other_bolt": other_bolt, "server": {"version": "2.9.1"}}
    assert PRODUCT.health(node).status == status


def test_the_trial_of_a_rollback_leaves_out_what_the_rollback_is_known_to_lose():
    results = {"influxdb2_change_info": {"lost": ["Token a"], "regain_access": []}}
    db, _modules = checked(inspected("2.9.1", [UPGRADE]), results, "rollback")
    assert db.trial_options["exclude"] == ["db/rp/1", "Token a"]


@pytest.mark.parametrize(("source", "is_read_back"), [("1.8.10", True), ("2.7.12", False)])
def test_a_conversion_that_an_earlier_run_left_unverified_is_read_back(source, is_read_back):
    db, modules = detected(inspected("2.9.1"), {"influxdb2_change_info": {"differences": []}})
    db.fleet.plan_node = {**db.fleet.plan_node, "state": "nothing"}
    db.unverified = {"id": "earlier", "source": source}
    change.verify_service(db)
    assert ("influxdb2_change_info" in modules.names) is is_read_back


@pytest.mark.parametrize(("state", "backup"), [("upgrade", "id"), ("nothing", CONVERSION["id"])])
def test_the_catch_up_after_a_rollback_to_1_x_reads_the_record_of_the_conversion(state, backup):
    db, modules = detected(inspected("2.9.1", [CONVERSION]), {"influxdb_catch_up": WORK}, "rollback")
    db.use("old")
    db.fleet.plan_node = {**db.fleet.plan_node, "state": state}
    change.make_up_tasks(db)
    [options] = modules.arguments("influxdb_catch_up")
    assert options["conversion"] == f"/var/lib/dbfleet/backup/{backup}/conversion.json"


def test_a_recovery_does_not_undo_a_finished_change():
    db, modules = checked(inspected("2.9.1", [UPGRADE]), direction="recover")
    assert (db.fleet.findings, modules.names) == ([], ["influxdb2_node_info"])


def test_an_interrupted_change_is_rolled_back_although_its_losses_are_unknown():
    found = inspected("2.9.1", [UPGRADE], {"id": UPGRADE["id"], "finished": False})
    db, _modules = checked(found, {"influxdb2_change_info": {"failed": True, "msg": "Locked"}}, "recover")
    assert refusals(db) == []
    assert "which objects the rollback loses" in db.fleet.findings[0]["message"]


def test_the_rehearsal_of_a_conversion_needs_the_setup_of_2_x():
    db, modules = detected(inspected("1.8.10"), influxdb_org="")
    with pytest.raises(FleetError, match="influxdb_org is not set"):
        stage.stage_rehearsal(db, "/trial/influxdb.conf")
    assert "node_note" not in modules.names


@pytest.mark.parametrize("is_unsaved", [False, True])
@pytest.mark.parametrize(
    ("version", "changes", "direction"), [("2.7.12", [], "upgrade"), ("2.9.1", [UPGRADE], "rollback")]
)
def test_the_plan_announces_a_stop_that_waits_for_a_deletion(version, changes, direction, is_unsaved):
    info = inspected(version, changes)
    info["v2"]["server"]["unsaved_deletion"] = is_unsaved
    db, _modules = checked(info, {"influxdb2_change_info": {"lost": [], "regain_access": []}}, direction)
    assert any("add 30 s of downtime" in finding["message"] for finding in db.fleet.findings) == is_unsaved

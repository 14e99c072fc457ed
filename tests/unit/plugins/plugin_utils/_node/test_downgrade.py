# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which nodes a rollback downgrades with fleet_rollback_package, and what the plan makes of them."""

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import detection
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.rollout import Rollout, State
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import downgrade
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.changes import last_change, swap_id
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.sources import downgrade_package_of
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.state import node_state, record_state
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db import erlang_gap, formats
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.steps.downgrade import (
    trial_findings,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.scope import InfluxDB
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.steps.detection import select_downgrade
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.steps.trial import note_missing_trial
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2.checks import lost_token_findings
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan import test_planner as planner
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

OLD, NEW = "1.8.10", "1.12.4"
CHANGE = {"id": f"influxdb-{OLD}-{NEW}", "source": OLD, "target": NEW}
EARLIER = {"id": f"influxdb-1.6.7-{OLD}", "source": "1.6.7", "target": OLD}
PACKAGE = {"source": "file", "name": "influxdb", "version": OLD, "arch": "amd64", "sha256": "a" * 64}
NODE = {
    "package": {"name": "influxdb", "upstream": NEW, "version": f"{NEW}-1", "arch": "amd64"},
    "service": {"name": "influxdb", "active": True},
    "managed_by": {"held": False},
}


def detected(results=None, scope=Fleet, **facts):
    known = {
        "fleet_downgrade_package": PACKAGE,
        "fleet_node": {"version": NEW},
        "fleet_recovery": {"unfinished": None, "last": None},
        "fleet_state": {"name": "consistent"},
        **facts,
    }
    run = {"fleet_run": {"id": "run", "direction": "rollback", "returns_to": OLD}}
    return scripted(scope, results, run=run, **known)[0]


def selected(results=None, **facts):
    fleet = detected(results, **facts)
    downgrade.select(fleet, NODE, "influxdb")
    return fleet


def ids(findings):
    return [finding["id"] for finding in findings]


@pytest.mark.parametrize(
    ("undoes", "ending"), [([], "as fleet_rollback_package"), (["r1"], "without fleet_rollback_run")]
)
def test_the_offered_downgrade_names_variables_that_can_be_combined(undoes, ending):
    state = {"name": "bypassed", "installed": NEW, "expected": OLD, "remedy": "check the data"}
    run = {"fleet_run": {"id": "run", "direction": "rollback", "undoes": undoes}}
    fleet, _modules = scripted(Fleet, None, run=run, fleet_state=state)
    downgrade.note_support(fleet, "influxdb")
    assert f"fleet_rollback_version={OLD}" in fleet.state["remedy"]
    assert fleet.state["remedy"].endswith(ending)


@pytest.mark.parametrize(
    ("path", "running", "wanted", "reason"),
    [
        ("influxdb", NEW, "1.8.0", ""),
        ("influxdb", NEW, "1.7.11", "only as far as 1.8"),
        ("influxdb", "1.99.0", OLD, "does not know"),
        ("influxdb2", "2.9.1", "2.7.12", ""),
        ("influxdb2", "2.9.1", "2.6.1", "only as far as 2.7"),
        ("influxdb2", "2.7.12", OLD, "only as far as 2.7"),
        ("influxdb2", "2.99.0", "2.9.1", "does not know"),
        ("couchdb", "3.5.2", "3.0.0", ""),
        ("couchdb", "3.3.1", "2.3.1", "only as far as 3.0"),
    ],
)
def test_the_supported_versions(path, running, wanted, reason):
    obstacle = downgrade.version_obstacle(path, running, wanted)
    assert (bool(obstacle), reason in obstacle) == (bool(reason), True)


@pytest.mark.parametrize(
    ("facts", "is_downgrade"),
    [
        pytest.param({}, True, id="no record"),
        pytest.param({"fleet_downgrade_package": {}}, False, id="no package"),
        pytest.param({"fleet_node": {"version": OLD}}, False, id="already there"),
        pytest.param({"fleet_node": {"version": ""}}, False, id="unknown version"),
        pytest.param({"fleet_recovery": {"last": CHANGE}}, False, id="our own upgrade"),
        pytest.param({"fleet_recovery": {"unfinished": CHANGE}}, False, id="interrupted"),
        pytest.param(
            {"fleet_recovery": {"last": CHANGE}, "fleet_state": {"name": "bypassed"}}, True, id="stale backup"
        ),
    ],
)
def test_only_a_node_without_a_rollback_of_ours_gets_the_package(facts, is_downgrade):
    fleet = selected(**facts)
    assert (fleet.is_downgrade, bool(fleet.packages["old"]), fleet.downgrade_errors) == (is_downgrade, is_downgrade, [])
    if is_downgrade:
        assert fleet.recovery["last"] == CHANGE


@pytest.mark.parametrize(
    ("facts", "id_"),
    [
        ({"fleet_downgrade_package": {**PACKAGE, "version": "1.8.9"}}, "package-version"),
        ({"fleet_downgrade_package": {**PACKAGE, "name": "couchdb"}}, "package-product"),
        ({"fleet_downgrade_package": {**PACKAGE, "name": "", "source": "image"}}, "package-product"),
        ({"fleet_downgrade_package": {**PACKAGE, "arch": "arm64"}}, "package-arch"),
        ({"fleet_downgrade_package": {"failed": True, "msg": "The checksum differs"}}, "package-unchecked"),
        ({"fleet_runtime": {"reference": "influxdb:1.12.4"}}, "downgrade-unsupported"),
        ({"fleet_node": {"version": NEW, "binary": "/opt/influxd"}}, "downgrade-unsupported"),
        ({"fleet_node": {"version": "1.11.8"}}, "downgrade-unsupported"),
    ],
)
def test_a_refused_downgrade_has_one_error_and_no_change(facts, id_):
    fleet = selected(**facts)
    downgrade.check(fleet, NODE)
    assert (ids(fleet.findings), fleet.is_downgrade, fleet.recovery["last"]) == ([id_], False, None)


def test_another_product_is_refused():
    fleet = detected()
    downgrade.check(fleet, NODE)
    assert ids(fleet.findings) == ["downgrade-unsupported"]


def test_a_package_for_other_nodes_is_an_error_only_of_those_that_need_it():
    settings = {"rollback_package": {"rpm": {"file": "old.rpm"}}}
    package = downgrade_package_of([{"item": {"package": {"file": "old.rpm"}}}], settings, "arch=amd64")
    assert "no deb package" in selected(fleet_downgrade_package=package).downgrade_errors[0]["message"]
    assert selected(fleet_downgrade_package=package, fleet_recovery={"last": CHANGE}).downgrade_errors == []


@pytest.mark.parametrize(
    ("newer", "hold", "expected"),
    [
        ({"source": "rebuilt"}, "due", []),
        ({"source": "rebuilt"}, "", ["downgrade-unheld"]),
        ({"failed": True, "msg": "a file is missing"}, "due", ["downgrade-no-return"]),
    ],
)
def test_the_newer_package_must_be_able_to_return_and_should_not_return_by_itself(newer, hold, expected):
    fleet = selected({"node_package": newer}, fleet_hold_state=hold)
    downgrade.check(fleet, NODE)
    assert ids(fleet.findings) == expected


def test_a_downgrade_without_a_trial_must_be_accepted():
    db = detected(scope=InfluxDB, influxdb_node={"resume": None, "server": None})
    downgrade.select(db.fleet, NODE, "influxdb")
    note_missing_trial(db)
    assert [entry["id"] for entry in db.fleet.findings if entry["severity"] == "blocker"] == ["downgrade-untried"]


def test_the_directory_of_a_downgrade_offers_no_rollback():
    node = {**NODE, "state": {"backups": [CHANGE["id"]]}}
    assert last_change(node, swap_id("influxdb"), NEW) == CHANGE
    node["state"]["downgrades"] = [CHANGE["id"]]
    assert last_change(node, swap_id("influxdb"), NEW) is None


def test_a_plain_rollback_after_a_downgrade_keeps_our_earlier_upgrade():
    changes = [{**EARLIER, "phase": "applied"}, {**CHANGE, "phase": "undone", "is_downgrade": True}]
    state = {"backups": [EARLIER["id"]], "changes": changes}
    node = {**NODE, "package": {"upstream": OLD}, "processes": [], "resume": None, "state": state}
    facts = {"fleet_node": {"version": OLD}, "fleet_recovery": {"last": EARLIER}, "fleet_target_version": ""}
    fleet, _modules = scripted(Fleet, direction="rollback", fleet_latest_upgrade={**EARLIER, "stands": False}, **facts)
    record_state(fleet, node_state(node, ["influxdb"], OLD))
    assert (fleet.state["name"], fleet.is_rolled_back, fleet.recovery["last"]) == ("consistent", True, None)


def planned(*nodes):
    return planner.plan(*nodes, direction="rollback", rollback_version=OLD)


def outside(name, cluster="", **facts):
    package = {key: PACKAGE[key] for key in ("name", "version", "arch", "sha256")}
    return planner.node(name, cluster, version=NEW, last=CHANGE, needs_downgrade=True, package=package, **facts)


def test_one_plan_has_downgrades_and_rollbacks():
    plan = planned(outside("a"), planner.node("b", version=NEW, last=CHANGE))
    assert [(node.state, node.to_version, bool(node.package)) for node in plan.nodes] == [
        ("upgrade", OLD, True),
        ("upgrade", OLD, False),
    ]


def test_a_refused_member_holds_its_cluster_in_preflight_and_in_staging():
    blocked = outside("a2", "a", findings=[planner.found("logins-lost", "blocker")])
    plan = planned(outside("a1", "a"), blocked, outside("b"))
    assert [node.state for node in plan.nodes] == ["refused", "refused", "upgrade"]

    rollout = Rollout.of(planned(outside("a1", "a"), outside("a2", "a")).to_dict())
    decisions = rollout.decide(1, {"a1": State.PENDING, "a2": State.NOT_READY}, is_late=False)
    assert decisions["a1"]["status"] == "refused"


def test_both_refusals_without_the_package_name_the_downgrade():
    for plan in (
        planner.plan(planner.node("a", version=NEW), target_version=OLD),
        planned(planner.node("a", version=NEW)),
    ):
        assert (plan.verdict, "fleet_rollback_package" in plan.findings[0].remedy) == ("refused", True)


@pytest.mark.parametrize(
    ("trial", "expected"),
    [
        ({"unreadable": []}, []),
        ({"unreadable": ["_dbs"]}, [("downgrade-unreadable", "error")]),
        ({"unreadable": [], "obstacle": "no disk space"}, [("downgrade-untried", "blocker")]),
        ({"unreadable": [], "problem": "it crashed"}, [("trial-failed", "blocker")]),
    ],
)
def test_the_findings_of_the_trial_of_couchdb(trial, expected):
    assert [(entry["id"], entry["severity"]) for entry in trial_findings(trial, "3.3.1")] == expected


def test_unreadable_shards_are_named_by_their_database():
    files = ["_dbs", "shards/00000000-7fffffff/a/b.1700000000", "shards/80000000-ffffffff/a/b.1700000000"]
    assert formats.unreadable_finding(files, "3.3.1")["message"].endswith(": a/b, _dbs")


@pytest.mark.parametrize(("old", "is_refused"), [("3.3.1", True), ("3.4.3", False)])
def test_the_new_formats_must_be_off_for_a_version_that_cannot_read_them(old, is_refused):
    assert bool(formats.downgrade_setting_findings([], old, "3.5.2")) == is_refused


@pytest.mark.parametrize(("old_erts", "expected"), [(12, []), (11, ["membership-differs"])])
def test_the_old_erlang_must_connect_to_the_other_members(old_erts, expected):
    node = {"processes": [{"service": True, "exe": "/opt/couchdb/erts-14.2/bin/beam.smp"}]}
    package = {"files": [f"/opt/couchdb/erts-{old_erts}.3/bin/beam.smp"]}
    assert ids(erlang_gap.downgrade_findings(node, package, "3.2.2")) == expected


@pytest.mark.parametrize(
    ("left", "facts", "is_offered"),
    [
        (OLD, {}, True),
        ("1.7.11", {}, False),
        (OLD, {"fleet_runtime": {"reference": "influxdb:1.12.4"}}, False),
        (OLD, {"fleet_node": {"version": NEW, "binary": "/opt/influxd"}}, False),
    ],
)
def test_the_remedy_for_an_upgrade_from_outside_names_a_downgrade_that_is_supported(left, facts, is_offered):
    record = {"backups": [], "changes": [{"id": f"influxdb-1.6.7-{left}", "phase": "applied"}]}
    state = node_state({**NODE, "processes": [], "resume": None, "state": record}, ["influxdb"], NEW)
    db = detected(scope=InfluxDB, fleet_state=state, fleet_downgrade_package={}, **facts)
    select_downgrade(db, "influxdb")
    offer = f"fleet_rollback_version={left} and its package as fleet_rollback_package"
    assert (state["name"], db.fleet.state["remedy"].endswith(offer)) == ("bypassed", is_offered)


@pytest.mark.parametrize(
    ("state", "phase", "is_removed"),
    [("consistent", "applied", True), ("bypassed", "applied", False), ("consistent", "undone", False)],
)
def test_cleanup_is_blamed_only_for_the_upgrade_that_installed_the_version(state, phase, is_removed, monkeypatch):
    monkeypatch.setattr(detection, "read_note", lambda _result: {"changes": [CHANGE["id"]]})
    record = {"state": {"changes": [{**CHANGE, "phase": phase}]}}
    facts = {"fleet_role": "influxdb", "fleet_state": {"name": state}, "influxdb_node": record}
    assert detection._rollback_removed(facts, NEW) == is_removed


BYPASSED = planner.node("a", version=NEW, findings=[planner.found("change-bypassed", "warning")])


@pytest.mark.parametrize("options", [{}, {"rollback_run": ["r1"]}])
def test_a_rollback_without_a_version_is_refused_after_an_upgrade_from_outside(options):
    plan = planner.plan(BYPASSED, direction="rollback", **options)
    assert (plan.verdict, planner.ids(plan)) == ("refused", [("a", "change-bypassed", "error")])


def test_a_recovery_only_warns_of_it():
    assert planner.ids(planner.plan(BYPASSED, direction="recover")) == [("a", "change-bypassed", "warning")]


def test_a_node_that_our_later_rollout_has_not_reached_only_gets_the_warning():
    later = {"id": f"influxdb-{NEW}-1.13.0", "source": NEW, "target": "1.13.0"}
    latest = {**later, "stands": True, "runs": ["r1"], "began": 1, "awaited": ""}
    upgraded = planner.node("b", version="1.13.0", last=later, latest_upgrade=latest)
    plan = planner.plan(BYPASSED, upgraded, direction="rollback")
    assert [node.state for node in plan.nodes] == ["nothing", "upgrade"]


DOWNGRADED = planner.node("a", version=OLD, findings=[planner.found("change-undone", "warning")])


@pytest.mark.parametrize("options", [{}, {"rollback_version": OLD}, {"rollback_run": ["r1"]}])
@pytest.mark.parametrize("is_rolled_back", [False, True])
def test_a_rollback_that_cannot_verify_a_downgrade_from_outside_is_refused(options, is_rolled_back):
    plan = planner.plan({**DOWNGRADED, "rolled_back": is_rolled_back}, direction="rollback", **options)
    assert (plan.verdict, planner.ids(plan)) == ("refused", [("a", "change-undone", "error")])


def test_a_rollback_that_finishes_a_downgrade_from_outside_only_warns_of_it():
    change = {"id": f"influxdb-{OLD}-{NEW}", "source": OLD, "target": NEW}
    plan = planner.plan({**DOWNGRADED, "version": NEW, "last": change}, direction="rollback")
    assert (plan.nodes[0].state, planner.ids(plan)) == ("upgrade", [("a", "change-undone", "warning")])


def test_a_recovery_only_warns_of_a_downgrade():
    assert planner.ids(planner.plan(DOWNGRADED, direction="recover")) == [("a", "change-undone", "warning")]


def test_the_remedy_for_lost_tokens_names_the_file_and_the_tokens_to_delete():
    [blocker] = lost_token_findings({"lost": ["telegraf"]}, "2.7.12", "/etc/influxdb/config.toml")
    assert "use-hashed-tokens to false in /etc/influxdb/config.toml," in blocker["remedy"]
    assert "delete the old tokens" in blocker["remedy"]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.results import report_nodes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import (
    change,
    controller,
    inspection,
    pacing,
    stage,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.waves import resumes_first
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records.run import RunSettings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan import test_planner
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

ENTRY = {"name": "a", "state": "upgrade", "from": "1", "to": "2", "one_way": False, "wave": 1, "reason": "It runs 2"}
PLAN = {"nodes": [ENTRY], "waves": [["a"]]}
TWO_WAVES = test_planner.plan(test_planner.node("b"), test_planner.node("a"), wave_limit=1).to_dict()
DONE = {"fleet_entered": True, "fleet_outcome": {"status": "done"}, "fleet_untouched": True}
BLOCKER = {"id": "trial-loss", "severity": "blocker", "message": "Loss", "remedy": "save it"}


def node(results=None, **variables):
    return scripted(Fleet, {"node_journal": {}, "node_lock": {}, "file": {}, **(results or {})}, **variables)


@pytest.mark.parametrize("direction", ["upgrade", "rollback"])
@pytest.mark.parametrize("status", [None, "held"])
def test_a_node_starts_only_if_the_policy_lets_it(direction, status):
    run = {"fleet_decisions": {"a": {"status": status} if status else {}}}
    fleet, _modules = node(direction=direction, run=run)
    change.enter(fleet)
    assert fleet.outcome.get("status") == status
    assert fleet.phase_entered == ("rollback" if (direction, status) == ("rollback", None) else "")


@pytest.mark.parametrize(("one_way", "serving"), [(False, "1"), (True, "2")])
def test_a_rollback_expects_the_old_version_unless_the_change_is_one_way(one_way, serving):
    fleet, _modules = node(fleet_plan_node={**ENTRY, "one_way": one_way}, fleet_fingerprint={"sentence": "s"})
    change.enter_rollback(fleet)
    assert (fleet.serving, fleet.fingerprint, fleet.upgrade_fingerprint) == (serving, {}, {"sentence": "s"})


@pytest.mark.parametrize(
    ("status", "failed", "pending"),
    [("done", [], False), ("rolled_back", [], False), ("done", ["always"], True), ("failed", [], True)],
)
def test_hooks_stay_pending_for_the_next_run_after_a_failure(status, failed, pending):
    fleet, modules = node(fleet_outcome={"status": status}, fleet_hooks_failed=failed)
    change.finish_hooks(fleet)
    removed = [one["path"] for one in modules.arguments("file")]
    assert removed == ([] if pending else ["/var/lib/dbfleet/hooks-pending"])


@pytest.mark.parametrize(
    ("verdict", "plan_only", "check_mode", "planned"),
    [("ok", "no", False, ["a"]), ("ok", "yes", False, []), ("ok", "no", True, []), ("refused", "no", False, [])],
)
def test_a_preview_or_a_refused_plan_changes_no_node(verdict, plan_only, check_mode, planned, monkeypatch):
    settings = {**dict.fromkeys(RunSettings.__annotations__, ""), "plan_only": plan_only}
    run = {"fleet_settings": settings, "fleet_selected_hosts": []}
    monkeypatch.setattr(controller.planning, "plan_run", lambda *_inputs, **_saved: {"verdict": verdict, "plan": PLAN})
    fleet, _modules = node(run=run, check_mode=check_mode, fleet_path="auto")
    controller.plan(fleet)
    assert fleet.run.planned == planned


@pytest.mark.parametrize(
    ("setting", "ids"),
    [({}, []), ({"plan_only": "yes"}, ["hook-unchecked"]), ({"plan": "artifact"}, ["hook-unchecked"])],
)
def test_a_hook_that_cannot_be_compared_matters_only_for_a_reviewed_plan(monkeypatch, tmp_path, setting, ids):
    (tmp_path / "hook.yml").write_text("- include_tasks: '{{ site }}.yml'")
    nodes = [{"name": "a", "findings": []}]
    monkeypatch.setattr(controller, "plan_nodes", lambda *_arguments: nodes)
    monkeypatch.setattr(controller, "BackupPlan", MagicMock())
    monkeypatch.setattr(controller, "_call_planner", lambda *_arguments: {"verdict": "ok", "plan": PLAN})
    settings = {**dict.fromkeys(RunSettings.__annotations__, ""), "plan_only": "no", **setting}
    run = {"fleet_settings": settings, "fleet_selected_hosts": []}
    fleet, _modules = node({}, run=run, check_mode=True, fleet_hook_files={"always": str(tmp_path / "hook.yml")})
    controller.plan(fleet)
    assert [found["id"] for found in nodes[0]["findings"]] == ids


@pytest.mark.parametrize(
    ("direction", "ready", "attendance"),
    [("upgrade", True, {"b": [1, 2], "a": [2]}), ("upgrade", False, {}), ("rollback", False, {"a": [2]})],
)
def test_a_node_that_is_not_ready_stops_an_upgrade_but_not_a_rollback(direction, ready, attendance):
    planning = {"verdict": "go", "plan": {**TWO_WAVES, "direction": direction, "verify_only": []}}
    run = {"fleet_planned": ["a", "b"], "fleet_planning": planning, "fleet_settings": {"plan_only": False}}
    others = {"b": {"fleet_ready": ready, "fleet_lock": {"lock": {}}}}
    fleet, _modules = node(direction=direction, run=run, others=others, fleet_ready=True)
    pacing.queue(fleet)
    assert (fleet.run.attendance, bool(fleet.run.queue), fleet.run.locked) == (attendance, bool(attendance), ["b"])


@pytest.mark.parametrize(
    ("wave", "opened", "staged", "soak", "output"),
    [
        (1, 99, 101, 0, "Wave 1 of 2: b\n"),
        (1, 101, 101, 0, ""),
        (2, 80, 99, 10, "Wave 2 of 2: a\n"),
        (2, 80, 101, 10, ""),
        (2, 95, 95, 0, ""),
    ],
)
def test_only_the_first_wave_may_outlast_the_deadline_in_staging(
    wave, opened, staged, soak, output, capsys, monkeypatch
):
    settings = {"deadline": 100, "soak_time": 10}
    run = {"fleet_settings": settings, "fleet_planning": {"plan": TWO_WAVES}, "fleet_planned": ["a", "b"]}
    others = {"b": DONE if wave == 2 else {"fleet_ready": True}}
    fleet, _modules = node(run=run, others=others, ansible_forks=5, fleet_wave=wave, fleet_ready=True)
    monkeypatch.setattr(pacing, "report_progress", lambda _fleet, under_way: None)
    monkeypatch.setattr(pacing, "time", SimpleNamespace(time=iter([opened, staged]).__next__))
    pacing.open_wave(fleet)
    pacing.start_wave(fleet)
    if soak:
        output = "Soak time before wave 2 (fleet_soak_time)\n" + output
    assert (fleet.run.wave_timing["soak"], capsys.readouterr().out) == (soak, output)


def test_not_even_the_first_wave_starts_after_a_full_backup_has_outlasted_the_deadline():
    run = {"fleet_settings": {"deadline": 100}, "fleet_planning": {"plan": TWO_WAVES}, "fleet_planned": ["a", "b"]}
    run.update(fleet_wave_timing={"late": False, "soaking": False}, fleet_backed_up=["b"])
    fleet, _modules = node(
        run=run, others={"b": {"fleet_ready": True}}, ansible_forks=5, fleet_wave=1, fleet_ready=True
    )
    pacing.start_wave(fleet)
    assert fleet.run.decisions["b"]["status"] == "held"


def test_an_interrupted_canary_does_not_wait_for_the_full_backup_of_another():
    plan = test_planner.plan(test_planner.node("a"), test_planner.node("b"), canary=2).to_dict()
    run = {"fleet_settings": {"deadline": 0, "soak_time": 0}, "fleet_planning": {"plan": plan}}
    run.update(fleet_planned=["a", "b"], fleet_backed_up=["b"], fleet_resumes_first=True)
    waiting = {"fleet_staging_wave": 1}
    fleet, _modules = node(run=run, others={"b": waiting}, fleet_wave=1, fleet_is_interrupted=True, **waiting)
    pacing.open_wave(fleet)
    assert (plan["waves"], fleet.run.staging) == ([["a", "b"]], ["a"])


def test_a_node_that_another_run_has_changed_since_its_inspection_is_refused():
    fleet, _modules = node(
        {"shell": {"stdout": "journal=900"}}, run={"fleet_planning": {"plan": PLAN}}, fleet_journal_size=0
    )
    with pytest.raises(FleetError, match="Another run has worked on the node"):
        stage.lock(fleet)


@pytest.mark.parametrize(
    ("direction", "state", "facts", "targets", "old"),
    [
        ("upgrade", "upgrade", {}, ["2"], "1"),
        ("rollback", "upgrade", {}, [None], "2"),
        ("upgrade", "nothing", {}, [], "1"),
        ("upgrade", "nothing", {"fleet_recovery": {"locked": True}}, ["2"], "1"),
        ("upgrade", "nothing", {"fleet_hooks_pending": True}, ["2"], "1"),
    ],
)
def test_a_node_is_locked_for_a_change_or_for_the_leftovers_of_one(direction, state, facts, targets, old):
    run = {"fleet_planning": {"plan": {"nodes": [{**ENTRY, "state": state}]}}}
    fleet, modules = node(direction=direction, run=run, **facts)
    stage.lock(fleet)
    assert ([one.get("target") for one in modules.arguments("node_lock")], fleet.plan_node["from"]) == (targets, old)
    assert ("node_journal" in modules.names) is (state == "upgrade")


@pytest.mark.parametrize(
    ("state", "accept", "ready", "status"),
    [("upgrade", [], False, None), ("upgrade", ["trial-loss"], True, None), ("nothing", [], True, "nothing")],
)
def test_a_blocker_from_staging_stops_a_change_unless_accepted(state, accept, ready, status):
    fleet, _modules = node(fleet_plan_node={**ENTRY, "state": state}, fleet_findings=[BLOCKER], fleet_accept=accept)
    with nullcontext() if ready else pytest.raises(FleetError, match="trial-loss: Loss"):
        stage.finish_stage(fleet)
    assert (fleet.ready, fleet.outcome.get("status")) == (ready, status)


@pytest.mark.parametrize(
    ("direction", "version", "entered", "peers"),
    [
        ("upgrade", "1", False, ["b"]),
        ("upgrade", "2", False, ["b"]),
        ("rollback", "2", False, ["b"]),
        ("upgrade", "2", True, ["b"]),
    ],
)
def test_peers_are_read_in_every_direction_and_at_any_version(direction, version, entered, peers):
    facts = {"fleet_node": {"version": version}, "fleet_target_version": "2", "fleet_peers": [{"name": "b"}]}
    run = {"fleet_wave_timing": {"soak": 0}}
    fleet, _modules = node(direction=direction, run=run, fleet_entered=entered, **facts)
    inspection.select_peers(fleet)
    assert [one["name"] for one in fleet.checked_peers] == peers


@pytest.mark.parametrize(
    ("direction", "findings", "failure"), [("upgrade", ["error"], None), ("status", [], "Broken.")]
)
def test_a_failed_inspection_is_an_error_finding_except_in_a_status(direction, findings, failure):
    failed = {"ansible_failed_result": {"msg": "Broken"}, "ansible_failed_task": {"name": "Detect"}}
    fleet, _modules = node({"shell": {"stdout": ""}}, direction=direction, **failed)
    inspection.record_inspection_failure(fleet)
    assert ([one["severity"] for one in fleet.findings], fleet.failure.get("reason")) == (findings, failure)


@pytest.mark.parametrize(
    ("group", "matched", "expected"),
    [("db", "a", "ab"), ("db", "ac", "abc"), ("missing", "a", "abc"), ("db[0]", "a", "")],
)
def test_peers_are_sought_among_all_hosts_if_the_selection_leaves_the_group(group, matched, expected):
    groups = {"all": list("abc"), "db": list("ab")}
    fleet, _modules = scripted(
        Fleet, {}, fleet_group=group, groups=groups, __fleet_matched=list(matched), fleet_report_dir="/r"
    )
    assert controller._selection(fleet)["group"] == list(expected)


@pytest.mark.parametrize(
    ("lock", "unfinished", "is_written"),
    [({"lock": {}}, None, True), ({}, None, False), ({"lock": {}}, {"id": "x"}, False)],
)
def test_a_failed_staging_is_journaled_only_on_an_idle_node_of_this_run(lock, unfinished, is_written):
    failed = {"ansible_failed_result": {"msg": "Broken"}, "ansible_failed_task": {"name": "Stage"}}
    fleet, modules = node(fleet_lock=lock, fleet_recovery={"unfinished": unfinished}, **failed)
    stage.record_stage_failure(fleet)
    assert [call.get("write", True) for call in modules.arguments("node_journal")] == [is_written]


def test_a_node_that_is_not_staged_neither_starts_nor_is_blamed():
    run = {"fleet_settings": {"deadline": 0}, "fleet_planning": {"plan": TWO_WAVES}, "fleet_planned": ["a", "b"]}
    run["fleet_wave_timing"] = {"late": False, "soaking": False}
    fleet, _modules = node(run=run, others={"b": DONE}, ansible_forks=5, fleet_wave=2, fleet_staging_wave=2)
    assert report_nodes(["a"], fleet.host.hostvars, TWO_WAVES)[0]["outcome"]["status"] == "held"
    pacing.start_wave(fleet)
    assert fleet.run.decisions["a"]["status"] == "later"


def test_a_finished_node_that_refuses_the_plan_is_not_reported_as_healthy():
    plan = test_planner.plan(test_planner.node("a", version="1.4.3", findings=[BLOCKER])).to_dict()
    report = build({}, plan, report_nodes(["a"], {"a": {"fleet_node": {"verified": True}}}, plan))
    assert report["nodes"][0]["status"] == "refused"


def test_staging_prints_its_warnings_but_not_those_of_the_plan(capsys):
    findings = [
        {"id": id_, "severity": severity, "message": "It differs", "remedy": "look"}
        for id_, severity in (("planned", "warning"), ("late-unchecked", "warning"), ("not-checked", "info"))
    ]
    fleet, _modules = node(fleet_findings=findings[:1], fleet_plan_node={"state": "upgrade"}, fleet_staging_wave=1)
    stage.lock(fleet)
    fleet.findings += findings
    stage.finish_stage(fleet)
    assert capsys.readouterr().out == "late-unchecked (a): It differs. What to do: look\n"


@pytest.mark.parametrize(
    ("fact", "staging_wave"),
    [("fleet_ready", 0), ("fleet_is_interrupted", 2), ("fleet_hooks_pending", 2), ("fleet_found_out", 2)],
)
def test_an_interrupted_node_does_not_wait_for_the_staging_of_other_clusters(fact, staging_wave):
    others = {"b": {fact: True}}
    run = {
        "fleet_settings": {"deadline": 0, "soak_time": 0},
        "fleet_planning": {"plan": TWO_WAVES},
        "fleet_resumes_first": resumes_first(TWO_WAVES, {"a": {}, **others}),
    }
    fleet, _modules = node(run=run, others=others, __fleet_stages_in_waves=True)
    stage.lock(fleet)
    assert fleet.staging_wave == staging_wave


@pytest.mark.parametrize(
    ("hook", "was_drained", "marker"),
    [("after_node", True, "r1"), ("after_node", False, "r1 undrained"), ("before_node", False, "r1")],
)
def test_a_retry_without_before_node_remembers_an_earlier_drain(hook, was_drained, marker):
    variables = {"fleet_hook_files": {hook: "hook.yml"}, "fleet_found_hooks": was_drained, "fleet_state_dir": "/state"}
    fleet, modules = node({"node_note": {}}, **variables)
    change.mark_hooks_pending(fleet)
    (note,) = modules.arguments("node_note")
    assert (note["path"], note["content"]) == ("/state/hooks-pending", marker)


def test_a_peers_lock_is_only_tested_and_is_reported_at_any_age():
    held = {"failed": True, "reason": "lock-held", "age": 86400.0}
    fleet, modules = node({"node_lock": held}, item={"state_dir": "/own"}, fleet_break_lock="true")
    assert inspection.read_peer_lock(fleet) == held
    (call,) = modules.arguments("node_lock")
    assert (call["state_dir"], call["run_id"], call["break_lock"], call["dry_run"]) == ("/own", "r1", True, True)
    assert call["ttl"] > 365 * 86400


def test_a_peer_is_inspected_with_its_own_names_and_a_failure_is_left_to_the_judgment():
    names = {"package": "couchdb", "program": "beam.smp", "service": "couchdb", "product": "couchdb"}
    peer = {**names, "others": [], "state_dir": "/own"}
    fleet, modules = node({"node_info": {"failed": True}}, item=peer)
    assert inspection.read_peer_state(fleet) == {"failed": True}
    assert modules.arguments("node_info") == [{**peer, "survey": False, "dry_run": False, "delegate": None}]

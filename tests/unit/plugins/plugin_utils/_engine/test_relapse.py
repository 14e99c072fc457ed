# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._cleanup import cleanup_refusal
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import cleanup_clients, health, pacing
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._inputs.accept import entry_error
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.registry import BY_ROLE
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine.test_earlier_runs import (
    UPGRADE,
    attempt,
    checked,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import (
    found,
    ids,
    node,
    plan,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

DATED = "node-relapsed:19700102T000000Z"
UNDOABLE = {"id": "influxdb-1.3.9-1.4.3", "source": "1.3.9", "target": "1.4.3"}
ROLLBACK = {"id": "r3", "direction": "rollback"}


def rejects_clients(arguments):
    result = {"problem": "", "crashes": 0}
    if "clients" in arguments:
        result["clients"] = {"rejected": "Telegraf gets HTTP 401 on /write", "gap": ""}
    return result


def next_night(directory, answer, **variables):
    attempt(directory, "r1", "1.3.9", "1.4.3")
    record = {"service": {"name": "influxdb"}, "processes": [{}]}
    return checked(directory, "1.4.3", "1.3.9", answer, influxdb_node=record, run=UPGRADE, **variables)


@pytest.mark.parametrize(("crashed_at", "severity"), [(80000, "warning"), (90000, "blocker")])
def test_the_remedy_accepts_only_the_crashes_so_far(tmp_path, crashed_at, severity):
    def answer(arguments):
        is_new = time.time() - crashed_at < arguments.get("period", time.time())
        return {"problem": "It has crashed.", "crashes": int(is_new), "accepted_crashes": int(not is_new)}

    assert f"{DATED}@" in next_night(tmp_path, answer).findings[0]["remedy"]
    findings = next_night(tmp_path, answer, fleet_accept=DATED).findings
    made = plan(node("a", version="1.4.3", findings=findings), node("b"), accept=[DATED])
    assert ids(made) == [("a", "node-relapsed", severity)]
    assert (made.verdict == "go") == (severity == "warning")


@pytest.mark.parametrize("entry", ["node-relapsed:@a", "node-relapsed:29990101T000000Z", "one-way:19700102T000000Z"])
def test_only_a_relapse_takes_a_time_and_only_a_past_one(entry):
    assert not entry_error([f"{DATED}@a"], ["a"])
    assert entry_error([entry], ["a"])


@pytest.mark.parametrize(
    ("variables", "status"),
    [
        ({"fleet_wave": 2}, "relapsed"),
        ({"fleet_wave": 2, "fleet_accept": "node-relapsed"}, "relapsed"),
        ({"fleet_wave": 2, "fleet_accept": "clients-rejected"}, "done"),
        ({"fleet_wave": 2, "run": {"fleet_run": {"direction": "rollback"}}}, "done"),
        ({"run": {"fleet_run": {"id": "r2", "direction": "rollback"}}}, "relapsed"),
        ({"fleet_accept": "clients-login", "run": {"fleet_run": {"id": "r2", "direction": "rollback"}}}, "relapsed"),
        ({}, "relapsed"),
    ],
)
@pytest.mark.parametrize("role", ["influxdb", "influxdb2", "influxdb_enterprise", "cloudant_db"])
def test_rejected_clients_fail_a_node_and_hold_the_further_waves_of_an_upgrade(role, variables, status):
    fleet, _modules = scripted(
        Fleet,
        {"node_health_info": rejects_clients, "node_journal": {}},
        fleet_role=role,
        fleet_outcome={"status": "done"},
        fleet_health_options={"service": "db"},
        fleet_plan_node={"backup_id": "change", "from": "1.3.9", "to": "1.4.3"},
        **variables,
    )
    health.check_health(fleet)
    assert fleet.outcome["status"] == status
    assert set(BY_ROLE[role].login_variables.values()) <= set(dict(BY_ROLE[role].scope.declared()))


def test_rejected_clients_fail_the_next_run_until_they_are_accepted(tmp_path):
    assert next_night(tmp_path, rejects_clients).has_finding("clients-rejected")
    canary = node("a", version="1.4.3", findings=[found("clients-rejected", "blocker")])
    assert plan(canary, node("b"), skip_refused="100%").verdict == "refused"
    assert plan(canary).verdict == "refused"
    assert plan(canary, accept=["clients-rejected"]).verdict == "nothing"


@pytest.mark.parametrize(("last", "verdict"), [(UNDOABLE, "refused"), (None, "nothing")], ids=["before", "after"])
def test_a_crash_of_the_last_node_fails_every_run_until_its_cleanup(tmp_path, last, verdict):
    findings = next_night(tmp_path, {"problem": "It has crashed.", "crashes": 1}).findings
    crashed = node("a", version="1.4.3", findings=findings, last=last)
    assert plan(crashed).verdict == verdict
    assert plan(crashed, accept=["node-relapsed"]).verdict == "nothing"


def rolled_back(directory, outcome="restored", source=""):
    state = {"swap": {"id": UNDOABLE["id"], "outcome": outcome}, "backups": [UNDOABLE["id"]]}
    return checked(directory, "1.3.9", source, influxdb_node={"state": state}, run={"fleet_run": ROLLBACK})


def test_only_a_node_with_nothing_left_to_undo_counts_as_rolled_back(tmp_path):
    assert rolled_back(tmp_path).earlier_rollback["change"] == UNDOABLE["id"]
    assert rolled_back(tmp_path, outcome="swapped").earlier_rollback == {}
    assert rolled_back(tmp_path, source="1.2.4").earlier_rollback == {}


@pytest.mark.parametrize(("accept", "status"), [("", "relapsed"), ("clients-rejected", None)])
def test_a_repeated_rollback_fails_while_clients_are_rejected(tmp_path, accept, status):
    planning = {"verdict": "nothing", "plan": {"verify_only": ["a"]}}
    run = {
        "fleet_run": ROLLBACK,
        "fleet_planning": planning,
        "fleet_planned": [],
        "fleet_settings": {"plan_only": False},
    }
    asked = []

    def answer(arguments):
        asked.append(arguments["clients"]["backup_dir"])
        return rejects_clients(arguments)

    facts = {"fleet_earlier_rollback": rolled_back(tmp_path).earlier_rollback}
    controller, _modules = scripted(Fleet, {}, run=run, **facts)
    pacing.queue(controller)
    fleet, _modules = scripted(
        Fleet,
        {"node_health_info": answer, "node_journal": {}},
        run={**run, "fleet_watched": controller.run.watched},
        fleet_role="influxdb",
        fleet_accept=accept,
        fleet_health_options={"service": "db", "ready": {"url": "http://127.0.0.1:1"}},
        **facts,
    )
    health.check_health(fleet)
    assert (fleet.outcome.get("status"), asked) == (status, [fleet.backup_dir_of(UNDOABLE["id"])])


@pytest.mark.parametrize(
    ("clients", "accept", "is_refused", "lines"),
    [
        ({"rejected": "Telegraf gets HTTP 401 on /write"}, "", True, 0),
        ({"rejected": "Telegraf gets HTTP 401 on /write"}, "clients-rejected", False, 0),
        ({"rejected": "", "gap": "the log is off"}, "", False, 1),
        ({"rejected": "", "gap": ""}, "", False, 0),
    ],
)
def test_a_cleanup_keeps_the_rollback_of_a_server_that_rejects_clients(clients, accept, is_refused, lines):
    survey = {"removed": [], "upgrades": [{"id": UNDOABLE["id"], "container": {}}]}
    answer = {"problem": "", "crashes": 0, "clients": clients}
    fleet, _modules = scripted(Fleet, {"node_health_info": answer}, cleanup_survey=survey, fleet_accept=accept)
    assert len(cleanup_clients.check_clients_before_cleanup(fleet)["lines"]) == lines
    refusal = cleanup_refusal("a", {"a": {"cleanup_survey": fleet.variables["cleanup_survey"]}}, ["a"])
    assert ("add clients-rejected to fleet_accept" in refusal) == is_refused
    assert bool(refusal) == is_refused


@pytest.mark.parametrize(
    "answer",
    [{"clients": {"rejected": "", "gap": "HTTP 401", "has_failed": True}}, {"failed": True, "msg": "HTTP 401"}],
)
@pytest.mark.parametrize(
    ("accept", "is_refused"), [("", True), ("clients-unchecked", True), ("cleanup-unchecked", False)]
)
def test_a_cleanup_keeps_the_rollback_if_the_check_of_the_clients_fails(answer, accept, is_refused):
    survey = {"removed": [], "upgrades": [{"id": UNDOABLE["id"], "container": {}}]}
    answer = {"problem": "", "crashes": 0, **answer}
    fleet, _modules = scripted(Fleet, {"node_health_info": answer}, cleanup_survey=survey, fleet_accept=accept)
    lines = cleanup_clients.check_clients_before_cleanup(fleet)["lines"]
    refusal = cleanup_refusal("a", {"a": {"cleanup_survey": fleet.variables["cleanup_survey"]}}, ["a"])
    assert ("add cleanup-unchecked to fleet_accept" in refusal) == is_refused
    assert "HTTP 401" in (refusal if is_refused else lines[0])

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import health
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
        ({"fleet_accept": "logins-lost", "run": {"fleet_run": {"direction": "rollback"}}}, "done"),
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

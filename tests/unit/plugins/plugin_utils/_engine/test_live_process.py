# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import change, health, stage
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps.status import record_status
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import live_process
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import finding
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import interruptions
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.html import page
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.junit import junit
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.markdown import markdown
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.summary import summary
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

GONE = "process=gone"
HEADLINE = interruptions.headline(["a"])


def stat(state="S", ticks=100):
    return f"7 (in) flux) {state} {'1 ' * 18}{ticks} 0\r\n"


def node(*pids, **state):
    processes = [{"pid": pid, "ticks": 100, "started": 3723, "exe": "/bin/influxd", "service": True} for pid in pids]
    return {"package": {"name": "influxdb"}, "service": {"name": "influxdb"}, "processes": processes, "state": state}


def watching(output=GONE, successors=(8,), **variables):
    results = {"shell": {"stdout": output}, "node_info": {"node": node(*successors)}, "node_journal": {}}
    fleet, modules = scripted(Fleet, results, ansible_failed_result={"msg": "x. What to do: y"}, **variables)
    live_process.watch(fleet, node(7))
    return fleet, modules


def ids(fleet):
    return [one["id"] for one in fleet.findings]


@pytest.mark.parametrize(
    ("output", "expected"),
    [
        (stat(), []),
        (stat(state="Z"), ["server-interrupted"]),
        (stat(ticks=101), ["server-interrupted"]),
        (GONE, ["server-interrupted"]),
        ("", ["not-checked"]),
    ],
)
def test_only_a_process_that_has_ended_costs_a_module(output, expected):
    fleet, modules = watching(output)
    error = live_process.check(fleet, "now")
    assert ids(fleet) == expected
    assert ("node_info" in modules.names) == bool(error)


@pytest.mark.parametrize(
    "variables",
    [
        {"direction": "rollback"},
        {"fleet_recovery": {"unfinished": {"id": "x"}}},
        {"fleet_accept": ["server-interrupted"]},
    ],
)
def test_a_crashing_server_can_be_replaced(variables):
    fleet, _modules = watching(**variables)
    assert (live_process.check(fleet, "now"), ids(fleet)) == ("", ["server-interrupted"])


@pytest.mark.parametrize("state", [{"swap": {"running": True}}, {"lock": {"run_id": "other"}}])
def test_the_status_leaves_restarts_to_another_run(state):
    fleet, _modules = scripted(Fleet, direction="status")
    live_process.watch(fleet, node(7, **state))
    assert fleet.live_process == {}


def test_a_failed_staging_does_not_blame_the_version():
    fleet, _modules = watching(fleet_lock={"lock": {}}, fleet_findings=[finding("trial-failed", "blocker", "x", "y")])
    stage.record_stage_failure(fleet)
    assert ids(fleet) == ["server-interrupted"]
    assert fleet.outcome["reason"].startswith("Process 7 of influxdb ended during staging")
    assert "as process 8 at 01:02:03 UTC" in fleet.outcome["reason"]


@pytest.mark.parametrize(("expects_restart", "reason"), [(False, "Process 7"), (True, "x.")])
def test_a_failed_phase_names_the_process_unless_the_run_stopped_it(expects_restart, reason):
    fleet, _modules = watching(fleet_phase_entered="copy", fleet_expects_restart=expects_restart)
    change.record_failure(fleet)
    assert fleet.outcome["reason"].startswith(reason)


def test_the_process_that_a_hook_leaves_is_watched():
    fleet, _modules = watching(fleet_hook="before_node", fleet_request={"hooks": {"before_node": "x"}})
    change.record_hook(fleet)
    assert (fleet.live_process["pid"], ids(fleet)) == (8, [])


@pytest.mark.parametrize(
    ("successors", "machine", "severities"), [([8], "other", ["warning"]), ([8], "same", []), ([], "same", ["blocker"])]
)
def test_a_waiting_node_is_refused_only_if_it_stays_down(successors, machine, severities):
    fleet, _modules = watching(
        successors=successors,
        fleet_ready=True,
        fleet_machine="same",
        run={"fleet_planned": ["a", "b"]},
        others={"b": {"fleet_phase_entered": "verify", "fleet_machine": machine}},
    )
    health.check_health(fleet)
    assert [one["severity"] for one in fleet.findings] == severities
    assert fleet.ready == bool(successors)


def test_the_status_begins_with_it_also_after_a_failed_detection():
    fleet, _modules = watching(direction="status", fleet_node={}, fleet_recovery={}, fleet_role="influxdb")
    record_status(fleet)
    assert fleet.variables["fleet_status"]["drift"][0]["id"] == "server-interrupted"


@pytest.mark.parametrize(
    ("verdict", "status", "is_check"),
    [
        ("refused", None, True),
        ("go", None, True),
        ("go", "refused", False),
        ("go", "failed", False),
        ("go", "held", False),
    ],
)
def test_every_report_says_it_first(verdict, status, is_check):
    fleet, _modules = watching()
    error = live_process.check(fleet, "now")
    plan = {"verdict": verdict, "direction": "upgrade", "nodes": [{"name": "a", "state": "upgrade"}]}
    nodes = [{"name": "a", "findings": fleet.findings, "outcome": {"status": status, "reason": error}}]
    report = build({"check": is_check}, plan, nodes)
    assert report["verdict"].startswith(HEADLINE)
    assert report["outcome"] != "refused"
    for text in (summary(report, None), markdown(report), page(report), junit(report)):
        assert HEADLINE in text
        for claim in ("not changed", "nothing was changed", "same playbook again"):
            assert claim not in text.lower()

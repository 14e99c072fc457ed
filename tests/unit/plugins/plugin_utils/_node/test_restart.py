# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import base64
import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import container_checks, start
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import selection
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps.restart import check_unfinished_changes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import restart
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import finding
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.planner import make_plan
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_lb import peers, records
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import node
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

OPEN = {"influxdb_restart": {"version": "1.8.10"}}
HOOK = {"while_stopped": "/hook.yml"}
EXPOSES = finding("access-anonymous", "blocker", "It opens", "undo that")


def server(note=None, request="", direction="restart", installed="1.8.10", state=None, role="influxdb", **facts):
    slurped = {"content": base64.b64encode(json.dumps(note or {}).encode()).decode()}
    results = {"slurp": slurped, "node_note": {"changed": True}, "node_swap": {"finished": True}}
    record = {
        "service": {"name": "influxdb", "restart": {"prevented": [], "differs": []}},
        "state": {"open": {}, "unproved": [], "service_unverified": False, **(state or {})},
    }
    run = {"fleet_settings": {"restart_all": request}}
    fleet, modules = scripted(Fleet, results, direction=direction, run=run, **{f"{role}_node": record}, **facts)
    fleet.role = role
    fleet.node = {"version": "1.8.10"}
    fleet.state = {"name": "consistent", "installed": installed}
    fleet.plan_node = {"backup_id": "influxdb_restart"}
    fleet.health_options = {"service": "influxdb", "ready": {"url": "http://127.0.0.1:8086/ping"}}
    return fleet, modules


def pending(**result):
    return lambda **_options: result


def written_note(modules):
    return json.loads(modules.arguments("node_note")[-1]["content"])


def ids(fleet):
    return [entry["id"] for entry in fleet.findings]


def test_a_server_without_a_reason_gets_neither_a_restart_nor_its_findings():
    fleet, _modules = server(fleet_hook_files=HOOK)
    assert not restart.decide(fleet, pending(reasons=[], findings=[EXPOSES], is_complete=True))
    assert fleet.is_at_target("1.8.10")
    assert ids(fleet) == []


def test_a_request_restarts_a_server_once():
    fleet, modules = server({"requests": ["june"]}, "july")
    assert restart.decide(fleet, pending(findings=[EXPOSES]))
    assert ids(fleet) == ["access-anonymous"]
    restart.finish(fleet)
    note = written_note(modules)
    assert modules.arguments("node_swap")[0]["state"] == "cleared"
    assert [restart.decide(server(note, name)[0], None) for name in ("june", "july", "august")] == [False, False, True]


@pytest.mark.parametrize("value", [True, "yes", "1"])
def test_a_request_needs_a_name(value):
    with pytest.raises(FleetError, match="name the occasion"):
        start._restart_request(value, "restart")


def test_a_hook_that_has_failed_is_repeated():
    fleet, _modules = server({"hook": "due"}, fleet_hook_files=HOOK)
    assert restart.decide(fleet, None)


@pytest.mark.parametrize(
    ("hook", "is_open", "runs"), [("done", True, False), ("due", True, True), ("done", False, True)]
)
def test_a_resumed_restart_does_not_repeat_a_hook_that_has_succeeded(hook, is_open, runs):
    fleet, _modules = server({"hook": hook}, "july", state={"open": OPEN if is_open else {}}, fleet_hook_files=HOOK)
    restart.decide(fleet, None)
    restart.begin(fleet)
    assert fleet.runs_stop_hook == runs


def test_a_version_that_the_hook_has_changed_refuses_the_next_run_too():
    fleet, _modules = server(installed="1.12.4", state={"open": OPEN})
    fleet.node = {"version": "1.12.4"}
    assert restart.decide(fleet, None)
    assert ids(fleet) == ["version-changed"]


@pytest.mark.parametrize(
    ("direction", "role", "state", "expected"),
    [
        ("upgrade", "influxdb", {"open": OPEN}, ["restart-unfinished"]),
        ("recover", "influxdb", {"open": OPEN}, ["restart-unfinished"]),
        ("rollback", "influxdb", {"open": OPEN}, []),
        ("rollback", "cloudant_db", {"open": {"cloudant_db": {"id": "couchdb_restart"}}}, ["restart-unfinished"]),
        ("upgrade", "cloudant_lb", {"open": {"cloudant_lb": {"backup_id": "haproxy_restart"}}}, ["restart-unfinished"]),
        ("restart", "influxdb", {"open": OPEN}, []),
        ("restart", "influxdb", {"unproved": [{"id": "influxdb-1.7.11-1.8.10"}]}, ["swap-unfinished"]),
        ("restart", "cloudant_db", {"open": {"cloudant_db": {"id": "couchdb-3.2.2-3.3.1"}}}, ["swap-unfinished"]),
    ],
)
def test_a_restart_and_a_version_change_wait_for_each_other(direction, role, state, expected):
    fleet, _modules = server(direction=direction, role=role, state=state)
    check_unfinished_changes(fleet)
    assert ids(fleet) == expected


@pytest.mark.parametrize("role", ["influxdb_legacy", "influxdb_to_enterprise"])
def test_other_installations_are_refused(role):
    fleet, _modules = server(role=role)
    with pytest.raises(FleetError, match="does not support"):
        selection._require_restart_support(fleet)


def test_the_plan_restarts_members_in_turn_and_leaves_the_others():
    due = {"role": "influxdb", "restart_reasons": ["Requested as july"]}
    plan = make_plan([node("a1", "a", **due), node("a2", "a"), node("a3", "a", **due)], {"direction": "restart"})
    assert (plan.waves, plan.verify_only) == ((("a1",), ("a3",)), ("a2",))
    assert plan.verdict_reason == "2 nodes to be restarted in 2 waves."


def test_one_refused_server_refuses_the_plan_unless_it_may_be_skipped():
    due = {"role": "influxdb", "restart_reasons": ["Requested as july"]}
    nodes = [node("a", **due), node("b", findings=[EXPOSES], **due)]
    assert make_plan(nodes, {"direction": "restart"}).verdict == "refused"
    assert make_plan(nodes, {"direction": "restart", "skip_refused": "1"}).waves == (("a",),)


def test_haproxy_must_have_the_servers_of_its_edited_configuration():
    before = {"servers": ["db/a", "db/b", "db/c"], "up": ["db/a", "db/b"]}
    expected = records.servers_after_restart(before, ["db/a", "db/c", "db/d", "other/e"])
    now = {"error": "", "servers": ["db/a", "db/c", "db/d", "other/e"], "up": ["db/a"]}
    assert peers.server_differences(expected, now) == ["db/d is not up"]


def test_the_next_run_gets_the_sightings_of_a_restart():
    sightings = {"/etc/a.conf": {"changed_at": 9e9, "running": [[7, 1]]}}
    fleet, modules = server()
    restart.decide(fleet, pending(reasons=["Changed"], sightings=sightings))
    restart.begin(fleet)
    calls = []
    restart.decide(server(written_note(modules))[0], lambda **options: calls.append(options) or {})
    assert calls[0]["last_restart"]["sightings"] == sightings


@pytest.mark.parametrize("is_resumed", [False, True])
def test_hidden_data_accepts_no_other_harm(is_resumed):
    fleet, modules = server(fleet_accept="data-hidden")
    restart.decide(
        fleet, pending(reasons=["Not in force"], findings=[finding("data-hidden", "blocker", "Gone", "undo")])
    )
    if is_resumed:
        restart.begin(fleet)
        fleet, _modules = server(written_note(modules), state={"open": OPEN}, fleet_accept="data-hidden")
        restart.decide(fleet, pending())
    assert fleet.accept == ["data-hidden", "data-missing", "answers-differ"]


@pytest.mark.parametrize(
    ("is_kept", "changes_image", "expected"),
    [(True, False, []), (False, False, ["container-edited"]), (True, True, ["container-pending"])],
)
def test_only_a_replaced_container_loses_its_edits(is_kept, changes_image, expected):
    container = {"is_kept": is_kept, "changes_image": changes_image, "reference": "influxdb:latest"}
    findings = container_checks.for_restart(container, [finding("container-edited", "blocker", "Lost", "mount it")])
    assert [entry["id"] for entry in findings] == expected


def test_a_drained_data_node_has_an_unfinished_restart():
    marker = {"influxdb_enterprise": {"balancers": [{}], "change": "influxdb_restart"}}
    assert restart.is_unfinished(server(role="influxdb_enterprise", state={"open": marker})[0])


def test_the_downtime_of_a_restart_includes_its_hook(monkeypatch):
    def result(outcome, downtime, *steps):
        timed = [{"name": name, "started": started, "seconds": 0.25} for name, started in steps]
        return {"outcome": outcome, "downtime": downtime, "steps": timed, "notes": [], "error": ""}

    results = [result("stopped", 0.25, ("stop", 100.0)), result("restarted", 0.5, ("stop", 115.0), ("ready", 115.75))]
    monkeypatch.setattr(restart.packages, "run_swap", lambda _fleet, **_options: results.pop(0))
    fleet, _modules = server(fleet_hook_files=HOOK, state={"open": OPEN})
    fleet.plan_node = {"from": "1.8.10"}
    restart.decide(fleet, None)
    restart.begin(fleet)
    restart.stop_for_hook(fleet)
    restart.start(fleet, lambda: "1.8.10")
    assert fleet.swap["downtime"] == 16.0


@pytest.mark.parametrize(
    ("name", "reason"), [("july", "It was already restarted for july"), ("", "It needs no restart")]
)
def test_the_plan_says_that_a_name_was_already_applied(name, reason):
    plan = make_plan([node("a")], {"direction": "restart", "restart_all": name})
    assert plan.nodes[0].reason == reason

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The journal entries that reach the node together with the work that they record."""

from types import SimpleNamespace

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import change, health, restart
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

ENTRY = {"name": "a", "cluster": "c", "state": "upgrade", "wave": 1, "from": "1", "to": "2"}
LOST = {"failed": True, "reason": "lock-lost", "msg": "The lock was taken"}
SERVICE = {"name": "influxdb", "environment_files": []}
NODE = {"managed_by": {}, "package": {"name": "influxdb"}, "service": SERVICE}


def node(written=None, hooks=False, peers=(), role="influxdb", **variables):
    """Return a locked node. written is the result of an entry that reaches it."""
    results = {
        "node_journal": lambda arguments: (written or {}) if arguments.get("write", True) else {},
        "node_handback": {"handback": {}},
        "node_hold": {},
        "node_record": {},
    }
    plan = {"nodes": [ENTRY, *({**ENTRY, "name": name} for name in peers)]}
    return scripted(
        Fleet,
        results,
        run={"fleet_start": {"hooks": hooks}, "fleet_planning": {"plan": plan}},
        fleet_role=role,
        fleet_plan_node=ENTRY,
        fleet_lock={"lock": {"run_id": "r1"}},
        fleet_node={"product": "influxdb"},
        influxdb_node=NODE,
        **variables,
    )


def begin(fleet):
    """Enter the phase, and make the first call of its first step."""
    change.enter_phase(fleet)
    change.queue_unwritten_start(fleet)
    fleet.host.attempt("node_record")


def test_the_first_call_of_a_phase_carries_its_start_and_the_baseline():
    fleet, modules = node(fleet_phase="backup")
    begin(fleet)
    assert modules.together == [["node_journal", "node_handback", "node_record"]]
    assert fleet.unwritten_start == {}


def test_other_roles_write_the_start_at_once():
    fleet, modules = node(role="influxdb_legacy", fleet_phase="backup")
    change.enter_phase(fleet)
    assert (modules.together, fleet.unwritten_start) == ([["node_journal"]], {})


def test_a_phase_does_nothing_on_a_node_whose_lock_is_lost():
    fleet, modules = node(LOST, fleet_phase="upgrade", fleet_phase_entered="backup")
    with pytest.raises(FleetError, match="The lock was taken"):
        begin(fleet)
    assert set(modules.names) == {"node_journal"} and fleet.lock_lost


def test_a_restart_stops_no_server_whose_lock_is_lost(monkeypatch):
    fleet, modules = node(LOST, fleet_phase="restart", fleet_phase_entered="baseline")
    restarter = SimpleNamespace(stop_for_hook=lambda db: db.host.attempt("node_record"))
    monkeypatch.setattr(restart, "_restarter", lambda _fleet: restarter)
    change.enter_phase(fleet)
    with pytest.raises(FleetError, match="The lock was taken"):
        restart.stop_for_hook(fleet)
    assert set(modules.names) == {"node_journal"}


def test_the_work_waits_for_a_locked_package_manager():
    fleet, modules = node({"package_lock": "apt-get"}, fleet_phase="upgrade", fleet_phase_entered="backup")
    begin(fleet)
    assert modules.names[-2:] == ["node_hold", "node_record"]


def test_a_start_that_no_step_has_taken_is_not_written_after_the_failure():
    fleet, _modules = node(fleet_phase="backup", ansible_failed_result={"msg": "Timed out"})
    change.enter_phase(fleet)
    change.record_failure(fleet)
    assert fleet.unwritten_start == {}


@pytest.fixture
def verified(monkeypatch):
    monkeypatch.setattr(change, "node_objection", lambda _variables: "")
    return {"fleet_phase_entered": "verify"}


def test_the_hand_back_carries_the_end_of_the_last_phase(verified):
    fleet, modules = node(**verified)
    change.finish_phases(fleet)
    assert (modules.together, fleet.outcome["status"]) == ([["node_journal", "node_handback"]], "done")


@pytest.mark.parametrize("objector", [{"hooks": True}, {"peers": ["b"]}])
def test_a_node_has_no_outcome_while_a_hook_or_its_cluster_can_object(verified, objector):
    fleet, modules = node(**verified, **objector)
    change.finish_phases(fleet)
    assert (modules.names, fleet.outcome) == (["node_journal"], {})


def test_a_lost_lock_fails_the_last_phase_without_a_hand_back(verified):
    fleet, modules = node(LOST, **verified)
    with pytest.raises(FleetError, match="The lock was taken"):
        change.finish_phases(fleet)
    assert "node_handback" not in modules.names and fleet.handback == {}


def test_the_lock_is_released_also_if_the_last_check_fails(monkeypatch):
    fleet, modules = node()
    modules.results["node_lock"] = {}
    monkeypatch.setattr(health, "check_health", lambda _fleet: 1 / 0)
    with pytest.raises(ZeroDivisionError):
        health.release(fleet)
    assert modules.arguments("node_lock")[0]["state"] == "free"


def test_an_unreachable_node_keeps_its_lock_without_failing_the_run(capsys):
    def lose_connection(_arguments):
        raise AnsibleConnectionFailure("No route")

    fleet, modules = node()
    modules.results["node_lock"] = lose_connection
    health.release(fleet)
    assert "could not be unlocked" in capsys.readouterr().out

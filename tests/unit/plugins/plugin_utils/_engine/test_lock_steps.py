# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import change, locks, stage
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps.journal import journal
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

LOCK = {"lock": {"run_id": "r1"}}
LOST = {"shell": {"stdout": "lock=lost"}, "node_journal": {"failed": True, "reason": "lock-lost", "msg": "Lost"}}


def lose_connection(_arguments):
    raise AnsibleConnectionFailure("No route")


@pytest.mark.parametrize(
    ("response", "reason"),
    [
        (LOST["shell"], "taken by another run, or removed"),
        ({"stdout": "", "stderr": "sudo: no"}, "could not be checked: sudo: no"),
        (lose_connection, "could not be checked: No route"),
    ],
)
def test_a_node_starts_only_if_its_lock_is_confirmed(response, reason):
    fleet, _modules = scripted(Fleet, {"shell": response}, fleet_lock=LOCK)
    outcome = locks.lock_gate(fleet)
    assert (outcome["status"], outcome["phase"]) == ("refused" if "checked" in reason else "held", "gate")
    assert reason in outcome["reason"]


def test_a_held_lock_passes_the_gate():
    fleet, _modules = scripted(Fleet, {"shell": {"stdout": "lock=held\n"}}, fleet_lock=LOCK)
    assert locks.lock_gate(fleet) == {}


def test_the_lock_is_checked_before_the_change():
    fleet, _modules = scripted(Fleet, LOST, fleet_lock=LOCK, run={"fleet_decisions": {"a": {}}})
    change.enter(fleet)
    assert fleet.outcome["status"] == "held"


def test_a_node_with_nothing_to_change_is_not_concluded_without_its_lock():
    fleet, _modules = scripted(Fleet, LOST, fleet_lock=LOCK, fleet_plan_node={"state": "nothing"})
    with pytest.raises(FleetError, match="taken by another run"):
        stage.finish_stage(fleet)


def test_a_loss_after_the_swap_prevents_the_rollback_the_hooks_and_the_hand_back():
    fleet, modules = scripted(
        Fleet,
        LOST,
        fleet_lock=LOCK,
        fleet_swap={"outcome": "swapped"},
        fleet_phase_entered="verify",
        fleet_hook_files={"always": "hook.yml"},
        fleet_role="influxdb",
        fleet_node={"product": "influxdb"},
        influxdb_node={"managed_by": {}},
        ansible_failed_result=LOST["node_journal"],
    )
    with pytest.raises(FleetError):
        journal(fleet, "verify", "started", "")
    change.record_failure(fleet)
    assert (fleet.outcome["status"], fleet.hook_files) == ("failed", {})
    assert {(name, arguments["locked"]) for name, arguments in modules.calls} == {("node_journal", True)}

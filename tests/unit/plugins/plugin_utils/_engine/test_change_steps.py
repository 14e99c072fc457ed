# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import change, inspection
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

FAILED = {
    "ansible_failed_result": {"msg": "It broke"},
    "fleet_phase_entered": "upgrade",
    "fleet_role": "influxdb",
    "fleet_swap": {"outcome": "failed"},
}


def lose_connection(_arguments):
    raise AnsibleConnectionFailure("No route")


@pytest.mark.parametrize(
    ("facts", "reason"),
    [
        ({}, None),
        ({"fleet_swap": {}}, "It broke."),
        ({"fleet_rollback": "manual"}, "It broke."),
        ({"fleet_safe_state": "It stays."}, "It broke. It stays."),
    ],
)
def test_only_a_changed_node_that_is_not_safe_is_left_to_the_automatic_rollback(facts, reason):
    fleet, _modules = scripted(Fleet, {"node_journal": {}}, **{**FAILED, **facts})
    change.record_failure(fleet)
    assert fleet.outcome.get("reason") == reason
    assert fleet.failure == {"status": "failed", "phase": "upgrade", "reason": "It broke."}


@pytest.mark.parametrize("journal", [{"failed": True, "msg": "No space left on device"}, lose_connection])
def test_a_failure_is_recorded_even_if_the_journal_cannot_be_written(journal):
    fleet, _modules = scripted(Fleet, {"node_journal": journal}, **FAILED, fleet_rollback="manual")
    change.record_failure(fleet)
    assert fleet.outcome["status"] == "failed"


def test_a_failed_hook_fails_every_node_that_changed_together():
    nodes = [{"name": name, "cluster": "c", "state": "upgrade", "wave": 1} for name in "ab"]
    run = {"fleet_planning": {"plan": {"nodes": nodes}}, "fleet_start": {"hooks": {"b": {"after_node": "f"}}}}
    fleet, _modules = scripted(
        Fleet, run=run, others={"b": {"fleet_hooks_failed": ["after_node"]}}, fleet_hooks_failed=[]
    )
    with pytest.raises(FleetError, match="on another node of the cluster"):
        change.record_success(fleet)


def connected(probe, path="influxdb", **results):
    run = {"fleet_start": {"peers": {}, "hooks": {}}, "fleet_packages_read": {"results": []}}
    request = {"package": {}, "rollback_package": {}}
    fleet, modules = scripted(
        Fleet,
        {"shell": probe, "node_journal": {}, **results},
        run=run,
        fleet_path=path,
        fleet_target_version="1.4.3",
        fleet_state_dir="/a b",
        fleet_request=request,
    )
    inspection.connect(fleet)
    return fleet, modules


def test_an_unreachable_node_is_a_result():
    fleet, _modules = connected(lose_connection)
    assert fleet.unreachable == "No route."


def test_the_lock_of_a_living_run_is_an_error_and_is_not_taken():
    fleet, modules = connected(
        {"stdout": "machine=x\nlocked"}, node_lock={"failed": True, "reason": "lock-held", "msg": "Locked"}
    )
    assert [(one["id"], one["severity"]) for one in fleet.findings] == [("lock-held", "error")]
    assert [one["dry_run"] for one in modules.arguments("node_lock")] == [True]
    assert "'/a b'/lock" in modules.arguments("shell")[0]["command"]


def test_a_connection_that_is_lost_during_the_identification_is_a_failure():
    with pytest.raises(FleetError, match="No route"):
        connected({"stdout": "machine=x"}, "auto", node_info=lose_connection)

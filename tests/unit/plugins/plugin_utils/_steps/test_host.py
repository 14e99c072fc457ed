# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps.errors import ModuleError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps.host import Host
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted


def test_settings_from_the_command_line_are_typed():
    fleet, _modules = scripted(Fleet, fleet_break_lock="false", fleet_workers="3", fleet_accept="a-b, c")
    assert (fleet.break_lock, fleet.workers, fleet.accept) == (False, 3, ["a-b", "c"])


def test_the_deprecated_key_of_an_empty_loop_is_not_rendered():
    registered = {"results": [], "skipped": True, "skipped_reason": "No items in the list"}
    rendered = []
    host = Host({"inventory_hostname": "a", "hostvars": {}, "peers": registered}, rendered.append, None, False)
    host.variables["peers"]
    assert rendered == [{"results": [], "skipped": True}]


def test_an_invalid_setting_is_named_without_its_value():
    fleet, _modules = scripted(Fleet, fleet_workers="s3cr3t")
    with pytest.raises(FleetError, match=r"^The value of fleet_workers is not valid") as error:
        _workers = fleet.workers
    assert "s3cr3t" not in str(error.value)


def test_a_fact_is_seen_at_once_and_published():
    fleet, _modules = scripted(Fleet, fleet_safe_state="old")
    fleet.safe_state = "new"
    assert fleet.safe_state == fleet.host.hostvars["a"]["fleet_safe_state"] == "new"
    assert fleet.host.facts == {"fleet_safe_state": "new"}


def test_a_fact_of_this_host_is_not_one_of_another():
    fleet, _modules = scripted(Fleet, others={"b": {"fleet_ready": False}})
    fleet.ready = True
    assert fleet.host.hostvars["b"]["fleet_ready"] is False


def test_reset_hides_an_earlier_run_and_initial_values_are_not_shared():
    first, _modules = scripted(Fleet)
    first.findings += [{"id": "x"}]
    second, _modules = scripted(Fleet, fleet_findings=first.findings, fleet_swap={"outcome": "swapped"})
    second.reset()
    assert (second.findings, second.swap) == ([], {})


def test_call_raises_the_result_of_a_failed_module_and_attempt_returns_it():
    failure = {"failed": True, "msg": "Locked", "reason": "lock-held"}
    fleet, _modules = scripted(Fleet, {"node_lock": failure})
    assert fleet.host.attempt("node_lock", run_id="r1") == failure
    with pytest.raises(ModuleError, match=r"^Locked\.$") as error:
        fleet.host.call("node_lock", run_id="r1")
    assert error.value.facts == failure


def test_a_file_that_cannot_be_examined_does_not_count_as_absent():
    fleet, modules = scripted(Fleet, {"stat": {"failed": True, "msg": "Input/output error"}})
    with pytest.raises(ModuleError, match="Input/output error"):
        fleet.host.exists("/state/before.json")
    assert modules.names == ["stat"]


def test_none_is_omitted_and_views_do_not_change_the_host():
    fleet, modules = scripted(Fleet, {"m": {}})
    fleet.host.via("bastion").dry_run.call("other.collection.m", a=None, b=0)
    fleet.host.call("other.collection.m")
    assert modules.arguments("m") == [
        {"b": 0, "dry_run": True, "delegate": "bastion"},
        {"dry_run": False, "delegate": None},
    ]


def test_a_skipped_start_is_explained():
    fleet, _modules = scripted(Fleet)
    with pytest.raises(FleetError, match="without --start-at-task"):
        _plan = fleet.run.plan


def test_a_flag_that_is_not_a_boolean_is_an_error():
    fleet, _modules = scripted(Fleet, fleet_break_lock="ture")
    with pytest.raises(FleetError, match="fleet_break_lock is not valid"):
        _breaks = fleet.break_lock


def test_a_module_cannot_set_arbitrary_facts():
    fleet, _modules = scripted(Fleet, {"m": {"ansible_facts": {"ansible_connection": "local", "fleet_timeline": []}}})
    assert fleet.host.call("other.collection.m") == {"ansible_facts": {"ansible_connection": "local"}}
    assert fleet.host.facts == {"fleet_timeline": []}


@pytest.mark.parametrize(
    "message", ["MODULE FAILURE\nSee stdout/stderr", "Module result deserialization failed: No start"]
)
def test_a_crashed_module_is_explained_by_its_last_error(message):
    crash = {"failed": True, "msg": message, "module_stderr": "Traceback\nMemoryError\n"}
    fleet, _modules = scripted(Fleet, {"stat": crash})
    assert fleet.host.attempt("ansible.builtin.stat")["msg"] == "MemoryError."


@pytest.mark.parametrize("error", ["template error while templating string", "Syntax error in template"])
def test_a_value_that_is_not_a_valid_template_stays_out_of_the_error(error):
    shown = str(ModuleError({"msg": f"{error}: got 's3cr3t'. String: a{{{{2s3cr3t"}))
    assert "!unsafe" in shown and "s3cr3t" not in shown


def test_detection_outside_a_run_prepares_an_upgrade():
    fleet, _modules = scripted(Fleet, others={"localhost": {}})
    assert fleet.direction == "upgrade"

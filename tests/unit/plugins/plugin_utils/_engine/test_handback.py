# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import change, handback
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.owners import unchecked_update
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.saved import plan_differences
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.table import table
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.html import page
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.markdown import markdown
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.summary import summary
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import node, plan
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

PUPPET = {"kind": "configuration", "name": "Puppet", "source": "running"}


def record(**owners):
    return {
        "package": {"name": "influxdb", "manager": "rpm", "upstream": "1.3.9"},
        "service": {"name": "influxdb", "environment_files": []},
        "managed_by": {"found": [PUPPET], "update": None, "held": False, "hold_tool": "zypper", **owners},
    }


def checked(results=None, **variables):
    facts = {
        "fleet_role": "influxdb",
        "fleet_node": {"version": "1.3.9"},
        "influxdb_node": record(),
        "fleet_hold": "true",
    }
    fleet, modules = scripted(Fleet, results, **{**facts, **variables})
    handback.check(fleet)
    return fleet, modules


@pytest.mark.parametrize(
    ("variables", "state", "severities"),
    [
        ({}, "due", []),
        ({"influxdb_node": record(held=True)}, "held", []),
        ({"influxdb_node": record(hold_tool="")}, "", ["blocker"]),
        ({"influxdb_node": record(hold_tool=""), "fleet_hold": "false"}, "", []),
        ({"influxdb_node": record(hold_tool=""), "direction": "rollback"}, "", ["warning"]),
        ({"fleet_role": "influxdb_to_enterprise"}, "", []),
    ],
)
def test_preflight_decides_the_hold(variables, state, severities):
    fleet, _modules = checked(**variables)
    assert (fleet.hold_state, [one["severity"] for one in fleet.findings]) == (state, [*severities, "info"])


@pytest.mark.parametrize(("hold", "status"), [(True, "failed"), (False, "done")])
def test_only_a_missing_hold_fails_an_upgraded_node(hold, status):
    fleet, _modules = checked(
        {"node_handback": {"failed": True, "msg": "No space"}}, fleet_hold=hold, run={"fleet_start": {"hooks": {}}}
    )
    change.record_success(fleet)
    assert fleet.outcome["status"] == status
    assert "No space" in fleet.handback["error"]


def test_the_list_has_the_unit_the_displaced_packages_and_every_setting():
    names = list("abcdefgh")
    files = [{"path": "/u.service", "change": "kept"}, {"path": "/c", "change": "edited", "set": names}]
    server = record()
    server["service"].update(exec="influxd", unit_files=["/u.service", "/run/hold.conf"])
    fleet, modules = checked(
        {"node_handback": {"handback": {"package": "influxdb", "version": "2", "files": files}}},
        influxdb_node=server,
        fleet_outcome={"status": "done"},
        fleet_displaced=[{"name": "influxdb-client"}],
    )
    handback.hand_back(fleet)
    assert modules.arguments("node_handback")[0]["files"] == ["/u.service"]
    report = build({}, None, [{"name": "a", "outcome": fleet.outcome, "handback": fleet.handback}])
    assert report["handback"][0]["steps"] == [
        "Require influxdb at version 2, and no longer influxdb-client.",
        "Keep /u.service, which differs from what the package installs.",
        "Adopt the changes to /c (set a, b, c, d, e, f, g, h).",
    ]


@pytest.mark.parametrize(("status", "paths"), [("done", ["/srv/influxdb.conf"]), ("rolled_back", [])])
def test_the_list_has_the_edited_configuration_of_a_container(status, paths):
    container = dict.fromkeys(("image_variables", "account", "first_account", "reference", "selection"))
    fleet, _modules = checked(
        influxdb_node={**record(), "config_path": "/srv/influxdb.conf"},
        fleet_runtime={**container, "edits": ["/compose.yml"]},
        fleet_config={"diff": "+a = 1"},
        fleet_outcome={"status": status},
    )
    handback.hand_back(fleet)
    assert [file["path"] for file in fleet.handback.get("files", ())] == paths


def test_a_migrated_server_must_stay_stopped():
    fleet, _modules = checked(fleet_role="influxdb_to_enterprise", fleet_outcome={"status": "done"})
    handback.hand_back(fleet)
    assert fleet.handback == {"retired": "influxdb", "owners": ["Puppet"]}


def test_a_failed_hook_does_not_fail_the_finished_phase():
    fleet, modules = checked(
        ansible_failed_result={"msg": "x"},
        fleet_phase_entered="verify",
        fleet_swap={"outcome": "swapped"},
        fleet_hooks_failed=["after_node"],
        fleet_outcome={"status": "failed", "reason": "The after_node hook failed at 'Smoke'"},
    )
    change.record_failure(fleet)
    assert (fleet.failure["phase"], fleet.outcome, modules.names) == ("after_node", {}, [])


def test_an_unchecked_update_names_its_remedy():
    assert unchecked_update(record()) is unchecked_update({}) is None
    version, found = unchecked_update(record(update={"name": "yum-cron", "version": "1.4.3-1"}))
    assert version == "1.4.3" and "fleet_hold=true" in found["remedy"]


@pytest.mark.parametrize("version", ["1.3.9", "1.4.3"])
def test_the_plan_announces_a_hold(version):
    plans = [plan(node("a", version=version, hold=hold)) for hold in ("", "due")]
    assert ["fleet_hold" in table(one) for one in plans] == [False, True]
    assert plan_differences(*plans) == ["fleet_hold changed for a"]


def test_every_format_ends_with_each_step_once():
    files = {"a": [], "b": [{"path": "/etc/<b>", "change": "edited", "unset": ["admin.enabled"]}], "c": []}
    nodes = [
        {
            "name": name,
            "outcome": {"status": "rolled_back" if name == "c" else "done"},
            "handback": {"package": "influxdb", "version": "1.4.3-1", "files": changed},
        }
        for name, changed in files.items()
    ]
    report = build({}, None, nodes)
    assert [one["nodes"] for one in report["handback"]] == [["a", "b"], ["b"]]
    assert build({}, None, report["nodes"])["handback"] == report["handback"]
    for text in (summary(report, None), markdown(report), page(report)):
        assert text.count("Require influxdb at version 1.4.3-1.") == 1
        assert "unset admin.enabled" in text.partition("<script>")[0][-500:]
    assert "/etc/<b>" not in markdown(report) + page(report)


def test_a_failed_hook_leaves_a_node_without_a_rollback_in_service(monkeypatch):
    monkeypatch.setattr(change, "hand_back", lambda _fleet: None)
    fleet, _modules = checked(
        ansible_failed_result={"msg": "x"},
        fleet_phase_entered="verify",
        fleet_swap={"outcome": "swapped"},
        fleet_hooks_failed=["after_node"],
        fleet_outcome={"status": "failed", "reason": "The after_node hook failed at 'Smoke'"},
    )
    fleet.plan_node = {**fleet.plan_node, "one_way": True}
    change.record_failure(fleet)
    assert fleet.outcome["status"] == "failed"

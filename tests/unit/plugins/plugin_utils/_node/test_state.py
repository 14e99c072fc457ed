# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What each playbook makes of a node's state."""

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.detection import role_of
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.products import INSTALLATIONS
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps.inspection import finish_preflight
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps.stage import finish_stage
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import finding
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.packages import find_rollback_package
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.state import api_answer, node_state, record_state
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._status.drift import drift
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._status.node import node_status, objections
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._status.table import table
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

OLD, NEW, NEWER = "1.4.3", "1.8.10", "1.12.4"
CHANGE = {"id": f"influxdb-{OLD}-{NEW}", "source": OLD, "target": NEW}
SERVICE = {
    "name": "influxdb",
    "exists": True,
    "active": True,
    "enabled": True,
    "restart": {"prevented": [], "differs": []},
}
UPDATED = {"found": [{"name": "cron-apt"}], "update": {"name": "cron-apt", "version": "1.12.4-1"}, "hold_tool": "dpkg"}
STOPPED = {"service": {**SERVICE, "active": False}, "processes": []}


def upgraded(installed, running, **more):
    return {
        "package": {"name": "influxdb", "upstream": installed},
        "service": SERVICE,
        "processes": [{"service": True, "deleted": False}],
        "server": {"version": running} if running else None,
        "api": {"reason": None, "message": ""},
        "resume": None,
        "settings": None,
        "config_path": "/etc/influxdb.conf",
        "state": {"backups": [CHANGE["id"]], "changes": [{**CHANGE, "phase": "applied"}]},
        **({} if running else STOPPED),
        **more,
    }


def detected(node, direction, target="", **variables):
    results = {name: {} for name in ("slurp", "node_journal", "node_record", "node_package")}
    summary = {"product": "influxdb", "version": node["package"]["upstream"], "verified": True}
    known = {"fleet_node": summary, "fleet_recovery": {"last": None}, "fleet_role": "influxdb", "influxdb_node": node}
    fleet, modules = scripted(Fleet, results, direction=direction, fleet_target_version=target, **known, **variables)
    record_state(fleet, node_state(node, ["influxdb"], api_answer(node)))
    return fleet, modules


@pytest.mark.parametrize(
    ("node", "id_", "severities"),
    [
        # An upgrade to NEW, one to NEWER, a rollback and a recovery.
        (upgraded(OLD, NEW), "change-undone", "error error warning error"),
        (upgraded(OLD, ""), "change-undone", "error error warning error"),
        (upgraded(OLD, OLD), "change-undone", "warning warning warning warning"),
        (upgraded("1.3.9", ""), "change-undone", "error error error error"),
        (upgraded(NEWER, NEW), "package-mismatch", "error warning warning warning"),
        (upgraded(NEWER, NEWER), "change-bypassed", "warning warning warning warning"),
        (upgraded(None, ""), "package-removed", "error error error error"),
        (upgraded(NEW, "", wrote=[NEWER, "/data"]), "data-stranded", "error error error error"),
        (upgraded(NEW, NEW, **STOPPED), "process-foreign", "error error error error"),
    ],
)
def test_which_runs_a_state_stops(node, id_, severities):
    runs = [("upgrade", NEW), ("upgrade", NEWER), ("rollback",), ("recover",)]
    for run, severity in zip(runs, severities.split(), strict=True):
        fleet, _modules = detected(node, *run, fleet_findings=[finding("service-not-running", "error", "", "start it")])
        finish_preflight(fleet)
        assert (fleet.findings[0]["id"], fleet.findings[0]["severity"]) == (id_, severity), run
        assert fleet.has_finding("service-not-running") == (severity == "warning")


@pytest.mark.parametrize(("installed", "running"), [(NEW, ""), (NEWER, NEW), (NEW, NEW)])
def test_status_names_an_obstacle_to_the_start_and_advises_no_restart(installed, running):
    service = {**SERVICE, "active": bool(running), "restart": {"prevented": ["masked"], "differs": ["its unit"]}}
    node = upgraded(installed, running, service=service)
    assert drift(node, detected(node, "status")[0].state)[-1]["id"] == "restart-prevented"


def test_a_rollback_takes_the_change_that_was_undone():
    fleet, _modules = detected(upgraded(OLD, OLD), "rollback")
    assert (fleet.recovery["last"], fleet.node["version"]) == (CHANGE, NEW)


@pytest.mark.parametrize(("version", "adopted"), [(NEWER, [{CHANGE["id"]: NEWER}]), (NEW, []), (OLD, [])])
def test_an_upgrade_records_a_version_from_outside_unless_a_rollback_is_due(version, adopted):
    fleet, modules = detected(
        upgraded(version, version), "upgrade", version, fleet_plan_node={"state": "nothing", "reason": ""}
    )
    finish_stage(fleet)
    assert ([one["adopted"] for one in modules.arguments("node_record")], fleet.node["verified"]) == (
        adopted,
        not adopted,
    )


@pytest.mark.parametrize(
    ("installed", "given", "sources"),
    [
        (NEW, {}, ["cache", "installed"]),
        (NEWER, {}, ["cache", "repository"]),
        (NEW, {"source": "repository"}, ["repository"]),
    ],
)
def test_the_sources_of_the_rollback_package(installed, given, sources):
    fleet, modules = detected(
        upgraded(installed, NEW), "upgrade", fleet_rollback_package=given, fleet_packages={"old": given}
    )
    find_rollback_package(fleet, "influxdb", NEW)
    assert modules.arguments("node_package")[0]["sources"] == sources


def test_the_repository_of_the_target_comes_before_a_rebuild():
    packages = {"old": {}, "new": {"source": "repository"}}
    fleet, modules = detected(upgraded(NEW, NEW), "upgrade", fleet_rollback_package={}, fleet_packages=packages)
    find_rollback_package(fleet, "influxdb", NEW)
    assert modules.arguments("node_package")[0]["sources"] == ["cache", "repository", "installed"]


@pytest.mark.parametrize(
    ("node", "survives", "failures", "text"),
    [
        (upgraded(NEW, NEW, containers=["other"]), True, "", "InfluxDB 2"),
        (upgraded(OLD, NEW), False, "degraded change-undone", f"{NEW} ({OLD} installed)"),
        (upgraded(NEWER, NEW), False, "degraded package-mismatch", "at risk"),
        (upgraded(NEWER, NEWER), True, "change-bypassed", "from outside"),
        (upgraded(NEW, ""), None, "down", "not running"),
        (upgraded(NEW, NEW, containers=["tsdb"], **STOPPED), False, "down process-foreign", "container tsdb"),
        (upgraded(NEW, NEWER, containers=["tsdb"]), False, "down process-foreign", "container tsdb"),
        (upgraded(NEW, NEW, service={**SERVICE, "enabled": False}), False, "service-disabled", "at boot"),
        (upgraded(NEW, NEW, managed_by=UPDATED), True, "update-unchecked", "cron-apt may install influxdb 1.12.4-1"),
        (upgraded(NEW, NEW, pending=["log-level"]), False, "restart-differs", "log-level"),
        (
            upgraded(NEW, NEW, service={**SERVICE, "exists": False, "active": False}),
            False,
            "service-unknown",
            "no service",
        ),
        (upgraded(NEW, NEW, server=None, pending=["port"]), False, "unknown restart-differs", "of the next start"),
        (
            upgraded(NEW, NEW, package={"name": "influxdb", "upstream": NEW, "status": "hold ok unpacked"}),
            False,
            "package-unconfigured",
            "unpacked",
        ),
        (upgraded(NEW, NEW, other_bolt=True), False, "shards-elsewhere", "bolt file"),
        (upgraded(NEW, NEW, config_error="Line 3"), False, "config-unreadable", "Line 3"),
        (
            upgraded(NEW, NEW, service={**SERVICE, "restart": {"prevented": ["masked"], "differs": []}}),
            False,
            "restart-prevented",
            "masked",
        ),
    ],
)
def test_status(node, survives, failures, text):
    fleet, _modules = detected(node, "status")
    found = node_status(fleet.variables, {"staged": []}, {})
    assert (found["survives_restart"], objections(found)) == (survives, failures.split())
    assert text in table([found])
    assert ("remove" in table([found]), bool(found["route_note"])) == (False, found["state"] == "consistent")
    accepted = node_status({**fleet.variables, "fleet_request": {"accept": failures.split()}}, {"staged": []}, {})
    assert objections(accepted) == [one for one in failures.split() if one == found["health"]]


def test_edits_that_an_update_would_discard_fail_a_strict_status():
    fleet, _modules = detected(upgraded(NEW, NEW), "status", fleet_unprotected_conffiles={"influxdb": ["/etc/a"]})
    found = node_status(fleet.variables, {"staged": []}, {})
    assert (found["survives_restart"], objections(found)) == (True, ["config-unprotected"])


@pytest.mark.parametrize("installed", [None, "1.8-custom"])
def test_status_without_the_installed_version_neither_vouches_nor_objects(installed):
    fleet, _modules = detected(upgraded(installed, NEW), "status")
    found = node_status(fleet.variables, {"staged": []}, {})
    assert (found["state"], found["survives_restart"], objections(found)) == ("", None, [])


@pytest.mark.parametrize(
    ("installed", "phase", "role"),
    [("influxdb", "applied", "influxdb2"), ("", "applied", "influxdb2"), ("influxdb", "undone", "influxdb")],
)
def test_a_converted_node_keeps_its_role_without_its_package(installed, phase, role):
    found = [{"package": {"installed": one["role"] == installed}} for one in INSTALLATIONS]
    state = {"lock": None, "changes": [{"id": "influxdb_to_2-1.8.10-2.7.12", "phase": phase}]}
    assert role_of({"node": {**found[0], "state": state}, "others": found[1:]}, INSTALLATIONS, "rollback") == role

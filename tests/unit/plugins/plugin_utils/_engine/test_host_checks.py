# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What preflight says about any host, and the outcome of a run that only verifies an earlier change."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import host_checks, stage
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

CHANGE = "influxdb-1.8.10-1.12.4"
NODE = {
    "managed_by": {"package_lock": ""},
    "service": {"name": "influxdb", "active": True, "exec": "influxd"},
    "state": {},
}
LOCKED = {"managed_by": {"package_lock": "apt-get (process 7, /var/lib/dpkg/lock)"}}
VERIFIED = {"level": "points", "before": {"values": 1}, "after": {"values": 1}, "differences": []}


def host(node, version="1.8.10", **variables):
    known = {"fleet_role": "influxdb", "fleet_node": {"version": version}, "fleet_target_version": "1.12.4"}
    return scripted(Fleet, influxdb_node={**NODE, **node}, **known, **variables)[0]


@pytest.mark.parametrize(
    ("node", "variables", "expected"),
    [
        ({}, {}, []),
        (LOCKED, {}, [("package-locked", "warning")]),
        (LOCKED, {"version": "1.12.4"}, []),
        (
            LOCKED,
            {"direction": "rollback", "fleet_recovery": {"last": {"id": CHANGE}}},
            [("package-locked", "warning")],
        ),
        (LOCKED, {"direction": "rollback", "fleet_recovery": {"last": None}}, []),
        ({"service": {"name": "influxdb", "active": True, "exec": None}}, {}, [("not-checked", "info")]),
        ({"state": {"unreadable": ["change.json"]}}, {"version": "1.12.4"}, [("state-unchecked", "blocker")]),
        ({"state": {"unreadable": ["swap.json"]}}, {}, [("not-checked", "info")]),
    ],
)
def test_the_findings_about_the_host(node, variables, expected):
    fleet = host(node, **variables)
    host_checks.check(fleet)
    assert [(item["id"], item["severity"]) for item in fleet.findings] == expected


def outcome(direction="upgrade", ended="swapped", version="1.12.4", unverified=(CHANGE,), comparison=None):
    if comparison is None:
        comparison = VERIFIED
    swap = {"id": CHANGE, "finished": True, "outcome": ended, "downtime": 2.5, "was_down": False}
    fleet = host(
        {"state": {"swap": swap, "unproved": [{"id": name} for name in unverified]}},
        direction=direction,
        fleet_plan_node={"state": "nothing", "to": version, "reason": "It already runs it"},
        fleet_fingerprint=comparison,
    )
    stage.finish_stage(fleet)
    assert fleet.ready
    return [fleet.outcome.get(key) for key in ("status", "source", "downtime")]


def test_a_run_reports_the_interrupted_change_that_it_verified():
    assert outcome() == ["done", "1.8.10", 2.5]
    assert outcome("rollback", "restored", "1.8.10") == ["done", "1.12.4", 2.5]


@pytest.mark.parametrize(
    "situation",
    [
        pytest.param({"unverified": ()}, id="verified before"),
        pytest.param({"comparison": {}}, id="not compared"),
        pytest.param({"comparison": {**VERIFIED, "differences": ["lost"]}}, id="an accepted loss"),
        pytest.param({"version": "1.12.5"}, id="changed from outside since"),
        pytest.param({"direction": "recover"}, id="the other direction"),
    ],
)
def test_any_other_node_has_nothing_to_do(situation):
    assert outcome(**situation) == ["nothing", None, None]

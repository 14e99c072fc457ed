# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2.replications import (
    DAY,
    queue_findings,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb2.test_steps import (
    UPGRADE,
    checked,
    inspected,
)

UP = ("2.7.12", "2.9.1")


def server(max_age, age):
    return {"replications": [{"name": 'Replication "edge"', "max_age": max_age, "age": age}]}


@pytest.mark.parametrize(
    ("versions", "max_age", "age", "severity", "setting_helps"),
    [
        (UP, 0, 10 * DAY, "blocker", True),
        (UP, 0, 6 * DAY, "blocker", True),
        (UP, 0, 70 * DAY, "blocker", False),
        (UP, 0, 5, "warning", True),
        (UP, 0, None, "warning", True),
        (UP, 90 * DAY, 70 * DAY, "blocker", False),
        (UP, 90 * DAY, 10 * DAY, "warning", False),
        (UP, 60 * DAY, 70 * DAY, "blocker", False),
        (UP, 60 * DAY, 40 * DAY, None, False),
        (UP, 7 * DAY, 7 * DAY + 30, None, False),
        (UP, -1, 6 * DAY, None, False),
        (("2.7.12", "2.8.0"), 0, 70 * DAY, None, False),
        (("2.9.1", "2.7.12"), 0, 6 * DAY, None, False),
        (("2.9.1", "2.5.1"), 7 * DAY, 0, "blocker", True),
    ],
)
def test_only_endangered_writes_need_a_decision(versions, max_age, age, severity, setting_helps):
    findings = queue_findings(server(max_age, age), *versions)
    assert [entry["severity"] for entry in findings] == ([severity] if severity else [])
    assert any("PATCH" in entry["remedy"] for entry in findings) == setting_helps


@pytest.mark.parametrize(("target", "finding_id"), [("2.9.1", "metadata-unchecked"), ("2.8.0", "not-checked")])
def test_unreadable_queues_are_no_pass(target, finding_id):
    [entry] = queue_findings({"replications_error": "damaged"}, "2.7.12", target)
    assert entry["id"] == finding_id


@pytest.mark.parametrize(
    ("version", "changes", "direction"), [("2.7.12", [], "upgrade"), ("2.9.1", [UPGRADE], "rollback")]
)
def test_preflight_checks_the_queues(version, changes, direction):
    node = inspected(version, changes, server={"version": version, **server(DAY, 2 * DAY)})
    db, _modules = checked(node, direction=direction)
    assert db.fleet.has_finding("replication-expires")

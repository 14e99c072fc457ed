# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the findings about a container mean for each kind of run, and what is handed back afterwards."""

from types import SimpleNamespace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import container, handback
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine.test_container import FOUND, SELECTION
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

SYMPTOM = {"id": "symptom", "severity": "error", "message": "/run/v/etc/a is missing", "remedy": ""}
CHANGE = {"id": "influxdb-1.7.11-1.8.10"}
DEPENDENTS = {"dependents": ["proxy"]}


def checked(monkeypatch, runtime, written="/srv", step=container.check, **variables):
    product = SimpleNamespace(scope=Fleet, kept_paths=lambda _scope: {"write": [written]})
    monkeypatch.setitem(container.BY_ROLE, "influxdb", product)
    facts = {
        "fleet_role": "influxdb",
        "fleet_node": {"version": "1.8.10"},
        "fleet_target_version": "1.12.4",
        "fleet_runtime": {**FOUND, **runtime},
        "fleet_findings": [dict(SYMPTOM)],
        "influxdb_node": {"version": "1.8.10"},
    }
    fleet, _modules = scripted(Fleet, **{**facts, **variables})
    step(fleet)
    return fleet.findings


@pytest.mark.parametrize(
    ("variables", "severities"),
    [
        ({}, ["blocker"]),
        ({"fleet_target_version": "1.8.10"}, ["warning"]),
        ({"fleet_recovery": {"unfinished": CHANGE}}, []),
        ({"direction": "rollback", "fleet_recovery": {"last": CHANGE}}, ["blocker"]),
        ({"direction": "rollback"}, ["warning"]),
        ({"direction": "recover", "fleet_recovery": {"last": CHANGE}}, ["warning"]),
        ({"direction": "status"}, []),
    ],
)
def test_only_a_new_change_is_blocked(monkeypatch, variables, severities):
    *own, symptom = checked(monkeypatch, DEPENDENTS, **variables)
    assert [finding["severity"] for finding in own] == severities
    assert symptom["message"] == "db:/etc/a is missing"


@pytest.mark.parametrize(
    ("target", "ids"), [("1.12.4", ["container-storage"]), ("1.8.10", ["container-storage", "symptom"])]
)
def test_data_outside_a_mount_hides_its_symptoms_if_it_stops_the_run(monkeypatch, target, ids):
    findings = checked(monkeypatch, {}, "/run/v/wal", fleet_target_version=target)
    assert [finding["id"] for finding in findings] == ids


@pytest.mark.parametrize(
    ("variables", "severity"),
    [
        ({}, "blocker"),
        ({"fleet_target_version": "1.8.10"}, "warning"),
        ({"fleet_found_out": True}, "warning"),
        ({"fleet_found_hooks": True}, "warning"),
        ({"direction": "rollback", "fleet_recovery": {"last": CHANGE}}, "warning"),
        ({"direction": "status"}, "warning"),
    ],
)
def test_a_failing_health_check_blocks_only_a_new_upgrade(monkeypatch, variables, severity):
    finding, _symptom = checked(monkeypatch, {"health": "unhealthy"}, **variables)
    assert (finding["id"], finding["severity"]) == ("container-unhealthy", severity)


def test_a_backup_needs_the_data_in_a_mount(monkeypatch):
    checked(monkeypatch, DEPENDENTS, step=container.require_restorable)
    with pytest.raises(FleetError, match="could not be restored"):
        checked(monkeypatch, {}, "/run/v/wal", step=container.require_restorable)


def test_a_backup_refuses_edits_outside_the_mounts(monkeypatch):
    edited = {"edited": ["/etc/db.conf"]}
    checked(monkeypatch, edited, step=container.require_restorable, fleet_accept=["container-edited"])
    with pytest.raises(FleetError, match="would lose the changes"):
        checked(monkeypatch, edited, step=container.require_restorable)


def test_an_upgrade_warns_of_another_variant(monkeypatch):
    findings = checked(monkeypatch, {}, fleet_packages={"new": {"image": "influxdb:1.12.4-alpine"}, "old": {}})
    assert [finding["id"] for finding in findings] == ["image-variant", "symptom"]


@pytest.mark.parametrize(
    ("runtime", "definition", "data_owner"),
    [
        ({}, "the task or script that creates the container db", ""),
        ({"selection": {**SELECTION, "files": ["/a.yml", "/b.yml"]}}, "your copy of /a.yml", ""),
        ({"edits": ["/a.yml", "/.env"], "account": [5, 6]}, "your copy of /a.yml, /.env", "5:6"),
        ({"edits": ["/a"], "image_variables": ["TAG"]}, "your copy of /a, and any start script that sets TAG", ""),
    ],
)
def test_the_handback_names_the_definition_and_a_new_owner(runtime, definition, data_owner):
    unedited = {"selection": {**SELECTION, "files": []}, "edits": [], "image_variables": [], "first_account": [0, 0]}
    fleet, _modules = scripted(
        Fleet,
        fleet_role="influxdb",
        fleet_node={"version": "1.8.10"},
        influxdb_node={"managed_by": {}},
        fleet_runtime={**FOUND, **unedited, **runtime},
        fleet_outcome={"status": "done"},
    )
    handback.hand_back(fleet)
    assert (fleet.handback["definition"], fleet.handback["data_owner"]) == (definition, data_owner)

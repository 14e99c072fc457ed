# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import json
import subprocess

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import journal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._node_state import FINDINGS
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import undo
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import earlier_runs
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

RUN = "20300131T020000Z-7"
UPGRADE = {"fleet_run": {"direction": "upgrade", "started": 86400}}


def shell(arguments):
    output = subprocess.run(["sh", "-c", arguments["command"]], capture_output=True, text=True, check=False).stdout
    return {"stdout": output}


def attempt(directory, run_id, source, target, package="sha", error=""):
    """Journal an upgrade. Without a package, it is one of a release before 0.5.0."""
    data = {"change": f"influxdb-{source}-{target}", "target": target, "package": package} if package else {}
    for state, detail in (("started", f"{source} to {target}"), ("failed" if error else "ok", error)):
        journal.append(str(directory / journal.NAME), journal.entry(run_id, "upgrade", state, detail, data, 0))


def checked(directory, version, source="", health=None, role="influxdb", **variables):
    last = {"id": f"influxdb-{source}-{version}", "source": source, "target": version} if source else None
    fleet, _modules = scripted(
        Fleet,
        {"shell": shell, "node_health_info": health},
        fleet_state_dir=str(directory),
        fleet_journal_size=1,
        fleet_role=role,
        fleet_target_version="1.4.3",
        fleet_node={"version": version, "package": {"sha256": "sha"}},
        fleet_recovery={"last": last},
        **variables,
    )
    earlier_runs.check(fleet)
    return fleet


@pytest.mark.parametrize(("package", "subjects"), [("sha", ["package"]), ("", ["version"]), ("other", [])])
def test_an_earlier_failure_is_named_with_its_cause(tmp_path, package, subjects):
    attempt(tmp_path, "r1", "1.3.9", "1.4.3", package, "It broke. What to do: mend it")
    expected = [f"Run r1 failed with the same {subject}, in the phase upgrade: It broke" for subject in subjects]
    assert [finding["message"] for finding in checked(tmp_path, "1.3.9").findings] == expected
    attempt(tmp_path, "r2", "1.3.9", "1.4.3")
    assert checked(tmp_path, "1.3.9").findings == []


def test_a_missing_journal_is_empty_but_an_unreadable_one_is_an_error(tmp_path):
    assert checked(tmp_path, "1.3.9").findings == []
    (tmp_path / journal.NAME).mkdir()
    with pytest.raises(FleetError, match="cannot be read"):
        checked(tmp_path, "1.3.9")


@pytest.mark.parametrize(
    ("processes", "server", "crashes", "count"),
    [([{}], None, 0, 0), ([{}], None, 1, 1), ([], None, 0, 1), ([], {"version": "1.4.3"}, 0, 0)],
)
def test_a_crash_or_a_stop_since_an_earlier_run_is_a_relapse(tmp_path, processes, server, crashes, count):
    attempt(tmp_path, "r1", "1.3.9", "1.4.3")
    record = {"service": {"name": "influxdb"}, "processes": processes, "server": server}
    fleet = checked(
        tmp_path, "1.4.3", "1.3.9", {"problem": "It restarted.", "crashes": crashes}, influxdb_node=record, run=UPGRADE
    )
    assert [finding["id"] for finding in fleet.findings] == ["node-relapsed"] * count


@pytest.mark.parametrize("package", ["sha", ""])
@pytest.mark.parametrize(
    ("run_id", "source", "version", "is_undone"),
    [
        ("r3", "1.3.9", "1.4.3", True),
        ("r3", "1.2.4", "1.3.9", False),
        ("r2", "1.3.9", "1.4.3", False),
        ("r1", "1.3.9", "1.4.3", False),
        ("r1", "1.2.4", "1.3.9", True),
        ("r9", "1.3.9", "1.4.3", False),
    ],
)
def test_only_the_run_that_installed_the_current_version_is_undone(
    tmp_path, package, run_id, source, version, is_undone
):
    attempt(tmp_path, "r1", "1.2.4", "1.3.9", package)
    attempt(tmp_path, "r2", "1.3.9", "1.4.3", package, "It broke")
    attempt(tmp_path, "r3", "1.3.9", "1.4.3", package)
    fleet = checked(tmp_path, version, source, run={"fleet_run": {"direction": "rollback", "undoes": [run_id]}})
    assert (bool(fleet.recovery["last"]), fleet.is_bystander) == (is_undone, run_id == "r9")


@pytest.mark.parametrize("state", sorted(FINDINGS))
@pytest.mark.parametrize(
    ("run_id", "rollback_events", "is_kept"),
    [
        ("r2", [], True),
        ("r2", ["started", "failed"], True),
        ("r2", ["started", "ok"], True),
        ("r1", [], False),
        ("r1", ["started", "ok"], True),
        ("r9", [], False),
        ("r9", ["started", "ok"], False),
    ],
)
def test_a_change_from_outside_concerns_the_rollback_of_a_run_that_was_not_superseded(
    tmp_path, state, run_id, rollback_events, is_kept
):
    attempt(tmp_path, "r1", "1.2.4", "1.3.9")
    attempt(tmp_path, "r2", "1.3.9", "1.4.3")
    for event in rollback_events:
        journal.append(str(tmp_path / journal.NAME), journal.entry("r3", "rollback", event, "", {}, 0))
    rollback = {"fleet_run": {"direction": "rollback", "undoes": [run_id]}}
    findings = [{"id": FINDINGS[state]}]
    fleet = checked(tmp_path, "1.8.10", run=rollback, fleet_state={"name": state}, fleet_findings=findings)
    assert fleet.has_finding(FINDINGS[state]) == is_kept


@pytest.mark.parametrize("run", [{"id": RUN}, {"id": "20300201T020000Z-8", "undoes": [RUN]}])
def test_a_run_is_named_by_its_id_or_its_report_or_that_of_its_rollback(tmp_path, run):
    (tmp_path / "report.json").write_text(json.dumps({"schema": 1, "run": run}))
    assert undo.run_ids([RUN, str(tmp_path), str(tmp_path / "report.json")]) == [RUN] * 3
    with pytest.raises(FleetError, match="fleet_rollback_run is 'yesterday'"):
        undo.run_ids("yesterday")


@pytest.mark.parametrize(("role", "has_relapsed"), [("influxdb", True), ("influxdb_to_enterprise", False)])
def test_a_silent_server_has_relapsed_unless_it_is_migrated(tmp_path, role, has_relapsed):
    attempt(tmp_path, "r1", "1.3.9", "1.4.3")
    facts = {"influxdb_node": {"service": {}, "processes": [{}]}, "fleet_findings": [{"id": "api-unreachable"}]}
    assert checked(tmp_path, "1.4.3", "1.3.9", role=role, **facts).has_finding("node-relapsed") == has_relapsed


@pytest.mark.parametrize(("between", "is_undone"), [("verify", True), ("rollback", False)])
def test_a_run_that_another_has_resumed_is_undone_too(tmp_path, between, is_undone):
    attempt(tmp_path, "r1", "1.3.9", "1.4.3")
    journal.append(str(tmp_path / journal.NAME), journal.entry("r2", between, "started", "", {}, 0))
    attempt(tmp_path, "r3", "1.3.9", "1.4.3")
    fleet = checked(tmp_path, "1.4.3", "1.3.9", run={"fleet_run": {"direction": "rollback", "undoes": ["r1"]}})
    assert bool(fleet.recovery["last"]) == is_undone


def test_only_a_successful_upgrade_is_progress(tmp_path):
    assert checked(tmp_path, "1.4.3").earlier_upgrade == {}
    attempt(tmp_path, "r1", "1.3.9", "1.4.3", error="The data differs")
    assert not checked(tmp_path, "1.4.3", "1.3.9").earlier_upgrade["has_succeeded"]
    attempt(tmp_path, "r2", "1.3.9", "1.4.3")
    assert checked(tmp_path, "1.4.3", "1.3.9").earlier_upgrade["has_succeeded"]


@pytest.mark.parametrize("run_id", ["r1", "r2"])
def test_a_run_that_has_only_verified_an_upgrade_shares_it(tmp_path, run_id):
    attempt(tmp_path, "r1", "1.3.9", "1.4.3")
    journal.append(str(tmp_path / journal.NAME), journal.entry("r2", "verify", "ok", "", {"verifies": "r1"}, 500))
    upgrade = checked(tmp_path, "1.4.3", "1.3.9").earlier_upgrade
    assert upgrade["ended"] - upgrade["began"] == pytest.approx(500)
    fleet = checked(tmp_path, "1.4.3", "1.3.9", run={"fleet_run": {"direction": "rollback", "undoes": [run_id]}})
    assert (bool(fleet.recovery["last"]), fleet.is_bystander) == (True, False)

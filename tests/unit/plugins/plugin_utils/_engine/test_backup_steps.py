# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a full backup, in an upgrade and in its own playbook."""

from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import backup_role
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.results import finished_backup, progress_nodes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import backup
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps.selection import Servers
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.product import FullBackup
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.registry import BY_ROLE
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import full_backup
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.normalize import read_nodes
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

CONTENTS = {"product": "couchdb", "version": "3.2.2", "data": {}, "configuration": [], "supporting": [], "server": {}}
COPIED = {"path": "/mnt/a/r1", "bytes": 2000, "files": 1}
SETTINGS = {"deadline": 0, "plan_only": False}
DAMAGE = {"id": "data-damaged", "severity": "blocker", "message": "A shard is lost", "remedy": "restore it"}


def prove(db, _copied):
    if db.variables.get("is_broken"):
        raise FleetError("It does not start")
    if db.variables.get("is_damaged"):
        return {"method": "read", "damage": [DAMAGE]}
    return {"method": "started", "detail": "2 databases"}


@pytest.fixture(autouse=True)
def product(monkeypatch):
    support = FullBackup(lambda _db: CONTENTS, prove)
    monkeypatch.setitem(BY_ROLE, "cloudant_db", replace(BY_ROLE["cloudant_db"], full_backup=support))


def member(other="copied", results=None, other_blockers=(), **changes):
    variables = {
        "fleet_role": "cloudant_db",
        "fleet_backup_dir": "/mnt",
        "fleet_target_version": "3.3.1",
        "fleet_node": {"product": "couchdb", "version": "3.2.2"},
        "fleet_backup_progress": "due",
        "fleet_backup_survey": {"directory": "/mnt", "is_default": False, "members": ["a", "b"]},
        "cloudant_db_node": {
            "service": {"unit_files": ["/unit"], "environment_files": [], "scripts": [], "enabled": True}
        },
        "run": {"fleet_settings": {"deadline": 0}},
        **changes,
    }
    results = results or {"node_backup": COPIED, "node_journal": {}}
    others = {"b": {"fleet_backup_progress": other, "fleet_full_backup": {"blockers": list(other_blockers)}}}
    fleet, modules = scripted(Fleet, results, others=others, **variables)
    fleet.old_package = {"name": "couchdb", "version": "3.2.2", "path": "/old.deb"}
    return fleet, modules


def states(modules):
    return [call["state"] for call in modules.arguments("node_backup")]


def test_the_services_defaults_are_requested_even_if_they_are_missing(monkeypatch):
    monkeypatch.setitem(CONTENTS, "server", {"service": "couchdb.service"})
    fleet, modules = member()
    backup.write_backup(fleet)
    assert "/etc/default/couchdb" in modules.arguments("node_backup")[0]["supporting"]


def test_a_node_is_ready_and_reports_its_backup_only_with_the_manifest():
    fleet, _modules = member()
    backup.write_backup(fleet)
    assert (fleet.ready, finished_backup(fleet.variables)) == (False, {})
    backup.finish_backup(fleet)
    assert fleet.ready
    nodes = read_nodes([{"name": "a", "full_backup": finished_backup(fleet.variables)}])
    assert full_backup.lines(nodes)[0]["text"] == "/mnt/a/r1, 2.0 kB. Read back, and started: 2 databases."
    assert '"fleet_backup_dir": "/mnt", "fleet_backup_name": "r1"' in full_backup.restore_command(
        nodes[0]["full_backup"]
    )


@pytest.mark.parametrize(
    ("changes", "calls"),
    [
        ({"other": ""}, []),
        ({"run": {"fleet_backup_obstacle": "c failed"}}, []),
        ({"other": "due"}, ["copied", "absent"]),
    ],
    ids=["member-refused", "run-stopped", "member-failed"],
)
def test_a_node_that_will_not_change_is_left_without_a_backup(changes, calls):
    fleet, modules = member(**changes)
    backup.write_backup(fleet)
    backup.finish_backup(fleet)
    assert (states(modules), fleet.ready, fleet.outcome["phase"]) == (calls, False, "gate")


def test_a_default_backup_whose_proof_has_an_error_is_removed_and_can_be_waived():
    survey = {"directory": "/state/full-backup", "is_default": True, "members": ["a"]}
    fleet, modules = member(is_broken=True, fleet_backup_survey=survey)
    with pytest.raises(FleetError, match="add full-backup-none to fleet_accept"):
        backup.write_backup(fleet)
    assert states(modules) == ["copied", "absent"]

    fleet, modules = member(fleet_backup_dir="", fleet_accept=["full-backup-none"])
    backup.survey_backup(fleet)
    assert modules.calls == []


def test_accepting_an_old_backup_does_not_turn_off_the_default_one():
    results = {"node_backup": {"failed": True, "msg": "The disk is full"}}
    fleet, modules = member(results=results, fleet_backup_dir="", fleet_accept=["full-backup"])
    backup.survey_backup(fleet)
    assert "inspected" in states(modules)


@pytest.mark.parametrize(("target", "is_refused"), [("3.3.1", True), ("3.2.2", False)])
def test_a_product_without_a_backup_is_refused_only_if_it_would_change(target, is_refused):
    fleet, _modules = member(fleet_role="cloudant_lb", fleet_target_version=target)
    backup.survey_backup(fleet)
    assert ("error" in fleet.backup_survey) == is_refused


@pytest.mark.parametrize("directory", ["relative", "/var/lib/dbfleet/full-backup/"])
def test_a_bad_directory_is_a_finding(directory):
    fleet, _modules = member(fleet_backup_dir=directory)
    backup.survey_backup(fleet)
    assert fleet.has_finding("full-backup")


def test_the_playbook_leaves_the_lock_of_an_interrupted_change():
    results = {"shell": {"stdout": "machine=1 locked"}, "node_lock": {"lock": {"resumes": True}}}
    fleet, modules = member(results=results, direction="backup", run={"fleet_packages_read": {"results": []}})
    fleet.host.set(__fleet_turn="couchdb")
    with pytest.raises(FleetError, match="unfinished"):
        backup_role.begin_turn(fleet)
    assert [call["dry_run"] for call in modules.arguments("node_lock")] == [True]


@pytest.mark.parametrize("deadline", [0, 100])
def test_the_manifest_says_whether_the_deadline_had_passed(deadline):
    fleet, modules = member(run={"fleet_settings": {"deadline": deadline}})
    backup.write_backup(fleet)
    backup.finish_backup(fleet)
    assert ("after_deadline" in modules.arguments("node_backup")[-1]["proof"]) == bool(deadline)


def test_a_planned_default_backup_that_runs_out_of_space_refuses_the_node():
    survey = {"directory": "/state/full-backup", "is_default": True, "members": ["a", "b"]}
    full = {"failed": True, "msg": "The disk is full", "reason": "space"}
    fleet, _modules = member("due", {"node_backup": full}, fleet_backup_survey=survey)
    with pytest.raises(FleetError, match="add full-backup-none to fleet_accept"):
        backup.write_backup(fleet)


@pytest.mark.parametrize("role", ["backup", "restore"])
def test_a_task_for_all_hosts_runs_even_if_the_first_is_not_selected(role):
    def check(tasks, inherits_condition):
        for task in tasks:
            has_condition = inherits_condition or "when" in task
            assert not (has_condition and task.get("run_once")), task["name"]
            check(task.get("block", []), has_condition)

    path = Path(backup_role.__file__).parents[3] / "roles" / role / "tasks/main.yml"
    check(yaml.safe_load(path.read_text(encoding="utf-8")), inherits_condition=False)


def test_the_report_of_a_killed_run_has_the_backups_of_nodes_without_a_result():
    finished = {"fleet_ready": True, "fleet_backup_progress": "finished", "fleet_full_backup": {"path": "/backup"}}
    hostvars = {"changing": finished, "waiting": finished, "copied": {**finished, "fleet_backup_progress": "copied"}}
    plan = {"nodes": [{"name": name, "state": "upgrade"} for name in hostvars]}
    nodes = progress_nodes(hostvars, plan, under_way=["changing"])
    assert [(node["outcome"]["status"], "full_backup" in node) for node in nodes] == [
        ("unknown", True),
        ("planned", True),
        ("planned", False),
    ]


@pytest.mark.parametrize("finish", [backup.finish_backup, backup_role.finish])
@pytest.mark.parametrize("is_accepted", [False, True])
def test_the_backup_of_a_damaged_server_is_finished_and_fails_the_run(finish, is_accepted):
    accept = ["data-damaged"] if is_accepted else []
    fleet, modules = member(is_damaged=True, fleet_accept=accept, run={"fleet_settings": SETTINGS})
    backup.write_backup(fleet)
    with nullcontext() if is_accepted else pytest.raises(FleetError, match="data-damaged: A shard is lost"):
        finish(fleet)
    assert states(modules) == ["copied", "finished"]
    recorded = {"id": "data-damaged", "message": "A shard is lost", "accepted": is_accepted}
    assert modules.arguments("node_backup")[-1]["proof"]["damage"] == [recorded]
    assert "add data-damaged to fleet_accept" in fleet.findings[-1]["remedy"]


@pytest.mark.parametrize("earlier_damage", [[], ["It is empty"]])
def test_a_damaged_backup_leads_to_the_newest_whole_one(earlier_damage):
    fleet, _modules = member(is_damaged=True, fleet_accept=["other"], __fleet_turn="couchdb")
    fleet.backup_survey = {**fleet.backup_survey, "backups": [{"began": 0, "damage": earlier_damage}]}
    backup.write_backup(fleet)
    with pytest.raises(FleetError):
        backup.finish_backup(fleet)
    backup_role.end_turn(fleet)
    steps = Servers(fleet.host).results[0]["next_steps"]
    command = "-e fleet_hosts=a,b -e fleet_product=couchdb -e fleet_backup_dir=/mnt -e fleet_accept="
    assert [step.endswith(command) for step in steps] == ([] if earlier_damage else [True])


def test_a_member_does_not_change_if_the_backup_of_another_is_not_whole():
    fleet, modules = member(other_blockers=[DAMAGE])
    backup.write_backup(fleet)
    backup.finish_backup(fleet)
    assert (states(modules), fleet.ready, fleet.outcome["status"]) == (["copied", "finished"], False, "refused")
    assert modules.arguments("node_backup")[-1]["proof"]["damage"] == []

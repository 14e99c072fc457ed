# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import json
import shlex

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import absence
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.playbook_command import PlaybookCommand
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.results import report_nodes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.rollout import State
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import absent_nodes, report
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.waves import state_of
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_to_enterprise.join_facts import (
    JOIN_PATH,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import earlier, files
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.merge import merge
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.summary import summary
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine.test_rollout_properties import SAME
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

SERVER = {"fleet_role": "influxdb", "fleet_found_out": False, "fleet_hooks_failed": []}
HOOKED = {**SERVER, "fleet_hook_files": {"before_node": "drain.yml", "always": "return.yml"}}
MEMBER = {**SERVER, "fleet_role": "cloudant_db", "cloudant_db_node": {"product": "couchdb", "nodes": [{}, {}]}}
BALANCER = {**SERVER, "fleet_role": "cloudant_lb"}
ENTRY = {"nodes": ["a"], "command": "ansible-playbook -e fleet_hosts=a", "omitted": [], "inventory": []}


def ended(status, **facts):
    return {"fleet_entered": True, "fleet_outcome": {"status": status, "phase": "upgrade"}, **facts}


@pytest.mark.parametrize(
    ("facts", "in_upgrade", "in_rollback"),
    [
        (SERVER, False, False),
        (HOOKED, True, True),
        (MEMBER, True, True),
        (MEMBER | {"cloudant_db_node": {"product": "couchdb", "nodes": [{}]}}, False, False),
        (MEMBER | {"cloudant_db_node": {"product": "cloudant", "nodes": [{}]}}, True, True),
        (BALANCER, True, True),
        ({"fleet_role": "influxdb_legacy"}, True, True),
        ({"fleet_role": "influxdb_enterprise"}, False, True),
        ({"fleet_role": "influxdb_enterprise", "influxdb_enterprise_is_balanced": True}, True, True),
        ({"fleet_role": "influxdb_to_enterprise", "fleet_node": {"path": JOIN_PATH}}, True, True),
        ({"fleet_role": "influxdb_to_enterprise", "fleet_node": {}}, False, True),
    ],
)
def test_which_changes_need_the_controller_to_end(facts, in_upgrade, in_rollback):
    assert absence.can_stay_out(facts, "upgrade") is in_upgrade
    assert absence.can_stay_out(facts, "rollback") is in_rollback


@pytest.mark.parametrize(
    ("facts", "expected"),
    [
        ({}, None),
        (MEMBER, False),
        (MEMBER | {"fleet_found_out": True}, True),
        (MEMBER | {"fleet_entered": True}, True),
        (SERVER | {"fleet_entered": True}, False),
        (MEMBER | ended("failed"), False),
        (MEMBER | ended("failed", fleet_outage={"since": 1}), True),
        (MEMBER | ended("failed", fleet_found_out=True), True),
        (MEMBER | ended("rolled_back", fleet_found_out=True), False),
        (BALANCER | ended("failed", cloudant_lb_is_out=True), True),
        (HOOKED | ended("done"), True),
        (HOOKED | ended("done", fleet_hooks_finished=True), False),
        (HOOKED | ended("failed", fleet_hooks_failed=["always"]), True),
        (HOOKED | {"fleet_entered": True, "fleet_outcome": {"status": "held", "phase": "gate"}}, False),
        (HOOKED | {"fleet_found_hooks": True}, True),
        (SERVER | ended("done", fleet_found_hooks=True), None),
        (
            SERVER | ended("failed", fleet_lock_lost="taken", fleet_request={"hooks": {"before_node": "drain.yml"}}),
            True,
        ),
    ],
)
def test_a_node_is_back_only_with_evidence(facts, expected):
    assert absence.is_out(facts, "upgrade") is expected


def named(directory, under_way=(), **hosts):
    run = {"fleet_settings": {"report_dir": str(directory)}, "fleet_start": {}}
    fleet, _modules = scripted(Fleet, run=run, others=hosts)
    plan = {"nodes": [{"name": name, "cluster": "one", "wave": 1} for name in hosts]}
    return absent_nodes.for_report(fleet, plan, under_way)


def write_report(directory, entry=None):
    if entry is None:
        entry = ENTRY
    (directory / "report.json").write_text(json.dumps({"run": {"id": "20300101T020000Z-1", "out_of_service": [entry]}}))


def test_a_lost_member_recovers_with_those_that_changed_with_it(tmp_path):
    [entry] = named(tmp_path, b=MEMBER | {"fleet_entered": True}, c=MEMBER | ended("failed"))
    assert (entry["nodes"], entry["command"].split()[-1]) == (["b"], "fleet_hosts=b,c")


def test_an_earlier_entry_stays_until_its_node_is_back_or_gone(tmp_path):
    write_report(tmp_path)
    assert named(tmp_path) == named(tmp_path, b=SERVER) == named(tmp_path, a={}) == [ENTRY]
    assert named(tmp_path, a=MEMBER) == []
    write_report(tmp_path, ENTRY | {"nodes": ["removed"]})
    assert named(tmp_path, b=SERVER) == []
    write_report(tmp_path, ENTRY | {"nodes": ["elsewhere"], "inventory": ["other.yml"]})
    assert named(tmp_path, b=SERVER) != []


def test_every_format_keeps_the_command_from_the_first_task_on(tmp_path, monkeypatch):
    write_report(tmp_path)
    (tmp_path / earlier.DIRECTORY).touch()
    shown = []
    monkeypatch.setattr(report.console, "show", shown.append)
    report.discard_report(scripted(Fleet, fleet_report_dir=str(tmp_path))[0])
    for name in (files.JSON, files.HTML, files.MARKDOWN, files.JUNIT):
        assert ENTRY["command"] in (tmp_path / name).read_text()
    assert earlier.run_of(tmp_path)["id"] is None
    assert str(tmp_path / earlier.DIRECTORY) in shown[0]


@pytest.mark.parametrize(("status", "expected"), [("refused", [ENTRY]), ("rolled_back", [])])
def test_a_merge_drops_only_a_node_that_is_back(status, expected):
    first = build({"ended": 1, "out_of_service": [ENTRY]}, None, [{"name": "a"}])
    second = build({"ended": 2}, None, [{"name": "a", "outcome": {"status": status}}])
    merged = merge([second, first])
    assert merged["run"]["out_of_service"] == expected
    assert merged["verdict"].startswith("a may be out of service") is bool(expected)
    assert (ENTRY["command"] in summary(merged, None)) is bool(expected)


def test_the_command_repeats_what_a_recovery_needs_and_no_secret(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    inline = [
        "admin=s3cr3t fleet_break_lock=true fleet_hook_always=x",
        '{"fleet_package": "//s3cr3t", "fleet_state_dir": "/a b"}',
    ]
    options = {"inventory": [f"{tmp_path}/hosts"], "vault_password_files": ["key"], "extra_vars": ["@all.yml", *inline]}
    command = PlaybookCommand(options, {"fleet_break_lock": True, "fleet_pause_after": 2})
    hooks = command.hook_settings({"always": f"{tmp_path}/x", "before_node": "/from/the/inventory"})
    entry = command.entry(["a"], ["a"], hooks)
    assert shlex.split(entry["command"])[2:] == shlex.split(
        """-i hosts --vault-password-file key -e @all.yml -e '{"fleet_state_dir": "/a b"}' -e fleet_pause_after=0
        -e fleet_hook_always=x -e fleet_hosts=a"""
    )
    assert entry["omitted"] == ["-e admin"]
    assert build({"out_of_service": [entry]}, None, [])["run"]["out_of_service"] == [entry]


def test_the_command_keeps_templates_whole_and_repeats_the_limits():
    inline = "fleet_container=db-{{ name | default('a b') }} fleet_bandwidth=10 fleet_verify_level=metadata"
    entry = PlaybookCommand({"extra_vars": [inline]}, {}).entry(["a"], ["a"], ())
    assert shlex.split(entry["command"])[3::2] == [
        """{"fleet_container": "db-{{ name | default('a b') }}"}""",
        "fleet_bandwidth=10",
        "fleet_verify_level=metadata",
        "fleet_hosts=a",
    ]


@pytest.mark.parametrize(
    ("facts", "state", "status"),
    [
        ({}, State.FAILED, "unreachable"),
        ({"fleet_entered": False, "fleet_ready": True, "fleet_hooks_pending": True}, State.NOT_READY, "unreachable"),
        ({"fleet_hooks_finished": True}, State.SUCCEEDED, "done"),
    ],
)
def test_a_node_that_is_lost_in_its_last_hooks_has_not_succeeded(facts, state, status):
    host = HOOKED | ended("done", fleet_fingerprint=SAME) | facts
    [reported] = report_nodes(["a"], {"a": host}, {})
    assert (state_of(host), reported["outcome"]["status"]) == (state, status)


def test_a_run_without_the_pending_hooks_asks_for_them(tmp_path):
    [entry] = named(tmp_path, ["a"], a=MEMBER | {"fleet_found_hooks": True})
    assert any("fleet_hook_" in text for text in entry["omitted"])


def test_the_command_of_a_restore_keeps_the_source_host():
    step = PlaybookCommand({"extra_vars": ["fleet_backup_host=old"]}, {}).restore_step("To repeat", {})
    assert step.endswith(" -e fleet_backup_host=old")


def test_the_command_of_a_restore_has_the_runs_access_but_accepts_nothing():
    inline = "fleet_accept=restore-replaces fleet_state_dir=/state fleet_backup_dir=/old influxdb_token=secret"
    options = {"inventory": ["hosts.yml"], "ask_vault_pass": True, "extra_vars": [inline, "@vault.yml"]}
    step = PlaybookCommand(options, {}).restore_step("To restore", {"fleet_backup_dir": "/mnt/full backups"})
    assert step.splitlines() == [
        "To restore (add -e influxdb_token as in this run):",
        "ansible-playbook dbfleet.upgrade.restore -i hosts.yml --ask-vault-pass -e @vault.yml -e fleet_state_dir=/state"
        """ -e '{"fleet_backup_dir": "/mnt/full backups"}'""",
    ]

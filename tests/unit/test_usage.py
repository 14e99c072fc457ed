# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A call that would do nothing, or only a part of a run, fails with the right usage."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import interrupt, keeper
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.invocation import CommandLine
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import usage
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps.host import Host

ROOT = Path(usage.__file__).parents[3]
OURS = ["dbfleet.upgrade.influxdb"]
LAUNCHER = """
import os, pathlib, signal, sys
pathlib.Path("pid").write_text(str(os.getpid()))
signal.signal(signal.SIGINT, signal.SIG_DFL)  # the tests may run as a background job, which ignores it
os.execv(sys.argv[1], sys.argv[1:])
"""
STANDALONE = {"backup", "cleanup", "influxdb_rebalance", "fleet rewrite"}


def load(path):
    return yaml.load(path.read_bytes(), getattr(yaml, "CSafeLoader", yaml.SafeLoader))


@pytest.fixture
def run(tmp_path):
    """Run a playbook, or a list of plays, on a host to which every connection fails."""

    def ansible_playbook(playbook, *options):
        if isinstance(playbook, list):
            (tmp_path / "site.yml").write_text(json.dumps(playbook))
            playbook = "site.yml"
        (tmp_path / "hosts").write_text("[influxdb]\nnode ansible_ssh_executable=false\n")
        command = [Path(sys.executable).with_name("ansible-playbook"), "-i", "hosts", playbook, *options]
        environment = {**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(ROOT.parents[2]), "ANSIBLE_NOCOLOR": "1"}
        command = [sys.executable, "-c", LAUNCHER, *command]
        done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
        return done.returncode, " ".join((done.stdout + done.stderr).split())

    return ansible_playbook


@pytest.mark.parametrize("path", sorted(ROOT.glob("playbooks/*.yml")), ids=lambda path: path.stem)
def test_every_playbook_checks_the_command_before_it_connects(path):
    plays = load(path)
    first = plays[1] if plays[0]["name"].startswith("Collect") else plays[0]
    assert first.get("ansible.builtin.import_playbook") == "_engine.yml" or "fleet_play_hosts" in first["hosts"]


@pytest.mark.parametrize(
    "command",
    [
        CommandLine(OURS, tags=["always"]),
        CommandLine(OURS, skip_tags=["untagged"]),
        CommandLine([str(ROOT / "playbooks/status.yml")], skip_tags=["all"]),
        CommandLine(["site.yml"], start_at_task="dbfleet.upgrade.influxdb : Swap*"),
    ],
)
def test_a_command_that_skips_the_playbook_is_refused(command):
    with pytest.raises(FleetError, match="run it without"):
        usage.check_command(command, lambda: True)


def test_the_users_own_tasks_can_be_selected():
    usage.check_command(CommandLine(OURS, tags=["untagged", "a_hook"], skip_tags=["another"]), lambda: True)
    usage.check_command(CommandLine(["site.yml"], tags=["web"], start_at_task="Install nginx"), lambda: False)


@pytest.mark.parametrize(
    ("playbook", "option", "message"),
    [
        ("influxdb", "--tags=backup", "without --tags"),
        ("status", "--start-at-task=Back up and verify the metastore", "cannot start at a task"),
        ("haproxy", "--check", "The group haproxy matches no host"),
        ("couchdb_to_new_cluster", "--limit=node", "No host is selected"),
    ],
)
@pytest.mark.slow
def test_doing_nothing_fails(run, playbook, option, message):
    code, text = run(f"dbfleet.upgrade.{playbook}", option)
    assert code and message in text, text


@pytest.mark.slow
def test_a_site_playbook_selects_imports_by_tag(run):
    plays = [{"import_playbook": f"dbfleet.upgrade.{name}"} for name in ("influxdb", "rehearse", "cleanup", "report")]
    code, text = run([*plays, {"import_playbook": "dbfleet.upgrade.status", "tags": "db"}], "--tags=db")
    assert code == 0 and "node - ? ? unreachable" in text, text
    assert "TASK [" not in text.partition("PLAY [Report the status")[0]


@pytest.mark.slow
def test_a_false_condition_on_an_import_skips_only_that_playbook(run):
    names = ("influxdb", "couchdb", "rollback", "status", "rehearse", "cleanup", "report", "influxdb_rebalance")
    plays = [{"import_playbook": f"dbfleet.upgrade.{name}", "when": "false"} for name in names]
    later = {"hosts": "node", "gather_facts": False, "tasks": [{"debug": {"msg": "the later play ran"}}]}
    code, text = run([*plays, later])
    assert code == 0 and "the later play ran" in text, text


@pytest.mark.slow
def test_a_condition_that_only_the_nodes_meet_starts_the_run(run):
    code, text = run([{"import_playbook": "dbfleet.upgrade.influxdb", "when": "'influxdb' in group_names"}])
    assert code and "fleet_package is not set for node" in text, text


@pytest.mark.slow
def test_a_switch_that_only_the_nodes_have_is_named(run):
    plays = [{"hosts": "node", "gather_facts": False, "tasks": [{"set_fact": {"upgrade_db": True}}]}]
    upgrade = {"import_playbook": "dbfleet.upgrade.influxdb", "when": "upgrade_db | bool"}
    code, text = run(
        [*plays, upgrade],
        "-e",
        json.dumps({"fleet_package": {"repository": "influxdb"}, "fleet_target_version": "1.8.10"}),
    )
    assert "PLAY [Run preflight checks]" not in text
    assert code and "'upgrade_db' is undefined" in text and "defined for all hosts and localhost" in text, text


@pytest.mark.slow
def test_a_skipped_host_does_not_keep_the_settings_of_an_earlier_run(run):
    status = {"import_playbook": "dbfleet.upgrade.status"}
    upgrade = {"import_playbook": "dbfleet.upgrade.influxdb", "when": "inventory_hostname != 'second'"}
    code, text = run(
        [status, upgrade], "-i", "second,", "-e", "fleet_hosts=node,second", "-e", "ansible_ssh_executable=false"
    )
    assert code and "The settings of second were not collected" in text, text


@pytest.mark.slow
def test_a_condition_that_the_first_host_does_not_meet_is_explained(run):
    code, text = run([{"import_playbook": "dbfleet.upgrade.influxdb", "when": "inventory_hostname == 'localhost'"}])
    assert code and "is true for this host, but false for node" in text, text


def entry_points():
    """Ansible itself refuses those that lack a required argument."""
    return [
        (role.name, entry)
        for role in sorted(ROOT.glob("roles/*"))
        for entry, spec in {"main": {}, **load(role / "meta/argument_specs.yml")["argument_specs"]}.items()
        if STANDALONE.isdisjoint((role.name, f"{role.name} {entry}"))
        and not any(option.get("required") for option in spec.get("options", {}).values())
    ]


def error_of(role, entry, **facts):
    variables = {"inventory_hostname": "node", "hostvars": {"localhost": {"inventory_hostname": "localhost"}}, **facts}
    fleet = Fleet(Host(variables, lambda value: value, None, False))
    return usage.entry_point_error(f"dbfleet.upgrade.{role}", entry, fleet)


def test_every_entry_point_names_a_playbook_that_exists():
    for role, entry in entry_points():
        playbook = error_of(role, entry).partition("ansible-playbook dbfleet.upgrade.")[2].partition("'")[0]
        assert (ROOT / f"playbooks/{playbook}.yml").exists(), (role, entry)


def test_the_summary_of_a_role_that_cannot_run_alone_names_its_playbook():
    for role in {role for role, entry in entry_points() if entry == "main"}:
        summary = load(ROOT / f"roles/{role}/meta/main.yml")["galaxy_info"]["description"]
        playbook = summary.partition("the playbook dbfleet.upgrade.")[2]
        assert (ROOT / f"playbooks/{playbook}.yml").exists(), role


def test_a_node_can_be_inspected_without_a_plan_but_not_changed():
    facts = {"fleet_request": {}, "fleet_node": {"version": "1.3.9"}, "fleet_plan_node": {}}
    allowed = [entry for role, entry in entry_points() if role == "influxdb" and not error_of(role, entry, **facts)]
    assert allowed == ["detect", "preflight"]


def begins_with_a_step(path):
    task = load(path)[0]
    if imported := task.get("ansible.builtin.import_tasks"):
        return begins_with_a_step(path.parent / imported)
    return "dbfleet.upgrade.fleet_step" in task and "when" not in task


@pytest.mark.slow
def test_no_condition_rescue_or_no_log_hides_the_usage_error(run):
    calls = [one for one in entry_points() if not begins_with_a_step(ROOT / "roles/{}/tasks/{}.yml".format(*one))]
    calls += [("fleet", "start"), ("influxdb2", "main")]
    calls.sort(key=lambda one: one[0] == "influxdb_rehearse")  # last, because it collects the settings
    includes = [
        {"name": f"dbfleet.upgrade.{role}", "tasks_from": entry, "rolespec_validate": False} for role, entry in calls
    ]
    rescue = [{"name": "FAILED", "meta": "noop"}]
    tasks = [{"block": [{"name": "CALL", "include_role": one}], "rescue": rescue} for one in includes]
    _code, text = run([{"hosts": "node", "gather_facts": False, "tasks": tasks}])
    for call, output in zip(calls, text.split("TASK [CALL]")[1:], strict=True):
        *_earlier, last, rescued = output.split("TASK [")
        assert "cannot run alone" in last and rescued.startswith("FAILED"), (call, output)


LISTS_LOCALHOST = {
    "all": {
        "vars": {"ansible_user": "{{ node_login }}"},
        "hosts": {"localhost": {"ansible_connection": "local"}, "node": {"node_login": "ops"}},
    }
}


@pytest.mark.slow
@pytest.mark.parametrize("playbook", ["status", "recover", "rollback", "backup", "cleanup", "fleet"])
def test_a_run_on_all_hosts_refuses_a_listed_controller(run, tmp_path, playbook):
    (tmp_path / "shared.json").write_text(json.dumps(LISTS_LOCALHOST))
    code, text = run(f"dbfleet.upgrade.{playbook}", "-i", "shared.json")
    assert code and "selects localhost" in text and "--limit" in text, text
    assert "undefined" not in text


@pytest.mark.slow
@pytest.mark.parametrize("callback", ["default", "dbfleet.upgrade.fleet"])
def test_ctrl_c_prints_the_next_step_once(run, tmp_path, monkeypatch, callback):
    monkeypatch.setenv("ANSIBLE_STDOUT_CALLBACK", callback)
    ssh = tmp_path / "ssh"
    ssh.write_text(
        f'#!/bin/sh\ncase "$*" in *"/bin/sh -c"*) kill -INT "$(cat {tmp_path}/pid)"; sleep 1;; esac\nexit 255\n'
    )
    ssh.chmod(0o700)
    code, text = run("dbfleet.upgrade.status", "-e", f"ansible_ssh_executable={ssh}")
    assert code and text.count("The run was interrupted. What to do: run the same command again.") == 1, text


def test_recover_is_advised_only_for_a_change_that_holds_locks(tmp_path, monkeypatch):
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    assert "recover" not in interrupt.next_step(keeper.has_locks(), can_recover=True)
    keeper._register(tmp_path / f"{keeper.PREFIX}task", "node", "renew")
    assert "recover" in interrupt.next_step(keeper.has_locks(), can_recover=True)
    assert "recover" not in interrupt.next_step(keeper.has_locks(), can_recover=False)


@pytest.mark.parametrize(
    "variables",
    [
        {"fleet_hosts": "all"},
        {"ansible_limit": "influxdb"},
        {"fleet_rollback_run": "report.json"},
        {"groups": {"all": ["node"]}},
        {"groups": {"all": ["localhost"]}},
        {"groups": {"all": ["localhost", "node"], "influxdb": ["localhost"]}},
    ],
)
def test_a_selection_or_a_controller_with_a_database_is_accepted(variables):
    refused = {"groups": {"all": ["localhost", "node"]}}
    with pytest.raises(FleetError, match="selects localhost"):
        usage.check_selection(CommandLine(OURS), ["all"], refused)
    usage.check_selection(CommandLine(OURS), ["all"], {**refused, **variables})


def test_a_playbook_for_one_group_leaves_a_listed_localhost_alone():
    usage.check_selection(CommandLine(OURS), ["influxdb"], {"groups": {"all": ["localhost", "node"]}})

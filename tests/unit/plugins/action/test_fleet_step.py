# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Real runs of a step, in an ansible-playbook that the test has altered."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import compatibility

SCRIPT = """
import sys
from ansible.cli.playbook import PlaybookCLI
from ansible.executor.playbook_executor import PlaybookExecutor

def broken(fleet):
    fleet.host.call("node_note", path=sys.path[0] + "/changed", content="hunter" + "2")
    raise KeyError("resume")

def run(executor, original=PlaybookExecutor.run):
    import ansible.release, ansible.plugins.connection.ssh, ansible.plugins.loader
    {alteration}
    from ansible_collections.dbfleet.upgrade.plugins.action.fleet_step import STEPS
    from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.role import FLEET
    STEPS["fleet.broken"] = (FLEET.scope, broken)
    STEPS["fleet.queued"] = (FLEET.scope, queued)
    return original(executor)

def queued(fleet):
    note = lambda name: dict(path=sys.path[0] + "/" + name, content="1")
    fleet.host.dry_run.call_later("node_note", **note("dry"))
    fleet.host.call_later("node_note", **note("carried"))
    fleet.host.call_later("node_copies", paths=[note("carried")["path"]])
    fleet.host.call("node_journal", state_dir=sys.path[0] + "/state", run_id="r", phase="backup", state="ok")
    assert fleet.host.exists(note("carried")["path"]) and not fleet.host.exists(note("dry")["path"])
    assert fleet.host.read_json(note("carried")["path"]) == 1 and "content" not in fleet.host.slurp(note("dry")["path"])
    by_module = fleet.host.call("ansible.builtin.slurp", src=note("carried")["path"])
    assert fleet.host.exists(note("carried")["path"]) and not fleet.host.exists(note("dry")["path"])
    assert all(fleet.host.slurp(by_module["source"])[key] == by_module[key] for key in ("source", "content"))
    fleet.host.call_later("node_note", path="/dev/null/impossible", content="")
    fleet.host.attempt("node_lock", state_dir=sys.path[0] + "/unreached", run_id="r")

PlaybookExecutor.run = run
PlaybookCLI.cli_executor(["ansible-playbook", *sys.argv[1:]])
"""
STEP = {"dbfleet.upgrade.fleet_step": {"step": "fleet.broken"}}


def run(directory, tasks, *options, alteration=""):
    (directory / "script.py").write_text(SCRIPT.format(alteration=alteration))
    (directory / "play.yml").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    environment = {
        **os.environ,
        "ANSIBLE_COLLECTIONS_PATH": str(Path(compatibility.__file__).parents[6]),
        "ANSIBLE_NOCOLOR": "1",
    }
    command = [sys.executable, "script.py", "play.yml", *options]
    done = subprocess.run(
        command, cwd=directory, env=environment, input="", capture_output=True, text=True, check=False
    )
    assert done.returncode != 0
    return " ".join((done.stdout + done.stderr).split())


@pytest.mark.slow
def test_verbose_output_shows_the_calls_and_the_traceback(tmp_path):
    said = run(tmp_path, [{**STEP, "ignore_errors": True}, {**STEP, "no_log": True}], "-vvv")
    call = r"<localhost> STEP \S*script.py:7 broken: dbfleet.upgrade.node_note "
    assert re.search(call + r'changed in [\d.]+ s: {"path": "/\S+/changed", "content": "\*+"}', said), said
    assert re.search(call + r"ok in [\d.]+ s: \(no_log\)", said)
    assert said.count("raised KeyError. Traceback") == 2 and "line 8, in broken" in said
    assert "hunter2" not in said and "not been tested" not in said


@pytest.mark.slow
def test_an_untested_ansible_runs_with_one_warning(tmp_path):
    alteration = f"import {compatibility.__name__} as it; it.NEWEST_TESTED = (2, 15)"
    said = run(tmp_path, [STEP], alteration=alteration)
    assert said.count("has not been tested with ansible-core") == 1 and (tmp_path / "changed").exists()
    assert "KeyError('resume') at plugins/" in said and "STEP" not in said


@pytest.mark.parametrize("name", ["connection.ssh.Connection._build_command", "loader.action_loader"])
@pytest.mark.slow
def test_a_missing_name_stops_the_run_before_any_change(tmp_path, name):
    said = run(tmp_path, [STEP], alteration=f"del ansible.plugins.{name}")
    assert name.rpartition(".")[2] in said and "pip install 'ansible-core==2." in said
    assert not (tmp_path / "changed").exists()


@pytest.mark.slow
def test_queued_calls_share_a_module_and_keep_their_defaults_and_check_modes(tmp_path):
    defaults = {"dbfleet.upgrade.node_copies": {"dest": "{{ playbook_dir }}/copies"}}
    task = {"dbfleet.upgrade.fleet_step": {"step": "fleet.queued"}, "module_defaults": defaults}
    said = run(tmp_path, [task], "-vvv")
    assert re.findall(r"Using module file \S+/(\w+)\.py", said) == ["fleet_calls", "slurp", "fleet_calls"]
    assert (tmp_path / "state" / "journal.jsonl").exists() and (tmp_path / "copies").exists()
    assert "/dev/null" in said.rpartition("FAILED!")[2] and not (tmp_path / "unreached").exists()

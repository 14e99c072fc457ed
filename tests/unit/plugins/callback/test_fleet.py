# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Real runs of ansible-playbook, in a pipe and on a terminal."""

from __future__ import annotations

import contextlib
import os
import pty
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.action import cloudant_sync, influxdb_migrate_data
from ansible_collections.dbfleet.upgrade.plugins.callback.fleet import PROGRESS
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._operations import node_swap
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import screen

pytestmark = pytest.mark.slow
COLLECTIONS = Path(screen.__file__).parents[6]
INVENTORY = "all: {hosts: {influx1: {ansible_host: 127.0.0.1, ansible_port: 1}}}"
PLAYBOOK = """
- hosts: localhost
  gather_facts: false
  tasks:
    - name: A task of the user
      ansible.builtin.debug:
        msg: hello

- import_playbook: dbfleet.upgrade.influxdb
"""
SENTENCE = "The plan was refused, so nothing was changed: fleet_package is not set for influx1."


def run(folder: Path, playbook: str, *options: str, terminal: bool = False, codes=(2,)) -> str:
    """Run a playbook that is refused for want of a package, and return what it prints."""
    (folder / "hosts.yml").write_text(INVENTORY, encoding="utf-8")
    (folder / "run.yml").write_text(playbook, encoding="utf-8")
    extra = f"fleet_target_version=1.4.3 fleet_hosts=influx1 fleet_report_dir={folder}/report"
    command = [
        str(Path(sys.executable).parent / "ansible-playbook"),
        "-i",
        "hosts.yml",
        "run.yml",
        "-e",
        extra,
        *options,
    ]
    environment = {
        **os.environ,
        "ANSIBLE_COLLECTIONS_PATH": str(COLLECTIONS),
        "ANSIBLE_STDOUT_CALLBACK": "dbfleet.upgrade.fleet",
        "ANSIBLE_NOCOLOR": "1",
        "TERM": "xterm",
    }
    if not terminal:
        done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
        assert done.returncode in codes, done.stderr
        return done.stdout
    ours, theirs = pty.openpty()
    process = subprocess.Popen(command, cwd=folder, env=environment, stdout=theirs, stderr=subprocess.DEVNULL)
    os.close(theirs)
    said = b""
    with contextlib.suppress(OSError):  # how Linux tells the end of a terminal
        while piece := os.read(ours, 1 << 16):
            said += piece
    os.close(ours)
    assert process.wait() == 2
    return said.decode().replace("\r\n", "\n")


@pytest.mark.parametrize("terminal", [False, True])
def test_compact_output_leaves_user_plays_unchanged(tmp_path: Path, terminal: bool) -> None:
    said = run(tmp_path, PLAYBOOK, terminal=terminal)
    assert "TASK [A task of the user] ***" in said and '"msg": "hello"' in said and "PLAY RECAP" in said
    assert said.count("TASK [") == 1
    assert said.count("fleet_package is not set") == 1
    assert said.count(SENTENCE) == 1


@pytest.mark.parametrize(
    "action", [node_swap.SwapAction, cloudant_sync.ActionModule, influxdb_migrate_data.ActionModule]
)
def test_an_actions_progress_is_recognized_by_its_label(action) -> None:
    progress = PROGRESS.match(f"influx1  {action.label}: waiting")
    assert progress.groups() == ("influx1", "waiting")


def test_the_next_step_is_printed_last(tmp_path: Path) -> None:
    said = run(tmp_path, "- import_playbook: dbfleet.upgrade.influxdb")
    assert "PLAY" not in said and said.rstrip().endswith("run the same playbook again.")


def test_verbose_mode_shows_all_tasks(tmp_path: Path) -> None:
    said = run(tmp_path, "- import_playbook: dbfleet.upgrade.influxdb", "-v")
    assert (
        "TASK [dbfleet.upgrade.fleet : Select the hosts, validate their settings and read the packages]" in said
        and "PLAY RECAP" in said
    )


def test_a_refusal_is_printed_once(tmp_path: Path) -> None:
    options = (
        "-e",
        '{"fleet_package": {"repository": "influxdb"}, "ansible_ssh_common_args": "-o ProxyCommand=false"}',
    )
    said = run(tmp_path, "- import_playbook: dbfleet.upgrade.influxdb", *options)
    assert said.count("cannot be reached") == said.count("Preflight failed on influx1") == 1


def test_unmatched_hosts_and_unrescued_failures_are_shown(tmp_path: Path) -> None:
    playbook = "- import_playbook: dbfleet.upgrade.cleanup\n- import_playbook: dbfleet.upgrade.report"
    said = run(tmp_path, playbook, "-e", "fleet_hosts=nobody")
    assert "no hosts matched" in said
    assert said.count("report.json cannot be read") == 1 and "Task failed" not in said


def test_empty_plays_within_a_run_are_not_shown(tmp_path: Path) -> None:
    """With --limit, a dry run has no hosts for the plays that change nodes. Here, cleanup is such a play."""
    playbook = """
- hosts: all
  gather_facts: false
  tasks:
    - import_role: {name: dbfleet.upgrade.fleet, tasks_from: settings}
    - import_role: {name: dbfleet.upgrade.fleet, tasks_from: validate}
    - set_fact: {started: true}
- import_playbook: dbfleet.upgrade.cleanup
- {hosts: nobody, name: An empty play of the user}
- {hosts: all, gather_facts: false, tasks: [fail: {}]}
"""
    hosts = """{"fleet_hosts": "{{ 'nobody' if hostvars.influx1.started is defined else 'all' }}"}"""
    said = run(tmp_path, playbook, "-e", "fleet_path=auto fleet_direction=recover", "-e", hosts)
    ours, users = said.split("PLAY [An empty play of the user]")
    assert "no hosts matched" not in ours and "no hosts matched" in users


def test_results_of_all_nodes_are_not_attributed_to_the_first_host(tmp_path: Path) -> None:
    variables = '{"fleet_package": {"repository": "influxdb"}, "ansible_ssh_common_args": "-o ProxyCommand=false"}'
    # Newer versions of ansible-core exit with 4 for the unreachable host.
    said = run(tmp_path, "- import_playbook: dbfleet.upgrade.rehearse", "-e", variables, codes=(2, 4))
    assert "localhost         influx1" not in said
    assert said.startswith("influx1")


@pytest.mark.parametrize("playbook", ["backup", "restore"])
@pytest.mark.parametrize("option", ["fleet_backup_dir=/mnt", "fleet_slice=half"], ids=["unreachable", "invalid"])
def test_backup_and_restore_end_with_their_verdict(tmp_path: Path, playbook: str, option: str) -> None:
    options = ["-e", '{"ansible_ssh_common_args": "-o ProxyCommand=false"}', "-e", option]
    said = run(tmp_path, f"- import_playbook: dbfleet.upgrade.{playbook}", *options)
    assert said.count(f"The {playbook} was refused, so nothing was changed.") == 1
    assert "failed: " not in said and "NO MORE HOSTS" not in said

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The output of the tasks of influxdb_legacy that give a module the password."""

from __future__ import annotations

import base64
import os
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest
import yaml

from ansible_collections.dbfleet.upgrade.plugins.callback import fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.legacy import data_directory, server

ROOT = Path(fleet.__file__).parents[2]


def module_tasks():
    tasks = []
    for entry in yaml.safe_load((ROOT / "roles/influxdb_legacy/tasks/upgrade.yml").read_bytes()):
        tasks += entry.get("block", [entry])
    return [task for task in tasks if "admin_password" in str(task)]


@pytest.mark.slow
@pytest.mark.parametrize("password", ["[918273,645]", "{{ 918273 }}"])
def test_warnings_and_lost_connections_are_shown_but_not_the_password(tmp_path, monkeypatch, password):
    monkeypatch.setattr(server, "HEADER", "Basic " + base64.b64encode(f"root:{password}".encode()).decode())
    folders = data_directory.Folders(tmp_path)
    folders.log([data_directory.BEGUN])
    folders.migrate("00003", "00002", "00001")
    hosts = {
        "up": {"ansible_connection": "local", "ansible_python_interpreter": sys.executable},
        "down": {"ansible_ssh_common_args": "-o ProxyCommand=false"},
    }
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump({"all": {"hosts": hosts}}))
    (tmp_path / "login.yml").write_text(f"influxdb_legacy_admin_password: !unsafe '{password}'")
    with server.Running(server.Node()) as running:
        settings = {
            "address": {"host": "127.0.0.1", "port": running.params()["port"], "ssl": False},
            "admin_user": "root",
            "spaces_to_create": [dict(server.LONG_TERM, databases=["test"], retentionPolicy="7d")],
            "old_databases": ["test"],
            "node": {"settings": {"data_dir": folders.path, "log_file": folders.log_file}},
            "procedure": {"migrates": True},
        }
        variables = yaml.safe_load((ROOT / "roles/influxdb_legacy/defaults/main.yml").read_bytes())
        variables.update({f"influxdb_legacy_{name}": value for name, value in settings.items()})
        play = {"hosts": "all", "gather_facts": False, "vars": variables, "tasks": module_tasks()}
        (tmp_path / "run.yml").write_text(yaml.safe_dump([play]))
        environment = {
            **os.environ,
            "ANSIBLE_COLLECTIONS_PATH": str(ROOT.parents[2]),
            "ANSIBLE_DISPLAY_ARGS_TO_STDOUT": "true",
            "ANSIBLE_DISPLAY_SKIPPED_HOSTS": "false",  # headings then have the rendered arguments
        }
        command = [Path(sys.executable).parent / "ansible-playbook", "-vvv", "-ihosts.yml", "-e@login.yml", "run.yml"]
        done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
    assert "Shard spaces:" in done.stderr and "keeps data for 7d" in done.stderr, done.stdout
    assert "Failed to connect" in done.stdout and "censored" not in done.stdout
    assert "918273" not in done.stdout + done.stderr


def test_a_loop_that_is_set_aside_keeps_its_status_line(monkeypatch):
    monkeypatch.setattr(fleet, "unpack", lambda event: event)
    callback = Mock(_set_aside=set())
    event = fleet.Event("influx1", Mock(), {"results": [{fleet.SET_ASIDE: True}, {"skipped": True}]})
    fleet.CallbackModule.v2_runner_on_ok(callback, event)
    assert callback._set_aside == {"influx1"}

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A playbook whose ssh only records its arguments, and asks for the sudo password."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import delegation

COLLECTIONS = Path(delegation.__file__).parents[6]
SSH = r"""#!/bin/sh
prompt=$(echo "$*" | grep -o '\[sudo via ansible, key=[a-z]*\] password:') || exit 255
printf %s "$prompt" >&2
read -r password
echo "$password $*" | head -n 1 >> "$(dirname "$0")/logins"
exit 255
"""
ACTION_PLUGINS = Path(delegation.__file__).parents[3] / "tests" / "tools" / "action_plugins"
COUCHDB = {"package": "couchdb", "program": "couchdb", "service": "couchdb"}
TASKS = {
    "info": {"operation": {"name": "node_info", "options": COUCHDB}},
    "lock": {"operation": {"name": "node_lock", "options": {"state_dir": "/unused", "run_id": "r1"}}},
    "cleanup": {"operation": {"name": "node_cleanup", "options": {"state_dir": "/unused"}}},
}


@pytest.mark.slow
@pytest.mark.parametrize("task", TASKS.values(), ids=TASKS)
def test_each_delegate_gets_its_own_address_user_and_password(tmp_path, task):
    ssh = tmp_path / "ssh"
    ssh.write_text(SSH)
    ssh.chmod(0o755)
    login = {
        "ansible_host": "{{ inventory_hostname }}.invalid",
        "ansible_user": "user-{{ inventory_hostname }}",
        "ansible_become_password": "password-{{ inventory_hostname }}",
        "ansible_ssh_executable": str(ssh),
        "ansible_python_interpreter": "/usr/bin/python3",
        "ansible_pipelining": True,
    }
    (tmp_path / "hosts.json").write_text(json.dumps({"all": {"vars": login, "hosts": {"a": {}, "b": {}, "c": {}}}}))
    loop = {"delegate_to": "{{ item }}", "loop": ["b", "a", "c"], "check_mode": True, "ignore_unreachable": True}
    play = {"hosts": "a", "become": True, "gather_facts": False, "tasks": [{**task, **loop}]}
    (tmp_path / "play.yml").write_text(json.dumps([play]))

    command = [Path(sys.executable).with_name("ansible-playbook"), "-i", "hosts.json", "play.yml"]
    environment = {
        **os.environ,
        "ANSIBLE_COLLECTIONS_PATH": str(COLLECTIONS),
        "ANSIBLE_ACTION_PLUGINS": str(ACTION_PLUGINS),
    }
    done = subprocess.run(command, cwd=tmp_path, env=environment, input="", capture_output=True, text=True, check=False)

    assert (tmp_path / "logins").exists(), done.stdout + done.stderr
    for host, line in zip("bac", (tmp_path / "logins").read_text().splitlines(), strict=True):
        assert line.startswith(f"password-{host} ") and f'User="user-{host}"' in line and f" {host}.invalid " in line

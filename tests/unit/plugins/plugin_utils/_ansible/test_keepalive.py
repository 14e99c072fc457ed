# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The SSH options of a real ansible-playbook. In place of ssh, a script prints the configuration that would apply."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import keepalive

pytestmark = pytest.mark.slow

SSH = """#!/bin/sh
for label; do :; done
[ "$1" = -G ] || exec > "$HOME/$label.options"
exec ssh -G -F "$HOME/ssh_config" "$@"
"""
HOSTS = {
    "plain": {},
    "jump": {"ansible_ssh_common_args": "-o ProxyCommand='ssh -o ServerAliveInterval=9 {{ inventory_hostname }}'"},
    "two": {"ansible_ssh_args": "-o ControlPersist=7", "ansible_ssh_common_args": "-o ServerAliveCountMax=8"},
    "off": {"ansible_ssh_extra_args": "-oserveraliveinterval=0"},
    "configured": {},
    "socket": {"ansible_control_path": "%(directory)s/mine"},
    "deep": {"ansible_control_path_dir": "~/" + "d" * 50},
    "patient": {"fleet_reconnect_timeout": "1200"},
    "hasty": {"fleet_reconnect_timeout": 0},
    "invalid": {"fleet_reconnect_timeout": "soon"},
    "referring": {"ansible_ssh_extra_args": "{{ ansible_ssh_args | default('') }}"},
}


def effective_options(hosts, *arguments, role="fleet", **environment):
    """Return ssh's options by HOST.own and HOST.delegated, with the role's defaults, and by HOST.later."""
    tasks = [
        {"import_role": {"name": f"dbfleet.upgrade.{role}"}, "tags": "never"},
        {"raw": "{{ inventory_hostname }}.own"},
        {"raw": "{{ item }}.delegated", "delegate_to": "{{ item }}", "loop": list(hosts), "run_once": True},
    ]
    later = [{"raw": "{{ inventory_hostname }}.later"}]
    plays = [{"hosts": "all", "gather_facts": False, "tasks": of_play} for of_play in (tasks, later)]
    with tempfile.TemporaryDirectory(dir="/tmp") as directory:  # tmp_path is too long for a socket
        home = Path(directory)
        (home / "ssh").write_text(SSH)
        (home / "ssh").chmod(0o700)
        (home / "ssh_config").write_text("Host configured\nServerAliveInterval 77\n")
        (home / "ansible.cfg").write_text(f"[ssh_connection]\nssh_executable={home}/ssh\nssh_common_args=-4\n")
        (home / "hosts.json").write_text(json.dumps({"all": {"hosts": hosts}}))
        (home / "play.yml").write_text(json.dumps(plays))
        environment.update(PATH=os.environ["PATH"], HOME=directory, LANG="C.UTF-8")
        environment["ANSIBLE_COLLECTIONS_PATH"] = str(Path(keepalive.__file__).parents[6])
        command = [sys.executable, "-B", "-m", "ansible.cli.playbook", "-i", "hosts.json", "play.yml", *arguments]
        run = subprocess.run(command, cwd=home, env=environment, input="", capture_output=True, text=True, check=False)
        assert run.returncode == 0, run.stdout + run.stderr
        options = {}
        for file in home.glob("*.options"):
            options[file.stem] = dict(line.split(" ", 1) for line in file.read_text().splitlines())
        return options


def added(options, host):
    own, later = options[f"{host}.own"], options[f"{host}.later"]
    return {name for name in {*own, *later} if own.get(name) != later.get(name)}


def test_only_keepalives_and_their_socket_are_added():
    options = effective_options(HOSTS, "--ssh-extra-args=-o ConnectionAttempts=2")
    intervals = {"off": "0", "configured": "77", "patient": "60", "hasty": "5"}
    changes = {"off": set(), "configured": set(), "socket": {"serveraliveinterval"}, "deep": {"serveraliveinterval"}}
    for host in HOSTS:
        own, delegated = options[f"{host}.own"], options[f"{host}.delegated"]
        assert own["serveraliveinterval"] == delegated["serveraliveinterval"] == intervals.get(host, "15"), host
        assert added(options, host) == changes.get(host, {"serveraliveinterval", "controlpath"}), host
        if "controlpath" in added(options, host):
            assert delegated["controlpath"] == own["controlpath"], host
    assert len({options[f"{host}.own"]["controlpath"] for host in HOSTS}) == len(HOSTS)


@pytest.mark.parametrize("role", ["cleanup", "influxdb_rebalance"])
def test_the_roles_outside_the_engine_have_keepalives(role):
    assert added(effective_options({"plain": {}}, role=role), "plain") == {"serveraliveinterval", "controlpath"}


def test_an_interval_in_the_environment_wins():
    options = effective_options({"plain": {}}, ANSIBLE_SSH_EXTRA_ARGS="-o ServerAliveInterval=40")
    assert options["plain.own"]["serveraliveinterval"] == "40"
    assert not added(options, "plain")

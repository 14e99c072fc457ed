# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab is as untidy as the other tests rely on, and plain Ansible works on it."""

from __future__ import annotations

import json
import os
import subprocess

import pytest
from conftest import CORE, installation
from couchdb_fleet import Cluster

from dbfleet_lab.shell import PATIENCE


def ansible(one, pattern, module, arguments=""):
    there = installation(CORE)
    command = [there.tools / "ansible", pattern, "-i", one.inventory, "--become", "-m", module, "-a", arguments]
    environment = {**os.environ, **there.settings}
    return subprocess.run(
        command,
        env=environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=PATIENCE,
        check=False,
    )


def login_output(one):
    done = ansible(one, one.playbook + "[0]", "raw", "echo user=$SUDO_USER")
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.sample
def test_a_default_fleet_is_untidy(fleet):
    three = fleet("--product", "couchdb", "--nodes", "3", "--data", "none", kind=Cluster)
    before, found, after = login_output(three).partition("user=ops-db1")
    assert found and "Authorized use only" in before and "sudo: unable to resolve host db1" in before
    assert "session closed" in after
    three.sh("db1", "! su ops-db1 -c 'sudo -n true'")

    assert ansible(three, "cloudant_db", "copy", json.dumps({"content": "x", "dest": "/run/x"})).returncode == 0
    assert "no vault secrets" in ansible(three, "billing", "debug").stderr
    assert "FAILED" in ansible(three, "localhost", "ping").stdout

    influxdb = [three.sh(node, "systemctl is-enabled influxdb; pgrep -cx influxd; true") for node in ("db1", "db3")]
    assert influxdb == ["enabled\n1", "disabled\n0"]
    three.sh("db2", "! command -v influxd")


def test_haproxy_is_installed_beside_influxdb(fleet):
    fleet("--data", "none").sh("influx1", "command -v haproxy")


def test_a_tidy_fleet(fleet):
    one = fleet("--tidy", "--data", "none")
    assert login_output(one).splitlines()[1] == "user="
    assert ansible(one, "all", "ping").returncode == 0
    one.sh("influx1", "! command -v haproxy")

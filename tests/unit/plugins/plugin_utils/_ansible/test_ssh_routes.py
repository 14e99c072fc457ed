# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Route selection in a real ansible-playbook. A script in place of ssh runs the relay locally and logs its arguments."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from unittest.mock import Mock

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import ssh_routes

SSH = """#!/bin/sh
for word; do case $word in User=*) echo "$word" | tr -d '"' >> "$0.log";; esac; done
exec sh -c "$word"
"""


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if self.path == "/" else 503)
        self.end_headers()


@pytest.mark.slow
def test_each_address_takes_its_route(tmp_path):
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    ssh, port = tmp_path / "ssh", server.server_port
    ssh.write_text(SSH)
    ssh.chmod(0o700)
    hosts = {
        "own": {"ansible_host": "127.0.0.1", "ansible_python_interpreter": sys.executable},
        "peer": {"ansible_host": "127.0.0.2"},
        "twin1": {"ansible_host": "127.0.0.3", "ansible_port": 2201},
        "twin2": {"ansible_host": "127.0.0.3", "ansible_port": 2202},
    }

    def get(host, path="/", **keywords):
        return {"dbfleet.upgrade.http_info": {"url": f"http://{host}:{port}{path}"}, "register": "result", **keywords}

    tasks = [
        get("127.0.0.1"),
        get("127.0.0.2", "/down", failed_when="result.status != 503"),
        get("localhost"),  # no node has this address
        get("127.0.0.1", vars={"influxdb_api_port": port}),  # the user's own tunnel
        get("127.0.0.1"),
        get("127.0.0.2", environment={"LANG": "C"}),  # in a separate process
        get("127.0.0.3", failed_when="'twin1, twin2 share it' not in result.msg"),
    ]
    variables = {"ansible_ssh_executable": str(ssh), "ansible_user": "{{ lookup('vars', 'inventory_hostname') }}"}
    play = {
        "hosts": "own",
        "gather_facts": False,
        "vars": variables,
        "tasks": [{"delegate_to": "localhost", "block": tasks}],
    }
    (tmp_path / "hosts.json").write_text(json.dumps({"all": {"hosts": hosts}}))
    (tmp_path / "play.yml").write_text(json.dumps([play]))
    environment = {"PATH": os.environ["PATH"], "HOME": str(tmp_path), "LANG": "C.UTF-8"}
    environment["ANSIBLE_COLLECTIONS_PATH"] = str(Path(ssh_routes.__file__).parents[6])
    command = [sys.executable, "-B", "-m", "ansible.cli.playbook", "-i", "hosts.json", "play.yml"]
    run = subprocess.run(command, cwd=tmp_path, env=environment, input="", capture_output=True, text=True, check=False)
    server.shutdown()
    server.server_close()
    assert run.returncode == 0, run.stdout + run.stderr
    assert (tmp_path / "ssh.log").read_text().split() == ["User=own", "User=peer", "User=own", "User=peer"]


OWN = {"ansible_host": "192.0.2.1"}
LOCAL = {"ansible_host": "127.0.0.1"}
GATEWAY = {"ansible_host": "192.0.2.1", "ansible_port": 2201}
CONTAINER = {**OWN, "fleet_runtime": {"address": "172.17.0.2"}}


def routes(monkeypatch, tmp_path, inventory):
    """Return the routes of a task for the host "own". Nothing is resolved or connected."""
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(ssh_routes, "is_loopback", lambda host: host.startswith("127."))
    monkeypatch.setattr(ssh_routes.Node, "relay_command", lambda _node: [])
    action = Mock()
    action._task.args = {}
    action._task.get_play().connection = "ssh"
    monkeypatch.setattr(ssh_routes, "templar_for", lambda _action, _variables: Mock(template=lambda value: value))
    manager = action._task.get_variable_manager()
    manager._inventory.get_host = lambda name: name
    manager.get_vars = lambda play, host, task: inventory[host]
    groups = {"all": list(inventory), "db": ["own", "peer"]}
    variables = {**inventory["own"], "inventory_hostname": "own", "groups": groups, "group_names": ["db"]}
    return ssh_routes.Routes(action, variables)


@pytest.mark.parametrize(
    ("inventory", "address", "is_required", "relay"),
    [
        ({"own": OWN}, "192.0.2.1", False, ("own", True, "")),
        ({"own": OWN}, "192.0.2.9", False, ("own", False, "")),
        ({"own": OWN}, "127.0.0.1", False, None),
        ({"own": OWN, "peer": LOCAL}, "127.0.0.1", True, ("peer", True, "")),
        ({"own": {**LOCAL, "ansible_connection": "local"}}, "127.0.0.1", False, None),
        ({"own": {**LOCAL, "influxdb_api_port": 18086}}, "127.0.0.1", False, ("own", True, "")),
        ({"own": GATEWAY}, "192.0.2.1", False, ("own", True, "")),
        ({"own": GATEWAY, "peer": OWN}, "192.0.2.1", True, ("own", True, "")),
        ({"own": GATEWAY, "unreadable": None, "peer": OWN}, "192.0.2.1", True, ("own", True, "")),
        ({"own": GATEWAY, "other": {"ansible_port": "ssh"}}, "192.0.2.1", False, ("own", True, "")),
        ({"own": OWN, "alias": LOCAL, "peer": LOCAL, "later": LOCAL}, "127.0.0.1", True, ("peer", True, "")),
        ({"own": OWN, "127.0.0.1": {}}, "127.0.0.1", False, None),
        ({"own": CONTAINER}, "192.0.2.1", True, ("own", False, "172.17.0.2")),
        ({"own": {**CONTAINER, "influxdb_api_port": 18086}}, "192.0.2.1", False, ("own", True, "")),
    ],
)
def test_a_relay_is_required_where_the_address_leads_elsewhere(
    monkeypatch, tmp_path, inventory, address, is_required, relay
):
    task_routes = routes(monkeypatch, tmp_path, inventory)
    assert task_routes.requires_relay(address) is is_required
    chosen = task_routes.relay(address)
    assert (chosen and (chosen["node"], chosen["is_own"], chosen["address"])) == relay

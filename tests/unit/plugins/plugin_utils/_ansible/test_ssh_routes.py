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

from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import routing, session
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import ssh_routes
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._http import test_routing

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
        call = {"name": "http_info", "options": {"url": f"http://{host}:{port}{path}"}}
        return {"operation": call, "register": "result", **keywords}

    def get_in_background(**keywords):
        """Only a module can be an async task."""
        options = {"url": f"http://127.0.0.2:{port}/"}
        return {"dbfleet.upgrade.haproxy_info": options, "register": "result", "async": 60, **keywords}

    tasks = [
        get("127.0.0.1"),
        get("127.0.0.2", "/down", failed_when="result.status != 503"),
        get("localhost"),  # no node has this address
        get("127.0.0.1", vars={"influxdb_api_port": port}),  # the user's own tunnel
        get("127.0.0.1"),
        get("127.0.0.2", environment={"LANG": "C"}),  # in a separate process
        get("127.0.0.1", become=True, become_exe="false"),
        get_in_background(poll=1, failed_when=False),
        get_in_background(become=True, ignore_errors=True),
        {"ansible.builtin.assert": {"that": ["result is failed", "'set become: false' in result.msg"]}},
        {"dbfleet.upgrade.influxdb_shard_space_info": {"host": "127.0.0.1", "port": port}, "failed_when": False},
        get("127.0.0.3", failed_when="'twin1, twin2 share it' not in result.msg"),
    ]
    variables = {"ansible_ssh_executable": str(ssh), "ansible_user": "{{ lookup('vars', 'inventory_hostname') }}"}
    variables["ansible_async_dir"] = str(tmp_path / "jobs")  # async_status does not expand ~ by HOME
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
    environment["ANSIBLE_ACTION_PLUGINS"] = str(Path(ssh_routes.__file__).parents[3] / "tests/tools/action_plugins")
    command = [sys.executable, "-B", "-m", "ansible.cli.playbook", "-i", "hosts.json", "play.yml"]
    run = subprocess.run(command, cwd=tmp_path, env=environment, input="", capture_output=True, text=True, check=False)
    server.shutdown()
    server.server_close()
    assert run.returncode == 0, run.stdout + run.stderr
    sessions = (tmp_path / "ssh.log").read_text().split()
    assert sessions[:6] == ["User=own", "User=peer"] * 3
    assert set(sessions[6:]) == {"User=own"}  # the shard spaces can take several requests


OWN = {"ansible_host": "192.0.2.1"}
LOCAL = {"ansible_host": "127.0.0.1"}
GATEWAY = {"ansible_host": "192.0.2.1", "ansible_port": 2201}
CONTAINER = {**OWN, "fleet_runtime": {"address": "172.17.0.2"}}


def routes(monkeypatch, tmp_path, inventory, module="influxdb_info", hosts=()):
    """Return the routes of a task for the host "own". Nothing is resolved or connected."""
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(ssh_routes, "is_loopback", lambda host: host.startswith("127."))
    monkeypatch.setattr(ssh_routes.Node, "relay_command", lambda _node: [])
    action = Mock()
    action._task.action = f"dbfleet.upgrade.{module}"
    action._task.args = {"nodes": [{"host": host} for host in hosts]}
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


PEER = {"ansible_host": "192.0.2.2"}
MEMBER = {"fleet_cluster": "one"}
NAMED = {"own": {**OWN, "influxdb_api_host": "192.0.2.1"}}
CLUSTER = {"own": OWN | MEMBER, "stranger": {}, "far": MEMBER, "peer": PEER | MEMBER, "farther": MEMBER}
BALANCER = {"cloudant_lb_stats_url": "http://192.0.2.2:8404/stats"}


@pytest.mark.parametrize(
    ("inventory", "module", "address", "expected"),
    [
        ({"own": OWN, "peer": PEER}, "influxdb_info", "192.0.2.1", ["own itself"]),
        ({"own": OWN}, "influxdb_info", "own", ["own itself"]),
        ({"own": OWN, "peer": PEER}, "couchdb_info", "192.0.2.2", ["peer itself", "own"]),
        (CLUSTER, "couchdb_info", "192.0.2.1", ["own itself", "peer", "far"]),
        ({"own": OWN | MEMBER, "alias": OWN | MEMBER}, "couchdb_info", "192.0.2.1", ["own itself"]),
        ({"own": OWN | BALANCER, "peer": PEER | BALANCER}, "haproxy_info", "192.0.2.2", ["peer itself", "own"]),
        ({"own": {"ansible_connection": "local"}, "peer": PEER}, "influxdb_info", "192.0.2.2", ["peer itself"]),
        ({"own": PEER, "peer": CONTAINER}, "couchdb_info", "192.0.2.1", ["peer 172.17.0.2", "own"]),
        ({"own": PEER, "peer": CONTAINER}, "haproxy_info", "192.0.2.1", ["peer itself", "own"]),
        # The operator has named the route, but only for one product.
        (NAMED, "influxdb_info", "192.0.2.1", []),
        (NAMED, "couchdb_info", "192.0.2.1", ["own itself"]),
        ({"own": {**OWN, "influxdb_api_port": 18086}}, "influxdb_info", "192.0.2.1", []),
        ({"own": {**OWN, "cloudant_db_port": 15984}}, "couchdb_info", "192.0.2.1", ["own itself"]),
        ({"own": OWN, "peer": {**PEER, "cloudant_new_host": "192.0.2.2"}}, "couchdb_compare", "192.0.2.2", []),
        ({"own": {**OWN, "ansible_connection": "podman"}}, "influxdb_info", "192.0.2.1", []),
        ({"own": OWN}, "haproxy_info", "192.0.2.9", []),
        ({"own": OWN}, "influxdb_info", "127.0.0.1", []),
    ],
)
def test_plain_text_goes_through_ssh_unless_the_route_is_named(
    monkeypatch, tmp_path, inventory, module, address, expected
):
    task_routes = routes(monkeypatch, tmp_path, inventory, module, [address])
    assert private_relays(task_routes, address) == expected
    assert private_relays(routing.SavedRoutes(task_routes.save()), address) == expected


@pytest.mark.parametrize(("queried", "expected"), [("192.0.2.2", ["peer", "own"]), ("192.0.2.9", [])])
def test_a_reported_address_takes_the_route_of_the_server_that_reported_it(monkeypatch, tmp_path, queried, expected):
    task_routes = routes(monkeypatch, tmp_path, {"own": OWN, "peer": PEER}, "influxdb_cluster_info", [queried])
    assert private_relays(task_routes, "data1.internal") == expected
    assert private_relays(routing.SavedRoutes(task_routes.save()), "data1.internal") == expected


def private_relays(task_routes, address):
    """Return each relay's node, followed by what it connects to in place of the address."""
    described = []
    for relay in task_routes.private_relays(address):
        destination = "itself" if relay["is_own"] else relay["address"]
        described.append(f"{relay['node']} {destination}".strip())
    return described


def test_the_clients_of_a_task_share_a_relay_which_ends_with_the_task(tmp_path):
    task_routes = test_routing.Routes(str(tmp_path))
    task_routes.private = [dict(task_routes.relay(""), is_own=False)]
    requests = []

    def serve_one_connection(server):
        with server.accept()[0] as connected:
            for request in iter(lambda: connected.recv(65536), b""):
                requests.append(request)
                connected.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")

    with test_routing.listen("127.0.0.1", 0) as server:
        port = server.getsockname()[1]
        thread = threading.Thread(target=serve_one_connection, args=(server,))
        thread.start()
        with routing.using(task_routes):
            for login in (("admin", "pw"), None):
                with session.new_session() as http:
                    http.get(f"http://127.0.0.1:{port}/", auth=login, timeout=20)
        thread.join(60)
    assert not thread.is_alive()
    assert [b"Authorization" in request for request in requests] == [True, False]

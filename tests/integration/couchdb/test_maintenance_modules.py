# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The EXAMPLES and the warnings of the maintenance modules, on a real cluster. HAProxy and CAST are stubs."""

from __future__ import annotations

import json
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from printed_examples import PrintedExamples

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.client import Client
from ansible_collections.dbfleet.upgrade.plugins.modules import couchdb_maintenance
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.in_process import execute
from dbfleet_lab.loopback.processes import HOST, ask

CAST = """#!{python}
import sys, requests
url = "http://{host}:{node.port}/_node/_local/_config/couchdb/maintenance_mode"
login = ({node.user!r}, {node.password!r})
for option in sys.argv[3:]:
    requests.put(url, auth=login, json=option.lstrip("-"))
print("The node is", "IN" if requests.get(url, auth=login).json() == "true" else "OUT of", "maintenance mode.")
"""


def status(node):
    return json.loads(ask(node.port, "GET", "/_up", None)[1])["status"]


@pytest.fixture
def balancer(nodes):
    """The address of a statistics page that follows the first node's /_up."""

    class Page(BaseHTTPRequestHandler):
        def do_GET(self):
            state = "UP,L7OK,200" if status(nodes[0]) == "ok" else "NOLB,L7OKC,404"
            self.send_response(200)
            self.end_headers()
            self.wfile.write(b"# pxname,svname,type,weight,status,check_status,check_code\n")
            self.wfile.write(f"couchdbs,couchdb1,2,1,{state}\ncouchdbs,BACKEND,1,1,UP,,\n".encode())

    with HTTPServer((HOST, 0), Page) as server:
        threading.Thread(target=server.serve_forever).start()
        yield f"{HOST}:{server.server_port}"
        server.shutdown()


def leave_and_return(module, nodes, directory, replaced):
    """Run the first three examples, with a write that the node misses. Return the examples."""
    node = nodes[0]
    replaced = {**replaced, "couchdb@couchdb1.example.com": node.name}
    replaced["couchdb2.example.com:5984"] = f"{HOST}:{nodes[1].port}"
    for number, member in enumerate(nodes, 1):
        replaced[f"couchdb{number}.example.com, port: 5984"] = f"{HOST}, port: {member.port}"
    replaced["couchdb1.example.com"] = HOST
    passwords = {"COUCHDB_PASSWORD": node.password, "HAPROXY_PASSWORD": "example-secret"}
    examples = PrintedExamples(module, directory, replaced, {module: {"port": node.port}}, environment=passwords)

    node.put("/orders")
    examples.converge(0, state=lambda: status(node))
    assert "WARNING]: With" not in examples.output
    nodes[1].put("/orders/missed", {})
    examples.converge(1, 2, state=lambda: status(node))
    assert status(node) == "ok"
    return examples


def test_the_examples_of_couchdb_maintenance(nodes, tmp_path):
    assert not leave_and_return("couchdb_maintenance", nodes, tmp_path, {}).not_run


def test_the_examples_of_cloudant_maintenance(nodes, balancer, tmp_path):
    cast = tmp_path / "cast"
    cast.write_text(CAST.format(python=sys.executable, host=HOST, node=nodes[0]))
    cast.chmod(0o700)
    replaced = {
        "haproxy.example.com": balancer,
        "/opt/cloudant/bin/cast": cast,
        "couchdb2.example.com\n    port: 5984": f"{HOST}\n    port: {nodes[1].port}",
    }
    examples = leave_and_return("cloudant_maintenance", nodes, tmp_path, replaced)
    examples.converge(3, state=lambda: status(nodes[0]))
    assert not examples.not_run


def ensure(node, state, check_mode=False, **options):
    server = {"host": HOST, "port": node.port, "username": node.user, "password": node.password}
    return execute(couchdb_maintenance, {"state": state, **server, **options}, check_mode)


def test_of_all_members_at_once_one_keeps_serving(nodes):
    with ThreadPoolExecutor() as pool:
        results = list(pool.map(lambda node: ensure(node, "enabled"), nodes))
    refused = [node for node, result in zip(nodes, results, strict=True) if result.get("reason") == "outage"]
    assert refused
    assert [node for node in nodes if status(node) == "ok"] == refused


def test_the_last_member_leaves_only_by_force(nodes):
    *others, last = nodes
    for node in others:
        assert ensure(node, "enabled")["changed"]
    assert (ensure(last, "enabled")["reason"], status(last)) == ("outage", "ok")
    assert [ensure(last, "enabled", force=True)["changed"] for _call in range(2)] == [True, False]


def test_the_only_replica_is_refused_in_check_mode(nodes):
    assert not ensure(nodes[0], "enabled", check_mode=True)["warnings"]
    nodes[0].put("/sole?n=1&q=3")
    assert "shard ranges of sole." in ensure(nodes[0], "enabled", check_mode=True)["msg"]


@pytest.fixture
def frozen(nodes):
    nodes[2].process.send_signal(signal.SIGSTOP)
    yield nodes[2]
    nodes[2].process.send_signal(signal.SIGCONT)


@pytest.mark.parametrize("check_mode", [False, True])
def test_a_frozen_member_is_named_and_the_healthy_one_keeps_serving(nodes, frozen, check_mode):
    result = ensure(nodes[0], "enabled", check_mode, timeout=3)
    assert (result.get("reason"), status(nodes[0])) == ("node-down", "ok")
    assert result["msg"].startswith(f"No response from {frozen.name}.")
    assert not result.get("changed")


def test_a_node_returns_to_service_once_its_logins_no_longer_stall(nodes, frozen, monkeypatch):
    nodes[0].put("/_node/_local/_config/couchdb/maintenance_mode", "true")
    responds = Client.responds

    def resume_afterwards(client):
        is_up = responds(client)
        frozen.process.send_signal(signal.SIGCONT)
        return is_up

    monkeypatch.setattr(Client, "responds", resume_afterwards)
    assert ensure(nodes[0], "disabled", timeout=3).get("msg") is None
    assert status(nodes[0]) == "ok"

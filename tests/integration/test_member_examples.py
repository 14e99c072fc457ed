# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The EXAMPLES of influxdb_cluster_member, on a real InfluxDB Cluster if there is one, and otherwise on the simulator."""

from __future__ import annotations

import json
import os
from contextlib import ExitStack
from pathlib import Path

import pytest
from printed_examples import PrintedExamples

from ansible_collections.dbfleet.upgrade.tests.unit.lab.influxdb_enterprise import meta_nodes as enterprise
from dbfleet_lab.loopback import processes
from dbfleet_lab.loopback.influxdb_cluster import VARIABLE, LoopbackCluster, address


def real_cluster(directory, stack):
    """Return the leader's port, the address of a lost meta node, and those of two empty data nodes."""
    cluster = LoopbackCluster(Path(os.environ[VARIABLE]), directory, stack)
    for port in (cluster.start_meta(), cluster.start_meta()):
        cluster.ctl("add-meta", f"{cluster.host}:{port}")
    cluster.metas[port].close()
    return cluster.port, f"{cluster.host}:{port}", [address(cluster.start_node()) for _number in range(2)]


def simulated_cluster(directory, stack, http_port):
    """Return the same as real_cluster(). An empty real server provides the data nodes' HTTP API."""
    nodes = [enterprise.Node(directory / f"meta{number}") for number in range(3)]
    for node in nodes:
        stack.callback(node.stop)
        enterprise.posted(nodes[0], "/join", node.meta.http)
    enterprise.poll(nodes)
    nodes[-1].stop()
    data_nodes = [simulated_data_node(stack, port, http_port, nodes[0]) for port in processes.ports(2)]
    return nodes[0].server.server_port, nodes[-1].meta.http, data_nodes


def simulated_data_node(stack, port, http_port, leader):
    host = processes.HOST
    status = {"tcpAddr": f"{host}:{port}", "httpAddr": f"{host}:{http_port}", "nodeStatus": "disjoined"}

    def handle(request):
        if request.page == "/join":
            status.update(nodeStatus="joined", metaAddrs=[leader.meta.http])
        return enterprise.Response.of(status if request.page in ("/join", "/status") else [])

    server = enterprise.serve((host, port), handle, enterprise.VERSION)
    stack.callback(server.server_close)
    stack.callback(server.shutdown)
    return status["tcpAddr"]


@pytest.fixture
def cluster(request, tmp_path):
    with ExitStack() as stack:
        if os.environ.get(VARIABLE):
            yield real_cluster(tmp_path, stack)
        else:
            yield simulated_cluster(tmp_path, stack, request.getfixturevalue("server").port)


def test_the_examples_run_on_a_host_without_libraries(cluster, tmp_path):
    port, lost, data_nodes = cluster
    libraries = tmp_path / "libraries"
    libraries.mkdir()
    for name in ("requests", "influxdb"):
        (libraries / f"{name}.py").write_text("raise ImportError")
    examples = PrintedExamples(
        "influxdb_cluster_member",
        tmp_path,
        replaced={
            "meta1.example.com": processes.HOST,
            "meta2.example.com:8091": lost,
            "data3.example.com:8088": data_nodes[0],
            "data4.example.com:8088": data_nodes[1].replace(processes.HOST, "localhost"),
        },
        defaults={"influxdb_cluster_member": {"port": port}},
        environment={"INFLUXDB_PASSWORD": "example-secret", "PYTHONPATH": str(libraries)},
    )

    def members():
        listing = json.loads(processes.ask(port, "GET", "/show-cluster", None)[1])
        return [node["tcpAddr"] for node in listing["data"] or ()], len(listing["meta"])

    examples.converge(0, 1, state=members)
    assert members() == (data_nodes, 3)
    if os.environ.get(VARIABLE):
        examples.converge(2, state=members)
    else:  # the simulator cannot remove a meta node
        assert examples.run(2, check=True)[0]["changed"]
    assert not examples.not_run

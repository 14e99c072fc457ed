# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Members of a real InfluxDB Cluster under other addresses, and modules on a host without Python libraries."""

from __future__ import annotations

import signal
import socket

import cluster_modules
import pytest
from cluster_modules import call, create, diverge, values, write
from examples import run_examples

from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import session
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api import client
from dbfleet_lab.loopback.influxdb_cluster import address
from dbfleet_lab.shell import wait_until

pytestmark = cluster_modules.needs_cluster
cluster = cluster_modules.cluster


@pytest.fixture(params=["http", "influxd-ctl"])
def method(request, cluster):
    return {"method": request.param, "program": str(cluster.binaries / "influxd-ctl")}


def test_a_named_data_node_is_added_filled_and_removed_by_its_ip_address(cluster, method):
    cluster.add_nodes(1)
    create(cluster, 1)
    write(cluster, range(10))
    node = cluster.start_node()
    name = f"localhost:{node.rpc_port}"
    node.config[""]["bind-address"] = name
    node.restart()

    def twice(module, **options):
        results = [call(cluster, module, address=address(node), **method, **options) for _run in range(2)]
        assert [(result["changed"], result.get("msg")) for result in results] == [(True, None), (False, None)]
        return results[0]

    predicted = call(cluster, "member", True, address=address(node))
    added = twice("member")
    assert (added["member"]["address"], added["diff"], added["warnings"]) == (name, predicted["diff"], [])
    twice("shard", shard=1)
    twice("member", state="absent")


def test_a_meta_node_is_added_by_another_name_and_removes_itself(cluster, method):
    for port in (cluster.start_meta(), cluster.start_meta()):
        results = [call(cluster, "member", kind="meta", address=f"localhost:{port}", **method) for _run in range(2)]
        assert [(result["changed"], result.get("msg")) for result in results] == [(True, None), (False, None)]
    own = f"{cluster.host}:{port}"
    removed = call(cluster, "member", kind="meta", address=own, state="absent", meta_nodes=[own], **method)
    assert (removed["changed"], removed.get("msg")) == (True, None)


def test_a_request_that_times_out_is_a_change(cluster, method):
    node = cluster.start_node()
    endpoint = {"address": address(node), "host": node.host, "port": node.port}
    options = {"address": address(node), "data_nodes": [endpoint], **method}
    node.process.send_signal(signal.SIGSTOP)
    try:
        result = call(cluster, "member", force=True, timeout=1, **options)
    finally:
        node.process.send_signal(signal.SIGCONT)
    assert result["failed"]
    assert result["changed"]
    wait_until("the request takes effect", lambda: cluster.get("/show-cluster")["data"])
    assert not call(cluster, "member", **options)["changed"]


def test_replicas_are_compared_without_libraries(cluster, monkeypatch):
    good, bad = diverge(cluster)
    monkeypatch.setattr(session, "IMPORT_ERROR", "missing")
    monkeypatch.setattr(client, "IMPORT_ERROR", "missing")
    assert call(cluster, "info")["problems"] == []
    assert call(cluster, "member", address=address(good), state="absent")["reason"] == "replica-differs"
    assert call(cluster, "member", address=address(bad), state="absent").get("msg") is None
    assert values(good) == list(range(200))


@pytest.mark.parametrize("auth", [False, True])
def test_a_node_without_the_clusters_authentication_needs_force(cluster, auth):
    [member] = cluster.add_nodes(1)
    joining = cluster.start_node()
    for node, is_enabled in ((member, True), (joining, auth)):
        node.config["http"] = {"auth-enabled": is_enabled}
        node.restart()
    result = call(cluster, "member", True, address=address(joining))
    assert result.get("reason") == (None if auth else "auth-differs")
    warnings = call(cluster, "member", True, address=address(joining), force=True)["warnings"]
    assert ["without a login" in warning for warning in warnings] == ([] if auth else [True])


def test_an_open_node_is_refused_if_no_member_responds(cluster):
    [member] = cluster.add_nodes(1)
    joining = cluster.start_node()
    member.stop()
    assert "without a login. Cannot check" in call(cluster, "member", True, address=address(joining))["msg"]


def test_any_http_port_is_refused_as_an_address(cluster):
    node = cluster.start_node()
    mistaken = f"{node.host}:{node.port}"
    with socket.socket() as closed_port:  # in place of 8086, which this machine may use
        closed_port.bind((node.host, 0))
        endpoint = {"address": mistaken, "host": node.host, "port": closed_port.getsockname()[1]}
        for options in ({"check_mode": True}, {}, {"force": True}):
            result = call(cluster, "member", address=mistaken, data_nodes=[endpoint], **options)
            assert result.get("reason") == "address"


def test_the_example_playbook_adds_a_node_once(cluster, tmp_path):
    node = cluster.start_node()
    ports = {"meta_port": cluster.port, "rpc_port": node.rpc_port, "http_port": node.port}
    assert run_examples(tmp_path, "add_data", "add_data", meta_host=cluster.host, data_host="localhost", **ports) == 1

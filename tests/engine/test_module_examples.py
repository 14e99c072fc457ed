# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The InfluxDB examples of docs/modules.md. InfluxDB 0.7, 0.8, 0.11 and the cluster members are the lab's simulators."""

from __future__ import annotations

from examples import run_examples

from ansible_collections.dbfleet.upgrade.tests.unit.lab_influxdb_enterprise import test_recorded_answers as enterprise
from ansible_collections.dbfleet.upgrade.tests.unit.lab_influxdb_legacy.conftest import Servers
from dbfleet_lab import influx_packages
from dbfleet_lab.cache import Cache
from dbfleet_lab.influxd import Influxd


def test_metastore_backup_and_restore(binary, tmp_path):
    cache = Cache.of_user()
    with cache.lock("build"):
        old_binary = influx_packages.RELEASES["0.11.1"].build(cache) / "influxd"
    server = Influxd(tmp_path / "server", old_binary)
    server.config = {"meta": {"bind-address": f"{server.host}:{server.rpc_port}"}}
    paths = {"base_dir": server.directory, "backup_dir": tmp_path / "backup"}
    with server:
        server.query("CREATE DATABASE db")
        server.write("db", "cpu value=7 1")
        run_examples(
            tmp_path, "metastore_backup", **paths, influxd=old_binary, http_port=server.port, rpc_port=server.rpc_port
        )
    owner = {"service_user": tmp_path.owner(), "service_group": tmp_path.group()}
    assert run_examples(tmp_path, "metastore_restore", **paths, **owner, influxd=binary) == 1
    with Influxd(server.directory, binary) as upgraded:
        assert upgraded.query("SELECT value FROM cpu", "db")[0]["values"] == [[1, 7]]


def test_shard_spaces_and_migrate_data(request, tmp_path):
    servers = Servers(tmp_path)
    request.addfinalizer(servers.end)
    server = servers.new().start("0.7.3")
    server.post("/db", {"name": "metrics"})
    server.write("metrics", "cpu", ["time", "value"], [[1400112000, 7]], time_precision="s")
    server.stop()
    server.start("0.8.3")
    variables = {"http_port": server.api, "data_dir": server.folder, "log_file": server.folder / "influxdb.log"}
    run_examples(tmp_path, "shard_spaces", "migrate_data", **variables, admin_password="root", databases=["metrics"])
    assert [space["name"] for space in server.get("/cluster/shard_spaces").json] == ["long_term", "short_term"]
    assert [point[-1] for point in server.points("metrics", "select value from cpu")] == [7]


data_node = enterprise.data_node


def test_add_data(request, server, data_node, tmp_path):
    """The empty real server provides the data node's HTTP API."""
    node = enterprise.Node(tmp_path / "meta")
    request.addfinalizer(node.stop)
    enterprise.posted(node, "/join", node.meta.http)
    enterprise.poll([node])
    ports = {"meta_port": node.server.server_port, "rpc_port": data_node.split(":")[1], "http_port": server.port}
    assert run_examples(tmp_path, "add_data", "add_data", meta_host=server.host, data_host=server.host, **ports) == 1
    assert [member["tcpAddr"] for member in node.meta.state["data"]] == [data_node]

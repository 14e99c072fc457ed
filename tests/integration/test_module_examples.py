# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The InfluxDB examples of docs/modules.md. InfluxDB 0.7, 0.8, 0.11 and the cluster members are the lab's simulators."""

from __future__ import annotations

import pytest
import yaml
from examples import EXAMPLES, run_examples, run_playbooks

from ansible_collections.dbfleet.upgrade.tests.unit.lab.influxdb_enterprise import meta_nodes as enterprise
from ansible_collections.dbfleet.upgrade.tests.unit.lab.influxdb_legacy.conftest import Servers
from dbfleet_lab.cache import Cache
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.packaging import influx_packages

pytestmark = pytest.mark.basic


def tasks_of(example, directory, **arguments):
    """Return a playbook of an example's tasks that use the collection, with further arguments by module name."""
    [play] = yaml.safe_load((EXAMPLES / f"{example}.yml").read_text())
    play["tasks"] = [
        {**task, name: {**(task[name] or {}), **arguments[name.rpartition(".")[2]]}}
        for task in play["tasks"]
        for name in task
        if name.rpartition(".")[2] in arguments and task.get("register") != "new_config"
    ]
    text = yaml.safe_dump([play]).replace("/var/backups/influxdb-metastore", str(directory / "backup"))
    path = directory / f"{'-'.join(arguments)}.yml"
    path.write_text(text.replace("/var/lib/influxdb", str(directory / "server")))
    return path


def test_metastore_backup_and_restore(binary, tmp_path):
    cache = Cache.of_user()
    with cache.lock("build"):
        old_binary = influx_packages.RELEASES["0.11.1"].build(cache) / "influxd"
    server = Influxd(tmp_path / "server", old_binary)
    rpc, dest = f"{server.host}:{server.rpc_port}", str(tmp_path / "backup")
    server.config = {"meta": {"bind-address": rpc}}
    directories = {name: str(getattr(server, name)) for name in ("meta_dir", "data_dir", "wal_dir")}
    options = {"dest": dest, "host": rpc, "program": str(old_binary), **directories}
    backup = tasks_of("metastore_upgrade", tmp_path, stat={}, influxdb_metastore_backup=options)
    options = {"backup": dest, "meta_dir": directories["meta_dir"], "program": str(binary)}
    restore = tasks_of("metastore_upgrade", tmp_path, stat={}, influxdb_metastore_restore=options)
    with server:
        server.query("CREATE DATABASE db")
        server.write("db", "cpu value=7 1")
        assert [run_playbooks(tmp_path, backup, restore, "--check"), run_playbooks(tmp_path, backup)] == [2, 1]
    assert run_playbooks(tmp_path, restore) == 1
    with Influxd(server.directory, binary) as upgraded:
        assert upgraded.query("SELECT value FROM cpu", "db")[0]["values"] == [[1, 7]]
        assert run_playbooks(tmp_path, backup, restore) == 0


def test_shard_spaces_and_migrate_data(request, tmp_path):
    servers = Servers(tmp_path)
    request.addfinalizer(servers.end)
    server = servers.new().start("0.7.3")
    server.post("/db", {"name": "metrics"})
    server.write("metrics", "cpu", ["time", "value"], [[1400112000, 7]], time_precision="s")
    api = {"port": server.api}
    node = {**api, "data_dir": str(server.folder), "log_file": str(server.folder / "influxdb.log")}
    playbook = tasks_of(
        "legacy_upgrade", tmp_path, influxdb_legacy_info=node, influxdb_shard_space=api, influxdb_migrate_data=node
    )
    assert run_playbooks(tmp_path, playbook, "--check", admin_password="root") == 2
    server.stop()
    server.start("0.8.3")
    assert [run_playbooks(tmp_path, playbook, admin_password="root") for _run in range(2)] == [2, 0]
    assert [space["name"] for space in server.get("/cluster/shard_spaces").json] == ["long_term", "short_term"]
    assert [point[-1] for point in server.points("metrics", "select value from cpu")] == [7]


data_node = enterprise.data_node


def test_add_data(request, server, data_node, tmp_path):
    """The empty real server provides the data node's HTTP API."""
    node = enterprise.Node(tmp_path / "meta")
    request.addfinalizer(node.stop)
    enterprise.posted(node, "/join", node.meta.http)
    enterprise.poll([node])
    server.query("CREATE DATABASE db")
    ports = {"meta_port": node.server.server_port, "rpc_port": data_node.split(":")[1], "http_port": server.port}
    assert run_examples(tmp_path, "add_data", "add_data", meta_host=server.host, data_host=server.host, **ports) == 1
    assert [member["tcpAddr"] for member in node.meta.state["data"]] == [data_node]

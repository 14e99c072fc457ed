# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Nodes of a real InfluxDB Cluster that lose their membership. Skipped unless DBFLEET_INFLUXDB_CLUSTER names its binaries."""

from __future__ import annotations

import shutil

import cluster_modules
import pytest
from cluster_modules import call, create, write

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer import restore_target
from dbfleet_lab.loopback.influxdb_cluster import address
from dbfleet_lab.shell import wait_until

pytestmark = cluster_modules.needs_cluster
cluster = cluster_modules.cluster


@pytest.mark.parametrize("has_logins", [False, True])
def test_a_data_node_without_its_client_file_is_detached_until_it_gets_a_copy(cluster, has_logins):
    intact, detached = cluster.add_nodes(2)
    create(cluster, 2)
    write(cluster, range(40))
    login = {}
    if has_logins:
        intact.query("CREATE USER admin WITH PASSWORD 'secret' WITH ALL PRIVILEGES")
        detached.config["http"] = {"auth-enabled": True}
        login = {"username": "admin", "password": "secret"}

    def problems(**options):
        data_nodes = [{"address": address(node), "host": node.host} for node in cluster.nodes]
        found = call(cluster, "info", **{"data_nodes": data_nodes, "patience": 0, **login, **options})
        return [(problem["id"], problem["members"]) for problem in found["problems"]]

    assert problems() == []
    (detached.directory / "meta/client.json").unlink()
    detached.restart()
    assert all(member["version"] for member in cluster.get("/show-cluster")["data"]), (
        "the old announcement still counts"
    )
    assert problems() == [("member-detached", [address(detached)])]
    assert "client.json" in call(cluster, "rebalance", **login)["msg"]
    assert "client.json" in call(cluster, "member", kind="data", address=address(detached), **login)["msg"]

    shutil.copy(intact.directory / "meta/client.json", detached.directory / "meta")
    detached.restart()
    wait_until("the node is a member", lambda: not problems())
    if has_logins:
        assert problems(username=None, password=None) == []


def test_a_data_node_shows_whether_it_runs_anti_entropy(cluster):
    [node] = cluster.add_nodes(1)
    params = {"username": None, "password": None, "validate_certs": True, "ca_path": None}
    members = [member for member in call(cluster, "info")["members"] if member["kind"] == "data"]
    nodes = {member["address"]: restore_target.DataNode(params, member) for member in members}
    assert restore_target.require_no_anti_entropy(nodes, []) == []
    node.config["anti-entropy"] = {"enabled": True}
    node.restart()
    with pytest.raises(FleetError, match="Anti-entropy is enabled"):
        restore_target.require_no_anti_entropy(nodes, [])

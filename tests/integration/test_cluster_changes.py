# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Membership and shard changes on a real InfluxDB Cluster. Skipped unless DBFLEET_INFLUXDB_CLUSTER names its binaries."""

from __future__ import annotations

import shutil
import threading
import time
from contextlib import suppress

import cluster_modules
import pytest
from cluster_modules import PAST, call, create, diverge, needs_cluster, replace_data, values, write

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster import placement
from ansible_collections.dbfleet.upgrade.plugins.modules import influxdb_hinted_handoff_info
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.in_process import execute
from dbfleet_lab.loopback.influxdb_cluster import address
from dbfleet_lab.shell import LabError, wait_until

pytestmark = needs_cluster
cluster = cluster_modules.cluster


@pytest.mark.parametrize("auth", [False, True])
def test_only_an_empty_node_is_added(cluster, auth):
    [first] = cluster.add_nodes(1)
    create(cluster, 1)
    write(cluster, range(100))
    node = cluster.start_node()
    node.config["http"] = {"auth-enabled": auth}
    replace_data(node, first.data_dir)
    endpoint = {"address": address(node), "host": node.host, "port": node.port}
    arguments = {"kind": "data", "address": address(node), "data_nodes": [endpoint]}
    assert call(cluster, "member", **arguments).get("reason") == "node-not-empty"
    assert len(cluster.get("/show-cluster")["data"]) == 1
    replace_data(node)
    assert call(cluster, "member", **arguments)["changed"]


@pytest.mark.parametrize(("name", "arguments"), [("member", {"kind": "data"}), ("shard", {"shard": 1})])
def test_the_only_complete_replica_is_not_removed(cluster, name, arguments):
    good, bad = diverge(cluster)
    assert call(cluster, name, address=address(good), state="absent", **arguments).get("reason") == "replica-differs"
    replace_data(bad)
    assert call(cluster, name, address=address(good), state="absent", **arguments).get("reason") == "last-copy"
    assert call(cluster, "shard", shard=1, address=address(bad))["changed"]
    assert call(cluster, name, address=address(good), state="absent", **arguments)["changed"]
    assert values(bad) == list(range(200))


@pytest.mark.parametrize(("name", "arguments"), [("member", {"kind": "data"}), ("shard", {"shard": 1})])
@pytest.mark.parametrize("pattern", ["db", "db/rp/1/*.tsm"])
def test_a_replica_that_is_served_from_deleted_files_does_not_count(cluster, name, arguments, pattern):
    good, bad = cluster.add_nodes(2)
    create(cluster, 2)
    write(cluster, range(100))
    assert not call(cluster, name, True, address=address(good), state="absent", **arguments).get("warnings")
    [deleted] = bad.data_dir.glob(pattern)
    shutil.rmtree(deleted) if deleted.is_dir() else deleted.unlink()
    assert values(bad) == list(range(100))
    result = call(cluster, name, address=address(good), state="absent", **arguments)
    assert (result.get("reason"), "files were deleted" in result.get("msg", "")) == ("last-copy", True)
    bad.restart()
    if pattern != "db":  # the replica is still there, but empty
        assert "influxdb_cluster_shard" in call(cluster, "rebalance", compare=True, truncate=False)["msg"]
        assert call(cluster, "shard", shard=1, address=address(bad), state="absent")["changed"]
    assert not call(cluster, "rebalance", compare=True, truncate=False).get("msg")
    assert call(cluster, name, address=address(good), state="absent", **arguments)["changed"]
    assert values(bad) == list(range(100))


def test_a_damaged_replica_is_repaired_as_advised(cluster):
    _good, bad = cluster.add_nodes(2)
    create(cluster, 2)
    write(cluster, range(100))
    bad.stop()
    next(bad.data_dir.glob("db/rp/1/*.tsm")).write_bytes(b"damaged")
    bad.start()
    assert "move the shard's directories" in call(cluster, "rebalance", truncate=False)["msg"]
    replace_data(bad)
    assert not call(cluster, "rebalance", compare=True, truncate=False).get("failed")
    assert values(bad) == list(range(100))


def test_a_rebalance_fails_until_the_replicas_are_repaired(cluster):
    nodes = diverge(cluster, 3)
    for _run in range(2):
        assert call(cluster, "rebalance", compare=True).get("reason") == "replica-differs"
    for shard in cluster.get("/show-shards"):
        result = call(cluster, "shard", shard=shard["id"], address=address(nodes[-1]), state="absent")
        assert "msg" not in result
    result = call(cluster, "rebalance", compare=True)
    assert "msg" not in result
    assert result["comparison"]["after"]["values"] == 400
    assert [values(node) for node in nodes] == [list(range(200))] * 3


@pytest.mark.parametrize("method", ["http", "influxd-ctl"])
def test_single_replicas_of_one_group_move_to_one_node_and_apart(cluster, method):
    first, second = cluster.add_nodes(2)
    create(cluster, 1)
    write(cluster, range(200))
    how = {"method": method, "program": str(cluster.binaries / "influxd-ctl")}
    for shard in (1, 2):
        assert "msg" not in call(cluster, "shard", shard=shard, address=address(first), **how)
    assert call(cluster, "member", kind="data", address=address(second), state="absent", **how)["changed"]
    third = cluster.start_node()
    endpoint = {"address": address(third), "host": third.host, "port": third.port}
    assert call(cluster, "member", kind="data", address=address(third), data_nodes=[endpoint], **how)["changed"]
    result = call(cluster, "rebalance", remove=True, compare=True, **how)
    assert "msg" not in result
    assert [step["action"] for step in result["plan"]] == ["move"]
    assert values(first) == list(range(200))
    first.write("db", "now v=1")
    assert call(cluster, "truncate", **how)["changed"]


@pytest.mark.parametrize("name", ["rebalance", "truncate"])
def test_future_points_block_truncation(cluster, name):
    [first] = cluster.add_nodes(1)
    create(cluster, 1)
    later = time.time_ns() + 3600 * 10**9
    first.write("db", f"forecast v=1 {later}")
    cluster.add_nodes(1)
    result = call(cluster, name, delay=0)
    first.write("db", f"forecast v=2 {later}")
    assert first.query("SELECT v FROM forecast", "db")[0]["values"] == [[later, 2]]
    assert result["reason"] == "future-points"
    assert call(cluster, name, accept=["future-points"])["changed"]


def test_healthy_replicas_are_equal_under_writes_and_authentication(cluster):
    first, *_others = cluster.add_nodes(3)
    create(cluster, 2)
    keys = ["plain", r"a\,b\ c=d,t\ 1=x\=y", r"disk,l=C:\\ Used,z=1", 'q"m,a-b=1,a=2,A=é', "sparse,u=1", "sparse,t=1"]
    first.write("db", [f'{key},n={n} f={n}.5,s="x" {n * 10**14}' for key in keys for n in range(-4, 4)])
    first.query("CREATE USER admin WITH PASSWORD 'db' WITH ALL PRIVILEGES")
    for node in cluster.nodes:
        node.config["http"], node.credentials = {"auth-enabled": True}, ("admin", "db")
        node.restart()
    assert call(cluster, "rebalance", compare=True)["reason"] == "replica-unread"
    login, done = {"username": "admin", "password": "db"}, threading.Event()

    def keep_writing():
        while not done.wait(0.02):
            first.write("db", [f"live,n={n} v=1" for n in range(9)])

    writer = threading.Thread(target=keep_writing)
    writer.start()
    try:
        time.sleep(1)
        assert "msg" not in call(cluster, "truncate", delay=0, accept=["future-points"], **login)
        time.sleep(2)
        result = call(cluster, "rebalance", compare=True, **login)
    finally:
        done.set()
        writer.join()
    assert "msg" not in result
    assert result["comparison"]["after"]["values"] > 192
    cluster.nodes[-1].stop()
    gone = {"kind": "data", "address": address(cluster.nodes[-1]), "state": "absent", **login}
    assert call(cluster, "member", **gone)["reason"] == "replica-unread"
    assert "msg" not in call(cluster, "member", force=True, **gone)


def test_future_points_in_truncated_shards_are_no_difference(cluster):
    first, *_others = cluster.add_nodes(3)
    create(cluster, 2)
    moments = [time.time_ns() + days * 86400 * 10**9 for days in (14, 28)]
    for moment in moments:
        first.write("db", [f"forecast,n={n} v=1 {moment}" for n in range(9)])
    assert "msg" not in call(cluster, "truncate", delay=0, accept=["future-points"])
    time.sleep(1)
    # The owners rotate with each new group. In this order, at least one gets other owners than the group that it replaces.
    for moment in reversed(moments):
        first.write("db", [f"forecast,n={n} v=2 {moment + 1}" for n in range(9)])
    result = call(cluster, "rebalance", compare=True)
    assert "msg" not in result
    assert result["comparison"]["after"]["values"] >= 72


def test_meta_nodes_are_removed_only_while_the_others_keep_a_majority(cluster):
    def meta(port, state="absent", **options):
        result = call(cluster, "member", kind="meta", address=f"{cluster.host}:{port}", state=state, **options)
        return result.get("reason") or result["changed"]

    first, second, third = cluster.port, cluster.start_meta(), cluster.start_meta()
    assert [meta(second, "present"), meta(third, "present")] == [True, True]
    [node] = cluster.add_nodes(1)
    create(cluster, 1)
    write(cluster, range(100))
    cluster.metas[third].close()
    assert [meta(first, check_mode=True), meta(second), meta(second, force=True)] == ["meta-majority"] * 3
    assert [meta(third, force=True), meta(first)] == [True, True]
    assert [meta(second, check_mode=True), meta(second), meta(second, force=True)] == ["last-meta"] * 3
    node.query("CREATE DATABASE later")
    assert values(node) == list(range(100))


def with_four_shards(cluster):
    nodes = cluster.add_nodes(2)
    create(cluster, 2)
    now = time.time_ns()
    nodes[0].write("db", [f"c\\ pu v={n}i {PAST + n // 100 * 10**15 + n if n < 300 else now - n}" for n in range(400)])
    write(cluster, [])
    return nodes


def test_one_rebalance_restores_an_emptied_node(cluster, monkeypatch):
    monkeypatch.setattr(placement, "QUIET", 1)
    good, bad = with_four_shards(cluster)
    for node in cluster.nodes:
        node.config["data"] = {}  # as by default, the current shard stays hot for hours
    good.restart()
    replace_data(bad)
    good.write("db", r"c\ pu v=400i")
    wait_until("the write arrives", lambda: values(bad) == [400])
    problems = call(cluster, "info")["problems"]
    assert [(one["id"], one["members"] == [address(bad)]) for one in problems] == [
        ("shard-copy-lost", True),
        ("shard-copy-single", False),
    ]
    assert call(cluster, "rebalance", check_mode=True)["changed"]
    assert values(bad) == [400]
    result = call(cluster, "rebalance", compare=True, delay=0)
    assert (result.get("msg"), result["left"], call(cluster, "info")["problems"]) == (None, [], [])
    good.stop()
    bad.restart()
    assert values(bad) == list(range(401))


def test_a_node_that_lost_its_meta_directory_is_replaced(cluster, monkeypatch):
    monkeypatch.setattr(placement, "QUIET", 1)
    good, bad = with_four_shards(cluster)
    shutil.rmtree(bad.meta_dir)
    replace_data(bad)
    node = {
        "kind": "data",
        "address": address(bad),
        "data_nodes": [{"address": address(bad), "host": bad.host, "port": bad.port}],
    }
    assert call(cluster, "member", **node).get("reason") == "node-not-joined"
    assert call(cluster, "member", state="absent", force=True, **node).get("msg") is None
    assert [call(cluster, "member", **node)["changed"] for _run in range(2)] == [True, False]
    result = call(cluster, "rebalance", compare=True, delay=0)
    assert (result.get("msg"), result["left"]) == (None, [])
    good.stop()
    assert values(bad) == list(range(400))


def test_writes_that_a_restarted_node_missed_are_found(cluster):
    first, second = with_four_shards(cluster)
    since = time.time()

    def restart_and_compare():
        second.stop()
        first.write("db", "missed v=1")
        second.start()
        return call(cluster, "info", compare_since=since)

    def is_enabled():
        nodes = [{"host": first.host, "port": first.port}]
        return execute(influxdb_hinted_handoff_info, {"data_nodes": nodes, "looks": 1}, False)["data_nodes"][0][
            "enabled"
        ]

    assert (is_enabled(), restart_and_compare()["comparison"]["differences"]) == (True, [])
    first.config["hinted-handoff"]["enabled"] = False
    first.restart()
    assert (is_enabled(), restart_and_compare().get("reason")) == (False, "replica-differs")
    assert "in the future" in call(cluster, "info", compare_since=since * 1000)["msg"]


def test_a_missed_deletion_is_repaired_as_advised(cluster):
    nodes = cluster.add_nodes(3)
    create(cluster, 3)
    write(cluster, range(100))
    nodes[2].stop()
    with suppress(LabError):
        nodes[0].query(f"DELETE WHERE time < {PAST + 50}", "db")
    nodes[2].start()
    assert "repeat the DELETE" in call(cluster, "rebalance", compare=True)["msg"]
    nodes[0].query(f"DELETE WHERE time < {PAST + 50}", "db")
    assert call(cluster, "rebalance", compare=True).get("msg") is None
    assert [values(node) for node in nodes] == [list(range(50, 100))] * 3

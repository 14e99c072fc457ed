# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The replica comparison, with single servers in the place of data nodes."""

from __future__ import annotations

import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster import replicas
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.data_nodes import DataNodes
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.local_reader import whole_shard
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.routing import series_hash
from dbfleet_lab.loopback.influxd import Influxd

PARAMS = {"ssl": False, "validate_certs": True, "ca_path": None, "username": None, "password": None, "timeout": 60}
WEEK = 7 * 86400 * 10**9
COMMON = [f"cpu,host=h{n % 30} v={n} {n * 10**12}" for n in range(300)]


@pytest.fixture(scope="module")
def running(binary, tmp_path_factory):
    first = Influxd(tmp_path_factory.mktemp("a"), binary)
    with first, Influxd(tmp_path_factory.mktemp("b"), binary, {"coordinator": {"max-select-series": 20}}) as second:
        yield {"a": first, "b": second}


@pytest.fixture
def servers(running):
    for server in running.values():
        server.query("DROP DATABASE db")
        server.query("CREATE DATABASE db")
    return running


@pytest.fixture
def nodes(servers):
    members = [{"kind": "data", "id": 1, "address": name, "http_address": ":0", "https": False} for name in servers]
    endpoints = [{"address": name, "host": one.host, "port": one.port} for name, one in servers.items()]
    return DataNodes({**PARAMS, "data_nodes": endpoints}, members)


def shard(number=1, owners="ab"):
    span = {"start": "1969-01-01T00:00:00Z", "end": "2262-04-14T00:00:00Z", "truncated": None}
    owned = [{"address": name, "size": None, "error": None} for name in owners]
    return {"id": number, "group": 1, "database": "db", "retention_policy": "autogen", "owners": owned, **span}


def lacking(nodes, shards, sleep=lambda _seconds: None):
    record = replicas.compare_all(nodes, shards, sleep)
    assert record["skipped"] == []
    return "".join(sorted(text.split(": ")[1][0] for text in record["differences"]))


@pytest.mark.parametrize(
    ("on_a", "on_b", "expected"),
    [
        ([], [], ""),
        (["cpu,host=h1 v=1 5"], [], "b"),
        (["cpu,host=h1 v=1 5"], ["cpu,host=h1 v=1 6", "cpu,host=h1 v=1 7"], "ab"),
        (["m v=9007199254740993i 5"], ["m v=9007199254740992i 5"], "ab"),
        (["m v=1 5"], ['m v=1,s="" 5'], "a"),
        (["m,t=x v=1 5"], ["m,t=x v=1 5", "m,u=x v=1 5"], "a"),
        (["m,v=x v=1 5"], ["m,v=x v=2 5"], "ab"),
        (["m v=1 5", f'm v="x" {WEEK}'], ["m v=1 5", f'm v="y" {WEEK}'], "ab"),
        ([f"m v=1 {2**63 - 2}"], [], "b"),
        ([r'é\ "m,l=C:\\ x f\ 1=false -5'], [], "b"),
    ],
)
def test_the_replica_that_lacks_a_value_is_named(servers, nodes, on_a, on_b, expected):
    servers["a"].write("db", COMMON + on_a)
    servers["b"].write("db", COMMON + on_b)
    assert lacking(nodes, [shard()]) == expected


def test_large_ranges_are_compared_in_windows(servers, nodes, monkeypatch):
    monkeypatch.setattr(replicas, "WINDOW", 100)
    servers["a"].write("db", COMMON[1:])
    servers["b"].write("db", COMMON[:-1])
    assert lacking(nodes, [shard()]) == "ab"


def test_a_write_in_flight_is_no_difference(servers, nodes):
    servers["a"].write("db", COMMON)
    assert lacking(nodes, [shard()], lambda _seconds: servers["b"].write("db", COMMON)) == ""


def test_other_shards_of_the_group_are_left_out(servers, nodes):
    assert series_hash("a") == 0xAF63DC4C8601EC8C
    servers["a"].write("db", COMMON)
    servers["b"].write("db", [line for line in COMMON if series_hash(line.split()[0]) % 2])
    assert lacking(nodes, [shard(1, "a"), shard(2, "ab")]) == ""
    assert lacking(nodes, [shard(1, "ab"), shard(2, "a")]) == "b"


def test_points_after_a_time_are_found(servers, nodes):
    servers["a"].write("db", "m v=1 5")
    part = whole_shard(shard(), "m")
    assert [nodes.reader("a").has_points(part._replace(start=start)) for start in (5, 6)] == [True, False]


def test_sizes_come_from_the_statistics_if_the_meta_nodes_have_none(servers, nodes):
    servers["a"].write("db", COMMON)
    [row] = nodes.statistics("a", "shard")
    has, lacks = nodes.with_sizes([shard(int(row["tags"]["id"]))])[0]["owners"]
    assert (has["size"] > 0, has["error"], lacks["error"]) == (True, None, "not found")


def test_the_writes_of_a_period_and_backfilled_shards_are_compared(servers, nodes):
    now = time.time()
    servers["a"].write("db", [*COMMON, f"cpu v=1 {int(now - 3600) * 10**9}"])
    servers["b"].write("db", COMMON[1:])
    closed, current = (
        {**shard(), "end": "1971-01-01T00:00:00Z"},
        {**shard(2), "group": 2, "start": "1971-01-01T00:00:00Z"},
    )

    def compare(modified=None, accept=()):
        for owner in closed["owners"] + current["owners"]:
            owner["modified"] = modified
        return replicas.require_equal(nodes, [closed, current], accept, lambda _seconds: None, now)

    assert compare("2020-01-01T00:00:00Z")["differences"] == []
    with pytest.raises(FleetError, match="Shard 1 of db: b lacks"):
        compare("2200-01-01T00:00:00Z")
    servers["b"].write("db", f"cpu v=1 {int(now - 60) * 10**9}")
    with pytest.raises(FleetError, match="Shard 2 of db: a lacks"):
        compare()
    assert len(compare(accept=["replica-differs"])["differences"]) == 1

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each reader of whole measurements opens few cursors per statement on a real influxd, and still reads every value."""

import os
import re
from contextlib import ExitStack
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api import client, live, splitter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.selection import Selection
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster import replicas, truncation
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.data_nodes import DataNodes
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.fingerprint.contents import Contents
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.fingerprint.fingerprint import fingerprint
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.fingerprint.fingerprint_counts import (
    _count_in_parts,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.nodes import Nodes
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.reader import Reader
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.source import Place
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.target import Target
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations.influxdb_fingerprint import OPTIONS
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.loopback.influxdb_cluster import VARIABLE, LoopbackCluster

CURSORS = 30
WEEK = 7 * 86400 * 10**9
PLACE = Place("db", "other")
"""Not the default policy, which is all that a plain SHOW statement lists."""
SHARD = {
    "id": 1,
    "group": 1,
    "database": "db",
    "retention_policy": "other",
    "start": "1969-12-29T00:00:00Z",
    "end": "1970-01-05T00:00:00Z",
    "truncated": None,
    "owners": [{"address": "a"}, {"address": "b"}],
}
POINTS = [
    *(rf'w\ é,cpu=c{n % 4},host=h/\,é{n // 4} v={n},host=1i,s="x" 1' for n in range(160)),
    *(rf"w\ é{tags} v=1 2" for tags in ("", ",host=h", ",zone=z")),
    *(f"ids,id={n} v=1 1" for n in range(40)),
    rf"w\ é,host=h v=1 {WEEK}",
    *(f"small{n} v=1 1" for n in range(6)),
    *(f"pods,id={n:03} v=1 {n // 20 * WEEK}" for n in range(240)),
]


@pytest.fixture(scope="module", params=["inmem", "tsi1"])
def wide(request, binary, tmp_path_factory):
    with Influxd(tmp_path_factory.mktemp("wide"), binary, {"data": {"index-version": request.param}}) as server:
        server.query("CREATE DATABASE db WITH NAME other")
        server.write("db", POINTS)
        server.query("CREATE RETENTION POLICY unused ON db DURATION INF REPLICATION 1 DEFAULT")
        yield server


@pytest.fixture
def params(wide):
    return params_of(wide)


def params_of(server):
    unset = dict.fromkeys(("ssl", "validate_certs", "ca_path", "username", "password"))
    return {**unset, "host": server.host, "port": server.port, "timeout": 60, "patience": 0}


def data_nodes(params):
    members = [{"kind": "data", "id": 1, "address": name, "http_address": ":0", "https": False} for name in "ab"]
    endpoints = [{"address": name, "host": params["host"], "port": params["port"]} for name in "ab"]
    return DataNodes({**params, "data_nodes": endpoints}, members)


def run_fingerprint(params, baseline=None):
    options = {name: option.get("default") for name, option in OPTIONS.items()}
    return fingerprint({**options, "values": True, "baseline": baseline}, client.connect(params), lambda: 10**9)


def take_fingerprint(params):
    taken = run_fingerprint(params)["fingerprint"]
    return taken["buckets"], taken["skipped"]


def recount_whole_rows(params):
    connection = client.connect(params)
    return _count_in_parts(connection, Contents(connection), Selection.of(PLACE, "ids", 0, 9), whole_rows=True)


def digest_for_migration(params):
    return Reader(params).digests(PLACE, [(name.encode(), 0, 9) for name in ("w é", "small1", "absent")])


def compare_replicas(params):
    return replicas.compare_all(data_nodes(params), [SHARD])


def find_future_points(params):
    return truncation._measurements_with_points_from(data_nodes(params), [SHARD], 2)


def cursors_of(server, statement):
    cursors = 0
    fields = 1
    for table in server.query("EXPLAIN " + statement, "db"):
        for [line] in table.get("values", ()):
            if line.startswith("AUXILIARY FIELDS"):
                fields = len(re.findall("::(?!tag)", line))
            elif line.startswith("NUMBER OF SERIES"):
                cursors += fields * int(line.split()[-1])
    return cursors


@pytest.mark.parametrize(
    "read", [take_fingerprint, recount_whole_rows, digest_for_migration, compare_replicas, find_future_points]
)
def test_small_statements_give_the_result_of_a_large_one(wide, params, monkeypatch, read):
    unsplit = read(params)
    sent = []
    admit = live.admit

    def recording(text, *options):
        sent.extend(statement.strip() for statement in text.split(";"))
        return admit(text, *options)

    monkeypatch.setattr(live, "admit", recording)
    monkeypatch.setattr(splitter, "CURSORS", CURSORS)
    assert read(params) == unsplit
    selects = {text for text in sent if text.startswith("SELECT") and " SLIMIT 1 " not in text}
    # With inmem, EXPLAIN also counts the series of other shards.
    if wide.config["data"]["index-version"] == "tsi1":
        assert 0 < max(cursors_of(wide, text) for text in selects) <= CURSORS
    assert not [text for text in sent if "/.*/" in text]


def test_parts_verify_every_value_of_an_unsplit_baseline(params, monkeypatch):
    baseline = run_fingerprint(params)["fingerprint"]
    monkeypatch.setattr(splitter, "CURSORS", CURSORS)
    result = run_fingerprint(params, baseline)
    assert (result["differences"], result["verified_values"]) == ([], baseline["totals"]["values"])


@pytest.mark.skipif(not os.environ.get(VARIABLE), reason=f"needs InfluxDB Cluster in {VARIABLE}")
def test_a_cluster_counts_parts_of_which_a_peer_has_nothing(tmp_path, monkeypatch):
    monkeypatch.setattr(splitter, "CURSORS", 3)
    with ExitStack() as stack:
        node, *_peers = LoopbackCluster(Path(os.environ[VARIABLE]), tmp_path, stack).add_nodes(3)
        node.query("CREATE DATABASE db WITH REPLICATION 1")
        node.write("db", [f'm,host=h{n} v=1,host=1i,s="x" 1' for n in range(100)] + [f"m,host=h v=1 {WEEK}"])
        buckets, _skipped = take_fingerprint(params_of(node))
    assert [bucket["counts"]["m"] for bucket in buckets] == [{"v": 1}, {"v": 100, "host": 100, "s": 100}]


def test_a_shard_with_few_of_the_series_is_read_at_once(params, monkeypatch):
    monkeypatch.setattr(splitter, "CURSORS", CURSORS)
    selection = Selection.of(PLACE, "pods", WEEK, WEEK + 1)
    assert splitter.Splitter(client.connect(params)).parts(selection) == [selection]


@pytest.mark.parametrize("start", [1, WEEK + 1])
def test_series_count_even_without_a_value_in_the_time_range(params, monkeypatch, start):
    monkeypatch.setattr(splitter, "CURSORS", 10)
    assert len(splitter.Splitter(client.connect(params)).parts(Selection.of(PLACE, "pods", start, start + 1))) > 1


def test_a_migration_notices_the_shard_of_a_client(wide, params):
    wide.query("CREATE DATABASE later")
    target = Target(Nodes([params], 0, lambda: 0, None))
    wide.write("later", [f"m v=1 {WEEK}"])
    found = [target.has_new_shard(Place("later", "autogen"), week * WEEK, week * WEEK) for week in range(3)]
    assert found == [False, True, False]
    assert not target.has_new_shard(Place("db", "unused"), WEEK, WEEK)

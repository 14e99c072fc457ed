# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The same reads before and after a restart of a real influxd: losses are named, and the work of clients is not.

The tests of clusters and of other versions need the vendors' binaries in DBFLEET_BINARIES/VERSION.
"""

import json
import shutil
import signal
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import pytest
from real_binaries import vendor_binaries

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion.observer import Influxdb2Observer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe import cluster_observer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe.observer import InfluxdbObserver
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import node_service
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import answers, baseline
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.observer import Observer
from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.clients.production_clients import Clients
from dbfleet_lab.datasets import influxdb2_fixture, production
from dbfleet_lab.loopback import processes
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.loopback.influxd2 import Influxd2
from dbfleet_lab.loopback.influxdb_cluster import LoopbackCluster
from dbfleet_lab.shell import run, wait_until

SETUP = {"username": "admin", "password": "long enough", "org": "own", "bucket": "first"}
WEEK = 7 * 86400 * 10**9
POINTS = [f'cpu,host=h{host} v={host},note="confidential" {week * WEEK + 1}' for host in range(6) for week in range(3)]


@pytest.fixture(autouse=True)
def impatient(monkeypatch):
    monkeypatch.setattr(Observer, "patience", 0.6)


class Reads:
    """Records and compares a server's answers through node_service."""

    def __init__(self, server, directory, observer=InfluxdbObserver, **options):
        self.server, self.directory, self.observer = server, directory, observer
        self.options = {"service": "dbfleet-none", "timeout": 30, "announced": [], "accept": [], **options}

    def call(self, state, **options):
        place = {"program": str(self.server.binary), "config": str(self.server.config_file), "url": self.server.url}
        params = {**dict.fromkeys(node_service.ARGUMENTS), **self.options, **place, **options}
        return state(self.observer, {**params, "backup_dir": str(self.directory)}, False)

    def record(self, **options):
        """Return the recorded reads."""
        self.call(baseline.record, **options)
        return json.loads((self.directory / "service.json").read_text())["answers"]["reads"]

    def compare(self, **options):
        """Return the distinct statuses of the answers that differ."""
        self.result = self.call(baseline.compare, **options)
        assert "answers" in self.result["compared"]
        return {change["status"] for change in self.result["changes"] if change["kind"] == "answers"}


@pytest.fixture
def reads(server, tmp_path):
    server.query("CREATE DATABASE db")
    server.query("CREATE DATABASE unused")
    server.write("db", POINTS)
    return Reads(server, tmp_path)


def test_the_sample_has_the_oldest_and_the_newest_points_but_not_their_values(reads):
    databases, *series = reads.record()
    assert sorted(databases["answer"]) == ["db", "unused"]
    assert {read["request"]["first"] for read in series} == {1, 2 * WEEK + 1}
    assert len(series) == 13
    assert series[-1]["request"]["start"] < 1
    assert "confidential" not in (reads.directory / "service.json").read_text()
    reads.server.restart()
    assert reads.compare() == set()


def test_a_slow_server_is_still_asked_for_points(reads, monkeypatch):
    monkeypatch.setattr(answers, "SECONDS", -1)
    assert [read["noun"] for read in reads.record()] == ["database", "point"]


@pytest.mark.parametrize("has_unlisted_shard", [False, True])
def test_a_server_without_shards_has_nothing_to_sample(reads, has_unlisted_shard):
    reads.server.query("DROP DATABASE db")
    if has_unlisted_shard:
        (reads.server.data_dir / "lost" / "autogen" / "99").mkdir(parents=True)
    reads.record()
    assert reads.compare() == set()
    assert bool(reads.result["not_checked"]) == has_unlisted_shard


def test_a_sample_without_points_is_not_checked(reads):
    reads.server.query("DROP MEASUREMENT cpu", "db")
    reads.record()
    assert reads.compare() == set()
    [sentence] = reads.result["not_checked"]
    assert "the answers for stored data" in sentence


@pytest.mark.parametrize("index", ["inmem", "tsi1"])
def test_names_that_need_quoting_are_read(server, tmp_path):
    server.query('CREATE DATABASE "we \\"ird" WITH NAME "ü.p"')
    server.write('we "ird', ["a\\ b\\,c,k\\ 1=it's\\,ü f\\ x=1e21 1", "a\\ b\\,c other=true 2"])
    reads = Reads(server, tmp_path)
    assert [len(read["answer"]) for read in reads.record()] == [1, 1, 1]
    server.restart()
    assert reads.compare() == set()


def test_points_that_are_no_longer_served_are_named(reads):
    server = reads.server
    server.flush()
    reads.record()
    server.stop()
    shutil.rmtree(server.data_dir / "db" / "autogen" / "1")
    server.start()
    assert reads.compare() == {"unexpected"}
    assert (
        '"note" of cpu,host=h0 in "db"."autogen" from 1970-01-01T00:00:00.000000001Z: 1 point -> 1 missing'
        in (reads.result["objection"])
    )
    assert reads.compare(accept="answers-differ") == {"accepted"}
    assert reads.compare(accept="data-damaged") == {"announced"}


def test_writes_do_not_excuse_missing_points(reads):
    server = reads.server
    reads.record()
    server.stop()
    [segment] = (server.wal_dir / "db" / "autogen" / "1").glob("*.wal")
    segment.write_bytes(b"")
    server.start()
    server.write("db", [f"cpu,host=new{number} v={number} 2" for number in range(1000)])
    assert reads.compare() == {"unexpected"}


def test_another_value_is_named_unless_a_client_has_written(reads):
    server = reads.server
    server.flush()
    server.write("db", 'cpu,host=h0 note="corrected" 1')
    reads.record()
    server.stop()
    shutil.rmtree(server.wal_dir)
    server.start()
    assert reads.compare() == {"unexpected"}
    assert "1 point -> 1 changed" in reads.result["objection"]
    server.write("db", [f'cpu,host=h0 note="again",padding{number}={number} 1' for number in range(50)])
    assert reads.compare() == {"edited"}


@pytest.mark.parametrize("is_flushed", [False, True])
@pytest.mark.parametrize(
    "statement",
    [
        "DELETE FROM cpu WHERE host = 'h1' AND time < 5",
        "DROP MEASUREMENT cpu",
        "DROP SHARD 1",
        "DROP RETENTION POLICY autogen ON db",
        "DROP DATABASE db",
        "DROP DATABASE unused",
    ],
)
def test_a_delete_by_a_client_needs_no_decision(reads, statement, is_flushed):
    if is_flushed:
        reads.server.flush()
    reads.record()
    reads.server.query(statement, "db")
    reads.server.restart()
    statuses = reads.compare()
    assert reads.result["objection"] == ""
    assert statuses == {"edited"} or reads.result["not_checked"]


def test_a_delete_that_a_compaction_has_absorbed_is_not_checked(reads):
    server = reads.server
    server.flush()
    reads.record()
    server.query("DELETE FROM cpu WHERE host = 'h1' AND time < 5", "db")
    wait_until("the tombstone is compacted", lambda: not list(server.data_dir.rglob("*.tombstone")))
    server.stop()
    shutil.rmtree(server.wal_dir)  # as a flush does
    server.start()
    assert reads.compare() == set()
    [sentence] = reads.result["not_checked"]
    assert "cpu,host=h1" in sentence


def test_a_rollback_to_earlier_data_keeps_the_earlier_reads(reads):
    earlier = reads.record()
    reads.server.query("CREATE DATABASE later")
    assert reads.record(keep_answers=True) == earlier
    assert reads.record() != earlier


@pytest.mark.parametrize("index", ["inmem", "tsi1"])
def test_busy_clients_need_no_decision(server, model, tmp_path):
    reads = Reads(server, tmp_path)
    with Clients(server.client(), model, interval=0.01):
        for _round in range(3):
            assert len(reads.record()) > 4
            server.restart()
            assert "unexpected" not in reads.compare()


def test_influxdb_2_answers_alike_and_names_a_lost_shard(tmp_path):
    with Influxd2(tmp_path / "server", "2.7.12") as server:
        influxdb2_fixture.set_up(server.client())
        model = production.load(server.client(), "tiny", flush=server.flush)
        reads = Reads(server, tmp_path, Influxdb2Observer, token=server.token)
        with Clients(server.client(), model, interval=0.01):
            reads.record()
            server.restart("2.9.1")
            assert "unexpected" not in reads.compare()
        [shard] = reads.record()[1]["request"]["shards"]
        server.stop()
        for directory in server.engine_dir.glob(f"*/*/autogen/{shard}"):
            shutil.rmtree(directory)
        server.start()
        assert reads.compare() == {"unexpected"}


class ForeignBucket:
    """A bucket of another organization, which InfluxQL does not reach with the operator's token."""

    def __init__(self, server):
        self.server = server
        influxdb2_api.call(server.client(), "POST", "setup", {**SETUP, "token": server.token})
        self.org = self.call("POST", "orgs", {"name": "other"})["id"]
        self.id = influxdb2_api.create_bucket(server.client(), self.org, "foreign")

    def call(self, *arguments, **parameters):
        return influxdb2_api.call(self.server.client(), *arguments, **parameters)

    def write(self, *lines):
        place = {"orgID": self.org, "bucket": self.id}
        assert self.server.client().request("POST", "/api/v2/write", place, "\n".join(lines).encode()).status == 204

    def delete(self, measurement):
        times = {"start": "1970-01-01T00:00:00Z", "stop": "2200-01-01T00:00:00Z"}
        self.call(
            "POST", "delete", {**times, "predicate": f'_measurement="{measurement}"'}, orgID=self.org, bucketID=self.id
        )


def test_an_empty_2_x_has_nothing_to_sample_until_a_bucket_has_a_shard(tmp_path):
    with Influxd2(tmp_path / "server", "2.7.12") as server:
        bucket = ForeignBucket(server)
        reads = Reads(server, tmp_path, Influxdb2Observer, token=server.token)
        reads.record()
        assert (reads.compare(), reads.result["not_checked"]) == (set(), [])

        bucket.write(*POINTS)
        bucket.delete("cpu")
        reads.record()
        reads.compare()
        assert "the answers for stored data" in reads.result["not_checked"][-1]


def test_flux_reads_a_bucket_without_a_mapping(tmp_path):
    with Influxd2(tmp_path / "server", "2.7.12") as server:
        bucket = ForeignBucket(server)
        bucket.write(*POINTS, 'z\\ ${ü},k"\\ ${a}=${b}\\x"\\,ü f${c}="two\nlines" 1')
        reads = Reads(server, tmp_path, Influxdb2Observer, token=server.token)
        assert [len(read["answer"]) for read in reads.record() if "bucket" in read["request"]] == [2, 2]
        assert "confidential" not in (tmp_path / "service.json").read_text()
        server.restart("2.9.1")
        bucket.write(*(f'cpu,host=h{host} note="later" {2 * WEEK + late}' for host in range(6) for late in (0, 2)))
        assert (reads.compare(), reads.result["not_checked"]) == (set(), [])

        bucket.delete("cpu")
        assert "unexpected" not in reads.compare()
        server.stop()
        for directory in server.engine_dir.glob(f"*/{bucket.id}/autogen"):
            shutil.rmtree(directory)
        server.start()
        assert reads.compare() == {"unexpected"}
        bucket.call("DELETE", f"buckets/{bucket.id}")
        assert reads.compare() == {"edited"}


@pytest.mark.parametrize(("stop", "statuses"), [(signal.SIGTERM, {"unexpected"}), (signal.SIGINT, set())])
@pytest.mark.parametrize(("deleted", "written"), [([0, 8], [8]), ([0], [8]), ([4], [0, 8]), ([8], [0])])
@pytest.mark.parametrize(("old", "new"), [("2.7.12", "2.9.1"), ("2.7.12", "2.7.12")])
def test_a_deleted_type_that_returns_and_hides_points_is_named(tmp_path, old, new, deleted, written, stop, statuses):
    """deleted and written: the weeks in which the field has its old and its new type."""
    vendor_binaries(old)
    vendor_binaries(new)
    with Influxd2(tmp_path / "server", old) as server:
        bucket = ForeignBucket(server)
        bucket.write(
            *(f"{name}{number} v=1 {week * WEEK}" for name in "az" for number in range(150) for week in range(9))
        )
        bucket.write(*(f"door state=1i {week * WEEK}" for week in deleted))
        bucket.delete("door")
        bucket.write(*(f"door state=2.5 {week * WEEK}" for week in written))
        reads = Reads(server, tmp_path, Influxdb2Observer, token=server.token)
        reads.record()
        server.process.send_signal(stop)
        server.process.wait()
        server.restart(new)
        assert reads.compare() == statuses
        assert ('"state" of door' in reads.result["objection"]) == bool(statuses)


def test_a_data_node_without_its_cluster_gives_other_answers(tmp_path):
    with ExitStack() as stack:
        cluster = LoopbackCluster(vendor_binaries("cluster-1.1.2"), tmp_path, stack)
        node, *others = cluster.add_nodes(3)
        for database, replicas in (("db", 3), ("spread", 2)):
            node.query(f"CREATE DATABASE {database} WITH REPLICATION {replicas}")
            node.write(database, POINTS)
        reads = Reads(node, tmp_path / "backup", cluster_observer.DataNodeObserver)
        assert len(reads.record()) == 25

        def upgrade(member):
            member.binary = vendor_binaries("cluster-1.2.0") / "influxd"
            member.restart()

        upgrade(node)
        assert reads.compare(mixed_versions=True) == set()
        [sentence] = reads.result["not_checked"]
        assert '"spread"' in sentence
        assert reads.compare() == {"unexpected"}
        for member in others:
            upgrade(member)
        assert (reads.compare(), reads.result["not_checked"]) == (set(), [])

        (node.meta_dir / "client.json").unlink()
        node.restart()
        assert reads.compare(mixed_versions=True) == {"unexpected"}
        assert "database list: 2 databases -> 2 missing (db, spread)" in reads.result["objection"]


def test_a_member_of_a_0_11_cluster_that_becomes_a_single_server_gives_other_answers(tmp_path):
    old, new = (vendor_binaries(version) / "influxd" for version in ("0.11.1", "1.4.3"))
    meta_addresses = [f"{processes.HOST}:{port}" for port in processes.ports(3)]
    members = []
    for number, meta_address in enumerate(meta_addresses):
        member = Influxd(tmp_path / str(number), old)
        member.config = {
            "": {"hostname": processes.HOST, "join": ",".join(meta_addresses)},
            "meta": {"bind-address": f"{member.host}:{member.rpc_port}", "http-bind-address": meta_address},
            "hinted-handoff": {"dir": str(member.directory / "hh")},
            "admin": {"enabled": False},
        }
        members.append(member)
    with ExitStack() as stack:
        with ThreadPoolExecutor(3) as pool:  # each member waits for the others
            list(pool.map(stack.enter_context, members))
        node = members[0]
        node.query('CREATE DATABASE db WITH REPLICATION 1 NAME "one"')
        node.write("db", [f"cpu,host=h{host} v=1 1" for host in range(300)])
        reads = Reads(node, tmp_path / "backup")
        assert len(reads.record()) == 25
        run([str(old), "backup", "-host", f"{node.host}:{node.rpc_port}", str(tmp_path / "metastore")])
        node.stop()
        run([str(new), "restore", "-metadir", str(node.meta_dir), str(tmp_path / "metastore")])
        node.binary, node.config = new, {}
        node.start()
        node.flush()  # a rewritten shard excuses nothing that other hosts had served
        assert reads.compare() == {"unexpected"}
        assert 6 < len([change for change in reads.result["changes"] if change["kind"] == "answers"]) < 24

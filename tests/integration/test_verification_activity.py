# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A healthy server passes verification, whatever its clients, its limits and its own housekeeping do."""

from __future__ import annotations

import random

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import column
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.shard import Shard
from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import coverage
from dbfleet_lab.clients.production_clients import Clients
from dbfleet_lab.datasets import production
from dbfleet_lab.shell import wait_until

both_indexes = pytest.mark.parametrize("index", ["inmem", "tsi1"])


def assert_same(record):
    assert (record["differences"], record["skipped"], coverage(record)) == ([], [], "same")


def compact(server):
    """Flush and wait until the server has removed its own evidence of deletes."""
    server.flush()
    wait_until("the tombstones are compacted", lambda: not list(server.data_dir.glob("*/*/*/*.tombstone")))


@pytest.fixture
def small(server):
    server.query("CREATE DATABASE db")
    server.write("db", [f"m,host=h{host} v={moment} {moment}" for host in range(200) for moment in range(5)])
    server.flush()
    server.write("db", "m,host=h0 v=5 5")


@both_indexes
def test_every_value_is_counted(server, model, change):
    server.query('DROP CONTINUOUS QUERY "live 5s" ON telemetry')
    result = change.check()
    assert (result["damage"], result["unserved"], result["snapshot"]["mode"]) == ([], [], "link")
    change.restart()
    record = change.verify()
    assert_same(record)
    counts = [
        count or 0
        for database, policies in production.POLICIES.items()
        for policy in policies
        for series in server.query(f'SELECT count(*) FROM "{policy}"./.*/', database)
        for count in series["values"][0][1:]
    ]
    assert record["before"]["values"] == record["after"]["values"] == sum(counts)


@both_indexes
def test_clients_work_throughout_upgrade_and_rollback(server, model, change):
    """They pause for the stop: the lab's server, 1.6, can drop a series from a tsi1 index if it stops during a DELETE."""
    clients = Clients(server.client(), model, interval=0.05)
    with clients:
        result = change.check()
    assert (result["damage"], result["unserved"]) == ([], [])
    for rollback in (False, True):
        change.restart(rollback=rollback)
        wanted = clients.acknowledged.total() + 24
        with clients:
            wait_until("the clients have worked", lambda wanted=wanted: clients.acknowledged.total() > wanted)
            assert_same(change.verify())


ACTIVITY = {
    "DELETE FROM m WHERE time >= 4": "1 shard matched by checksum",
    "DROP SERIES WHERE host = 'h0'": 'not queried: 1 series, such as "m,host=h0"',
    "DROP MEASUREMENT m": "not queried: 200 series",
    "DROP SHARD 1": "Shard db/autogen/1 is gone",
    "DROP DATABASE db": 'Database "db" is gone',
    "SELECT v + 1 AS v INTO m FROM m GROUP BY *": "1 shard matched by checksum",
    "GRANT WRITE ON db TO reader": 'Grant READ on "db" to user "reader" is gone',
}


@pytest.mark.parametrize("statement", ACTIVITY)
def test_a_change_by_a_client_is_no_loss_even_after_compaction(server, small, change, statement):
    server.query("CREATE USER reader WITH PASSWORD 'secret'")
    server.query("GRANT READ ON db TO reader")
    change.check()
    change.restart()
    change.await_capture()
    server.query(statement, "db")
    compact(server)
    record = change.verify()
    assert_same(record)
    assert ACTIVITY[statement] in "\n".join(record["notes"])


def test_what_clients_change_before_the_capture_is_no_loss(server, small, change):
    server.write("db", "logged v=1 1")
    change.check()
    with change.late_capture():
        server.write("db", "m,host=h1 v=9 1")
        server.query("DROP MEASUREMENT logged", "db")
    assert_same(change.verify())


def test_metadata_that_clients_drop_before_the_capture_is_named_in_a_note(server, small, change):
    server.query("CREATE USER former WITH PASSWORD 'secret'")
    change.check()
    with change.late_capture():
        server.query("DROP USER former")
    record = change.verify()
    assert_same(record)
    assert 'User "former" is gone' in "\n".join(record["notes"])


def test_a_flush_before_the_capture_is_compared_by_value(server, small, change):
    change.check()
    with change.late_capture():
        server.write("db", "m,host=h1 v=9 1")
        server.flush()
    record = change.verify()
    assert_same(record)
    assert record["notes"] == [
        "0 shards matched by checksum, 1 compared value by value",
        "While the server started, clients deleted 0 values and overwrote 1",
    ]


def test_a_point_in_two_overlapping_shards_is_served(server, change):
    day = 86400 * 10**9
    server.query("CREATE DATABASE db WITH SHARD DURATION 1d")
    server.write("db", f"m v=1 {10 * day}")
    server.query("ALTER RETENTION POLICY autogen ON db SHARD DURATION 1w")
    server.write("db", [f"m,other=series v=1 {5 * day}", f"m v=2 {10 * day}"])
    change.check()
    change.restart()
    assert_same(change.verify())


def test_retention_is_no_loss_and_not_counted(server, small, change):
    server.query("ALTER RETENTION POLICY autogen ON db DURATION 52w")
    server.write("db", "m v=1")
    server.config["retention"] = {"check-interval": "1s"}
    change.check()
    change.restart()
    wait_until("the shard has expired", lambda: not (server.data_dir / "db/autogen/1").exists())
    record = change.verify()
    assert_same(record)
    assert record["sentence"] == "1 value in 1 shard verified"


@both_indexes
def test_queries_stay_within_the_limits(server, small, change):
    server.write("db", "m v=1 1")
    server.config["coordinator"] = {"max-select-series": 7, "max-select-point": 50, "max-concurrent-queries": 1}
    server.config["http"] = {"max-row-limit": 3}
    server.restart()
    assert change.check()["not_compared"] == []
    change.restart()
    assert_same(change.verify())


@both_indexes
def test_awkward_names_and_times_are_served(server, change):
    lines = [
        r'a\ b\,c=d,k\=\ 1=v\,\ \=",it=o\'; f\ \,\=="x\\",g=true -9000000000000000000',
        r'a,l=C:\\ Used,z=1 s="ok" 9000000000000000000',
        "same,x=tag x=1i 1",
        "big v=1e20,w=123456789012345678901,i=-9223372036854775808i,tiny=5e-324 1",
        'multi s="one\ntwo" 1',
        "cr,t=a\rb v=1 1",
    ]
    server.query('CREATE DATABASE "d b.tmp"')
    server.write("d b.tmp", lines)
    assert change.check()["unserved"] == []
    change.restart()
    server.flush()
    record = change.verify()
    assert_same(record)
    assert record["before"]["values"] == 10


@pytest.mark.parametrize("index", ["tsi1"])
def test_data_that_was_not_served_before_does_not_fail_the_change(server, small, change):
    server.flush()
    server.stop()
    (server.data_dir / "db/autogen/1/index/0/L0-00000001.tsl").write_bytes(b"")
    server.start()
    assert change.check()["unserved"]
    change.restart()
    record = change.verify()
    assert_same(record)
    assert "already not served" in record["notes"][-1]


@pytest.mark.parametrize("index", ["tsi1"])
def test_a_field_that_one_shard_did_not_serve_before_does_not_fail_the_change(server, change):
    server.query("CREATE DATABASE db")
    for moment in (0, 10**18):
        server.write("db", f"m a=1,hidden=1 {moment}")
    server.flush()
    server.stop()
    fields = server.data_dir / "db/autogen/1/fields.idx"
    fields.write_bytes(fields.read_bytes().replace(b"hidden", b"hiddeN"))
    server.start()
    assert 'field "hidden"' in change.check()["unserved"][0]
    change.restart()
    assert_same(change.verify())


@pytest.mark.parametrize("level", ["series", "metadata"])
def test_lower_levels_say_that_values_were_not_compared(small, change, level):
    change.check(level=level)
    change.restart()
    record = change.verify(level=level)
    assert_same(record)
    assert "values were not compared" in record["sentence"]
    assert "values" not in record["before"]


@pytest.mark.parametrize("flushed", [False, True])
def test_every_encoding_decodes_to_what_was_written(server, flushed):
    rng = random.Random(1)
    times = {
        "regular": range(0, 2500 * 10**9, 10**9),
        "jitter": sorted(rng.sample(range(10**12), 2500)),
        "ones": [*range(700), *range(800, 1500)],
        "single": [7],
    }
    values = {
        "noise": lambda _at: rng.uniform(-1, 1) * 10 ** rng.randrange(-300, 300),
        "steps": lambda _at: float(rng.randrange(3)),
        "counter": lambda at: -at,
        "small": lambda _at: rng.randrange(-9, 9),
        "huge": lambda _at: rng.randrange(-(2**63), 2**63),
        "flag": lambda _at: rng.random() < 0.5,
        "text": lambda _at: b"ab" * rng.randrange(90) + str(rng.random()).encode(),
    }
    forms = {int: "{}i".format, float: repr, bool: str, bytes: lambda value: f'"{value.decode()}"'}
    expected = {(name, field): {at: make(at) for at in times[name]} for name in times for field, make in values.items()}
    server.query("CREATE DATABASE db")
    for (name, field), points in expected.items():
        server.write("db", [f"{name} {field}={forms[type(value)](value)} {at}" for at, value in points.items()])
    if flushed:
        server.flush()
    found = {key: {} for key in expected}
    with Shard({"data": str(server.data_dir), "wal": str(server.wal_dir)}, "db/autogen/1") as shard:
        assert shard.is_immutable() == flushed
        for key, parts in shard.columns():
            for start, end, [blocks] in column.windows(parts):
                found[tuple(key.decode().split("#!~#"))].update(column.points(blocks, start, end))
    assert found == expected

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The transfer and the comparison between real servers."""

from __future__ import annotations

import shutil
import threading
import time
from dataclasses import replace

import pytest
from migration import Migration, needs_cluster, rows

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.users import UserApi, copy_users
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer import narrowing, reader
from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import objection
from ansible_collections.dbfleet.upgrade.plugins.modules import influxdb_metadata
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.in_process import execute
from dbfleet_lab.datasets import production
from dbfleet_lab.datasets.production_model import DAY, SECOND, WEEK
from dbfleet_lab.shell import LabError

MONDAY = 1_699_833_600 * SECOND
EQUAL = (0, 0, 0)


def points(template, count=200, start=MONDAY, step=SECOND):
    return [f"{template.format(n=n)} {start + n * step}" for n in range(count)]


def test_production_data_arrives_from_moved_directories(migration, server, model, tmp_path):
    migration.metadata({**production.USERS, "admin": "pw"})
    server.stop()
    moved = {
        f"{part}_dir": str(shutil.move(server.directory / part, tmp_path / f"old-{part}"))
        for part in ("meta", "data", "wal")
    }
    sent = migration.transfer(**moved)
    for node in migration.nodes:
        assert production.differences(node.client(), model) == []
    record = migration.compare(**moved)["comparison"]
    assert (objection(record), record["before"]["values"]) == ("", sent["stored_values"])
    assert migration.transfer(**moved)["started"] is None


def test_values_that_clients_changed_in_the_target_stay(migration, server):
    server.write("db", points('orders,id={n} state="open"'))
    migration.transfer()
    migration.write_to_target(f'orders,id=0 state="paid" {MONDAY}')
    server.write("db", f'orders,id=late state="open" {MONDAY}')
    sent = migration.transfer()
    assert (sent["stored_values"], sent["conflicting_values"]) == (1, 1)
    assert "paid" in rows(migration.target).values()
    assert 'has "paid"' in objection(migration.compare()["comparison"])
    accepted = migration.compare(accept=["values-different"])
    assert accepted["equal"] and "1 different" in accepted["comparison"]["sentence"]
    assert migration.transfer(conflicts="overwrite")["stored_values"] == 1
    assert migration.counts() == EQUAL


def test_a_correction_on_the_source_replaces_an_untouched_copy(migration, server):
    server.write("db", points("m v={n}"))
    migration.transfer()
    for side in (server, migration.target):
        side.write("db", f"m v=1 {MONDAY + DAY}")
    server.write("db", f"m v=-1 {MONDAY}")
    server.flush()
    assert migration.transfer()["stored_values"] == 1
    assert rows(migration.target) == rows(server)


def test_a_continuous_query_on_half_an_interval_is_a_note(migration, server):
    server.query('CREATE CONTINUOUS QUERY q ON db BEGIN SELECT count(v) INTO "per.day" FROM m GROUP BY time(1d) END')
    server.write("db", f"per.day count=5i {MONDAY}")
    migration.transfer()
    today = time.time_ns() // DAY * DAY
    server.write("db", f"per.day count=48i {today}")
    migration.write_to_target(f"per.day count=177i {today}")
    migration.transfer()
    result = migration.compare()
    assert result["equal"] and "has 177i" in result["comparison"]["notes"][0]
    migration.write_to_target(f"per.day count=6i {MONDAY}")
    assert migration.counts() == (0, 1, 0)


def test_a_surplus_does_not_hide_missing_values(migration, server):
    migration.transfer()
    now = time.time_ns()
    server.write("db", points("m v=1", 213, now, 2))
    migration.write_to_target(points("m v=1", 500, now + 1, 2))
    result = migration.compare(accept=["values-extra", "values-different", "values-unsent"])
    assert (result["equal"], result["behind"], result["missing_values"], result["extra_values"]) == (
        False,
        True,
        213,
        0,
    )
    assert migration.transfer()["stored_values"] == 213
    assert migration.compare()["equal"]


def test_the_comparison_waits_for_a_client_that_writes_to_both_sides(migration, server):
    server.write("db", f"m v=1 {MONDAY}")
    late = threading.Timer(0.5, migration.target.write, ("db", f"m v=1 {MONDAY}"))
    late.start()
    assert migration.counts(settle=60) == EQUAL
    late.join()


@pytest.mark.extra
def test_one_measurement_missing_among_50100_fields_is_named_and_repaired(migration, server):
    server.write("db", points("m{n} " + ",".join(f"f{n}={n}" for n in range(100)), 501))
    migration.transfer()
    migration.target.query("DROP MEASUREMENT m377", "db")
    assert "100 values missing in the target: db.autogen.m377 (100)" in objection(migration.compare()["comparison"])
    assert migration.transfer()["stored_values"] == 100


def test_a_policy_in_use_for_longer_than_its_duration(migration, server):
    server.query("CREATE RETENTION POLICY short ON db DURATION 9h REPLICATION 1 SHARD DURATION 2h")
    server.write("db", points("m v={n}", 48, time.time_ns() - 300 * SECOND, -600 * SECOND), "short")
    server.query("ALTER RETENTION POLICY short ON db DURATION 3h")
    migration.metadata()
    sent = migration.transfer()
    assert (sent["stored_values"], sent["expired_values"]) == (18, 30)
    assert migration.counts() == EQUAL


def test_deletes_in_the_wal_are_honoured(migration, server):
    server.write("db", points("m v={n}") + points("retyped v={n}i"))
    server.query(f"DELETE FROM m WHERE time >= {MONDAY + 50 * SECOND}", "db")
    server.query("DROP MEASUREMENT retyped", "db")
    server.write("db", points("retyped v={n}.5", 10))
    assert migration.transfer()["stored_values"] == 60
    assert rows(migration.target) == rows(server)


@pytest.mark.parametrize("statement", ["DROP MEASUREMENT m", "DROP SHARD 1", "DROP RETENTION POLICY other ON db"])
@pytest.mark.parametrize("start", [MONDAY, MONDAY + 5000 * WEEK], ids=["past", "future"])
def test_data_deleted_between_two_runs_is_reported(migration, server, statement, start):
    server.query("CREATE RETENTION POLICY other ON db DURATION INF REPLICATION 1")
    server.write("db", points("m v={n}", start=start), "other")
    migration.metadata()
    migration.transfer()
    server.query(statement, "db")
    migration.transfer()
    assert migration.counts() == (0, 0, 200)


@pytest.mark.parametrize(("condition", "later"), [("h = 'a'", 1), ("h = 'b'", 50)], ids=["fewer", "latest"])
def test_recent_data_deleted_during_dual_writes_is_reported(migration, server, condition, later):
    start = MONDAY + 5000 * WEEK
    server.write("db", points("m,h=a v=1", 10, start) + points("m,h=b v=1", 10, start + DAY))
    migration.transfer()
    server.write("db", points("m,h=dual v=1", later, start))
    migration.write_to_target(points("m,h=dual v=1", later, start))
    server.query(f"DROP SERIES FROM m WHERE {condition}", "db")
    migration.transfer()
    assert migration.counts() == (0, 0, 10)


def test_a_client_that_switched_before_the_others_is_not_a_deletion(migration, server):
    start = MONDAY + 5000 * WEEK
    server.write("db", points("m,h=a v=1", 10, start))
    migration.transfer()
    server.write("db", f"m,h=late v=1 {start}")
    migration.write_to_target(points("m,h=switched v=1", 10, start))
    migration.transfer()
    assert migration.counts() == EQUAL


def test_a_double_backslash_in_a_tag_blocks_nothing(migration, server):
    server.write("db", [rf'a,l=C:\\ Used,z=1 s="ok" {MONDAY}', *points("b v={n}", 30000)])
    server.flush()
    assert migration.transfer()["stored_values"] == 30001
    assert rows(migration.target) == rows(server)


def test_shards_from_before_a_change_of_duration_keep_their_bounds(migration, server):
    server.query("ALTER RETENTION POLICY autogen ON db SHARD DURATION 1d")
    server.write("db", [f"m v=1i {MONDAY + DAY}", f"m v=1.5 {MONDAY + 2 * DAY}", f"twice v=1 {MONDAY + DAY}"])
    server.query("ALTER RETENTION POLICY autogen ON db SHARD DURATION 7d")
    server.write("db", [f"twice v=0 {MONDAY}", f"twice v=2 {MONDAY + DAY}"])
    migration.transfer(accept=["values-unsent"])
    assert sorted(rows(migration.target).values()) == [0, 1, 1.5, 2]
    overlaps = (
        len(server.query("SELECT v FROM twice", "db")[0]["values"]) == 3
    )  # later versions create no overlapping shards
    assert [one["value"] for one in migration.unsent()] == ["1.0"] * overlaps
    assert migration.counts() == EQUAL
    assert migration.target.query("SHOW RETENTION POLICIES ON db")[0]["values"][0][2] == "168h0m0s"


def test_rejected_values_are_saved_and_can_be_accepted(migration, server):
    server.write("db", points("m good={n},bad={n}.5"))
    migration.write_to_target(f"m bad=1i {MONDAY + DAY}")
    failure = migration.failure()
    assert (failure["reason"], failure["stored_values"], len(migration.unsent())) == ("refused", 200, 200)
    assert "field type conflict" in failure["msg"]
    assert migration.failure()["refused_values"] == 200
    assert not migration.compare(accept=["values-extra"])["equal"]
    assert migration.compare(accept=["values-extra", "values-unsent"])["equal"]
    migration.target.query("DROP MEASUREMENT m", "db")
    assert migration.counts() == (200, 0, 0)
    assert (migration.transfer()["stored_values"], migration.unsent()) == (400, [])


def test_the_first_and_last_possible_time_arrive_or_are_named(migration, server):
    server.write("db", [f"m v=1 {stamp}" for stamp in (*production.ALL_TIME, 0, -1)])
    sent = migration.transfer(accept=["values-unsent"])
    assert sent["stored_values"] + len(migration.unsent()) == 4
    assert {one["time"] for one in migration.unsent()} <= {production.ALL_TIME[0]}
    assert migration.counts() == EQUAL


def test_query_limits_of_the_target(server, start_server, tmp_path):
    target = start_server({"http": {"max-row-limit": 2}, "coordinator": {"max-select-series": 5}})
    migration = Migration(server, [target], tmp_path)
    for name in "abcde":
        server.query(f"CREATE DATABASE {name}")
    server.write("e", points("m v={n}"))
    migration.metadata()
    migration.transfer()
    assert migration.counts() == EQUAL


@pytest.mark.parametrize("target_index", ["inmem", "tsi1"])
def test_a_measurement_above_max_select_series_is_read_in_parts(migration, server, target_index):
    for node in migration.nodes:
        node.config.setdefault("data", {})["index-version"] = target_index
        node.config["coordinator"] = {"max-select-series": 5}
        node.restart()
    tagged = [f"wide,dc=o'{number % 3},host=h{number} v=1,dc=2 1" for number in range(60)]
    server.write("db", [*tagged, "wide v=1 1", "wide,host=a\rb v=1 1", "wide,zone=z v=1 1"])
    migration.transfer()
    assert migration.counts() == EQUAL
    migration.write_to_target(["wide v=2 1", "wide,dc=new v=1 1"])
    migration.target.query("DROP SERIES FROM wide WHERE host = 'h7'", "db")
    assert migration.counts() == (2, 1, 1)


def test_write_limits_are_set_after_the_transfer(migration, server):
    if "pastWriteLimit" not in server.query("SHOW RETENTION POLICIES ON db")[0]["columns"] or migration.cluster:
        pytest.skip("needs InfluxDB 1.12 on both sides")
    server.write("db", points("m v={n}"))
    server.query("ALTER RETENTION POLICY autogen ON db DURATION INF FUTURE LIMIT 1h PAST LIMIT 2h")
    migration.metadata()
    migration.transfer()
    assert [migration.metadata(write_limits=True)["changed"] for _run in range(2)] == [True, False]
    assert migration.target.query("SHOW RETENTION POLICIES ON db")[0]["values"][0][4:6] == ["1h0m0s", "2h0m0s"]
    assert migration.counts() == EQUAL


def test_each_data_node_is_read(migration, server, start_server):
    server.write("db", points("m v={n}"))
    migration.transfer()
    lagging = start_server()
    lagging.query("CREATE DATABASE db")
    lagging.write("db", points("m v={n}", 199))
    migration.nodes = [*migration.nodes, lagging]
    assert f":{lagging.port} has none" in objection(migration.compare()["comparison"])


def test_a_long_field_is_narrowed_in_several_passes_and_windows(migration, server, monkeypatch):
    monkeypatch.setattr(narrowing, "VALUES_PER_PASS", 4000)
    monkeypatch.setattr(narrowing, "VALUES_IN_MEMORY", 10)
    lines = points("m v={n}", 10000, step=60 * SECOND)
    server.write("db", lines)
    migration.write_to_target([line for number, line in enumerate(lines) if number % 100])
    assert migration.counts() == (100, 0, 0)


def test_a_target_that_only_speaks_json(migration, server, monkeypatch):
    monkeypatch.setattr(reader, "MSGPACK", "*/*")
    server.write("db", [*points('m,t=ü whole={n},mixed={n}e-1,i={n}i,s="é",b=t'), f"m big=1e20 {MONDAY}"])
    migration.transfer()
    migration.write_to_target(f"m,t=ü whole=7 {MONDAY}")
    assert migration.counts() == (0, 1, 0)
    assert "JSON" in migration.compare()["comparison"]["notes"][-1]


def test_a_database_without_a_default_policy_gets_none(migration, server):
    server.query("CREATE DATABASE bare WITH NAME gone")
    server.query("CREATE RETENTION POLICY autogen ON bare DURATION 1d REPLICATION 1")
    server.query("DROP RETENTION POLICY gone ON bare")
    migration.metadata()
    assert [(row[0], row[-1]) for row in migration.target.query("SHOW RETENTION POLICIES ON bare")[0]["values"]] == [
        ("autogen", False)
    ]


def test_verified_shards_are_read_again_only_after_a_change(migration, server):
    server.write("db", points("m v={n}", 3, step=WEEK))
    migration.transfer()
    shards = [{"id": number, "owners": [{"id": 1, "size": 9, "modified": "then"}]} for number in range(1, 20)]
    results = [migration.compare(shards=shards) for _run in range(2)]
    assert [(one["shards_read"], one["comparison"]["before"]["values"]) for one in results] == [(3, 3), (0, 3)]
    shards[0]["owners"][0]["modified"] = "now"
    assert migration.compare(shards=shards)["shards_read"] == 1
    server.write("db", f"m v=1 {MONDAY + 1}")
    assert migration.counts(shards=shards) == (1, 0, 0)
    assert migration.compare()["shards_read"] == 3


def meta_params(migration):
    address = {"host": migration.cluster.host, "port": migration.cluster.port}
    return migration.params(meta_nodes=[address], shared_secret=None, users=None, **address)


@needs_cluster
def test_the_cluster_reveals_changes_to_verified_shards(migration, server):
    server.write("db", points("m v={n}"))
    migration.transfer()
    migration.cluster.wait_until_cold()
    meta = UserApi(meta_params(migration))
    assert [migration.compare(shards=meta.shards())["shards_read"] for _run in range(2)] == [1, 0]
    for count in (1, 2):
        migration.target.query(f"DELETE FROM m WHERE time = {MONDAY + count * SECOND}", "db")
        assert migration.counts(shards=meta.shards()) == (count, 0, 0)


@needs_cluster
def test_users_keep_their_passwords(migration, server):
    server.query("CREATE USER \"rö ot\" WITH PASSWORD 'secret' WITH ALL PRIVILEGES")
    created = [copy_users(meta_params(migration), check_mode)["created"] for check_mode in (True, False, False)]
    assert created == [["rö ot"], ["rö ot"], []]
    migration.target.config["http"] = {"auth-enabled": True}
    migration.target.restart()
    assert replace(migration.target.client(), credentials=("rö ot", "secret")).query("SHOW USERS")
    with pytest.raises(LabError, match="authorization failed"):
        replace(migration.target.client(), credentials=("rö ot", "wrong")).query("SHOW USERS")


@needs_cluster
def test_a_transfer_ends_after_hinted_handoff(migration, server):
    server.write("db", points("m,n={n} v={n}"))
    last = migration.cluster.nodes[-1]
    last.stop()
    restart = threading.Timer(5, last.start)
    restart.start()
    migration.transfer()
    assert not restart.is_alive() and migration.counts(patience=0) == (0, 0, 0)


@needs_cluster
def test_a_comparison_waits_for_hinted_handoff(migration, server):
    server.write("db", f"m,n=0 v=0 {MONDAY}")
    migration.transfer()
    last = migration.cluster.nodes[-1]
    last.stop()
    for line in points("m,n={n} v={n}")[:30]:
        server.write("db", line)
        migration.target.write("db", line)
    time.sleep(4)  # the retries become rarer
    migration.transfer(patience=0)
    last.start()
    assert migration.counts() == (0, 0, 0)


def test_a_namesake_is_confirmed_by_its_password(start_server):
    target = start_server({"http": {"auth-enabled": True}}, credentials=("root", "x"))
    target.query("CREATE USER root WITH PASSWORD 'x' WITH ALL PRIVILEGES")
    for name in ("same", "other", "unknown"):
        target.query(f"CREATE USER {name} WITH PASSWORD 'é'")
    users = [{"name": name, "admin": False, "grants": {"db": "READ"}} for name in ("same", "other", "unknown", "new")]
    metadata = {"databases": [{"name": "db", "retention_policies": [], "continuous_queries": []}], "users": users}
    login = {"host": target.host, "port": target.port, "username": "root", "password": "x"}
    found = execute(
        influxdb_metadata, {"metadata": metadata, "passwords": {"same": "é", "other": "y", "new": "z"}, **login}, True
    )
    assert found["namesakes"] == {"other": ["READ on db"], "unknown": ["READ on db"]}

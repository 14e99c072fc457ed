# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The trial finds what only the live server knows, and nothing on a healthy one, whatever its clients do."""

from __future__ import annotations

import getpass
import itertools
import re
import shutil
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress

import pytest
from trial import Trial, close_segment, lose_wal_in_new_version

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import (
    count_cost,
    shards_to_count,
    value_counts,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import served as comparison
from dbfleet_lab.clients.production_clients import Clients
from dbfleet_lab.shell import LabError

extra = pytest.mark.extra
with_all_rounds = pytest.mark.parametrize("rounds", [comparison.ROUNDS])


@pytest.fixture
def rounds():
    """Each round starts a server. One confirmation suffices, unless clients delete or overwrite."""
    return 2


@pytest.fixture
def served(server, tmp_path, monkeypatch, rounds):
    """A function that runs the trial of an upgrade and returns its comparison. No shard is counted merely because it is small or recent."""
    monkeypatch.setattr(comparison, "ROUNDS", rounds)
    monkeypatch.setattr(shards_to_count, "ALWAYS_COUNTED", 0)
    monkeypatch.setattr(shards_to_count, "BUDGET_SECONDS", 0)
    trial, numbers = Trial(server, tmp_path / "state"), itertools.count()

    def run(**options):
        result = trial.call(
            verify_files=False, replace=True, user=getpass.getuser(), run_id=str(next(numbers)), **options
        )
        assert result["problem"] == ""
        return result["served"] | {
            "queries": result["queries"],
            "gaps": " ".join(gap["message"] for gap in result["findings"]),
        }

    server.query("CREATE DATABASE db")
    yield run
    trial.call(state="absent")


@contextmanager
def repeating(*steps):
    stop = threading.Event()

    def repeat(step):
        for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
            with suppress(LabError, FileNotFoundError):
                step(number)

    with ThreadPoolExecutor(len(steps)) as pool:
        running = [pool.submit(repeat, step) for step in steps]
        try:
            yield
        finally:
            stop.set()
        for one in running:
            one.result()


def forget(server, lines):
    """Write lines, and take them out of the WAL again, so that only the server's memory has them."""
    segment = max(server.wal_dir.glob("db/*/*/*.wal"))
    before = segment.read_bytes()
    server.write("db", lines)
    segment.unlink()
    segment.write_bytes(before)


def test_points_in_memory_only_are_lost_although_clients_append_to_their_series(server, served, monkeypatch):
    monkeypatch.setattr(value_counts, "MAX_VALUES", 0)  # the strings only fill the segment
    now = time.time_ns()
    server.write("db", [f"m,host=a v=1 {now - 2 * 10**10 - moment}" for moment in range(3)])
    closed = close_segment(server, now)
    server.write("db", [f"m,host=a v=1 {now - 10**10 - moment}" for moment in range(1000)])
    closed.unlink()
    with repeating(lambda _: server.write("db", f"m,host=a v=1 {time.time_ns()}")):
        record = served()
    assert re.search(r'measurement "m": 3 of \d+ values are missing, .* "m,host=a"', record["differences"][1])
    assert record["lost_shards"] == ["db/autogen/1"]


@extra
def test_a_backup_saves_the_points_in_memory(server, served):
    server.write("db", "m v=1 1")
    forget(server, "m v=1 2")
    assert "1 of 2 values are missing" in served()["differences"][0]
    assert served(exclude=["db/autogen/1"])["differences"] == []
    server.flush()
    assert served()["differences"] == []


@extra
def test_a_forgotten_overwrite_is_a_loss(server, served):
    server.write("db", "m v=1 1")
    forget(server, "m v=2 1")
    assert "values have changed" in served()["differences"][0]


@pytest.mark.parametrize(
    ("first", "second"),
    [("1", "2"), ('"a"', '"b"'), pytest.param("true", "false", marks=extra)],
)
def test_an_overwrite_is_a_loss_if_the_wal_is_empty(server, served, first, second):
    server.write("db", f"m v={first} 1")
    server.flush()
    server.write("db", f"m v={second} 1")
    max(server.wal_dir.glob("db/*/*/*.wal")).write_bytes(b"")
    assert "values have changed" in served()["differences"][0]


@extra
def test_a_measurement_that_no_query_can_name_hides_no_loss(server, served):
    server.write("db", ["_series v=1 1", "m v=1 1"])
    forget(server, "m v=1 2")
    record = served(full_census=True)
    assert "1 of 2 values are missing" in record["differences"][0]
    assert "some fields of db/autogen" in record["gaps"]


@extra
def test_strings_that_are_only_counted_are_not_checked(server, served, monkeypatch):
    monkeypatch.setattr(value_counts, "MAX_VALUES", 1)
    server.write("db", ['m v="a" 1', 'm v="b" 2'])
    assert "overwrites of strings and booleans in the shards db/autogen/1" in served(full_census=True)["gaps"]


@pytest.mark.parametrize(
    "cover", [pytest.param("temporary file", marks=extra), pytest.param("backup", marks=extra), "flush"]
)
def test_a_later_change_of_the_directory_does_not_hide_a_lost_tombstone(server, served, monkeypatch, cover):
    server.write("db", [f"m a=1 {moment}" for moment in (0, 99)] + [f"m b=1 {moment}" for moment in range(100)])
    server.flush()
    server.query("DELETE FROM m WHERE time >= 30 AND time < 70", "db")
    tombstone = next(server.data_dir.rglob("*.tombstone"))
    tombstone.unlink()
    if cover == "flush":
        server.write("db", "n v=1 1")
        server.flush()
    elif cover == "backup":
        server.flush()  # runs influxd backup, which has nothing to flush here
    else:
        tombstone.with_suffix(".tmp").touch()
    assert "that no deleted value returns in the shards db/autogen/1" in served()["gaps"]
    monkeypatch.setattr(shards_to_count, "BUDGET_SECONDS", 1)
    record = served()
    assert "40 values appear in addition to 60" in record["surplus"][0]
    assert "deleted value" not in record["gaps"]


@extra
@pytest.mark.parametrize("index", ["inmem"])
def test_a_restart_causes_no_count_and_a_new_field_hides_no_lost_tombstone(server, served, monkeypatch):
    monkeypatch.setattr(shards_to_count, "BUDGET_SECONDS", 1)
    server.write("db", [f"m v=1 {moment}" for moment in range(100)])
    server.flush()
    server.restart()
    assert served()["probed_shards"] == 1
    server.query("DELETE FROM m WHERE time >= 30 AND time < 70", "db")
    next(server.data_dir.rglob("*.tombstone")).unlink()
    assert "40 values appear" in served()["surplus"][0]
    server.write("db", "m added=1 1")
    assert "40 values appear" in served()["surplus"][0]


@pytest.fixture
def twins(server, served, monkeypatch):
    """A shard that has changed since the start, and whose count leaves out the twins b and c of the field a."""
    monkeypatch.setattr(shards_to_count, "BUDGET_SECONDS", 1)
    monkeypatch.setattr(shards_to_count, "ALL_FIELDS_SECONDS", 0)
    server.config["data"]["query-log-enabled"] = True
    server.restart()
    server.write("db", [f'm a=1,b=2i,c="s" {moment}' for moment in range(100)])
    server.flush()
    server.write("db", [f'm a=1,b=2i,c="s" {moment}' for moment in (100, 101)])


@pytest.mark.parametrize("index", ["inmem", pytest.param("tsi1", marks=extra)])
def test_one_twin_shows_a_lost_tombstone(server, served, twins):
    record = served()
    assert (record["differences"], record["probed_shards"], record["rounds"]) == ([], 1, 1)
    assert "deleted value" not in record["gaps"]
    server.query("DELETE FROM m WHERE time >= 30 AND time < 70", "db")
    next(server.data_dir.rglob("*.tombstone")).unlink()
    assert "at least 40 values appear in addition to 62" in served()["surplus"][0]
    assert set(re.findall(r"count\((\w)::field", server.log_file.read_text())) == {"a"}


@extra
def test_a_rewrite_of_one_twin_hides_no_lost_tombstone(server, served, twins):
    server.query("DELETE FROM m WHERE time >= 30 AND time < 70", "db")
    next(server.data_dir.rglob("*.tombstone")).unlink()
    server.write("db", [f"m a=3 {moment}" for moment in range(30, 70)])
    assert 'field "b"' in served()["surplus"][0]


@pytest.mark.parametrize(
    "lost", ["b=3i 1", pytest.param('c="t" 1', marks=extra), pytest.param("b=0i 200", marks=extra)]
)
def test_a_forgotten_write_to_an_uncounted_twin_is_a_loss(server, served, twins, lost):
    segment = max(server.wal_dir.glob("db/*/*/*.wal"))
    before = segment.read_bytes()
    server.write("db", f"m {lost}")
    segment.write_bytes(before)  # a removed segment would be a reason of its own to count every field
    assert f'field "{lost[0]}"' in served()["differences"][0]


@extra
@pytest.mark.parametrize("segment_is", ["open", "closed"])
def test_writers_hide_no_forgotten_write_to_an_uncounted_twin(server, served, twins, monkeypatch, segment_is):
    monkeypatch.setattr(shards_to_count, "FLUSH_SECONDS", 0)
    segment = max(server.wal_dir.glob("db/*/*/*.wal"))
    before = segment.read_bytes()
    server.write("db", "m b=3i 1")
    if segment_is == "closed":  # a start continues the last segment, unless that is empty
        server.stop()
        segment.with_name(f"_{int(segment.stem[1:]) + 1:05}.wal").write_bytes(before)
        server.start()
    segment.write_bytes(before)
    with repeating(lambda number: server.write("db", f"busy v=1 {number}")):
        record = served()
    assert any('field "b"' in difference for difference in record["differences"])


@pytest.mark.parametrize("linked", ["db/autogen", pytest.param("db", marks=extra)])
def test_a_link_that_a_restart_ignores_is_a_loss(server, served, linked):
    server.write("db", [f"m,n={number} v=1 1" for number in range(5)])
    shutil.move(server.data_dir / linked, server.directory / "disk")
    (server.data_dir / linked).symlink_to(server.directory / "disk")
    assert "5 of 5 values are missing" in served()["differences"][0]


@extra
@pytest.mark.parametrize("index", ["tsi1"])
@pytest.mark.parametrize("level", ["points", "series"])
def test_series_that_only_the_index_in_memory_has_are_lost(server, served, level):
    server.write("db", [f"m,n={number} v=1 1" for number in range(650)])
    server.flush()
    for log in server.data_dir.glob("db/*/*/index/*/*.tsl"):
        log.write_bytes(b"")
    assert ": 650 of 650 " in served(level=level)["differences"][0]


@extra
def test_metadata_in_memory_only_is_lost(server, served):
    saved = (server.meta_dir / "meta.db").read_bytes()
    server.query("CREATE DATABASE later")
    (server.meta_dir / "meta.db").write_bytes(saved)
    assert 'Database "later" is gone' in served(level="metadata")["differences"]


@pytest.mark.parametrize("index", [pytest.param("inmem", marks=extra), "tsi1"])
@pytest.mark.parametrize("limit", ["server", pytest.param("memory", marks=extra)])
def test_large_queries_are_split_without_naming_series(server, served, limit, monkeypatch):
    if limit == "server":
        server.config["coordinator"] = {"max-select-series": 50, "max-concurrent-queries": 1}
    else:
        monkeypatch.setattr(count_cost, "CURSORS_PER_REQUEST", 100)
    server.config["data"]["query-log-enabled"] = True
    server.restart()
    tags = [f",id={'x' * 64}{number}" for number in range(300)] + [f",ü=/{chr(code)}]" for code in range(192, 292)]
    server.write("db", [f'm{tag} a=1,b="s" 1' for tag in (*tags, "")] + ["other a=true 1", "big a=1.7e308 1"])
    server.flush()
    server.write("db", "big a=1.7e308 2")
    before = server.log_file.stat().st_size
    record = served(full_census=True)
    assert (record["differences"], record["skipped"], record["before"]["values"]) == ([], [], 805)
    log = server.log_file.read_bytes()[before:]
    assert log.count(b"GROUP BY") > 8
    assert b"x" * 64 not in log


@with_all_rounds
@pytest.mark.parametrize("index", [pytest.param("inmem", marks=extra), "tsi1"])
def test_a_healthy_server_passes_under_production_clients(server, model, served):
    with Clients(server.client(), model, interval=0.01):
        probed, record = served(), served(full_census=True)
    assert [(one["differences"], one["skipped"]) for one in (probed, record)] == [([], [])] * 2
    assert record["before"]["values"] > 1700


@extra
@with_all_rounds
def test_clients_that_drop_and_rewrite_the_same_data_cause_no_loss(server, served):
    lines = [f"m,n={number} v=1 {moment}" for number in range(20) for moment in range(5)]

    def rewrite(database, statement):
        def step(_number):
            server.query(statement, database)
            server.query(f"CREATE DATABASE {database}")
            server.write(database, lines)
            time.sleep(0.02)

        server.query(f"CREATE DATABASE {database}")
        return step

    steps = rewrite("a", "DROP DATABASE a"), rewrite("b", "DROP MEASUREMENT m"), rewrite("c", "DELETE WHERE time > 1")
    with repeating(
        *steps, lambda number: server.write("db", f"m v={number % 2} 1"), lambda _: server.flush("db", "b", "c")
    ):
        for full_census in (True, True, False):
            assert served(full_census=full_census)["differences"] == []


@pytest.mark.parametrize("index", ["inmem", pytest.param("tsi1", marks=extra)])
def test_a_healthy_server_counts_nothing(server, served):
    server.write("db", [f"m,n={number} v=1 {week * 10**15}" for number in range(20) for week in range(3)])
    server.flush()
    server.config["data"]["query-log-enabled"] = True
    server.restart()
    server.write("db", ["m,n=1 v=2 0", 'm,n=new s="text" 1'])
    record = served()
    assert (record["differences"], record["probed_shards"], record["rounds"]) == ([], 3, 1)
    assert b"SELECT" not in server.log_file.read_bytes()


def test_a_delete_that_the_wal_lacks_is_a_surplus(server, served):
    server.write("db", [f"{name} v=1 {moment}" for name in "mn" for moment in range(100)])
    segment = max(server.wal_dir.glob("db/*/*/*.wal"))
    before = segment.read_bytes()
    server.query("DELETE FROM m WHERE time >= 30 AND time < 70; DROP MEASUREMENT n", "db")
    segment.write_bytes(before)
    record = served()
    assert [one.split(": ")[1].split(",")[0] for one in record["surplus"]] == [
        "40 values appear in addition to 60",
        "100 values appear in addition to 0",
    ]
    assert (record["differences"], record["lost_shards"], record["unopened_shards"]) == (record["surplus"], [], [])
    server.flush()
    assert served()["differences"] == []


@pytest.mark.parametrize("has_other_shard", [True, False])
def test_a_shard_that_the_live_server_could_not_open_is_named(server, served, has_other_shard):
    server.write("db", [f"m v=1 {moment}" for moment in range(100)])
    server.flush()
    [shard] = server.data_dir.glob("db/autogen/*")
    if has_other_shard:
        server.write("db", "m v=1")
    server.stop()
    shard.rename(server.directory / "unreadable")
    server.start()
    (server.directory / "unreadable").rename(shard)
    record = served()
    assert record["unopened_shards"] == record["surplus_shards"] == [f"db/autogen/{shard.name}"]


def test_a_lost_tombstone_is_a_surplus_until_the_delete_is_repeated(server, served):
    server.write("db", [f"m,n={name} {name}=1 {moment}" for name in "ab" for moment in range(100)])
    server.flush()
    time.sleep(4 * shards_to_count.SAME_EVENT)
    delete = "DELETE FROM m WHERE n = 'b' AND time >= 30 AND time < 70"
    server.query(delete, "db")
    next(server.data_dir.rglob("*.tombstone")).unlink()
    assert 'at least 40 values appear in addition to 60, first in series "m,n=b"' in served()["surplus"][0]
    server.query(delete, "db")
    assert served()["differences"] == []


@pytest.mark.parametrize("how", ["moved away", pytest.param("added", marks=extra)])
def test_a_shard_with_other_files_than_the_server_has_open_is_counted(server, served, how):
    for name in "mn":
        server.write("db", f"{name} v=1 1")
        server.flush()
    file = max(server.data_dir.rglob("*.tsm"))
    moved = file.rename(server.directory / "aside")
    if how == "added":
        server.restart()
        moved.rename(file)
    assert f'"n": 1 {"values appear" if how == "added" else "of 1"}' in served()["differences"][0]


def test_the_queries_of_the_operator_are_compared_while_clients_write(server, served, monkeypatch, tmp_path):
    server.write("db", ["old v=1 1", f"m v=1.5 {time.time_ns() - 10**11}"])
    server.flush()
    server.write("db", "old v=2 1")
    lose_wal_in_new_version(monkeypatch)
    limited = tmp_path / "limited.conf"
    limited.write_text(server.config_file.read_text() + "[coordinator]\nmax-select-buckets = 100\n")
    configs = {"config": str(limited), "running_config": str(server.config_file)}
    texts = {
        "SELECT mean(v) FROM m WHERE time > now() - 1h GROUP BY time(1m) fill(none)": "same",
        "SELECT v FROM old": "differs",
        "SELECT count(v) FROM (SELECT v FROM m)": "same",
        "SELECT max(v) FROM m WHERE time > now() - 1h GROUP BY time(1s)": "fails",
        "SELECT no_such_function(v) FROM m": "invalid",
        "SHOW DIAGNOSTICS": "changing",
    }
    with repeating(lambda number: server.write("db", f"m v={number}")):
        queries = [{"database": "db", "query": text} for text in texts]
        found = served(queries=queries, level="metadata", **configs)["queries"]
    assert {one["name"]: one["result"] for one in found} == texts
    assert (found[0]["trial"]["rows"], found[1]["examples"]) == (1, ["old time=1,v=2", "old time=1,v=1"])


def test_the_fields_that_a_series_lacks_count_toward_the_cost(server, served, monkeypatch):
    monkeypatch.setattr(shards_to_count, "ALWAYS_COUNTED", 1 << 20)
    monkeypatch.setattr(count_cost, "SPARSE_CURSORS", 1000)
    monkeypatch.setattr(count_cost, "STATEMENT_MEMORY", 2000 * count_cost.CURSOR_BYTES)
    server.config["data"]["query-log-enabled"] = True
    server.restart()
    server.write("db", [f"all\\ metrics,id={number} metric{number}=1 1" for number in range(60)])

    record = served()
    assert (record["differences"], record["probed_shards"]) == ([], 1)
    assert "influxdb_trial_full_census counts them" in record["gaps"]
    assert "SELECT count(" not in server.log_file.read_text()

    assert served(full_census=True)["before"]["values"] == 60
    assert server.log_file.read_text().count("SELECT count(") >= 4

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Trouble that only a restart exposes is named before it: by the data check, the trial of a rollback, or the verification."""

from __future__ import annotations

import getpass
import json
import os
import shutil
import struct

import pytest
from trial import Trial, close_segment

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.snapshot import placement
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.verification import data_findings
from dbfleet_lab.shell import wait_until

extra = pytest.mark.extra
tsi1 = pytest.mark.parametrize("index", ["tsi1"])


@pytest.fixture(autouse=True)
def database(server):
    server.query("CREATE DATABASE db")


def series(numbers, value="1"):
    return [f"m,n={number} v={value} 1" for number in numbers]


def empty_index_logs(server):
    for log in server.data_dir.glob("db/*/*/index/*/*.tsl"):
        log.write_bytes(b"")


def add_integers(server, start_server):
    """Add a TSM file with the same field as an integer."""
    other = start_server()
    other.query("CREATE DATABASE db")
    other.write("db", series(range(500, 650), "1i"))
    other.flush()
    shutil.copy(next(other.data_dir.glob("db/*/*/*.tsm")), server.data_dir / "db/autogen/1/000000009-000000001.tsm")


@pytest.mark.parametrize("position", [0, pytest.param(1, marks=extra)])
def test_a_missing_wal_segment_is_damage_until_the_cache_is_flushed(server, change, position):
    server.config["data"]["cache-snapshot-memory-size"] = "200m"
    server.restart()
    server.write("db", "m v=1 1")
    closed = [close_segment(server) for _segment in range(position + 1)]
    closed[position].unlink()
    result = change.check(level="metadata")
    assert [closed[position].name in one for one in result["damage"]] == [True]
    assert result["baseline"]["damaged"] == ["db/autogen/1"]
    server.flush()
    assert change.check(level="metadata")["damage"] == []


def test_the_gap_that_a_start_leaves_in_the_wal_is_no_damage(server, change):
    server.write("db", "m v=1 1")
    server.stop()
    (server.wal_dir / "db/autogen/1/_00002.wal").touch()
    server.start()
    server.write("db", "m v=1 2")
    assert sorted(os.listdir(server.wal_dir / "db/autogen/1")) == ["_00001.wal", "_00003.wal"]
    assert change.check()["damage"] == []


def test_a_linked_policy_is_damage(server, change):
    server.write("db", series(range(5)))
    shutil.move(server.data_dir / "db/autogen", server.directory / "disk")
    (server.data_dir / "db/autogen").symlink_to(server.directory / "disk")
    [damage] = change.check()["damage"]
    assert f"{server.data_dir}/db/autogen is a symbolic link" in damage


@tsi1
@pytest.mark.parametrize("later", [0, pytest.param(100, marks=extra)])
def test_an_emptied_index_log_is_damage(server, change, later):
    server.write("db", series(range(100)))
    assert change.check()["damage"] == []
    empty_index_logs(server)
    server.write("db", series(range(99, 100 + later)))
    assert ".tsl lacks series" in change.check()["damage"][0]


def test_the_series_file_of_internal_is_checked(server, change):
    server.query("CREATE DATABASE _internal")
    server.write("_internal", "m v=1 1")
    with (server.data_dir / "_internal/_series/00/0000").open("r+b") as stream:
        stream.write(b"XXXX")
    assert "_internal/_series/00/0000 is damaged" in change.check()["damage"][0]


@tsi1
@pytest.mark.parametrize("baseline", ["current", pytest.param("released", marks=extra)])
def test_unserved_series_excuse_only_themselves(server, change, baseline):
    server.write("db", series(range(150)))
    server.flush()
    server.stop()
    empty_index_logs(server)
    server.start()
    server.write("db", series(range(150, 650)))
    server.flush()
    stored = change.check()["baseline"]
    if baseline == "released":
        stored = {**stored, "unserved": {"db/autogen/1": {"m": 100}}}
        del stored["unserved_names"]
        (change.backup_dir / "checked.json").write_text(json.dumps(stored))
    change.restart()
    assert change.verify()["differences"] == []
    if baseline == "current":
        change.restart(lambda: empty_index_logs(server))
        assert 'not served, first in series "m,n=150"' in change.verify()["differences"][0]


@extra
@tsi1
def test_a_rollback_is_not_blamed_for_what_the_new_version_did_not_serve(server, change, start_server):
    server.write("db", series(range(5)))
    server.flush()
    change.check()
    change.restart()
    change.conclude(change.verify())
    upgrade = (change.backup_dir / "checked.json").read_text()
    add_integers(server, start_server)
    server.restart()
    baseline = change.check()["baseline"]
    (change.backup_dir / "checked.json").write_text(upgrade)
    change.restart(rollback=True)
    assert change.verify()["differences"]
    (change.backup_dir / "checked-rollback.json").write_text(json.dumps(baseline))
    assert change.verify()["differences"] == []


def test_two_types_are_damage_without_an_index_on_disk(server, change, start_server):
    server.write("db", series(range(5)))
    add_integers(server, start_server)
    [damage] = change.check()["damage"]
    assert '"m,n=0", field "v" is float but series "m,n=500", field "v" is integer' in damage


def test_a_field_that_was_dropped_may_change_its_type(server, change):
    server.write("db", [*series(range(5)), "other v=1 1"])
    server.flush()
    [old] = server.data_dir.glob("db/*/*/*.tsm")
    content = old.read_bytes()
    server.query("DROP MEASUREMENT m", "db")
    server.write("db", series(range(5), "1i"))
    tombstone = old.with_suffix(".tombstone")
    wait_until("the tombstones are compacted", lambda: not old.exists() and not tombstone.exists())
    old.write_bytes(content)
    tombstone.write_text("".join(f"m,n={number}#!~#v\n" for number in range(5)))
    assert change.check()["damage"] == []


@tsi1
@pytest.mark.parametrize(("old", "lost"), [("1.8.10", []), pytest.param("1.6.7", ["db/autogen/1"], marks=extra)])
def test_a_rollback_keeps_a_shard_with_two_types_unless_it_rebuilds_the_index(
    server, change, start_server, tmp_path, old, lost
):
    server.write("db", series(range(500)))
    server.flush()
    add_integers(server, start_server)
    server.restart()
    result = change.check()
    assert (result["damage"], list(result["conflicts"])) == ([], ["db/autogen/1"])
    log = server.data_dir / "db/autogen/1/fields.idxl"
    earlier = log.with_suffix(".idx").read_bytes()
    server.write("db", "m,n=0 w=1 1")
    if not log.exists():  # as 1.11 and later record it
        log.with_suffix(".idx").write_bytes(earlier)
        log.write_bytes(struct.pack("<Q", 12) + b"\x0a\x0a\x0a\x01m\x12\x05\x0a\x01w\x10\x01")
    trial = Trial(server, tmp_path / "state")
    storage = {"from_version": old, "to_version": "1.12.4", "index_version": "tsi1"}
    program = os.environ.get("DBFLEET_OLD_INFLUXD", str(server.binary))
    served = trial.call(verify_files=False, storage=storage, program=program, user=getpass.getuser())["served"]
    trial.call(state="absent")
    assert (served["lost_shards"], served["before"]["values"]) == (lost, 501)
    assert log.exists()


@pytest.mark.parametrize(("index", "count"), [("tsi1", 1), pytest.param("inmem", 0, marks=extra)])
def test_a_compaction_by_the_start_script_is_a_difference(server, change, count):
    def compact():
        """An empty segment without its padding, as influx_inspect leaves it."""
        segments = server.data_dir.glob("db/_series/*/0000")
        os.truncate(next(one for one in segments if not one.read_bytes()[5]), 5)

    server.write("db", "m v=1 1")
    change.check()
    change.restart(compact)
    assert ["compacted the series file of db" in one for one in change.verify()["differences"]] == [True] * count


def test_a_snapshot_that_can_pin_more_than_is_free_is_a_blocker(server, change, monkeypatch):
    server.write("db", [f'm s="{os.urandom(20000).hex()}" {moment}' for moment in range(50)])
    server.flush()
    for free, expected in ((1 << 20, ["snapshot-space", "estimate"]), (4 << 20, ["estimate"])):
        disk = {"free": placement.RESERVE + free, "device": 1}
        monkeypatch.setattr(placement, "free_space", lambda _path, disk=disk: disk)
        assert [one["id"] for one in data_findings(change.check(), "")] == expected

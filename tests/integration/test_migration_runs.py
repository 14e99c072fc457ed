# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selection, bad input, check mode, interruption and resumption of a transfer."""

from __future__ import annotations

import os
import shutil
import signal
import time

import pytest
from migration import rows

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import detach
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer import compare, transfer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import coverage
from dbfleet_lab.datasets.production_model import WEEK


@pytest.fixture(autouse=True)
def three_shards(migration, server):
    for week in range(3):
        server.write("db", [f"m v={n} {week * WEEK + n}" for n in (1, 2)])


def test_only_the_selected_time_is_sent_and_the_rest_later(migration):
    selection = {"start": "1970-01-01T00:00:00.000000002Z", "end": "1970-01-08T00:00:00.000000001Z"}
    assert migration.transfer(**selection)["stored_values"] == 2
    assert not migration.transfer(**selection)["changed"]
    assert (migration.counts(**selection), migration.counts()) == ((0, 0, 0), (4, 0, 0))
    assert migration.transfer()["stored_values"] == 4


def test_bad_input_is_rejected_before_anything_is_sent(migration, server, tmp_path):
    absent = str(tmp_path / "absent")
    for options in (
        {"databases": ["no"]},
        {"retention_policy": "no"},
        {"data_dir": absent},
        {"wal_dir": absent},
        {"connections": 0},
    ):
        assert migration.failure(**options)["reason"] == "source"
    assert migration.failure(data_nodes=[])["reason"] == "server"
    migration.target.query("ALTER RETENTION POLICY autogen ON db DURATION 5200w")
    assert '"autogen" on "db"' in migration.failure()["msg"]
    shutil.rmtree(server.data_dir / "db/autogen/1")
    (server.data_dir / "db/autogen/1").touch()
    assert "not in the format tsm1" in migration.failure()["msg"]
    assert rows(migration.target) == {}


def test_check_mode_writes_nothing(migration):
    assert migration.transfer(check_mode=True)["changed"]
    assert migration.counts(check_mode=True) == (6, 0, 0)
    assert not migration.directory.exists()


def test_a_recreated_database_is_filled_again(migration):
    migration.transfer()
    migration.target.query("DROP DATABASE db")
    migration.metadata()
    assert migration.transfer()["stored_values"] == 6


def test_a_damaged_shard_is_named_and_the_others_are_sent(migration, server):
    (server.data_dir / "db/autogen/2/000000009-000000001.tsm").write_bytes(b"damaged")
    failure = migration.failure()
    assert (failure["reason"], failure["stored_values"]) == ("unread", 4) and "000000009" in failure["msg"]
    assert coverage(migration.compare()["comparison"]) == "partly"


def test_an_unwritable_state_directory_is_named(migration):
    (migration.directory / "transfer").mkdir(parents=True)
    (migration.directory / "transfer/sent").touch()
    assert migration.failure()["reason"] == "state"


def test_a_killed_transfer_resumes_and_restores_the_shard_duration(migration, server, monkeypatch):
    server.query("ALTER RETENTION POLICY autogen ON db SHARD DURATION 1d")
    server.write("db", f"last v=1 {9 * WEEK}")
    server.query("ALTER RETENTION POLICY autogen ON db SHARD DURATION 7d")
    send = transfer.Transfer._send
    with monkeypatch.context() as patch:
        patch.setattr(
            transfer.Transfer,
            "_send",
            lambda job, chunk: send(job, chunk) if chunk.series == b"m" else os.kill(os.getpid(), signal.SIGKILL),
        )
        assert migration.failure(spawn=detach)["reason"] == "interrupted"
    assert migration.transfer()["stored_values"] == 1
    assert migration.target.query("SHOW RETENTION POLICIES ON db")[0]["values"][0][2] == "168h0m0s"


def test_a_shard_that_a_client_creates_during_the_transfer_is_not_overwritten(migration):
    def write_first(action, _log):
        migration.write_to_target("m v=177 1")
        action()

    assert migration.transfer(spawn=write_first)["conflicting_values"] == 1
    assert 177 in rows(migration.target).values()


def hold(monkeypatch, kind, is_released):
    process = kind.process

    def wait_first(job, span):
        deadline = time.time() + 60
        while not is_released(job) and time.time() < deadline:
            time.sleep(0.02)
        process(job, span)

    monkeypatch.setattr(kind, "process", wait_first)


def test_a_later_call_joins_and_no_secret_is_saved(migration, monkeypatch, tmp_path):
    hold(monkeypatch, transfer.Transfer, lambda _job: (tmp_path / "go").exists())
    assert migration.failure(spawn=detach, limit=0, username="admin", password="hunter2")["reason"] == "limit"
    assert migration.failure(databases=["db"])["reason"] == "running"
    assert migration.failure(limit=0)["started"] is False
    (tmp_path / "go").touch()
    assert migration.transfer(begin=False)["stored_values"] == 6
    assert not [file for file in migration.directory.rglob("*") if file.is_file() and b"hunter2" in file.read_bytes()]


def test_an_abandoned_comparison_does_not_block_the_next_run(migration, monkeypatch):
    hold(monkeypatch, compare.Comparison, lambda job: job.state.is_cancelled())
    with pytest.raises(FleetError, match="0 of 3"):
        migration.compare(spawn=detach, limit=0)
    assert migration.transfer()["stored_values"] == 6


def lock_node(migration, run_id):
    migration.directory.mkdir(exist_ok=True)
    write_json(str(migration.directory / "lock"), {"run_id": run_id})


def test_a_transfer_ends_when_its_run_loses_the_lock(migration, monkeypatch):
    lock_node(migration, "canceled")
    hold(monkeypatch, transfer.Transfer, lambda job: job.state.is_cancelled())
    assert migration.failure(spawn=detach, limit=0)["reason"] == "limit"
    (migration.directory / "lock").unlink()
    assert migration.failure(begin=False)["reason"] == "interrupted"
    assert len(rows(migration.target)) < 6


def test_the_run_that_takes_the_lock_over_finishes_the_transfer(migration, monkeypatch):
    lock_node(migration, "canceled")
    with monkeypatch.context() as patch:
        # The old job is still there when the next run calls.
        hold(patch, transfer.Transfer, lambda job: job.state.read("cancel"))
        assert migration.failure(spawn=detach, limit=0)["reason"] == "limit"
    lock_node(migration, "next")
    assert migration.transfer()["started"]
    assert migration.counts() == (0, 0, 0)


def test_a_transfer_that_began_without_a_lock_is_joined_by_a_run(migration, monkeypatch, tmp_path):
    hold(monkeypatch, transfer.Transfer, lambda _job: (tmp_path / "go").exists())
    assert migration.failure(spawn=detach, limit=0)["reason"] == "limit"
    lock_node(migration, "next")
    assert migration.failure(limit=0)["started"] is False
    (tmp_path / "go").touch()
    assert migration.transfer(begin=False)["stored_values"] == 6

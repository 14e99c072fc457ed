# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Snapshots stay intact while the server works, and can be restored."""

from __future__ import annotations

import errno
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import Lock
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.snapshot import (
    mirror,
    placement,
    restore,
    snapshot,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.interruption import contents, is_killed, lost
from dbfleet_lab.datasets import production
from dbfleet_lab.shell import wait_until


def fail_with(number):
    def fail(*_arguments):
        raise OSError(number, os.strerror(number))

    return fail


@pytest.mark.parametrize(("index", "mode"), [("tsi1", "link"), ("inmem", "copy")])
def test_a_restore_brings_back_the_stop_and_keeps_newer_data_aside(server, model, change, monkeypatch, mode):
    if mode == "copy":
        monkeypatch.setattr(os, "link", fail_with(errno.EXDEV))
        monkeypatch.setattr(placement.Mounts, "same", lambda *_paths: False)
    assert change.check()["snapshot"]["mode"] == mode
    change.restart()
    assert snapshot.before_upgrade(str(change.backup_dir)).manifest["mode"] == mode
    for statement in ("DROP SERIES WHERE host = 'host0'", "DROP USER grafana", "CREATE DATABASE newer"):
        server.query(statement, "telemetry")
    server.write("newer", "m v=1")
    change.restart(rollback=True, restore=True)
    assert change.verify()["differences"] == []
    assert production.differences(server.client(), model) == []
    assert list(server.directory.glob("wal.dbfleet-newer-1/newer/autogen/*/*.wal"))
    assert "data.dbfleet-newer-1" in change.notes[0]
    [again], _snapshots = change.hooks(rollback=True, restore=True)
    assert not again.undo(change.notes.append)


@pytest.mark.parametrize("calls", [0, 2])
def test_an_interrupted_restore_is_finished_by_any_rollback(server, model, change, monkeypatch, calls):
    change.check()
    change.restart()
    server.query("CREATE DATABASE newer")
    left = [None] * calls
    with monkeypatch.context() as patch, pytest.raises(IndexError):
        patch.setattr(restore, "sync_tree", lambda _path: left.pop())
        change.restart(rollback=True, restore=True)
    change.restart(rollback=True)
    assert production.differences(server.client(), model) == []
    assert b"newer" in (server.directory / "meta.dbfleet-newer-1/meta.db").read_bytes()


@pytest.mark.parametrize("step", [3, 5, 12], ids="killed at change {}".format)
def test_a_server_that_starts_during_an_interrupted_restore_loses_no_file(server, model, change, step):
    change.check()
    change.restart()
    server.query("CREATE DATABASE newer")
    server.write("newer", "m v=1")
    server.stop()
    [killed], _snapshots = change.hooks(rollback=True, restore=True)
    assert is_killed(lambda: killed.undo(print), step)

    server.start()
    for database in ("telemetry", "newer"):
        server.query(f"CREATE DATABASE {database}")
        server.write(database, "stray v=1")
    server.stop()
    directories = [path for part in ("meta", "data", "wal") for path in server.directory.glob(f"{part}*")]
    files = [content for directory in directories for content in contents(directory).values()]

    [resumed], _snapshots = change.hooks(rollback=True)
    assert resumed.undo(print)
    assert lost(files, [server.directory]) == []
    server.start()
    assert production.differences(server.client(), model) == []


def test_a_damaged_snapshot_is_not_restored(server, model, change):
    change.check()
    change.restart()
    min(change.backup_dir.glob("snapshots/1/data/telemetry/*/*/*.tsm")).unlink()
    with pytest.raises(FleetError, match="missing from the snapshot"):
        change.restart(rollback=True, restore=True)
    assert production.differences(server.client(), model) == []


def test_a_rollback_verifies_what_was_written_since_the_upgrade(server, model, change):
    change.check()
    change.restart()
    change.conclude(change.verify())
    lock = Lock(str(change.backup_dir / "snapshots/1/activity/lock"))
    wait_until("the capture has ended", lock.is_free)
    server.query("DROP SERIES WHERE host = 'host0'", "telemetry")
    server.query("CREATE DATABASE newer")
    server.write("newer", "m v=1")
    change.restart(min(server.wal_dir.glob("newer/*/*/*.wal")).unlink, rollback=True)
    [difference] = change.verify()["differences"]
    assert difference.startswith("Shard newer/autogen/")


def test_a_full_disk_does_not_prevent_a_rollback(server, model, change, monkeypatch):
    change.check()
    change.restart()
    change.conclude(change.verify())
    monkeypatch.setattr(mirror, "_copy", fail_with(errno.ENOSPC))
    change.restart(rollback=True)
    assert "No space left" in change.notes[0]
    assert "has no snapshot" in change.verify()["skipped"][0]


def test_links_go_beside_the_data_if_the_state_directory_is_on_another_disk(server, model, change, monkeypatch):
    monkeypatch.setattr(
        placement.Mounts, "same", lambda _self, _data, other: not other.startswith(str(change.backup_dir))
    )
    beside = server.directory / "data.dbfleet-snapshots"
    assert change.check()["snapshot"]["path"] == str(beside)
    change.restart()
    change.conclude(record := change.verify())
    assert record["differences"] == []
    assert min(beside.glob("*/telemetry/autogen/*/*.tsm")).stat().st_nlink == 2
    wait_until("the capture has ended", Lock(str(change.backup_dir / "snapshots/1/activity/lock")).is_free)
    snapshot.remove(str(change.backup_dir / "snapshots/1"))
    assert not beside.exists()

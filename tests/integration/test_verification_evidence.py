# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The data check and the verification on a real server, with each of their sources removed, emptied or garbled in turn."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.node_client import Api
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import rounds
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.check import Check
from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import objection
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence

RESPONSES = {
    evidence.REMOVED: b"",
    evidence.EMPTIED: b'{"results":[{"statement_id":0}]}',
    evidence.GARBLED: evidence.garbled(b""),
}


@pytest.fixture(autouse=True)
def loaded(server, monkeypatch):
    """One shard in a TSM file and one in the WAL. Nothing else changes them, so repeated reads need no pause."""
    monkeypatch.setattr(rounds, "PAUSE", 0.0)
    monkeypatch.setattr(rounds.persistent, "__defaults__", (0.0,))
    server.query("CREATE DATABASE db")
    server.query("CREATE USER reader WITH PASSWORD 'secret'")
    server.write("db", "m,host=a v=1 1000000000")
    server.flush("db")
    server.write("db", "m,host=a v=2 1500000000000000000")


def passes(change, **options):
    """Return whether the verification permits "done". The controller decides about a change without any record."""
    try:
        return not objection(change.verify(**options))
    except FleetError:
        return False


def spoil_responses(patch, prefix, way):
    respond = Api._response
    patch.setattr(
        Api,
        "_response",
        lambda api, params: [RESPONSES[way]] if params["q"].startswith(prefix) else respond(api, params),
    )


def records(change):
    """Return the files from which the verification learns about the change."""
    paths = ("checked.json", "snapshots/*/manifest.json", "snapshots/*/meta/meta.db", "snapshots/*/activity/*.*")
    return sorted(file for pattern in paths for file in change.backup_dir.glob(pattern))


def passing_variants(change, files, **options):
    passing = []
    for file in files:
        for way in evidence.WAYS:
            with evidence.spoiled_file(file, way):
                if passes(change, **options):
                    passing.append(f"{file.relative_to(change.backup_dir)} {way}")
    return passing


def test_no_lost_record_hides_a_loss_that_a_rollback_inherits(server, change):
    change.check()
    change.restart(min(server.wal_dir.glob("db/*/2/*.wal")).unlink)
    change.await_capture()
    change.restart(rollback=True)
    change.await_capture()
    assert not passes(change)
    assert len(records(change)) == 9
    assert passing_variants(change, records(change)) == []
    shutil.rmtree(change.backup_dir / "snapshots/1")
    assert not passes(change)


def test_an_intact_server_does_not_pass_without_its_snapshot(change):
    change.check()
    change.restart()
    change.await_capture()
    assert passes(change)
    snapshot = change.backup_dir / "snapshots/1"
    files = [snapshot / "manifest.json", *snapshot.glob("wal/db/*/2/*.wal")]
    assert len(files) == 2
    assert passing_variants(change, files) == []


def test_the_next_snapshot_does_not_replace_one_with_a_damaged_manifest(change):
    change.check()
    change.restart()
    change.await_capture()
    (change.backup_dir / "snapshots/1/manifest.json").write_text("")
    change.restart(rollback=True)
    assert sorted(path.name for path in change.backup_dir.glob("snapshots/*")) == ["1", "2"]
    assert "snapshots/1/manifest.json cannot be read" in change.verify()["skipped"][0]


def test_no_spoiled_response_passes_the_verification(change, monkeypatch):
    change.check()
    change.restart()
    change.await_capture()
    assert passes(change)
    passing = []
    for prefix in ("SHOW SHARDS", "SHOW DATABASES", "SHOW RETENTION", "SHOW USERS", "SELECT"):
        for way in evidence.WAYS:
            with monkeypatch.context() as patch:
                spoil_responses(patch, prefix, way)
                if passes(change):
                    passing.append(f"{prefix} {way}")
    assert passing == []


def test_a_data_node_that_lists_no_shard_does_not_pass_without_its_baseline(change, monkeypatch):
    change.check(cluster=True)
    change.restart()
    change.await_capture()
    assert passes(change, cluster=True)
    spoil_responses(monkeypatch, "SHOW SHARDS", evidence.EMPTIED)
    assert not passes(change, cluster=True)
    assert passing_variants(change, [change.backup_dir / "checked.json"], cluster=True) == []


def test_the_check_names_what_it_cannot_see(change, monkeypatch):
    assert change.check()["unseen"] == []
    for way in evidence.WAYS:
        with monkeypatch.context() as patch:
            spoil_responses(patch, "SHOW STATS", way)
            assert change.check()["unseen"] == ["wal_segments"]
    monkeypatch.setattr(procfs, "find", lambda *_arguments: [])
    assert change.check()["unseen"] == ["open_files"]


def test_an_orphaned_directory_with_the_same_id_hides_no_shard_from_the_check(server, change):
    paths = Check(change.params()).shards()
    for path in paths:
        (server.data_dir / "orphaned/autogen" / Path(path).name).mkdir(parents=True)
    assert len(paths) == 2
    assert Check(change.params()).shards() == paths

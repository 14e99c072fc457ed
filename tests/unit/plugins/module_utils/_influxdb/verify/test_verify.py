# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The verdict on one small shard, whose files a start or a client has changed. The server is a fake."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.query import QueryFailed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import integrity
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.snapshot.snapshot import Snapshot
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import job, start
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.check import Check
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.verify import Verification
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.verify.shard_files import (
    tombstone,
    tsm,
    wal_delete,
    wal_write,
)

SHARD = "db/rp/1"
OLD, NEW = "000000001-000000001.tsm", "000000002-000000001.tsm"
TOMBSTONE = "000000001-000000001.tombstone"
SEGMENT = "_00001.wal"
POINTS = {1: 10, 2: 20, 3: 30}
STOPPED, STARTING, OPENED, SERVING = 1000, 2000, 3000, 4000
"""Times in seconds. Clients can connect from OPENED on."""


class Server(object):
    """A data node that returns all of its points for every query."""

    is_clone = False

    def __init__(self):
        self.version = [1, 8, 10]
        self.points = dict(POINTS)
        self.is_listed = True
        self.failure = None

    def shards(self):
        shard = {"database": "db", "policy": "rp", "id": 1, "expiry": None}
        shard.update(start="1970-01-01T00:00:00Z", end="1970-01-02T00:00:00Z")
        if not self.is_listed:
            return []
        return [shard]

    def names(self, database, policy):
        return database, policy

    def series(self, _text, _database, _is_chunked):
        if self.failure:
            raise self.failure
        return [{"name": "m", "columns": ["time", "v"], "values": sorted(self.points.items())}]

    def query(self, _text, _database):
        return []


class Node(object):
    def __init__(self, root):
        self.root = root
        self.backup_dir = root.mkdir("backup")
        self.server = Server()
        self.baseline = {"level": "points", "expiry": {SHARD: None}, "files": {SHARD: {}}, "unserved_names": {}}
        self.write({OLD: tsm(m=POINTS)}, STOPPED)

    def path(self, name, root=None):
        part = "wal" if name.endswith(".wal") else "data"
        return (root or self.root).join(part, SHARD, name)

    def write(self, files, mtime):
        """Replace live files. None removes one."""
        for name, content in files.items():
            if self.path(name).exists():
                self.path(name).remove()
            if content is not None:
                self.path(name).write_binary(content, ensure=True)
                self.path(name).setmtime(mtime)

    def take_snapshot(self, number=1):
        directory = self.backup_dir.join("snapshots", str(number))
        directory.join("activity").ensure_dir()
        files = {}
        for live in self.root.visit(lambda path: path.isfile() and not path.relto(self.backup_dir), sort=True):
            copy = self.path(live.basename, directory)
            copy.write_binary(live.read_binary(), ensure=True)
            copy.setmtime(live.mtime())
            files[live.basename] = {"size": live.size(), "mtime": live.mtime()}
        manifest = {"purpose": "upgrade", "taken": STOPPED + 1, "whole_digests": True, "shards": {SHARD: files}}
        manifest["dirs"] = {part: str(self.root / part) for part in ("data", "wal", "meta")}
        directory.join("manifest.json").write(json.dumps(manifest))

    def capture(self, number=1):
        start.capture(Snapshot(str(self.backup_dir), number), OPENED)

    def verify(self):
        self.backup_dir.join("checked.json").write(json.dumps(self.baseline))
        return Verification(self.params()).run()["comparison"]

    def params(self):
        params = {name: spec.get("default") for name, spec in job.ARGUMENTS.items()}
        params.update({part + "_dir": str(self.root / part) for part in ("data", "wal", "meta")})
        params.update(backup_dir=str(self.backup_dir), cluster=True, interval=0)
        return params


@pytest.fixture
def node(tmpdir, monkeypatch):
    node = Node(tmpdir)
    monkeypatch.setattr(job.api2, "connect", lambda _params: node.server)
    monkeypatch.setattr(job.gc, "set_threshold", lambda _allocations: None)
    monkeypatch.setattr(integrity, "shards_with_removed_files", lambda _dirs: [])
    monkeypatch.setattr(time, "sleep", lambda _seconds: None)
    return node


def verdict(record):
    """Return the start of each difference, or else the sentence."""
    return "; ".join(text.split(", first in")[0] for text in record["differences"]) or record["sentence"]


VERIFIED = "all 3 values in 1 shard verified"
MISSING = "Shard db/rp/1: 1 value is missing"
CHANGED = "Shard db/rp/1: 1 value is changed"
UNDELETED = "Shard db/rp/1: 1 value is back after being deleted"


@pytest.mark.parametrize(
    ("at_stop", "by_server", "by_clients", "expected"),
    [
        ({}, {}, {}, VERIFIED),
        ({}, {OLD: None, NEW: tsm(m=POINTS)}, {}, VERIFIED),
        ({}, {NEW: tsm(m={4: 40}, other={1: 1})}, {}, VERIFIED),
        ({}, {OLD: None}, {}, "Shard db/rp/1: 3 values are missing"),
        ({}, {OLD: None, NEW: tsm(m={1: 10, 3: 30})}, {}, MISSING),
        ({}, {OLD: tsm(m={1: 10, 2: 21, 3: 30})}, {}, CHANGED),
        ({}, {NEW: tsm(m={2: 21})}, {}, CHANGED),
        ({}, {SEGMENT: wal_write("m", 2, 20.0)}, {}, CHANGED),
        ({}, {TOMBSTONE: tombstone("m", 2, 2)}, {}, MISSING),
        ({}, {SEGMENT: wal_write("m", 2, 21)}, {}, CHANGED),
        ({TOMBSTONE: tombstone("m", 2, 2)}, {TOMBSTONE: None}, {}, UNDELETED),
        ({SEGMENT: wal_write("m", 4, 40)}, {SEGMENT: None}, {}, MISSING),
        ({SEGMENT: wal_write("m", 4, 40)}, {SEGMENT: wal_write("m", 4, 41)}, {}, CHANGED),
        ({SEGMENT: wal_write("m", 3, 30)}, {SEGMENT: None, NEW: tsm(m={3: 30})}, {}, VERIFIED),
        ({}, {}, {TOMBSTONE: tombstone("m", 2, 2)}, VERIFIED),
        ({}, {OLD: None, NEW: tsm(m=POINTS)}, {SEGMENT: wal_write("m", 2, 21)}, VERIFIED),
        ({}, {OLD: None, NEW: tsm(m={1: 10, 3: 30})}, {SEGMENT: wal_delete("m", 2, 2)}, VERIFIED),
        ({}, {OLD: None, NEW: tsm(m={1: 10})}, {SEGMENT: wal_delete("m", 2, 2)}, MISSING),
        ({}, {OLD: None}, {NEW: tsm(m={1: 10, 2: 21, 3: 30})}, VERIFIED),
    ],
    ids=[
        "same files",
        "compacted",
        "values added",
        "file lost",
        "value lost",
        "file modified",
        "value overridden by a file",
        "integer became a float",
        "tombstone from the start",
        "value overridden by the WAL",
        "tombstone lost",
        "WAL lost",
        "WAL modified",
        "WAL flushed",
        "client deletes",
        "client overwrites",
        "client deletes, and a compaction applies it",
        "client deletes only one of the lost values",
        "client overwrites, and the WAL is flushed",
    ],
)
def test_only_what_clients_did_explains_a_difference(node, at_stop, by_server, by_clients, expected):
    node.write(at_stop, STOPPED)
    node.take_snapshot()
    node.write(by_server, STARTING)
    node.write(by_clients, SERVING)
    node.capture()
    assert verdict(node.verify()) == expected


def test_the_notes_count_what_clients_changed_during_the_start(node):
    node.take_snapshot()
    node.write({OLD: None, NEW: tsm(m={1: 10, 3: 30})}, STARTING)
    node.write({SEGMENT: wal_delete("m", 2, 2) + wal_write("m", 3, 31)}, SERVING)
    node.capture()
    record = node.verify()
    assert (record["before"]["values"], record["after"]["values"]) == (3, 2)
    assert record["notes"] == [
        "0 shards matched by checksum, 1 compared value by value",
        "While the server started, clients deleted 1 value and overwrote 1",
    ]


@pytest.mark.parametrize(("is_captured", "expected"), [(True, VERIFIED), (False, MISSING)])
def test_a_later_delete_looks_like_a_loss_only_without_a_capture(node, is_captured, expected):
    node.take_snapshot()
    if is_captured:
        node.capture()
    node.write({OLD: None, NEW: tsm(m={1: 10, 3: 30})}, SERVING)
    record = node.verify()
    assert verdict(record) == expected
    assert all(text.endswith("a later delete by a client looks the same") for text in record["differences"])


def test_a_file_that_the_operator_copies_back_clears_the_difference(node):
    node.take_snapshot()
    node.write({OLD: None}, STARTING)
    node.capture()
    assert OLD in node.verify()["differences"][0]
    node.write({OLD: tsm(m=POINTS)}, SERVING)
    assert verdict(node.verify()) == VERIFIED


def test_a_value_that_was_lost_at_the_first_of_two_starts_is_missing(node):
    node.take_snapshot(1)
    node.write({OLD: None, NEW: tsm(m={1: 10, 3: 30})}, STARTING)
    node.take_snapshot(2)
    node.capture(2)
    record = node.verify()
    assert (verdict(record), record["before"]["values"], record["snapshot"]) == (MISSING, 3, 2)


@pytest.mark.parametrize(("kept", "expected"), [({1: 10}, "series and fields"), ({}, "3 values are missing")])
def test_the_level_series_notices_only_a_field_that_is_gone(node, kept, expected):
    node.baseline["level"] = "series"
    node.take_snapshot()
    node.write({OLD: None, NEW: tsm(m=kept) if kept else None}, STARTING)
    node.capture()
    assert expected in verdict(node.verify())


def test_a_damaged_snapshot_is_a_difference_if_the_live_files_differ_from_it(node):
    node.take_snapshot()
    node.write({OLD: None, NEW: tsm(m=POINTS)}, STARTING)
    node.capture()
    node.path(OLD, node.backup_dir / "snapshots/1").write_binary(tsm(m={1: 10, 2: 21, 3: 30}))
    assert "its content was modified after the snapshot" in verdict(node.verify())


@pytest.mark.parametrize("served", [{}, {1: 11, 3: 30}])
def test_a_stored_value_that_is_not_served_is_a_difference(node, served):
    node.take_snapshot()
    node.capture()
    node.server.points = served
    assert verdict(node.verify()) == "Shard db/rp/1: stored data of 1 measurement is not served"


@pytest.mark.parametrize(("former_failures", "is_verified"), [(1, False), (2, True)])
def test_an_old_baseline_excuses_as_many_failures_as_it_counted(node, former_failures, is_verified):
    node.baseline = {"level": "points", "unserved": {SHARD: {"m": former_failures}}}
    node.take_snapshot()
    node.capture()
    node.server.points = {}
    assert (verdict(node.verify()) == VERIFIED) == is_verified


def test_a_query_limit_makes_the_verification_partial(node):
    node.take_snapshot()
    node.capture()
    node.server.failure = QueryFailed("max-select-point limit exceeed: (2/1)")
    record = node.verify()
    assert (record["sentence"], len(record["skipped"])) == ("3 values in 1 shard verified", 1)


def test_damage_from_before_the_change_is_skipped(node):
    node.baseline["damaged"] = [SHARD]
    node.take_snapshot()
    node.write({OLD: None}, STARTING)
    node.capture()
    record = node.verify()
    assert (record["differences"], record["partial_accepted"]) == ([], True)
    assert record["skipped"] == ["shard db/rp/1, which was damaged before the change"]
    assert record["gap_subjects"] == ["damaged|db/rp/1"]


@pytest.mark.parametrize(
    ("expiry", "is_on_disk", "is_lost"),
    [
        (None, True, True),
        ("2200-01-01T00:00:00Z", True, True),
        ("2000-01-01T00:00:00Z", True, False),
        (None, False, False),
    ],
)
def test_an_unlisted_shard_is_lost_unless_it_has_expired_or_was_dropped(node, expiry, is_on_disk, is_lost):
    node.baseline["expiry"] = {SHARD: expiry}
    node.take_snapshot()
    node.server.is_listed = False
    if not is_on_disk:
        node.root.join("data", SHARD).remove()
    assert (node.verify()["differences"] == ["Shard db/rp/1 is gone from the metadata"]) == is_lost


def test_a_snapshot_without_a_manifest_makes_the_verification_partial(node):
    for number in (1, 2):
        node.take_snapshot(number)
        node.capture(number)
    node.backup_dir.join("snapshots/1/manifest.json").write("")
    record = node.verify()
    assert (record["partial_accepted"], len(record["skipped"])) == (False, 1)


def test_without_a_restart_the_live_files_are_counted_and_queried(node):
    record = node.verify()
    assert (verdict(record), record["notes"]) == (VERIFIED, ["The server was not restarted"])


@pytest.mark.parametrize(
    ("points", "kind"), [({1: 10}, "missing"), ({1: 10, 2: 20}, "missing"), ({1: 10, 2: 21, 3: 30}, "changed")]
)
def test_the_subject_of_a_loss_has_no_count(node, points, kind):
    node.take_snapshot()
    node.write({OLD: None, NEW: tsm(m=points)}, STARTING)
    node.capture()
    assert node.verify()["difference_subjects"] == [kind + "|" + SHARD]


@pytest.mark.parametrize(
    ("name", "content", "kind"), [(OLD, b"x" * 40, "header"), (NEW, tsm(m=POINTS)[:-4], "truncated")], ids=["a", "b"]
)
def test_the_subject_of_damage_has_its_file_and_kind(node, name, content, kind):
    node.server.query = lambda *_arguments: []
    node.server.shard_sizes = lambda _name: {}
    node.root.ensure_dir("meta")
    node.write({name: content}, STOPPED)
    assert Check(node.params()).run()["damage_subjects"] == ["{0}|{1}".format(kind, node.path(name))]

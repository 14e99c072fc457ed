# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The server changes its files at chosen moments of the copy."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import os
import signal
import struct
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import disk_watch
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.writer import Writer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import leftovers
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import fork, wait_until
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.backup import copying, files, series, tree
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import bolt
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.snapshot import mirror, placement

SHARD = "data/db/rp/1/"
WAL = "wal/db/rp/1/_00001.wal"
SEGMENT = "data/db/_series/00/0000"
MANIFEST = SHARD + "index/0/MANIFEST"
ENTRY = b"\1\0\0\0\3abc"
TAGLESS = b"\1" + struct.pack(">Q", 1) + b"\4\0\1m\0"
TAGGED = b"\1" + struct.pack(">Q", 9) + b"\x0a\0\1m\1\0\1k\0\1v"
DELETION = b"\2" + struct.pack(">Q", 1)


def segment(entries):
    return (b"SSEG\1" + TAGLESS + entries).ljust(200, b"\0")


def content_of(top):
    return {path.relto(top): path.read_binary() for path in top.visit() if path.isfile()}


class Server(object):
    def __init__(self, tmpdir, monkeypatch):
        self.tmpdir = tmpdir
        self.live = tmpdir.mkdir("live")
        self.state = tmpdir.mkdir("state")
        self.parts = {part: str(self.live / part) for part in ("meta", "data", "wal")}
        self.monkeypatch = monkeypatch
        self.change({"meta/meta.db": b"1", WAL: ENTRY, SEGMENT: segment(b""), MANIFEST: b'{"files": ["1.tsl"]}'})
        self.change({SHARD + "1-1.tsm": b"old", SHARD + "1-1.tombstone": b"gone", SHARD + "index/0/1.tsl": b"+"})

    def change(self, contents):
        for path, content in contents.items():
            if content is None:
                (self.live / path).remove()
            else:
                (self.live / path).write_binary(content, ensure=True)

    def before(self, owner, name, *changes):
        """Make one change before each of the next calls of a function."""
        real = getattr(owner, name)
        pending = list(changes)

        def changing(*arguments, **options):
            if pending:
                self.change(pending.pop(0))
            return real(*arguments, **options)

        self.monkeypatch.setattr(owner, name, changing)

    def copy(self, name="backup"):
        backup = self.tmpdir.mkdir(name)
        with Writer(str(backup), Meter()) as writer:
            copying.copy_data(self.parts, writer, str(self.state))
        return content_of(backup.join("files", str(self.live)))


@pytest.fixture(params=["linked", "held"])
def server(request, tmpdir, monkeypatch):
    monkeypatch.setattr(files, "WRITE_SECONDS", 0.02)
    if request.param == "held":
        monkeypatch.setattr(mirror, "hard_link", lambda *_paths: False)
    created = Server(tmpdir, monkeypatch)
    yield created
    assert created.state.listdir() == []


CHANGES = {
    "flush": {SHARD + "2-1.tsm": b"abc", WAL: None},
    "compaction": {SHARD + "1-2.tsm": b"new", SHARD + "1-1.tsm": None, SHARD + "1-1.tombstone": None},
    "index": {SHARD + "index/0/1.tsi": b"+", MANIFEST: b'{"files": ["1.tsi"]}', SHARD + "index/0/1.tsl": None},
    "drop": {"data/db": None, "wal/db": None, "meta/meta.db": b"none"},
}


@pytest.mark.parametrize("kind", sorted(CHANGES))
def test_a_shard_that_changes_while_it_is_pinned_is_taken_again(server, kind):
    server.before(tree, "_simultaneous_states", {}, CHANGES[kind])
    assert server.copy() == content_of(server.live)


@pytest.mark.parametrize("kind", sorted(CHANGES))
def test_a_slow_destination_gets_the_files_of_the_beginning(server, kind):
    expected = content_of(server.live)
    server.before(Writer, "add_directory", CHANGES[kind])
    assert server.copy() == expected


def test_a_shard_that_the_metadata_lacks_is_left_out(server):
    expected = content_of(server.live)
    server.before(series.SeriesClone, "sync", {"meta/meta.db": b"1,2", "data/db/rp/2/1-1.tsm": b"new"})
    assert server.copy() == expected


def test_a_deleted_series_is_deleted_in_the_shards_too(server):
    server.before(series.SeriesClone, "sync", {}, {SEGMENT: segment(DELETION), WAL: ENTRY * 2})
    assert server.copy() == content_of(server.live)


@pytest.mark.parametrize("written", [1, 9, 10, 13, len(TAGGED) - 1])
def test_half_a_series_is_not_kept(server, written):
    server.before(series.SeriesClone, "sync", {}, {SEGMENT: segment(TAGGED[:written])}, {SEGMENT: segment(TAGGED)})
    assert server.copy()[SEGMENT] == segment(TAGGED)


@pytest.mark.parametrize("entry", [TAGGED, TAGLESS], ids=["tagged", "tagless"])
def test_new_series_need_no_further_pass(server, entry):
    server.before(series.SeriesClone, "sync", {}, {SEGMENT: segment(entry)}, {SEGMENT: segment(entry * 2)})
    assert server.copy()[SEGMENT] == segment(entry)


def test_endless_changes_are_an_error(server, monkeypatch):
    monkeypatch.setattr(files, "SETTLE_SECONDS", 0)
    server.before(series.SeriesClone, "sync", *[{SEGMENT: segment(DELETION * count)} for count in range(9)])
    with pytest.raises(FleetError, match="changed too often"):
        server.copy()


def test_a_write_in_progress_is_left_out(server):
    server.change({WAL: ENTRY + ENTRY[:6]})
    server.before(files, "copy_shard_file", {WAL: ENTRY * 2})
    assert server.copy()[WAL] == ENTRY


def test_a_manifest_that_is_being_written_is_awaited(server):
    expected = content_of(server.live)
    server.change({MANIFEST: b"", SHARD + "index/0/2.tsi": b"half", SHARD + "1-2.tsm.tmp": b"half"})
    server.before(tree, "_listed_files", {MANIFEST: expected[MANIFEST]})
    assert server.copy() == expected


@pytest.mark.parametrize("damage", [{WAL: ENTRY[:6]}, {WAL: b"garbage"}, {MANIFEST: b"{"}])
def test_damage_is_copied_as_it_is(server, damage):
    server.change(damage)
    assert server.copy() == content_of(server.live)


def test_links_are_followed_and_parts_may_be_nested(server, tmpdir):
    server.parts["meta"] = str(server.live)
    server.change({"meta.db": b"1", "data/odd.tmp/7/2/1-1.tsm": b"any name"})
    expected = content_of(server.live)
    (server.live / SHARD).move(tmpdir / "cold")
    (server.live / SHARD).mksymlinkto(tmpdir / "cold")
    assert server.copy() == expected
    (tmpdir / "cold").remove()
    with pytest.raises(FleetError, match="rp/1"):
        server.copy("unmounted")


def test_lost_and_found_is_no_database(server):
    expected = content_of(server.live)
    server.change({"data/lost+found/#12/3/1-1.tsm": b"former"})
    assert server.copy() == expected


def test_the_log_of_a_field_index_is_merged(server):
    server.change({SHARD + "fields.idxl": struct.pack("<QQ", 0, 12) + b"\x0a\x0a\x0a\x01m\x12\x05\x0a\x01w\x10\x01"})
    assert [path for path in server.copy() if "fields" in path] == [SHARD + "fields.idx"]
    assert (server.live / SHARD / "fields.idxl").exists()


def test_a_queue_ends_with_its_footer(server):
    block = struct.pack(">Q", 20) + b"w" * 20
    server.parts["replicationq"] = str(server.live / "queues")
    server.change({"queues/a/1": block + block[:18]})
    server.before(files, "_queue_ending", {}, {"queues/a/1": block * 2 + struct.pack(">Q", len(block))})
    server.monkeypatch.setattr(files, "WRITE_SECONDS", 60)
    assert server.copy() == content_of(server.live)


def test_a_transaction_of_sqlite_is_awaited(server):
    server.parts["sqlite"] = str(server.live / "sqlite")
    server.change({"sqlite": b"half", "sqlite-journal": b"\xd9"})
    server.before(files, "_is_in_transaction", {}, {"sqlite": b"whole", "sqlite-journal": None})
    assert server.copy()["sqlite"] == b"whole"
    server.change({"sqlite-journal": b"\xd9"})
    (server.live / "sqlite-journal").setmtime(1)
    with pytest.raises(FleetError, match="unfinished transaction"):
        server.copy("crashed")


@pytest.mark.parametrize("name", ["meta.db", "influxd.bolt"])
def test_a_server_without_its_metadata_file_is_copied(server, name):
    server.change({"meta/meta.db": None})
    if name == "influxd.bolt":
        server.parts["bolt"] = os.path.join(server.parts.pop("meta"), name)
    assert server.copy() == content_of(server.live)


def fill_disks(server, names):
    """Leave 47 MiB free in some directories of the test."""
    real = copying.free_space
    tops = tuple(str(server.tmpdir / name) for name in names)

    def free_space(path):
        return dict(real(path), free=47 << 20) if path.startswith(tops) else real(path)

    for module in (copying, files, disk_watch):
        server.monkeypatch.setattr(module, "free_space", free_space)
    beside_data = str(server.live / "data.dbfleet-snapshots")
    server.monkeypatch.setattr(placement, "external_parent", lambda *_paths: beside_data)


@pytest.mark.parametrize("full", [["live"], ["live", "state"]])
def test_a_nearly_full_disk_is_backed_up(server, full):
    fill_disks(server, full)
    real = Writer.add_open_file

    def slowly(*arguments):
        time.sleep(0.01)
        return real(*arguments)

    server.monkeypatch.setattr(disk_watch, "WATCH_SECONDS", 0.001)
    server.monkeypatch.setattr(Writer, "add_open_file", slowly)
    assert server.copy() == content_of(server.live)
    assert not (server.tmpdir / "backup" / copying.CLONE_IN_BACKUP).exists()


def test_a_storage_that_would_lose_the_owners_gets_no_clone(server):
    def refuse(*_arguments):
        raise OSError(errno.EPERM, "squashed")

    fill_disks(server, ["live", "state"])
    server.monkeypatch.setattr(os, "lchown", refuse)
    with pytest.raises(FleetError, match="keeps no owners"):
        server.copy()


def test_a_commit_of_bolt_repeats_its_copy(server):
    def at_transaction(number):
        meta = bolt.META.pack(bolt.MAGIC, bolt.VERSION, 4096, 0, 3, 0, 2, 4, number)
        return (b"\0" * bolt.PAGE.size + meta).ljust(4096, b"\0")

    server.parts["bolt"] = str(server.live / "bolt")
    server.change({"bolt": at_transaction(1)})
    server.before(bolt, "newest_meta", {}, {"bolt": at_transaction(2)})
    assert server.copy()["bolt"] == at_transaction(2)


def test_the_clone_gives_way_while_the_destination_hangs(server, monkeypatch):
    def hang(*_arguments):
        monkeypatch.setattr(disk_watch, "free_space", lambda _path: {"free": 0})
        assert wait_until(lambda: not (server.state / "trial/storage").exists(), 60)

    monkeypatch.setattr(Writer, "add_open_file", hang)
    with pytest.raises(FleetError, match="almost full"):
        server.copy()


def test_cleanup_and_the_next_backup_find_the_clone_of_a_killed_one(server):
    def killed():
        Writer.add_open_file = lambda *_arguments: os.kill(os.getpid(), signal.SIGKILL)
        server.copy("killed")

    os.waitpid(fork(killed), 0)
    assert [item.kind for item in leftovers.find(str(server.state), [])] == [leftovers.SNAPSHOT]
    assert server.copy() == content_of(server.live)


def test_a_clone_that_fills_its_disk_names_that_one(server):
    def fill(_clone):
        raise OSError(errno.ENOSPC, "No space left on device")

    server.monkeypatch.setattr(copying.ServerClone, "take", fill)
    with pytest.raises(FleetError, match="The disk of {0}.* is full".format(server.state)):
        server.copy()

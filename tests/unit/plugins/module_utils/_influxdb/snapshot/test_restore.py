# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A snapshot restore and a rollback from 2.x lose no file, whenever they are killed and whatever is mounted."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import errno
import json
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import leftovers
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import conversion
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.snapshot import restore, snapshot
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.conversion import servers
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.interruption import (
    contents,
    each_kill,
    lost,
    write_as_stray,
)

OLD = {"meta/meta.db": b"old meta", "data/db/rp/1/fields.idx": b"old 1", "wal/db/rp/1/_00001.wal": b"old 2"}
NEW = {
    "meta/meta.db": b"new meta",
    "data/db/rp/1/fields.idx": b"new 1",
    "data/db/rp/2/" + servers.TSM: b"new 2",
    "data/newer/rp/3/" + servers.TSM: b"new 3",
    "wal/db/rp/1/_00001.wal": b"new 4",
}
STRAY = ("meta/meta.db", "data/db/rp/1/" + servers.LATER_TSM, "data/stray/rp/4/1", "wal/db/rp/1/_00001.wal")
LAYOUTS = [[], ["data", "meta"], ["data/db", "wal/db/rp/1"], ["data/db/rp/1", "data/newer"]]


@pytest.fixture(autouse=True)
def mounted(monkeypatch, tmpdir):
    """Return a mount table to fill. As in Linux, its mount points stay where they are, and no rename crosses one."""
    servers.simulate(monkeypatch, tmpdir)
    table = {"/": "ext4"}
    monkeypatch.setattr(procfs, "mounts", lambda: table)
    rename, rmdir = os.rename, os.rmdir

    def real(path):
        return os.path.join(os.path.realpath(os.path.dirname(path)), os.path.basename(path))

    def mount_of(path):
        while path not in table:
            path = os.path.dirname(path)
        return path

    def checked_rename(source, target):
        assert not [point for point in table if (point + "/").startswith(real(source) + "/")]
        if mount_of(real(source)) != mount_of(real(target)):
            raise OSError(errno.EXDEV, "Invalid cross-device link")
        rename(source, target)

    def checked_rmdir(path, **options):
        assert real(path) not in table
        rmdir(path, **options)

    monkeypatch.setattr(os, "rename", checked_rename)
    monkeypatch.setattr(os, "rmdir", checked_rmdir)
    return table


def mount(table, paths):
    table.clear()
    table.update({str(path): "ext4" for path in ["/"] + list(paths)})


class Upgraded(object):
    """A server whose snapshot has OLD, and that holds NEW."""

    def __init__(self, top, table, mount_points=()):
        self.root, self.backup, self.notes = top.mkdir("root"), top.mkdir("backup"), []
        self.dirs = {part: str(self.root / part) for part in ("meta", "data", "wal")}
        mount(table, [self.root / path for path in mount_points])
        self.write(OLD)
        snapshot.Builder(self.dirs, str(self.backup)).finish(snapshot.UPGRADE)
        self.write(NEW)

    def write(self, wanted):
        for path, content in wanted.items():
            self.root.ensure(path).write_binary(content)

    def change(self):
        return restore.Restore(self.dirs, str(self.backup), True)

    def restore(self):
        self.change().refuse_undo()
        self.change().undo(self.notes.append)

    def start_stray(self):
        return write_as_stray(self.root / path for path in STRAY)

    def live(self):
        return {path: content for path, content in contents(self.root).items() if ".dbfleet-" not in path}

    def aside(self):
        return sorted(self.root.listdir("*.dbfleet-*"))


@pytest.mark.parametrize("layout", LAYOUTS, ids=str)
def test_the_newer_data_goes_to_one_directory_for_each_part(tmpdir, mounted, layout):
    server = Upgraded(tmpdir, mounted, layout)
    server.restore()
    aside = {path.replace("/", ".dbfleet-newer-1/", 1): content for path, content in NEW.items()}
    assert contents(server.root) == dict(OLD, **aside)


@pytest.mark.slow
@pytest.mark.parametrize("layout", LAYOUTS, ids=str)
def test_a_restore_that_is_killed_at_each_step_keeps_all_files_despite_a_stray_start(tmpdir, mounted, layout):
    for server in each_kill(tmpdir, lambda top: Upgraded(top, mounted, layout), Upgraded.restore):
        written = server.start_stray()
        server.restore()
        assert server.live() == OLD
        assert lost(list(NEW.values()) + written, server.aside()) == []
        assert all(str(directory) in server.notes[-1] for directory in server.aside())
        listed = leftovers.find(str(server.backup), list(server.dirs.values()))
        assert sorted(item.path for item in listed if item.kind == leftovers.NEWER_DATA) == server.aside()


@pytest.mark.slow
@pytest.mark.parametrize("layout", LAYOUTS[:3], ids=str)
def test_a_kill_alone_leaves_no_further_directory(tmpdir, mounted, layout):
    for server in each_kill(tmpdir, lambda top: Upgraded(top, mounted, layout), Upgraded.restore):
        server.restore()
        assert (server.live(), len(server.aside())) == (OLD, 3)


@pytest.mark.parametrize("stage, moved", [("nothing", ["data/db"]), ("moved", ["data/db", "data/newer", "wal/db"])])
def test_a_restore_that_0_6_0_has_left_is_finished(tmpdir, mounted, stage, moved):
    server = Upgraded(tmpdir, mounted)
    progress = {"suffix": ".dbfleet-newer-1", "done": stage, "latest": 1}
    server.backup.join("snapshots/1/restore.json").write(json.dumps(progress))
    for path in moved + ["meta/meta.db"]:
        part, name = path.split("/")
        server.root.join(path).rename(server.root.ensure_dir(part + ".dbfleet-newer-1") / name)
    written = server.start_stray()
    server.restore()
    assert server.live() == OLD
    assert lost(list(NEW.values()) + written, server.aside()) == []
    assert server.root.join("data.dbfleet-newer-1/db/rp/2", servers.TSM).exists()


def test_the_lost_and_found_of_a_mount_stays(tmpdir, mounted):
    server = Upgraded(tmpdir, mounted, ["data/db"])
    found = server.root.ensure("data/db/lost+found/#12")
    server.restore()
    assert found.exists()


@pytest.mark.parametrize("path, problem", [("meta/meta.db", "file .* is a mount point"), ("data/db/rp/2", "lacks it")])
def test_a_mount_that_is_in_the_way_is_refused_first(tmpdir, mounted, path, problem):
    server = Upgraded(tmpdir, mounted)
    mount(mounted, [server.root / path])
    with pytest.raises(FleetError, match=problem):
        server.restore()
    assert contents(server.root) == NEW


def test_a_read_only_mount_is_refused_first(tmpdir, mounted, monkeypatch):
    server = Upgraded(tmpdir, mounted, ["data/db"])
    monkeypatch.setattr(os, "statvfs", lambda _path: collections.namedtuple("Disk", "f_flag")(1))
    with pytest.raises(FleetError, match="read-only"):
        server.restore()


def test_a_restore_is_not_resumed_without_its_disks(tmpdir, mounted, monkeypatch):
    server = Upgraded(tmpdir, mounted, ["data/db"])
    monkeypatch.setattr(restore, "Mirror", None)
    with pytest.raises(TypeError):
        server.restore()
    mount(mounted, [])
    for refuse in (server.change().refuse, server.change().refuse_undo):
        with pytest.raises(FleetError, match="data/db was mounted"):
            refuse()


def converted(top, table, mount_points):
    """Return a server of 2.x with later writes. mount_points are relative to its engine's directory."""
    mount(table, [])
    server = servers.Server(top).convert().write_under_v2()
    bucket = server.conversion().names()["süd/autogen"].split("/")[0]
    server.engine = server.v2 / "engine"
    server.stray = [server.engine.join(part, bucket, "autogen/1/stray") for part in ("data", "wal")]
    server.stray.append(server.v2 / "influxd.sqlite")
    mount(table, [server.engine / path.replace("BUCKET", bucket) for path in mount_points])
    return server


@pytest.mark.slow
@pytest.mark.parametrize("layout", [[], ["data/BUCKET", "wal"]], ids=str)
def test_a_rollback_from_2_x_that_is_killed_at_each_step_keeps_all_files_despite_a_stray_start(tmpdir, mounted, layout):
    def prepare(top):
        server = converted(top, mounted, layout)
        server.before = list(contents(server.v2).values())
        return server

    for server in each_kill(tmpdir, prepare, lambda server: server.undo(discards=True)):
        written = write_as_stray(server.stray)
        server.undo(discards=True)
        assert lost(server.before + written, [server.v2]) == []
        assert [path for path in contents(server.v2) if ".dbfleet-newer-" not in path] == []
        assert contents(server.v1) == server.original


def test_a_rollback_from_2_x_carries_back_the_shards_of_a_mounted_bucket(tmpdir, mounted):
    server = converted(tmpdir, mounted, ["data/BUCKET"])
    before = contents(server.engine / "data")
    server.undo()
    assert b"later" in contents(server.v1).values()
    assert contents(server.engine / "data.dbfleet-newer-1") == before


def test_a_rollback_from_2_x_needs_room_for_a_mounted_bucket(tmpdir, mounted, monkeypatch):
    server = converted(tmpdir, mounted, ["data/BUCKET"])
    monkeypatch.setattr(conversion, "free_space", lambda _path: {"free": conversion.RESERVE, "device": 1})
    with pytest.raises(FleetError, match="free bytes"):
        server.undo(discards=True)


@pytest.mark.parametrize("part", ["data", "wal"])
def test_a_conversion_into_a_mount_point_is_refused_first(tmpdir, mounted, part):
    server = servers.Server(tmpdir)
    mount(mounted, [server.v2.ensure_dir("engine", part)])
    with pytest.raises(FleetError, match="is on another mount"):
        server.conversion().refuse()

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the server may do to its files during a copy."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import argparse
import functools
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import disk_watch
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.writer import Writer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.backup import live_copy
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.backup.held_files import HeldFiles
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import wait_until

SHARD = "shards/00-ff/team/shop.1.couch"
VIEW = ".shards/00-ff/team/shop.1_design/mrview/a.view"
FILES = {"_dbs.couch": "maps", SHARD: "documents", VIEW: "rows"}


@pytest.fixture
def data(tmpdir):
    for name, text in FILES.items():
        tmpdir.join("data", name).write(text, ensure=True)
    return tmpdir.join("data")


def copy(data):
    with Writer(str(data.dirpath().mkdir("backup")), Meter()) as writer:
        live_copy.copy_data({"database": str(data)}, writer, "", sleep=lambda _seconds: None)
    top = data.dirpath().join("backup/files" + str(data))
    return {path.relto(top): path.read() for path in top.visit() if path.isfile()}


def before(monkeypatch, owner, name, action, ending=""):
    """Run action once, before the first call of a function whose second argument has an ending."""
    original = getattr(owner, name)
    pending = [action]

    def interrupted(first, path, *others):
        if pending and path.endswith(ending):
            pending.pop()()
        return original(first, path, *others)

    monkeypatch.setattr(owner, name, interrupted)


@pytest.mark.parametrize("batch_size", [None, 1])
def test_later_changes_do_not_reach_the_copy(data, monkeypatch, batch_size):
    def change():
        for name in FILES:
            data.join(name).write("later", mode="a")
        data.join("shards").remove()

    descriptors = os.listdir("/proc/self/fd")
    monkeypatch.setattr(live_copy, "HeldFiles", functools.partial(HeldFiles, batch_size))
    before(monkeypatch, live_copy, "_write", change)
    assert copy(data) == FILES
    assert set(os.listdir("/proc/self/fd")) <= set(descriptors)


def test_unfinished_compactions_and_deleted_files_are_left_out(data):
    for name in (SHARD + ".compact.data", SHARD + ".compact.meta", "a.compact.view", ".delete/a", ".dbfleet-newer-1/a"):
        data.ensure(name)
    assert copy(data) == FILES


@pytest.mark.parametrize("is_renamed", [False, True])
def test_a_database_is_found_while_a_compaction_replaces_it(data, monkeypatch, is_renamed):
    compacted = data.join(SHARD + ".compact")
    data.join(SHARD).rename(compacted)
    if is_renamed:
        before(monkeypatch, HeldFiles, "hold", lambda: compacted.rename(data.join(SHARD)), SHARD)
    assert copy(data) == FILES


def test_a_new_database_has_its_shards(data, monkeypatch):
    def create():
        data.join("shards/00-7f/new.2.couch").write("new", ensure=True)
        data.join("_dbs.couch").write(", new", mode="a")

    before(monkeypatch, HeldFiles, "hold", create, SHARD)
    copied = copy(data)
    assert copied["_dbs.couch"] == "maps, new"
    assert copied["shards/00-7f/new.2.couch"] == "new"


def test_a_view_is_never_newer_than_its_database(data, monkeypatch):
    before(monkeypatch, HeldFiles, "hold", lambda: data.join(VIEW).write("later", mode="a"), SHARD)
    assert copy(data) == FILES


def test_a_view_that_is_being_rebuilt_is_left_out(data, monkeypatch):
    before(monkeypatch, live_copy, "_write", lambda: data.join(VIEW).write(""))
    assert sorted(copy(data)) == ["_dbs.couch", SHARD]


def test_a_search_index_is_copied_at_one_commit(data, monkeypatch):
    def commit(number):
        data.ensure_dir("search").remove()
        data.ensure("search/_{0}.cfs".format(number))
        data.ensure("search/segments_{0}".format(number))

    commit(1)
    before(monkeypatch, HeldFiles, "hold", lambda: commit(2), "segments_1")
    assert set(copy(data)) - set(FILES) == {"search/_2.cfs", "search/segments_2"}


def test_a_link_to_a_missing_disk_is_an_error(data):
    data.join("shards/80-ff").mksymlinkto(data.dirpath("unmounted"))
    with pytest.raises(FleetError, match="80-ff cannot be read"):
        copy(data)


@pytest.mark.parametrize("batch_size", [None, 1])
def test_the_files_are_released_while_the_destination_hangs(data, monkeypatch, batch_size):
    def hang(_writer, _path, reader, _size):
        monkeypatch.setattr(disk_watch, "free_space", lambda _path: {"free": 0})
        released.append(wait_until(lambda: reader.closed, 60))

    released = []
    monkeypatch.setattr(live_copy, "HeldFiles", functools.partial(HeldFiles, batch_size))
    monkeypatch.setattr(Writer, "add_open_file", hang)
    with pytest.raises(FleetError, match="almost full"):
        copy(data)
    assert released == [True]


def test_finding_the_files_counts_as_progress(data, monkeypatch):
    steps = []
    monkeypatch.setattr(Meter, "add", lambda _meter: steps.append(1))
    monkeypatch.setattr(live_copy, "_write", lambda *_arguments: None)
    live_copy.copy_data({"database": str(data)}, argparse.Namespace(meter=Meter()), "", sleep=lambda _seconds: None)
    assert len(steps) >= len(FILES)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import stat
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.files import (
    copy_entry,
    copy_settled,
    discard_new,
    mirror_entry,
    remove_file,
    replace_file,
    restore_owner,
    size_of,
    tree_listing,
)


def put(path, text, mode=0o644):
    with open(str(path), "w") as target:
        target.write(text)
    os.chmod(str(path), mode)


def get(path):
    with open(str(path)) as source:
        return source.read()


@pytest.fixture
def folder(tmp_path):
    """A directory with what metadata directories hold, and more."""
    made = tmp_path / "meta"
    (made / "snapshots").mkdir(parents=True)
    put(made / "meta.db", "metadata", 0o600)
    put(made / "snapshots" / "1", "snapshot", 0o640)
    os.symlink("meta.db", str(made / "link"))
    os.mkfifo(str(made / "pipe"))
    os.chmod(str(made / "snapshots"), 0o700)
    return made


class TestReplaceFile(object):
    def test_content_and_mode(self, tmp_path):
        put(tmp_path / "src", "new")
        put(tmp_path / "dest", "old", 0o600)
        replace_file(str(tmp_path / "src"), str(tmp_path / "dest"), os.geteuid(), os.getegid(), 0o640)
        assert get(tmp_path / "dest") == "new" and stat.S_IMODE(os.stat(str(tmp_path / "dest")).st_mode) == 0o640
        assert sorted(os.listdir(str(tmp_path))) == ["dest", "src"]

    def test_a_link_is_followed(self, tmp_path):
        (tmp_path / "shared").mkdir()
        put(tmp_path / "src", "new")
        put(tmp_path / "shared" / "real", "old")
        os.symlink(str(tmp_path / "shared" / "real"), str(tmp_path / "dest"))
        replace_file(str(tmp_path / "src"), str(tmp_path / "dest"), os.geteuid(), os.getegid(), 0o644)
        assert os.path.islink(str(tmp_path / "dest")) and get(tmp_path / "shared" / "real") == "new"

    def test_a_leftover_temporary_file_is_replaced(self, tmp_path):
        put(tmp_path / "src", "new")
        put(tmp_path / "precious", "precious")
        os.symlink(str(tmp_path / "precious"), str(tmp_path / "dest.dbfleet-new"))
        replace_file(str(tmp_path / "src"), str(tmp_path / "dest"), os.geteuid(), os.getegid(), 0o644)
        assert get(tmp_path / "dest") == "new" and get(tmp_path / "precious") == "precious"

    def test_a_failure_leaves_the_old_file(self, tmp_path):
        put(tmp_path / "dest", "old")
        with pytest.raises(EnvironmentError):
            replace_file(str(tmp_path / "none"), str(tmp_path / "dest"), os.geteuid(), os.getegid(), 0o644)
        assert get(tmp_path / "dest") == "old"

    def test_removal_includes_leftovers_and_is_idempotent(self, tmp_path):
        put(tmp_path / "dest", "x")
        put(tmp_path / "dest.dbfleet-new", "y")
        for _time in range(2):
            discard_new(str(tmp_path / "dest"))
            remove_file(str(tmp_path / "dest"))
        assert os.listdir(str(tmp_path)) == []


class TestCopyAndMirror(object):
    def test_a_copy_is_the_same(self, folder, tmp_path):
        copy_entry(str(folder), str(tmp_path / "copy"))
        assert tree_listing(str(tmp_path / "copy")) == tree_listing(str(folder)) != []
        assert not os.path.lexists(str(tmp_path / "copy" / "pipe"))

    def test_mirroring_updates_the_directory_in_place(self, folder, tmp_path):
        copy_entry(str(folder), str(tmp_path / "copy"))
        inode = os.stat(str(folder)).st_ino
        put(folder / "meta.db", "changed", 0o644)
        put(folder / "more", "more")
        os.unlink(str(folder / "link"))
        (folder / "link").mkdir()
        put(folder / "link" / "inside", "x")
        os.unlink(str(folder / "snapshots" / "1"))
        os.rmdir(str(folder / "snapshots"))
        put(folder / "snapshots", "a file now")
        mirror_entry(str(tmp_path / "copy"), str(folder))
        assert tree_listing(str(folder)) == tree_listing(str(tmp_path / "copy"))
        assert os.stat(str(folder)).st_ino == inode

    def test_settled_files_are_copied_only_once(self, folder, tmp_path):
        now = time.time()
        old, copy = now - 100, tmp_path / "copy"
        for name in ("meta.db", "snapshots/1"):
            os.utime(str(folder / name), (old, old))
        put(folder / "log", "young")
        copy_settled(str(folder), str(copy), now - 2)
        assert sorted(os.listdir(str(copy))) == ["meta.db", "snapshots"]
        inode = os.stat(str(copy / "meta.db")).st_ino
        put(folder / "log", "young and longer")
        put(folder / "snapshots" / "1", "1 again")
        os.unlink(str(folder / "link"))
        mirror_entry(str(folder), str(copy), now - 2)
        assert tree_listing(str(copy)) == tree_listing(str(folder))
        assert os.stat(str(copy / "meta.db")).st_ino == inode

    @pytest.mark.parametrize(
        "change",
        [
            lambda path: put(path, "metadatA+", 0o600),
            lambda path: os.utime(path, (1000, 1000)),
            lambda path: os.chmod(path, 0o644),
            os.unlink,
        ],
        ids=["size", "time", "mode", "gone"],
    )
    def test_a_settled_file_that_was_changed_after_all_is_copied_again(self, folder, tmp_path, change):
        now = time.time()
        os.utime(str(folder / "meta.db"), (now - 100, now - 100))
        copy_settled(str(folder), str(tmp_path / "copy"), now - 2)
        change(str(folder / "meta.db"))
        mirror_entry(str(folder), str(tmp_path / "copy"), now - 2)
        assert tree_listing(str(tmp_path / "copy")) == tree_listing(str(folder))

    def test_vanishing_files_are_skipped(self, folder, tmp_path, monkeypatch):
        real = os.listdir
        monkeypatch.setattr(os, "listdir", lambda path: real(path) + ["vanished"])
        copy_settled(str(folder), str(tmp_path / "copy"), time.time() + 100)
        assert os.path.exists(str(tmp_path / "copy" / "meta.db"))

    def test_mirroring_to_a_missing_target(self, folder, tmp_path):
        mirror_entry(str(folder / "meta.db"), str(tmp_path / "single"))
        assert get(tmp_path / "single") == "metadata"

    @pytest.mark.parametrize(
        "change",
        [
            lambda folder: put(folder / "meta.db", "metadatA", 0o600),
            lambda folder: os.chmod(str(folder / "meta.db"), 0o644),
            lambda folder: os.unlink(str(folder / "link")),
            lambda folder: put(folder / "snapshots" / "2", ""),
            lambda folder: os.chmod(str(folder / "snapshots"), 0o755),
        ],
        ids=["content", "mode", "link", "new file", "folder"],
    )
    def test_every_difference_is_seen(self, folder, change):
        before = tree_listing(str(folder))
        change(folder)
        assert tree_listing(str(folder)) != before

    def test_a_missing_path_has_an_empty_listing(self, tmp_path):
        assert tree_listing(str(tmp_path / "none")) == []

    def test_size(self, folder):
        assert size_of(str(folder)) >= len("metadata") + len("snapshot")


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
@pytest.mark.parametrize(("below", "owner_of_content"), [(True, 54321), (False, 0)])
def test_restore_owner(folder, below, owner_of_content):
    os.chown(str(folder / "meta.db"), 54322, 54322)
    wanted = {"path": str(folder), "uid": 54321, "gid": 54321, "mode": 0o750, "below": below}
    assert restore_owner(wanted)
    owners = [path.stat().st_uid for path in (folder, folder / "snapshots" / "1", folder / "meta.db")]
    assert owners == [54321, owner_of_content, 54322]
    assert not restore_owner(wanted)
    assert not restore_owner(dict(wanted, path=str(folder / "missing")))

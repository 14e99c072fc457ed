# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import stat

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import copies
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import node_copies
from ansible_collections.dbfleet.upgrade.plugins.modules import node_copies as node_copies_module


@pytest.fixture
def source(tmp_path):
    folder = tmp_path / "etc"
    (folder / "sub dir").mkdir(parents=True)
    (folder / "a.conf").write_bytes(b"a = 1\n")
    (folder / "sub dir" / "b").write_bytes(b"\x00\xff")
    os.chmod(str(folder / "a.conf"), 0o640)
    os.symlink("a.conf", str(folder / "link"))
    return folder


def test_files_are_copied_with_mode_and_listed(source, tmp_path):
    dest = str(tmp_path / "copies")
    manifest = copies.keep([str(source), str(tmp_path / "missing")], dest)
    assert [os.path.relpath(entry["path"], str(source)) for entry in manifest["files"]] == ["a.conf", "sub dir/b"]
    assert manifest["absent"] == [str(tmp_path / "missing")]
    copy = os.path.join(dest, manifest["files"][0]["copy"])
    assert stat.S_IMODE(os.stat(copy).st_mode) == 0o640
    assert stat.S_IMODE(os.stat(dest).st_mode) == 0o700
    assert copies.verify(dest) == manifest


@pytest.mark.parametrize("damage", ["change", "remove"])
def test_a_damaged_copy_is_named(source, tmp_path, damage):
    dest = str(tmp_path / "copies")
    copy = os.path.join(dest, copies.keep([str(source)], dest)["files"][0]["copy"])
    if damage == "remove":
        os.remove(copy)
    else:
        with open(copy, "ab") as stream:
            stream.write(b"x")
    with pytest.raises(FleetError) as caught:
        copies.verify(dest)
    assert copy in str(caught.value)


def test_a_partial_backup_is_replaced(source, tmp_path):
    partial = tmp_path / "copies.partial"
    partial.mkdir()
    (partial / "half").write_bytes(b"")
    copies.keep([str(source)], str(tmp_path / "copies"))
    assert not partial.exists()
    assert not (tmp_path / "copies" / "half").exists()


def test_an_unrelated_directory_is_refused(source, tmp_path):
    dest = tmp_path / "precious"
    dest.mkdir()
    (dest / "file").write_bytes(b"keep me")
    with pytest.raises(FleetError) as caught:
        copies.keep([str(source)], str(dest))
    assert "not a backup" in str(caught.value)
    assert (dest / "file").read_bytes() == b"keep me"


def test_the_module_never_replaces_a_complete_set(source, tmp_path):
    dest = str(tmp_path / "copies")
    assert node_copies.keep([str(source)], dest, None, check_mode=True) == {"changed": True, "path": dest}
    assert not os.path.exists(dest)
    first = node_copies.keep([str(source)], dest, None, check_mode=False)
    (source / "a.conf").write_bytes(b"a = 2\n")
    second = node_copies.keep([str(source)], dest, None, check_mode=False)
    assert (first["changed"], second["changed"]) == (True, False)
    assert first["files"] == second["files"]
    assert first["bytes"] == 8


@pytest.mark.parametrize("used", [True, False])
def test_a_new_attempt_keeps_the_copies_that_a_change_used(source, tmp_path, used):
    backup = tmp_path / "influxdb-1.3.9-1.4.3"
    dest, aside = str(backup / "files"), tmp_path / "influxdb-1.3.9-1.4.3~run-1"
    node_copies.keep([str(source)], dest, "run-0", check_mode=False)
    (backup / "fingerprint.json").write_bytes(b"{}")
    if used:
        (backup / "swap").mkdir()
    (source / "a.conf").write_bytes(b"a = 2\n")
    assert node_copies.keep([str(source)], dest, "run-1", check_mode=True)["changed"]
    assert (backup / "fingerprint.json").exists()
    assert node_copies.keep([str(source)], dest, "run-1", check_mode=False)["changed"]
    assert sorted(one.name for one in backup.iterdir()) == ["files"]
    assert (aside / "fingerprint.json").exists() == aside.exists() == used


def test_a_path_that_is_a_link_is_backed_up_under_its_own_name(source, tmp_path):
    """The configuration or the meta directory may have been moved to another disk."""
    os.symlink(str(source), str(tmp_path / "meta"))
    os.symlink(os.devnull, str(tmp_path / "masked"))
    os.symlink("gone", str(tmp_path / "dangling"))
    paths = [str(tmp_path / name) for name in ("meta", "etc/link", "masked", "dangling")]
    result = node_copies.keep(paths, str(tmp_path / "copies"), None, False)
    assert [os.path.relpath(entry["path"], str(tmp_path)) for entry in result["files"]] == [
        "meta/a.conf",
        "meta/sub dir/b",
        "etc/link",
    ]
    assert (result["files"][-1]["bytes"], result["files"][-1]["mode"], result["absent"]) == (6, "0640", paths[-1:])


def test_a_user_cannot_begin_an_attempt_which_would_remove_the_parent_directory():
    assert "attempt" not in node_copies_module.ARGUMENTS

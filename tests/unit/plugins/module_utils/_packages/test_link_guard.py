# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What takes the place of an operator's link during an installation, with a package manager that does nothing."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import layout


class Manager(object):
    """Reports /data as changed while it is a link."""

    def __init__(self, root, packaged):
        self.root = root
        self.packaged = packaged
        self.diverted = set()

    def changed_paths(self, _name):
        return [layout.Change("/data", self.packaged, layout.LINK)] if self.root.join("data").islink() else []

    def divert(self, path):
        self.diverted.add(path)

    def undivert(self, path):
        was_diverted = path in self.diverted
        self.diverted.discard(path)
        return was_diverted

    def installed(self, _name):
        return self

    version = "1.0"


def guard_of(root, packaged):
    root.join("data").mksymlinkto("disk")
    guard = layout.LinkGuard(Manager(root, packaged), str(root.join("links.json")), str(root))
    guard.save(["db"])
    return guard


@pytest.mark.parametrize("written", [[], ["points"]])
def test_a_directory_in_place_of_the_link_is_removed_only_if_it_is_empty(tmpdir, written):
    tmpdir.mkdir("disk")
    guard = guard_of(tmpdir, layout.DIRECTORY)
    os.unlink(str(tmpdir.join("data")))
    tmpdir.mkdir("data")
    for name in written:
        tmpdir.join("data", name).write("")
    guard.restore()
    assert tmpdir.join("data").readlink() == "disk"
    assert [os.listdir(str(aside)) for aside in tmpdir.listdir("data.*")] == ([written] if written else [])


@pytest.mark.parametrize("is_target_removed,expected", [(False, "mine"), (True, "packaged")])
def test_a_link_to_a_file_of_the_other_version_gives_way(tmpdir, is_target_removed, expected):
    tmpdir.join("disk").write("mine")
    guard = guard_of(tmpdir, layout.LINK)
    tmpdir.join("data" + layout.ASIDE).write("packaged")
    if is_target_removed:
        tmpdir.join("disk").remove()
    guard.restore()
    assert tmpdir.join("data").read() == expected
    assert tmpdir.listdir("data.*") == []

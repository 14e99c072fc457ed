# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The restore of the kept paths loses no file, whenever it is killed."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.keep_copy import KeepCopy, plan_entries
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.interruption import (
    contents,
    each_kill,
    lost,
    write_as_stray,
)

NAMES = ("meta/meta.db", "meta/node.json", "raft/log")


class Kept(object):
    def __init__(self, top, put_back):
        self.top, self.notes = top, []
        self.paths = [top / name for name in NAMES]
        self.old = write_as_stray(self.paths)
        before = {"keep": plan_entries([str(top / "meta"), str(top / "raft")]), "put_back": put_back}
        self.copy = KeepCopy(str(top.mkdir("swap")), lambda: before)
        self.copy.finish()
        self.new = write_as_stray(self.paths)

    def restore(self):
        self.copy.restore(self.notes.append)


@pytest.mark.parametrize("put_back", ["if_needed", "always"])
@pytest.mark.parametrize("has_stray_start", [False, True])
def test_a_killed_restore_keeps_the_newer_files(tmpdir, monkeypatch, put_back, has_stray_start):
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    for kept in each_kill(tmpdir, lambda top: Kept(top, put_back), Kept.restore):
        written = write_as_stray([kept.paths[0], kept.top / "raft/stray"] if has_stray_start else [])
        kept.restore()
        assert [path.read_binary() for path in kept.paths] == kept.old
        assert list(contents(kept.top / "raft")) == ["log"]
        assert lost(kept.new + written, [kept.top]) == []
        assert has_stray_start or not kept.notes

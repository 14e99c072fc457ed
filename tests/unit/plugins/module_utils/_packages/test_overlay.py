# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The space that a chown needs on an overlay."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import overlay


@pytest.mark.parametrize(
    "mount,blocks,expected",
    [
        ("overlay x upperdir={0}/upper,metacopy=off", 99, [(100, True)]),
        ("overlay x upperdir={0}/upper,metacopy=off", 100, []),
        ("overlay x upperdir={0}/hidden,metacopy=off", 100, [(200, False)]),
        ("overlay x upperdir={0}/upper,metacopy=on", 1, []),
        ("ext4 x rw", 1, []),
    ],
)
def test_only_files_of_a_lower_layer_need_space(tmpdir, monkeypatch, mount, blocks, expected):
    for path in ("merged/data/old", "merged/data/new", "upper/data/new"):
        tmpdir.join(path).write("x" * 100, ensure=True)
    table = "1 0 0:1 / / rw - overlay x rw\n2 1 0:2 / {0}/merged rw - " + mount + "\n"
    tmpdir.join("mounts").write(table.format(tmpdir))
    monkeypatch.setattr(os, "statvfs", lambda path: os.statvfs_result([1, 1, 0, 0, blocks, 0, 0, 0, 0, 0]))
    found = overlay.shortages(
        [str(tmpdir.join(path)) for path in ("merged", "merged/data")], str(tmpdir.join("mounts"))
    )
    assert [(one["needed"], one["exact"]) for one in found] == expected

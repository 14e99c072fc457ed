# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import paths


def test_nothing_that_was_moved_aside_is_overwritten(tmpdir):
    for content in "abc":
        tmpdir.join("data/db/index").write(content, ensure=True)
        paths.move_matches_aside(str(tmpdir.join("data")), "*/index")
    moved = {path.basename: path.read() for path in tmpdir.join("data.dbfleet-aside/db").listdir()}
    assert moved == {"index": "a", "index-2": "b", "index-3": "c"}


def test_a_directory_whose_name_starts_with_a_dot_is_matched_too(tmpdir):
    tmpdir.ensure("_series", dir=True)  # beside the data directory, where ".." would find it
    for database in ("db", ".db"):
        tmpdir.ensure("data", database, "_series", dir=True)
    moved = paths.move_matches_aside(str(tmpdir.join("data")), "*/_series")
    assert moved == [str(tmpdir.join("data.dbfleet-aside", database, "_series")) for database in ("db", ".db")]

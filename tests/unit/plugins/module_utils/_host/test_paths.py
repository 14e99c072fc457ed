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

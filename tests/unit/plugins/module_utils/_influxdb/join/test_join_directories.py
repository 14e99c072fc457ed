# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.join import directories, record


def test_non_ascii_directories_survive_the_record_and_a_rollback(tmpdir):
    state_dir, name = str(tmpdir), getattr(os, "fsdecode", str)(b"\xc3\xbc")
    paths = {part: os.path.join(state_dir, name + part) for part in directories.PARTS}
    os.mkdir(paths["meta_dir"])
    open(os.path.join(paths["meta_dir"], name), "w").close()
    found = directories.describe(paths)
    known = {"id": "join", "phase": record.STARTED, "directories": found, "old_packages": [], "files": []}
    os.makedirs(record.backup_dir(state_dir, known))
    record.save(state_dir, dict(known, checksums={"meta_dir": directories.checksum(found["meta_dir"])}))

    known = record.load(state_dir)
    for move, content in ((directories.set_aside, []), (directories.restore, [name])):
        move(known["directories"]["meta_dir"])
        assert (os.listdir(paths["meta_dir"]), record.damaged(known)) == (content, [])

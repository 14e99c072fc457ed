# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.index_files import IndexFiles

SHARD, HEADER, UNUSED = "db/rp/1", b"SSEG\1", b"\0" * 100
UNTAGGED = b"\1" + struct.pack(">Q", 1) + b"\4\0\1m\0"
LONG = b"\1" + struct.pack(">Q", 9) + b"\xc8\1" + b"\2" * 200
TOMBSTONE = b"\2" + struct.pack(">Q", 1)
FILES = {"_series/00/0000": HEADER + UNTAGGED + UNUSED, "rp/1/index/0/L0-1.tsl": b"log"}


@pytest.mark.parametrize(
    ("changes", "is_unchanged"),
    [
        ({}, True),
        ({"_series/00/0000": HEADER + UNTAGGED + LONG + UNUSED, "_series/00/0001": HEADER + LONG + UNUSED}, True),
        ({"rp/1/index/0/L0-1.tsl": None, "rp/1/index/0/L1-1.tsi": b"compacted", "rp/1/index/0/L0-2.tsl": b""}, True),
        ({"_series/00/0000": HEADER + UNTAGGED + LONG + TOMBSTONE + UNUSED}, False),
        ({"_series/00/0001": HEADER + TOMBSTONE + UNUSED}, False),
        ({"_series/00/0000": HEADER + LONG + UNUSED}, False),
        ({"_series/00/0000": None}, False),
        ({"rp/1/index/0/L0-1.tsl": b"log and more"}, False),
        ({"rp/1/index/0/L0-2.tsl": b"more"}, False),
    ],
)
def test_only_new_series_and_compactions_leave_an_index_unchanged(tmp_path, changes, is_unchanged):
    def write(files):
        for name, content in files.items():
            path = tmp_path / "db" / name
            if not path.parent.exists():
                path.parent.mkdir(parents=True)
            if content is None:
                path.unlink()
            else:
                path.write_bytes(content)

    write(FILES)
    digests = IndexFiles(str(tmp_path)).digests(SHARD)
    write(changes)
    files = IndexFiles(str(tmp_path))
    verdicts = [
        files.is_index_unchanged(SHARD, digests["index"]),
        files.is_series_file_unchanged(SHARD, digests["series"]),
    ]
    assert all(verdicts) == is_unchanged

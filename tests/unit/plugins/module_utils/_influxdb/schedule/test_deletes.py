# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import struct

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import tombstones, wal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.deletes import Deletes, Source
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.outages import Outage
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence

KEY = b"m\\ 1,host=a#!~#v"
DELETED = tombstones.RANGE.pack(10 * 10**9, 20 * 10**9 - 1)
ANY = [Source("db", ())]
SEGMENT = "wal/db/rp/1/_00001.wal"
OUTAGE = Outage(stopped=100, up=105, resent=135)


def delete_entry():
    content = DELETED + struct.pack(">I", len(KEY)) + KEY
    block = struct.pack("BB", len(content), len(content) - 1 << 2) + content  # one Snappy literal
    return wal.HEADER.pack(wal.DELETE_RANGE, len(block)) + block


def deletes_in(tmpdir, files):
    tmpdir.ensure("data/db/rp/1", dir=True)
    tmpdir.ensure("wal/db/rp/1", dir=True)
    for name, content in files.items():
        tmpdir.join(name).write(content, "wb", ensure=True)
    return Deletes({"data_dir": str(tmpdir / "data"), "wal_dir": str(tmpdir / "wal"), "state_dir": str(tmpdir)}, OUTAGE)


@pytest.mark.parametrize(
    "files",
    [
        {SEGMENT: delete_entry()},
        {"data/db/rp/1/1-1.tombstone": tombstones.PLAIN + struct.pack(">I", len(KEY)) + KEY + DELETED},
    ],
    ids=["WAL", "tombstone"],
)
@pytest.mark.parametrize(
    "source,start,end,expected",
    [
        (Source("db", ("m 1",)), 19, 30, True),
        (Source("", ()), 0, 11, True),
        (Source("db", ()), 0, 10, False),
        (Source("db", ()), 20, 30, False),
        (Source("db", ("m",)), 0, 30, False),
        (Source("other", ()), 0, 30, False),
    ],
)
def test_a_delete_affects_only_its_measurement_and_its_time(tmpdir, files, source, start, end, expected):
    deletes = deletes_in(tmpdir, files)
    assert (deletes.affect([source], start, end), deletes.findings()) == (expected, [])


def test_only_deletes_after_the_stop_count_and_they_are_remembered(tmpdir):
    manifest = {"taken": 101, "shards": {"db/rp/1": {"_00001.wal": {"size": len(delete_entry())}}}}
    deletes = deletes_in(
        tmpdir, {SEGMENT: delete_entry(), "backup/id/snapshots/1/manifest.json": json.dumps(manifest).encode()}
    )
    assert not deletes.affect(ANY, 0, 30)
    tmpdir.join(SEGMENT).write(delete_entry(), "ab")
    assert deletes.affect(ANY, 0, 30)
    tmpdir.join(SEGMENT).remove()
    assert deletes.affect(ANY, 0, 30)


@pytest.mark.parametrize(
    "files,removed",
    [
        ({SEGMENT: evidence.garbled(b"")}, None),
        ({"data/db/rp/1/1-1.tombstone": evidence.garbled(b"")}, None),
        ({SEGMENT: wal.HEADER.pack(wal.WRITE, 0), "data/db/rp/1/2-1.tsm": b"flushed"}, None),
        ({}, "wal"),
    ],
    ids=["garbled WAL", "garbled tombstone", "compacted", "no directory"],
)
def test_a_delete_that_could_have_been_missed_is_not_checked(tmpdir, files, removed):
    deletes = deletes_in(tmpdir, files)
    if removed:
        tmpdir.join(removed).remove()
    assert not deletes.affect(ANY, 0, 30)
    assert [finding["id"] for finding in deletes.findings()] == ["not-checked"]

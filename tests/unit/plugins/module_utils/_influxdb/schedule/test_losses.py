# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import struct
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import tombstones, wal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.job import Job, Place
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.losses import Losses, end_delete_logs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.outages import Outage
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.tasks import rfc3339
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage import delete_log
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence

KEY = b"m\\ 1,host=a#!~#v"
DELETED = tombstones.RANGE.pack(10 * 10**9, 20 * 10**9 - 1)
ANY = Place("db", ".rp", (), "")
NONE = ("", "")
SEGMENT = "wal/db/.rp/1/_00001.wal"
FLUSHED = "data/db/.rp/1/000000002-000000001.tsm"
OUTAGE = Outage(stopped=100, up=105, resent=135)


def delete_entry():
    content = DELETED + struct.pack(">I", len(KEY)) + KEY
    block = struct.pack("BB", len(content), len(content) - 1 << 2) + content  # one Snappy literal
    return wal.HEADER.pack(wal.DELETE_RANGE, len(block)) + block


class Api(object):
    def shards(self):
        """The retention period is an hour."""
        times = {"start": rfc3339(0), "end": rfc3339(100), "expiry": rfc3339(3700)}
        return [dict(times, id=1, database="db", policy=".rp")]


def find(losses, place=ANY, start=0, end=30, role="sources", now=200):
    job = Job("job")
    job.targets = []
    setattr(job, role, [place])
    job.time_range = lambda _moment: (start, end)
    return losses.find(job, end, now)


def losses_in(tmpdir, files):
    tmpdir.ensure("data/db/.rp/1", dir=True)
    tmpdir.ensure("wal/db/.rp/1", dir=True)
    for name, content in files.items():
        tmpdir.join(name).write(content, "wb", ensure=True)
    return Losses(
        Api(), {"data_dir": str(tmpdir / "data"), "wal_dir": str(tmpdir / "wal"), "state_dir": str(tmpdir)}, OUTAGE
    )


@pytest.mark.parametrize(
    "files",
    [
        {SEGMENT: delete_entry()},
        {"data/db/.rp/1/1-1.tombstone": tombstones.PLAIN + struct.pack(">I", len(KEY)) + KEY + DELETED},
    ],
    ids=["WAL", "tombstone"],
)
@pytest.mark.parametrize(
    "source,start,end,expected",
    [
        (Place("db", ".rp", ("m 1",), ""), 19, 30, True),
        (ANY, 0, 11, True),
        (ANY, 0, 10, False),
        (ANY, 20, 30, False),
        (Place("db", ".rp", ("m",), ""), 0, 30, False),
        (Place("db", "other", (), ""), 0, 30, False),
    ],
)
def test_a_delete_affects_only_its_measurement_and_its_time(tmpdir, files, source, start, end, expected):
    losses = losses_in(tmpdir, files)
    assert bool(find(losses, source, start, end).certain) == expected


def test_only_deletes_after_the_stop_count_and_they_are_remembered(tmpdir):
    manifest = {"taken": 101, "shards": {"db/.rp/1": {"_00001.wal": {"size": len(delete_entry())}}}}
    losses = losses_in(
        tmpdir, {SEGMENT: delete_entry(), "backup/id/snapshots/1/manifest.json": json.dumps(manifest).encode()}
    )
    assert find(losses) == NONE
    tmpdir.join(SEGMENT).write(delete_entry(), "ab")
    assert find(losses).certain
    tmpdir.join(SEGMENT).remove()
    assert find(losses).certain


@pytest.mark.parametrize(
    "files,removed",
    [
        ({SEGMENT: evidence.garbled(b"")}, None),
        ({"data/db/.rp/1/1-1.tombstone": evidence.garbled(b"")}, None),
        ({FLUSHED: b"points"}, None),
        ({}, "wal"),
    ],
    ids=["garbled WAL", "garbled tombstone", "flushed without a log", "no directory"],
)
def test_a_delete_that_could_have_been_missed_is_possible(tmpdir, files, removed):
    losses = losses_in(tmpdir, files)
    if removed:
        tmpdir.join(removed).remove()
    assert "cannot be ruled out" in find(losses).possible


def test_a_delete_from_the_target_includes_the_end_of_the_range(tmpdir):
    assert find(losses_in(tmpdir, {SEGMENT: delete_entry()}), end=10, role="targets").certain


def test_the_whole_range_must_be_within_the_retention_period_and_have_shards(tmpdir):
    losses = losses_in(tmpdir, {})
    assert find(losses, now=3500) == NONE
    assert "retention" in find(losses, now=3590).certain
    assert "no shard" in find(losses, start=-1).possible
    assert find(losses, start=-1, role="targets") == NONE


def recorded(tmpdir):
    """Return the losses and the recorder of a server whose WAL has a delete from before the stop."""
    shards = {"db/.rp/1": {"_00001.wal": {"size": len(delete_entry())}}}
    manifest = {"taken": 101, "dirs": {"wal": str(tmpdir / "wal")}, "shards": shards}
    files = {SEGMENT: delete_entry(), "backup/id/snapshots/1/manifest.json": json.dumps(manifest).encode()}
    activity = tmpdir.ensure("backup/id/snapshots/1/activity", dir=True)
    recorder = delete_log.Recorder(str(activity / delete_log.NAME), dict(manifest, taken=time.time()))
    return losses_in(tmpdir, files), recorder


@pytest.mark.parametrize(
    "appended,next_segment,new_file,expected",
    [
        (b"", "00002", FLUSHED, (False, False)),
        (delete_entry(), "00002", FLUSHED, (True, False)),
        (b"", "00003", FLUSHED, (False, True)),
        (b"", "00001", FLUSHED, (False, True)),
        (b"", "00002", FLUSHED.replace("1.tsm", "2.tsm"), (False, True)),
    ],
    ids=["flushed", "deleted and flushed", "segment missed", "restored", "compacted"],
)
def test_a_flush_is_no_loss_if_the_whole_wal_was_read(tmpdir, appended, next_segment, new_file, expected):
    losses, recorder = recorded(tmpdir)
    recorder.record()
    tmpdir.join(SEGMENT).write(appended, "ab")
    tmpdir.join(SEGMENT).remove()
    tmpdir.ensure(SEGMENT.replace("00001", next_segment))
    tmpdir.join(new_file).write("points")
    recorder.record()
    assert tuple(bool(reason) for reason in find(losses)) == expected


def test_the_recorder_ends_with_its_log(tmpdir, monkeypatch):
    _losses, recorder = recorded(tmpdir)
    monkeypatch.setattr(time, "sleep", lambda _seconds: end_delete_logs(str(tmpdir)))
    recorder.run()
    assert not list(tmpdir.visit(delete_log.NAME))

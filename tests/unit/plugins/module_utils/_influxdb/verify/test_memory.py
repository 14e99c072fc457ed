# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which gaps in the WAL of a running server count as lost segments."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import memory

SHARD = "db/rp/1"
STARTED = 60
BEFORE, AFTER = STARTED - 1, STARTED + 1


class Server(object):
    def __init__(self, closed_bytes):
        self.version = [1, 8, 10]
        self._closed_bytes = closed_bytes

    def query(self, text):
        if "DIAGNOSTICS" in text:
            return [{"started": "1970-01-01T00:01:00Z"}]
        return [{"_tags": {"path": "/wal/" + SHARD}, "oldSegmentsDiskBytes": self._closed_bytes}]


class NoProcesses(object):
    def processes(self, _name):
        return []


@pytest.mark.parametrize(
    ("mtime_by_number", "closed_bytes", "missing"),
    [
        ({1: AFTER, 2: AFTER}, 0, []),
        ({1: AFTER, 3: AFTER}, 0, ["_00002.wal"]),
        ({1: BEFORE, 3: AFTER}, 0, []),
        ({5: AFTER}, memory.SEGMENT_SIZE, []),
        ({5: AFTER}, memory.SEGMENT_SIZE + 1, ["_00004.wal"]),
    ],
)
def test_a_segment_is_missing_only_if_this_process_wrote_it(
    tmpdir, monkeypatch, mtime_by_number, closed_bytes, missing
):
    monkeypatch.setattr(memory, "runtime", NoProcesses)
    for number, mtime in mtime_by_number.items():
        tmpdir.join("wal", SHARD, "_{0:05d}.wal".format(number)).ensure().setmtime(mtime)
    dirs = {part: str(tmpdir / part) for part in ("data", "wal")}
    problems = memory.problems(memory.Statistics(Server(closed_bytes)), dirs, [SHARD])
    assert [problem.sentence.split()[3] for problem in problems] == missing


@pytest.mark.parametrize("incomplete_response", range(4))
def test_one_response_without_a_shard_does_not_hide_its_loss(tmpdir, monkeypatch, incomplete_response):
    monkeypatch.setattr(memory, "runtime", NoProcesses)
    tmpdir.join("wal", SHARD, "_00005.wal").ensure()
    dirs = {part: str(tmpdir / part) for part in ("data", "wal")}
    server = Server(memory.SEGMENT_SIZE + 1)
    responses = [server.query("SHOW STATS")] * 4
    responses[incomplete_response] = [{"_tags": {"path": "/wal/db/rp/2"}}]
    server.query = lambda _text: responses.pop(0)
    statistics = memory.Statistics(server)
    for _round in range(2):
        assert memory.problems(statistics, dirs, [SHARD])

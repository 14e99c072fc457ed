# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.series_file import is_compacted
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage import field_index, reindex

TSI1, INMEM, EMPTIED = ["1.tsm", "fields.idx", "index", "index/0"], ["1.tsm", "fields.idx"], ["1.tsm", "index"]
FULL = 4 << 20


def database(tmpdir, shards, size=FULL, segment="0000"):
    db = tmpdir.join("data/db [1]")
    with db.ensure("_series/03", segment).open("wb") as stream:
        stream.truncate(size)
    for number, names in enumerate(shards):
        for name in names:
            db.ensure("rp", str(number), name, dir=name == "index")
    return db


def contents(db):
    return [sorted(path.relto(shard) for path in shard.visit()) for shard in sorted(db.join("rp").listdir())]


def run(tmpdir, old, new, configured="inmem", command=None):
    notes = []
    params = {"data_dir": str(tmpdir.join("data")), "wal_dir": str(tmpdir.join("wal")), "index_version": configured}
    assert reindex.Reindex(params, old, new, command).run(notes.append) == bool(notes)
    return "".join(notes)


@pytest.mark.parametrize(
    "segment,size,expected",
    [
        ("0000", FULL, False),
        ("0000", 4096, True),
        ("0001", FULL, True),
        ("000a", 256 << 20, False),
        ("0001.initializing", 5, False),
    ],
)
def test_a_short_segment_means_compaction(tmpdir, segment, size, expected):
    assert is_compacted(str(database(tmpdir, [], size, segment))) == expected


@pytest.mark.parametrize(
    "old,new,size,configured,before,after",
    [
        ((1, 8), (1, 12), FULL, "tsi1", [TSI1], [TSI1]),
        ((1, 8), (1, 12), 4096, "inmem", [TSI1], [EMPTIED]),
        ((1, 11), (1, 12), 4096, "tsi1", [TSI1], [EMPTIED]),
        ((1, 8), (1, 12), 4096, "tsi1", [INMEM], [INMEM]),
        ((1, 6), (1, 8), FULL, "tsi1", [TSI1, INMEM], [EMPTIED, EMPTIED]),
        ((1, 6), (1, 8), FULL, "inmem", [TSI1, INMEM], [INMEM, INMEM]),
        ((1, 3), (1, 4), FULL, "tsi1", [TSI1], [INMEM]),
    ],
)
def test_indexes_after_a_rollback(tmpdir, old, new, size, configured, before, after):
    db = database(tmpdir, before, size)
    run(tmpdir, old, new, configured)
    assert (contents(db), db.join("_series").exists()) == (after, size == FULL)


@pytest.mark.parametrize("moves", range(5))
def test_an_interruption_never_hides_data_or_loses_the_type(tmpdir, monkeypatch, moves):
    db = database(tmpdir, [TSI1, TSI1], 4096)
    allowed = [reindex.move_aside] * moves
    monkeypatch.setattr(reindex, "move_aside", lambda *args: allowed.pop()(*args))  # pylint: disable=unnecessary-lambda
    monkeypatch.setattr(field_index, "move_aside", reindex.move_aside)
    with pytest.raises(IndexError):
        run(tmpdir, (1, 8), (1, 12))
    assert all("index/0" in shard for shard in contents(db) if "fields.idx" in shard)
    monkeypatch.undo()
    assert "compacted series file replaced, index rebuilt as tsi1" in run(tmpdir, (1, 8), (1, 12))
    assert contents(db) == [EMPTIED, EMPTIED]


@pytest.mark.parametrize("fails,after,words", [("none", TSI1, "as tsi1"), ("1", INMEM, "inmem2tsi failed: disk full")])
def test_for_1_4_the_tool_builds_all_indexes_or_none(tmpdir, fails, after, words):
    def tool(argv):
        if os.path.basename(argv[3]) == fails:
            return Result(1, "", "disk full")
        os.makedirs(os.path.join(argv[3], "index/0"))
        return Result(0, "", "")

    db = database(tmpdir, [TSI1, TSI1])
    assert words in run(tmpdir, (1, 4), (1, 8), command=tool)
    assert contents(db) == [after, after]


def test_a_field_index_is_moved_aside_only_with_a_log_that_the_old_version_ignores(tmpdir):
    shard = database(tmpdir, [EMPTIED]).join("rp/0")
    shard.join("fields.idx").write("index")
    assert run(tmpdir, (1, 8), (1, 12)) == ""
    shard.join("fields.idxl").write("log")
    assert run(tmpdir, (1, 11), (1, 12)) == ""
    assert "field index rebuilt" in run(tmpdir, (1, 8), (1, 12))
    assert shard.listdir("fields*") == []
    assert sorted(path.read() for path in tmpdir.visit("fields*")) == ["index", "log"]

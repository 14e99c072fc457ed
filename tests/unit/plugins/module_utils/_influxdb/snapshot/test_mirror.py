# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A mirror links what never changes, copies the rest, and can keep what the source has lost."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.snapshot.mirror import Mirror

SHARD = "db/rp/1/"
FIRST, SECOND, COMPACTED = "000000001-000000001.tsm", "000000002-000000001.tsm", "000000002-000000002.tsm"


def create(directory, *paths):
    for path in paths:
        directory.join(path).write("content", ensure=True)


def files_below(directory):
    return sorted(path.relto(directory) for path in directory.visit() if path.isfile())


@pytest.fixture
def source(tmpdir):
    return tmpdir.mkdir("source")


@pytest.fixture
def target(tmpdir):
    return tmpdir.join("target")


@pytest.fixture
def mirror(source, target):
    return Mirror(str(source), str(target))


@pytest.mark.parametrize("name, links", [(FIRST, 2), ("index/0/L1-1.tsi", 2), ("index/0/L0-1.tsl", 1), ("_1.wal", 1)])
def test_only_immutable_files_are_linked(source, target, mirror, name, links):
    create(source, SHARD + name)
    mirror.sync()
    assert target.join(SHARD, name).stat().nlink == links


def test_temporary_files_are_recognized_only_within_a_shard(source, target, mirror):
    create(source, "lost+found/1", "db.tmp/lost+found/1.tmp/fields.idx", SHARD + "1.tsm.tmp")
    mirror.sync()
    assert files_below(target) == ["db.tmp/lost+found/1.tmp/fields.idx"]


@pytest.mark.parametrize("name, expected", [("_1.wal", "content, longer"), ("fields.idx", "CONTENT, longer")])
def test_only_a_wal_segment_is_taken_to_grow_at_its_end(source, target, mirror, name, expected):
    create(source, SHARD + name)
    mirror.sync()
    source.join(SHARD, name).write("CONTENT, longer")
    mirror.sync()
    assert target.join(SHARD, name).read() == expected


@pytest.mark.parametrize("keep_lost", [True, False])
@pytest.mark.parametrize(
    "before, removed, added, is_lost",
    [
        ([SHARD + FIRST], SHARD + FIRST, [], True),
        ([SHARD + FIRST], SHARD + FIRST, [SHARD + SECOND], True),
        ([SHARD + FIRST], SHARD + FIRST, [SHARD + COMPACTED], False),
        ([SHARD + "000000003-000000001.tsm"], SHARD + "000000003-000000001.tsm", [SHARD + COMPACTED], True),
        ([SHARD + FIRST, SHARD + "000000001-000000001.tombstone"], SHARD + FIRST, [], False),
        ([SHARD + "_1.wal"], SHARD + "_1.wal", [], False),
        ([SHARD + FIRST], "db/rp/1", [], True),
        ([SHARD + FIRST], "db", [], True),
        ([SHARD + "index/0/MANIFEST"], SHARD + "index", [], False),
        (["db/_series/00/0000"], "db/_series", [], False),
        (["meta.db"], "meta.db", [], False),
    ],
)
def test_what_disappears_without_a_reason_can_be_kept(
    source, target, mirror, keep_lost, before, removed, added, is_lost
):
    create(source, *before)
    mirror.sync()
    source.join(removed).remove()
    create(source, *added)
    mirror.sync(keep_lost=keep_lost)
    assert target.join(removed).exists() == (is_lost and keep_lost)


def test_a_removed_directory_takes_only_its_own_files_out_of_the_listing(source, mirror):
    create(source, SHARD + FIRST, "db/rp/10/" + FIRST, "db/rp/10/index/0/MANIFEST", "db/_series/00/0000")
    mirror.sync()
    source.join(SHARD).remove()
    mirror.sync()
    assert [(shard, name, size) for shard, name, size, _mtime in mirror.shard_files()] == [("db/rp/10", FIRST, 7)]

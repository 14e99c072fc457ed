# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import shards
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.interruption import contents, each_kill

SOURCE, TARGET = "b1/autogen/1", "süd/_raw/1"
BEFORE = {"1-1.tsm": b"first", "1-1.tombstone": b"deleted", "_00007.wal": b"logged"}
COMPACTED = {"2-2.tsm": b"compacted", "_00001.wal": b"later"}


@pytest.fixture(autouse=True)
def _without_syncs(monkeypatch):
    monkeypatch.setattr(os, "fsync", lambda descriptor: None)
    monkeypatch.setattr(shards.files, "sync_tree", lambda path: None)


class Shard(object):
    def __init__(self, root, old, new):
        self.root = root
        self.old, self.new = (
            {part: str(root.ensure_dir(side, part)) for part in ("data", "wal")} for side in ("v1", "v2")
        )
        for side, shard, files in (("v1", TARGET, old), ("v2", SOURCE, new)):
            for name, content in files.items():
                path = root.join(side, "wal" if name.endswith(".wal") else "data", shard, name)
                path.write_binary(content, ensure=True)
                path.setmtime(1000)

    def carry_back(self, is_verified, uses_tsi1=False):
        return shards.carry_back(self.new, SOURCE, self.old, TARGET, is_verified, uses_tsi1)

    def files(self, suffix=""):
        return dict(
            contents(os.path.join(self.old["data"] + suffix, TARGET)),
            **contents(os.path.join(self.old["wal"] + suffix, TARGET))
        )


@pytest.mark.parametrize(
    "new,is_verified,expected",
    [
        (COMPACTED, True, COMPACTED),
        (COMPACTED, False, dict(COMPACTED, **{"1-1.tsm": b"first", "1-1.tombstone": b"deleted"})),
        (dict(BEFORE, **{"1-1.tombstone": b"deleted more"}), False, dict(BEFORE, **{"1-1.tombstone": b"deleted more"})),
        ({"fields.idx": b"all deleted"}, True, {}),
    ],
)
def test_a_shard_gets_the_later_files_also_after_a_kill_and_loses_tsm_files_only_if_verified(
    tmpdir, new, is_verified, expected
):
    old = dict(BEFORE, **{"fields.idx": b"fields"})
    for shard in each_kill(tmpdir, lambda root: Shard(root, old, new), lambda one: one.carry_back(is_verified)):
        shard.carry_back(is_verified)
        assert shard.files() == expected and not shard.carry_back(is_verified)
        assert shard.files(".dbfleet-aside") == {name: old[name] for name in old if expected.get(name) != old[name]}


@pytest.mark.parametrize(
    "new,is_verified",
    [(dict(BEFORE, **{"_00008.wal": b"", "fields.idxl": b"x"}), True), ({"fields.idx": b""}, False), ({}, True)],
)
def test_an_unchanged_or_missing_shard_and_an_unverified_loss_leave_1_x_alone(tmpdir, new, is_verified):
    old = dict(BEFORE, **{"fields.idx": b"fields", "index/0/L0.tsl": b"index"})
    shard = Shard(tmpdir, old, new)
    assert not shard.carry_back(is_verified) and shard.files() == old


@pytest.mark.parametrize(
    "old,uses_tsi1,has_index",
    [({"index/0/L0.tsl": b"x"}, False, True), ({}, True, True), ({}, False, False), (BEFORE, True, False)],
)
def test_a_changed_shard_keeps_its_index_type_and_a_new_one_gets_the_configured_one(tmpdir, old, uses_tsi1, has_index):
    shard = Shard(tmpdir, old, COMPACTED)
    assert shard.carry_back(True, uses_tsi1) and shard.files() == COMPACTED
    assert os.path.isdir(os.path.join(shard.old["data"], TARGET, "index")) is has_index


@pytest.mark.parametrize(
    "path,is_derived",
    [("_internal", True), ("db/_series", True), ("db/rp/1/index", True), ("db/rp/1/fields.idx", True)]
    + [(path, False) for path in ("_series", "db/index/1", "db/_raw/1/1.tsm", "db/rp/1/1.tombstone", "db/rp/1/_1.wal")],
)
def test_only_indexes_and_monitoring_data_stay_behind(path, is_derived):
    assert shards.is_derived(path) is is_derived

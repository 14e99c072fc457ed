# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whole swaps on shards whose field index has a change log."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.swap.swap_hooks import swap_hooks
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.storage.test_reindex import (
    DELETION,
    INDEX_OF_V,
    W,
    field_log,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._swap import test_forward as swaps

ADDITION = field_log(b"\x0a\x01m" + W)
BOTH_FILES = ["fields.idx", "fields.idxl"]


@pytest.fixture
def host(tmpdir, monkeypatch):
    return swaps.watched(swaps.Host(str(tmpdir.mkdir("host"))), monkeypatch)


def shard_with(tmpdir, log):
    shard = tmpdir.ensure("data/db [1]/rp/1", dir=True)
    shard.join("fields.idx").write_binary(INDEX_OF_V)
    shard.join("fields.idxl").write_binary(log)
    return shard


def hooks_for(tmpdir, option="snapshot"):
    data_dir = {"data_dir": str(tmpdir.join("data")), "wal_dir": str(tmpdir.join("wal"))}
    versions = {"from_version": "1.11.8", "to_version": "1.12.4", "index_version": "inmem"}
    return swap_hooks({"service": "dbfleet-test", option: dict(data_dir, **versions)}, str(tmpdir), None)


def names_in(directory):
    return sorted(path.basename for path in directory.listdir())


@pytest.mark.parametrize(
    "log,remaining",
    [
        (DELETION + ADDITION, []),
        (ADDITION + DELETION + DELETION + ADDITION, []),
        (ADDITION + ADDITION, BOTH_FILES),
        (ADDITION + DELETION + DELETION, BOTH_FILES),
        (DELETION + ADDITION[:-1], BOTH_FILES),
        (b"", BOTH_FILES),
    ],
    ids=["written-again", "twice", "no-deletion", "only-deleted", "incomplete", "empty"],
)
def test_an_upgrade_discards_the_index_if_fields_were_added_after_a_deletion(host, tmpdir, log, remaining):
    shard = shard_with(tmpdir, log)
    result = swaps.swap(host, hooks=hooks_for(tmpdir))
    assert (result["outcome"], names_in(shard)) == ("swapped", remaining)
    assert ("do not return: db [1]/rp/1" in " ".join(result["notes"])) == (not remaining)


def test_a_rollback_discards_it_too_and_keeps_the_files(host, tmpdir):
    swaps.swap(host, hooks=hooks_for(tmpdir))
    shard = shard_with(tmpdir, DELETION + ADDITION)
    result = swaps.swap(host, hooks=hooks_for(tmpdir), state="restored")
    assert (result["outcome"], names_in(shard)) == ("restored", [])
    assert names_in(tmpdir.join("data.dbfleet-aside/db [1]/rp/1")) == BOTH_FILES


@pytest.mark.parametrize("option", ["storage", "snapshot", "conversion"])
def test_each_option_with_a_data_directory_is_covered_also_after_a_kill_between_the_files(tmpdir, option):
    shard = shard_with(tmpdir, DELETION + ADDITION)
    shard.join("fields.idx").remove()
    assert hooks_for(tmpdir, option).before_start([].append)
    assert names_in(shard) == []
    assert not hooks_for(tmpdir, option).before_start([].append)


def test_the_server_starts_if_the_index_cannot_be_moved(host, tmpdir):
    shard = shard_with(tmpdir, DELETION + ADDITION)
    tmpdir.ensure("data.dbfleet-aside")
    result = swaps.swap(host, hooks=hooks_for(tmpdir))
    assert (result["outcome"], names_in(shard)) == ("swapped", BOTH_FILES)
    assert "deleted fields may return" in " ".join(result["notes"])

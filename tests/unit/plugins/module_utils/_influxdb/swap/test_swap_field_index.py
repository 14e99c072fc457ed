# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Swaps on shards whose field index has a change log. In each, the index has the field v of one measurement."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.swap.swap_hooks import swap_hooks
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.storage.test_reindex import (
    INDEX_OF_V,
    V_AS_INTEGER,
    V,
    W,
    field_log,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.verify import shard_files
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._swap import test_forward as swaps

SHARD = ".db [1]/rp/1"
DELETION = struct.pack("<Q", 0)
"""The entry that the server logs for a deleted measurement."""
ADD_V = field_log(b"\x0a\x01m" + V)
ADD_W = field_log(b"\x0a\x01m" + W)
STORED_V = shard_files.tsm(m={1: 1})


@pytest.fixture
def host(tmpdir, monkeypatch):
    return swaps.watched(swaps.Host(str(tmpdir.mkdir("host"))), monkeypatch)


def prefixed(content):
    return b"\x0a" + struct.pack("B", len(content)) + content


def index_of(encoded_fields, measurement=b"m"):
    return b"\0\6\1\3" + prefixed(prefixed(measurement) + encoded_fields)


def shard_with(tmpdir, log, index=INDEX_OF_V, path=SHARD):
    shard = tmpdir.ensure("data", path, dir=True)
    tmpdir.ensure("wal", path, dir=True)
    shard.join("fields.idx").write_binary(index)
    shard.join("fields.idxl").write_binary(log)
    return shard


def store(tmpdir, content_by_name):
    for name, content in content_by_name.items():
        tmpdir.ensure("wal" if name.endswith(".wal") else "data", SHARD, name).write_binary(content)


def hooks_for(tmpdir, option="snapshot"):
    directories = {"data_dir": str(tmpdir.join("data")), "wal_dir": str(tmpdir.join("wal"))}
    settings = dict(directories, from_version="1.11.8", to_version="1.12.4", index_version="inmem")
    return swap_hooks({"service": "dbfleet-test", option: settings}, str(tmpdir), None)


def field_files(shard):
    return {path.basename: path.read_binary() for path in shard.listdir("fields*")}


def test_an_upgrade_removes_the_deleted_field_and_reports_the_shard(host, tmpdir):
    shard = shard_with(tmpdir, DELETION + ADD_W)
    result = swaps.swap(host, hooks=hooks_for(tmpdir))
    assert (result["outcome"], field_files(shard)) == ("swapped", {"fields.idx": index_of(W)})
    assert "logs a deleted measurement: " + SHARD in " ".join(result["notes"])
    assert "may return" not in " ".join(result["notes"])


def test_a_rollback_removes_it_too(host, tmpdir):
    swaps.swap(host, hooks=hooks_for(tmpdir))
    shard = shard_with(tmpdir, DELETION + ADD_W)
    result = swaps.swap(host, hooks=hooks_for(tmpdir), state="restored")
    assert (result["outcome"], field_files(shard)) == ("restored", {"fields.idx": index_of(W)})


@pytest.mark.parametrize("option", ["storage", "snapshot", "conversion"])
def test_each_data_directory_is_merged_once_also_after_a_kill_between_the_two_files(tmpdir, option):
    shard = shard_with(tmpdir, ADD_V + DELETION + ADD_W, index=index_of(W))
    assert hooks_for(tmpdir, option).before_start([].append)
    assert field_files(shard) == {"fields.idx": index_of(W)}
    assert not hooks_for(tmpdir, option).before_start([].append)


@pytest.mark.parametrize(
    "log",
    [ADD_V + ADD_W, ADD_W + DELETION + DELETION, DELETION + ADD_W[:-1], b""],
    ids=["no-deletion", "only-deleted", "incomplete", "empty"],
)
def test_a_log_without_a_field_after_a_deletion_is_left_to_the_server(tmpdir, log):
    shard = shard_with(tmpdir, log)
    assert not hooks_for(tmpdir).before_start([].append)
    assert field_files(shard) == {"fields.idx": INDEX_OF_V, "fields.idxl": log}


@pytest.mark.parametrize(
    "log,expected",
    [
        (DELETION + ADD_W + ADD_V, V + W),
        (DELETION + ADD_V + DELETION + ADD_W, W),
        (DELETION + field_log(b"\x0a\x01m" + V_AS_INTEGER), V_AS_INTEGER),
    ],
    ids=["written-again", "deleted-twice", "retyped"],
)
def test_the_fields_since_the_last_deletion_stay(tmpdir, log, expected):
    shard = shard_with(tmpdir, log)
    hooks_for(tmpdir).before_start([].append)
    assert field_files(shard) == {"fields.idx": index_of(expected)}


def test_a_measurement_without_later_fields_keeps_its_own(tmpdir):
    shard = shard_with(tmpdir, DELETION + field_log(b"\x0a\x01n" + W))
    hooks_for(tmpdir).before_start([].append)
    assert field_files(shard) == {"fields.idx": INDEX_OF_V + prefixed(b"\x0a\x01n" + W)}


@pytest.mark.parametrize(
    "stored,expected",
    [
        ({"1.tsm": STORED_V}, V + W),
        ({"_1.wal": shard_files.wal_write("m", 1, 1)}, V + W),
        ({"1.tsm": shard_files.tsm(other={1: 1})}, W),
        ({"1.tsm": STORED_V, "1.tombstone": shard_files.tombstone("m", 0, 9)}, W),
        ({"_1.wal": shard_files.wal_write("m", 1, 1) + shard_files.wal_delete("m", 0, 9)}, W),
    ],
    ids=["file", "wal", "other-measurement", "tombstone", "deleted-in-wal"],
)
def test_a_field_stays_if_it_has_values(tmpdir, stored, expected):
    shard = shard_with(tmpdir, DELETION + ADD_W)
    store(tmpdir, stored)
    hooks_for(tmpdir).before_start([].append)
    assert field_files(shard) == {"fields.idx": index_of(expected)}


@pytest.mark.parametrize(
    "first,later,stored,expected",
    [
        (V, V_AS_INTEGER, {"_1.wal": shard_files.wal_write("m", 1, 1)}, V_AS_INTEGER),
        (V, V_AS_INTEGER, {"1.tsm": STORED_V, "_1.wal": shard_files.wal_write("m", 2, 2.5)}, V),
        (V, V_AS_INTEGER, {"_1.wal": shard_files.wal_write("other", 2, 2.5)}, V_AS_INTEGER),
        (V_AS_INTEGER, V, {"1.tsm": STORED_V}, V_AS_INTEGER),
        (V_AS_INTEGER, V, {"1.tsm": STORED_V, "1.tombstone": shard_files.tombstone("m", 0, 9)}, V),
    ],
    ids=["later-type", "both-types", "other-measurement", "first-type", "first-type-deleted"],
)
def test_a_field_keeps_its_type_if_values_of_that_type_are_stored(tmpdir, first, later, stored, expected):
    shard = shard_with(tmpdir, DELETION + field_log(b"\x0a\x01m" + later), index=index_of(first))
    store(tmpdir, stored)
    hooks_for(tmpdir).before_start([].append)
    assert field_files(shard) == {"fields.idx": index_of(expected)}


def truncate_file(tmpdir):
    tmpdir.join("data", SHARD, "1.tsm").write_binary(STORED_V[:-3])


def truncate_segment(tmpdir):
    tmpdir.join("wal", SHARD, "_1.wal").write_binary(shard_files.wal_write("m", 1, 1)[:-3])


def set_file_aside(tmpdir):
    tmpdir.join("data", SHARD, "1.tsm.bad").write_binary(STORED_V)


def make_segment_unreadable(tmpdir):
    tmpdir.ensure("wal", SHARD, "_1.wal", dir=True)


def remove_wal(tmpdir):
    tmpdir.join("wal", SHARD).remove()


@pytest.mark.parametrize(
    "damage,reason",
    [
        (truncate_file, "1.tsm is damaged"),
        (truncate_segment, "_1.wal is damaged"),
        (set_file_aside, "1.tsm.bad"),
        (make_segment_unreadable, "Is a directory"),
        (remove_wal, "is missing"),
    ],
)
def test_a_shard_that_cannot_be_read_completely_keeps_every_field_and_is_reported(tmpdir, damage, reason):
    shard = shard_with(tmpdir, DELETION + ADD_W)
    damage(tmpdir)
    notes = []
    hooks_for(tmpdir).before_start(notes.append)
    assert field_files(shard) == {"fields.idx": index_of(V + W)}
    assert notes[0].startswith("deleted fields may return in " + SHARD)
    assert reason in notes[0]


def test_the_values_of_a_measurement_are_found_under_its_escaped_name(tmpdir):
    name = b"a b,c"
    shard = shard_with(tmpdir, DELETION + field_log(prefixed(name) + W), index=index_of(V, name))
    shard.join("1.tsm").write_binary(shard_files.tsm(**{r"a\ b\,c,host=x": {1: 1}}))
    hooks_for(tmpdir).before_start([].append)
    assert field_files(shard) == {"fields.idx": index_of(V + W, name)}


def test_an_orphaned_directory_with_the_same_id_hides_no_shard(tmpdir):
    shard = shard_with(tmpdir, DELETION + ADD_W, path="middle/rp/1")
    for database in ("before", "past"):
        tmpdir.ensure("data", database, "rp", "1", dir=True)
    hooks_for(tmpdir).before_start([].append)
    assert field_files(shard) == {"fields.idx": index_of(W)}


def test_a_shard_that_fails_stops_neither_the_next_one_nor_the_start(host, tmpdir):
    failing = shard_with(tmpdir, DELETION + ADD_W)
    following = shard_with(tmpdir, DELETION + ADD_W, path="other/rp/2")
    tmpdir.ensure("data.dbfleet-aside", ".db [1]")  # a file, where the log needs a directory
    result = swaps.swap(host, hooks=hooks_for(tmpdir))
    assert (result["outcome"], field_files(following)) == ("swapped", {"fields.idx": index_of(W)})
    assert field_files(failing) == {"fields.idx": index_of(W), "fields.idxl": DELETION + ADD_W}
    assert "deleted fields may return in " + SHARD in " ".join(result["notes"])


def test_a_data_directory_that_cannot_be_listed_does_not_stop_the_start(host, tmpdir):
    tmpdir.ensure("data")
    result = swaps.swap(host, hooks=hooks_for(tmpdir))
    assert result["outcome"] == "swapped"
    assert "deleted fields may return" in " ".join(result["notes"])

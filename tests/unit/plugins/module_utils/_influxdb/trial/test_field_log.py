# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clones of shards whose field index has a change log. In each, the index has the field v of one measurement."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.field_log import merge_logs
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.verify import shard_files


def field_log(*changes):
    return b"".join(struct.pack("<Q", len(one) + 2) + b"\x0a" + struct.pack("B", len(one)) + one for one in changes)


V, W = b"\x12\x05\x0a\x01v\x10\x01", b"\x12\x05\x0a\x01w\x10\x02"
INDEX_OF_V = b"\0\6\1\3\x0a\x0a\x0a\x01m" + V
V_AS_INTEGER = V[:-1] + b"\x02"
SHARD = ".db [1]/rp/1"
DELETION = struct.pack("<Q", 0)
"""The entry that the server logs for a deleted measurement."""
ADD_W = field_log(b"\x0a\x01m" + W)
STORED_V = shard_files.tsm(m={1: 1})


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


def merge(tmpdir):
    merge_logs({"data": str(tmpdir.join("data")), "wal": str(tmpdir.join("wal"))})


def field_files(shard):
    return {path.basename: path.read_binary() for path in shard.listdir("fields*")}


@pytest.mark.parametrize(
    "index,log,expected",
    [
        (INDEX_OF_V, field_log(b"\x0a\x01m" + W), b"\0\6\1\3\x0a\x11\x0a\x01m" + V + W),
        (INDEX_OF_V, field_log(b"\x0a\x01m" + W)[:-1], INDEX_OF_V),
        (INDEX_OF_V, field_log(b"\x0a\x01m\x12\x00\x18\x01", b"\x0a\x01m" + W), INDEX_OF_V.replace(V, W)),
        (None, field_log(b"\x0a\x01m" + V), INDEX_OF_V),
        (INDEX_OF_V, field_log(b"\x0a\x01m" + V_AS_INTEGER), INDEX_OF_V.replace(V, V_AS_INTEGER)),
        (b"oops", field_log(b"\x0a\x01m" + V), None),
    ],
    ids=["added", "incomplete", "dropped", "new", "retyped", "unreadable"],
)
def test_the_log_is_applied(tmpdir, index, log, expected):
    shard = shard_with(tmpdir, log, index or b"")
    if not index:
        shard.join("fields.idx").remove()
    merge(tmpdir)
    assert field_files(shard) == ({"fields.idx": expected} if expected else {})


def test_an_index_with_lengths_of_two_bytes_is_kept(tmpdir):
    index = b"\0\6\1\3\x0a\xd2\x01\x0a\xc8\x01" + b"m" * 200 + V
    shard = shard_with(tmpdir, b"", index)
    merge(tmpdir)
    assert field_files(shard) == {"fields.idx": index}


def test_a_measurement_without_later_fields_keeps_its_own(tmpdir):
    shard = shard_with(tmpdir, DELETION + field_log(b"\x0a\x01n" + W))
    merge(tmpdir)
    assert field_files(shard) == {"fields.idx": INDEX_OF_V + prefixed(b"\x0a\x01n")}


@pytest.mark.parametrize(
    "stored,expected",
    [
        ({"1.tsm": STORED_V}, V_AS_INTEGER),
        ({"_1.wal": shard_files.wal_write("m", 1, 1)}, V_AS_INTEGER),
        ({"1.tsm": shard_files.tsm(other={1: 1})}, b""),
        ({"1.tsm": STORED_V, "1.tombstone": shard_files.tombstone("m", 0, 9)}, b""),
        ({"_1.wal": shard_files.wal_write("m", 1, 1) + shard_files.wal_delete("m", 0, 9)}, b""),
    ],
    ids=["file", "wal", "other-measurement", "tombstone", "deleted-in-wal"],
)
def test_a_field_stays_if_it_has_values(tmpdir, stored, expected):
    shard = shard_with(tmpdir, DELETION + ADD_W, index_of(V_AS_INTEGER))
    store(tmpdir, stored)
    merge(tmpdir)
    assert field_files(shard) == {"fields.idx": index_of(expected)}


@pytest.mark.parametrize(
    "first,later,stored,expected",
    [
        (V, V_AS_INTEGER, {"_1.wal": shard_files.wal_write("m", 1, 1)}, V_AS_INTEGER),
        (V, V_AS_INTEGER, {"1.tsm": STORED_V, "_1.wal": shard_files.wal_write("m", 2, 2.5)}, V),
        (V, V_AS_INTEGER, {"_1.wal": shard_files.wal_write("other", 2, 2.5), "1.tsm": STORED_V}, V_AS_INTEGER),
        (V_AS_INTEGER, V, {"1.tsm": STORED_V}, V_AS_INTEGER),
        (
            V_AS_INTEGER,
            V,
            {
                "1.tsm": STORED_V,
                "1.tombstone": shard_files.tombstone("m", 0, 9),
                "_1.wal": shard_files.wal_write("m", 2, 2.5),
            },
            V,
        ),
    ],
    ids=["later-type", "both-types", "other-measurement", "first-type", "first-type-deleted"],
)
def test_a_field_keeps_its_type_if_values_of_that_type_are_stored(tmpdir, first, later, stored, expected):
    shard = shard_with(tmpdir, DELETION + field_log(b"\x0a\x01m" + later), index=index_of(first))
    store(tmpdir, stored)
    merge(tmpdir)
    assert field_files(shard) == {"fields.idx": index_of(expected)}


def test_a_shard_that_cannot_be_read_keeps_every_field(tmpdir):
    shard = shard_with(tmpdir, DELETION + ADD_W)
    store(tmpdir, {"1.tsm": STORED_V[:-3]})
    merge(tmpdir)
    assert field_files(shard) == {"fields.idx": index_of(V + W)}


def test_the_values_of_a_measurement_are_found_under_its_escaped_name(tmpdir):
    name = b"a b,c"
    shard = shard_with(tmpdir, DELETION + field_log(prefixed(name) + W), index=index_of(V_AS_INTEGER, name))
    shard.join("1.tsm").write_binary(shard_files.tsm(**{r"a\ b\,c,host=x": {1: 1}}))
    merge(tmpdir)
    assert field_files(shard) == {"fields.idx": index_of(V_AS_INTEGER, name)}


def test_an_orphaned_directory_with_the_same_id_hides_no_shard(tmpdir):
    shard = shard_with(tmpdir, DELETION + ADD_W, path="middle/rp/1")
    for database in ("before", "past"):
        tmpdir.ensure("data", database, "rp", "1", dir=True)
    merge(tmpdir)
    assert field_files(shard) == {"fields.idx": index_of(b"")}


def test_each_key_of_each_pass_counts_as_progress(tmpdir):
    shard_with(tmpdir, DELETION + ADD_W)
    store(tmpdir, {"1.tsm": shard_files.tsm(m={1: 1}, other={1: 1})})
    steps = []
    merge_logs({"data": str(tmpdir.join("data")), "wal": str(tmpdir.join("wal"))}, True, lambda: steps.append(1))
    assert len(steps) == 1 + 2 + 1 + 2  # the outline is read only up to its first unknown field

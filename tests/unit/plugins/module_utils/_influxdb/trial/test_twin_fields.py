# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A field is left out of a count only if another one has its points in every file."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct
import zlib

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import index, tsm_file, wal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.count import COUNT, Count, sample_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.twin_fields import TwinFields

SHARD = "db/autogen/1"
A, B = b"m,n=1#!~#a", b"m,n=1#!~#b"
OTHER_A, OTHER_B = b"m,n=2#!~#a", b"m,n=2#!~#b"
TWINS = {A: [1, 2, 9], B: [1, 2, 9]}
INTEGERS = (("a", "integer"), ("b", "integer"))


def tsm(times_by_key):
    """Each key has one block of integers in the raw encoding, with values of its own."""
    content, entries = tsm_file.HEADER, b""
    for value, (key, times) in enumerate(sorted(times_by_key.items())):
        layout = struct.Struct(">x{0}q".format(len(times)))
        deltas = [time - previous for previous, time in zip([0] + times, times)]
        block = struct.pack("BB", 1, layout.size) + layout.pack(*deltas) + layout.pack(*[value] * len(times))
        entries += index.KEY_LENGTH.pack(len(key)) + key + index.RECORD.pack(1, 1)
        entries += index.ENTRY.pack(times[0], times[-1], len(content), 4 + len(block))
        content += tsm_file.CHECKSUM.pack(zlib.crc32(block) & 0xFFFFFFFF) + block
    return content + entries + tsm_file.FOOTER.pack(len(content))


def segment(times_by_key):
    entry = b""
    for value, (key, times) in enumerate(times_by_key.items()):
        entry += wal.TYPE_AND_KEY_LENGTH.pack(wal.INTEGER, len(key)) + key + wal.COUNT.pack(len(times))
        entry += b"".join(struct.pack(">qq", time, value) for time in times)
    snappy_literal = struct.pack("BBB", len(entry), 60 << 2, len(entry) - 1) + entry
    return wal.HEADER.pack(wal.WRITE, len(snappy_literal)) + snappy_literal


def shard_with(tmpdir, files, logged):
    for number, times_by_key in enumerate(files):
        tmpdir.join("data", SHARD, "{0}.tsm".format(number)).write_binary(tsm(times_by_key), ensure=True)
    if logged:
        tmpdir.join("wal", SHARD, "_1.wal").write_binary(segment(logged), ensure=True)
    return TwinFields({part: str(tmpdir / part) for part in ("data", "wal")}, SHARD)


@pytest.fixture
def counted(tmpdir):
    def fields_of(files, logged=None, fields=INTEGERS):
        with shard_with(tmpdir, files, logged) as shard:
            sample_of(shard)
            query = shard.without_twins(Count(SHARD, None, (("m", fields),), COUNT, sums=True))
        return "".join(field for field, _type in dict(query.fields)["m"])

    return fields_of


@pytest.mark.parametrize("logged", [None, {A: [10], B: [10]}, {A: [2, 10], B: [2, 10]}])
def test_one_of_two_twins_is_counted(counted, logged):
    assert counted([TWINS, {OTHER_A: [5], OTHER_B: [5]}], logged) == "a"


DIFFERENCES = {
    "a time between the same bounds": ([{A: [1, 2, 9], B: [1, 3, 9]}], None),
    "a series that lacks a field": ([TWINS, {OTHER_B: [5]}], None),
    "the same times in other series": ([{A: [1], B: [2], OTHER_A: [2], OTHER_B: [1]}], None),
    "the same times in other files": ([{A: [1], B: [2]}, {A: [2], B: [1]}], None),
    "an overwrite in the WAL": ([TWINS], {A: [2]}),
    "another time in the WAL": ([TWINS], {A: [2], B: [3]}),
    "another second time in the WAL": ([TWINS], {A: [2, 3], B: [2, 4]}),
}


@pytest.mark.parametrize("difference", sorted(DIFFERENCES))
def test_fields_that_differ_are_both_counted(counted, difference):
    assert counted(*DIFFERENCES[difference]) == "ab"


def test_a_field_with_a_tombstone_stands_for_no_other(counted, tmpdir):
    tmpdir.join("data", SHARD, "0.tombstone").write_binary(A + b"\n", ensure=True)
    assert counted([TWINS]) == "ab"


def test_fields_that_the_files_lack_are_counted(counted):
    assert counted([TWINS], fields=INTEGERS + (("c", "float"), ("d", "float"))) == "acd"


def test_a_field_that_the_query_lacks_stands_for_no_other(counted):
    assert counted([TWINS], fields=INTEGERS[1:]) == "b"


def test_a_number_is_preferred(counted):
    assert counted([TWINS], fields=(("a", "string"), ("b", "float"))) == "b"


def test_only_the_new_keys_of_the_wal_are_sorted(tmpdir):
    with shard_with(tmpdir, [{A: [1]}], {A: [2], B: [2], OTHER_A: [2]}) as shard:
        assert [(key, len(parts)) for key, parts in shard.columns()] == [(A, 1), (B, 1), (OTHER_A, 1)]

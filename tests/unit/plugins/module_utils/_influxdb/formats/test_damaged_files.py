# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Files of real servers read as the server returns them; damaged ones give a clear error, never another exception or a wrong value."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import json
import struct
import zlib

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import (
    column,
    encoding,
    snappy,
    tombstones,
    tsm_file,
    wal,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.errors import MALFORMED, Damaged
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.shard import Shard
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.metastore_files import varint
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.damage import (
    archived,
    bounded,
    damaged,
    directory_of,
    examples,
    parsed,
)

SHARDS = {version: archived("tsm/shard-{0}.tar.gz".format(version)) for version in ("1.3.9", "1.8.10")}


def largest(suffix, version="1.8.10"):
    return max((content for name, content in SHARDS[version].items() if name.endswith(suffix)), key=len)


def values_of(parts):
    found = {}
    for start, end, (blocks,) in column.windows(parts):
        found.update(column.points(blocks, start, end))
    return found


def read_blocks(path):
    with contextlib.closing(tsm_file.TsmFile(path)) as source:
        return [
            bytes(block.content())
            for _key, entries in source.index()
            for block in column.blocks([(source, entries, b"")])
        ]


def read_tsm(path):
    with contextlib.closing(tsm_file.TsmFile(path)) as source:
        source.check()
        return [values_of([(source, entries, b"")]) for _key, entries in source.index()]


def read_wal(path):
    found = []
    incomplete = wal.read(path, lambda key, operation: found.append((key, operation)))
    return [(key, list(wal.operations(operation))) for key, operation in found], incomplete


def read_entries(path):
    with open(path, "rb") as stream:
        return [(kind, snappy.decompress(bytearray(content)), end) for kind, content, end in wal.entries(stream)]


def read_tombstones(path):
    return list(tombstones.read(path))


TSM, WAL = largest(".tsm"), largest(".wal")
INDEX = list(range(struct.unpack(">Q", TSM[-8:])[0], len(TSM)))
BLOCKS, VALUES, ENTRIES = parsed(read_blocks, TSM), parsed(read_tsm, TSM), parsed(read_entries, WAL)


@pytest.mark.parametrize("version", sorted(SHARDS))
def test_a_shard_reads_as_the_server_returned_it(version):
    expected = {}
    for series in json.loads(SHARDS[version]["rows.json"].decode("utf-8")):
        for row in series["values"]:
            for field, value in zip(series["columns"][1:], row[1:]):
                if value is not None:
                    key = u"m,host={0}#!~#{1}".format(series["tags"]["host"], field).encode("ascii")
                    expected.setdefault(key, {})[row[0]] = value.encode("utf-8") if field == "s" else value
    with directory_of(SHARDS[version]) as directory, Shard({"data": directory, "wal": directory}, "") as shard:
        assert len(shard.files) == 2 and not shard.is_immutable()
        assert {key: values_of(parts) for key, parts in shard.columns()} == expected
        assert all(column.first_point(parts) == min(expected[key].items()) for key, parts in shard.columns())


@examples
@given(st.one_of(damaged(TSM), damaged(TSM, INDEX)))
def test_a_damaged_tsm_file_never_yields_other_values(content):
    """Keys have no checksum, so they may differ."""
    assert parsed(read_tsm, content, Damaged) in (None, VALUES)


@examples
@given(st.sampled_from(range(len(TSM))))
def test_a_truncated_tsm_file_is_damaged(length):
    assert parsed(read_tsm, TSM[:length], Damaged) is None


@examples
@given(st.sampled_from(BLOCKS).flatmap(damaged))
def test_a_damaged_block_is_malformed_or_consistent(block):
    with bounded():
        try:
            times, values = encoding.decode(bytearray(block))
        except MALFORMED:
            return
        assert len(times) == len(values) == encoding.count(bytearray(block)) > 0


def test_a_huge_run_length_is_not_expanded():
    run = b"\x20" + b"\0" * 8 + b"\1" + varint(1 << 40)
    with bounded(), pytest.raises(ValueError, match="claims to hold"):
        encoding.decode(bytearray(b"\1" + varint(len(run)) + run + run))


def literal(data, width=4):
    length = (
        struct.pack("<BI", 59 + width << 2, len(data) - 1)[: 1 + width]
        if width
        else struct.pack("B", len(data) - 1 << 2)
    )
    return length + data


@st.composite
def compressed(draw):
    """A Snappy block with every kind of element, and its content."""
    block, content = b"", b""
    for kind in [0] + draw(st.lists(st.integers(0, 3), max_size=12)):
        if not kind:
            data = draw(st.binary(min_size=1, max_size=60))
            block, content = block + literal(data, draw(st.integers(0, 4))), content + data
            continue
        distance, length = draw(st.integers(1, len(content))), draw(
            st.integers(4, 11) if kind == 1 else st.integers(1, 64)
        )
        if kind == 1:
            block += struct.pack("BB", distance >> 8 << 5 | length - 4 << 2 | 1, distance & 255)
        else:
            block += struct.pack("<BH" if kind == 2 else "<BI", length - 1 << 2 | kind, distance)
        for _byte in range(length):
            content += content[-distance:][:1]
    return varint(len(content)) + block, content


@examples
@given(compressed())
def test_snappy_decodes_a_block_and_rejects_every_truncation(pair):
    assert snappy.decompress(bytearray(pair[0])) == pair[1]
    for length in range(len(pair[0])):
        with pytest.raises(MALFORMED):
            snappy.decompress(bytearray(pair[0][:length]))


@examples
@given(compressed().flatmap(lambda pair: damaged(pair[0])))
def test_damaged_snappy_is_malformed_or_has_its_declared_size(block):
    with bounded():
        try:
            content = snappy.decompress(bytearray(block))
        except MALFORMED:
            return
    assert len(content) == snappy.varint(bytearray(block), 0)[0]


@examples
@given(st.sampled_from(range(len(WAL))))
def test_a_truncated_wal_yields_its_complete_entries_and_where_they_end(length):
    complete = max([0] + [end for _kind, _content, end in ENTRIES if end <= length])
    assert parsed(read_wal, WAL[:length]) == (
        parsed(read_wal, WAL[:complete])[0],
        None if complete == length else complete,
    )


def wal_entry(kind, content):
    block = varint(len(content)) + (literal(content) if content else b"")
    return wal.HEADER.pack(kind, len(block)) + block


@examples
@given(
    damaged(WAL)
    | st.sampled_from(ENTRIES).flatmap(lambda one: damaged(one[1]).map(lambda content: wal_entry(one[0], content)))
)
def test_damage_in_a_wal_is_reported_or_leaves_earlier_entries_intact(tail):
    """Entries have no checksum. Whatever is accepted must be replayable."""
    intact, found = parsed(read_wal, WAL)[0], parsed(read_wal, WAL + tail, Damaged)
    assert found is None or found[0][: len(intact)] == intact


def gzipped(data):
    compressor = zlib.compressobj(0, zlib.DEFLATED, 16 + zlib.MAX_WBITS)
    return compressor.compress(data) + compressor.flush()


def tombstone_file(version, records):
    packed = [struct.pack(">I", len(key)) + key + deleted for key, deleted in records]
    if version == 1:
        return b"\n".join(key for key, _deleted in records)
    body = {2: b"".join(packed), 3: gzipped(b"".join(packed)), 4: b"".join(gzipped(one) for one in packed)}[version]
    return struct.pack(">I", 0x1500 + version) + body


TOMBSTONES = {2: largest(".tombstone", "1.3.9"), 4: largest(".tombstone")}
TOMBSTONES.update((version, tombstone_file(version, parsed(read_tombstones, TOMBSTONES[4]))) for version in (1, 3))
KEYS = (st.integers(1, 30) | st.integers(tombstones.CHUNK - 50, tombstones.CHUNK - 15)).map(
    lambda length: b"k" * length
)


@examples
@given(st.integers(1, 4), st.lists(st.tuples(KEYS, st.binary(min_size=16, max_size=16)), max_size=5))
def test_tombstones_of_every_version_are_read_across_chunks(version, records):
    expected = [(key, tombstones.ALL_TIME if version == 1 else deleted) for key, deleted in records]
    assert parsed(read_tombstones, tombstone_file(version, records)) == expected


@pytest.mark.parametrize("version", [2, 3, 4])
def test_a_truncated_tombstone_file_is_damaged_unless_it_ends_between_records(version):
    content, whole = TOMBSTONES[version], parsed(read_tombstones, TOMBSTONES[version])
    assert struct.unpack(">I", content[:4]) == (0x1500 + version,)
    found = [parsed(read_tombstones, content[:length], Damaged) for length in range(1, len(content))]
    boundaries = {2: range(len(whole)), 3: [0], 4: [0, len(whole) // 2]}[version]
    assert [one for one in found if one is not None] == [whole[:count] for count in boundaries]


@examples
@given(st.integers(1, 4), st.data())
def test_damaged_tombstones_are_reported_where_they_have_a_checksum(version, data):
    content = data.draw(damaged(TOMBSTONES[version]))
    found = parsed(read_tombstones, content, Damaged) or []
    assert all(len(deleted) == tombstones.RANGE.size for _key, deleted in found)
    if version >= 3:
        assert found == parsed(read_tombstones, TOMBSTONES[version])[: len(found)]

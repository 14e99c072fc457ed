# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The index reads the same whatever the layouts of its series and wherever its pieces end, and can be cut into valid files."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import struct
import zlib

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import excerpt, pieces, tsm_file
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.errors import Damaged
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.index import ENTRY
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.keys import shape_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.outline import Outline
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.damage import directory_of, examples

NAME = "000000001-000000001.tsm"
SERIES = st.sampled_from([b"m", b"m,a=1", b"m,a=2", b"m,a=3", b"m,a=10", b"m$,a=1", b"m\\,n,a=1", b"n,a=1", b"n,a=2"])
FIELDS = st.sampled_from([b"f", b"g", b"ff", b"m,a=1#!~#"])
KEYS = st.dictionaries(st.tuples(SERIES, FIELDS), st.tuples(st.integers(0, 1), st.integers(1, 2)), min_size=1)


def tsm(keys):
    """keys: pairs of a key and (type, blocks). Each block has one value."""
    data, index = tsm_file.HEADER, b""
    for key, (kind, blocks) in keys:
        index += struct.pack(">H", len(key)) + key + struct.pack(">BH", kind, blocks)
        for moment in range(blocks):
            block = struct.pack(">BBBqBq", kind, 9, 0, moment, 0, len(data))
            index += ENTRY.pack(moment, moment, len(data), len(block) + 4)
            data += struct.pack(">I", zlib.crc32(block) & 0xFFFFFFFF) + block
    return data + index + struct.pack(">Q", len(data))


@contextlib.contextmanager
def opened(content, chunk=1 << 16):
    before, tsm_file.INDEX_CHUNK = tsm_file.INDEX_CHUNK, chunk
    try:
        with directory_of({NAME: content}) as directory, Outline({"data": directory, "wal": directory}, "") as outline:
            yield outline
    finally:
        tsm_file.INDEX_CHUNK = before


def stored(keys):
    return sorted((series + b"#!~#" + field, record) for (series, field), record in keys.items())


def blocks_of(source):
    return {
        key: [bytes(source.block(*ENTRY.unpack_from(entries, at)[2:])) for at in range(0, len(entries), ENTRY.size)]
        for key, entries in source.index()
    }


@examples
@given(KEYS, st.integers(1, 400))
def test_keys_counts_and_digest_do_not_depend_on_the_pieces(keys, chunk):
    content, state = tsm(stored(keys)), {}
    with opened(content, chunk) as outline:
        source = outline.files[0]
        found = [
            (key, struct.unpack(">BH", record[:3]))
            for names, records in source.batches()
            for key, record in zip(names, records)
        ]
        assert found == stored(keys)
        assert source.check(state) == sum(blocks for _kind, blocks in keys.values())
        assert source.digest(True, state) == source.digest(True) == zlib.crc32(content) & 0xFFFFFFFF


@examples
@given(KEYS, st.integers(1, 400))
def test_an_outline_has_every_series_and_field_and_notices_two_types(keys, chunk):
    def field_of(series, field):
        return series.partition(b",a=")[0], field

    with opened(tsm(stored(keys)), chunk) as outline:
        found = [key.split(b"#!~#", 1) for key, _parts in outline.columns()]
    assert {series for series, _field in found} == {series for series, _field in keys}
    assert {field_of(*key) for key in found} == {field_of(*key) for key in keys}
    floats, integers = ({field_of(*key) for key in keys if keys[key][0] == kind} for kind in (0, 1))
    assert outline.mixed == floats & integers


def kinds_in(outline):
    """Return each shape of a series with each of its fields and types."""
    source, kinds = outline.files[0], set()
    pieces_read = source.series_within(outline.excerpt["ranges"]) if outline.excerpt else source.series()
    for _data, found, _position in pieces_read:
        kinds.update((shape_of(prefix), name) for _at, prefix, layout in found for name in layout.names)
    return kinds


@examples
@given(KEYS, st.integers(1, 400))
def test_an_excerpt_counts_the_series_and_has_every_kind(keys, chunk):
    state = {}
    with opened(tsm(stored(keys)), chunk) as outline:
        outline.files[0].check(state)
        assert state["excerpt"]["series"] == outline.count_series() == len({series for series, _field in keys})
        expected = kinds_in(outline)
        outline.excerpt = state["excerpt"]
        assert kinds_in(outline) == expected


def test_an_excerpt_of_similar_series_is_short_and_has_the_unusual_ones(monkeypatch):
    keys = {("m,host={0:04d}".format(number).encode("ascii"), b"f"): (0, 1) for number in range(3000)}
    keys[b"m,host=1501\\,x", b"f"] = keys[b"m,host=0700", b"g"] = (0, 1)
    keys[b"m,host=2345", b"f"] = (1, 1)
    state = {}
    with opened(tsm(stored(keys)), 500) as outline:
        outline.files[0].check(state)
        outline.excerpt = state["excerpt"]
        found = [key for key, _parts in outline.columns()]
        assert {b"m,host=1501\\,x#!~#f", b"m,host=0700#!~#g"} <= set(found)
        assert len(found) < 300
        assert (outline.count_series(), outline.mixed) == (3001, {(b"m", b"f")})

        monkeypatch.setattr(excerpt, "MOST_RANGES", 5)
        state = {}
        outline.files[0].check(state)
        assert (state["excerpt"]["series"], state["excerpt"]["ranges"]) == (3001, None)


@pytest.mark.parametrize(
    ("one", "other", "is_same"),
    [
        (b"m,host=a1,dc=x", b"m,host=10.0.0.1:80/b,dc=y", True),
        (b"m,os=Ubuntu\\ 20", b"m,os=Debian\\ 20", True),
        (b"m,os=a\\ b", b"m,os=a\\,b", False),
        (b"m,host=a", b"m,host=a\xc3\xbc", False),
        (b"m,host=a", b"m,time=a", False),
        (b"m,host=a", b"m,host=", False),
        (b"m=1,host=a", b"m=2,host=a", False),
    ],
)
def test_only_plain_tag_values_do_not_matter_for_the_shape(one, other, is_same):
    assert (shape_of(one) == shape_of(other)) == is_same


@pytest.mark.parametrize("keys", [[b"b#!~#f", b"a#!~#f"], [b"a#!~#g", b"a#!~#f"], [b"a#!~#f", b"no separator"]])
def test_keys_out_of_order_are_damage(keys):
    with opened(tsm([(key, (0, 1)) for key in keys])) as outline, pytest.raises(Damaged, match="index is malformed"):
        outline.files[0].check()


@examples
@given(KEYS, st.integers(1, 3))
def test_pieces_hold_each_block_once_in_the_shard_of_its_series(keys, shards):
    found, cutter = {}, pieces.Cutter(shards)
    with opened(tsm(stored(keys))) as outline:
        source = outline.files[0]
        for names, records in source.batches():
            cutter.add(source, names, records)
        for shard, own in enumerate(cutter.take()):
            for piece in own:
                with opened(b"".join(piece.content())) as part:
                    assert os.path.getsize(part.files[0].path) == piece.size()
                    assert {pieces.fnv(key.partition(b"#!~#")[0]) % shards for key in blocks_of(part.files[0])} == {
                        shard
                    }
                    found.update(blocks_of(part.files[0]))
        assert found == blocks_of(source)


def test_the_hash_is_fnv_1a():
    assert pieces.fnv(b"foobar") == 0x85944171F73967E8

# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import struct

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import bolt
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2.stores import NEW, OLD, recorded

KEYS = st.binary(min_size=1, max_size=12)
VALUES = st.builds(lambda part, times: part * times, st.binary(max_size=4), st.sampled_from([1, 1000, 5000]))


def bucket_of(items, sequence=0):
    made = bolt.Bucket(items)
    made.sequence = sequence
    return made


def buckets(values):
    return st.builds(bucket_of, st.dictionaries(KEYS, values, max_size=6), st.integers(0, 2**64 - 1))


def with_sequences(value):
    return (
        (value.sequence, {key: with_sequences(one) for key, one in value.items()})
        if isinstance(value, bolt.Bucket)
        else value
    )


def large(count=3000, value=b"v"):
    return bucket_of({b"large": bucket_of({struct.pack(">I", number * 2) * 50: value for number in range(count)})})


@settings(max_examples=40)
@given(st.dictionaries(KEYS, buckets(VALUES | buckets(VALUES | buckets(VALUES))), max_size=3), st.integers(1, 2**63))
@pytest.mark.slow
def test_nested_buckets_with_long_values_are_read_as_they_were_encoded(items, transaction):
    root, found = bolt.read(io.BytesIO(bolt.encode(bucket_of(items), transaction)))
    assert (with_sequences(root), found) == (with_sequences(bucket_of(items)), transaction)


@pytest.mark.parametrize("count", [0, 18, 19, 20, 21, 3000])
def test_a_bucket_of_any_size_is_read_whole_and_searched_by_key(count):
    stream = io.BytesIO(bolt.encode(large(count), 1))
    assert bolt.read(stream)[0] == large(count)
    size, top, _transaction = bolt.newest_meta(stream)
    inner = bolt.BUCKET.unpack(bolt.value_of(stream, size, bolt.read_page(stream, size, top), b"large"))[0]
    for number in range(0, count * 2, 7):
        found = bolt.value_of(stream, size, bolt.read_page(stream, size, inner), struct.pack(">I", number) * 50)
        assert found == (None if number % 2 else b"v")


@pytest.mark.parametrize("version,migrations", [(OLD, 20), (NEW, 21)])
def test_the_file_of_a_real_server_survives_being_encoded(version, migrations):
    root, transaction = bolt.read(io.BytesIO(recorded(version)))
    assert (len(root[b"migrationsv1"]), root[b"organizationindexv1"][b"lab"]) == (migrations, b"c441f904c56ccb93")
    assert with_sequences(bolt.read(io.BytesIO(bolt.encode(root, transaction)))[0]) == with_sequences(root)


def test_the_meta_pages_have_the_checksum_of_a_real_server():
    end = bolt.PAGE.size + bolt.META.size
    for content in (recorded(OLD), bolt.encode(large(1), 8)):
        for page in (content, content[bolt.PAGE_SIZE :]):
            assert struct.unpack_from("<Q", page, end)[0] == bolt._fnv1a(page[bolt.PAGE.size : end])


def test_only_the_named_buckets_are_read():
    assert list(bolt.read(io.BytesIO(recorded(OLD)), [b"usersv1", b"absent"])[0]) == [b"usersv1"]


def patched(offset, replacement):
    """Page 3 is the bucket's only leaf, and page 4 the root."""
    content = bolt.encode(large(1), 1)
    return content[:offset] + replacement + content[offset + len(replacement) :]


LEAF, ROOT = 3 * bolt.PAGE_SIZE, 4 * bolt.PAGE_SIZE
DAMAGED = {
    "empty": b"",
    "text": b"no bolt file " * 1000,
    "truncated": recorded(OLD)[: 3 * bolt.PAGE_SIZE],
    "unknown kind of page": patched(LEAF + 8, b"\x10"),
    "endless page": patched(LEAF + 12, b"\xff" * 4),
    "value beyond its page": patched(LEAF + bolt.PAGE.size + 12, b"\xff\xff"),
    "bucket inside itself": patched(ROOT + bolt.PAGE.size + bolt.LEAF.size + len(b"large"), b"\x04"),
}


@pytest.mark.parametrize("damage", sorted(DAMAGED))
def test_a_damaged_file_is_an_error(damage):
    with pytest.raises(ValueError, match=r"page|unpack"):
        bolt.read(io.BytesIO(DAMAGED[damage]))


@pytest.mark.parametrize("transaction", [8, 9])
def test_a_meta_page_with_any_damaged_byte_gives_way_to_the_other(transaction):
    for offset in range(bolt.PAGE.size, bolt.PAGE.size + bolt.META.size + bolt.CHECKSUM.size):
        content = bytearray(bolt.encode(large(1), transaction))
        content[transaction % 2 * bolt.PAGE_SIZE + offset] ^= 7
        assert bolt.read(io.BytesIO(content)) == (large(1), transaction - 1)
        content[(transaction - 1) % 2 * bolt.PAGE_SIZE + offset] ^= 7
        with pytest.raises(ValueError, match="no intact meta page"):
            bolt.read(io.BytesIO(content))


class Changing(io.BytesIO):
    """A file that a server replaces with commit(number of the read), unless that is None."""

    def __init__(self, content, commit):
        super(Changing, self).__init__(content)
        self.commit, self.reads = commit, 0

    def read(self, size=-1):
        self.reads += 1
        content, position = self.commit(self.reads), self.tell()
        if content:
            self.seek(0)
            self.write(content)
            self.seek(position)
        return super(Changing, self).read(size)


@pytest.mark.parametrize("count", [60, 10])
def test_a_commit_during_the_read_never_gives_a_mixture(count):
    states = {1: large(60, b"old"), 2: large(count, b"new")}
    before, after = bolt.encode(states[1], 1), bolt.encode(states[2], 2)
    seen = set()
    for at in range(1, 30):
        root, transaction = bolt.read(Changing(before, {at: after.ljust(len(before), b"\0")}.get))
        assert root == states[transaction]
        seen.add(transaction)
    assert seen == {1, 2}


def test_a_file_that_never_rests_is_an_error():
    with pytest.raises(ValueError, match="changes too often"):
        bolt.read(Changing(bolt.encode(large(0), 1), lambda number: bolt.encode(large(0), number)))

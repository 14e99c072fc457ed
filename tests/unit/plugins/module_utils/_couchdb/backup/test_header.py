# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.backup import header
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.backup.sequences import sequences
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

UUID = b"0123456789abcdef" * 2
OLD_ATOM, NEW_ATOM = b"d\0", b"w"
"""Erlang 26 has changed the encoding."""
BEYOND_32_BITS = b"n\5\0\0\0\0\0\1"


def block(atom, updates):
    """Return the start of a block with the header of 7 documents and 2 deleted ones."""
    nil = atom + b"\3nil"
    id_tree = b"h\3" + BEYOND_32_BITS + b"h\3a\7a\2h\3" + atom + b"\x09size_infoa\1a\1a\1"
    local_tree = b"h\3a\1ja\1"
    fields = [atom + b"\x09db_header", b"a\x08", updates, b"a\0", id_tree, nil, local_tree, nil, nil, nil]
    fields += [b"b\0\0\3\xe8", b"m\0\0\0\x20" + UUID]
    content = b"\0" * 16 + b"\x83h\x0f" + b"".join(fields) + b"later fields"
    return b"\1" + struct.pack(">I", len(content)) + content


def read(tmpdir, *blocks):
    padded = [content.ljust(header.BLOCK_BYTES, b"\0") for content in blocks[:-1]]
    tmpdir.join("db.couch").write_binary(b"".join(padded) + blocks[-1])
    return header.read(str(tmpdir / "db.couch"))


@pytest.mark.parametrize("atom", [OLD_ATOM, NEW_ATOM], ids=["old", "new"])
def test_the_last_complete_header_counts(tmpdir, atom):
    first, last = block(atom, b"a\1"), block(atom, BEYOND_32_BITS)
    assert read(tmpdir, first, last, b"\0data") == (UUID, 1 << 32, 9)
    for length in range(len(last)):
        assert read(tmpdir, first, last[:length]) == (UUID, 1, 9)


@pytest.mark.parametrize("content", [b"", b"\0" * 9000, b"\1" * 9000], ids=["empty", "zeros", "garbage"])
def test_a_file_without_a_header(tmpdir, content):
    assert read(tmpdir, content) is None


def test_the_sequences_are_those_of_the_shards_with_a_header(tmpdir):
    shard = "shards/00000000-ffffffff/shop/orders.1700000000"
    tmpdir.join(shard + ".couch").write_binary(block(NEW_ATOM, b"b\0\1\0\0"), ensure=True)
    tmpdir.join("shards/00000000-ffffffff/empty.1700000000.couch").write_binary(b"")
    assert sequences(str(tmpdir)) == {shard: 65536}
    with pytest.raises(FleetError, match="no directory"):
        sequences(str(tmpdir.join("gone")))

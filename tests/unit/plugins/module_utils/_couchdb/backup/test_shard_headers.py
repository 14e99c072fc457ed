# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The update sequences in a backup's shard files. integration/couchdb/test_restored_peers.py reads real ones."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.backup.shard_headers import BLOCK, sequences
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

SHARD = "shards/00000000-ffffffff/shop/orders.1700000000"
DATA = b"\x00" * BLOCK


def header(sequence, atom=b"d\x00\x09"):
    content = b"c" * 16 + b"\x83h\x10" + atom + b"db_headera\x08" + sequence + b"r" * 200
    return b"\x01" + struct.pack(">I", len(content)) + content


def block(content):
    return content.ljust(BLOCK, b"\x00")


@pytest.mark.parametrize(
    ("content", "expected"),
    [
        (header(b"a\x07"), {SHARD: 7}),
        (header(b"b\x00\x01\x00\x00", atom=b"w\x09"), {SHARD: 65536}),
        (header(b"n\x05\x00\x01\x00\x00\x00\x01"), {SHARD: 2**32 + 1}),
        (block(header(b"a\x07")) + DATA + block(header(b"a\x08")) + DATA + DATA, {SHARD: 8}),
        (block(header(b"a\x07")) + header(b"a\x08")[:-1], {SHARD: 7}),
        (b"", {}),
    ],
    ids=["small", "otp26", "large", "uncommitted", "torn", "empty"],
)
def test_the_last_complete_header_counts(tmpdir, content, expected):
    tmpdir.join(SHARD + ".couch").write_binary(content, ensure=True)
    assert sequences(str(tmpdir)) == expected


def test_a_missing_backup_is_an_error(tmpdir):
    with pytest.raises(FleetError, match="no directory"):
        sequences(str(tmpdir.join("gone")))

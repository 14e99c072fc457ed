# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import struct

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.backup import downgrade_trial, header


def written(term, is_md5):
    """Return the blocks of a header."""
    content = (hashlib.md5(term).digest() if is_md5 else b"x" * 16) + term
    rest = struct.pack(">I", len(content)) + content
    size = header.BLOCK_BYTES - 1
    return b"\1" + b"\0".join(rest[start : start + size] for start in range(0, len(rest), size))


@pytest.mark.parametrize("length", [100, header.BLOCK_BYTES - 21, 3 * header.BLOCK_BYTES])
@pytest.mark.parametrize("is_md5", [True, False])
def test_the_checksum_of_the_last_complete_header_counts(tmpdir, length, is_md5):
    path = tmpdir / "db.couch"
    first = written(b"first", not is_md5).ljust(header.BLOCK_BYTES, b"\0")
    last = written(b"t" * length, is_md5)
    path.write_binary(first + last)
    assert header.has_md5(str(path)) == is_md5
    path.write_binary(first + last[:-1])
    assert header.has_md5(str(path)) != is_md5


def test_a_database_is_unread_unless_all_its_documents_were_counted():
    databases = {"a": ("_nodes", 1), "b": ("empty", 0), "c": ("short", 2), "d": ("crashed", 0)}
    copies = {alias: downgrade_trial.Copy(*database) for alias, database in databases.items()}
    assert downgrade_trial.unread(copies, {"1:a", "0:b", "1:c"}) == ["crashed", "short"]

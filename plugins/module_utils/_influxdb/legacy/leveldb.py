# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the last keys of a LevelDB directory that a server has open.

A key may be in several tables and logs. Each entry has a tag: its sequence number, then a byte for its type. The entry
with the highest tag decides whether the key has a value or was deleted.

Nothing is locked or written. A table or batch that is still being written is left out. Checksums are not verified, and
the manifest is not read, so every table and log in the directory counts.

The formats are in doc/table_format.md and doc/log_format.md of LevelDB.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import errno
import io
import os
import struct

from ..._host.paths import list_dir
from ..formats import snappy
from ..formats.errors import parsing

try:
    from typing import Any, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ATTEMPTS = 5

TAG_BYTES = 8
TYPE_BITS = 8
HAS_VALUE = 1
"""The type of an entry with a value. That of a deletion is 0."""

TABLE_FOOTER_BYTES = 48
TABLE_MAGIC = b"\x57\xfb\x80\x8b\x24\x75\x47\xdb"
UINT32_BYTES = 4

LOG_BLOCK_BYTES = 32768
RECORD_HEADER_BYTES = 7
"""A checksum, the size in two bytes, and the type."""
CHECKSUM_BYTES = 4
# The types of the log records that end a batch.
FULL_RECORD = 1
LAST_RECORD = 4
BATCH_HEADER_BYTES = 12
"""The first sequence number, and the count of entries."""


def keys_from(directory, first):
    # type: (str, bytes) -> List[bytes]
    """Return the sorted keys that have a value, from first on.

    Of a log, only the batches that contain first without its last byte are parsed. So first must be near the end of
    all possible keys, as 0.7's index prefixes are.
    """
    for _attempt in range(ATTEMPTS - 1):
        try:
            return _read_keys(directory, first)
        except EnvironmentError as error:
            # A compaction may have removed a file since the directory was listed.
            if error.errno != errno.ENOENT:
                raise
    return _read_keys(directory, first)


def _read_keys(directory, first):
    # type: (str, bytes) -> List[bytes]
    latest_tags = {}  # type: Dict[bytes, int]
    for name in list_dir(directory):
        _stem, extension = os.path.splitext(name)
        if extension in (".ldb", ".sst"):
            read_entries = _table_entries
        elif extension == ".log":
            read_entries = _log_entries
        else:
            continue
        path = os.path.join(directory, name)
        with io.open(path, "rb") as stream, parsing(path):
            for key, tag in read_entries(stream, first):
                if key >= first:
                    latest_tags[key] = max(tag, latest_tags.get(key, 0))
    return sorted(key for key, tag in latest_tags.items() if tag & HAS_VALUE)


def _table_entries(stream, first):
    # type: (Any, bytes) -> Iterator[Tuple[bytes, int]]
    """Yield key and tag of the entries in those blocks of a table that reach first."""
    file_size = stream.seek(0, os.SEEK_END)
    stream.seek(max(0, file_size - TABLE_FOOTER_BYTES))
    footer = bytearray(stream.read())
    if not footer.endswith(TABLE_MAGIC):
        # The table is still being written, from other files that have the same entries.
        return

    # The footer begins with the handles of the meta index and of the index.
    _meta_index_offset, position = snappy.varint(footer, 0)
    _meta_index_size, position = snappy.varint(footer, position)
    index_handle = footer[position:]
    # The index has the last key of each block. In a table, every key ends with its tag.
    for last_key, handle in _block_entries(stream, index_handle):
        if last_key[:-TAG_BYTES] >= first:
            for tagged_key, _value in _block_entries(stream, handle):
                (tag,) = struct.unpack("<Q", tagged_key[-TAG_BYTES:])
                yield tagged_key[:-TAG_BYTES], tag


def _read_block(stream, handle):
    # type: (Any, bytearray) -> bytearray
    """Return the uncompressed block whose offset and size are in handle."""
    offset, position = snappy.varint(handle, 0)
    stream.seek(offset)
    size, _position = snappy.varint(handle, position)
    # One more byte after the block names its compression.
    stored = bytearray(stream.read(size + 1))
    is_compressed = stored[-1] != 0
    if is_compressed:
        return bytearray(snappy.decompress(stored[:-1]))
    return stored[:-1]


def _block_entries(stream, handle):
    # type: (Any, bytearray) -> Iterator[Tuple[bytes, bytearray]]
    """Yield the keys and values of a table's block."""
    block = _read_block(stream, handle)
    # After the entries come the offsets of the restart points, and then their count.
    (restart_count,) = struct.unpack("<I", bytes(block[-UINT32_BYTES:]))
    entries_end = len(block) - UINT32_BYTES * (restart_count + 1)

    key = b""
    position = 0
    while position < entries_end:
        # A key is stored as the length that it shares with the previous key, and its own rest.
        shared_size, position = snappy.varint(block, position)
        own_size, position = snappy.varint(block, position)
        value_size, position = snappy.varint(block, position)
        value_start = position + own_size
        key = key[:shared_size] + bytes(block[position:value_start])
        position = value_start + value_size
        yield key, block[value_start:position]


def _log_entries(stream, first):
    # type: (Any, bytes) -> Iterator[Tuple[bytes, int]]
    """Yield key and tag of the entries in those complete batches of a log that may have a wanted key."""
    wanted_prefix = first[:-1]
    batch = bytearray()
    while True:
        block = stream.read(LOG_BLOCK_BYTES)
        if not block:
            # A batch that is still being written has no last record yet.
            return
        position = 0
        while position + RECORD_HEADER_BYTES <= len(block):
            size, record_type = struct.unpack_from("<HB", block, position + CHECKSUM_BYTES)
            record_start = position + RECORD_HEADER_BYTES
            position = record_start + size
            batch += block[record_start:position]
            is_whole_record = position <= len(block)
            if is_whole_record and record_type in (FULL_RECORD, LAST_RECORD):
                if wanted_prefix in batch:
                    for entry in _batch_entries(batch):
                        yield entry
                batch = bytearray()


def _batch_entries(batch):
    # type: (bytearray) -> Iterator[Tuple[bytes, int]]
    """Yield key and tag of each entry. An entry is its type, its key and, unless it is a deletion, its value."""
    first_sequence, count = struct.unpack("<QI", bytes(batch[:BATCH_HEADER_BYTES]))
    position = BATCH_HEADER_BYTES
    for index in range(count):
        entry_type = batch[position]
        key_size, key_start = snappy.varint(batch, position + 1)
        position = key_start + key_size
        tag = (first_sequence + index) << TYPE_BITS | entry_type
        yield bytes(batch[key_start:position]), tag
        if entry_type:
            value_size, value_start = snappy.varint(batch, position)
            position = value_start + value_size

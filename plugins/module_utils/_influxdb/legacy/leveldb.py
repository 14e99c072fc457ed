# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads ranges of keys from a LevelDB directory that a server has open.

A key may be in several tables and logs. Each entry has a tag: its sequence number, then a byte for its type. The entry
with the highest tag decides whether the key has a value or was deleted.

Nothing is locked or written. A table or batch that is still being written is left out. Checksums are not verified, and
the manifest is not read, so every table and log in the directory counts.

The formats are in doc/table_format.md and doc/log_format.md of LevelDB.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import bisect
import collections
import errno
import heapq
import io
import os
import struct

from ... import _annotations as t  # noqa: F401
from ..._host.paths import list_dir
from ..formats import snappy
from ..formats.errors import parsing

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


Entry = collections.namedtuple("Entry", ["key", "rank", "value"])
"""rank: the negated tag, so that the newest entry of a key sorts first. value: None for a deletion."""


def read(directory, function, logged=b""):
    # type: (str, t.Callable[[Reader], t.Any], bytes) -> t.Any
    """Return what a function makes of a directory's Reader. Of a log, only batches that contain logged are parsed."""
    for _attempt in range(ATTEMPTS - 1):
        try:
            return function(Reader(directory, logged))
        except EnvironmentError as error:
            # A compaction may have removed a file since the directory was listed.
            if error.errno != errno.ENOENT:
                raise
    return function(Reader(directory, logged))


def keys_from(directory, first):
    # type: (str, bytes) -> list[bytes]
    """Return the sorted keys that have a value, from first on.

    They must all begin with first without its last byte, as those from 0.7's index prefixes on do.
    """
    entries = read(directory, lambda reader: list(reader.between(first)), logged=first[:-1])
    return [entry.key for entry in entries]


class Reader(object):
    """Merges the tables and logs of a directory. Ranges are fastest in ascending order."""

    def __init__(self, directory, logged):
        # type: (str, bytes) -> None
        self._tables = []  # type: list[_Table]
        self._logged = []  # type: list[Entry]
        for name in list_dir(directory):
            path = os.path.join(directory, name)
            if name.endswith((".ldb", ".sst")):
                self._tables.append(_Table(path))
            elif name.endswith(".log"):
                with io.open(path, "rb") as stream, parsing(path):
                    self._logged.extend(_log_entries(stream, logged))
        self._logged.sort()

    def between(self, first, end=None):
        # type: (bytes, t.Optional[bytes]) -> t.Iterator[Entry]
        """Yield the current entries with a value in order, from the key first up to, but without, end."""
        sources = [_entries_from(self._logged, first)]
        for table in self._tables:
            if first <= table.last_key and (end is None or table.first_key < end):
                sources.append(table.entries_from(first))
            else:
                table.unload()
        previous_key = None
        for entry in heapq.merge(*sources):
            if end is not None and entry.key >= end:
                return
            if entry.key != previous_key and entry.value is not None:
                yield entry
            previous_key = entry.key


class _Table(object):
    """A table file. While it is in use, its index and one block stay in memory. No file stays open."""

    def __init__(self, path):
        # type: (str) -> None
        self._path = path
        self.unload()
        self.first_key = b""
        self.last_key = b""
        index = self._read_index()
        if index:
            self.first_key = self._read_entries(index[0][1])[0].key
            self.last_key = index[-1][0]

    def unload(self):
        # type: () -> None
        self._index = []  # type: list[tuple[bytes, bytearray]]
        self._block_number = -1
        self._block = []  # type: list[Entry]

    def entries_from(self, first):
        # type: (bytes) -> t.Iterator[Entry]
        if not self._index:
            self._index = self._read_index()
        for number in range(bisect.bisect_left(self._index, (first,)), len(self._index)):
            if number != self._block_number:
                _last_key, handle = self._index[number]
                self._block = self._read_entries(handle)
                self._block_number = number
            for entry in _entries_from(self._block, first):
                yield entry

    def _read_index(self):
        # type: () -> list[tuple[bytes, bytearray]]
        """Return for each block a key that none of its own exceeds, and its handle."""
        with io.open(self._path, "rb") as stream, parsing(self._path):
            file_size = stream.seek(0, os.SEEK_END)
            stream.seek(max(0, file_size - TABLE_FOOTER_BYTES))
            footer = bytearray(stream.read())
            if not footer.endswith(TABLE_MAGIC):
                # The table is still being written, from other files that have the same entries.
                return []

            # The footer begins with the handles of the meta index and of the index.
            _meta_index_offset, position = snappy.varint(footer, 0)
            _meta_index_size, position = snappy.varint(footer, position)
            return [(key[:-TAG_BYTES], handle) for key, handle in _block_entries(stream, footer[position:])]

    def _read_entries(self, handle):
        # type: (bytearray) -> list[Entry]
        entries = []
        with io.open(self._path, "rb") as stream, parsing(self._path):
            # In a table, every key ends with its tag.
            for tagged_key, value in _block_entries(stream, handle):
                (tag,) = struct.unpack("<Q", tagged_key[-TAG_BYTES:])
                entries.append(Entry(tagged_key[:-TAG_BYTES], -tag, value if tag & HAS_VALUE else None))
        return entries


def _entries_from(entries, first):
    # type: (list[Entry], bytes) -> t.Iterator[Entry]
    """Yield the entries of a sorted list from a key on, without copying the list."""
    position = bisect.bisect_left(entries, (first,))
    while position < len(entries):
        yield entries[position]
        position += 1


def _read_block(stream, handle):
    # type: (t.Any, bytearray) -> bytearray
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
    # type: (t.Any, bytearray) -> t.Iterator[tuple[bytes, bytearray]]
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


def _log_entries(stream, wanted):
    # type: (t.Any, bytes) -> t.Iterator[Entry]
    """Yield the entries in those complete batches of a log that contain the wanted bytes."""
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
                if wanted in batch:
                    for entry in _batch_entries(batch):
                        yield entry
                batch = bytearray()


def _batch_entries(batch):
    # type: (bytearray) -> t.Iterator[Entry]
    """Yield the entries of a batch. An entry is its type, its key and, unless it is a deletion, its value."""
    first_sequence, count = struct.unpack("<QI", bytes(batch[:BATCH_HEADER_BYTES]))
    position = BATCH_HEADER_BYTES
    for index in range(count):
        entry_type = batch[position]
        key_size, key_start = snappy.varint(batch, position + 1)
        position = key_start + key_size
        tag = (first_sequence + index) << TYPE_BITS | entry_type
        key = bytes(batch[key_start:position])
        value = None
        if entry_type:
            value_size, value_start = snappy.varint(batch, position)
            position = value_start + value_size
            value = batch[value_start:position]
        yield Entry(key, -tag, value)

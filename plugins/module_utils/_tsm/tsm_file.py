# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a TSM file: a header, blocks that each start with a CRC-32, an index sorted by key, and the offset of the index."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import struct
import zlib

from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm import encoding, keys
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm.errors import MALFORMED, Damaged, parsing

try:
    from typing import Any, Iterator, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SUFFIX = ".tsm"
HEADER = b"\x16\xd1\x16\xd1\x01"
FOOTER = struct.Struct(">Q")
ENTRY = struct.Struct(">qqQI")
"""One block in the index: first and last timestamp, offset, size."""
KEY_LENGTH, CHECKSUM = struct.Struct(">H"), struct.Struct(">I")
AFTER_KEY = struct.Struct(">BH28xH")
"""The type, the number of blocks, one ENTRY and the two bytes that follow it."""
CHUNK = 1 << 20


def generation(name):
    # type: (str) -> int
    """Return the first number of a name such as 000000012-000000002.tsm. Each flush of the WAL starts a new generation."""
    number = name.partition("-")[0]
    return int(number) if number.isdigit() else 0


class TsmFile(object):
    """An open file. It stays readable when a compaction removes it."""

    def __init__(self, path):
        # type: (str) -> None
        self.path = path
        self.name = os.path.basename(path)
        self._blocks = io.open(path, "rb")  # noqa: SIM115 (open until close)
        self._index = io.open(path, "rb")  # noqa: SIM115 (open until close)
        self.status = os.fstat(self._blocks.fileno())
        self._index_end = self.status.st_size - FOOTER.size
        try:
            self._index_start = self._find_index()
        except Damaged:
            self.close()
            raise

    def close(self):
        # type: () -> None
        self._blocks.close()
        self._index.close()

    def _find_index(self):
        # type: () -> int
        if self._blocks.read(len(HEADER)) != HEADER:
            raise Damaged(self.path, "it does not start with the TSM header")
        self._blocks.seek(max(0, self._index_end))
        with parsing(self.path):
            start = FOOTER.unpack(self._blocks.read(FOOTER.size))[0]
        if not len(HEADER) <= start < self._index_end:
            raise Damaged(self.path, "it is truncated, or its index offset is wrong")
        return start

    def index_bytes(self):
        # type: () -> int
        return self._index_end - self._index_start

    def index(self, types=False):
        # type: (bool) -> Iterator[Tuple[bytes, Any]]
        """Yield each key with its packed ENTRY records, or with the type of its values. Only one iteration may be in progress at a time."""
        left, previous, read = self.index_bytes(), b"", self._index.read
        self._index.seek(self._index_start)
        with parsing(self.path):
            length = KEY_LENGTH.unpack(read(2))[0]
            while left > 0:
                # Most keys have one block, so one read gets the key, its entry and the length of the next key (or part of the footer).
                data = read(length + AFTER_KEY.size)
                key, (kind, blocks, following) = data[:length], AFTER_KEY.unpack_from(data, length)
                left -= length + 5 + ENTRY.size * blocks
                if left < 0 or key < previous or kind > encoding.UNSIGNED or not blocks:
                    raise ValueError("its index is malformed near byte {0}".format(self._index.tell()))
                if blocks > 1:
                    data += read((blocks - 1) * ENTRY.size)
                    following = KEY_LENGTH.unpack(data[-2:])[0]
                yield key, kind if types else data[length + 3 : -2]
                previous, length = key, following

    def block(self, offset, size):
        # type: (int, int) -> bytearray
        """Return the content of a block after checking its CRC."""
        if size <= CHECKSUM.size or offset + size > self._index_start:
            raise Damaged(self.path, "its index points outside the data")
        self._blocks.seek(offset)
        stored = self._blocks.read(size)
        data = stored[4:]
        if not stored.startswith(CHECKSUM.pack(zlib.crc32(data) & 0xFFFFFFFF)):
            raise Damaged(self.path, "the block at byte {0} fails its checksum".format(offset))
        return bytearray(data)

    def check(self):
        # type: () -> Optional[int]
        """Check every block. Return the number of values; None if blocks overlap in time, so that they may hold duplicates."""
        total, overlapping = 0, False
        for key, entries in self.index():
            end = None
            for at in range(0, len(entries), ENTRY.size):
                first, last, offset, size = ENTRY.unpack_from(entries, at)
                overlapping, end = overlapping or (end is not None and first <= end), last
                try:
                    total += encoding.count(self.block(offset, size))
                except MALFORMED:
                    raise Damaged(self.path, "a block of {0} is malformed".format(keys.describe(key)))
        return None if overlapping else total

    def digest(self, whole):
        # type: (bool) -> int
        """Return the CRC-32 of the whole file, or of its index alone."""
        self._blocks.seek(0 if whole else self._index_start)
        crc = 0
        for chunk in iter(lambda: self._blocks.read(CHUNK), b""):
            crc = zlib.crc32(chunk, crc)
        return crc & 0xFFFFFFFF

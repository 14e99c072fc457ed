# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a TSM file: a header, blocks that each start with a CRC-32, an index sorted by key, and the offset of the index."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import operator
import os
import struct
import zlib

from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm import encoding
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm.errors import MALFORMED, Damaged, parsing
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm.snappy import varint

try:
    from typing import Any, Callable, Dict, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SUFFIX = ".tsm"
HEADER = b"\x16\xd1\x16\xd1\x01"
DIGEST_OF_HEADER = zlib.crc32(HEADER) & 0xFFFFFFFF
FOOTER = struct.Struct(">Q")
ENTRY = struct.Struct(">qqQI")
"""One block in the index: first and last timestamp, offset, size."""
KEY_LENGTH, CHECKSUM = struct.Struct(">H"), struct.Struct(">I")
RECORD = struct.Struct(">BH")
"""What follows a key in the index: the type and the number of blocks. Then comes an ENTRY for each."""
CHUNK, INDEX_CHUNK = 1 << 20, 1 << 16


def unobserved(_size):
    # type: (int) -> None
    """The step of a read that nothing throttles or interrupts."""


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
        self._stream = io.open(path, "rb")  # noqa: SIM115 (open until close)
        self.bytes_read = 0
        self.status = os.fstat(self._stream.fileno())
        self._index_end = self.status.st_size - FOOTER.size
        try:
            self._index_start = self._find_index()
        except Damaged:
            self.close()
            raise

    def close(self):
        # type: () -> None
        self._stream.close()

    def _find_index(self):
        # type: () -> int
        if self._stream.read(len(HEADER)) != HEADER:
            raise Damaged(self.path, "it does not start with the TSM header")
        self._stream.seek(max(0, self._index_end))
        with parsing(self.path):
            start = FOOTER.unpack(self._stream.read(FOOTER.size))[0]
        if not len(HEADER) <= start < self._index_end:
            raise Damaged(self.path, "it is truncated, or its index offset is wrong")
        return start

    def index_bytes(self):
        # type: () -> int
        return self._index_end - self._index_start

    def batches(self, position=0):
        # type: (int) -> Iterator[Tuple[List[bytes], List[bytes], int]]
        """Yield keys, the RECORD and entries of each, and the position in the index after them."""
        previous, size = b"", INDEX_CHUNK
        while position < self.index_bytes():
            self._stream.seek(self._index_start + position)
            names, records, used = _parse_index(self._stream.read(min(size, self.index_bytes() - position)))
            if not names and size < self.index_bytes() - position:
                size *= 2
                continue
            is_sorted = names and previous <= names[0] and names == sorted(names)
            if not is_sorted or RECORD.unpack_from(max(records))[0] > encoding.UNSIGNED or min(map(len, records)) == RECORD.size:
                raise Damaged(self.path, "its index is malformed after byte {0}".format(self._index_start + position))
            previous, position, size = names[-1], position + used, INDEX_CHUNK
            yield names, records, position

    def index(self):
        # type: () -> Iterator[Tuple[bytes, bytes]]
        """Yield each key with its packed ENTRY records."""
        return ((key, record[3:]) for names, records, _position in self.batches() for key, record in zip(names, records))

    def read(self, offset, size):
        # type: (int, int) -> bytes
        """Return stored blocks with their checksums."""
        if offset + size > self._index_start:
            raise Damaged(self.path, "its index points outside the data")
        self._stream.seek(offset)
        self.bytes_read += size
        return self._stream.read(size)

    def block(self, offset, size):
        # type: (int, int) -> bytearray
        """Return the content of a block after checking its CRC."""
        stored = self.read(offset, size)
        data = stored[4:]
        if not data or not stored.startswith(CHECKSUM.pack(zlib.crc32(data) & 0xFFFFFFFF)):
            raise Damaged(self.path, "the block at byte {0} fails its checksum".format(offset))
        return bytearray(data)

    def check(self, state=None, step=unobserved):
        # type: (Optional[Dict[str, Any]], Callable[[int], None]) -> Optional[int]
        """Check every block. Return the number of values; None if blocks overlap in time, so that they may hold duplicates.

        step(bytes read) may raise, and a call with the same state then continues. So does digest(), with the bytes that were read here.
        """
        state = {} if state is None else state
        for names, records, position in self.batches(state.get("position", 0)):
            entries = b"".join([record[3:] for record in records])
            numbers = struct.Struct(">" + "qqQI" * (len(entries) // ENTRY.size)).unpack(entries)
            values = state.get("values", 0) + self._check_blocks(numbers[2::4], numbers[3::4], state)
            overlaps = state.get("overlaps") or (len(numbers) > 4 * len(names) and _overlap(records, numbers[0::4], numbers[1::4]))
            state.update(position=position, values=values, overlaps=overlaps)
            step(sum(numbers[3::4]))
        return None if state["overlaps"] else state["values"]

    def _check_blocks(self, offsets, sizes, state):
        # type: (Tuple[int, ...], Tuple[int, ...], Dict[str, Any]) -> int
        """Blocks follow each other, so they are read together. Most have the timestamps of the one before, and so its count."""
        data, base, length, total, count, times = b"", 0, 0, 0, 0, b"\xff" * 9
        crc32, checksum, end = zlib.crc32, CHECKSUM.unpack_from, offsets[-1] + sizes[-1]
        for offset, size in zip(offsets, sizes):
            at = offset - base
            if at < 0 or at + size > length:
                data, base, at = self.read(offset, max(size, min(CHUNK, end - offset))), offset, 0
                length = len(data)
                _extend_digest(state, data, base)
            block = data[at + 4 : at + size]
            if not block or crc32(block) & 0xFFFFFFFF != checksum(data, at)[0]:
                self.block(offset, size)
            if not block.startswith(times, 1):
                try:
                    count, times = encoding.count(bytearray(block)), block[1 : sum(varint(bytearray(block[:11]), 1))]
                except MALFORMED:
                    raise Damaged(self.path, "the block at byte {0} is malformed".format(offset))
            total += count
        return total

    def digest(self, whole, state=None, step=unobserved):
        # type: (bool, Optional[Dict[str, Any]], Callable[[int], None]) -> int
        """Return the CRC-32 of the whole file, or of its index alone."""
        state = {} if state is None else state
        state.setdefault("digest", DIGEST_OF_HEADER if whole else 0)
        state.setdefault("digested", len(HEADER) if whole else self._index_start)
        self._stream.seek(state["digested"])
        for chunk in iter(lambda: self._stream.read(CHUNK), b""):
            _extend_digest(state, chunk, state["digested"])
            step(len(chunk))
        return int(state["digest"])


def _parse_index(data):
    # type: (bytes) -> Tuple[List[bytes], List[bytes], int]
    """Return the complete keys and records of a piece of the index, and their bytes."""
    names, records, at, size, number = [], [], 0, len(data), KEY_LENGTH.unpack_from
    try:
        while True:
            middle = at + 2 + number(data, at)[0]
            end = middle + 3 + 28 * number(data, middle + 1)[0]
            if end > size:
                break
            names.append(data[at + 2 : middle])
            records.append(data[middle:end])
            at = end
    except struct.error:  # the piece ends here
        pass
    return names, records, at


def _overlap(records, firsts, lasts):
    # type: (List[bytes], Tuple[int, ...], Tuple[int, ...]) -> bool
    start = 0
    for record in records:
        end = start + len(record) // ENTRY.size
        if any(map(operator.le, firsts[start + 1 : end], lasts[start : end - 1])):
            return True
        start = end
    return False


def _extend_digest(state, data, offset):
    # type: (Dict[str, Any], bytes, int) -> None
    """Add the part of some bytes that continues the digest."""
    known = state.get("digested", len(HEADER)) - offset
    if 0 <= known < len(data):
        digest = zlib.crc32(data[known:], state.get("digest", DIGEST_OF_HEADER)) & 0xFFFFFFFF
        state.update(digest=digest, digested=offset + len(data))

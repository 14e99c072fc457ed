# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a TSM file: a header, blocks that each start with a CRC-32, an index sorted by key, and the offset of the index."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import bisect
import io
import operator
import os
import struct
import zlib
from itertools import chain

from . import encoding
from .errors import MALFORMED, Damaged, parsing
from .excerpt import ExcerptBuilder
from .index import ENTRY, Parser, times

try:
    from typing import Any, Callable, Dict, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SUFFIX = ".tsm"
HEADER = b"\x16\xd1\x16\xd1\x01"
DIGEST_OF_HEADER = zlib.crc32(HEADER) & 0xFFFFFFFF
FOOTER = struct.Struct(">Q")
CHECKSUM = struct.Struct(">I")
CRC_TYPE = "i" if zlib.crc32(b"a") < 0 else "I"
"""Python 2.7 returns signed checksums."""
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

    def series(self, position=0):
        # type: (int) -> Iterator[Tuple[bytes, List[Any], int]]
        """Yield pieces of the index, each with its series as index.Parser returns them, and the position in the index after them."""
        parser, size = Parser(), INDEX_CHUNK
        while position < self.index_bytes():
            self._stream.seek(self._index_start + position)
            data = self._stream.read(min(size, self.index_bytes() - position))
            try:
                found, used = parser.parse(data)
                if not found and len(data) < size:
                    raise ValueError("it is truncated")
            except ValueError:
                raise Damaged(self.path, "its index is malformed after byte {0}".format(self._index_start + position))
            position, size = position + used, INDEX_CHUNK if found else 2 * size
            if found:
                yield data, found, position

    def series_within(self, ranges):
        # type: (List[List[int]]) -> Iterator[Tuple[bytes, List[Any], int]]
        """Like series(), but only the pieces that cover some ascending ranges of the index. Each range begins with a series."""
        position = 0
        for start, end in ranges:
            if end <= position:
                continue
            pieces = self.series(max(start, position))
            for data, found, position in pieces:
                yield data, found, position
                if position >= end:
                    break

    def batches(self):
        # type: () -> Iterator[Tuple[List[bytes], List[bytes]]]
        """Yield keys, and the RECORD and entries of each."""
        for data, found, _position in self.series():
            pairs = list(chain.from_iterable([layout.pairs.unpack_from(data, at) for at, _prefix, layout in found]))
            yield pairs[0::2], pairs[1::2]

    def index(self):
        # type: () -> Iterator[Tuple[bytes, bytes]]
        """Yield each key with its packed ENTRY records."""
        return ((key, record[3:]) for names, records in self.batches() for key, record in zip(names, records))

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
        In the end, state["excerpt"] is that of an ExcerptBuilder.
        """
        state = {} if state is None else state
        excerpt = ExcerptBuilder(self.index_bytes(), state.setdefault("excerpt", {}))
        for data, found, position in self.series(state.get("position", 0)):
            by_key = list(chain.from_iterable([layout.entries.unpack_from(data, at) for at, _prefix, layout in found]))
            entries = b"".join(by_key)
            numbers = struct.Struct(">" + "16xQI" * (len(entries) // ENTRY.size)).unpack(entries)
            values = state.get("values", 0) + self._check_blocks(numbers[0::2], numbers[1::2], state)
            overlaps = state.get("overlaps") or (len(numbers) > 2 * len(by_key) and _overlap(by_key, entries))
            excerpt.add(state.get("position", 0), position, found)
            state.update(position=position, values=values, overlaps=overlaps)
            step(sum(numbers[1::2]))
        return None if state["overlaps"] else state["values"]

    def _check_blocks(self, offsets, sizes, state):
        # type: (Tuple[int, ...], Tuple[int, ...], Dict[str, Any]) -> int
        """Blocks usually follow each other, so one format splits many of them, and no Python statement runs for each."""
        if min(sizes) <= CHECKSUM.size:
            raise Damaged(self.path, "its index has an empty block")
        total = 0
        for start, end in _runs(offsets, sizes):
            data = self.read(offsets[start], offsets[end - 1] + sizes[end - 1] - offsets[start])
            formats = {size: "{0}{1}s".format(CRC_TYPE, size - CHECKSUM.size) for size in set(sizes[start:end])}
            parts = struct.Struct(">" + "".join(map(formats.__getitem__, sizes[start:end]))).unpack(data)
            if tuple(map(zlib.crc32, parts[1::2])) != parts[0::2]:
                for offset, size in zip(offsets[start:end], sizes[start:end]):
                    self.block(offset, size)
            try:
                total += encoding.count_all(parts[1::2])
            except MALFORMED:
                raise Damaged(self.path, "a block after byte {0} is malformed".format(offsets[start]))
            _extend_digest(state, data, offsets[start])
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


def _runs(offsets, sizes):
    # type: (Tuple[int, ...], Tuple[int, ...]) -> Iterator[Tuple[int, int]]
    """Yield the ranges of blocks that follow each other in about one CHUNK."""
    if tuple(map(operator.add, offsets, sizes))[:-1] != offsets[1:]:
        edges = list(range(len(offsets)))
    else:
        edges = sorted({bisect.bisect_left(offsets, offset) for offset in range(offsets[0], offsets[-1] + 1, CHUNK)})
    return iter(zip(edges, edges[1:] + [len(offsets)]))


def _overlap(by_key, entries):
    # type: (List[bytes], bytes) -> bool
    bounds = times(entries)
    firsts, lasts, start = bounds[0::2], bounds[1::2], 0
    for own in by_key:
        end = start + len(own) // ENTRY.size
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

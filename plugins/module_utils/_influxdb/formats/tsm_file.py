# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a TSM file: a header, blocks that each start with a CRC-32, an index sorted by key, and the index's offset.

The index is read in pieces, so a file of any size needs little memory. block() and check() verify the checksums of
what they read, and raise Damaged. The index has no checksum: damage to it shows only if its structure becomes invalid,
or if it no longer leads to valid blocks.

check() and digest() can pause. They call step(bytes read) as they go, which may raise, and a later call with the same
state continues. That state is JSON:

    position, values, overlaps   how far check() has come in the index, and its findings up to there
    excerpt                      the state of an ExcerptBuilder
    long_strings                 the fields that long_strings.py names
    digested, digest             how far the digest has come in the file, and its CRC-32 up to there
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import bisect
import io
import operator
import os
import struct
import zlib

from ... import _annotations as t  # noqa: F401
from . import encoding, long_strings
from .errors import MALFORMED, Damaged, parsing
from .excerpt import ExcerptBuilder
from .index import ENTRY, RECORD_BYTES, Parser, times

SUFFIX = ".tsm"
HEADER = b"\x16\xd1\x16\xd1\x01"
DIGEST_OF_HEADER = zlib.crc32(HEADER) & 0xFFFFFFFF
FOOTER = struct.Struct(">Q")
CHECKSUM = struct.Struct(">I")
CRC_TYPE = "i" if zlib.crc32(b"a") < 0 else "I"
"""The format that unpacks a stored checksum as zlib.crc32 returns it. Python 2.7 returns signed checksums."""
CHUNK = 1 << 20
INDEX_CHUNK = 1 << 16


def unobserved(_size):
    # type: (int) -> None
    """Do nothing. This is the step of a read that nothing throttles or interrupts."""


def generation(name):
    # type: (str) -> int
    """Return the first number of a name such as 000000012-000000002.tsm. Each flush of the WAL starts a new one."""
    number = name.partition("-")[0]
    return int(number) if number.isdigit() else 0


def chunks(stream):
    # type: (t.IO[bytes]) -> t.Iterator[bytes]
    """Yield the rest of any file, CHUNK bytes at a time."""
    while True:
        chunk = stream.read(CHUNK)
        if not chunk:
            return
        yield chunk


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
        """Check the header, and return the offset of the index."""
        if self._stream.read(len(HEADER)) != HEADER:
            raise Damaged(self.path, "it does not start with the TSM header", kind="header")
        self._stream.seek(max(0, self._index_end))
        with parsing(self.path):
            start = FOOTER.unpack(self._stream.read(FOOTER.size))[0]
        if not len(HEADER) <= start < self._index_end:
            raise Damaged(self.path, "it is truncated, or its index offset is wrong", kind="truncated")
        return start

    def index_bytes(self):
        # type: () -> int
        return self._index_end - self._index_start

    def series(self, position=0):
        # type: (int) -> t.Iterator[tuple[bytes, list[t.Any], int]]
        """Yield the index in pieces, from a position in it on.

        With each piece come its series, as index.Parser returns them, and the position in the index after those.
        """
        parser = Parser()
        piece_size = INDEX_CHUNK
        while position < self.index_bytes():
            self._stream.seek(self._index_start + position)
            piece = self._stream.read(min(piece_size, self.index_bytes() - position))
            try:
                series, parsed_bytes = parser.parse(piece)
            except ValueError:
                raise self._malformed_index(position)
            if series:
                position += parsed_bytes
                piece_size = INDEX_CHUNK
                yield piece, series, position
            elif len(piece) < piece_size:  # the index ends inside a key or its entries
                raise self._malformed_index(position)
            else:  # not even one key fits into the piece
                piece_size *= 2

    def _malformed_index(self, position):
        # type: (int) -> Damaged
        return Damaged(
            self.path, "its index is malformed after byte {0}".format(self._index_start + position), kind="index"
        )

    def series_within(self, ranges):
        # type: (list[list[int]]) -> t.Iterator[tuple[bytes, list[t.Any], int]]
        """Like series(), but only the pieces that cover some ascending ranges. Each range begins with a series."""
        position = 0
        for start, end in ranges:
            if end <= position:
                continue
            pieces = self.series(max(start, position))
            for piece, series, position in pieces:
                yield piece, series, position
                if position >= end:
                    break

    def batches(self):
        # type: () -> t.Iterator[tuple[list[bytes], list[bytes]]]
        """Yield two lists for each piece of the index: its keys, and for each key its RECORD with its entries."""
        for piece, series, _position in self.series():
            alternating = []  # type: list[bytes]
            for offset, _prefix, layout in series:
                alternating += layout.pairs.unpack_from(piece, offset)
            yield alternating[0::2], alternating[1::2]

    def index(self):
        # type: () -> t.Iterator[tuple[bytes, bytes]]
        """Yield each key with its packed ENTRY records."""
        for keys, records in self.batches():
            for key, record in zip(keys, records):
                yield key, record[RECORD_BYTES:]

    def read(self, offset, size):
        # type: (int, int) -> bytes
        """Return stored blocks with their checksums, without verifying those."""
        if offset + size > self._index_start:
            raise Damaged(self.path, "its index points outside the data", kind="index")
        self._stream.seek(offset)
        self.bytes_read += size
        return self._stream.read(size)

    def block(self, offset, size):
        # type: (int, int) -> bytearray
        """Return the content of a block after checking its CRC."""
        stored = self.read(offset, size)
        content = stored[CHECKSUM.size :]
        checksum = CHECKSUM.pack(zlib.crc32(content) & 0xFFFFFFFF)
        if not content or not stored.startswith(checksum):
            raise Damaged(self.path, "the block at byte {0} fails its checksum".format(offset), kind="checksum")
        return bytearray(content)

    def check(self, state=None, step=unobserved):
        # type: (t.Optional[dict[str, t.Any]], t.Callable[[int], None]) -> t.Optional[int]
        """Check every block, and return the number of values.

        Return None if blocks of one key overlap in time, so that they may hold duplicates. The blocks are also added to
        the state's digest, so that digest() need not read them again.
        """
        if state is None:
            state = {}
        excerpt = ExcerptBuilder(self.index_bytes(), state.setdefault("excerpt", {}))
        for piece, series, position in self.series(state.get("position", 0)):
            entries_by_key = []  # type: list[bytes]
            for offset, _prefix, layout in series:
                entries_by_key += layout.entries.unpack_from(piece, offset)
            entries = b"".join(entries_by_key)
            offsets, sizes = _offsets_and_sizes(entries)

            long_blocks = set()  # type: set[int]
            values = state.get("values", 0) + self._check_blocks(offsets, sizes, state, long_blocks)
            has_overlap = state.get("overlaps") or _has_overlap(entries_by_key, entries)
            if long_blocks:
                fields = _fields_of_blocks(piece, series, long_blocks)
                state["long_strings"] = sorted(fields.union(state.get("long_strings", ())))
            excerpt.add(state.get("position", 0), position, series)
            state.update(position=position, values=values, overlaps=has_overlap)
            step(sum(sizes))
        return None if state["overlaps"] else state["values"]

    def _check_blocks(self, offsets, sizes, state, long_blocks):
        # type: (tuple[int, ...], tuple[int, ...], dict[str, t.Any], set[int]) -> int
        """Check some blocks, add them to the state's digest, and return their number of values.

        long_blocks collects the offsets of those that may hold a long string.
        """
        if min(sizes) <= CHECKSUM.size:
            raise Damaged(self.path, "its index has an empty block", kind="index")
        values = 0
        for start, end in _adjacent_runs(offsets, sizes):
            run_offset = offsets[start]
            run_sizes = sizes[start:end]
            data = self.read(run_offset, sum(run_sizes))
            checksums, contents = _split_blocks(data, run_sizes)
            if tuple(map(zlib.crc32, contents)) != checksums:
                for offset, size in zip(offsets[start:end], run_sizes):
                    self.block(offset, size)  # raises for the damaged one
            try:
                values += encoding.count_all(contents)
                if max(run_sizes) > long_strings.SMALLEST_BLOCK:  # no block of numbers is
                    blocks = zip(offsets[start:end], contents)
                    long_blocks.update(offset for offset, content in blocks if long_strings.may_be_in(content))
            except MALFORMED:
                raise Damaged(self.path, "a block after byte {0} is malformed".format(run_offset))
            _extend_digest(state, data, run_offset)
        return values

    def digest(self, whole, state=None, step=unobserved):
        # type: (bool, t.Optional[dict[str, t.Any]], t.Callable[[int], None]) -> int
        """Return the CRC-32 of the whole file, or only of what follows the blocks."""
        if state is None:
            state = {}
        if whole:
            state.setdefault("digest", DIGEST_OF_HEADER)
            state.setdefault("digested", len(HEADER))
        else:
            state.setdefault("digest", 0)
            state.setdefault("digested", self._index_start)
        self._stream.seek(state["digested"])
        for chunk in chunks(self._stream):
            _extend_digest(state, chunk, state["digested"])
            step(len(chunk))
        return int(state["digest"])


def _fields_of_blocks(piece, series, block_offsets):
    # type: (bytes, list[t.Any], set[int]) -> set[str]
    """Return the names of the fields in a piece of the index that have a block at one of some offsets."""
    names = set()
    for position, _prefix, layout in series:
        pairs = layout.pairs.unpack_from(piece, position)
        for key, record in zip(pairs[0::2], pairs[1::2]):
            offsets, _sizes = _offsets_and_sizes(record[RECORD_BYTES:])
            if block_offsets.intersection(offsets):
                names.add(long_strings.field_name(key))
    return names


# A file can have millions of blocks. The following functions leave the loops over them to struct, map and slices.


def _offsets_and_sizes(entries):
    # type: (bytes) -> tuple[tuple[int, ...], tuple[int, ...]]
    """Return the offset of each ENTRY, and the size of each."""
    entry_count = len(entries) // ENTRY.size
    alternating = struct.Struct(">" + "16xQI" * entry_count).unpack(entries)
    return alternating[0::2], alternating[1::2]


def _adjacent_runs(offsets, sizes):
    # type: (tuple[int, ...], tuple[int, ...]) -> list[tuple[int, int]]
    """Group blocks into runs that one read of about a CHUNK covers. Return the bounds of each run's slice."""
    block_ends = tuple(map(operator.add, offsets, sizes))
    if block_ends[:-1] == offsets[1:]:  # as usual, each block follows the one before
        chunk_offsets = range(offsets[0], offsets[-1] + 1, CHUNK)
        starts = sorted({bisect.bisect_left(offsets, offset) for offset in chunk_offsets})
    else:
        starts = list(range(len(offsets)))
    ends = starts[1:] + [len(offsets)]
    return list(zip(starts, ends))


def _split_blocks(data, sizes):
    # type: (bytes, tuple[int, ...]) -> tuple[tuple[int, ...], tuple[bytes, ...]]
    """Return the stored checksum of each of some adjacent blocks, and the content of each."""
    format_by_size = {size: "{0}{1}s".format(CRC_TYPE, size - CHECKSUM.size) for size in set(sizes)}
    formats = [format_by_size[size] for size in sizes]
    alternating = struct.Struct(">" + "".join(formats)).unpack(data)
    return alternating[0::2], alternating[1::2]


def _has_overlap(entries_by_key, entries):
    # type: (list[bytes], bytes) -> bool
    """Return whether a block begins before the previous one of its key has ended. entries: those of all keys."""
    if len(entries) == len(entries_by_key) * ENTRY.size:  # each key has one block
        return False
    alternating = times(entries)
    first_times = alternating[0::2]
    last_times = alternating[1::2]
    start = 0
    for key_entries in entries_by_key:
        end = start + len(key_entries) // ENTRY.size
        if any(map(operator.le, first_times[start + 1 : end], last_times[start : end - 1])):
            return True
        start = end
    return False


def _extend_digest(state, data, offset):
    # type: (dict[str, t.Any], bytes, int) -> None
    """Add the part of some bytes, read from an offset, that continues the digest. Bytes after a gap add nothing."""
    already_digested = state.get("digested", len(HEADER)) - offset
    if 0 <= already_digested < len(data):
        digest = zlib.crc32(data[already_digested:], state.get("digest", DIGEST_OF_HEADER)) & 0xFFFFFFFF
        state.update(digest=digest, digested=offset + len(data))

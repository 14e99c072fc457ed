# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Cuts TSM files into smaller ones, and distributes their series over a cluster's shards, without decoding a block.

A record here is a key's RECORD with its entries, as TsmFile.batches() yields it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

from ... import _annotations as t  # noqa: F401
from . import keys
from .index import ENTRY, KEY_LENGTH, RECORD_BYTES
from .tsm_file import CHUNK, FOOTER, HEADER

REMEMBERED_SERIES = 200000
"""The shards of about so many series are cached."""
ONE_BLOCK = struct.pack(">H", 1)
"""The number of blocks in a RECORD, where it follows the byte for the type."""


def fnv(series):
    # type: (bytes) -> int
    """Return the hash by which a cluster assigns a series to one of the shards of a group: FNV-1a with 64 bits."""
    value = 0xCBF29CE484222325
    for byte in bytearray(series):
        value = ((value ^ byte) * 0x100000001B3) & 0xFFFFFFFFFFFFFFFF
    return value


class Piece(object):
    """A TSM file with some keys of another, its source. Only its index is in memory."""

    def __init__(self, source):
        # type: (t.Any) -> None
        self.index = bytearray()
        self._source = source
        self._source_ranges = []  # type: list[list[int]]  # start and end of the source's bytes to copy
        self._blocks_end = len(HEADER)

    def add(self, key, record):
        # type: (bytes, bytes) -> None
        """Add a key of the source with its blocks. Keys must ascend."""
        # The loop runs for each block, and local names are faster than attributes.
        index = self.index
        ranges = self._source_ranges
        new_offset = self._blocks_end
        index += KEY_LENGTH.pack(len(key)) + key + record[:RECORD_BYTES]
        for position in range(RECORD_BYTES, len(record), ENTRY.size):
            first, last, source_offset, size = ENTRY.unpack_from(record, position)
            index += ENTRY.pack(first, last, new_offset, size)
            new_offset += size
            if ranges and ranges[-1][1] == source_offset:  # the block continues the last range
                ranges[-1][1] += size
            else:
                ranges.append([source_offset, source_offset + size])
        self._blocks_end = new_offset

    def size(self):
        # type: () -> int
        return self._blocks_end + len(self.index) + FOOTER.size

    def content(self):
        # type: () -> t.Iterator[bytes]
        """Yield the file in chunks of about CHUNK bytes."""
        pending = [HEADER]
        pending_bytes = 0
        for start, end in self._source_ranges:
            for offset in range(start, end, CHUNK):
                blocks = self._source.read(offset, min(CHUNK, end - offset))
                pending.append(blocks)
                pending_bytes += len(blocks)
                if pending_bytes >= CHUNK:
                    yield b"".join(pending)
                    pending = []
                    pending_bytes = 0
        pending += [bytes(self.index), FOOTER.pack(self._blocks_end)]
        yield b"".join(pending)


class Cutter(object):
    """Fills one list of pieces for each of some shards, with a piece for each source file."""

    def __init__(self, shard_count):
        # type: (int) -> None
        self._pieces_by_shard = [[] for _shard in range(shard_count)]  # type: list[list[Piece]]
        self._source = None  # type: t.Any
        self._shard_by_series = {}  # type: dict[bytes, int]

    def add(self, source, source_keys, records):
        # type: (t.Any, list[bytes], list[bytes]) -> None
        """Add keys of a file, each to the shard of its series."""
        if source is not self._source:
            self._source = source
            for pieces in self._pieces_by_shard:
                pieces.append(Piece(source))
        open_pieces = [pieces[-1] for pieces in self._pieces_by_shard]
        for shard, key, record in zip(self._shards_of(source_keys), source_keys, records):
            open_pieces[shard].add(key, record)

    def add_fields(self, source):
        # type: (t.Any) -> None
        """Add one block for each field of each measurement in each shard."""
        current_measurement = b""
        covered = set()  # type: set[tuple[int, bytes]]
        for source_keys, records in source.batches():
            for shard, key, record in zip(self._shards_of(source_keys), source_keys, records):
                series, _separator, field = key.partition(keys.SEPARATOR)
                measurement = keys.measurement_of(series)
                if measurement != current_measurement:
                    current_measurement = measurement
                    covered = set()
                if (shard, field) not in covered:
                    covered.add((shard, field))
                    self.add(source, [key], [_with_first_block_only(record)])

    def _shards_of(self, source_keys):
        # type: (list[bytes]) -> list[int]
        """Return the number of the shard for each key."""
        shard_count = len(self._pieces_by_shard)
        if shard_count == 1:
            return [0] * len(source_keys)
        if len(self._shard_by_series) >= REMEMBERED_SERIES:
            self._shard_by_series = {}
        shard_by_series = self._shard_by_series
        series_of_keys = [key.partition(keys.SEPARATOR)[0] for key in source_keys]
        for series in set(series_of_keys):
            if series not in shard_by_series:
                shard_by_series[series] = fnv(series) % shard_count
        return [shard_by_series[series] for series in series_of_keys]

    def sizes(self):
        # type: () -> tuple[int, int]
        """Return the bytes of all pieces, and of their indexes."""
        total_bytes = 0
        index_bytes = 0
        for pieces in self._pieces_by_shard:
            for piece in pieces:
                total_bytes += piece.size()
                index_bytes += len(piece.index)
        return total_bytes, index_bytes

    def take(self):
        # type: () -> list[list[Piece]]
        """Return for each shard its pieces that have keys, and start with empty ones."""
        taken = []
        for pieces in self._pieces_by_shard:
            taken.append([piece for piece in pieces if piece.index])
        self._pieces_by_shard = [[] for _pieces in taken]
        self._source = None
        return taken


def _with_first_block_only(record):
    # type: (bytes) -> bytes
    value_type = record[:1]
    first_entry = record[RECORD_BYTES : RECORD_BYTES + ENTRY.size]
    return value_type + ONE_BLOCK + first_entry

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Cuts TSM files into smaller ones, and distributes their series over the shards of a cluster, without decoding a block."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

from . import keys
from .index import ENTRY, KEY_LENGTH, RECORD
from .tsm_file import CHUNK, FOOTER, HEADER

try:
    from typing import Any, Dict, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

REMEMBERED = 200000


def fnv(series):
    # type: (bytes) -> int
    """Return the hash by which a cluster assigns a series to one of the shards of a group: FNV-1a with 64 bits."""
    value = 0xCBF29CE484222325
    for byte in bytearray(series):
        value = (value ^ byte) * 0x100000001B3 & 0xFFFFFFFFFFFFFFFF
    return value


class Piece(object):
    """A TSM file with some keys of another. Only its index is in memory."""

    def __init__(self, source):
        # type: (Any) -> None
        self.index = bytearray()
        self._source = source
        self._ranges = []  # type: List[List[int]]
        self._end = len(HEADER)

    def add(self, key, record):
        # type: (bytes, bytes) -> None
        """Keys must ascend."""
        index, ranges, end = self.index, self._ranges, self._end
        index += KEY_LENGTH.pack(len(key)) + key + record[:3]
        for at in range(3, len(record), 28):
            first, last, offset, size = ENTRY.unpack_from(record, at)
            index += ENTRY.pack(first, last, end, size)
            end += size
            if ranges and ranges[-1][1] == offset:
                ranges[-1][1] += size
            else:
                ranges.append([offset, offset + size])
        self._end = end

    def size(self):
        # type: () -> int
        return self._end + len(self.index) + FOOTER.size

    def content(self):
        # type: () -> Iterator[bytes]
        """Yield the file in chunks of about CHUNK bytes."""
        pending, size = [HEADER], 0
        for start, end in self._ranges:
            for offset in range(start, end, CHUNK):
                pending.append(self._source.read(offset, min(CHUNK, end - offset)))
                size += len(pending[-1])
                if size >= CHUNK:
                    yield b"".join(pending)
                    pending, size = [], 0
        yield b"".join(pending + [bytes(self.index), FOOTER.pack(self._end)])


class Cutter(object):
    """Fills one list of pieces for each of some shards. take() returns those lists, and begins new ones."""

    def __init__(self, shards):
        # type: (int) -> None
        self._pieces = [[] for _shard in range(shards)]  # type: List[List[Piece]]
        self._source = None  # type: Any
        self._shard_of = {}  # type: Dict[bytes, int]

    def add(self, source, names, records):
        # type: (Any, List[bytes], List[bytes]) -> None
        if source is not self._source:
            self._source = source
            for pieces in self._pieces:
                pieces.append(Piece(source))
        adders = [pieces[-1].add for pieces in self._pieces]
        for shard, key, record in zip(self.shards(names), names, records):
            adders[shard](key, record)

    def add_fields(self, source):
        # type: (Any) -> None
        """Add a block for each field of each measurement in each shard."""
        seen = set()  # type: Set[Tuple[int, bytes]]
        current = b""
        for names, records in source.batches():
            for shard, key, record in zip(self.shards(names), names, records):
                series, _separator, field = key.partition(keys.SEPARATOR)
                if keys.measurement_of(series) != current:
                    seen, current = set(), keys.measurement_of(series)
                if (shard, field) not in seen:
                    seen.add((shard, field))
                    self.add(
                        source,
                        [key],
                        [record[:1] + struct.pack(">H", 1) + record[RECORD.size : RECORD.size + ENTRY.size]],
                    )

    def shards(self, names):
        # type: (List[bytes]) -> List[int]
        if len(self._pieces) == 1:
            return [0] * len(names)
        series = [key.partition(keys.SEPARATOR)[0] for key in names]
        known = self._shard_of = self._shard_of if len(self._shard_of) < REMEMBERED else {}
        known.update((one, fnv(one) % len(self._pieces)) for one in set(series) if one not in known)
        return [known[one] for one in series]

    def sizes(self):
        # type: () -> Tuple[int, int]
        """Return the bytes of all pieces, and of their indexes."""
        every = [piece for pieces in self._pieces for piece in pieces]
        return sum(piece.size() for piece in every), sum(len(piece.index) for piece in every)

    def take(self):
        # type: () -> List[List[Piece]]
        taken = [[piece for piece in pieces if piece.index] for pieces in self._pieces]
        self._pieces, self._source = [[] for _pieces in taken], None
        return taken

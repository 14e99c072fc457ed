# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads write-ahead log (WAL) segments: entries of a type byte, a length and a Snappy block.

Entries are regrouped into a log for each key: a sequence of operations, each a type byte, a count and its payload.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import struct

from .errors import MALFORMED, Damaged
from .snappy import decompress
from .tombstones import ALL_TIME, RANGE

try:
    from typing import IO, Any, Callable, Dict, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SUFFIX = ".wal"
HEADER = struct.Struct(">BI")
WRITE, DELETE_KEYS, DELETE_RANGE = 1, 2, 3

POINTS = {1: struct.Struct(">qd"), 2: struct.Struct(">qq"), 3: struct.Struct(">q?"), 5: struct.Struct(">qQ")}
"""The points of fixed size by their type: float, integer, boolean, unsigned."""
UNSIGNED = 5
STRING, STRING_HEADER = 4, struct.Struct(">qI")
TYPE_AND_KEY_LENGTH, COUNT = struct.Struct(">BH"), struct.Struct(">I")
DELETION = HEADER.pack(0, 0)
"""In the log of a key, this precedes a deleted RANGE."""


def entries(stream, at=0):
    # type: (IO[bytes], int) -> Iterator[Tuple[int, bytes, int]]
    """Yield type, compressed content and end offset of each complete entry from an offset on."""
    size = os.fstat(stream.fileno()).st_size
    stream.seek(at)
    while at + HEADER.size <= size:
        kind, length = HEADER.unpack(stream.read(HEADER.size))
        if kind not in (WRITE, DELETE_KEYS, DELETE_RANGE):
            raise ValueError("unknown entry type")
        at += HEADER.size + length
        if at > size:
            return
        yield kind, stream.read(length), at


def read(path, add, after=0):
    # type: (str, Callable[[bytes, bytes], None], int) -> Optional[int]
    """Call add(key, operation) for the entries that end after an offset. Return the offset of an incomplete last entry, if any."""
    done = 0
    with io.open(path, "rb") as stream:
        size = os.fstat(stream.fileno()).st_size
        try:
            for kind, content, end in entries(stream):
                if end > after:
                    PARSERS[kind](decompress(bytearray(content)), add)
                done = end
        except MALFORMED:
            raise Damaged(
                path, "the entry at byte {0} is malformed, and a restart discards everything from there on".format(done)
            )
    return done if done < size else None


def _parse_write(data, add):
    # type: (bytes, Callable[[bytes, bytes], None]) -> None
    at, size = 0, len(data)
    while at < size:
        kind, length = TYPE_AND_KEY_LENGTH.unpack_from(data, at)
        start = at + 3 + length
        count, end = COUNT.unpack_from(data, start)[0], start + 4
        if kind == STRING:
            while count:
                end += STRING_HEADER.size + STRING_HEADER.unpack_from(data, end)[1]
                count -= 1
        else:
            end += count * POINTS[kind].size
        if end > size:
            raise ValueError("truncated values")
        add(data[at + 3 : start], data[at : at + 1] + data[start:end])
        at = end


def _parse_delete_keys(data, add):
    # type: (bytes, Callable[[bytes, bytes], None]) -> None
    for key in data.split(b"\n"):
        add(key, DELETION + ALL_TIME)


def _parse_delete_range(data, add):
    # type: (bytes, Callable[[bytes, bytes], None]) -> None
    at = RANGE.size
    while at != len(data):
        end = at + 4 + COUNT.unpack_from(data, at)[0]
        add(data[at + 4 : end], DELETION + data[: RANGE.size])
        at = end


PARSERS = {WRITE: _parse_write, DELETE_KEYS: _parse_delete_keys, DELETE_RANGE: _parse_delete_range}


def operations(log):
    # type: (bytes) -> Iterator[Tuple[List[Any], Any]]
    """Yield (points, None) for each write in the log of a key, and ([], (first, last)) for each delete."""
    at = 0
    while at < len(log):
        kind, count = HEADER.unpack_from(log, at)
        at += HEADER.size
        if kind in POINTS:
            layout, start = POINTS[kind], at
            at += count * layout.size
            yield [layout.unpack_from(log, offset) for offset in range(start, at, layout.size)], None
        elif kind == STRING:
            points = []
            for _point in range(count):
                time, length = STRING_HEADER.unpack_from(log, at)
                at += STRING_HEADER.size + length
                points.append((time, log[at - length : at]))
            yield points, None
        else:
            yield [], RANGE.unpack_from(log, at)
            at += RANGE.size


def last_type(log):
    # type: (bytes) -> int
    """Return the type of the last write in the log of a key."""
    at = found = 0
    while at < len(log):
        kind, count = HEADER.unpack_from(log, at)
        at, found = at + HEADER.size, kind or found
        if kind == STRING:
            for _point in range(count):
                at += STRING_HEADER.size + STRING_HEADER.unpack_from(log, at)[1]
        else:
            at += count * POINTS[kind].size if kind else RANGE.size
    return found


def replay(log):
    # type: (bytes) -> Dict[int, Any]
    """Return the values by timestamp that the log of a key leaves in the server's cache."""
    values = {}  # type: Dict[int, Any]
    for points, deleted in operations(log):
        values.update(points)
        if deleted:
            values = {time: value for time, value in values.items() if not deleted[0] <= time <= deleted[1]}
    return values

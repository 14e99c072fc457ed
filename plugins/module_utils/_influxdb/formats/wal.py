# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads write-ahead log (WAL) segments: entries of a type byte, a length and a Snappy block.

An entry has writes or deletes for many keys. read() splits it into one operation for each key, which is one of:

    a write    a HEADER with the type and the number of the points, and the points as the entry has them
    a delete   DELETION, and a packed RANGE

The operations of one key, concatenated, are its log. Points stay undecoded until a log is replayed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import struct

from ... import _annotations as t  # noqa: F401
from .errors import MALFORMED, Damaged
from .snappy import decompress
from .tombstones import ALL_TIME, RANGE

SUFFIX = ".wal"
SEGMENT_SIZE = 10 << 20
"""The server closes a segment with the first entry that exceeds this size, or earlier for a flush."""
HEADER = struct.Struct(">BI")
"""Of an entry, its type and length. Of an operation, the type and number of its points."""

# The types of entries.
WRITE, DELETE_KEYS, DELETE_RANGE = 1, 2, 3
# The types of points. TSM files number them from 0.
FLOAT, INTEGER, BOOLEAN, STRING, UNSIGNED = 1, 2, 3, 4, 5

POINTS = {
    FLOAT: struct.Struct(">qd"),
    INTEGER: struct.Struct(">qq"),
    BOOLEAN: struct.Struct(">q?"),
    UNSIGNED: struct.Struct(">qQ"),
}
"""The timestamp and the value of a point, for the types of fixed size."""
STRING_HEADER = struct.Struct(">qI")
"""The timestamp of a point, and the length of the string that follows."""
TYPE_AND_KEY_LENGTH = struct.Struct(">BH")
COUNT = struct.Struct(">I")
TIME = struct.Struct(">q")
DELETION = HEADER.pack(0, 0)
"""In the log of a key, this precedes a deleted RANGE."""


def entries(stream, offset=0):
    # type: (t.IO[bytes], int) -> t.Iterator[tuple[int, bytes, int]]
    """Yield type, compressed content and end offset of each complete entry from an offset on."""
    size = os.fstat(stream.fileno()).st_size
    stream.seek(offset)
    while offset + HEADER.size <= size:
        entry_type, length = HEADER.unpack(stream.read(HEADER.size))
        if entry_type not in (WRITE, DELETE_KEYS, DELETE_RANGE):
            raise ValueError("unknown entry type")
        offset += HEADER.size + length
        if offset > size:
            return
        yield entry_type, stream.read(length), offset


def read(path, add, after=0):
    # type: (str, t.Callable[[bytes, bytes], None], int) -> t.Optional[int]
    """Call add(key, operation) for the entries that end after an offset.

    Return the offset of an incomplete last entry, or None. Raises Damaged for a malformed entry.
    """
    valid_bytes = 0
    with io.open(path, "rb") as stream:
        size = os.fstat(stream.fileno()).st_size
        try:
            for entry_type, content, end in entries(stream):
                if end > after:
                    parse = PARSERS[entry_type]
                    parse(decompress(bytearray(content)), add)
                valid_bytes = end
        except MALFORMED:
            problem = "the entry at byte {0} is malformed, and a restart discards everything from there on"
            raise Damaged(path, problem.format(valid_bytes))
    return valid_bytes if valid_bytes < size else None


def _parse_write(data, add):
    # type: (bytes, t.Callable[[bytes, bytes], None]) -> None
    """Split an entry that has for each key a TYPE_AND_KEY_LENGTH, the key, a COUNT and the points."""
    size = len(data)
    position = 0
    # This loop runs for nearly every value of a WAL, so it has the sizes of the two structs as literals.
    while position < size:
        value_type, key_length = TYPE_AND_KEY_LENGTH.unpack_from(data, position)
        key_start = position + 3
        key_end = key_start + key_length
        count = COUNT.unpack_from(data, key_end)[0]
        end = key_end + 4
        if value_type == STRING:
            while count:
                _time, length = STRING_HEADER.unpack_from(data, end)
                end += STRING_HEADER.size + length
                count -= 1
        else:
            end += count * POINTS[value_type].size
        if end > size:
            raise ValueError("truncated values")
        # Without the key between them, the type and the count are the operation's HEADER.
        operation = data[position : position + 1] + data[key_end:end]
        add(data[key_start:key_end], operation)
        position = end


def _parse_delete_keys(data, add):
    # type: (bytes, t.Callable[[bytes, bytes], None]) -> None
    """Split an entry that has one key per line."""
    for key in data.split(b"\n"):
        add(key, DELETION + ALL_TIME)


def _parse_delete_range(data, add):
    # type: (bytes, t.Callable[[bytes, bytes], None]) -> None
    """Split an entry that has a RANGE, and then each key after its length."""
    operation = DELETION + data[: RANGE.size]
    position = RANGE.size
    while position != len(data):  # beyond the end, unpack_from raises
        key_length = COUNT.unpack_from(data, position)[0]
        key_start = position + COUNT.size
        position = key_start + key_length
        add(data[key_start:position], operation)


PARSERS = {WRITE: _parse_write, DELETE_KEYS: _parse_delete_keys, DELETE_RANGE: _parse_delete_range}


def operations(log):
    # type: (bytes) -> t.Iterator[tuple[list[t.Any], t.Any]]
    """Yield (points, None) for each write in the log of a key, and ([], (first, last)) for each delete."""
    position = 0
    while position < len(log):
        value_type, count = HEADER.unpack_from(log, position)
        position += HEADER.size
        if value_type in POINTS:
            point = POINTS[value_type]
            start = position
            position += count * point.size
            yield [point.unpack_from(log, offset) for offset in range(start, position, point.size)], None
        elif value_type == STRING:
            points = []
            for _point in range(count):
                time, length = STRING_HEADER.unpack_from(log, position)
                start = position + STRING_HEADER.size
                position = start + length
                points.append((time, log[start:position]))
            yield points, None
        else:
            yield [], RANGE.unpack_from(log, position)
            position += RANGE.size


def packed_times(operation):
    # type: (bytes) -> bytes
    """Return the timestamps of a write, whatever the type of its values. A delete is returned as it is."""
    value_type, count = HEADER.unpack_from(operation)
    if not value_type:  # a DELETION
        return operation
    if count == 1:  # the usual case, which needs no decoding
        return operation[HEADER.size : HEADER.size + TIME.size]
    points, _deleted = next(operations(operation))
    return b"".join(TIME.pack(time) for time, _value in points)


def last_type(log):
    # type: (bytes) -> int
    """Return the type of the last write in the log of a key, or 0 if there is none."""
    last_written = 0
    position = 0
    while position < len(log):
        value_type, count = HEADER.unpack_from(log, position)
        position += HEADER.size
        if not value_type:  # a DELETION
            position += RANGE.size
            continue
        last_written = value_type
        if value_type == STRING:
            for _point in range(count):
                _time, length = STRING_HEADER.unpack_from(log, position)
                position += STRING_HEADER.size + length
        else:
            position += count * POINTS[value_type].size
    return last_written


def replay(log):
    # type: (bytes) -> dict[int, t.Any]
    """Return the values by timestamp that the log of a key leaves in the server's cache."""
    values = {}  # type: dict[int, t.Any]
    for points, deleted in operations(log):
        values.update(points)
        if deleted:
            first, last = deleted
            values = {time: value for time, value in values.items() if not first <= time <= last}
    return values

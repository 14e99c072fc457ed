# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognizes what has happened to the series file of a database: a compaction by influx_inspect, or deleted series.

The series file is a directory of partitions, each with numbered segments. A segment has a header and entries. An entry
is a flag byte and a series id; one that adds a series goes on with the length of the key and the key.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import re
import struct

from ... import _annotations as t  # noqa: F401
from ..._host.paths import list_dir, status

SERIES = "_series"
"""The series file of a database, from 1.5: sparse, rebuilt from the shards if it is missing, and in no backup."""


SEGMENT = re.compile(r"[0-9a-f]{4}\Z")
"""The name of a segment: its number."""
FIRST_SEGMENT_BITS = 22
LARGEST_SEGMENT_BITS = 28
HEADER_BYTES = 5
ID_BYTES = 8
NAME_LENGTH = struct.Struct(">H")
INSERTION = b"\1"
"""The flag of an entry that adds a series."""
UNUSED = b"\0"
"""What fills the space after the last entry."""


def is_compacted(database):
    # type: (str) -> bool
    """Return whether the series file in a database directory has been compacted.

    The server allocates each segment at its full size, and only compaction truncates one (tsdb/series_segment.go).
    1.8 maps the full size regardless, and gets SIGBUS if a segment ends on a page boundary.
    """
    series_file = os.path.join(database, SERIES)
    if not os.path.isdir(series_file):
        return False
    for name in list_dir(series_file):
        partition = os.path.join(series_file, name)
        if os.path.isdir(partition) and _has_truncated_segment(partition):
            return True
    return False


def _has_truncated_segment(partition):
    # type: (str) -> bool
    for name in list_dir(partition):
        if SEGMENT.match(name):
            info = status(os.path.join(partition, name), True)
            if info and info.st_size < _full_size(int(name, 16)):
                return True
    return False


def _full_size(segment_number):
    # type: (int) -> int
    """Return the bytes that the server allocates for a segment. They double from 4 MiB to 256 MiB."""
    return 1 << min(FIRST_SEGMENT_BITS + segment_number, LARGEST_SEGMENT_BITS)


def has_only_insertions(path, known_length):
    # type: (str, int) -> bool
    """Return whether every entry of a segment after the known ones adds a series.

    known_length: the position after the last byte of the known entries that is not zero.
    """
    with io.open(path, "rb") as stream:
        next_flag, _last_key = _skip_insertions(stream, known_length)
    return next_flag in (UNUSED, b"")


def has_whole_insertions(path, known_length, length):
    # type: (str, int, int) -> bool
    """Return whether a segment has grown only by entries that add a series, of which the last is completely written.

    Each length is the position after the last byte that is not zero.
    """
    with io.open(path, "rb") as stream:
        next_flag, last_key = _skip_insertions(stream, known_length)
        end = stream.tell() - len(next_flag)
    if len(last_key) < NAME_LENGTH.size:
        return False
    # A key is the measurement, the number of tags, and the tags. So only one without tags ends with a zero.
    (name_length,) = NAME_LENGTH.unpack_from(last_key)
    has_tags = len(last_key) > NAME_LENGTH.size + name_length + 1
    return length == (end if has_tags else end - 1)


def _skip_insertions(stream, known_length):
    # type: (t.IO[bytes], int) -> tuple[bytes, bytes]
    """Read the entries after the known ones while they add series. Return the flag that follows, and the last key."""
    stream.seek(max(known_length, HEADER_BYTES))
    flag = stream.read(1)
    # The last known entry may end with the zeros of an id.
    for _byte in range(ID_BYTES):
        if flag == UNUSED:
            flag = stream.read(1)
    key = b""
    while flag == INSERTION:
        stream.seek(ID_BYTES, os.SEEK_CUR)
        key = stream.read(_read_length(stream))
        flag = stream.read(1)
    return flag, key


def _read_length(stream):
    # type: (t.IO[bytes]) -> int
    """Read a varint of up to three bytes, which suffices for the longest key."""
    length = 0
    for shift in (0, 7, 14):
        byte = ord(stream.read(1) or UNUSED)
        length |= (byte & 0x7F) << shift
        if byte < 0x80:
            break
    return length

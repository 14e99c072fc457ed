# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognizes what has happened to the series file of a database: a compaction by influx_inspect, or deleted series."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import re

from ..._host.paths import list_dir, status

try:
    from typing import Any  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SERIES = "_series"
"""The series file of a database, from 1.5: sparse, rebuilt from the shards if it is missing, and in no backup."""

COMPACTS_SINCE = (1, 11)
"""The first version whose start scripts compact the series files."""

SEGMENT = re.compile(r"[0-9a-f]{4}\Z")
HEADER_BYTES, ID_BYTES = 5, 8
INSERTION, UNUSED = b"\1", b"\0"
"""The first byte of an entry that adds a series, and of the space after the last entry. An id follows, and then a length and the key."""


def is_compacted(database):
    # type: (str) -> bool
    """Return whether the series file in a database directory has been compacted.

    The server allocates each segment at its full size, doubling from 4 MiB to 256 MiB, and only compaction truncates one
    (tsdb/series_segment.go). 1.8 maps the full size regardless, and gets SIGBUS if a segment ends on a page boundary.
    """
    top = os.path.join(database, SERIES)
    partitions = [os.path.join(top, name) for name in list_dir(top)] if os.path.isdir(top) else []
    for partition in filter(os.path.isdir, partitions):
        for name in filter(SEGMENT.match, list_dir(partition)):
            found = status(os.path.join(partition, name), True)
            if found and found.st_size < 1 << min(22 + int(name, 16), 28):
                return True
    return False


def has_only_insertions(path, known_length):
    # type: (str, int) -> bool
    """Return whether every entry of a segment adds a series, from the position after an entry's last byte that is not zero."""
    with io.open(path, "rb") as stream:
        stream.seek(max(known_length, HEADER_BYTES))
        flag = stream.read(1)
        for _zero in range(ID_BYTES):  # with which the known entry may end
            if flag == UNUSED:
                flag = stream.read(1)
        while flag == INSERTION:
            stream.seek(ID_BYTES, os.SEEK_CUR)
            stream.seek(_read_length(stream), os.SEEK_CUR)
            flag = stream.read(1)
    return flag in (UNUSED, b"")


def _read_length(stream):
    # type: (Any) -> int
    """Read a varint of up to three bytes, which suffices for the longest key."""
    length = 0
    for shift in (0, 7, 14):
        byte = ord(stream.read(1) or UNUSED)
        length |= (byte & 0x7F) << shift
        if byte < 0x80:
            break
    return length

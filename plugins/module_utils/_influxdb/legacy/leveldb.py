# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the last keys of a LevelDB directory that a server has open (doc/table_format.md and doc/log_format.md of LevelDB)."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import errno
import io
import os
import struct

from ..._host.paths import list_dir
from ..formats import snappy
from ..formats.errors import parsing

try:
    from typing import Any, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


FOOTER, LOG_BLOCK, LOG_HEADER = 48, 32768, 7
FULL, LAST = 1, 4
"""The types of the log records that end a batch."""
ATTEMPTS = 5


def keys_from(directory, first):
    # type: (str, bytes) -> List[bytes]
    """Return the keys that sort at or after first. A file that a compaction removes meanwhile starts the reading again."""
    for attempt in range(ATTEMPTS, 0, -1):
        latest = {}  # type: Dict[bytes, int]
        try:
            for key, tag in _entries(directory, first):
                latest[key] = max(tag, latest.get(key, 0))
        except EnvironmentError as error:
            if error.errno != errno.ENOENT or attempt == 1:
                raise
        else:
            break
    return sorted(key for key, tag in latest.items() if tag & 1)


def _entries(directory, first):
    # type: (str, bytes) -> Iterator[Tuple[bytes, int]]
    """Yield each key with its tag: the sequence number, then a byte that is 1 for a value and 0 for a deletion."""
    for name in list_dir(directory):
        read = {".ldb": _table, ".sst": _table, ".log": _log}.get(os.path.splitext(name)[1])
        if read:
            path = os.path.join(directory, name)
            with io.open(path, "rb") as stream, parsing(path):
                for key, tag in read(stream, first):
                    if key >= first:
                        yield key, tag


def _table(stream, first):
    # type: (Any, bytes) -> Iterator[Tuple[bytes, int]]
    """The index has the last key of each block. A table without its footer is still being written from other files."""
    stream.seek(max(0, stream.seek(0, os.SEEK_END) - FOOTER))
    footer = bytearray(stream.read())
    if not footer.endswith(b"\x57\xfb\x80\x8b\x24\x75\x47\xdb"):
        return
    after_meta_index = snappy.varint(footer, snappy.varint(footer, 0)[1])[1]
    for last, handle in _block(stream, footer[after_meta_index:]):
        if last[:-8] >= first:
            for key, _value in _block(stream, handle):
                yield key[:-8], struct.unpack("<Q", key[-8:])[0]


def _block(stream, handle):
    # type: (Any, bytearray) -> Iterator[Tuple[bytes, bytearray]]
    """Yield the keys and values of the block whose offset and size are in handle."""
    offset, at = snappy.varint(handle, 0)
    stream.seek(offset)
    stored = bytearray(stream.read(snappy.varint(handle, at)[0] + 1))
    data = bytearray(snappy.decompress(stored[:-1])) if stored[-1] else stored[:-1]
    key, at, end = b"", 0, len(data) - 4 * (struct.unpack("<I", bytes(data[-4:]))[0] + 1)
    while at < end:
        shared, at = snappy.varint(data, at)
        own, at = snappy.varint(data, at)
        size, at = snappy.varint(data, at)
        key, at = key[:shared] + bytes(data[at : at + own]), at + own + size
        yield key, data[at - size : at]


def _log(stream, first):
    # type: (Any, bytes) -> Iterator[Tuple[bytes, int]]
    """A batch that is still being written has no last record yet."""
    batch = bytearray()
    for block in iter(lambda: stream.read(LOG_BLOCK), b""):
        at = 0
        while at + LOG_HEADER <= len(block):
            size, kind = struct.unpack_from("<HB", block, at + 4)
            at += LOG_HEADER + size
            batch += block[at - size : at]
            if kind in (FULL, LAST) and at <= len(block):
                for entry in _batch(batch) if first[:-1] in batch else ():
                    yield entry
                batch = bytearray()


def _batch(data):
    # type: (bytearray) -> Iterator[Tuple[bytes, int]]
    sequence, count = struct.unpack("<QI", bytes(data[:12]))
    at = 12
    for number in range(count):
        kind = data[at]
        size, at = snappy.varint(data, at + 1)
        yield bytes(data[at : at + size]), (sequence + number) << 8 | kind
        at += size
        if kind:
            size, at = snappy.varint(data, at)
            at += size

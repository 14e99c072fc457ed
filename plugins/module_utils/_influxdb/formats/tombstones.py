# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads tombstone files, which list the time ranges deleted from the TSM file of the same name."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import struct
import zlib

from .errors import parsing

try:
    from typing import IO, Iterable, Iterator, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SUFFIX = ".tombstone"
RANGE = struct.Struct(">qq")
"""First and last deleted timestamp."""
ALL_TIME = RANGE.pack(-(1 << 63), (1 << 63) - 1)

PLAIN = b"\0\0\x15\x02"
GZIPPED = (b"\0\0\x15\x03", b"\0\0\x15\x04")
MAX_KEY = 65535
CHUNK = 4096


def read(path):
    # type: (str) -> Iterator[Tuple[bytes, bytes]]
    """Yield each key with a packed RANGE, in the order of deletion. The first format has no header and one key per line."""
    with io.open(path, "rb") as stream, parsing(path):
        header = stream.read(4)
        if header == PLAIN or header in GZIPPED:
            chunks = iter(lambda: stream.read(CHUNK), b"")
            records = _records(chunks if header == PLAIN else _gunzipped(chunks))
        else:
            records = _lines(stream)
        for key, deleted in records:
            yield key, deleted


def _lines(stream):
    # type: (IO[bytes]) -> Iterator[Tuple[bytes, bytes]]
    stream.seek(0)
    for line in iter(lambda: stream.readline(MAX_KEY + 1), b""):
        if b"\0" in line:
            raise ValueError("it has no tombstone header")
        if line != b"\n":
            yield line.rstrip(b"\n"), ALL_TIME


def _gunzipped(chunks):
    # type: (Iterable[bytes]) -> Iterator[bytes]
    """Decompress concatenated gzip members. The gzip module of Python 2.7 does not notice every truncation."""
    member = None
    for chunk in chunks:
        while chunk:
            if member is None or member.unused_data:
                member = zlib.decompressobj(16 + zlib.MAX_WBITS)
            yield member.decompress(chunk)
            chunk = member.unused_data
    # A member that is complete leaves further input unused.
    if member is not None and (member.decompress(b"\0") or not member.unused_data):
        raise ValueError("it is truncated")


def _records(chunks):
    # type: (Iterable[bytes]) -> Iterator[Tuple[bytes, bytes]]
    data = b""
    for chunk in chunks:
        data, at = data + chunk, 0
        while at + 4 <= len(data):
            length = struct.unpack_from(">I", data, at)[0]
            if length > MAX_KEY:
                raise ValueError("a key is {0} bytes long".format(length))
            end = at + 4 + length + RANGE.size
            if end > len(data):
                break
            yield data[at + 4 : end - RANGE.size], data[end - RANGE.size : end]
            at = end
        data = data[at:]
    if data:
        raise ValueError("it is truncated")

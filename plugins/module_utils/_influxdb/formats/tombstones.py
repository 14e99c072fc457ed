# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads tombstone files, which list the time ranges deleted from the TSM file of the same name.

The first format has no header and one key per line, which is deleted for all time. The later ones have a header, and
then records of a key's length, the key and a RANGE; either plain, or compressed with gzip.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import struct
import zlib

from ... import _annotations as t  # noqa: F401
from .errors import parsing

SUFFIX = ".tombstone"
KEY_LENGTH = struct.Struct(">I")
RANGE = struct.Struct(">qq")
"""First and last deleted timestamp."""
ALL_TIME = RANGE.pack(-(1 << 63), (1 << 63) - 1)

# The headers.
PLAIN = b"\0\0\x15\x02"
GZIPPED = (b"\0\0\x15\x03", b"\0\0\x15\x04")

MAX_KEY = 65535
CHUNK = 4096
GZIP_WBITS = 16 + zlib.MAX_WBITS
"""Makes zlib expect the header and the trailer of gzip."""


def read(path):
    # type: (str) -> t.Iterator[tuple[bytes, bytes]]
    """Yield each key with a packed RANGE, in the order of deletion. Raises Damaged."""
    with io.open(path, "rb") as stream, parsing(path):
        header = stream.read(len(PLAIN))
        if header == PLAIN:
            records = _records(_chunks(stream))
        elif header in GZIPPED:
            records = _records(_gunzipped(_chunks(stream)))
        else:
            records = _lines(stream)
        for key, deleted in records:
            yield key, deleted


def _chunks(stream):
    # type: (t.IO[bytes]) -> t.Iterator[bytes]
    while True:
        chunk = stream.read(CHUNK)
        if not chunk:
            return
        yield chunk


def _lines(stream):
    # type: (t.IO[bytes]) -> t.Iterator[tuple[bytes, bytes]]
    """Yield the keys and ranges of a file in the first format."""
    stream.seek(0)
    while True:
        line = stream.readline(MAX_KEY + 1)
        if not line:
            return
        if b"\0" in line:
            raise ValueError("it has no tombstone header")
        if line != b"\n":
            yield line.rstrip(b"\n"), ALL_TIME


def _gunzipped(chunks):
    # type: (t.Iterable[bytes]) -> t.Iterator[bytes]
    """Decompress concatenated gzip members. The gzip module of Python 2.7 does not notice every truncation."""
    member = None
    for chunk in chunks:
        while chunk:
            if member is None or member.unused_data:
                member = zlib.decompressobj(GZIP_WBITS)
            yield member.decompress(chunk)
            chunk = member.unused_data
    if member is None:
        return
    # A member that is complete leaves further input unused.
    further_output = member.decompress(b"\0")
    if further_output or not member.unused_data:
        raise ValueError("it is truncated")


def _records(chunks):
    # type: (t.Iterable[bytes]) -> t.Iterator[tuple[bytes, bytes]]
    """Yield the key and the packed RANGE of each record. A record may span chunks."""
    unparsed = b""
    for chunk in chunks:
        data = unparsed + chunk
        position = 0
        while position + KEY_LENGTH.size <= len(data):
            key_length = KEY_LENGTH.unpack_from(data, position)[0]
            if key_length > MAX_KEY:
                raise ValueError("a key is {0} bytes long".format(key_length))
            key_start = position + KEY_LENGTH.size
            key_end = key_start + key_length
            record_end = key_end + RANGE.size
            if record_end > len(data):
                break
            yield data[key_start:key_end], data[key_end:record_end]
            position = record_end
        unparsed = data[position:]
    if unparsed:
        raise ValueError("it is truncated")

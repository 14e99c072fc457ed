# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the last header of a .couch or .view file, at which CouchDB would open it.

The file has blocks of 4096 bytes. One whose first byte is 1 begins with a header: its length, a checksum and an Erlang
term (couch_file.erl). The term is the record db_header (couch_bt_engine_header.erl), or an index's signature and its
record mrheader (couch_mrview.hrl). Only has_md5() looks at the checksum.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import io
import os
import struct

from ... import _annotations as t  # noqa: F401

BLOCK_BYTES = 4096
HEADER_MARK = b"\1"
CHECKSUM_BYTES = 16
TERM_START = 1 + 4 + CHECKSUM_BYTES + 1
"""After the mark, the length, the checksum and the version of the term format."""
UPDATE_SEQ = 2
ID_TREE = 4
UUID = 11
"""Positions in the record. Later fields are not read, so the header's first block is enough."""

# The tags of Erlang's external term format
SMALL_INTEGER = 97
INTEGER = 98
SMALL_TUPLE = 104
EMPTY_LIST = 106
BINARY = 109
SMALL_BIG = 110
ATOM_LENGTHS = {100: ">H", 115: ">B", 118: ">H", 119: ">B"}

Header = collections.namedtuple("Header", ["uuid", "updates", "documents"])
"""uuid: new whenever the file is created, but not in a compaction. documents: including the deleted ones."""


def read(path):
    # type: (str) -> t.Optional[Header]
    """Return the header of a database file, or None if it has none."""
    found = _last_header(path, _header)  # type: t.Optional[Header]
    return found


def indexed_sequence(path):
    # type: (str) -> int
    """Return the sequence of its shard up to which an index file is built."""
    return _last_header(path, _indexed_sequence) or 0


def has_md5(path):
    # type: (str) -> bool
    """Return whether the last header, if there is one, has an MD5 checksum. Before 3.4, CouchDB skips any other."""
    with io.open(path, "rb") as stream:
        for length in _header_lengths(stream):
            # A header that is longer than its block continues after the first byte of the next one.
            content = stream.read(min(length, BLOCK_BYTES - stream.tell() % BLOCK_BYTES))
            while len(content) < length and stream.read(1):
                content += stream.read(min(length - len(content), BLOCK_BYTES - 1))
            if len(content) == length:
                return hashlib.md5(content[CHECKSUM_BYTES:]).digest() == content[:CHECKSUM_BYTES]
    return True


def _header_lengths(stream):
    # type: (t.Any) -> t.Iterator[int]
    """Yield the length of each header that the file has room for, the last first, with the stream at its checksum."""
    size = os.fstat(stream.fileno()).st_size
    for block in range(size // BLOCK_BYTES, -1, -1):
        stream.seek(block * BLOCK_BYTES)
        if stream.read(1) != HEADER_MARK:
            continue
        try:
            length = _number(stream, ">I")
        except struct.error:  # it was being written
            continue
        if stream.tell() + length <= size:
            yield length


def _last_header(path, parse):
    # type: (str, t.Callable[[t.Any], t.Any]) -> t.Any
    with io.open(path, "rb") as stream:
        for _length in _header_lengths(stream):
            try:
                stream.seek(CHECKSUM_BYTES + 1, os.SEEK_CUR)
                return parse(io.BytesIO(stream.read(BLOCK_BYTES - TERM_START)))
            except (ValueError, TypeError, LookupError, struct.error):  # it was being written
                continue
    return None


def _header(stream):
    # type: (t.Any) -> Header
    length = _enter_tuple(stream)
    fields = [_term(stream) for _position in range(min(length, UUID + 1))]
    if fields[0] != b"db_header":
        raise ValueError("another record")
    documents = 0
    if isinstance(fields[ID_TREE], list):  # an empty tree is the atom nil
        reduction = fields[ID_TREE][1]
        documents = reduction[0] + reduction[1]
    uuid = fields[UUID] if length > UUID else b""
    return Header(uuid, fields[UPDATE_SEQ], documents)


def _indexed_sequence(stream):
    # type: (t.Any) -> int
    _enter_tuple(stream)
    _term(stream)  # the signature
    _enter_tuple(stream)
    if _term(stream) != b"mrheader":
        raise ValueError("another record")
    return int(_term(stream))


def _enter_tuple(stream):
    # type: (t.Any) -> int
    """Return the length of the tuple that follows."""
    if _number(stream, ">B") != SMALL_TUPLE:
        raise ValueError("no tuple")
    return _number(stream, ">B")


def _number(stream, layout):
    # type: (t.Any, str) -> int
    return int(struct.unpack(layout, stream.read(struct.calcsize(layout)))[0])


def _bytes(stream, length):
    # type: (t.Any, int) -> bytes
    content = bytes(stream.read(length))
    if len(content) < length:
        raise ValueError("truncated")
    return content


def _term(stream):
    # type: (t.Any) -> t.Any
    """Return the next term: a number, the bytes of an atom or a binary, or a list for a tuple."""
    tag = _number(stream, ">B")
    if tag == SMALL_INTEGER:
        return _number(stream, ">B")
    if tag == INTEGER:
        return _number(stream, ">i")
    if tag == SMALL_BIG:
        length = _number(stream, ">B")
        digits = bytearray(_bytes(stream, 1 + length))[1:]  # after the sign
        return sum(digit << (8 * position) for position, digit in enumerate(digits))
    if tag in ATOM_LENGTHS:
        return _bytes(stream, _number(stream, ATOM_LENGTHS[tag]))
    if tag == BINARY:
        return _bytes(stream, _number(stream, ">I"))
    if tag == SMALL_TUPLE:
        return [_term(stream) for _position in range(_number(stream, ">B"))]
    if tag == EMPTY_LIST:
        return []
    raise ValueError("the tag {0} is unknown".format(tag))

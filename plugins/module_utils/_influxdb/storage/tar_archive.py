# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the files of a tar archive. Unlike tarfile, this detects truncation between two members."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401

BLOCK_SIZE = 512

# The fields of a header
NAME = slice(0, 100)
SIZE = slice(124, 136)
CHECKSUM = slice(148, 156)
TYPE = slice(156, 157)
FORMAT = slice(257, 263)
NAME_PREFIX = slice(345, 500)

REGULAR_FILE = (b"0", b"\0")
PAX_HEADER = b"x"
"""The type of a member that holds attributes of the next one, such as a long or non-ASCII name."""
PAX_PATH = re.compile(br"^\d+ path=([^\n]*)\n", re.MULTILINE)


def file_names(stream):
    # type: (t.BinaryIO) -> t.Iterator[str]
    """Yield the names of the regular files. Raises ValueError if a header is damaged or the archive is truncated."""
    pax_name = None
    while True:
        header = _read_block(stream)
        if _is_zero(header):
            break
        _verify_checksum(header)
        size = _octal(header[SIZE])
        padded_size = (size + BLOCK_SIZE - 1) // BLOCK_SIZE * BLOCK_SIZE
        if header[TYPE] == PAX_HEADER:
            path = PAX_PATH.search(stream.read(padded_size)[:size])
            pax_name = path.group(1) if path else None
            continue
        if header[TYPE] in REGULAR_FILE:
            yield to_native(pax_name or _name_in(header))
        pax_name = None
        stream.seek(padded_size, 1)  # from the current position
    # An archive ends with two blocks of zeros.
    if not _is_zero(_read_block(stream)):
        raise ValueError("no end-of-archive marker")


def _read_block(stream):
    # type: (t.BinaryIO) -> bytes
    block = stream.read(BLOCK_SIZE)
    if len(block) != BLOCK_SIZE:
        raise ValueError("it is truncated")
    return block


def _is_zero(block):
    # type: (bytes) -> bool
    return not block.strip(b"\0")


def _verify_checksum(header):
    # type: (bytes) -> None
    # The checksum is the sum of the header's bytes, with spaces in its own place.
    summed = header[: CHECKSUM.start] + b" " * 8 + header[CHECKSUM.stop :]
    if sum(bytearray(summed)) != _octal(header[CHECKSUM]):
        raise ValueError("a damaged header")


def _octal(field):
    # type: (bytes) -> int
    return int(field.strip(b"\0 ") or b"0", 8)


def _name_in(header):
    # type: (bytes) -> bytes
    name = header[NAME].rstrip(b"\0")
    if header[FORMAT] != b"ustar\0":
        return name
    prefix = header[NAME_PREFIX].rstrip(b"\0")
    return prefix + b"/" + name if prefix else name

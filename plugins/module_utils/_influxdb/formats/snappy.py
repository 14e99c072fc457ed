# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Snappy block decompression, in Python because a node has only the standard library."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

try:
    from typing import Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

TAGS = [(tag & 3, 4 + (tag >> 2 & 7) if tag & 3 == 1 else (tag >> 2) + 1, (tag >> 5) * 256) for tag in range(256)]
"""For the first byte of an element: its kind, its length, and the high bits of a short distance."""


def varint(data, at):
    # type: (bytearray, int) -> Tuple[int, int]
    """Return the unsigned varint at a position, and the position after it."""
    if data[at] < 128:
        return data[at], at + 1
    value = shift = 0
    while shift < 70:
        byte = data[at]
        at += 1
        value |= (byte & 127) << shift
        if byte < 128:
            return value, at
        shift += 7
    raise ValueError("a number is too long")


def decompress(data):
    # type: (bytearray) -> bytes
    """Return the content of a block. The declared size is checked but never allocated; the format expands at most 22 times."""
    size, at = varint(data, 0)
    out, end = bytearray(), len(data)
    while at < end:
        kind, length, distance = TAGS[data[at]]
        if kind == 1:
            distance += data[at + 1]
            at += 2
        elif kind == 2:
            distance = data[at + 1] + data[at + 2] * 256
            at += 3
        elif kind:
            distance = struct.unpack("<I", bytes(data[at + 1 : at + 5]))[0]
            at += 5
        else:
            start = at + 1
            if length > 60:
                start += length - 60
                length = struct.unpack("<I", bytes(data[at + 1 : start]).ljust(4, b"\0"))[0] + 1
            at = start + length
            out += data[start:at]
            continue
        if length < distance <= len(out):
            out += out[-distance : length - distance]
        elif 0 < distance <= len(out):
            out += (out[-distance:] * (length // distance + 1))[:length]
        else:
            raise ValueError("compressed data refers to a position outside itself")
    if at != end or len(out) != size:
        raise ValueError("compressed data does not have its declared size")
    return bytes(out)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Snappy block decompression, in Python because a node has only the standard library.

A block is its uncompressed size as a varint, and then elements. An element is a literal, or a copy of earlier output.
The low two bits of its first byte, the tag, give its kind:

    0   a literal. Its length is in the tag; above 60, the tag says how many further bytes hold it.
    1   a copy whose distance has its high bits in the tag, and its low bits in the next byte
    2   a copy whose distance is in the next two bytes
    3   a copy whose distance is in the next four bytes
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct


def _parse_tag(tag):
    # type: (int) -> tuple[int, int, int]
    """Return the kind of an element, its length, and for kind 1 the high bits of its distance."""
    kind = tag & 3
    if kind == 1:
        length = 4 + ((tag >> 2) & 7)
    else:
        length = 1 + (tag >> 2)
    return kind, length, (tag >> 5) * 256


TAGS = [_parse_tag(tag) for tag in range(256)]


def varint(data, position):
    # type: (bytearray, int) -> tuple[int, int]
    """Return the unsigned varint at a position, and the position after it.

    Each byte holds seven bits, the lowest first. The last byte is the one below 128.
    """
    if data[position] < 128:
        return data[position], position + 1
    value = 0
    shift = 0
    while shift < 70:  # ten bytes hold any number of 64 bits
        byte = data[position]
        position += 1
        value |= (byte & 127) << shift
        if byte < 128:
            return value, position
        shift += 7
    raise ValueError("a number is too long")


def decompress(data):
    # type: (bytearray) -> bytes
    """Return the content of a block. Raises one of errors.MALFORMED.

    The declared size is checked but never allocated; the format expands at most 22 times.
    """
    declared_size, position = varint(data, 0)
    end = len(data)
    output = bytearray()
    # This loop runs for every few bytes of a WAL, so it has the format's numbers as literals and no helpers.
    while position < end:
        kind, length, distance = TAGS[data[position]]
        if kind == 1:
            distance += data[position + 1]
            position += 2
        elif kind == 2:
            distance = data[position + 1] + data[position + 2] * 256
            position += 3
        elif kind == 3:
            distance = struct.unpack("<I", bytes(data[position + 1 : position + 5]))[0]
            position += 5
        else:
            literal_start = position + 1
            if length > 60:
                literal_start += length - 60
                stored_length = bytes(data[position + 1 : literal_start])
                length = struct.unpack("<I", stored_length.ljust(4, b"\0"))[0] + 1
            position = literal_start + length
            output += data[literal_start:position]
            continue

        if length < distance <= len(output):
            output += output[-distance : length - distance]
        elif 0 < distance <= len(output):
            # The copy reaches into its own output, so it repeats the last bytes.
            repetitions = length // distance + 1
            output += (output[-distance:] * repetitions)[:length]
        else:
            raise ValueError("compressed data refers to a position outside itself")
    if position != end or len(output) != declared_size:
        raise ValueError("compressed data does not have its declared size")
    return bytes(output)

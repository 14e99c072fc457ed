# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decodes TSM blocks: a type byte, the length of the timestamps, the timestamps and the values (tsdb/engine/tsm1 of InfluxDB)."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

from .snappy import decompress, varint

try:
    from typing import Any, List, Sequence, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

FLOAT, INTEGER, BOOLEAN, STRING, UNSIGNED = range(5)
RAW, PACKED, RUN_LENGTH = range(3)
MASK, SIGN = (1 << 64) - 1, 1 << 63

MAX_POINTS = 1 << 20
"""The server writes 1,000 points per block. The limit keeps a damaged run length from exhausting memory."""

SIMPLE8B_COUNTS = (240, 120, 60, 30, 20, 15, 12, 10, 8, 7, 6, 5, 4, 3, 2, 1)
"""Numbers in a 64-bit word, by its top four bits. The first two mean a run of ones."""
COUNT_BY_FIRST_BYTE = bytes(bytearray(SIMPLE8B_COUNTS[byte >> 4] for byte in range(256)))


def count(block):
    # type: (bytearray) -> int
    """Return the number of points without decoding them."""
    length, at = varint(block, 1)
    encoding = block[at] >> 4
    if encoding == RUN_LENGTH:
        at += 9
        while block[at] > 127:  # the interval
            at += 1
        return varint(block, at + 1)[0]
    if encoding == PACKED:
        return 1 + sum(block[at + 9 : at + length : 8].translate(COUNT_BY_FIRST_BYTE))
    return length // 8


def count_all(blocks):
    # type: (Sequence[bytes]) -> int
    """Return the number of points in some blocks. Many have the same timestamps, and so the same count."""
    total, number, end, times = 0, 0, 0, b"none"
    for block in blocks:
        if block[1:end] != times:
            content = bytearray(block)
            number, end = count(content), sum(varint(content, 1))
            times = block[1:end]
        total += number
    return total


def decode(block):
    # type: (bytearray) -> Tuple[List[int], List[Any]]
    """Return the timestamps and values. Strings are bytes."""
    total = count(block)
    if not 0 < total <= MAX_POINTS:
        raise ValueError("a block claims to hold {0} points".format(total))
    length, at = varint(block, 1)
    times = _timestamps(block[at : at + length], total)
    values = DECODERS[block[0]](block[at + length :], total)
    if not len(times) == len(values) == total:
        raise ValueError("a block has {0} timestamps and {1} values".format(len(times), len(values)))
    return times, values


def first_value(block):
    # type: (bytearray) -> Any
    """Return the first value. Every numeric encoding stores it uncompressed."""
    length, at = varint(block, 1)
    at += length
    if block[0] == FLOAT:
        return struct.unpack(">d", bytes(block[at + 1 : at + 9]))[0]
    if block[0] == INTEGER:
        zigzag = struct.unpack(">Q", bytes(block[at + 1 : at + 9]))[0]
        return zigzag >> 1 ^ -(zigzag & 1)
    return DECODERS[block[0]](block[at:], 1)[0]


def _words(data, most):
    # type: (bytearray, int) -> Tuple[int, ...]
    number = min(len(data) // 8, most)
    return struct.unpack(">{0}Q".format(number), bytes(data[: 8 * number]))


def _deltas(data, wanted):
    # type: (bytearray, int) -> List[int]
    """Return the first number and the differences that follow. Timestamps and integers share these three encodings."""
    encoding, words = data[0] >> 4, _words(data[1:], wanted)
    if encoding == RAW:
        return list(words)
    if encoding == RUN_LENGTH:
        return [words[0]] + [varint(data, 9)[0]] * (wanted - 1)
    if encoding != PACKED:
        raise ValueError("a block has the unknown encoding {0}".format(encoding))
    found = [words[0]]
    for word in words[1:]:
        number = SIMPLE8B_COUNTS[word >> 60]
        bits = 60 // number
        mask = (1 << bits) - 1
        found += [word >> shift & mask for shift in range(0, number * bits, bits)] if bits else [1] * number
        if len(found) >= wanted:
            break
    return found[:wanted]


def _running_sums(deltas):
    # type: (List[int]) -> List[int]
    """Add up as int64 does, with overflow."""
    total, sums = SIGN, []
    for delta in deltas:
        total = total + delta & MASK
        sums.append(total - SIGN)
    return sums


def _timestamps(data, wanted):
    # type: (bytearray, int) -> List[int]
    deltas, scale = _deltas(data, wanted), 10 ** (data[0] & 15)
    return _running_sums(deltas[:1] + [delta * scale for delta in deltas[1:]])


def _integers(data, wanted):
    # type: (bytearray, int) -> List[Any]
    return _running_sums([zigzag >> 1 ^ -(zigzag & 1) for zigzag in _deltas(data, wanted)])


def _unsigned(data, wanted):
    # type: (bytearray, int) -> List[Any]
    return [value & MASK for value in _integers(data, wanted)]


def _floats(data, wanted):
    # type: (bytearray, int) -> List[Any]
    """Gorilla encoding: each value is the one before, XOR a window of bits. A value takes at most 77 bits."""
    words = _words(data[1:] + bytearray(23), 2 * wanted + 2)
    value, index = words[0], 1
    found = [value]
    pending = available = trailing = 0
    width = 64
    for _point in range(wanted - 1):
        while available < 77:
            pending = (pending & (1 << available) - 1) << 64 | words[index]
            index += 1
            available += 64
        available -= 1
        if pending >> available & 1:
            available -= 1
            if pending >> available & 1:
                available -= 11
                header = pending >> available
                width = header & 63 or 64
                trailing = 64 - (header >> 6 & 31) - width
            available -= width
            value ^= (pending >> available & (1 << width) - 1) << trailing
        found.append(value)
    if 64 * index - available > 8 * (len(data) - 1):
        raise ValueError("a block of floats is truncated")
    return list(struct.unpack(">{0}d".format(len(found)), struct.pack(">{0}Q".format(len(found)), *found)))


def _booleans(data, wanted):
    # type: (bytearray, int) -> List[Any]
    stored, at = varint(data, 1)
    return [bool(data[at + (index >> 3)] & 128 >> (index & 7)) for index in range(min(stored, wanted))]


def _strings(data, wanted):
    # type: (bytearray, int) -> List[Any]
    text, at, found = bytearray(decompress(data[1:])), 0, []
    for _point in range(wanted):
        length, at = varint(text, at)
        found.append(bytes(text[at : at + length]))
        at += length
    if at > len(text):
        raise ValueError("a block of strings is truncated")
    return found


DECODERS = {FLOAT: _floats, INTEGER: _integers, BOOLEAN: _booleans, STRING: _strings, UNSIGNED: _unsigned}

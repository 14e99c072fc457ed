# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decodes TSM blocks (tsdb/engine/tsm1 of InfluxDB).

A block is a type byte, the length of the timestamps as a varint, the timestamps and the values. Timestamps and
integers are stored as a first number and deltas. They begin with a byte whose high four bits give the encoding, and
the first number in eight bytes. What follows depends on the encoding:

    RAW          each delta in eight bytes
    PACKED       words of eight bytes, each with several deltas (simple8b)
    RUN_LENGTH   two varints: the only delta, and a count

A malformed block raises one of errors.MALFORMED. The loops run for each value, so the bit operations are inline.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

from ... import _annotations as t  # noqa: F401
from .snappy import decompress, varint

FLOAT, INTEGER, BOOLEAN, STRING, UNSIGNED = range(5)
RAW, PACKED, RUN_LENGTH = range(3)
UINT64_MASK = (1 << 64) - 1
SIGN_BIT = 1 << 63
DELTAS_OFFSET = 9
"""The deltas follow the byte with the encoding and the first number."""

MAX_POINTS = 1 << 20
"""The server writes 1,000 points per block. The limit keeps a damaged run length from exhausting memory."""

SIMPLE8B_COUNTS = (240, 120, 60, 30, 20, 15, 12, 10, 8, 7, 6, 5, 4, 3, 2, 1)
"""How many numbers share the low 60 bits of a word, by its top four bits. The first two mean a run of ones."""
COUNT_BY_FIRST_BYTE = bytes(bytearray(SIMPLE8B_COUNTS[byte >> 4] for byte in range(256)))
"""A table for translate(), which turns the first byte of each word into its count."""


def count(block):
    # type: (bytearray) -> int
    """Return the number of points without decoding them."""
    times_length, times_start = varint(block, 1)
    encoding = block[times_start] >> 4
    if encoding == RUN_LENGTH:
        position = times_start + DELTAS_OFFSET
        while block[position] > 127:  # find the last byte of the delta
            position += 1
        return varint(block, position + 1)[0]
    if encoding == PACKED:
        first_byte_of_each_word = block[times_start + DELTAS_OFFSET : times_start + times_length : 8]
        return 1 + sum(first_byte_of_each_word.translate(COUNT_BY_FIRST_BYTE))
    return times_length // 8


def count_all(blocks):
    # type: (t.Sequence[bytes]) -> int
    """Return the number of points in some blocks."""
    total = 0
    # Many blocks have the timestamps of the one before, and so its count. These describe the last one that was counted.
    points = 0
    times_end = 0
    times = None  # type: t.Optional[bytes]
    for block in blocks:
        if block[1:times_end] != times:
            content = bytearray(block)
            points = count(content)
            times_length, times_start = varint(content, 1)
            times_end = times_start + times_length
            times = block[1:times_end]
        total += points
    return total


def packed_times(block):
    # type: (bytearray) -> bytes
    """Return the timestamps without decoding them. Every type of block encodes them in the same way."""
    times_length, times_start = varint(block, 1)
    return bytes(block[times_start : times_start + times_length])


def decode(block):
    # type: (bytearray) -> tuple[list[int], list[t.Any]]
    """Return the timestamps and values. Strings are bytes."""
    total = count(block)
    if not 0 < total <= MAX_POINTS:
        raise ValueError("a block claims to hold {0} points".format(total))
    times_length, times_start = varint(block, 1)
    values_start = times_start + times_length
    times = _timestamps(block[times_start:values_start], total)
    decode_values = DECODERS[block[0]]
    values = decode_values(block[values_start:], total)
    if len(times) != total or len(values) != total:
        raise ValueError("a block has {0} timestamps and {1} values".format(len(times), len(values)))
    return times, values


def first_value(block):
    # type: (bytearray) -> t.Any
    """Return the first value without decoding the others."""
    times_length, times_start = varint(block, 1)
    values_start = times_start + times_length
    value_type = block[0]
    # Every numeric encoding stores the first value uncompressed, in the eight bytes after its own first byte.
    if value_type == FLOAT:
        return struct.unpack(">d", bytes(block[values_start + 1 : values_start + 9]))[0]
    if value_type == INTEGER:
        zigzag = struct.unpack(">Q", bytes(block[values_start + 1 : values_start + 9]))[0]
        return (zigzag >> 1) ^ -(zigzag & 1)
    decode_values = DECODERS[value_type]
    return decode_values(block[values_start:], 1)[0]


def _words(data, limit):
    # type: (bytearray, int) -> tuple[int, ...]
    """Return the unsigned numbers of eight bytes with which the data begins, up to a limit."""
    word_count = min(len(data) // 8, limit)
    return struct.unpack(">{0}Q".format(word_count), bytes(data[: 8 * word_count]))


def _deltas(data, wanted):
    # type: (bytearray, int) -> list[int]
    """Return the first number and the deltas that follow it, at most wanted numbers in all."""
    encoding = data[0] >> 4
    words = _words(data[1:], wanted)
    if encoding == RAW:
        return list(words)
    if encoding == RUN_LENGTH:
        delta, _position = varint(data, DELTAS_OFFSET)
        return [words[0]] + [delta] * (wanted - 1)
    if encoding != PACKED:
        raise ValueError("a block has the unknown encoding {0}".format(encoding))

    numbers = [words[0]]
    for word in words[1:]:
        packed_count = SIMPLE8B_COUNTS[word >> 60]
        bits = 60 // packed_count
        if bits:
            mask = (1 << bits) - 1
            numbers += [(word >> shift) & mask for shift in range(0, packed_count * bits, bits)]
        else:
            numbers += [1] * packed_count
        if len(numbers) >= wanted:
            break
    return numbers[:wanted]


def _running_sums(deltas):
    # type: (list[int]) -> list[int]
    """Return the sum after each delta. It overflows as an int64 does."""
    sums = []
    # Shifted up by SIGN_BIT, every int64 is unsigned, so that a mask is all that the overflow needs.
    shifted_sum = SIGN_BIT
    for delta in deltas:
        shifted_sum = (shifted_sum + delta) & UINT64_MASK
        sums.append(shifted_sum - SIGN_BIT)
    return sums


def _timestamps(data, wanted):
    # type: (bytearray, int) -> list[int]
    """Decode timestamps. The low four bits of the first byte give the power of ten by which the deltas were divided."""
    numbers = _deltas(data, wanted)
    scale = 10 ** (data[0] & 15)
    scaled_deltas = [delta * scale for delta in numbers[1:]]
    return _running_sums(numbers[:1] + scaled_deltas)


def _integers(data, wanted):
    # type: (bytearray, int) -> list[t.Any]
    """Decode integers. Each number is in zigzag encoding, which has the sign in its lowest bit."""
    signed_deltas = [(zigzag >> 1) ^ -(zigzag & 1) for zigzag in _deltas(data, wanted)]
    return _running_sums(signed_deltas)


def _unsigned(data, wanted):
    # type: (bytearray, int) -> list[t.Any]
    return [value & UINT64_MASK for value in _integers(data, wanted)]


def _floats(data, wanted):
    # type: (bytearray, int) -> list[t.Any]
    """Decode floats in the Gorilla encoding. The first has 64 bits. Each further one begins with one of these:

    0    It equals the value before.
    10   It is the value before, XOR the bits that follow. They fill the same window as last time.
    11   The same with a new window, which comes first: five bits for its leading zeros, and six for its width.
    """
    # The padding lets the loop read ahead without testing for the end.
    words = _words(data[1:] + bytearray(23), 2 * wanted + 2)
    value = words[0]
    bit_patterns = [value]
    next_word = 1
    bits = 0  # the words that were loaded last
    unread = 0  # how many of their lowest bits are yet to be read
    width = 64
    trailing_zeros = 0
    for _point in range(wanted - 1):
        while unread < 77:  # the most that a value takes
            bits = ((bits & ((1 << unread) - 1)) << 64) | words[next_word]
            next_word += 1
            unread += 64
        unread -= 1
        if (bits >> unread) & 1:  # the value differs
            unread -= 1
            if (bits >> unread) & 1:  # the window is new
                unread -= 11
                window = bits >> unread
                width = (window & 63) or 64
                leading_zeros = (window >> 6) & 31
                trailing_zeros = 64 - leading_zeros - width
            unread -= width
            value ^= ((bits >> unread) & ((1 << width) - 1)) << trailing_zeros
        bit_patterns.append(value)

    bits_read = 64 * next_word - unread
    if bits_read > 8 * (len(data) - 1):
        raise ValueError("a block of floats is truncated")
    packed = struct.pack(">{0}Q".format(len(bit_patterns)), *bit_patterns)
    return list(struct.unpack(">{0}d".format(len(bit_patterns)), packed))


def _booleans(data, wanted):
    # type: (bytearray, int) -> list[t.Any]
    """Decode booleans: after the first byte their number, and then a bit for each, the highest of a byte first."""
    stored_count, start = varint(data, 1)
    return [bool(data[start + (bit >> 3)] & (128 >> (bit & 7))) for bit in range(min(stored_count, wanted))]


def _strings(data, wanted):
    # type: (bytearray, int) -> list[t.Any]
    """Decode strings: after the first byte a Snappy block, which has the length and the bytes of each."""
    content = bytearray(decompress(data[1:]))
    strings = []
    position = 0
    for _point in range(wanted):
        length, start = varint(content, position)
        position = start + length
        strings.append(bytes(content[start:position]))
    if position > len(content):
        raise ValueError("a block of strings is truncated")
    return strings


DECODERS = {FLOAT: _floats, INTEGER: _integers, BOOLEAN: _booleans, STRING: _strings, UNSIGNED: _unsigned}

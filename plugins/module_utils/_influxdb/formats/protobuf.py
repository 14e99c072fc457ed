# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The wire format of protobuf, in which InfluxDB stores its metastore and its field indexes.

Nothing here knows a schema. A field has a number and a value, which is an integer or bytes. A nested message is bytes.
Reading a damaged message raises ValueError.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401

# The wire types.
VARINT, BYTES = 0, 2
FIXED = {1: 8, 5: 4}
"""The sizes of the wire types with a fixed width."""
MAX_VARINT_BYTES = 10


def fields(message):
    # type: (bytes) -> t.Iterator[tuple[int, int, t.Any]]
    """Yield the number, wire type and value of each field of a protobuf message. A value is an integer or bytes."""
    octets = bytearray(message)
    end = len(message)
    position = 0
    # Most varints are a single byte below 128. This loop runs for every field, so it reads those without a call.
    while position < end:
        key = octets[position]
        if key < 128:
            position += 1
        else:
            key, position = varint(message, position)
        number = key >> 3
        wire_type = key & 7

        if wire_type == VARINT or wire_type == BYTES:  # pylint: disable=consider-using-in
            if position < end and octets[position] < 128:
                value = octets[position]  # type: t.Any
                position += 1
            else:
                value, position = varint(message, position)
            if wire_type == BYTES:  # the varint was their length
                start = position
                position += value
                value = message[start:position]
        elif wire_type in FIXED:
            start = position
            position += FIXED[wire_type]
            value = message[start:position]
        else:
            raise ValueError("it is damaged (unknown wire type {0})".format(wire_type))

        if position > end:
            raise ValueError("it is truncated")
        if number == 0:
            raise ValueError("it is damaged (field number 0)")
        yield number, wire_type, value


def values_of(message, wanted_number):
    # type: (bytes, int) -> list[t.Any]
    """Return all values of one field."""
    return [value for number, _wire_type, value in fields(message) if number == wanted_number]


def last_values(message):
    # type: (bytes) -> dict[int, t.Any]
    """Return the last value of each field, by number."""
    return {number: value for number, _wire_type, value in fields(message)}


def without_fields(message, numbers):
    # type: (bytes, t.Container[int]) -> bytes
    """Return a message without the fields that have these numbers."""
    return b"".join(encode(number, value) for number, _wire_type, value in fields(message) if number not in numbers)


def varint(message, position):
    # type: (bytes, int) -> tuple[int, int]
    """Return the number at a position, and the position after it. Raises ValueError."""
    value = 0
    shift = 0
    for byte in bytearray(message[position : position + MAX_VARINT_BYTES]):
        value |= (byte & 127) << shift
        position += 1
        if byte < 128 and value < (1 << 64):
            return value, position
        shift += 7
    raise ValueError("it is truncated")


def encode(number, value):
    # type: (int, t.Any) -> bytes
    """Encode a protobuf field that holds bytes or an integer."""
    if isinstance(value, bytes):
        return encode_bytes(number, value)
    return _encode_varint((number << 3) | VARINT) + _encode_varint(value)


def encode_bytes(number, value):
    # type: (int, bytes) -> bytes
    """Encode a field that must hold bytes. Raises TypeError for an integer, which a damaged file can have there."""
    return _encode_varint((number << 3) | BYTES) + _encode_varint(len(value)) + value


def _encode_varint(number):
    # type: (int) -> bytes
    """Return seven bits a byte, the lowest first. The eighth bit says that more follow."""
    octets = bytearray()
    while number >= 128:
        octets.append((number & 127) | 128)
        number >>= 7
    octets.append(number)
    return bytes(octets)

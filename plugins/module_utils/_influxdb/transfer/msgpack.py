# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Streaming decoder for InfluxDB's MessagePack responses, which unlike JSON keep number types and invalid UTF-8.

It knows nil, booleans, numbers, strings, arrays and maps. The binary and extension types count as malformed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

from ... import _annotations as t  # noqa: F401

READ_SIZE = 1 << 16
LONGEST_NUMBER = 9
LONGEST_SHORT_STRING = 32
"""Both in bytes, with the type byte."""

# Each item begins with a type byte. Below MAP, that is a number itself. The next three ranges begin at these
# values, and are short maps, arrays and strings: the distance from the start of the range is their length.
MAP = 0x80
ARRAY = 0x90
STRING = 0xA0
NIL = 0xC0
NEVER_USED = 0xC1
NEGATIVE = 0xE0
"""From here on, the type byte is a number from -32 to -1."""

CONSTANTS = {NIL: None, 0xC2: False, 0xC3: True}
UINT8 = struct.Struct(">B")
UINT16 = struct.Struct(">H")
UINT32 = struct.Struct(">I")
NUMBERS = {
    0xCA: struct.Struct(">f"),
    0xCB: struct.Struct(">d"),
    0xCC: UINT8,
    0xCD: UINT16,
    0xCE: UINT32,
    0xCF: struct.Struct(">Q"),
    0xD0: struct.Struct(">b"),
    0xD1: struct.Struct(">h"),
    0xD2: struct.Struct(">i"),
    0xD3: struct.Struct(">q"),
}
SIZED = {
    0xD9: (STRING, UINT8),
    0xDA: (STRING, UINT16),
    0xDB: (STRING, UINT32),
    0xDC: (ARRAY, UINT16),
    0xDD: (ARRAY, UINT32),
    0xDE: (MAP, UINT16),
    0xDF: (MAP, UINT32),
}
"""The types whose length follows the type byte, with the layout of that length."""


class Decoder(object):
    """Iterates over the documents of a stream. Strings are bytes. Raises ValueError for bad or truncated input."""

    def __init__(self, read):
        # type: (t.Callable[[int], bytes]) -> None
        self._read = read
        self._data = b""
        self._codes = bytearray()  # the same bytes, which index as numbers on Python 2.7 too
        self._offset = 0

    def __iter__(self):
        # type: () -> t.Iterator[t.Any]
        try:
            while self._fill(1):
                yield self._items(1)[0]
        except (LookupError, TypeError, struct.error):
            raise ValueError("the response is truncated or not MessagePack")

    def _fill(self, size):
        # type: (int) -> bool
        """Buffer this many unread bytes. Return False if the stream ends first."""
        while len(self._data) - self._offset < size:
            more = self._read(max(size, READ_SIZE))
            if not more:
                return False
            self._data = self._data[self._offset :] + more
            self._codes = bytearray(self._data)
            self._offset = 0
        return True

    def _items(self, count):
        # type: (int) -> list[t.Any]
        """Decode consecutive items. This loop runs for every value, so the common types are inline."""
        items = []  # type: list[t.Any]
        data = self._data
        codes = self._codes
        offset = self._offset
        # Before safe_end, any inline item is complete in the buffer. From there on, _item() takes over and refills it.
        safe_end = len(data) - LONGEST_SHORT_STRING
        for _item in range(count):
            code = codes[offset] if offset < safe_end else NEVER_USED
            if code in NUMBERS:
                layout = NUMBERS[code]
                items += layout.unpack_from(data, offset + 1)
                offset += layout.size + 1
            elif code < MAP:
                items.append(code)
                offset += 1
            elif code in CONSTANTS:
                items.append(CONSTANTS[code])
                offset += 1
            elif STRING <= code < NIL:
                start = offset + 1
                offset = start + code - STRING
                items.append(data[start:offset])
            else:
                if ARRAY <= code < STRING:
                    self._offset = offset + 1
                    items.append(self._items(code - ARRAY))
                else:
                    self._offset = offset
                    items.append(self._item())
                # Both calls advance the offset, and may replace the buffer.
                data = self._data
                codes = self._codes
                offset = self._offset
                safe_end = len(data) - LONGEST_SHORT_STRING
        self._offset = offset
        return items

    def _item(self):
        # type: () -> t.Any
        """Decode one item of any type."""
        self._fill(LONGEST_NUMBER)
        code = self._codes[self._offset]
        self._offset += 1
        if code < MAP:
            return code
        if code < ARRAY:
            return self._sized(MAP, code - MAP)
        if code < STRING:
            return self._sized(ARRAY, code - ARRAY)
        if code < NIL:
            return self._sized(STRING, code - STRING)
        if code >= NEGATIVE:
            return code - 256
        if code in SIZED:
            kind, length_layout = SIZED[code]
            return self._sized(kind, self._number(length_layout))
        if code in NUMBERS:
            return self._number(NUMBERS[code])
        return CONSTANTS[code]

    def _number(self, layout):
        # type: (struct.Struct) -> t.Any
        (number,) = layout.unpack_from(self._data, self._offset)
        self._offset += layout.size
        return number

    def _sized(self, kind, length):
        # type: (int, int) -> t.Any
        """Decode the content of an array, a map or a string."""
        if kind == ARRAY:
            return self._items(length)
        if kind == MAP:
            keys_and_values = self._items(2 * length)
            return dict(zip(keys_and_values[::2], keys_and_values[1::2]))
        if not self._fill(length):
            raise ValueError("the response is truncated")
        start = self._offset
        self._offset += length
        return self._data[start : self._offset]

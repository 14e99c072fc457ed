# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Streaming decoder for InfluxDB's MessagePack responses, which unlike JSON preserve number types and invalid UTF-8."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

try:
    from typing import Any, Callable, Iterator, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

READ_SIZE = 1 << 16
LONGEST_NUMBER = 9
NUMBERS = {code: struct.Struct(">" + layout) for code, layout in enumerate("fdBHIQbhiq", 0xCA)}
CONSTANTS = {0xC0: None, 0xC2: False, 0xC3: True}
STRING, ARRAY, MAP = 0xA0, 0x90, 0x80
SIZED = {
    0xD9: (STRING, NUMBERS[0xCC]),
    0xDA: (STRING, NUMBERS[0xCD]),
    0xDB: (STRING, NUMBERS[0xCE]),
    0xDC: (ARRAY, NUMBERS[0xCD]),
    0xDD: (ARRAY, NUMBERS[0xCE]),
    0xDE: (MAP, NUMBERS[0xCD]),
    0xDF: (MAP, NUMBERS[0xCE]),
}
"""The types whose length follows the type byte."""


class Decoder(object):
    """Iterates over the documents of a stream. Strings are bytes. Raises ValueError for malformed or truncated input."""

    def __init__(self, read):
        # type: (Callable[[int], bytes]) -> None
        self._read = read
        self._data = b""
        self._codes = bytearray()
        self._at = 0

    def __iter__(self):
        # type: () -> Iterator[Any]
        try:
            while self._fill(1):
                yield self._items(1)[0]
        except (LookupError, TypeError, struct.error):
            raise ValueError("the response is truncated or not MessagePack")

    def _fill(self, size):
        # type: (int) -> bool
        """Buffer this many unread bytes. Return False if the stream ends first."""
        while len(self._data) - self._at < size:
            more = self._read(max(size, READ_SIZE))
            if not more:
                return False
            self._data, self._at = self._data[self._at :] + more, 0
            self._codes = bytearray(self._data)
        return True

    def _items(self, count):
        # type: (int) -> List[Any]
        """Decode consecutive items. This loop runs for every value, so the common types are inline."""
        items = []  # type: List[Any]
        data, codes, at = self._data, self._codes, self._at
        safe = len(data) - 32
        for _item in range(count):
            code = codes[at] if at < safe else 0xC1
            if code in NUMBERS:
                layout = NUMBERS[code]
                items += layout.unpack_from(data, at + 1)
                at += layout.size + 1
            elif code < MAP:
                items.append(code)
                at += 1
            elif code in CONSTANTS:
                items.append(CONSTANTS[code])
                at += 1
            elif STRING <= code < 0xC0:
                start, at = at + 1, at + 1 + code - STRING
                items.append(data[start:at])
            else:
                is_short_array = ARRAY <= code < STRING
                self._at = at + is_short_array
                items.append(self._items(code - ARRAY) if is_short_array else self._item())
                data, codes, at = self._data, self._codes, self._at
                safe = len(data) - 32
        self._at = at
        return items

    def _item(self):
        # type: () -> Any
        self._fill(LONGEST_NUMBER)
        code = self._codes[self._at]
        self._at += 1
        if code < MAP or code >= 0xE0:
            return code if code < MAP else code - 256
        if code < 0xC0:
            kind = min(code & 0xF0, STRING)
            return self._sized(kind, code - kind)
        if code in SIZED:
            return self._sized(SIZED[code][0], self._number(SIZED[code][1]))
        return self._number(NUMBERS[code]) if code in NUMBERS else CONSTANTS[code]

    def _number(self, layout):
        # type: (struct.Struct) -> Any
        self._at += layout.size
        return layout.unpack_from(self._data, self._at - layout.size)[0]

    def _sized(self, kind, length):
        # type: (int, int) -> Any
        if kind == ARRAY:
            return self._items(length)
        if kind == MAP:
            items = self._items(2 * length)
            return dict(zip(items[::2], items[1::2]))
        if not self._fill(length):
            raise ValueError("the response is truncated")
        self._at += length
        return self._data[self._at - length : self._at]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses the index of a TSM file series by series.

For each key, the index has a KEY_LENGTH, the key, a RECORD, and an ENTRY for each block. The keys ascend, so those of
one series follow each other. Two more terms for the pieces of a key:

    prefix   its series and the SEPARATOR
    tail     its field and the RECORD that follows

A loop over the keys would be too slow. But most series have the fields and block counts of an earlier one, and so the
same Layout. One call of struct then recognizes a whole series, and another splits it. Only a series with a new layout
is read key by key.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

from ... import _annotations as t  # noqa: F401
from .encoding import UNSIGNED
from .keys import SEPARATOR

KEY_LENGTH = struct.Struct(">H")
RECORD = struct.Struct(">BH")
"""The type and the number of blocks."""
ENTRY = struct.Struct(">qqQI")
"""One block: first and last timestamp, offset, size."""

# Sizes as plain numbers, for the loops over series and keys.
KEY_LENGTH_BYTES = KEY_LENGTH.size
RECORD_BYTES = RECORD.size
SEPARATOR_BYTES = len(SEPARATOR)

REMEMBERED_KEYS = 50000
"""A parser forgets its layouts when they have more keys than this."""
LAYOUT_OVERHEAD = 4
"""Each layout counts as so many further keys."""


def times(entries):
    # type: (bytes) -> tuple[int, ...]
    """Return the first and the last timestamp of each ENTRY, alternately."""
    entry_count = len(entries) // ENTRY.size
    return struct.Struct(">" + "qq12x" * entry_count).unpack(entries)


class Layout(object):
    """The form of some consecutive keys of one series. Raises ValueError if it is not a valid one.

    fields: the field of each key. names: the same, each followed by the byte for its type.
    block_counts: the number of blocks of each key.
    count: the number of keys. size: the bytes that they take in the index.

    The other attributes are structs, which unpack these from the position of a series:

        pairs      for each key: the key, and its RECORD with its entries
        first      the first key, and its entries
        entries    for each key: its entries
        prefixes   for each key: its prefix
        tails      for each key: its length, and its tail. For a series with this layout, that equals expected_tails.
    """

    def __init__(self, prefix_length, tails):
        # type: (int, list[bytes]) -> None
        # pylint: disable-next=invalid-unary-operand-type  # it does not know that Struct.size is a number
        self.fields = [tail[:-RECORD_BYTES] for tail in tails]
        if self.fields != sorted(self.fields):
            raise ValueError("a record is malformed")
        self.names = tuple(tail[: len(field) + 1] for tail, field in zip(tails, self.fields))

        # In the formats, "x" skips a byte and "s" returns it. "2x" skips the KEY_LENGTH.
        pair_formats = []  # type: list[str]
        entry_formats = []
        prefix_formats = []
        tail_formats = []
        expected_tails = []  # type: list[t.Any]
        self.block_counts = []  # type: list[int]
        for tail, field in zip(tails, self.fields):
            value_type, block_count = RECORD.unpack_from(tail, len(field))
            if value_type > UNSIGNED or block_count == 0:
                raise ValueError("a record is malformed")
            self.block_counts.append(block_count)
            key_length = prefix_length + len(field)
            entry_bytes = ENTRY.size * block_count
            if not pair_formats:
                self.first = _struct_of(["2x{0}s{1}x{2}s".format(key_length, RECORD_BYTES, entry_bytes)])
            pair_formats.append("2x{0}s{1}s".format(key_length, RECORD_BYTES + entry_bytes))
            entry_formats.append("{0}x{1}s".format(KEY_LENGTH_BYTES + key_length + RECORD_BYTES, entry_bytes))
            prefix_formats.append("2x{0}s{1}x".format(prefix_length, len(tail) + entry_bytes))
            tail_formats.append("H{0}x{1}s{2}x".format(prefix_length, len(tail), entry_bytes))
            expected_tails += [key_length, tail]

        self.pairs = _struct_of(pair_formats)
        self.entries = _struct_of(entry_formats)
        self.prefixes = _struct_of(prefix_formats)
        self.tails = _struct_of(tail_formats)
        self.expected_tails = tuple(expected_tails)
        self.count = len(tails)
        self.size = self.pairs.size


def _struct_of(formats):
    # type: (list[str]) -> struct.Struct
    return struct.Struct(">" + "".join(formats))


class Parser(object):
    """Takes the pieces of one index in order."""

    def __init__(self):
        # type: () -> None
        # Both are keyed by the length of the prefix, and by the first tail or by all tails.
        self._latest_by_first_tail = {}  # type: dict[tuple[int, bytes], Layout]
        self._layout_by_tails = {}  # type: dict[tuple[int, tuple[bytes, ...]], Layout]
        self._remembered_keys = 0
        self._last_key = (b"", b"")  # its prefix and field

    def parse(self, data):
        # type: (bytes) -> tuple[list[tuple[int, bytes, Layout]], int]
        """Return position, prefix and layout of each series in a piece, and the bytes that they take.

        The next piece must begin after those bytes. A series can be split, so that it is returned several times in a
        row, also as the last of one piece and the first of the next. Raises ValueError.
        """
        series = []  # type: list[tuple[int, bytes, Layout]]
        size = len(data)
        position = 0
        last_prefix, last_field = self._last_key
        while position + KEY_LENGTH_BYTES <= size:
            key_start = position + KEY_LENGTH_BYTES
            key_end = key_start + KEY_LENGTH.unpack_from(data, position)[0]
            tail_end = key_end + RECORD_BYTES
            if tail_end > size:
                break
            tail_start = data.index(SEPARATOR, key_start, key_end) + SEPARATOR_BYTES
            prefix = data[key_start:tail_start]

            # Guess the layout from the first key. The guess holds if every key has the expected tail and this prefix.
            beginning = (tail_start - key_start, data[tail_start:tail_end])
            layout = self._latest_by_first_tail.get(beginning)
            if (
                layout is None
                or position + layout.size > size
                or layout.tails.unpack_from(data, position) != layout.expected_tails
                or layout.prefixes.unpack_from(data, position).count(prefix) != layout.count
            ):
                layout = self._learn_layout(data, position, prefix)
                if layout is None:
                    break
                self._latest_by_first_tail[beginning] = layout

            if prefix <= last_prefix and (prefix, layout.fields[0]) < (last_prefix, last_field):
                raise ValueError("keys are out of order")
            series.append((position, prefix, layout))
            position += layout.size
            last_prefix = prefix
            last_field = layout.fields[-1]
        self._last_key = (last_prefix, last_field)
        return series, position

    def _learn_layout(self, data, position, prefix):
        # type: (bytes, int, bytes) -> t.Optional[Layout]
        """Read a series key by key, and return its layout. Return None to leave the series for the next piece."""
        tails, is_cut_off = _read_tails(data, position, prefix)
        # A series that begins its piece and still does not end in it is split instead.
        if not tails or (is_cut_off and position > 0):
            return None

        signature = (len(prefix), tuple(tails))
        if signature not in self._layout_by_tails:
            if self._remembered_keys > REMEMBERED_KEYS:
                self._latest_by_first_tail = {}
                self._layout_by_tails = {}
                self._remembered_keys = 0
            self._layout_by_tails[signature] = Layout(len(prefix), tails)
            self._remembered_keys += len(tails) + LAYOUT_OVERHEAD
        return self._layout_by_tails[signature]


def _read_tails(data, position, prefix):
    # type: (bytes, int, bytes) -> tuple[list[bytes], bool]
    """Return the tails of the complete keys of a series, and whether the data ends where the series may continue."""
    tails = []  # type: list[bytes]
    size = len(data)
    while True:
        key_start = position + KEY_LENGTH_BYTES
        tail_start = key_start + len(prefix)
        if tail_start <= size and not data.startswith(prefix, key_start):
            return tails, False
        if key_start > size:
            return tails, True

        key_end = key_start + KEY_LENGTH.unpack_from(data, position)[0]
        tail_end = key_end + RECORD_BYTES
        if tail_end > size:
            return tails, True
        _value_type, block_count = RECORD.unpack_from(data, key_end)
        entries_end = tail_end + ENTRY.size * block_count
        if entries_end > size:
            return tails, True
        if not data.startswith(prefix, key_start, key_end):  # the key is shorter than the prefix
            return tails, False

        tails.append(data[tail_start:tail_end])
        position = entries_end

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses the index of a TSM file series by series. For each key it has a length, the key, a RECORD and an ENTRY for each block.

Most series have the fields and block counts of an earlier one. Such a series is recognized and split without a step for each key.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

from .encoding import UNSIGNED
from .keys import SEPARATOR

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

KEY_LENGTH = struct.Struct(">H")
RECORD = struct.Struct(">BH")
"""The type and the number of blocks."""
ENTRY = struct.Struct(">qqQI")
"""One block: first and last timestamp, offset, size."""
REMEMBERED_KEYS = 50000


def times(entries):
    # type: (bytes) -> Tuple[int, ...]
    """Return the first and the last timestamp of each ENTRY, alternately."""
    return struct.Struct(">" + "qq12x" * (len(entries) // ENTRY.size)).unpack(entries)


class Layout(object):
    """Consecutive keys of one series. A tail is a field with its RECORD.

    pairs unpacks each key and its record with the entries; first does so for the first key; entries unpacks the entries of each key,
    and prefixes the series of each.
    """

    def __init__(self, prefix_length, tails):
        # type: (int, List[bytes]) -> None
        self.fields = [tail[: len(tail) - RECORD.size] for tail in tails]
        kinds, counts = zip(*[RECORD.unpack_from(tail, len(field)) for tail, field in zip(tails, self.fields)])
        if max(kinds) > UNSIGNED or not min(counts) or self.fields != sorted(self.fields):
            raise ValueError("a record is malformed")
        sizes = [(prefix_length + len(field), ENTRY.size * count) for field, count in zip(self.fields, counts)]
        self.pairs = _format("2x{0}s{1}s".format(key, RECORD.size + entries) for key, entries in sizes)
        self.first = _format(["2x{0}s{1}x{2}s".format(sizes[0][0], RECORD.size, sizes[0][1])])
        self.entries = _format("{0}x{1}s".format(2 + key + RECORD.size, entries) for key, entries in sizes)
        self.tails = _format(
            "H{0}x{1}s{2}x".format(prefix_length, len(tail), size[1]) for tail, size in zip(tails, sizes)
        )
        self.prefixes = _format(
            "2x{0}s{1}x".format(prefix_length, len(tail) + size[1]) for tail, size in zip(tails, sizes)
        )
        self.expected = tuple(item for tail, size in zip(tails, sizes) for item in (size[0], tail))
        self.names = tuple(tail[:-2] for tail in tails)
        self.size, self.count = self.pairs.size, len(tails)


def _format(parts):
    # type: (Any) -> struct.Struct
    return struct.Struct(">" + "".join(parts))


class Parser(object):
    """Takes the pieces of one index in order."""

    def __init__(self):
        # type: () -> None
        self._latest = {}  # type: Dict[Tuple[int, bytes], Layout]
        self._layouts = {}  # type: Dict[Tuple[int, Tuple[bytes, ...]], Layout]
        self._remembered = 0
        self._previous = (b"", b"")

    def parse(self, data):
        # type: (bytes) -> Tuple[List[Tuple[int, bytes, Layout]], int]
        """Return position, prefix and layout of each series, and the bytes that they take. A prefix ends with the SEPARATOR.

        The first series may be the rest of an earlier one. Raises ValueError.
        """
        found, at, size, previous = (
            [],
            0,
            len(data),
            self._previous,
        )  # type: List[Tuple[int, bytes, Layout]], int, int, Any
        while at + 2 <= size:
            middle = at + 2 + KEY_LENGTH.unpack_from(data, at)[0]
            if middle + RECORD.size > size:
                break
            cut = data.index(SEPARATOR, at + 2, middle) + 4
            prefix, beginning = data[at + 2 : cut], (cut - at, data[cut : middle + 3])
            layout = self._latest.get(beginning)
            is_known = layout and at + layout.size <= size and layout.tails.unpack_from(data, at) == layout.expected
            if not (layout and is_known and layout.prefixes.unpack_from(data, at).count(prefix) == layout.count):
                layout = self._learn(data, at, prefix, not found)
                if not layout:
                    break
                self._latest[beginning] = layout
            if prefix <= previous[0] and (prefix, layout.fields[0]) < previous:
                raise ValueError("keys are out of order")
            found.append((at, prefix, layout))
            at, previous = at + layout.size, (prefix, layout.fields[-1])
        self._previous = previous
        return found, at

    def _learn(self, data, at, prefix, is_first):
        # type: (bytes, int, bytes, bool) -> Optional[Layout]
        """Read a series key by key. One that may continue in the next piece is left for that, unless it fills this one."""
        tails = []  # type: List[bytes]
        while at + 2 + len(prefix) > len(data) or data.startswith(prefix, at + 2):
            middle = at + 2 + KEY_LENGTH.unpack_from(data, at)[0] if at + 2 <= len(data) else len(data)
            end = (
                middle
                + RECORD.size
                + (ENTRY.size * RECORD.unpack_from(data, middle)[1] if middle + RECORD.size <= len(data) else 0)
            )
            if end > len(data):
                tails = tails if is_first else []
                break
            if not data.startswith(prefix, at + 2, middle):
                break
            tails.append(data[at + 2 + len(prefix) : middle + RECORD.size])
            at = end
        signature = len(prefix), tuple(tails)
        if tails and signature not in self._layouts:
            if self._remembered > REMEMBERED_KEYS:
                self._latest, self._layouts, self._remembered = {}, {}, 0
            self._layouts[signature] = Layout(len(prefix), tails)
            self._remembered += len(tails) + 4
        return self._layouts.get(signature)

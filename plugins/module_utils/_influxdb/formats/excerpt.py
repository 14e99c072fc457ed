# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the few parts of a TSM index that show every kind of series in it, so that later passes need not read the rest.

Two series are of a kind if they have the same shape (keys.shape_of), fields and types. The excerpt has the piece of the
index in which each kind first appears, and further pieces at even distances.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import zlib

from ... import _annotations as t  # noqa: F401
from . import keys

SPREAD = 16
"""So many pieces are taken at even distances."""
MOST_RANGES = 200
"""An index that needs more has no excerpt, because that would be too large to pass around."""
REMEMBERED_KINDS = 10000
"""Forgetting a kind only adds a piece."""


class ExcerptBuilder(object):
    """Takes the pieces of one index in order. state is JSON, from which another builder continues. Its items:

    series: the number of series so far.
    last: a checksum of the last series.
    ranges: pairs of positions in the index, or None if there is no excerpt.
    """

    def __init__(self, index_bytes, state):
        # type: (int, dict[str, t.Any]) -> None
        self._index_bytes = index_bytes
        self._known_kinds = set()  # type: set[t.Any]
        self._state = state
        state.setdefault("series", 0)
        state.setdefault("ranges", [])

    def add(self, start, end, series):
        # type: (int, int, list[t.Any]) -> None
        """Take the piece between two positions. series: as index.Parser returns them."""
        self._count_series([prefix for _offset, prefix, _layout in series])
        if self._state["ranges"] is None:
            return

        kinds = {(keys.shape_of(prefix), layout.names) for _offset, prefix, layout in series}
        has_new_kind = not kinds.issubset(self._known_kinds)
        if has_new_kind or self._section_of(start) != self._section_of(end):
            self._include(start, end)
        if len(self._known_kinds) > REMEMBERED_KINDS:
            self._known_kinds.clear()
        self._known_kinds.update(kinds)

    def _section_of(self, position):
        # type: (int) -> int
        """Return in which of SPREAD equal sections of the index a position is."""
        return position * SPREAD // self._index_bytes

    def _count_series(self, prefixes):
        # type: (list[bytes]) -> None
        # The parser can split a series, also between two pieces.
        self._state["series"] += len(set(prefixes))
        if zlib.crc32(prefixes[0]) == self._state.get("last"):
            self._state["series"] -= 1
        self._state["last"] = zlib.crc32(prefixes[-1])

    def _include(self, start, end):
        # type: (int, int) -> None
        """Add a piece to the ranges, or give up the excerpt if they become too many."""
        ranges = self._state["ranges"]
        if ranges:
            last_start, last_end = ranges[-1]
            if last_end == start:
                ranges[-1] = [last_start, end]
                return
        if len(ranges) < MOST_RANGES:
            ranges.append([start, end])
        else:
            self._state["ranges"] = None

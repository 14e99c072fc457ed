# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Order-independent digests of streamed values, and their comparison.

A cell holds the count and the sum of the hashes of one field in one place (a measurement in a time range). That shows
whether the cell changed, but not whether a late point is the only change. Two things decide that:

- A second reading ignores values outside the cell's first and last time, so appended points change nothing.
- Every hash is also added to a fixed-size sketch, an invertible Bloom lookup table. Subtracting two sketches yields the
  hashes that were added and removed, as long as there are fewer than about 9,000.

A cell counts as the same only if the added hashes explain its new sum. With more changes, it may remain unknown.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import collections
import decimal
import hashlib
import json
import struct
import zlib

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError

# The kinds of values. Each has its own sketch.
SETTLED = "settled"
"""At rest."""
ACTIVE = "active"
"""Being written, or about to expire."""
REWRITTEN = "rewritten"
"""Recomputed by a continuous query."""

RECENT_SECONDS = 600
"""How long ordinary clients may buffer a point before they write it."""

Outcome = collections.namedtuple("Outcome", ["place", "field", "kind", "values", "state"])
"""The comparison of one cell. values: their number in the baseline. state: one of the following."""
SAME = "same"
CHANGED = "changed"
UNKNOWN = "unknown"
"""Too many values were added to tell, or a continuous query may have recomputed them."""

SLOTS = 4096
"""Size of each of the three parts of a sketch."""

# A slot holds a sum of entries. From its lowest bit, an entry has a count (8 bits), a checksum (32), a hash (64) and
# the number of a cell (32).
_CHECKSUM_SHIFT = 8
_HASH_SHIFT = 40
_NUMBER_SHIFT = 104
_ENTRY_MODULUS = 2**136
_HASH_MODULUS = 2**64
_CHECKSUM_PRIME = 2**32 - 5
_ADDED = 1
_REMOVED = -1

_TEXT = type(u"")
_FIRST_BYTES = struct.Struct(">Q").unpack_from


class _Cell(object):
    """number: its position among the cells. first, last: the times of its values. total: the sum of their hashes."""

    __slots__ = ("count", "first", "last", "number", "total")

    def __init__(self, number, first, last, count=0, total=0):
        # type: (int, int, int, int, int) -> None
        self.number = number
        self.first = first
        self.last = last
        self.count = count
        self.total = total


class Digests(object):
    """The digests of one reading. With a baseline, only its cells and their time spans are recorded.

    cells: by place, field and kind. sketches: by kind.
    """

    def __init__(self, baseline=None):
        # type: (t.Optional[Digests]) -> None
        self._has_baseline = baseline is not None
        self.cells = {}  # type: dict[tuple[t.Any, str, str], _Cell]
        self.sketches = collections.defaultdict(_empty_sketch)  # type: dict[str, list[int]]
        if baseline is not None:
            self.cells = {key: _Cell(cell.number, cell.first, cell.last) for key, cell in baseline.cells.items()}

    def add(self, place, field, kind, points):
        # type: (tuple[t.Any, ...], str, str, list[tuple[int, str, t.Any]]) -> None
        """Record points: time, identity (tags or sequence number) and value."""
        if not points:
            return
        key = (place, field, kind)
        if self._has_baseline:
            if key not in self.cells:
                return
            cell = self.cells[key]
            points = [point for point in points if cell.first <= point[0] <= cell.last]
        else:
            times = [time for time, _identity, _value in points]
            if key not in self.cells:
                self.cells[key] = _Cell(len(self.cells), first=times[0], last=times[0])
            cell = self.cells[key]
            times += [cell.first, cell.last]
            cell.first = min(times)
            cell.last = max(times)

        sketch = self.sketches[kind]
        for time, identity, value in points:
            text = u"%d %d %s %s" % (cell.number, time, identity, _canonical(value))
            (hashed,) = _FIRST_BYTES(hashlib.sha256(text.encode("utf-8")).digest())
            cell.total += hashed
            entry = _entry(cell.number, hashed)
            for slot in _slots(hashed):
                sketch[slot] += entry
        cell.count += len(points)

    def count(self, place, field):
        # type: (tuple[t.Any, ...], str) -> int
        """Return how many values of a field were recorded."""
        keys = [(place, field, kind) for kind in (SETTLED, ACTIVE, REWRITTEN)]
        return sum(self.cells[key].count for key in keys if key in self.cells)

    def ordered_cells(self):
        # type: () -> list[tuple[tuple[t.Any, str, str], _Cell]]
        """Return each key with its cell, in the order of the cells' numbers."""
        keys = sorted(self.cells, key=lambda key: self.cells[key].number)
        return [(key, self.cells[key]) for key in keys]

    def pack(self):
        # type: () -> str
        """Serialize to one string, which Ansible passes on much faster than nested data."""
        rows = []
        for (place, field, kind), cell in self.ordered_cells():
            rows.append((place, field, kind, cell.first, cell.last, cell.count, cell.total % _HASH_MODULUS))
        sketches = {}
        for kind, sketch in self.sketches.items():
            sketches[kind] = [entries % _ENTRY_MODULUS for entries in sketch]
        text = json.dumps([rows, sketches], sort_keys=True)
        return to_native(base64.b64encode(zlib.compress(to_bytes(text))))

    @classmethod
    def unpack(cls, packed):
        # type: (str) -> Digests
        """Read what pack() returned."""
        try:
            text = to_text(zlib.decompress(base64.b64decode(to_bytes(packed))))
            rows, sketches = json.loads(text)
        except (TypeError, ValueError, zlib.error):
            raise FleetError("The value digests of the baseline are damaged", remedy="pass the fingerprint unchanged")
        digests = cls()
        for number, (place, field, kind, first, last, count, total) in enumerate(rows):
            digests.cells[tuple(place), field, kind] = _Cell(number, first, last, count, total)
        digests.sketches.update(sketches)
        return digests


def _empty_sketch():
    # type: () -> list[int]
    return [0] * (3 * SLOTS)


def _canonical(value):
    # type: (t.Any) -> str
    """Return a value as text that is the same for every version of the server."""
    if isinstance(value, float):
        # Servers print the same float as 1e+06 or 1000000, depending on the Go version that built them.
        if value.is_integer():
            return u"%d" % int(decimal.Decimal(repr(value)))
        return repr(value)
    if isinstance(value, _TEXT):
        return u'"' + value
    return str(value)


def _entry(number, hashed):
    # type: (int, int) -> int
    """Pack a cell's number, a hash, its checksum and a count of 1."""
    # The checksum is not linear, so a sum of entries is no valid entry.
    checksum = hashed * hashed % _CHECKSUM_PRIME
    return number << _NUMBER_SHIFT | hashed << _HASH_SHIFT | checksum << _CHECKSUM_SHIFT | 1


def _slots(hashed):
    # type: (int) -> tuple[int, int, int]
    """Return a hash's slot in each part of a sketch. Different bits of the hash choose each."""
    return hashed % SLOTS, SLOTS + (hashed >> 20) % SLOTS, 2 * SLOTS + (hashed >> 40) % SLOTS


def _changes(before, after):
    # type: (list[int], list[int]) -> t.Iterator[tuple[int, int, int]]
    """Yield the cell's number, the hash and the sign (_ADDED or _REMOVED) of each change that two sketches reveal.

    A slot of their difference that holds a single entry reveals it. Taking that entry out of its other slots can leave
    a single one there, and so on.
    """
    difference = [new - old for old, new in zip(before, after)]
    pending = list(range(len(difference)))
    emptied = set()
    while pending:
        slot = pending.pop()
        for sign in (_ADDED, _REMOVED):
            if slot in emptied:
                break
            entry = (sign * difference[slot]) % _ENTRY_MODULUS
            number = entry >> _NUMBER_SHIFT
            hashed = (entry >> _HASH_SHIFT) % _HASH_MODULUS
            is_single_entry = entry == _entry(number, hashed) and slot in _slots(hashed)
            if is_single_entry:
                emptied.add(slot)
                yield number, hashed, sign
                for own_slot in _slots(hashed):
                    difference[own_slot] -= sign * entry
                    pending.append(own_slot)


def outcomes(before, after):
    # type: (Digests, Digests) -> t.Iterator[Outcome]
    """Compare each cell of a baseline with a reading that was made for it."""
    added_hashes = collections.Counter()  # type: collections.Counter[int]  # their sum, by the number of the cell
    cells_with_removals = set()  # type: set[int]
    for kind in before.sketches:
        for number, hashed, sign in _changes(before.sketches[kind], after.sketches[kind]):
            if sign == _ADDED:
                added_hashes[number] += hashed
            else:
                cells_with_removals.add(number)

    for (place, field, kind), old in before.ordered_cells():
        new = after.cells[place, field, kind]
        unexplained = (new.total - old.total - added_hashes[old.number]) % _HASH_MODULUS
        if not unexplained:
            state = SAME
        elif new.count < old.count:
            state = CHANGED
        elif kind == REWRITTEN:
            state = UNKNOWN
        elif new.count == old.count or old.number in cells_with_removals:
            state = CHANGED
        else:
            state = UNKNOWN
        yield Outcome(place, field, kind, old.count, state)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Order-independent digests of streamed values, and their comparison.

A cell holds the count and the sum of the hashes of one field in one place (a measurement in a time range). That shows whether the
cell changed, but not whether a late point is the only change. Two things decide that:

- A second reading ignores values outside the cell's first and last time, so appended points change nothing.
- Every hash is also added to a fixed-size sketch, an invertible Bloom lookup table. Subtracting two sketches yields the hashes that
  were added and removed, as long as there are fewer than about 9,000.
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

from ..._errors import FleetError

try:
    from typing import Any, Dict, Iterator, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SETTLED, ACTIVE, REWRITTEN = "settled", "active", "rewritten"
"""Kinds of values: at rest; being written or about to expire; recomputed by a continuous query. Each kind has its own sketch."""

RECENT_SECONDS = 600
"""How long ordinary clients may buffer a point before they write it."""

SLOTS = 4096
"""Size of each of the three parts of a sketch."""

_HASHES, _ENTRIES, _PRIME = 2**64, 2**136, 2**32 - 5
_TEXT = type(u"")
_FIRST_BYTES = struct.Struct(">Q").unpack_from

Outcome = collections.namedtuple("Outcome", ["place", "field", "kind", "values", "state"])
"""The comparison of one cell. state: same, changed, or unknown where too many values were added to tell."""


class _Cell(object):
    __slots__ = ("count", "first", "last", "number", "total")

    def __init__(self, number, first, last, count=0, total=0):
        # type: (int, int, int, int, int) -> None
        self.number, self.first, self.last, self.count, self.total = number, first, last, count, total


class Digests(object):
    """The digests of one reading. With a baseline, only its cells and their time spans are recorded."""

    def __init__(self, baseline=None):
        # type: (Optional[Digests]) -> None
        self._fixed = baseline is not None
        self.cells = {}  # type: Dict[Tuple[Any, str, str], _Cell]
        self.sketches = collections.defaultdict(lambda: [0] * (3 * SLOTS))  # type: Dict[str, List[int]]
        if baseline is not None:
            self.cells = {key: _Cell(cell.number, cell.first, cell.last) for key, cell in baseline.cells.items()}

    def add(self, place, field, kind, points):
        # type: (Tuple[Any, ...], str, str, List[Tuple[int, str, Any]]) -> None
        """Record points: time, identity (tags or sequence number) and value."""
        key = (place, field, kind)
        if not points or (self._fixed and key not in self.cells):
            return
        cell = self.cells.setdefault(key, _Cell(len(self.cells), points[0][0], points[0][0]))
        if self._fixed:
            points = [point for point in points if cell.first <= point[0] <= cell.last]
        else:
            times = [point[0] for point in points] + [cell.first, cell.last]
            cell.first, cell.last = min(times), max(times)
        sketch = self.sketches[kind]
        for time, identity, value in points:
            text = u"%d %d %s %s" % (cell.number, time, identity, _canonical(value))
            hashed = _FIRST_BYTES(hashlib.sha256(text.encode("utf-8")).digest())[0]
            cell.total += hashed
            entry = _entry(cell.number, hashed)
            for slot in _slots(hashed):
                sketch[slot] += entry
        cell.count += len(points)

    def count(self, place, field):
        # type: (Tuple[Any, ...], str) -> int
        """Return how many values of a field were recorded."""
        keys = [(place, field, kind) for kind in (SETTLED, ACTIVE, REWRITTEN)]
        return sum(self.cells[key].count for key in keys if key in self.cells)

    def pack(self):
        # type: () -> str
        """Serialize to one string, which Ansible passes on much faster than nested data."""
        ordered = sorted(self.cells.items(), key=lambda item: item[1].number)
        cells = [key + (cell.first, cell.last, cell.count, cell.total % _HASHES) for key, cell in ordered]
        sketches = {kind: [slot % _ENTRIES for slot in sketch] for kind, sketch in self.sketches.items()}
        return to_native(base64.b64encode(zlib.compress(to_bytes(json.dumps([cells, sketches], sort_keys=True)))))

    @classmethod
    def unpack(cls, packed):
        # type: (str) -> Digests
        """Read what pack() returned."""
        digests = cls()
        try:
            cells, sketches = json.loads(to_text(zlib.decompress(base64.b64decode(to_bytes(packed)))))
        except (TypeError, ValueError, zlib.error):
            raise FleetError("The value digests of the baseline are damaged", remedy="pass the fingerprint unchanged")
        digests.cells = {
            (tuple(cell[0]), cell[1], cell[2]): _Cell(number, *cell[3:]) for number, cell in enumerate(cells)
        }
        digests.sketches.update(sketches)
        return digests


def _canonical(value):
    # type: (Any) -> str
    """Servers print the same float as 1e+06 or 1000000, depending on the Go version that built them."""
    if isinstance(value, float):
        return u"%d" % int(decimal.Decimal(repr(value))) if value.is_integer() else repr(value)
    return u'"' + value if isinstance(value, _TEXT) else str(value)


def _entry(number, hashed):
    # type: (int, int) -> int
    """Pack cell number, hash, checksum and a count of 1. The checksum is not linear, so a sum of entries is no valid entry."""
    return number << 104 | hashed << 40 | (hashed * hashed % _PRIME) << 8 | 1


def _slots(hashed):
    # type: (int) -> Tuple[int, int, int]
    return hashed % SLOTS, SLOTS + (hashed >> 20) % SLOTS, 2 * SLOTS + (hashed >> 40) % SLOTS


def _changes(before, after):
    # type: (List[int], List[int]) -> Iterator[Tuple[int, int, int]]
    """Yield cell number, hash and sign (1 added, -1 removed) of each change that two sketches reveal."""
    rest = [new - old for old, new in zip(before, after)]
    pending, emptied = list(range(len(rest))), set()
    while pending:
        slot = pending.pop()
        for sign in (1, -1):
            entry = sign * rest[slot] % _ENTRIES
            number, hashed = entry >> 104, (entry >> 40) % _HASHES
            if slot not in emptied and entry == _entry(number, hashed) and slot in _slots(hashed):
                emptied.add(slot)
                yield number, hashed, sign
                for other in _slots(hashed):
                    rest[other] -= sign * entry
                    pending.append(other)


def outcomes(before, after):
    # type: (Digests, Digests) -> Iterator[Outcome]
    """Compare each cell of a baseline with a reading that was made for it."""
    added = collections.Counter()  # type: Any
    removed = set()  # type: Set[int]
    for kind in before.sketches:
        for number, hashed, sign in _changes(before.sketches[kind], after.sketches[kind]):
            if sign > 0:
                added[number] += hashed
            else:
                removed.add(number)
    for (place, field, kind), old in sorted(before.cells.items(), key=lambda item: item[1].number):
        new = after.cells[place, field, kind]
        if (new.total - added[old.number] - old.total) % _HASHES == 0:
            state = "same"
        elif kind == REWRITTEN:
            state = "changed" if new.count < old.count else "unknown"
        else:
            state = "changed" if new.count <= old.count or old.number in removed else "unknown"
        yield Outcome(place, field, kind, old.count, state)

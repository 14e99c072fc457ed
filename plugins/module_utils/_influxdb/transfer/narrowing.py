# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Narrows unequal digests down to the values that differ.

The source, the values that the target has refused, and each data node are the sides of a comparison. All sides go
through one external sort, which brings the values of a field together in bounded memory. Every value on which any
node disagrees with the source is then reported once, with what each node returned.

Values are compared as literals of line protocol. A response does not show that an integer is unsigned, and one in JSON
does not show that a whole number is a float, so those differences of type are not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import collections
import contextlib
import functools
import itertools
import marshal
import operator
import struct
import zlib

from ... import _annotations as t  # noqa: F401
from ..formats import keys
from ..formats.sorting import Sorter
from . import line_protocol
from .digests import EMPTY

Mismatch = collections.namedtuple("Mismatch", ["measurement", "value", "is_refused", "served"])
"""value: the source's Value, with the literal None if the source has none.
is_refused: the target rejected this very value.
served: the literal of each node, or None where it has none.
"""

# The numbers of the sides. Further nodes follow the first.
SOURCE = 0
REFUSED = 1
FIRST_NODE = 2

VALUES_PER_PASS = 10**7
"""Larger amounts are compared in slices of time, to limit temporary files."""
VALUES_IN_MEMORY = 20000
POSITION = struct.Struct(">QQ")
"""The end of a sort key: a chunk's first timestamp, and a serial number that makes the key unique."""
TIME_OFFSET = 2**63
"""Makes a timestamp unsigned, so that its bytes sort in time order."""
FASTEST_COMPRESSION = 1


def unequal(stored, served):
    # type: (dict[bytes, t.Any], list[dict[bytes, t.Any]]) -> dict[bytes, int]
    """Return the measurements whose digest differs on any node, each with its largest number of values on any side.

    A node's digest is None where it rejected the query. That counts as different.
    """
    names = set()
    for node in served:
        for name, digest in node.items():
            if digest != stored.get(name, EMPTY):
                names.add(name)
    sizes = {}
    for name in names:
        of_each_side = [side.get(name) or EMPTY for side in [stored] + served]
        sizes[name] = max(digest.values for digest in of_each_side)
    return sizes


def mismatches(content, readers, place, times, sizes, refused=tuple):
    # type: (t.Any, list[t.Any], t.Any, tuple[int, int], dict[bytes, int], t.Callable[[], t.Iterable[t.Any]]) -> t.Iterator[Mismatch]
    """Yield each value on which the source and any node disagree.

    sizes: the result of unequal(). refused(): returns the values that the target has rejected; by default none.
    """
    if not sizes:
        return
    passes = sum(sizes.values()) // VALUES_PER_PASS + 1
    for first, last in _slices(times, passes):
        with contextlib.closing(_Spool(FIRST_NODE + len(readers))) as spool:
            spool.add_chunks(SOURCE, content.chunks(first, last, sizes))
            for value in refused():
                spool.add(REFUSED, value.series, value.field, [value.time], [value.literal])
            selections = [(name, first, last) for name in sorted(sizes)]
            for side, reader in enumerate(readers, FIRST_NODE):
                reader.read(place, selections, functools.partial(spool.add_chunks, side))
            for series, field, sides in spool.windows():
                for mismatch in _compare(series, field, sides, readers):
                    yield mismatch


def _slices(times, count):
    # type: (tuple[int, int], int) -> list[tuple[int, int]]
    """Divide a time range into at most so many even ones. All bounds are inclusive."""
    first, last = times
    length = last + 1 - first
    cuts = sorted({first + length * number // count for number in range(count + 1)})
    return [(start, end - 1) for start, end in zip(cuts, cuts[1:])]


def _compare(series, field, sides, readers):
    # type: (bytes, bytes, list[dict[int, bytes]], list[t.Any]) -> t.Iterator[Mismatch]
    """Yield the mismatches in one window of a field, in time order. sides: the literals of each, by timestamp."""
    source = sides[SOURCE]
    nodes = sides[FIRST_NODE:]
    times = set()  # type: set[int]
    for node in nodes:
        if node != source:
            unshared_points = set(node.items()) ^ set(source.items())
            times.update(time for time, _literal in unshared_points)

    measurement, _tags = keys.parse_series(series)
    for time in sorted(times):
        stored = source.get(time)
        served = [_as_stored(node.get(time), stored, reader.is_typed) for node, reader in zip(nodes, readers)]
        is_equal_on_all = served.count(stored) == len(served)
        if not is_equal_on_all:
            is_refused = stored is not None and sides[REFUSED].get(time) == stored
            yield Mismatch(measurement, line_protocol.Value(series, field, time, stored), is_refused, served)


def _as_stored(served, stored, is_typed):
    # type: (t.Optional[bytes], t.Optional[bytes], bool) -> t.Optional[bytes]
    """Return the served literal, or the stored one if they differ only in a type that the response has dropped."""
    if not stored or not served or not served.endswith(b"i"):
        return served
    digits = served[:-1]
    if stored == digits + b"u":
        return stored
    # Of all literals, only that of a float ends with a digit.
    if not is_typed and stored[-1:].isdigit() and float(digits) == float(stored):
        return stored
    return served


class _Spool(object):
    """Sorts the chunks of all sides by series, field and first timestamp."""

    def __init__(self, side_count):
        # type: (int) -> None
        self._side_count = side_count
        self._sorter = Sorter()
        self._serial = itertools.count()

    def close(self):
        # type: () -> None
        self._sorter.close()

    def add_chunks(self, side, chunks):
        # type: (int, t.Iterable[t.Any]) -> None
        for chunk in chunks:
            self.add(side, chunk.series, chunk.field, chunk.times, line_protocol.literals(chunk.values))

    def add(self, side, series, field, times, literals):
        # type: (int, bytes, bytes, t.Sequence[int], list[bytes]) -> None
        names = b"%d %s%d %s" % (len(series), series, len(field), field)
        position = POSITION.pack(times[0] + TIME_OFFSET, next(self._serial))
        chunk = marshal.dumps((series, field, side, list(times), literals))
        self._sorter.add(names + position, zlib.compress(chunk, FASTEST_COMPRESSION))

    def windows(self):
        # type: () -> t.Iterator[tuple[bytes, bytes, list[dict[int, bytes]]]]
        """Yield series, field and each side's literals by timestamp. A long field comes in several windows of time."""
        chunks = (marshal.loads(zlib.decompress(data)) for _key, data in self._sorter.items())
        series_and_field = operator.itemgetter(0, 1)
        for (series, field), field_chunks in itertools.groupby(chunks, series_and_field):
            sides = [{} for _side in range(self._side_count)]  # type: list[dict[int, bytes]]
            for _series, _field, side, times, literals in field_chunks:
                if len(sides[side]) >= VALUES_IN_MEMORY:
                    # What precedes the start of a chunk is complete on all sides.
                    yield series, field, [_take_before(points, times[0]) for points in sides]
                sides[side].update(zip(times, literals))
            yield series, field, sides


def _take_before(points, end):
    # type: (dict[int, bytes], int) -> dict[int, bytes]
    """Remove the points before a timestamp, and return them."""
    return {time: points.pop(time) for time in list(points) if time < end}

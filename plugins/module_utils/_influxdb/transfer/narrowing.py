# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Narrows unequal digests down to the values that differ. Both sides go through an external sort, so memory is bounded."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import collections
import contextlib
import functools
import itertools
import marshal
import struct
import zlib

from ..formats import keys
from ..formats.sorting import Sorter
from . import line_protocol
from .digests import EMPTY

try:
    from typing import (  # noqa: F401 (read by type comments)
        Any,
        Callable,
        Dict,
        Iterable,
        Iterator,
        List,
        Optional,
        Sequence,
        Tuple,
    )
except ImportError:  # Python 2.7 on the node has no typing
    pass

Mismatch = collections.namedtuple("Mismatch", ["measurement", "value", "is_refused", "served"])
"""value: the source's, with the literal None if it has none. is_refused: the target rejected it. served: each node's literal, or None."""

SOURCE, REFUSED, FIRST_NODE = range(3)
VALUES_PER_PASS = 10**7
"""Larger amounts are compared in slices of time, to limit temporary files."""
VALUES_IN_MEMORY = 20000
POSITION = struct.Struct(">QQ")


def unequal(stored, served):
    # type: (Dict[bytes, Any], List[Dict[bytes, Any]]) -> Dict[bytes, int]
    """Return the measurements whose digest differs on any node, each with its largest number of values."""
    names = {name for node in served for name in node if node[name] != stored.get(name, EMPTY)}
    return {name: max((side.get(name) or EMPTY).values for side in [stored] + served) for name in names}


def mismatches(content, readers, place, times, sizes, refused=tuple):
    # type: (Any, List[Any], Any, Tuple[int, int], Dict[bytes, int], Callable[[], Iterable[Any]]) -> Iterator[Mismatch]
    """Yield each value on which the source and any node disagree. sizes: the result of unequal(). refused(): the rejected values."""
    if not sizes:
        return
    passes = sum(sizes.values()) // VALUES_PER_PASS + 1
    cuts = sorted({times[0] + (times[1] + 1 - times[0]) * number // passes for number in range(passes + 1)})
    for first, end in zip(cuts, cuts[1:]):
        with contextlib.closing(_Spool(FIRST_NODE + len(readers))) as spool:
            spool.add_chunks(SOURCE, content.chunks(first, end - 1, sizes))
            for value in refused():
                spool.add(REFUSED, value.series, value.field, [value.time], [value.literal])
            for side, reader in enumerate(readers, FIRST_NODE):
                reader.read(
                    place, [(name, first, end - 1) for name in sorted(sizes)], functools.partial(spool.add_chunks, side)
                )
            for series, field, sides in spool.windows():
                for mismatch in _compare(series, field, sides, readers):
                    yield mismatch


def _compare(series, field, sides, readers):
    # type: (bytes, bytes, List[Dict[int, bytes]], List[Any]) -> Iterator[Mismatch]
    source, nodes = sides[SOURCE], sides[FIRST_NODE:]
    times = {time for node in nodes if node != source for time, _literal in set(node.items()) ^ set(source.items())}
    measurement = keys.parse_series(series)[0]
    for time in sorted(times):
        stored = source.get(time)
        served = [_as_stored(node.get(time), stored, reader.is_typed) for node, reader in zip(nodes, readers)]
        if served.count(stored) < len(served):
            is_refused = stored is not None and sides[REFUSED].get(time) == stored
            yield Mismatch(measurement, line_protocol.Value(series, field, time, stored), is_refused, served)


def _as_stored(served, stored, is_typed):
    # type: (Optional[bytes], Optional[bytes], bool) -> Optional[bytes]
    """Restore the type that a response drops: that of unsigned integers, and in JSON that of whole floats."""
    if not stored or not served or not served.endswith(b"i"):
        return served
    is_whole_float = not is_typed and stored[-1:].isdigit() and float(served[:-1]) == float(stored)
    return stored if is_whole_float or stored == served[:-1] + b"u" else served


class _Spool(object):
    """Sorts the chunks of all sides by series, field and first timestamp."""

    def __init__(self, sides):
        # type: (int) -> None
        self._sides = sides
        self._sorter = Sorter()
        self._serial = itertools.count()

    def close(self):
        # type: () -> None
        self._sorter.close()

    def add_chunks(self, side, chunks):
        # type: (int, Iterable[Any]) -> None
        for chunk in chunks:
            self.add(side, chunk.series, chunk.field, chunk.times, line_protocol.literals(chunk.values))

    def add(self, side, series, field, times, literals):
        # type: (int, bytes, bytes, Sequence[int], List[bytes]) -> None
        key = b"%d %s%d %s" % (len(series), series, len(field), field) + POSITION.pack(
            times[0] + 2**63, next(self._serial)
        )
        self._sorter.add(key, zlib.compress(marshal.dumps((series, field, side, list(times), literals)), 1))

    def windows(self):
        # type: () -> Iterator[Tuple[bytes, bytes, List[Dict[int, bytes]]]]
        """Yield series, field and each side's literals by timestamp. What precedes the start of a chunk is complete on all sides."""
        chunks = (marshal.loads(zlib.decompress(data)) for _key, data in self._sorter.items())
        for (series, field), group in itertools.groupby(chunks, lambda chunk: chunk[:2]):
            sides = [{} for _side in range(self._sides)]  # type: List[Dict[int, bytes]]
            for _series, _field, side, times, literals in group:
                if len(sides[side]) >= VALUES_IN_MEMORY:
                    yield series, field, [
                        {time: one.pop(time) for time in list(one) if time < times[0]} for one in sides
                    ]
                sides[side].update(zip(times, literals))
            yield series, field, sides

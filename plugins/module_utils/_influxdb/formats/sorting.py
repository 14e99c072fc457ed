# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Streams of (key, value) in key order, which let a shard of any size be read in bounded memory."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import heapq
import itertools
import operator
import struct
import tempfile

try:
    from typing import IO, Any, Dict, Iterable, Iterator, List, Sequence, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MEMORY = 8 << 20
KEY_OVERHEAD = 200
"""Approximate bytes that Python needs for each key in memory."""
SPILL_DIRECTORY = "/var/tmp"
"""On disk by convention; /tmp is often in memory."""
MAX_RUNS = 48
"""Each run is an open file, so this many are merged into one."""
LENGTHS = struct.Struct(">II")


def merged(streams):
    # type: (Sequence[Iterable[Tuple[bytes, Any]]]) -> Iterator[Tuple[bytes, List[Any]]]
    """Merge sorted streams. Each key comes once, with its values in the order of the streams."""
    if len(streams) == 1:
        return ((key, [value]) for key, value in streams[0])
    ranked = heapq.merge(*[_ranked(stream, rank) for rank, stream in enumerate(streams)])
    return ((key, [item[2] for item in items]) for key, items in itertools.groupby(ranked, operator.itemgetter(0)))


def _ranked(stream, rank):
    # type: (Iterable[Tuple[bytes, Any]], int) -> Iterator[Tuple[bytes, int, Any]]
    return ((key, rank, value) for key, value in stream)


class Cursor(object):
    """Looks up ascending keys in a sorted stream."""

    def __init__(self, stream):
        # type: (Iterable[Tuple[bytes, Any]]) -> None
        self._stream = iter(stream)
        self._item = next(self._stream, None)

    def get(self, key, default):
        # type: (bytes, Any) -> Any
        while self._item is not None and self._item[0] < key:
            self._item = next(self._stream, None)
        return self._item[1] if self._item is not None and self._item[0] == key else default


class Sorter(object):
    """Concatenates the bytes added for each key. What exceeds the memory limit goes to anonymous temporary files."""

    def __init__(self, memory=MEMORY):
        # type: (int) -> None
        self._memory = memory
        self._used = 0
        self._items = {}  # type: Dict[bytes, bytearray]
        self._runs = []  # type: List[IO[bytes]]

    def add(self, key, data):
        # type: (bytes, bytes) -> None
        if key in self._items:
            self._items[key] += data
        else:
            self._items[key] = bytearray(data)
            self._used += len(key) + KEY_OVERHEAD
        self._used += len(data)
        if self._used > self._memory:
            self._spill()

    def is_empty(self):
        # type: () -> bool
        return not self._items and not self._runs

    def items(self):
        # type: () -> Iterator[Tuple[bytes, bytes]]
        """Iterate in key order. Only one iteration may be in progress at a time."""
        streams = [_read_run(run) for run in self._runs] + [self._in_memory()]
        return ((key, b"".join(pieces)) for key, pieces in merged(streams))

    def close(self):
        # type: () -> None
        for run in self._runs:
            run.close()
        self._items, self._runs = {}, []

    def _in_memory(self):
        # type: () -> Iterator[Tuple[bytes, bytes]]
        return ((key, bytes(self._items[key])) for key in sorted(self._items))

    def _spill(self):
        # type: () -> None
        run = tempfile.TemporaryFile(dir=SPILL_DIRECTORY)  # noqa: SIM115 (open until close)
        is_merging = len(self._runs) >= MAX_RUNS
        for key, data in self.items() if is_merging else self._in_memory():
            run.write(LENGTHS.pack(len(key), len(data)) + key + data)
        if is_merging:
            self.close()
        self._runs.append(run)
        self._items, self._used = {}, 0


def _read_run(run):
    # type: (IO[bytes]) -> Iterator[Tuple[bytes, bytes]]
    run.seek(0)
    for header in iter(lambda: run.read(LENGTHS.size), b""):
        key_length, data_length = LENGTHS.unpack(header)
        yield run.read(key_length), run.read(data_length)

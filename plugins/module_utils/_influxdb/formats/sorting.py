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

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError

MEMORY = 8 << 20
KEY_OVERHEAD = 200
"""Approximate bytes that Python needs for each key in memory."""
SPILL_DIRECTORY = "/var/tmp"
"""On disk by convention; /tmp is often in memory."""
MAX_RUNS = 48
"""A run is a temporary file of sorted items. Each is open, so this many are merged into one."""
LENGTHS = struct.Struct(">II")
"""In a run, the lengths of the key and of the data that follow."""
_KEY = operator.itemgetter(0)


def merged(streams):
    # type: (t.Sequence[t.Iterable[tuple[bytes, t.Any]]]) -> t.Iterator[tuple[bytes, list[t.Any]]]
    """Merge sorted streams. Each key comes once, with its values in the order of the streams."""
    if len(streams) == 1:
        return ((key, [value]) for key, value in streams[0])
    # The rank orders the values of one key, and keeps the merge from comparing them.
    ranked_streams = [_ranked(stream, rank) for rank, stream in enumerate(streams)]
    groups = itertools.groupby(heapq.merge(*ranked_streams), _KEY)
    return ((key, [value for _key, _rank, value in group]) for key, group in groups)


def _ranked(stream, rank):
    # type: (t.Iterable[tuple[bytes, t.Any]], int) -> t.Iterator[tuple[bytes, int, t.Any]]
    return ((key, rank, value) for key, value in stream)


class Cursor(object):
    """Looks up ascending keys in a sorted stream."""

    def __init__(self, stream):
        # type: (t.Iterable[tuple[bytes, t.Any]]) -> None
        self._stream = iter(stream)
        self._current = next(self._stream, None)

    def get(self, key, default):
        # type: (bytes, t.Any) -> t.Any
        """Return the value of a key, or the default. Smaller keys cannot be found afterwards."""
        while self._current is not None:
            current_key, value = self._current
            if current_key >= key:
                return value if current_key == key else default
            self._current = next(self._stream, None)
        return default


class Sorter(object):
    """Concatenates the bytes added for each key. What exceeds the memory limit goes to anonymous temporary files."""

    def __init__(self, memory=MEMORY):
        # type: (int) -> None
        self._memory_limit = memory
        self._memory_used = 0
        self._items = {}  # type: dict[bytes, bytearray]
        self._runs = []  # type: list[t.IO[bytes]]

    def add(self, key, data):
        # type: (bytes, bytes) -> None
        if key in self._items:
            self._items[key] += data
        else:
            self._items[key] = bytearray(data)
            self._memory_used += len(key) + KEY_OVERHEAD
        self._memory_used += len(data)
        if self._memory_used > self._memory_limit:
            self._spill()

    def is_empty(self):
        # type: () -> bool
        return not self._items and not self._runs

    def items(self):
        # type: () -> t.Iterator[tuple[bytes, bytes]]
        """Iterate in key order. Only one iteration may be in progress at a time."""
        streams = [_read_run(run) for run in self._runs]
        streams.append(self._in_memory())
        return ((key, b"".join(pieces)) for key, pieces in merged(streams))

    def close(self):
        # type: () -> None
        """Discard all items."""
        for run in self._runs:
            run.close()
        self._items = {}
        self._runs = []

    def _in_memory(self):
        # type: () -> t.Iterator[tuple[bytes, bytes]]
        return ((key, bytes(self._items[key])) for key in sorted(self._items))

    def _spill(self):
        # type: () -> None
        """Move the items from memory to a new run. If there are too many runs, the new one replaces them all."""
        run = _new_run()
        if len(self._runs) >= MAX_RUNS:
            _write_run(run, self.items())
            self.close()
        else:
            _write_run(run, self._in_memory())
        self._runs.append(run)
        self._items = {}
        self._memory_used = 0


def _new_run():
    # type: () -> t.IO[bytes]
    """Open an anonymous file in SPILL_DIRECTORY, or else in Python's temporary directory."""
    causes = []
    for directory in (SPILL_DIRECTORY, None):
        try:
            return tempfile.TemporaryFile(dir=directory)
        except EnvironmentError as error:
            causes.append(str(error))
    # Callers would take ENOENT for a file that the server has removed, and go on without the rest of it.
    problem = "No temporary file can be created: " + "; ".join(causes)
    raise FleetError(problem, remedy="create {0} with mode 1777".format(SPILL_DIRECTORY))


def _write_run(run, items):
    # type: (t.IO[bytes], t.Iterable[tuple[bytes, bytes]]) -> None
    for key, data in items:
        run.write(LENGTHS.pack(len(key), len(data)) + key + data)


def _read_run(run):
    # type: (t.IO[bytes]) -> t.Iterator[tuple[bytes, bytes]]
    run.seek(0)
    while True:
        header = run.read(LENGTHS.size)
        if not header:
            return
        key_length, data_length = LENGTHS.unpack(header)
        key = run.read(key_length)
        yield key, run.read(data_length)

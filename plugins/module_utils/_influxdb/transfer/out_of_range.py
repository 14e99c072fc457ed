# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds out-of-range values: those whose timestamp lies outside the time range of the shard that stores them.

They arise when files are copied between shards. The server returns them to every query whose time range also reaches
their shard, so a migration must not leave them behind.

To stay small, a result has only the first and the last such timestamp of each hour in each file. may_be_between()
therefore never misses one of the values, but may claim one that does not exist. Deletes are ignored. A damaged file is
scanned only up to the damage; the job reports it when it reads the shard.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import bisect
import contextlib
from itertools import chain

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import path_text, unless_removed
from ..formats import column, index, tsm_file, wal
from ..formats.errors import Damaged
from ..formats.shard import ATTEMPTS, storage_files
from .extents import HOUR, Extent  # noqa: F401 (read by type comments)


class OutOfRangeScanner(object):
    """Scans the files of shards, each only once as long as it does not change.

    files: the result for each file that times() has met, to be saved for a later scanner.
    """

    def __init__(self, known, may_read):
        # type: (dict[str, list[int]], bool) -> None
        """known: the files of an earlier scanner. Without may_read, any other file counts as having no such value."""
        self.files = {}  # type: dict[str, list[int]]
        self._known = dict(known)
        self._may_read = may_read

    def times(self, dirs, shard_path, shard):
        # type: (dict[str, str], str, Extent) -> list[int]
        """Return the first and the last out-of-range timestamp of each of a shard's files in each hour, sorted."""
        for _attempt in range(ATTEMPTS):
            # A listing during a compaction may lack both the old and the new file, so two listings must agree.
            listing = dict(storage_files(dirs, shard_path))
            second_listing = dict(storage_files(dirs, shard_path))
            if set(listing) != set(second_listing):
                continue
            with unless_removed():
                times = set()  # type: set[int]
                for path, stat in listing.items():
                    times.update(self._times_of_file(path, stat, shard))
                return sorted(times)
        message = "The files of shard {0} keep changing".format(path_text(shard_path))
        raise FleetError(message, remedy="run again", reason="source")

    def _times_of_file(self, path, stat, shard):
        # type: (str, t.Any, Extent) -> list[int]
        key = "{0.id} {0.first} {0.last} {1.st_ino} {1.st_size} {1.st_mtime!r}".format(shard, stat)
        if key not in self._known:
            if not self._may_read:
                return []
            self._known[key] = _FileScan(shard).read(path)
        self.files[key] = self._known[key]
        return self.files[key]


class _FileScan(object):
    """Collects the out-of-range timestamps of one file."""

    def __init__(self, shard):
        # type: (Extent) -> None
        self._first = shard.first
        self._last = shard.last
        self._bounds_by_hour = {}  # type: dict[int, list[int]]

    def read(self, path):
        # type: (str) -> list[int]
        """Return the first and the last out-of-range timestamp of each hour, sorted."""
        try:
            if path.endswith(wal.SUFFIX):
                wal.read(path, self._add_wal_operation)
            elif path.endswith(tsm_file.SUFFIX):
                with contextlib.closing(tsm_file.TsmFile(path)) as tsm:
                    self._add_tsm_file(tsm)
        except Damaged:  # the job reports it when it reads the shard
            pass
        return sorted(set(chain.from_iterable(self._bounds_by_hour.values())))

    def _add_wal_operation(self, _key, operation):
        # type: (bytes, bytes) -> None
        for points, _deleted in wal.operations(operation):
            self._add(time for time, _value in points)

    def _add_tsm_file(self, tsm):
        # type: (tsm_file.TsmFile) -> None
        """Read the index, and only those blocks that it shows to reach outside the shard's range."""
        for piece, series, _position in tsm.series():
            entries_by_series = [layout.entries.unpack_from(piece, offset) for offset, _prefix, layout in series]
            entries = b"".join(chain.from_iterable(entries_by_series))
            block_bounds = index.times(entries)
            if min(block_bounds) < self._first or max(block_bounds) > self._last:
                self._add_blocks(tsm, entries)

    def _add_blocks(self, tsm, entries):
        # type: (tsm_file.TsmFile, bytes) -> None
        for offset in range(0, len(entries), index.ENTRY.size):
            block = column.FileBlock(tsm, index.ENTRY.unpack_from(entries, offset), [])
            if block.first < self._first or block.last > self._last:
                # The bounds come first, so that a span reaches the block even if it is damaged.
                self._add((block.first, block.last))
                times, _values = block.decode()
                self._add(times)

    def _add(self, times):
        # type: (t.Iterable[int]) -> None
        for time in times:
            if self._first <= time <= self._last:
                continue
            bounds = self._bounds_by_hour.setdefault(time // HOUR, [time, time])
            earliest, latest = bounds
            bounds[:] = min(earliest, time), max(latest, time)


def may_be_between(times, first, last):
    # type: (list[int], int, int) -> bool
    """Return whether a result of OutOfRangeScanner.times() allows for a value from first to last, both inclusive."""
    position = bisect.bisect_left(times, first)
    if position == len(times):
        return False
    following = times[position]
    if following <= last:
        return True
    if position == 0:
        return False
    # The range lies between two listed times. If they are of the same hour, there can be unlisted ones between them.
    preceding = times[position - 1]
    return preceding // HOUR == following // HOUR

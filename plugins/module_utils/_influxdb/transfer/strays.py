# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds stray values: those outside the time range of the shard that stores them, as after files were copied between shards.

The server returns them to every query whose time range also reaches their shard.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import bisect
import contextlib
from itertools import chain

from ..._errors import FleetError
from ..._host.paths import path_text
from ..api.timestamps import BILLION
from ..formats import column, index, tsm_file, wal
from ..formats.errors import Damaged
from ..formats.shard import ATTEMPTS, storage_files, unless_removed

try:
    from typing import Any, Dict, Iterable, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

HOUR = 3600 * BILLION


class Survey(object):
    """files: the result for each file. Those of an earlier survey, known, spare reading unchanged files. Unless reads, no file is read."""

    def __init__(self, known, reads):
        # type: (Dict[str, List[int]], bool) -> None
        self.files = {}  # type: Dict[str, List[int]]
        self._known = dict(known)
        self._reads = reads

    def times(self, dirs, shard, extent):
        # type: (Dict[str, str], str, Any) -> List[int]
        """Return the first and the last stray timestamp of each file in each hour, sorted."""
        for _attempt in range(ATTEMPTS):
            listed = dict(storage_files(dirs, shard))
            if set(listed) == set(
                dict(storage_files(dirs, shard))
            ):  # one during a compaction may lack both the old and the new file
                with unless_removed():
                    return sorted({time for path, info in listed.items() for time in self._of_file(path, info, extent)})
        raise FleetError(
            "The files of shard {0} keep changing".format(path_text(shard)), remedy="run again", reason="source"
        )

    def _of_file(self, path, info, extent):
        # type: (str, Any, Any) -> List[int]
        key = "{0.id} {0.first} {0.last} {1.st_ino} {1.st_size} {1.st_mtime!r}".format(extent, info)
        if key not in self._known and self._reads:
            self._known[key] = _Scan(extent).read(path)
        return self.files.setdefault(key, self._known[key]) if key in self._known else []


class _Scan(object):
    def __init__(self, extent):
        # type: (Any) -> None
        self._first, self._last = extent.first, extent.last
        self._hours = {}  # type: Dict[int, List[int]]

    def read(self, path):
        # type: (str) -> List[int]
        try:
            if path.endswith(wal.SUFFIX):
                wal.read(path, self._add_operation)
            elif path.endswith(tsm_file.SUFFIX):
                with contextlib.closing(tsm_file.TsmFile(path)) as source:
                    self._add_file(source)
        except Damaged:  # the job reports it when it reads the shard
            pass
        return sorted(set(chain.from_iterable(self._hours.values())))

    def _add_operation(self, _key, operation):
        # type: (bytes, bytes) -> None
        for points, _deleted in wal.operations(operation):
            self._add(time for time, _value in points)

    def _add_file(self, source):
        # type: (tsm_file.TsmFile) -> None
        """Only the index is read, and the blocks that it shows to reach outside."""
        for data, found, _position in source.series():
            entries = b"".join(
                chain.from_iterable([layout.entries.unpack_from(data, at) for at, _prefix, layout in found])
            )
            bounds = index.times(entries)
            if min(bounds) < self._first or max(bounds) > self._last:
                for at in range(0, len(entries), index.ENTRY.size):
                    block = column.FileBlock(source, index.ENTRY.unpack_from(entries, at), [])
                    if block.first < self._first or block.last > self._last:
                        self._add((block.first, block.last))  # so that a span reaches the block even if it is damaged
                        self._add(block.decode()[0])

    def _add(self, times):
        # type: (Iterable[int]) -> None
        for time in times:
            if not self._first <= time <= self._last:
                bounds = self._hours.setdefault(time // HOUR, [time, time])
                bounds[:] = min(bounds[0], time), max(bounds[1], time)


def may_be_between(times, first, last):
    # type: (List[int], int, int) -> bool
    """Return whether a result of Survey.times() permits a stray value in a time range, which may be shorter than an hour."""
    at = bisect.bisect_left(times, first)
    return at < len(times) and (times[at] <= last or (at > 0 and times[at - 1] // HOUR == times[at] // HOUR))

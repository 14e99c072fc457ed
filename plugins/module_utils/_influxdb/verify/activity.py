# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the capture of a start, and what clients had done to a shard by then.

Earlier versions of the collection left a recording instead: the WAL entries and tombstones in activity/ID, with "gaps" if some are missing.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import bisect
import itertools
import os

from ..._host.job import Lock, wait_until
from ..._host.paths import path_text
from ..._host.store import read_json
from ..formats import tombstones, wal
from ..formats.shard import names, unless_removed
from ..formats.sorting import Cursor, Sorter

try:
    from typing import Any, Dict, List, Optional, Sequence, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

CAPTURE_TIMEOUT = 60
"""Seconds to wait for a capture that is in progress."""


class Period(object):
    """The time from one snapshot to the next, or until now. dirs: the directories of the capture."""

    def __init__(self, snapshot):
        # type: (Any) -> None
        self.snapshot = snapshot
        self.dirs = {part: os.path.join(snapshot.activity, part) for part in ("data", "wal")}
        self._lock = Lock(os.path.join(snapshot.activity, "lock"))
        self._opened = self._read_opening()
        self.start = self._opened.get("time", snapshot.manifest["taken"])

    def _read_opening(self):
        # type: () -> Dict[str, Any]
        """Return when clients could first connect. Without that, changes during the start would count as theirs."""
        path = os.path.join(self.snapshot.activity, "opened.json")
        wait_until(lambda: os.path.exists(path) or self._lock.is_free(), CAPTURE_TIMEOUT)
        return read_json(path)

    def unchanged(self, shard):
        # type: (str) -> Optional[List[str]]
        """Return the TSM files of the snapshot that a shard still had at the start; None without a capture."""
        return self._opened.get("shards", {}).get(path_text(shard))

    def is_recorded(self):
        # type: () -> bool
        """Return whether everything that clients did is known: there were none, or there is a recording."""
        is_complete = os.path.exists(os.path.join(self.snapshot.activity, "complete"))
        return is_complete or ("shards" not in self._opened and not self._lock.is_free())

    def directory(self, shard):
        # type: (str) -> str
        return os.path.join(self.snapshot.activity, os.path.basename(shard))

    def wal_offset(self, shard, name):
        # type: (str, str) -> int
        """Return the bytes of a segment that no client of this period wrote."""
        if path_text(shard) in self._opened.get("wal", ()):
            return self._opened["wal"][path_text(shard)].get(name, 0)
        return self.snapshot.files(shard).get(name, {}).get("size", 0)


class Changes(object):
    """Client changes to one key. written: (timestamp, value) of every write."""

    def __init__(self, log):
        # type: (bytes) -> None
        self.written = set()  # type: Set[Tuple[int, Any]]
        ranges = []
        for points, deleted in wal.operations(log):
            self.written.update(points)
            ranges += [deleted] if deleted else []
        self._starts = []  # type: List[int]
        self._reaches = []  # type: List[int]
        for first, last in sorted(ranges):
            self._starts.append(first)
            self._reaches.append(max([last] + self._reaches[-1:]))

    def deleted(self, time):
        # type: (int) -> bool
        position = bisect.bisect_right(self._starts, time)
        return position > 0 and self._reaches[position - 1] >= time


class Activity(object):
    """The changes to one shard up to a later view of it. Nothing is read until a difference needs an explanation."""

    def __init__(self, periods, shard, later):
        # type: (Sequence[Period], str, Any) -> None
        self._periods = periods
        self._shard = shard
        self._later = later
        self._log = Sorter()
        self._cursor = None  # type: Optional[Cursor]
        self.has_gaps = any(
            not one.is_recorded() or os.path.exists(os.path.join(one.directory(shard), "gaps")) for one in periods
        )

    def close(self):
        # type: () -> None
        self._log.close()

    def of(self, key):
        # type: (bytes) -> Changes
        """Keys must be requested in ascending order."""
        if self._cursor is None:
            self._load()
            self._cursor = Cursor(self._log.items())
        return Changes(self._cursor.get(key, b""))

    def _load(self):
        # type: () -> None
        latest = self._periods[-1]
        self._add(latest, self._later.data_dir, self._later.wal_dir)
        for period, following in zip(self._periods, self._periods[1:]):
            if not period.is_recorded():
                self._add(
                    period, *[os.path.join(following.snapshot.dirs[part], self._shard) for part in ("data", "wal")]
                )
        for period in self._periods:
            self._add(period, period.directory(self._shard), period.directory(self._shard))

    def _add(self, period, data_dir, wal_dir):
        # type: (Period, str, str) -> None
        for name in names(wal_dir, wal.SUFFIX):
            with unless_removed():
                wal.read(os.path.join(wal_dir, name), self._log.add, period.wal_offset(self._shard, name))
        for name in names(data_dir, tombstones.SUFFIX):
            path, older = os.path.join(data_dir, name), 0
            with unless_removed():
                older = sum(
                    1 for _record in tombstones.read(os.path.join(period.snapshot.dirs["data"], self._shard, name))
                )
            with unless_removed():
                if os.path.getmtime(path) >= period.start:
                    for key, deleted in itertools.islice(tombstones.read(path), older, None):
                        self._log.add(key, wal.DELETION + deleted)

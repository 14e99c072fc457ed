# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the capture of a start (start.py), and what clients had done to a shard by then.

A client's write or delete explains a difference from a snapshot. It counts as a client's only if it was stored after
the server began to accept connections: in the WAL beyond the sizes of that moment, or in a newer tombstone file. What
the server has since flushed or compacted leaves no such trace, and the activity then has gaps.

Earlier versions of the collection left a recording instead of a capture: the WAL entries and tombstones in
activity/ID, with a file "gaps" if some are missing.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import bisect
import itertools
import os

from ... import _annotations as t  # noqa: F401
from ..._host.job import Lock, wait_until
from ..._host.paths import path_text, unless_removed
from ..._host.store import read_json
from ..formats import tombstones, wal
from ..formats.shard import names
from ..formats.sorting import Cursor, Sorter

CAPTURE_TIMEOUT = 60
"""Seconds to wait for a capture that is in progress."""


class Period(object):
    """The time from one snapshot to the next, or until now.

    dirs: the directories of the capture.
    start: when clients could first connect. If that is unknown, it is the time of the snapshot, and changes during the
    server's start count as theirs.
    """

    def __init__(self, snapshot):
        # type: (t.Any) -> None
        self.snapshot = snapshot
        self.dirs = {part: os.path.join(snapshot.activity, part) for part in ("data", "wal")}
        self._lock = Lock(os.path.join(snapshot.activity, "lock"))
        self._capture = self._await_capture()
        self.start = self._capture.get("time", snapshot.manifest["taken"])

    def _await_capture(self):
        # type: () -> dict[str, t.Any]
        """Return the content of opened.json, after waiting for a process that may still write it. It may be empty."""
        path = os.path.join(self.snapshot.activity, "opened.json")
        wait_until(lambda: os.path.exists(path) or self._lock.is_free(), CAPTURE_TIMEOUT)
        return read_json(path)

    def unchanged_files(self, shard):
        # type: (str) -> t.Optional[list[str]]
        """Return the TSM files of the snapshot that a shard still had at the start; None without a capture of it."""
        return self._capture.get("shards", {}).get(path_text(shard))

    def is_recorded(self):
        # type: () -> bool
        """Return whether everything that clients did is known: there were none, or there is a recording."""
        if os.path.exists(os.path.join(self.snapshot.activity, "complete")):
            return True
        # A process that is running and has captured nothing is still waiting for the server, or is recording.
        return "shards" not in self._capture and not self._lock.is_free()

    def has_gaps(self, shard):
        # type: (str) -> bool
        """Return whether clients may have changed a shard in ways that no recording shows."""
        return not self.is_recorded() or os.path.exists(os.path.join(self.recording_dir(shard), "gaps"))

    def recording_dir(self, shard):
        # type: (str) -> str
        return os.path.join(self.snapshot.activity, os.path.basename(shard))

    def wal_offset(self, shard, name):
        # type: (str, str) -> int
        """Return the bytes of a segment that no client of this period wrote."""
        if path_text(shard) in self._capture.get("wal", ()):
            return self._capture["wal"][path_text(shard)].get(name, 0)
        in_snapshot = self.snapshot.files(shard).get(name, {})
        return in_snapshot.get("size", 0)


class Changes(object):
    """Client changes to one key. written: (timestamp, value) of every write."""

    def __init__(self, log):
        # type: (bytes) -> None
        self.written = set()  # type: set[tuple[int, t.Any]]
        deleted_ranges = []
        for points, deleted in wal.operations(log):
            self.written.update(points)
            if deleted:
                deleted_ranges.append(deleted)

        # For a binary search: where each range begins, and the latest end of that range and those before it.
        self._starts = []  # type: list[int]
        self._latest_ends = []  # type: list[int]
        for first, last in sorted(deleted_ranges):
            if self._latest_ends:
                last = max(last, self._latest_ends[-1])
            self._starts.append(first)
            self._latest_ends.append(last)

    def is_deleted(self, time):
        # type: (int) -> bool
        """Return whether any delete covers a timestamp."""
        ranges_begun = bisect.bisect_right(self._starts, time)
        return ranges_begun > 0 and self._latest_ends[ranges_begun - 1] >= time


class Activity(object):
    """The changes by clients to one shard in some periods, up to a later view of it, which is a Shard.

    Nothing is read until a difference needs an explanation.
    """

    def __init__(self, periods, shard, later):
        # type: (t.Sequence[Period], str, t.Any) -> None
        self._periods = periods
        self._shard = shard
        self._later = later
        self._log = Sorter()
        self._cursor = None  # type: t.Optional[Cursor]
        self.has_gaps = any(period.has_gaps(shard) for period in periods)

    def close(self):
        # type: () -> None
        self._log.close()

    def changes_of(self, key):
        # type: (bytes) -> Changes
        """Return what clients did to a key. Keys must be requested in ascending order."""
        if self._cursor is None:
            self._load()
            self._cursor = Cursor(self._log.items())
        return Changes(self._cursor.get(key, b""))

    def _load(self):
        # type: () -> None
        # The last period has left its traces in the later view, and each other one in the snapshot that follows it.
        self._add_changes(self._periods[-1], self._later.data_dir, self._later.wal_dir)
        for period, following in zip(self._periods, self._periods[1:]):
            if not period.is_recorded():
                data_dir = os.path.join(following.snapshot.dirs["data"], self._shard)
                wal_dir = os.path.join(following.snapshot.dirs["wal"], self._shard)
                self._add_changes(period, data_dir, wal_dir)
        for period in self._periods:
            recording_dir = period.recording_dir(self._shard)
            self._add_changes(period, recording_dir, recording_dir)

    def _add_changes(self, period, data_dir, wal_dir):
        # type: (Period, str, str) -> None
        """Add to the log what the clients of a period have left in a shard's WAL and tombstones."""
        for name in names(wal_dir, wal.SUFFIX):
            with unless_removed():
                wal.read(os.path.join(wal_dir, name), self._log.add, after=period.wal_offset(self._shard, name))
        for name in names(data_dir, tombstones.SUFFIX):
            path = os.path.join(data_dir, name)
            older_records = _count_records(os.path.join(period.snapshot.dirs["data"], self._shard, name))
            with unless_removed():
                if os.path.getmtime(path) >= period.start:
                    for key, deleted in itertools.islice(tombstones.read(path), older_records, None):
                        self._log.add(key, wal.DELETION + deleted)


def _count_records(tombstone_path):
    # type: (str) -> int
    """Return the number of deletes in a tombstone file, or 0 if it does not exist."""
    with unless_removed():
        return sum(1 for _record in tombstones.read(tombstone_path))
    return 0

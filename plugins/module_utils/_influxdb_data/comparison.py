# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Accounts for every value of a shard in a snapshot: its files are unchanged, or it is compared by value with the live shard."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import filecmp
import os

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.paths import path_text
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.timestamps import format_time
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data import integrity
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.activity import Activity
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.snapshot import file_path
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm import column, keys, tombstones, tsm_file, wal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm.errors import Damaged
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm.shard import Shard, names, unless_removed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm.sorting import Cursor

try:
    from typing import Any, Dict, List, Sequence, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

LOSSES = (("missing", "missing"), ("changed", "changed"), ("undeleted", "back after being deleted"))


class Comparison(object):
    """Compares one shard with the snapshot of the first period.

    counts: values in the snapshot; of those, the ones that clients deleted or overwritten, and the LOSSES; by_value is 1 if files changed.
    Unless whole, only fields that are gone from a series altogether are examined.
    """

    def __init__(self, periods, shard, live, whole):
        # type: (Sequence[Any], str, Shard, bool) -> None
        self.counts = collections.Counter()  # type: Dict[str, int]
        self._periods = periods
        self._snapshot = periods[0].snapshot
        self._shard = shard
        self._live = live
        self._whole = whole
        self._expected = self._snapshot.files(shard)
        self._examples = {}  # type: Dict[str, str]
        self._digests = {}  # type: Dict[Tuple[int, int], int]

    def run(self):
        # type: () -> List[str]
        """Return a sentence for each kind of loss. Raises Damaged."""
        if self._has_same_files():
            self.counts["values"] = count_values(self._live, self._expected) if self._whole else 0
            return []
        self.counts["by_value"] = 1
        activity = Activity(self._periods, self._shard, self._live)
        with Shard(self._snapshot.dirs, self._shard) as before, contextlib.closing(activity):
            self._check_snapshot(before)
            live = Cursor(self._live.columns())
            for key, old in before.columns():
                new = live.get(key, [])
                if self._whole or not new:
                    self._compare(key, old, new, activity)
        return [self._describe(kind, words) for kind, words in LOSSES if self.counts[kind]]

    def _has_same_files(self):
        # type: () -> bool
        mutable = [
            os.path.join(directory, name)
            for directory, suffix in ((self._live.data_dir, tombstones.SUFFIX), (self._live.wal_dir, wal.SUFFIX))
            for name in names(directory, suffix)
        ]
        with unless_removed():
            paths = {os.path.basename(path): path for path in mutable if os.path.getsize(path)}
            return (
                set(self._expected) == set(paths).union(source.name for source in self._live.files)
                and all(filecmp.cmp(path, self._in_snapshot(name), False) for name, path in paths.items())
                and all(self._is_unchanged(source) for source in self._live.files)
            )
        return False

    def _in_snapshot(self, name):
        # type: (str) -> str
        return file_path(self._snapshot.dirs, self._shard, name)

    def _is_unchanged(self, source):
        # type: (tsm_file.TsmFile) -> bool
        """A hard link shares damage with the live file, so the reference is the checksum in the manifest.

        A file that was written just before the stop has none; its modification time and block checksums stand in.
        """
        expected, whole = self._expected.get(source.name, {}), self._snapshot.manifest["whole_digests"]
        if source.status.st_size != expected.get("size"):
            return False
        if "digest" not in expected:
            found = integrity.examine_path(self._in_snapshot(source.name), whole)
            if abs(found["mtime"] - expected["mtime"]) > 0.001:
                return False
            expected.update(found)
        inode = (source.status.st_dev, source.status.st_ino)
        if inode not in self._digests:
            self._digests[inode] = source.digest(whole)
        return self._digests[inode] == expected["digest"]

    def _check_snapshot(self, before):
        # type: (Shard) -> None
        for name, expected in self._expected.items():
            integrity.check_size(self._in_snapshot(name), expected)
        for source in before.files:
            if not self._is_unchanged(source):
                raise Damaged(source.path, "its content was modified after the snapshot")

    def _compare(self, key, old, new, activity):
        # type: (bytes, List[Any], List[Any], Activity) -> None
        changes = None
        for start, end, (before, after) in column.windows(old, new):
            if not before:
                continue
            if _are_identical(before, after):
                self.counts["values"] += column.count(before, start, end)
                continue
            was, now = column.points(before, start, end), column.points(after, start, end)
            self.counts["values"] += len(was)
            times = _differing(before, was, now)
            if times:
                changes = changes or activity.of(key)
                flushed = self._flushed_since(new, start, end) if activity.has_gaps else {}
                for time in times:
                    self._count(_classify(time, was, now, changes, flushed), key, time)

    def _flushed_since(self, new, start, end):
        # type: (List[Any], int, int) -> Dict[int, Any]
        """Return the points of files with later writes than the snapshot. They count as written by clients where the recording has gaps."""
        latest = max([0] + [tsm_file.generation(name) for name in self._expected])
        newer = column.blocks([part for part in new if part[0] and tsm_file.generation(part[0].name) > latest])
        return column.points([block for block in newer if block.first <= end and block.last >= start], start, end)

    def _count(self, kind, key, time):
        # type: (str, bytes, int) -> None
        self.counts[kind] += 1
        if kind not in self._examples:
            self._examples[kind] = "{0} at {1}".format(keys.describe(key), format_time(time))

    def _describe(self, kind, words):
        # type: (str, str) -> str
        subject = "1 value is" if self.counts[kind] == 1 else "{0} values are".format(self.counts[kind])
        sentence = "{0} {1}, first in {2}".format(subject, words, self._examples[kind])
        there = names(self._live.data_dir, "") + names(self._live.wal_dir, "")
        gone = sorted(set(self._expected).difference(there))
        if gone:
            sentence += " (gone from the shard, kept in {0}: {1})".format(path_text(self._snapshot.path), ", ".join(gone[:5]))
        if kind == "missing" and not all(period.is_recorded() for period in self._periods):
            sentence += "; client activity is no longer recorded, so a later delete looks the same"
        return sentence


def count_values(shard, files):
    # type: (Shard, Dict[str, Any]) -> int
    """Return the number of values in a shard. files: manifest entries, which have the answer for a shard of one file."""
    known = files.get(shard.files[0].name, {}).get("values") if len(shard.files) == 1 and shard.is_immutable() else None
    if known is not None:
        return known
    return sum(column.count(sides[0], start, end) for _key, parts in shard.columns() for start, end, sides in column.windows(parts))


def _are_identical(before, after):
    # type: (List[column.Block], List[column.Block]) -> bool
    return len(before) == len(after) and all(
        (old.first, old.last, old.deleted) == (new.first, new.last, new.deleted) and old.content() == new.content()
        for old, new in zip(before, after)
    )


def _differing(before, was, now):
    # type: (List[column.Block], Dict[int, Any], Dict[int, Any]) -> List[int]
    """Return the timestamps that are missing, have another value or type, or were deleted and are back. Additions are not differences."""
    found = {time for time, value in was.items() if not _is_same(value, now.get(time))}
    for block in before:
        if block.deleted:
            found.update(time for time in block.decode()[0] if time in now and time not in was)
    return sorted(found)


def _is_same(old, new):
    # type: (Any, Any) -> bool
    """In Python 1, 1.0 and True are equal."""
    return old == new and (type(old) is type(new) or not (isinstance(old, (bool, float)) or isinstance(new, (bool, float))))


def _classify(time, was, now, changes, flushed):
    # type: (int, Dict[int, Any], Dict[int, Any], Any, Dict[int, Any]) -> str
    if time not in now:
        return "deleted" if changes.deleted(time) else "missing"
    by_client = (time, now[time]) in changes.written or time in flushed
    if time in was:
        return "overwritten" if by_client else "changed"
    return "rewritten" if by_client else "undeleted"

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What has happened to a shard since an earlier moment, as evidence for the writes and deletes of clients.

InfluxDB's API does not report deletes, but each one leaves a tombstone file or an entry in the WAL. A compaction
removes that trace, often within seconds, and then only the replaced files show that something may have happened.

The evidence is for a whole shard: it does not say which series or times were concerned. Any new or larger TSM file or
WAL segment counts as a write. A shard that cannot be found shows no activity.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import io
import os

from ... import _annotations as t  # noqa: F401
from ..formats import wal

TSM = ".tsm"
TOMBSTONE = ".tombstone"
SUFFIXES = (TSM, TOMBSTONE, wal.SUFFIX)

Activity = collections.namedtuple("Activity", ["was_written", "was_deleted_from", "was_rewritten"])


class ShardFiles(object):
    """Finds shards by their id, which stays the same in every version's layout."""

    def __init__(self, data_dir, wal_dir):
        # type: (str, str) -> None
        self._data = _shard_directories(data_dir)
        self._wal = _shard_directories(wal_dir)

    def ids(self):
        # type: () -> list[str]
        return sorted(set(self._data).union(self._wal))

    def sizes(self, shard):
        # type: (str) -> t.Optional[dict[str, int]]
        """Return the sizes of a shard's files by name, or None if this host lacks the shard."""
        if shard not in self._data:
            return None
        sizes = _file_sizes(self._data[shard])
        if shard in self._wal:
            sizes.update(_file_sizes(self._wal[shard]))
        return sizes

    def activity(self, shard, earlier):
        # type: (str, dict[str, int]) -> Activity
        """Compare a shard with an earlier result of sizes(). A shard that has vanished shows no activity."""
        now = self.sizes(shard)
        if now is None:
            return Activity(was_written=False, was_deleted_from=False, was_rewritten=False)
        grown = [name for name, size in now.items() if size > earlier.get(name, 0)]
        has_tombstone = any(name.endswith(TOMBSTONE) for name in grown)
        has_delete_entry = self._has_new_delete_entry(shard, grown, earlier)
        # Writes that were flushed at once leave only a new TSM file.
        was_written = any(not name.endswith(TOMBSTONE) for name in grown)
        return Activity(
            was_written=was_written,
            was_deleted_from=has_tombstone or has_delete_entry,
            was_rewritten=_was_rewritten(earlier, now),
        )

    def _has_new_delete_entry(self, shard, names, earlier):
        # type: (str, list[str], dict[str, int]) -> bool
        """Return whether a WAL segment among some files has a delete beyond its earlier size."""
        for name in names:
            if name.endswith(wal.SUFFIX):
                path = os.path.join(self._wal[shard], name)
                if _has_delete(path, earlier.get(name, 0)):
                    return True
        return False


def _was_rewritten(earlier, now):
    # type: (dict[str, int], dict[str, int]) -> bool
    """Return whether a compaction may have replaced files."""
    gone = [name for name in earlier if name not in now]
    if not gone:
        return False
    if any(name.endswith(TSM) for name in gone):
        return True
    has_new_tsm_file = any(name.endswith(TSM) and name not in earlier for name in now)
    # A compaction leaves nothing in place of files whose values were all deleted.
    return has_new_tsm_file or not now


def _shard_directories(top):
    # type: (str) -> dict[str, str]
    """Return the directories TOP/DATABASE/POLICY/ID by id."""
    directories = {}  # type: dict[str, str]
    for database in _subdirectories(top):
        if os.path.basename(database) == "_internal":
            continue
        for policy in _subdirectories(database):
            if os.path.basename(policy) == "_series":  # its partitions are numbered too
                continue
            for shard in _subdirectories(policy):
                directories[os.path.basename(shard)] = shard
    return directories


def _subdirectories(directory):
    # type: (str) -> list[str]
    try:
        paths = [os.path.join(directory, name) for name in os.listdir(directory)]
    except OSError:  # without its shards, nothing is excused
        return []
    return [path for path in paths if os.path.isdir(path)]


def _file_sizes(directory):
    # type: (str) -> dict[str, int]
    """Return the sizes of the TSM, tombstone and WAL files that have content, by name."""
    sizes = {}
    for name in os.listdir(directory):
        if not name.endswith(SUFFIXES):
            continue
        try:
            size = os.path.getsize(os.path.join(directory, name))
        except OSError:  # a compaction has just removed it
            continue
        if size:  # each start opens a new, empty WAL segment
            sizes[name] = size
    return sizes


def _has_delete(segment, offset):
    # type: (str, int) -> bool
    """Return whether a WAL segment has a delete that ends after an offset."""
    with io.open(segment, "rb") as stream:
        try:
            return any(kind != wal.WRITE and end > offset for kind, _content, end in wal.entries(stream))
        except ValueError:  # the segment is damaged
            return False

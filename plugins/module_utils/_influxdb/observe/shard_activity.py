# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What has happened to a shard since an earlier moment, as evidence for the writes and deletes of clients.

InfluxDB's API does not report deletes, but each one leaves a tombstone file or an entry in the WAL. A compaction removes
that trace, often within seconds, and then only the replaced files show that something may have happened.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import io
import os

from ..formats import wal

try:
    from typing import Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

TSM, TOMBSTONE = ".tsm", ".tombstone"
SUFFIXES = (TSM, TOMBSTONE, wal.SUFFIX)

Activity = collections.namedtuple("Activity", ["was_written", "was_deleted_from", "was_rewritten"])


class ShardFiles(object):
    """Finds shards by their id, which stays the same in every version's layout."""

    def __init__(self, data_dir, wal_dir):
        # type: (str, str) -> None
        self._data = _shard_directories(data_dir)
        self._wal = _shard_directories(wal_dir)

    def sizes(self, shard):
        # type: (str) -> Optional[Dict[str, int]]
        """Return the sizes of a shard's files by name, or None if this host lacks the shard."""
        if shard not in self._data:
            return None
        sizes = _file_sizes(self._data[shard])
        if shard in self._wal:
            sizes.update(_file_sizes(self._wal[shard]))
        return sizes

    def activity(self, shard, earlier):
        # type: (str, Dict[str, int]) -> Activity
        """Compare a shard with an earlier result of sizes(). A shard that has vanished shows no activity."""
        now = self.sizes(shard)
        if now is None:
            return Activity(False, False, False)
        grown = [name for name, size in now.items() if size > earlier.get(name, 0)]
        segments = [name for name in grown if name.endswith(wal.SUFFIX)]
        has_tombstone = any(name.endswith(TOMBSTONE) for name in grown)
        has_delete_entry = any(
            _has_delete(os.path.join(self._wal[shard], name), earlier.get(name, 0)) for name in segments
        )
        # Writes that were flushed at once leave only a new TSM file.
        was_written = any(not name.endswith(TOMBSTONE) for name in grown)
        return Activity(was_written, has_tombstone or has_delete_entry, _was_rewritten(earlier, now))


def _was_rewritten(earlier, now):
    # type: (Dict[str, int], Dict[str, int]) -> bool
    """Return whether a compaction may have replaced files. It leaves nothing in place of files whose values were all deleted."""
    gone = [name for name in earlier if name not in now]
    if any(name.endswith(TSM) for name in gone):
        return True
    has_successor = any(name.endswith(TSM) and name not in earlier for name in now)
    return bool(gone) and (has_successor or not now)


def _shard_directories(top):
    # type: (str) -> Dict[str, str]
    """Return the directories TOP/DATABASE/POLICY/ID by id."""
    directories = {}  # type: Dict[str, str]
    for database in _subdirectories(top):
        if os.path.basename(database) == "_internal":
            continue
        for policy in _subdirectories(database):
            if os.path.basename(policy) == "_series":  # its partitions are numbered too
                continue
            directories.update((os.path.basename(shard), shard) for shard in _subdirectories(policy))
    return directories


def _subdirectories(directory):
    # type: (str) -> List[str]
    try:
        paths = [os.path.join(directory, name) for name in os.listdir(directory)]
    except OSError:  # without its shards, nothing is excused
        return []
    return [path for path in paths if os.path.isdir(path)]


def _file_sizes(directory):
    # type: (str) -> Dict[str, int]
    """Empty files are left out, because each start opens a new WAL segment."""
    sizes = {}
    for name in os.listdir(directory):
        if not name.endswith(SUFFIXES):
            continue
        try:
            size = os.path.getsize(os.path.join(directory, name))
        except OSError:  # a compaction has just removed it
            continue
        if size:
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

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Moves shards between the directories of InfluxDB 1.x and 2.x. Both read the same TSM, tombstone and WAL files.

Only those files move, because a server rebuilds the indexes. In a rollback, carry_back() gives a shard of 1.x the files
that it has in 2.x. It deletes none: what it replaces is moved aside. It can be repeated after a kill.
Until the upgrade is verified, 2.x may have lost values, so 1.x also keeps its own TSM files.

Files are compared by name, size and modification time, not by content. Empty files are ignored.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._host import files, links
from ..._host.paths import list_dir, move_aside, os_path
from ..api.metadata import INTERNAL
from ..formats import tombstones, tsm_file, wal
from ..formats.series_file import SERIES
from ..snapshot import mirror
from ..snapshot.snapshot import file_path, is_same_file
from ..storage import field_index, reindex

STORED = (tsm_file.SUFFIX, tombstones.SUFFIX, wal.SUFFIX)
"""Suffixes of the files that hold a shard's writes and deletes."""


def is_derived(path):
    # type: (str) -> bool
    """Return whether a path, relative to a data or WAL directory, stays behind: an index, or monitoring data."""
    names = path.split(os.sep)  # DATABASE/POLICY/SHARD/FILE
    if names[0] == INTERNAL:
        return True
    if len(names) > 1 and names[1] == SERIES:
        return True
    # The server rebuilds all indexes. Without fields.idx, it also repeats a rebuild that was interrupted.
    is_inside_shard = len(names) > mirror.SHARD_DEPTH
    return is_inside_shard and not path.endswith(STORED)


def make_owned(path, owner):
    # type: (str, dict[str, t.Any]) -> None
    """Create a directory and its missing parents. owner: a result of files.ownership()."""
    if not os.path.isdir(path):
        make_owned(os.path.dirname(path), owner)
        links.make_dirs(path, 0o700)
        files.restore_owner(dict(owner, path=path, below=False))


def missing_bytes(new, source, old, target):
    # type: (dict[str, str], str, dict[str, str], str) -> int
    """Return the size of the files in a policy of 2.x whose names its counterpart in 1.x lacks.

    new, old: the parts of 2.x and 1.x. source, target: the policy's path in each.
    """
    total = 0
    for shard_id in list_dir(os.path.join(new["data"], source)):
        v1_files = _stored_files(old, os.path.join(target, shard_id))
        v2_files = _stored_files(new, os.path.join(source, shard_id))
        total += sum(info.st_size for name, info in v2_files.items() if name not in v1_files)
    return total


def carry_back(new, source, old, target, is_verified, uses_tsi1):
    # type: (dict[str, str], str, dict[str, str], str, bool, bool) -> bool
    """Give a shard of 1.x the files of its counterpart in 2.x; return whether that has changed it.

    new, old: the parts of 2.x and 1.x. source, target: the shard's path in each.
    is_verified: the upgrade was verified. uses_tsi1: the index type that 1.x is configured for.
    """
    source = os_path(source)
    target = os_path(target)
    if not os.path.isdir(os.path.join(new["data"], source)):  # never written to, or lost
        return False
    v2_files = _stored_files(new, source)
    v1_files = _stored_files(old, target)
    staying = _staying(v1_files, v2_files, is_verified)
    to_add = set(v2_files) - staying
    to_remove = set(v1_files) - set(v2_files) - staying
    if not to_add and not to_remove:
        return False
    if not to_add and not is_verified:  # 2.x only lacks files, and may have lost them
        return False

    owner = files.ownership(old["data"])
    for part in ("data", "wal"):
        make_owned(os.path.join(old[part], target), owner)
    _reset_indexes(old["data"], target, wants_tsi1=uses_tsi1 and not v1_files)

    # Removals come first: after an interruption, only a missing file marks the shard as unfinished.
    for name in sorted(to_remove):
        _move_file_aside(old, target, name)
    for name in sorted(to_add):
        _move_file_aside(old, target, name)
        path = file_path(old, target, name)
        partial = path + ".tmp"
        files.remove_file(partial)
        mirror.link_or_copy(file_path(new, source, name), partial, v2_files[name])
        links.rename(partial, path)
    for part in ("data", "wal"):
        files.sync_tree(os.path.realpath(os.path.join(old[part], target)))
    return True


def _stored_files(dirs, shard):
    # type: (dict[str, str], str) -> dict[str, os.stat_result]
    """Return a shard's TSM, tombstone and WAL files by name, except empty ones."""
    names = list_dir(os.path.join(dirs["data"], shard)) + list_dir(os.path.join(dirs["wal"], shard))
    stored = {}
    for name in names:
        if name.endswith(STORED):
            info = os.stat(file_path(dirs, shard, name))
            if info.st_size:
                stored[name] = info
    return stored


def _staying(v1_files, v2_files, is_verified):
    # type: (dict[str, os.stat_result], dict[str, os.stat_result], bool) -> set[str]
    """Return the names of the files of 1.x that stay as they are."""
    staying = set()
    for name, info in v1_files.items():
        if name in v2_files and is_same_file(v2_files[name], {"size": info.st_size, "mtime": info.st_mtime}):
            staying.add(name)
        elif not is_verified and _holds_original_data(name, v2_files):
            # The later files sort after it, and so override its values.
            staying.add(name)
    return staying


def _holds_original_data(name, v2_files):
    # type: (str, dict[str, os.stat_result]) -> bool
    """Return whether a file of 1.x is a TSM file, or a tombstone file of which 2.x has no later version."""
    if name.endswith(tombstones.SUFFIX):
        return name not in v2_files
    return name.endswith(tsm_file.SUFFIX)


def _reset_indexes(data_dir, shard, wants_tsi1):
    # type: (str, str, bool) -> None
    """Make 1.x rebuild a shard's indexes. A tsi1 shard stays one, and another becomes one only if wants_tsi1."""
    shard_dir = os.path.join(data_dir, shard)
    if os.path.isdir(os.path.join(shard_dir, reindex.INDEX)) or wants_tsi1:
        reindex.empty_index(shard_dir, data_dir)
    field_index.remove(shard_dir, data_dir)


def _move_file_aside(dirs, shard, name):
    # type: (dict[str, str], str, str) -> None
    """Move a shard's file out of the data or WAL directory, if it exists."""
    path = file_path(dirs, shard, name)
    if os.path.lexists(path):
        part = "wal" if name.endswith(wal.SUFFIX) else "data"
        move_aside(path, dirs[part])

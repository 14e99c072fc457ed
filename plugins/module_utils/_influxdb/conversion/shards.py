# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Moves shards between the directories of InfluxDB 1.x and 2.x. Both read the same TSM, tombstone and WAL files."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._host import files, links
from ..._host.paths import list_dir, move_aside, os_path
from ..api.metadata import INTERNAL
from ..formats import tombstones, tsm_file, wal
from ..formats.series_file import SERIES
from ..snapshot import mirror
from ..snapshot.snapshot import file_path, is_same_file
from ..storage import reindex

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

STORED = (tsm_file.SUFFIX, tombstones.SUFFIX, wal.SUFFIX)


def is_derived(path):
    # type: (str) -> bool
    """Return whether a path below a data or WAL directory stays behind.

    The server rebuilds all indexes. Without fields.idx, it also repeats a rebuild that was interrupted.
    """
    parts = path.split(os.sep)
    return (
        parts[0] == INTERNAL
        or parts[1:2] == [SERIES]
        or (len(parts) > mirror.SHARD_DEPTH and not parts[-1].endswith(STORED))
    )


def make_owned(path, owner):
    # type: (str, Dict[str, Any]) -> None
    """Create a directory and its missing parents. owner: a result of files.ownership()."""
    if not os.path.isdir(path):
        make_owned(os.path.dirname(path), owner)
        links.make_dirs(path, 0o700)
        files.restore_owner(dict(owner, path=path, below=False))


def _stored(dirs, shard):
    # type: (Dict[str, str], str) -> Dict[str, os.stat_result]
    names = [
        name for part in ("data", "wal") for name in list_dir(os.path.join(dirs[part], shard)) if name.endswith(STORED)
    ]
    found = {name: os.stat(file_path(dirs, shard, name)) for name in names}
    return {name: info for name, info in found.items() if info.st_size}


def missing_bytes(new, source, old, target):
    # type: (Dict[str, str], str, Dict[str, str], str) -> int
    """Return the size of the files in a policy of 2.x whose names its counterpart lacks."""
    total = 0
    for number in list_dir(os.path.join(new["data"], source)):
        present = _stored(old, os.path.join(target, number))
        total += sum(
            info.st_size for name, info in _stored(new, os.path.join(source, number)).items() if name not in present
        )
    return total


def carry_back(new, source, old, target, is_verified, uses_tsi1):
    # type: (Dict[str, str], str, Dict[str, str], str, bool, bool) -> bool
    """Give a shard of 1.x the files of its counterpart; return whether they differed. What that replaces is moved aside.

    new, old: the parts of 2.x and 1.x. source, target: the shard's path in each. Until the upgrade is verified, 2.x may have lost
    values, so the TSM files of 1.x stay. The later files sort after them, and so override their values.
    """
    source, target = os_path(source), os_path(target)
    if not os.path.isdir(os.path.join(new["data"], source)):  # never written to, or lost
        return False
    wanted, present = _stored(new, source), _stored(old, target)
    same = [name for name in wanted if name in present and is_same_file(wanted[name], _entry(present[name]))]
    stays = [name for name in present if not is_verified and _is_original(name, wanted)]
    added, removed = set(wanted).difference(same, stays), set(present).difference(same, stays)
    if not added and (not removed or not is_verified):
        return False
    directory, owner = os.path.join(old["data"], target), files.ownership(old["data"])
    for part in ("data", "wal"):
        make_owned(os.path.join(old[part], target), owner)
    if os.path.isdir(os.path.join(directory, reindex.INDEX)) or (uses_tsi1 and not present):
        reindex.empty_index(directory, old["data"])
    reindex.remove_field_index(directory, old["data"])
    for name in sorted(removed - added) + sorted(
        added
    ):  # after an interruption, only a missing file marks the shard as unfinished
        path = file_path(old, target, name)
        if os.path.lexists(path):
            move_aside(path, old["wal" if name.endswith(wal.SUFFIX) else "data"])
        if name in added:
            partial = path + ".tmp"
            files.remove_file(partial)
            mirror.link_or_copy(file_path(new, source, name), partial, wanted[name])
            links.rename(partial, path)
    for part in ("data", "wal"):
        files.sync_tree(os.path.realpath(os.path.join(old[part], target)))
    return True


def _entry(info):
    # type: (os.stat_result) -> Dict[str, Any]
    return {"size": info.st_size, "mtime": info.st_mtime}


def _is_original(name, later):
    # type: (str, Dict[str, Any]) -> bool
    """Return whether a file is a TSM file, or a tombstone file without a later version."""
    return name.endswith(tsm_file.SUFFIX) or (name.endswith(tombstones.SUFFIX) and name not in later)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Give the old version indexes that it can read after a rollback, without changing their type.

From 1.5, a shard with an index directory is a tsi1 shard, and a shard without fields.idx has all keys of its TSM files and WAL added to
its index at startup (NewIndex and LoadMetadataIndex in tsdb). So the old server rebuilds an emptied index itself, and writes fields.idx
when it is done. 1.4 needs its influx_inspect for that, and 1.3 cannot do it at all.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._host import files, links
from ..._host.error_output import failure_text
from ..._host.paths import list_dir, move_aside, os_path, path_text
from ..formats.series_file import COMPACTS_SINCE, SERIES, is_compacted
from . import field_index

try:
    from typing import Any, Callable, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

TSI_FORMATS = ((1, 4), (1, 5), (1, 7))
"""Versions whose tsi1 files earlier ones misread. 1.7 changed the content without changing the format number."""

INMEM2TSI_SINCE = (1, 4)
SERVER_REBUILDS_SINCE = (1, 5)
INDEX = "index"


def tsi_format_changes(old, new):
    # type: (Tuple[int, ...], Tuple[int, ...]) -> bool
    """Return whether version old cannot use the tsi1 files of version new."""
    return any(old < since <= new for since in TSI_FORMATS)


class Reindex(object):
    """The indexes of one stopped server. params: the storage option of node_swap. Safe to repeat after an interruption."""

    def __init__(self, params, old, new, run_command):
        # type: (Dict[str, Any], Tuple[int, ...], Tuple[int, ...], Callable[..., Any]) -> None
        self.data = os_path(params["data_dir"])
        self.wal = os_path(params["wal_dir"])
        self.configured = params["index_version"]
        self.old = old
        self.new = new
        self.run_command = run_command

    def run(self, note):
        # type: (Callable[[str], None]) -> bool
        """Reset the index of every database that needs it; return whether any did."""
        results = {}  # type: Dict[str, List[str]]
        for database in _directories(self.data):
            result = self._database(database)
            if result:
                results.setdefault(result, []).append(path_text(os.path.basename(database)))
        for result, names in sorted(results.items()):
            note(
                "{0}: {1}; the replaced files are in {2}.dbfleet-aside".format(
                    ", ".join(names), result, path_text(self.data).rstrip("/")
                )
            )
        return bool(results)

    def _database(self, database):
        # type: (str) -> str
        """Reset one database if necessary, and describe the result."""
        shards = _shards(database)
        on_disk = [os.path.isdir(os.path.join(shard, INDEX)) for shard in shards]
        compacted = self.new >= COMPACTS_SINCE and is_compacted(database)
        if not compacted and not (any(on_disk) and tsi_format_changes(self.old, self.new)):
            return self._apply_field_logs(shards)
        self._apply_field_logs(shards)
        tsi1 = any(on_disk) and (all(on_disk) or self.configured == "tsi1")
        result = self._to_tsi1(shards) if tsi1 else self._to_inmem(shards)
        if not compacted:
            return result
        # Last, because the series file is what tells a resumed rollback that the indexes are unreliable.
        move_aside(os.path.join(database, SERIES), self.data)
        return "compacted series file replaced, " + result

    def _apply_field_logs(self, shards):
        # type: (List[str]) -> str
        applied = [
            shard
            for shard in shards
            if self.old < field_index.LOG_SINCE <= self.new and field_index.apply_log(shard, self.data)
        ]
        return "field index converted" if applied else ""

    def _to_inmem(self, shards):
        # type: (List[str]) -> str
        for shard in shards:
            remove_index(shard, self.data)
        return "index rebuilt as inmem"

    def _to_tsi1(self, shards):
        # type: (List[str]) -> str
        if self.old < INMEM2TSI_SINCE:
            return self._to_inmem(shards) + " (this version cannot build tsi1 from existing data)"
        for shard in shards:
            if self.old >= SERVER_REBUILDS_SINCE:
                empty_index(shard, self.data)
                continue
            error = self._inmem2tsi(shard)
            if error:
                return self._to_inmem(shards) + " (influx_inspect inmem2tsi failed: {0})".format(error)
        return "index rebuilt as tsi1"

    def _inmem2tsi(self, shard):
        # type: (str) -> str
        """Build the index with the tool of 1.4; return its error, if any."""
        remove_index(shard, self.data)
        wal = os.path.join(self.wal, os.path.relpath(shard, self.data))
        # The tool requires an existing WAL directory, and reads only the *.wal files in it.
        result = self.run_command(
            ["influx_inspect", "inmem2tsi", "-datadir", shard, "-waldir", wal if os.path.isdir(wal) else shard]
        )
        files.remove_entry(os.path.join(shard, ".index"))
        _own_index(shard)
        return failure_text(result) if result.rc != 0 or not os.path.isdir(os.path.join(shard, INDEX)) else ""


def remove_index(shard, data_dir):
    # type: (str, str) -> None
    if os.path.lexists(os.path.join(shard, INDEX)):
        move_aside(os.path.join(shard, INDEX), data_dir)


def remove_field_index(shard, data_dir):
    # type: (str, str) -> None
    for name in list_dir(shard):
        if name.startswith(field_index.INDEX):
            move_aside(os.path.join(shard, name), data_dir)


def empty_index(shard, data_dir):
    # type: (str, str) -> None
    """The field index goes first: next to it, an empty index would hide the shard's data. The directory stays, as it sets the type."""
    remove_field_index(shard, data_dir)
    index = os.path.join(shard, INDEX)
    for name in list_dir(index):
        move_aside(os.path.join(index, name), data_dir)
    links.make_dirs(index, 0o755)
    _own_index(shard)


def _own_index(shard):
    # type: (str) -> None
    files.restore_owner(dict(files.ownership(shard), path=os.path.join(shard, INDEX), below=True))


def _directories(parent):
    # type: (str) -> List[str]
    return [path for path in (os.path.join(parent, name) for name in list_dir(parent)) if os.path.isdir(path)]


def _shards(database):
    # type: (str) -> List[str]
    policies = [path for path in _directories(database) if os.path.basename(path) != SERIES]
    return [path for policy in policies for path in _directories(policy) if os.path.basename(path).isdigit()]

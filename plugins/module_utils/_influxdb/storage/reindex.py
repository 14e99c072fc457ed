# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives the old version indexes that it can read after a rollback, of the same type where that is possible.

A database's indexes are reset if the new version has compacted its series file, or writes another tsi1 format.
The replaced files are moved aside. TSM and WAL files are never touched, and every step can be repeated after a kill.

From 1.5, a shard with an index directory is a tsi1 shard, and a shard without fields.idx has all keys of its TSM files
and WAL added to its index at startup (NewIndex and LoadMetadataIndex in tsdb). So the old server rebuilds an emptied
index itself, and writes fields.idx when it is done. 1.4 needs its influx_inspect for that, and 1.3 cannot do it at all.
Where tsi1 cannot be rebuilt, the database gets inmem.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._host import files, links
from ..._host.error_output import failure_text
from ..._host.paths import list_dir, move_aside, os_path, path_text
from ..._version_rules.influxdb import BUILDS_TSI1, COMPACTS_SERIES_FILES, FIELD_INDEX_LOG, SERVER_REBUILDS_TSI1, TABLE
from ..formats.series_file import SERIES, is_compacted
from . import field_index

INDEX = "index"


def tsi_format_changes(old, new):
    # type: (tuple[int, ...], tuple[int, ...]) -> bool
    """Return whether version old cannot use the tsi1 files of version new."""
    return TABLE.is_crossed("new_tsi1_format", old, new)


class Reindex(object):
    """The indexes of one stopped server. params: the storage option of node_swap. old: the version that will start."""

    def __init__(self, params, old, new, run_command):
        # type: (dict[str, t.Any], tuple[int, ...], tuple[int, ...], t.Callable[..., t.Any]) -> None
        self.data = os_path(params["data_dir"])
        self.wal = os_path(params["wal_dir"])
        self.configured_type = params["index_version"]
        self.old = old
        self.new = new
        self.run_command = run_command

    def run(self, note):
        # type: (t.Callable[[str], None]) -> bool
        """Reset or convert the indexes of every database that needs it; return whether any did."""
        databases_by_outcome = {}  # type: dict[str, list[str]]
        for database in _directories(self.data):
            outcome = self._reindex_database(database)
            if outcome:
                databases_by_outcome.setdefault(outcome, []).append(path_text(os.path.basename(database)))
        for outcome, names in sorted(databases_by_outcome.items()):
            message = "{0}: {1}; the replaced files are in {2}.dbfleet-aside"
            note(message.format(", ".join(names), outcome, path_text(self.data).rstrip("/")))
        return bool(databases_by_outcome)

    def _reindex_database(self, database):
        # type: (str) -> str
        """Make one database's indexes readable. Return what was done, or "" if nothing was needed."""
        shards = _shards(database)
        tsi1_shards = [shard for shard in shards if os.path.isdir(os.path.join(shard, INDEX))]
        # 1.8 can crash on a series file that a later version has compacted.
        has_compacted_series = COMPACTS_SERIES_FILES.applies_to(self.new) and is_compacted(database)
        has_newer_format = bool(tsi1_shards) and tsi_format_changes(self.old, self.new)

        had_field_logs = self._remove_unmerged_field_indexes(shards)
        if not has_compacted_series and not has_newer_format:
            return "field index rebuilt after an unclean stop" if had_field_logs else ""

        if not tsi1_shards:
            outcome = self._to_inmem(shards)
        elif tsi1_shards == shards or self.configured_type == "tsi1":
            outcome = self._to_tsi1(shards)
        else:  # shards of both types, on a server that is configured for inmem
            outcome = self._to_inmem(shards)
        if not has_compacted_series:
            return outcome
        # Last, because the series file is what tells a resumed rollback that the indexes are unreliable.
        move_aside(os.path.join(database, SERIES), self.data)
        return "compacted series file replaced, " + outcome

    def _remove_unmerged_field_indexes(self, shards):
        # type: (list[str]) -> bool
        """Move aside the field indexes with a log that only the new version reads. Return whether there were any."""
        if not FIELD_INDEX_LOG.is_crossed(self.old, self.new):
            return False
        had_log = False
        for shard in shards:
            if field_index.remove_if_unmerged(shard, self.data):
                had_log = True
        return had_log

    def _to_inmem(self, shards):
        # type: (list[str]) -> str
        """Remove the tsi1 indexes, and return the outcome."""
        for shard in shards:
            remove_index(shard, self.data)
        return "index rebuilt as inmem"

    def _to_tsi1(self, shards):
        # type: (list[str]) -> str
        """Have the tsi1 indexes rebuilt, or else fall back to inmem for all shards. Return the outcome."""
        if not BUILDS_TSI1.applies_to(self.old):
            return self._to_inmem(shards) + " (this version cannot build tsi1 from existing data)"
        for shard in shards:
            if SERVER_REBUILDS_TSI1.applies_to(self.old):
                empty_index(shard, self.data)
                continue
            error = self._inmem2tsi(shard)
            if error:
                return self._to_inmem(shards) + " (influx_inspect inmem2tsi failed: {0})".format(error)
        return "index rebuilt as tsi1"

    def _inmem2tsi(self, shard):
        # type: (str) -> str
        """Build the index with the tool of 1.4. Return its error, or ""."""
        remove_index(shard, self.data)
        wal_dir = os.path.join(self.wal, os.path.relpath(shard, self.data))
        if not os.path.isdir(wal_dir):
            # The tool requires an existing WAL directory, and reads only the *.wal files in it.
            wal_dir = shard
        result = self.run_command(["influx_inspect", "inmem2tsi", "-datadir", shard, "-waldir", wal_dir])
        files.remove_entry(os.path.join(shard, ".index"))
        _own_index(shard)
        if result.rc == 0 and os.path.isdir(os.path.join(shard, INDEX)):
            return ""
        return failure_text(result)


def remove_index(shard, data_dir):
    # type: (str, str) -> None
    """Move a shard's tsi1 index aside, if it has one."""
    if os.path.lexists(os.path.join(shard, INDEX)):
        move_aside(os.path.join(shard, INDEX), data_dir)


def empty_index(shard, data_dir):
    # type: (str, str) -> None
    """Give a shard an empty tsi1 index, which the server fills. The directory stays, because it sets the type."""
    # The field index goes first: next to it, an empty index would hide the shard's data.
    field_index.remove(shard, data_dir)
    index = os.path.join(shard, INDEX)
    for name in list_dir(index):
        move_aside(os.path.join(index, name), data_dir)
    links.make_dirs(index, 0o755)
    _own_index(shard)


def _own_index(shard):
    # type: (str) -> None
    """Give the index the owner and mode of its shard."""
    files.restore_owner(dict(files.ownership(shard), path=os.path.join(shard, INDEX), below=True))


def _directories(parent):
    # type: (str) -> list[str]
    paths = [os.path.join(parent, name) for name in list_dir(parent)]
    return [path for path in paths if os.path.isdir(path)]


def _shards(database):
    # type: (str) -> list[str]
    """Return the directories of a database's shards."""
    shards = []
    for policy in _directories(database):
        if os.path.basename(policy) != SERIES:
            shards += [path for path in _directories(policy) if os.path.basename(path).isdigit()]
    return shards

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What InfluxDB needs done to its data while a swap has it stopped: shards and metastore in the form that the new release reads.

0.10 and 0.11 keep the metastore in raft.db, later releases in meta.db, and neither understands the other's: a later one does not start
where there is a raft.db, and 0.11 starts empty where there is none. Shards in the formats b1 and bz1 are read by no release from 0.11 on.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.paths import local, move_aside, plain
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metastore.backup import RAFT
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metastore.completeness import shards_on_disk
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metastore.parser import load, shards_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metastore.restore import (
    META_DB,
    refuse_stale,
    restore,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage.shard_conversion import Conversion
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.data import DataChange

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

RESTORE_LIMIT = 300
"""Seconds that the new program may take to read the backup; it takes far less than one."""


def data_changes(parameters, folder, run_command, clock):
    # type: (Dict[str, Any], str, Callable[..., Any], Callable[[], float]) -> List[DataChange]
    """Those that the options shards and metastore of node_swap ask for, in their order; folder: where the copies of the swap are."""
    changes = []  # type: List[DataChange]
    if parameters["shards"]:
        changes.append(Shards(Conversion(parameters["shards"], run_command)))
    if parameters["metastore"]:
        changes.append(Metastore(parameters["metastore"], folder, run_command, clock))
    return changes


class Shards(DataChange):
    """The conversion of shards to tsm1. It may take hours."""

    step = "shards"

    def __init__(self, conversion):
        # type: (Conversion) -> None
        self.conversion = conversion

    def refuse(self):
        # type: () -> None
        self.conversion.refuse()

    def is_unfinished(self):
        # type: () -> bool
        return self.conversion.is_unproved()

    def is_to_be_undone(self):
        # type: () -> bool
        return bool(self.conversion.undoable())

    def perform(self, note):
        # type: (Callable[[str], None]) -> bool
        made = self.conversion.convert()
        for line in made.get("notes", []):
            note(line)
        if made.get("shards"):
            note(
                "{0} shards with {points} points were converted to tsm1 ({filtered} values that are no numbers left out); "
                "their former files, {bytes} bytes, are in {1}: remove them when they are no longer wanted".format(
                    len(made["shards"]), plain(self.conversion.kept), **made
                )
            )
        return bool(made)

    def undo(self, note):
        # type: (Callable[[str], None]) -> bool
        """Comes before the metadata is put back: as long as that is the new release's, the old one does not start on half of the shards."""
        if not self.conversion.kept_any():
            return False
        stay = self.conversion.undo()
        if stay:
            note(
                "{0} shards stay converted to tsm1, for points were written to them or deleted since; their former files are "
                "in {1}".format(len(stay), plain(self.conversion.kept))
            )
        return True


class Metastore(DataChange):
    """The metastore of one node. params: the option metastore of node_swap; folder: where its former state is kept."""

    step = "metastore"

    def __init__(self, params, folder, run_command, clock):
        # type: (Dict[str, Any], str, Callable[..., Any], Callable[[], float]) -> None
        self.params = params
        self.folder = folder
        self.run_command = run_command
        self.clock = clock
        self.meta = os.path.realpath(local(params["meta_dir"]))

    def needs_copy(self):
        # type: () -> bool
        """Is there the new release's form? 0.10 and 0.11 never make it."""
        return os.path.exists(os.path.join(self.meta, META_DB))

    is_to_be_undone = needs_copy

    def refuse_stale(self):
        # type: () -> None
        if not self.needs_copy():
            refuse_stale(os.path.join(self.meta, RAFT), self.params["raft_sha256"])

    def perform(self, note):
        # type: (Callable[[str], None]) -> bool
        keep = os.path.join(self.folder, "metastore")
        params = dict(self.params, keep=keep, timeout=RESTORE_LIMIT)
        return bool(restore(params, self.run_command, self.clock)["changed"])

    def undo(self, note):
        # type: (Callable[[str], None]) -> bool
        """Move away the shards that the former metastore does not know; the copy of the metadata folder brings that one back.

        The old release would give their numbers to shards of its own, and answer with what lies in them.
        """
        if not self.needs_copy():
            return False
        folders = [local(self.params[name]) for name in ("data_dir", "wal_dir")]
        unknown = shards_on_disk(folders) - shards_of(load(local(self.params["backup"])), deleted=True)
        moved = []
        for folder in folders:
            for database, policy, number in sorted(unknown):
                shard = os.path.join(folder, local(database), local(policy), str(number))
                if os.path.lexists(shard):
                    moved.append(move_aside(shard, folder))
        if moved:
            note("shards that the old release does not know were moved away: {0}".format(", ".join(moved)))
        return bool(moved)

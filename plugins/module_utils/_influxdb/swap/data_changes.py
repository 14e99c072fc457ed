# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The data migrations that a swap runs while InfluxDB is stopped: b1 and bz1 shards to tsm1, and raft.db to meta.db.

Both keep the original files for a rollback. That returns the shards to their old format, except those that have changed
since: they stay tsm1. Once meta.db exists, a rollback needs the swap's backup of the metadata, and moves aside the
shards that this does not know. It deletes none of them.

The metastore migration is refused for the member of a cluster, and if raft.db has changed since its backup was taken.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import move_aside, os_path, path_text
from ..._swap.data import DataChange
from ..._text import plural
from ..formats.meta_file import content_of, load, metastore_in, parse_metastore, shards_of
from ..metastore.backup import META_DB, RAFT
from ..metastore.completeness import shards_on_disk
from ..metastore.effects import MIGRATION_STEP, Disk, Effects, is_blank, is_foreign
from ..metastore.restore import Restore, refuse_cluster, refuse_stale
from ..metastore.source import Source
from ..storage.shard_conversion import Conversion

RESTORE_LIMIT = 300
"""Timeout in seconds for influxd restore, which normally takes under a second."""


def data_changes(parameters, directory, run_command, clock):
    # type: (dict[str, t.Any], str, t.Callable[..., t.Any], t.Callable[[], float]) -> list[DataChange]
    """Return the migrations that node_swap's options request, in order. directory is the swap's backup directory."""
    changes = []  # type: list[DataChange]
    if parameters["shards"]:
        changes.append(Shards(Conversion(parameters["shards"], run_command)))
    if parameters["metastore"]:
        changes.append(Metastore(parameters["metastore"], directory, run_command, clock))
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
        return self.conversion.is_unverified()

    def needs_undo(self):
        # type: () -> bool
        return bool(self.conversion.undoable())

    def perform(self, note):
        # type: (t.Callable[[str], None]) -> bool
        result = self.conversion.convert()
        for line in result.get("notes", []):
            note(line)
        if result.get("shards"):
            note(self._summary(result))
        return bool(result)

    def _summary(self, result):
        # type: (dict[str, t.Any]) -> str
        """Return the note on a conversion that has converted shards."""
        message = (
            "{0} with {1} converted to tsm1 (NaN and infinite values dropped: {filtered}); "
            "the original files, {bytes:,} bytes, are in {2}: remove them when you no longer need a rollback"
        )
        shards = plural(len(result["shards"]), "shard")
        points = plural(result["points"], "point")
        kept = path_text(self.conversion.kept)
        return message.format(shards, points, kept, filtered=result["filtered"], bytes=result["bytes"])

    def undo(self, note):
        # type: (t.Callable[[str], None]) -> bool
        """Put back the original files of the shards that have not changed since their conversion.

        This runs before the metadata is restored, so that the old version cannot start on half-restored shards.
        """
        if not self.conversion.kept_any():
            return False
        changed_shards = self.conversion.undo()
        for text in self.conversion.notes:
            note(text)
        if changed_shards:
            message = "{0} left as tsm1 because of later writes or deletes; the original files are in {1}"
            note(message.format(plural(len(changed_shards), "shard"), path_text(self.conversion.kept)))
        return True


class Metastore(DataChange):
    """The metastore migration. params is node_swap's option metastore, and directory receives the original state."""

    step = MIGRATION_STEP

    def __init__(self, params, directory, run_command, clock):
        # type: (dict[str, t.Any], str, t.Callable[..., t.Any], t.Callable[[], float]) -> None
        self.params = params
        self.directory = directory
        self.run_command = run_command
        self.clock = clock
        self.meta_dir = os.path.realpath(os_path(params["meta_dir"]))

    def _is_migrated(self):
        # type: () -> bool
        """Return whether meta.db exists, which 0.10 and 0.11 never create."""
        return os.path.exists(os.path.join(self.meta_dir, META_DB))

    def _old_metastore(self):
        # type: () -> dict[str, t.Any]
        return load(os_path(self.params["backup"]))

    def needs_copy(self):
        # type: () -> bool
        return self._is_migrated()

    def needs_undo(self):
        # type: () -> bool
        return self._is_migrated()

    def has_later_changes(self):
        # type: () -> bool
        try:
            current = content_of(os.path.join(self.meta_dir, META_DB))
            backup = metastore_in(content_of(os_path(self.params["backup"])))
            if is_foreign(current, backup) and is_blank(parse_metastore(current)):  # it started without its metadata
                return False
            disk = Disk(shards_on_disk(self._shard_dirs()), is_guessed=False, dropped=set())
            return not Effects(current, backup, disk, self.clock()).are_none()
        except (FleetError, EnvironmentError):  # no version serves from such a file, and a rollback sets it aside
            return False

    def _shard_dirs(self):
        # type: () -> list[str]
        return [os_path(self.params["data_dir"]), os_path(self.params["wal_dir"])]

    def refuse(self):
        # type: () -> None
        # The cluster may have formed since preflight.
        refuse_cluster(self._old_metastore())

    def refuse_stale(self):
        # type: () -> None
        if not self._is_migrated():
            refuse_stale(os.path.join(self.meta_dir, RAFT), self.params["raft_sha256"])

    def perform(self, note):
        # type: (t.Callable[[str], None]) -> bool
        keep = os.path.join(self.directory, "metastore")
        params = dict(self.params, keep=keep, timeout=RESTORE_LIMIT)
        source = Source(os_path(self.params["backup"]), self.params["sha256"])
        migration = Restore(params, source, self.run_command, self.clock)
        if migration.is_restored():
            return False
        migration.refuse()
        migration.perform()
        return True

    def undo(self, note):
        # type: (t.Callable[[str], None]) -> bool
        """Move aside the shards that the old metastore lacks.

        The old version would reuse their ids and serve their contents.
        """
        if not self._is_migrated():
            return False
        directories = self._shard_dirs()
        unknown_shards = shards_on_disk(directories) - shards_of(self._old_metastore(), deleted=True)
        moved = []
        for directory in directories:
            for database, policy, shard_id in sorted(unknown_shards):
                shard_dir = os.path.join(directory, os_path(database), os_path(policy), str(shard_id))
                if os.path.lexists(shard_dir):
                    moved.append(move_aside(shard_dir, directory))
        if moved:
            note("shards that the old version does not know were moved away: {0}".format(", ".join(moved)))
        return bool(moved)

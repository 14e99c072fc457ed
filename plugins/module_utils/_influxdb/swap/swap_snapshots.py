# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes a snapshot before every start of the service during a swap, and has the start captured.

Most of a snapshot is prepared while the server still runs; only the rest is downtime. In an upgrade, preparing also
refuses new damage in TSM files, and files that were deleted under the server, unless the data check has listed them.
A snapshot that fails is discarded. That stops an upgrade, but a rollback only notes it and goes on.

The snapshot precedes every edit of the server's files. A conversion or restore that comes first keeps the originals.

Each snapshot removes the verdict of the last verification, which does not hold for the next start. A rollback first
saves the upgrade's verdict under another name. Snapshots are not flushed to disk before seal().
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._evidence import sentences_of
from ..._host.files import remove_entry, sync_tree
from ..._host.store import read_json
from ..._swap.data import DataChange, Snapshots  # noqa: F401 (read by type comments)
from ..formats import integrity
from ..snapshot import snapshot
from ..snapshot.restore import Restore
from ..v2.downgrade import Downgrade
from ..verify import rounds, start


def from_options(parameters, backup_dir, probe):
    # type: (dict[str, t.Any], str, t.Any) -> tuple[list[DataChange], Snapshots]
    """Return the data changes and the snapshots that the option snapshot of node_swap asks for."""
    dirs = snapshot.directories(parameters["snapshot"])
    is_restore_requested = parameters["snapshot"]["restore"] and parameters["state"] == "restored"
    restore = Restore(dirs, backup_dir, is_restore_requested)

    changes = []  # type: list[DataChange]
    # Without a request, an interrupted restore may have to be finished. Without a snapshot, a request must be refused.
    if restore.source or restore.is_requested:
        changes.append(restore)
    if "bolt" in dirs:
        changes.append(Downgrade(dirs, backup_dir, parameters["token"] or ""))
    return changes, SwapSnapshots(dirs, backup_dir, probe, restore)


class SwapSnapshots(Snapshots):
    """The snapshots of one swap.

    probe: that of the server's API. restore: the change of the same swap that can bring back the old data.
    """

    def __init__(self, dirs, backup_dir, probe, restore):
        # type: (dict[str, str], str, t.Any, DataChange) -> None
        self._dirs = dirs
        self._backup_dir = backup_dir
        self._probe = probe
        self._restore = restore
        self._builder = None  # type: t.Optional[snapshot.Builder]
        self._taken = []  # type: list[snapshot.Snapshot]
        # Reports a failed snapshot. Only a rollback has this function.
        self._warn = None  # type: t.Optional[t.Callable[[str], None]]

    def _is_rollback(self):
        # type: () -> bool
        return self._warn is not None

    def begin_rollback(self, note):
        # type: (t.Callable[[str], None]) -> None
        """Discard an unfinished snapshot, and set the upgrade's verdict aside: the rollback needs one of its own."""
        self._warn = note
        self._discard_unfinished()
        for name in snapshot.VERDICTS:
            verdict = os.path.join(self._backup_dir, name)
            if os.path.exists(verdict):
                os.rename(verdict, os.path.join(self._backup_dir, snapshot.UPGRADE_VERDICT))

    def prepare(self):
        # type: () -> None
        """Mirror the running server, unless a rollback is about to replace its data."""
        if self._is_rollback() and self._restore.needs_undo():
            return
        with self._handling_failure():
            builder = self._building()
            builder.prepare()
            if self._is_rollback():
                builder.note_removed_files()
                return
            # This is the last chance to notice damage while the old process still serves the data.
            builder.check_new_files()
            self._refuse_removed_files(builder.dirs)
            builder.prepare()  # what the server has written during these checks

    def _refuse_removed_files(self, dirs):
        # type: (dict[str, str]) -> None
        """Raise FleetError if the server has deleted files open that the data check did not list."""
        accepted = read_json(os.path.join(self._backup_dir, snapshot.CHECKED)).get("removed", ())

        def newly_removed():
            # type: () -> list[str]
            problems = sentences_of(integrity.removed_while_open(dirs))
            return [problem for problem in problems if problem not in accepted]

        problems = rounds.persistent(newly_removed)
        if problems:
            raise FleetError(
                name_list(problems, 3), remedy="back up the shard with influxd backup before the server stops"
            )

    def take(self):
        # type: () -> None
        with self._handling_failure():
            for name in snapshot.VERDICTS:
                remove_entry(os.path.join(self._backup_dir, name))
            taken = self._finish()
            self._taken.append(taken)
            self._builder = None
            start.watch(taken, self._probe)

    def _finish(self):
        # type: () -> snapshot.Snapshot
        return self._building().finish(self._purpose())

    def _purpose(self):
        # type: () -> str
        """Return what the next start belongs to."""
        if not self._is_rollback():
            return snapshot.UPGRADE
        if self._restore.replaced_data():
            return snapshot.RESTORE
        return snapshot.ROLLBACK

    def seal(self):
        # type: () -> None
        self._discard_unfinished()
        for taken in self._taken:
            paths = list(taken.dirs.values()) + [taken.manifest_path]
            for path in paths:
                if os.path.exists(path):
                    sync_tree(os.path.realpath(path))

    def _building(self):
        # type: () -> snapshot.Builder
        """Return the builder of the unfinished snapshot, and begin one if there is none."""
        if self._builder is None:
            self._builder = self._new_builder()
        return self._builder

    def _new_builder(self):
        # type: () -> snapshot.Builder
        return snapshot.Builder(self._dirs, self._backup_dir)

    def _discard_unfinished(self):
        # type: () -> None
        if self._builder:
            snapshot.remove(self._builder.snapshot.path)
        self._builder = None

    @contextlib.contextmanager
    def _handling_failure(self):
        # type: () -> t.Iterator[None]
        """Discard the unfinished snapshot if a block fails. The error stops an upgrade, but never a rollback."""
        try:
            yield
        except (FleetError, EnvironmentError) as error:
            self._discard_unfinished()
            if self._warn is None:
                raise
            self._warn("the snapshot for verifying the rollback failed: {0}".format(error))

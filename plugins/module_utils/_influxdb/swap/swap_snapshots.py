# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes a snapshot before every start of the service during a swap, and has the start captured."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os

from ..._errors import FleetError, name_list
from ..._host.files import remove_entry, sync_tree
from ..._host.store import read_json
from ..._swap.data import Snapshots
from ..formats import integrity
from ..snapshot import snapshot
from ..snapshot.restore import Restore
from ..v2.downgrade import Downgrade
from ..verify import job, start

try:
    from typing import Any, Callable, Dict, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def from_options(parameters, backup_dir, address):
    # type: (Dict[str, Any], str, Tuple[str, int]) -> Tuple[List[Any], Snapshots]
    """Return the data changes and the snapshots that the option snapshot of node_swap asks for."""
    dirs = snapshot.directories(parameters["snapshot"])
    restore = Restore(dirs, backup_dir, parameters["snapshot"]["restore"] and parameters["state"] == "restored")
    changes = [restore] if restore.source or restore.is_requested else []  # type: List[Any]
    changes += [Downgrade(dirs, backup_dir, parameters["token"] or "")] if "bolt" in dirs else []
    return changes, SwapSnapshots(dirs, backup_dir, address, restore)


class SwapSnapshots(Snapshots):
    """address: where the server accepts clients. restore: the Restore of the same swap."""

    def __init__(self, dirs, backup_dir, address, restore):
        # type: (Dict[str, str], str, Tuple[str, int], Any) -> None
        self._dirs = dirs
        self._backup_dir = backup_dir
        self._address = address
        self._restore = restore
        self._builder = None  # type: Optional[snapshot.Builder]
        self._taken = []  # type: List[snapshot.Snapshot]
        self._warn = None  # type: Optional[Callable[[str], None]]

    def begin_rollback(self, note):
        # type: (Callable[[str], None]) -> None
        """The rollback needs a verdict of its own."""
        self._warn = note
        self._discard()
        for path in [os.path.join(self._backup_dir, name) for name in snapshot.VERDICTS]:
            if os.path.exists(path):
                os.rename(path, os.path.join(self._backup_dir, snapshot.UPGRADE_VERDICT))

    def prepare(self):
        # type: () -> None
        """Before an upgrade this is also the last chance to notice damage while the old process still serves the data."""
        if self._warn and self._restore.needs_undo():
            return
        with self._guarded():
            builder = self._building()
            builder.prepare()
            if self._warn:
                builder.note_removed_files()
            else:
                builder.check_new_files()
                self._refuse_removed_files()
                builder.prepare()

    def _refuse_removed_files(self):
        # type: () -> None
        accepted = read_json(os.path.join(self._backup_dir, snapshot.CHECKED)).get("removed", ())
        removed = job.persistent(
            lambda: [one for one in integrity.removed_while_open(self._building().dirs) if one not in accepted]
        )
        if removed:
            raise FleetError(
                name_list(removed, 3), remedy="back up the shard with influxd backup before the server stops"
            )

    def take(self):
        # type: () -> None
        with self._guarded():
            for name in snapshot.VERDICTS:
                remove_entry(os.path.join(self._backup_dir, name))
            self._taken.append(self._finish())
            self._builder = None
            start.watch(self._taken[-1], self._address)

    def _finish(self):
        # type: () -> snapshot.Snapshot
        return self._building().finish(self._purpose())

    def _purpose(self):
        # type: () -> str
        if not self._warn:
            return snapshot.UPGRADE
        return snapshot.RESTORE if self._restore.replaced_data() else snapshot.ROLLBACK

    def seal(self):
        # type: () -> None
        self._discard()
        for taken in self._taken:
            for path in list(taken.dirs.values()) + [taken.manifest_path]:
                if os.path.exists(path):
                    sync_tree(os.path.realpath(path))

    def _building(self):
        # type: () -> snapshot.Builder
        self._builder = self._builder or self._new_builder()
        return self._builder

    def _new_builder(self):
        # type: () -> snapshot.Builder
        return snapshot.Builder(self._dirs, self._backup_dir)

    def _discard(self):
        # type: () -> None
        if self._builder:
            snapshot.remove(self._builder.snapshot.path)
        self._builder = None

    @contextlib.contextmanager
    def _guarded(self):
        # type: () -> Iterator[None]
        """A failed snapshot stops an upgrade, but never a rollback."""
        try:
            yield
        except (FleetError, EnvironmentError) as error:
            self._discard()
            if not self._warn:
                raise
            self._warn("the snapshot for verifying the rollback failed: {0}".format(error))

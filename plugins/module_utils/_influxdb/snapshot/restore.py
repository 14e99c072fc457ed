# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restores the snapshot from before an upgrade during a rollback. What the server holds now is moved aside, never deleted."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._errors import FleetError
from ..._host.files import copy_entry, remove_entry, sync_tree
from ..._host.paths import free_space, list_dir, os_path, path_text
from ..._host.store import make_dir, read_json, write_json
from ..._swap.data import DataChange
from ..formats import integrity, tsm_file
from ..formats.errors import Damaged
from ..v2 import queues
from . import placement, snapshot
from .mirror import RESERVE, Mirror

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

NEWER = ".dbfleet-newer-{0}"


class Restore(DataChange):
    """restore.json in the snapshot records the progress, so a killed restore is finished by the next swap, requested or not."""

    step = "restore"

    def __init__(self, dirs, backup_dir, is_requested):
        # type: (Dict[str, str], str, bool) -> None
        self._server = dirs
        self._backup_dir = backup_dir
        self.is_requested = is_requested
        self.source = snapshot.before_upgrade(backup_dir)  # type: Any
        # The snapshots of 0.2.0 lack the replication queues, so the current ones stay.
        has_queues = self.source and queues.PART in self.source.manifest["dirs"]
        self.dirs = {
            part: os.path.realpath(path) for part, path in (queues.with_queues(dirs) if has_queues else dirs).items()
        }

    def _progress(self):
        # type: () -> Dict[str, Any]
        return read_json(os.path.join(self.source.path, "restore.json")) if self.source else {}

    def is_unfinished(self):
        # type: () -> bool
        return self._progress().get("done", "restored") != "restored"

    def needs_undo(self):
        # type: () -> bool
        return self.is_unfinished() or (self.is_requested and bool(self.source) and not self._progress())

    def replaced_data(self):
        # type: () -> bool
        if self._progress().get("done") != "restored":
            return False
        return snapshot.finished(self._backup_dir)[-1].number == self._progress()["latest"] or self.is_requested

    def refuse_undo(self):
        # type: () -> None
        if self.is_requested and not self._progress():
            self.check()

    def check(self):
        # type: () -> None
        """Raise FleetError unless the snapshot is intact and there is room to restore it."""
        if not self.source:
            raise FleetError("{0} has no snapshot from before the upgrade".format(path_text(self._backup_dir)))
        manifest = self.source.manifest
        paths = set(self.dirs.values())
        if len(paths) < len(self.dirs) or any(a.startswith(b + os.sep) for a in paths for b in paths):
            raise FleetError("The meta, data and WAL directories are nested, so they cannot be moved aside separately")
        accepted = read_json(os.path.join(self._backup_dir, snapshot.CHECKED)).get("damaged", ())
        for shard, files in manifest["shards"].items():
            for name in files if shard not in accepted and not integrity.is_internal(shard) else ():
                _check_file(
                    snapshot.file_path(self.source.dirs, os_path(shard), name), files[name], manifest["whole_digests"]
                )
        self._check_space()

    def _check_space(self):
        # type: () -> None
        mounts, needs = placement.Mounts(), {}  # type: placement.Mounts, Dict[int, int]
        for part, live in self.dirs.items():
            links = mounts.can_link(self.source.dirs[part], live)
            restored = sum(
                other + (0 if links else immutable)
                for _path, immutable, other in placement.usage(self.source.dirs[part])
            )
            moved = (
                0
                if mounts.same(live, live + NEWER)
                else sum(immutable + other for _path, immutable, other in placement.usage(live))
            )
            for path, size in ((os.path.dirname(live), moved), (live, restored - moved)):
                disk = free_space(path)
                needs[disk["device"]] = needed = needs.get(disk["device"], RESERVE) + size
                if needed > disk["free"]:
                    raise FleetError(
                        "Restoring the snapshot needs {0} free bytes in {1}".format(needed, path_text(path))
                    )

    def perform(self, note):
        # type: (Callable[[str], None]) -> bool
        return self.is_unfinished() and self.undo(note)

    def undo(self, note):
        # type: (Callable[[str], None]) -> bool
        if not self.needs_undo():
            return False
        progress = self._progress() or self._save(free_suffix(self.dirs), "nothing")
        suffix = progress["suffix"]
        if progress["done"] == "nothing":
            # Without a bolt file, the entry point of the official image can empty the engine directory.
            for part, live in sorted(self.dirs.items(), key=lambda one: one[0] == "bolt"):
                if _content(part, live):
                    move_content(part, live, live + suffix)
            self._save(suffix, "moved")
        for part, live in self.dirs.items():
            remove_content(part, live)
            Mirror(self.source.dirs[part], live).sync()
            if os.path.exists(live):
                sync_tree(live)
        if "sqlite" in self.dirs:
            queues.align(self._server, self.dirs["sqlite"], note)
        self._save(suffix, "restored")
        taken = self.source.taken()
        places = ", ".join(
            sorted(path_text(live + suffix) for live in self.dirs.values() if os.path.exists(live + suffix))
        )
        note(
            "the snapshot of {0} was restored; later writes, deletes and metadata changes are only in {1}".format(
                taken, places
            )
        )
        return True

    def _save(self, suffix, done):
        # type: (str, str) -> Dict[str, Any]
        progress = {"suffix": suffix, "done": done, "latest": snapshot.finished(self._backup_dir)[-1].number}
        write_json(os.path.join(self.source.path, "restore.json"), progress, durable=True)
        return progress


def _check_file(path, expected, whole):
    # type: (str, Dict[str, Any], bool) -> None
    integrity.check_size(path, expected)
    if path.endswith(tsm_file.SUFFIX):
        digest = integrity.examine_path(path, whole)["digest"]
        if digest != expected.get("digest", digest):
            raise Damaged(path, "its content was modified after the snapshot")


def free_suffix(dirs):
    # type: (Dict[str, str]) -> str
    number = 1
    while any(os.path.lexists(live + NEWER.format(number)) for live in dirs.values()):
        number += 1
    return NEWER.format(number)


def _content(part, path):
    # type: (str, str) -> List[str]
    """SQLite would apply a leftover journal to any file of that name."""
    if part in snapshot.FILES:
        return [one for one in (path, path + "-journal") if os.path.lexists(one)]
    return [os.path.join(path, name) for name in list_dir(path) if name != "lost+found"]


def remove_content(part, path):
    # type: (str, str) -> None
    for entry in _content(part, path):
        remove_entry(entry)


def move_content(part, source, target):
    # type: (str, str, str) -> None
    """Move a part into a directory. A directory itself stays, because it may be a mount point.

    Across mounts the content is copied, and the caller removes it.
    """
    make_dir(target)
    can_rename = placement.Mounts().same(source, target)
    for path in _content(part, source):
        remove_entry(os.path.join(target, os.path.basename(path)))
        (os.rename if can_rename else copy_entry)(path, os.path.join(target, os.path.basename(path)))
    sync_tree(target)

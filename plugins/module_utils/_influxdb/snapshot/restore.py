# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restores the snapshot from before an upgrade during a rollback.

What the server holds now is first moved aside, to PATH.dbfleet-newer-N, and never deleted. Then each part is filled
from the snapshot, which stays as it is. restore.json in the snapshot records each stage on disk, so a killed restore is
finished by the next swap, requested or not. A snapshot is restored only once.

A requested restore is refused beforehand if there is no snapshot, if the server's directories are nested, if a mount is
in the way, if a file of a shard is missing or damaged, or if disk space is short. That check leaves out _internal and
the shards whose damage was accepted. It compares WAL segments and tombstones only by size, and does not read metadata
or indexes.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.files import sync_tree
from ..._host.mounts import Mounts
from ..._host.paths import free_space, os_path, path_text
from ..._host.store import read_json, write_json
from ..._swap.data import DataChange
from ..._swap.places import free_suffix, require_mounted
from ..formats import integrity, tsm_file
from ..formats.errors import Damaged
from ..v2 import queues
from . import parts, placement, snapshot
from .mirror import RESERVE, Mirror

PROGRESS_FILE = "restore.json"
"""Has the stage as "done", the "suffix" of what is moved aside, the "mounts" that hold the data, and the number of the
"latest" snapshot at the time."""
BEGUN = "nothing"
MOVED_ASIDE = "moved"
RESTORED = "restored"


class Restore(DataChange):
    """The restore of one swap. source: the snapshot, or None. dirs: the real path of each part that it replaces."""

    step = "restore"

    def __init__(self, dirs, backup_dir, is_requested):
        # type: (dict[str, str], str, bool) -> None
        self._server_dirs = dirs
        self._backup_dir = backup_dir
        self.is_requested = is_requested
        self.source = snapshot.before_upgrade(backup_dir)  # type: t.Any
        replaced = dirs
        # The snapshots of 0.2.0 lack the replication queues, so the current ones stay.
        if self.source and queues.PART in self.source.manifest["dirs"]:
            replaced = queues.with_queues(dirs)
        self.dirs = {part: os.path.realpath(path) for part, path in replaced.items()}

    def _progress(self):
        # type: () -> dict[str, t.Any]
        """Return the content of the progress file. It is empty until a restore begins."""
        if not self.source:
            return {}
        return read_json(os.path.join(self.source.path, PROGRESS_FILE))

    def _save_progress(self, suffix, stage):
        # type: (str, str) -> dict[str, t.Any]
        """Write the progress file to disk, and return its content."""
        progress = {"suffix": suffix, "done": stage, "latest": self._latest_snapshot_number()}
        progress["mounts"] = parts.disks(self.dirs)
        write_json(os.path.join(self.source.path, PROGRESS_FILE), progress, durable=True)
        return progress

    def _latest_snapshot_number(self):
        # type: () -> int
        return snapshot.finished(self._backup_dir)[-1].number

    def is_unfinished(self):
        # type: () -> bool
        progress = self._progress()
        return "done" in progress and progress["done"] != RESTORED

    def needs_undo(self):
        # type: () -> bool
        """Return whether a restore is unfinished, or is requested, has a snapshot and has never begun."""
        if self.is_unfinished():
            return True
        return self.is_requested and bool(self.source) and not self._progress()

    def replaced_data(self):
        # type: () -> bool
        """Return whether a restore is complete, and either no start has followed it or this swap requests it."""
        progress = self._progress()
        if progress.get("done") != RESTORED:
            return False
        # Each start takes a snapshot.
        has_started_since = self._latest_snapshot_number() != progress["latest"]
        return not has_started_since or self.is_requested

    def refuse(self):
        # type: () -> None
        if self.is_unfinished():
            require_mounted(self._progress().get("mounts", ()))

    def refuse_undo(self):
        # type: () -> None
        self.refuse()
        if self.is_requested and not self._progress():
            self.check()

    def check(self):
        # type: () -> None
        """Raise FleetError unless the snapshot is intact and there is room to restore it."""
        if not self.source:
            raise FleetError("{0} has no snapshot from before the upgrade".format(path_text(self._backup_dir)))
        if _are_nested(list(self.dirs.values())):
            raise FleetError("The meta, data and WAL directories are nested, so they cannot be moved aside separately")
        self._check_mounts()
        self._check_files()
        self._check_space()

    def _check_mounts(self):
        # type: () -> None
        places = parts.places(self.dirs)
        for place in places.values():
            place.require_movable()
        data_dir = self.dirs["data"]
        for point in places["data"].mount_points():
            if not os.path.isdir(self.source.dirs["data"] + point[len(data_dir) :]):
                parts.refuse_empty_shard(point, data_dir)

    def _check_files(self):
        # type: () -> None
        """Raise FleetError if a file of the snapshot is not as its manifest says."""
        manifest = self.source.manifest
        accepted_damage = read_json(os.path.join(self._backup_dir, snapshot.CHECKED)).get("damaged", ())
        for shard, files in manifest["shards"].items():
            if shard in accepted_damage or integrity.is_internal(shard):
                continue
            for name, entry in files.items():
                path = snapshot.file_path(self.source.dirs, os_path(shard), name)
                _check_file(path, entry, manifest["whole_digests"])

    def _check_space(self):
        # type: () -> None
        """Raise FleetError if a disk would have less than the reserve left at some point of the restore."""
        mounts = Mounts()
        needed_by_device = collections.defaultdict(lambda: RESERVE)  # type: dict[int, int]

        def claim(path, size):
            # type: (str, int) -> None
            disk = free_space(path)
            needed = needed_by_device[disk["device"]] + size
            needed_by_device[disk["device"]] = needed
            if needed > disk["free"]:
                raise FleetError("Restoring the snapshot needs {0} free bytes in {1}".format(needed, path_text(path)))

        all_places = parts.places(self.dirs)
        # What is copied aside frees its space in the mount, but only after all parts have been copied.
        freed = []
        for place in all_places.values():
            for directory, size in parts.bytes_to_copy(place).items():
                claim(os.path.dirname(place.base), size)
                freed.append((directory, size))
        for directory, size in freed:
            needed_by_device[free_space(directory)["device"]] -= size

        for part, place in all_places.items():
            saved = self.source.dirs[part]
            for used in placement.usage(saved):
                target = place.directory
                if not place.is_file:
                    target += used.directory[len(saved) :]
                size = used.mutable_bytes
                if not mounts.can_link(used.directory, target):
                    size += used.immutable_bytes
                claim(target, size)

    def perform(self, note):
        # type: (t.Callable[[str], None]) -> bool
        """Finish an interrupted restore before an upgrade. Return whether there was one."""
        if not self.is_unfinished():
            return False
        return self.undo(note)

    def undo(self, note):
        # type: (t.Callable[[str], None]) -> bool
        if not self.needs_undo():
            return False
        progress = self._progress()
        if not progress:
            progress = self._save_progress(free_suffix(self.dirs.values()), BEGUN)
        suffix = progress["suffix"]

        if progress["done"] == BEGUN:
            self._move_aside(suffix)
            self._save_progress(suffix, MOVED_ASIDE)
        self._fill_from_snapshot(suffix, note)
        self._save_progress(suffix, RESTORED)

        message = "the snapshot of {0} was restored; later writes, deletes and metadata changes are only in {1}"
        note(message.format(self.source.taken(), ", ".join(parts.aside(self.dirs, suffix))))
        return True

    def _move_aside(self, suffix):
        # type: (str) -> None
        places = parts.places(self.dirs)
        # The bolt file goes last: without one, the entry point of the official image can empty the engine directory.
        for part in sorted(places, key=lambda name: name == "bolt"):
            places[part].set_aside(suffix)

    def _fill_from_snapshot(self, suffix, note):
        # type: (str, t.Callable[[str], None]) -> None
        for part, place in parts.places(self.dirs).items():
            saved = self.source.dirs[part]
            # A part still has content if that was copied aside, or if an earlier attempt was killed here.
            place.vacate(suffix, copies=[saved])
            Mirror(saved, place.live).sync()
            if os.path.exists(place.live):
                sync_tree(place.live)
        if "sqlite" in self.dirs:
            queues.align(self._server_dirs, self.dirs["sqlite"], note)


def _are_nested(paths):
    # type: (list[str]) -> bool
    """Return whether two of some paths are the same, or one is inside another."""
    if len(set(paths)) < len(paths):
        return True
    prefixes = tuple(path + os.sep for path in paths)
    return any(path.startswith(prefixes) for path in paths)


def _check_file(path, entry, is_whole_digest):
    # type: (str, dict[str, t.Any], bool) -> None
    """Raise FleetError unless a file has the size of its manifest entry. A TSM file must also be intact."""
    integrity.check_size(path, entry)
    if not path.endswith(tsm_file.SUFFIX):
        return
    digest = integrity.examine_path(path, is_whole_digest)["digest"]
    # A file that the server wrote after the last check has no digest in the manifest.
    if "digest" in entry and digest != entry["digest"]:
        raise Damaged(path, "its content was modified after the snapshot")

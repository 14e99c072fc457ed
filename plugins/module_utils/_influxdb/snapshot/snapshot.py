# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Snapshots of a server's directories. A change takes one before each start of the service, in BACKUP/snapshots/N.

meta/, wal/, data/   the mirrored directories; data may be a symbolic link to a directory on the data's file system
bolt, sqlite         in place of meta/ for InfluxDB 2
replicationq/        the replication queues of InfluxDB 2, if the manifest names that directory
manifest.json        written last; lists each shard's files, with the checksums of the TSM files
activity/            the files when the server began to accept connections (see start.py)
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import tempfile
import time

from ..._errors import FleetError
from ..._host import links
from ..._host.files import remove_entry
from ..._host.paths import list_dir, os_path, path_text
from ..._host.store import make_dir, read_json, write_json
from ..api.timestamps import BILLION, format_time
from ..formats import integrity, tombstones, tsm_file, wal
from ..formats.shard import unless_removed
from ..v2 import queues
from . import placement
from .mirror import Mirror

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

FORMAT = 1
PARTS = ("wal", "data", "meta", queues.PART, "bolt", "sqlite")
"""In this order a snapshot of a running server holds every write that was acknowledged before it began."""
FILES = ("bolt", "sqlite")
"""The parts of InfluxDB 2 that are single files."""
FILE_OPTIONS = {part + "_path": {"type": "path"} for part in FILES}  # type: Dict[str, Dict[str, Any]]

CHECKED = "checked.json"
"""In the backup directory: the baseline that influxdb_data_check returned before the change."""
CHECKED_ROLLBACK = "checked-rollback.json"
"""The same before a requested rollback of a verified upgrade."""
VERDICTS = ("proved.json", "accepted.json")
UPGRADE_VERDICT = "upgrade-verdict.json"
"""What the upgrade's verdict is renamed to when a rollback begins."""

UPGRADE, ROLLBACK, RESTORE = "upgrade", "rollback", "restore"
"""What the start after a snapshot belongs to."""


def directories(params):
    # type: (Dict[str, Any]) -> Dict[str, str]
    """Return the options data_dir and wal_dir by part, with bolt_path and sqlite_path if they are set, or else with meta_dir."""
    parts = ("wal", "data") + (FILES if params.get("bolt_path") else ("meta",))
    return {part: os_path(params[option(part)]).rstrip(os.sep) for part in parts}


def option(part):
    # type: (str) -> str
    return part + ("_path" if part in FILES else "_dir")


def parts_of(dirs):
    # type: (Dict[str, str]) -> List[str]
    return [part for part in PARTS if part in dirs]


class Snapshot(object):
    """One snapshot. Its manifest is empty until it is finished."""

    def __init__(self, backup_dir, number):
        # type: (str, int) -> None
        self.backup_dir = backup_dir
        self.number = number
        self.path = os.path.join(backup_dir, "snapshots", str(number))
        self.dirs = {part: os.path.join(self.path, part) for part in PARTS}
        self.activity = os.path.join(self.path, "activity")
        self.manifest_path = os.path.join(self.path, "manifest.json")
        self.manifest = read_json(self.manifest_path)
        if self.manifest.get("format", FORMAT) != FORMAT:
            raise FleetError(
                "The snapshot {0} has an unknown format".format(path_text(self.path)), remedy="update the collection"
            )

    def was_finished(self):
        # type: () -> bool
        """Return whether the snapshot was complete once, even if its manifest is now missing or damaged."""
        # The activity directory stays empty until the manifest is written.
        return os.path.exists(self.manifest_path) or bool(list_dir(self.activity))

    def is_for(self, dirs):
        # type: (Dict[str, str]) -> bool
        """Return whether the snapshot has the layout of a server: that of 1.x, or that of 2.x."""
        return ("bolt" in self.manifest["dirs"]) == ("bolt" in dirs)

    def convert(self, dirs, names):
        # type: (Dict[str, str], Dict[str, str]) -> None
        """Take the layout of the other major version, given its parts and its name for each DATABASE/POLICY. Saves no manifest."""
        for part in ("data", "wal"):
            for old, new in [[os.path.join(self.dirs[part], os_path(name)) for name in pair] for pair in names.items()]:
                if os.path.isdir(old):
                    make_dir(os.path.dirname(new))
                    links.rename(old, new)
        split = [(os.path.split(path), files) for path, files in self.manifest["shards"].items()]
        shards = {os.path.join(names[policy], number): files for (policy, number), files in split if policy in names}
        self.manifest.update(converted=True, shards=shards, dirs={part: path_text(path) for part, path in dirs.items()})

    def taken(self):
        # type: () -> str
        return format_time(int(self.manifest["taken"]) * BILLION)

    def files(self, shard):
        # type: (str) -> Dict[str, Dict[str, Any]]
        """Return the TSM, tombstone and WAL files of a shard by name."""
        return self.manifest["shards"].get(path_text(shard), {})


def file_path(dirs, shard, name):
    # type: (Dict[str, str], str, str) -> str
    return os.path.join(dirs["wal" if name.endswith(wal.SUFFIX) else "data"], shard, name)


def is_same_file(info, entry):
    # type: (os.stat_result, Dict[str, Any]) -> bool
    """Return whether a file has the size and modification time of a manifest entry. A copy may keep the time less exactly."""
    return info.st_size == entry.get("size") and abs(info.st_mtime - entry["mtime"]) < 0.001


def finished(backup_dir):
    # type: (str) -> List[Snapshot]
    """Return the snapshots of a change, oldest first."""
    return [taken for taken in _all(backup_dir) if taken.manifest]


def _all(backup_dir):
    # type: (str) -> List[Snapshot]
    numbers = sorted(int(name) for name in list_dir(os.path.join(backup_dir, "snapshots")) if name.isdigit())
    return [Snapshot(backup_dir, number) for number in numbers]


def _first_unverified(backup_dir):
    # type: (str) -> int
    """Return the number of the first snapshot that is neither part of a verified upgrade, nor older than a restore."""
    verified = read_json(os.path.join(backup_dir, UPGRADE_VERDICT)).get("snapshot", 0)
    restores = [taken.number for taken in finished(backup_dir) if taken.manifest["purpose"] == RESTORE]
    return int(max([verified + 1] + restores))


def unverified(backup_dir):
    # type: (str) -> List[Snapshot]
    """Return the snapshots whose content the server must hold."""
    first = _first_unverified(backup_dir)
    return [taken for taken in finished(backup_dir) if taken.number >= first]


def unusable(backup_dir):
    # type: (str) -> List[Snapshot]
    """Return the snapshots that belong in unverified(), but were removed or have lost their manifest."""
    numbers = range(_first_unverified(backup_dir), _next_number(backup_dir))
    candidates = [Snapshot(backup_dir, number) for number in numbers]
    return [taken for taken in candidates if not taken.manifest]


def _next_number(backup_dir):
    # type: (str) -> int
    """Only the number of an unfinished snapshot is used again. One with a damaged manifest may hold the only copy of some data."""
    return max([0] + [taken.number for taken in _all(backup_dir) if taken.was_finished()]) + 1


def before_upgrade(backup_dir):
    # type: (str) -> Optional[Snapshot]
    """Return the snapshot of the last stop of the old version."""
    found = finished(backup_dir)
    purposes = [ROLLBACK] + [one.manifest["purpose"] for one in found]
    firsts = [one for one, previous in zip(found, purposes) if one.manifest["purpose"] == UPGRADE != previous]
    return firsts[-1] if firsts else None


def remove(path):
    # type: (str) -> None
    """Delete a snapshot, including a data directory that is stored elsewhere."""
    remove_entry(os.path.join(path, "manifest.json"))
    data = os.path.realpath(os.path.join(path, "data"))
    if os.path.dirname(data).endswith(placement.SNAPSHOTS_SUFFIX) and os.path.isdir(data):
        remove_entry(data)
        if not list_dir(os.path.dirname(data)):
            os.rmdir(os.path.dirname(data))
    remove_entry(path)


class Builder(object):
    """Takes the next snapshot of a change: prepare() while the server runs, any number of times, then finish()."""

    def __init__(self, dirs, backup_dir, omit=lambda _path: False):
        # type: (Dict[str, str], str, Callable[[str], bool]) -> None
        """omit says whether to leave out a path, which is relative to its part."""
        earlier = finished(backup_dir)
        self.dirs = dirs
        self._parts = parts = queues.with_queues(dirs)
        self._removed = []  # type: List[str]
        self.snapshot = Snapshot(backup_dir, _next_number(backup_dir))
        self._checked = read_json(os.path.join(backup_dir, CHECKED))
        self._whole = self._checked.get("level", "points") == "points"
        self._known = (
            earlier[-1].manifest["shards"] if earlier else self._checked.get("files", {})
        )  # type: Dict[str, Any]
        self._mirrors = {
            part: Mirror(parts[part], self.snapshot.dirs[part], earlier[-1].dirs[part] if earlier else None, omit)
            for part in parts
        }
        remove(self.snapshot.path)
        make_dir(self.snapshot.activity)
        parent = placement.external_parent(dirs["data"], backup_dir)
        if parent:
            make_dir(parent)
            os.symlink(
                tempfile.mkdtemp(prefix=os.path.basename(backup_dir) + "-", dir=parent), self.snapshot.dirs["data"]
            )

    def prepare(self):
        # type: () -> None
        for part in parts_of(self._parts):
            self._mirrors[part].sync(live=True)

    def note_removed_files(self):
        # type: () -> None
        """The stop loses what was deleted under the running server, and leaves no trace of that."""
        self._removed = integrity.shards_with_removed_files(self.dirs)

    def check_new_files(self):
        # type: () -> None
        """Check the TSM files that were written or modified since the last check. Raises Damaged."""
        for shard, files in self._shards().items():
            if integrity.is_internal(shard) or shard in self._checked.get("damaged", ()):
                continue
            for name in [one for one in files if one.endswith(tsm_file.SUFFIX) and "digest" not in files[one]]:
                with unless_removed():
                    facts = integrity.examine_path(file_path(self.dirs, os_path(shard), name), self._whole)
                    self._known.setdefault(shard, {})[name] = facts

    def finish(self, purpose, live=False, converted=None):
        # type: (str, bool, Any) -> Snapshot
        """Complete the snapshot. Unless live, the server is stopped, and every millisecond here is downtime.

        converted: the arguments of Snapshot.convert, if the other major version is about to serve the data.
        """
        for part in parts_of(self._parts):
            self._mirrors[part].sync(live, keep_lost=purpose == UPGRADE and not live)
        self.snapshot.manifest = {
            "format": FORMAT,
            "purpose": purpose,
            "taken": time.time(),
            "mode": "copy" if self._mirrors["data"].copied_immutable else "link",
            "whole_digests": self._whole,
            "dirs": {part: path_text(path) for part, path in self._parts.items()},
            "shards": self._shards(),
            "removed": self._removed,
        }
        if converted:
            self.snapshot.convert(*converted)
        write_json(self.snapshot.manifest_path, self.snapshot.manifest)
        return self.snapshot

    def _shards(self):
        # type: () -> Dict[str, Dict[str, Any]]
        shards = {}  # type: Dict[str, Dict[str, Any]]
        for part, suffixes in (("data", (tsm_file.SUFFIX, tombstones.SUFFIX)), ("wal", (wal.SUFFIX,))):
            for path, name, size, mtime in self._mirrors[part].shard_files():
                if size and name.endswith(suffixes):
                    shard = path_text(path)
                    known = self._known.get(shard, {}).get(name, {})
                    is_known = (known.get("size"), known.get("mtime")) == (size, mtime)
                    shards.setdefault(shard, {})[name] = known if is_known else {"size": size, "mtime": mtime}
        return shards

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Snapshots of a server's directories. A change takes one before each start of the service, in BACKUP/snapshots/N.

meta/, wal/, data/   the mirrored directories; data may be a symbolic link to a directory on the data's file system
bolt, sqlite         in place of meta/ for InfluxDB 2
replicationq/        the replication queues of InfluxDB 2, if the manifest names that directory
manifest.json        written last; lists each shard's files, with the checksums of the TSM files that were checked
activity/            the files when the server began to accept connections (see verify/start.py)

Each of a server's directories and single files is a "part", and "dirs" holds their paths by part. A snapshot counts
only once it has a manifest. An unfinished one is replaced by the next, but one that was ever finished keeps its number.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import tempfile
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import links
from ..._host.files import remove_entry
from ..._host.paths import list_dir, os_path, path_text, unless_removed
from ..._host.store import make_dir, read_json, write_json
from ..api.timestamps import BILLION, format_time
from ..formats import integrity, tombstones, tsm_file, wal
from ..v2 import queues
from . import placement
from .mirror import MTIME_TOLERANCE, Mirror
from .options import FILES

FORMAT = 1
MANIFEST = "manifest.json"
PARTS = ("wal", "data", "meta", queues.PART, "bolt", "sqlite")
"""In this order a snapshot of a running server holds every write that was acknowledged before it began."""
LISTED_SUFFIXES = (("data", (tsm_file.SUFFIX, tombstones.SUFFIX)), ("wal", (wal.SUFFIX,)))
"""The parts that have shards, each with the suffixes of the files that the manifest lists."""

CHECKED = "checked.json"
"""In the backup directory: the baseline that influxdb_data_check returned before the change."""
CHECKED_ROLLBACK = "checked-rollback.json"
"""The same before a requested rollback of a verified upgrade."""
VERDICTS = ("proved.json", "accepted.json")
"""In the backup directory: the record of a verification that passed, and of one whose result was accepted."""
UPGRADE_VERDICT = "upgrade-verdict.json"
"""What the upgrade's verdict is renamed to when a rollback begins."""

# The purpose of a snapshot: what the start after it belongs to
UPGRADE = "upgrade"
ROLLBACK = "rollback"
RESTORE = "restore"


def directories(params):
    # type: (dict[str, t.Any]) -> dict[str, str]
    """Return the paths by part from a module's options. The server is 2.x if bolt_path is set."""
    if params.get("bolt_path"):
        parts = ["wal", "data", "bolt", "sqlite"]
    else:
        parts = ["wal", "data", "meta"]
    return {part: os_path(params[option(part)]).rstrip(os.sep) for part in parts}


def option(part):
    # type: (str) -> str
    """Return the name of the module option with a part's path."""
    return part + ("_path" if part in FILES else "_dir")


def parts_of(dirs):
    # type: (dict[str, str]) -> list[str]
    """Return a server's parts in the order in which they must be mirrored."""
    return [part for part in PARTS if part in dirs]


class Snapshot(object):
    """One snapshot. Its manifest is empty until it is finished, and also if the file is missing or damaged."""

    def __init__(self, backup_dir, number):
        # type: (str, int) -> None
        self.backup_dir = backup_dir
        self.number = number
        self.path = os.path.join(backup_dir, "snapshots", str(number))
        self.dirs = {part: os.path.join(self.path, part) for part in PARTS}
        self.activity = os.path.join(self.path, "activity")
        self.manifest_path = os.path.join(self.path, MANIFEST)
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
        # type: (dict[str, str]) -> bool
        """Return whether the snapshot has the layout of a server: that of 1.x, or that of 2.x."""
        is_snapshot_of_v2 = "bolt" in self.manifest["dirs"]
        is_server_v2 = "bolt" in dirs
        return is_snapshot_of_v2 == is_server_v2

    def convert(self, dirs, names):
        # type: (dict[str, str], dict[str, str]) -> None
        """Take the layout of the other major version. The manifest is changed, but not saved.

        dirs: that version's parts. names: its name for each DATABASE/POLICY. Other policies leave the manifest.
        """
        for part in ("data", "wal"):
            for old_name, new_name in names.items():
                old_path = os.path.join(self.dirs[part], os_path(old_name))
                new_path = os.path.join(self.dirs[part], os_path(new_name))
                if os.path.isdir(old_path):
                    make_dir(os.path.dirname(new_path))
                    links.rename(old_path, new_path)

        shards = {}
        for shard, files in self.manifest["shards"].items():
            policy, shard_id = os.path.split(shard)
            if policy in names:
                shards[os.path.join(names[policy], shard_id)] = files
        self.manifest.update(converted=True, shards=shards, dirs=_as_text(dirs))

    def taken(self):
        # type: () -> str
        """Return when the snapshot was finished, as an RFC 3339 timestamp."""
        return format_time(int(self.manifest["taken"]) * BILLION)

    def files(self, shard):
        # type: (str) -> dict[str, dict[str, t.Any]]
        """Return the manifest entries of a shard's TSM, tombstone and WAL files by name."""
        return self.manifest["shards"].get(path_text(shard), {})


def _as_text(dirs):
    # type: (dict[str, str]) -> dict[str, str]
    return {part: path_text(path) for part, path in dirs.items()}


def file_path(dirs, shard, name):
    # type: (dict[str, str], str, str) -> str
    """Return the path of a shard's TSM, tombstone or WAL file among the parts of a server or a snapshot."""
    part = "wal" if name.endswith(wal.SUFFIX) else "data"
    return os.path.join(dirs[part], shard, name)


def is_same_file(info, entry):
    # type: (os.stat_result, dict[str, t.Any]) -> bool
    """Return whether a file has the size and modification time of a manifest entry, which may be empty."""
    return info.st_size == entry.get("size") and abs(info.st_mtime - entry["mtime"]) < MTIME_TOLERANCE


def finished(backup_dir):
    # type: (str) -> list[Snapshot]
    """Return the snapshots of a change that have a manifest, oldest first."""
    return [taken for taken in _all_snapshots(backup_dir) if taken.manifest]


def _all_snapshots(backup_dir):
    # type: (str) -> list[Snapshot]
    names = list_dir(os.path.join(backup_dir, "snapshots"))
    numbers = sorted(int(name) for name in names if name.isdigit())
    return [Snapshot(backup_dir, number) for number in numbers]


def _first_unverified(backup_dir):
    # type: (str) -> int
    """Return the number of the first snapshot that is neither part of a verified upgrade, nor older than a restore."""
    last_verified = read_json(os.path.join(backup_dir, UPGRADE_VERDICT)).get("snapshot", 0)
    first = last_verified + 1
    for taken in finished(backup_dir):
        if taken.manifest["purpose"] == RESTORE:
            first = max(first, taken.number)
    return int(first)


def unverified(backup_dir):
    # type: (str) -> list[Snapshot]
    """Return the snapshots whose content the server must hold."""
    first = _first_unverified(backup_dir)
    return [taken for taken in finished(backup_dir) if taken.number >= first]


def unusable(backup_dir):
    # type: (str) -> list[Snapshot]
    """Return the snapshots that belong in unverified(), but were removed or have lost their manifest."""
    numbers = range(_first_unverified(backup_dir), _next_number(backup_dir))
    candidates = [Snapshot(backup_dir, number) for number in numbers]
    return [taken for taken in candidates if not taken.manifest]


def _next_number(backup_dir):
    # type: (str) -> int
    """Return the number after that of the last snapshot that was ever finished."""
    # A snapshot with a damaged manifest may hold the only copy of some data, so its number is not used again.
    numbers = [taken.number for taken in _all_snapshots(backup_dir) if taken.was_finished()]
    if not numbers:
        return 1
    return max(numbers) + 1


def before_upgrade(backup_dir):
    # type: (str) -> t.Optional[Snapshot]
    """Return the snapshot of the last stop of the old version, or None."""
    # If an upgrade has taken several snapshots in a row, the new version has started after the first of them.
    last_stop = None
    previous_purpose = None
    for taken in finished(backup_dir):
        purpose = taken.manifest["purpose"]
        if purpose == UPGRADE and previous_purpose != UPGRADE:
            last_stop = taken
        previous_purpose = purpose
    return last_stop


def remove(path):
    # type: (str) -> None
    """Delete a snapshot, including a data directory that is stored elsewhere."""
    remove_entry(os.path.join(path, MANIFEST))
    data_dir = os.path.realpath(os.path.join(path, "data"))
    parent = os.path.dirname(data_dir)
    if parent.endswith(placement.SNAPSHOTS_SUFFIX) and os.path.isdir(data_dir):
        remove_entry(data_dir)
        if not list_dir(parent):
            os.rmdir(parent)
    remove_entry(path)


def remove_all(backup_dir):
    # type: (str) -> None
    for taken in _all_snapshots(backup_dir):
        remove(taken.path)


class Builder(object):
    """Takes the next snapshot of a change: prepare() while the server runs, any number of times, then finish().

    omit says whether to leave out a path, which is relative to its part.
    """

    def __init__(self, dirs, backup_dir, omit=lambda _path: False):
        # type: (dict[str, str], str, t.Callable[[str], bool]) -> None
        earlier = finished(backup_dir)
        previous = earlier[-1] if earlier else None
        self.dirs = dirs
        self.snapshot = Snapshot(backup_dir, _next_number(backup_dir))
        self._sources = queues.with_queues(dirs)
        self._shards_with_removed_files = []  # type: list[str]
        self._baseline = read_json(os.path.join(backup_dir, CHECKED))
        self._has_whole_digests = self._baseline.get("level", "points") == "points"

        # The manifest entries, by shard and name, that spare reading an unchanged file again
        self._known_files = self._baseline.get("files", {})  # type: dict[str, dict[str, t.Any]]
        if previous:
            self._known_files = previous.manifest["shards"]

        self._mirrors = {}  # type: dict[str, Mirror]
        for part, source in self._sources.items():
            reuse = previous.dirs[part] if previous else None
            self._mirrors[part] = Mirror(source, self.snapshot.dirs[part], reuse, omit)
        self._create_directories(backup_dir)

    def _create_directories(self, backup_dir):
        # type: (str) -> None
        """Begin an empty snapshot, in place of any unfinished one. Its data goes where hard links are possible."""
        remove(self.snapshot.path)
        make_dir(self.snapshot.activity)
        parent = placement.external_parent(self.dirs["data"], backup_dir)
        if parent:
            make_dir(parent)
            data_dir = tempfile.mkdtemp(prefix=os.path.basename(backup_dir) + "-", dir=parent)
            os.symlink(data_dir, self.snapshot.dirs["data"])

    def prepare(self):
        # type: () -> None
        """Mirror the running server, so that little is left for finish()."""
        for part in parts_of(self._sources):
            self._mirrors[part].sync(live=True)

    def note_removed_files(self):
        # type: () -> None
        """Note for the manifest the shards whose files were deleted under the running server.

        The stop loses these files, and leaves no trace of that.
        """
        self._shards_with_removed_files = integrity.shards_with_removed_files(self.dirs)

    def check_new_files(self):
        # type: () -> None
        """Check the TSM files that were written or modified since the last check. Raises Damaged."""
        for shard, files in self._manifest_shards().items():
            if integrity.is_internal(shard) or shard in self._baseline.get("damaged", ()):
                continue
            for name, entry in files.items():
                if not name.endswith(tsm_file.SUFFIX) or "digest" in entry:
                    continue
                with unless_removed():
                    path = file_path(self.dirs, os_path(shard), name)
                    checked_entry = integrity.examine_path(path, self._has_whole_digests)
                    self._known_files.setdefault(shard, {})[name] = checked_entry

    def finish(self, purpose, live=False, converted=None):
        # type: (str, bool, t.Optional[tuple[dict[str, str], dict[str, str]]]) -> Snapshot
        """Complete the snapshot. Unless live, the server is stopped, and every millisecond here is downtime.

        converted: the arguments of Snapshot.convert, if the other major version is about to serve the data.
        """
        keep_lost = purpose == UPGRADE and not live
        for part in parts_of(self._sources):
            self._mirrors[part].sync(live, keep_lost=keep_lost)
        self.snapshot.manifest = {
            "format": FORMAT,
            "purpose": purpose,
            "taken": time.time(),
            "mode": "copy" if self._mirrors["data"].copied_immutable else "link",
            "whole_digests": self._has_whole_digests,
            "dirs": _as_text(self._sources),
            "shards": self._manifest_shards(),
            "removed": self._shards_with_removed_files,
        }
        if converted:
            other_dirs, other_names = converted
            self.snapshot.convert(other_dirs, other_names)
        write_json(self.snapshot.manifest_path, self.snapshot.manifest)
        return self.snapshot

    def _manifest_shards(self):
        # type: () -> dict[str, dict[str, t.Any]]
        """Return the manifest entry of each mirrored file that is not empty, by shard and name."""
        shards = {}  # type: dict[str, dict[str, t.Any]]
        for part, suffixes in LISTED_SUFFIXES:
            for path, name, size, mtime in self._mirrors[part].shard_files():
                if size == 0 or not name.endswith(suffixes):
                    continue
                shard = path_text(path)
                entry = self._known_files.get(shard, {}).get(name, {})
                # A known entry, with its digest, holds only while the file is unchanged.
                if entry.get("size") != size or entry.get("mtime") != mtime:
                    entry = {"size": size, "mtime": mtime}
                shards.setdefault(shard, {})[name] = entry
        return shards

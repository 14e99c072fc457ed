# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Removes the 0.7 shards that InfluxDB 0.8 has migrated.

A half-removed shard without its marker would look unmigrated and damaged. Each shard is therefore renamed from db/shard_db to
db/shard_db.migrated and removed there; the next run removes any leftovers. The lowest shard goes last, because it identifies the end
of the migration in the log.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._errors import FleetError, name_list
from ..._host import links
from ..._host.files import remove_entry
from ..._host.paths import list_dir, os_path, path_text
from ..._text import plural
from .log import RotatingLog
from .storage import OLD, Storage, describe_shard, file_sizes

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ASIDE = ".migrated"
SHOWN = 5
DATA_FILES = (".log", ".ldb", ".sst", ".mdb")
"""Suffixes of the files that hold points, for all storage engines."""

REMEDIES = {
    "raft-missing": "restore 0.7's raft directory from the backup, remove every MIGRATED file, and migrate again",
    "migrating": "wait for it to finish (influxdb_migrate_data), then run again",
    "unmarked": "migrate them first (influxdb_migrate_data), and move away directories that are not shards",
    "not-migrated": (
        "compare the data with that of 0.7 (influxdb_legacy_fingerprint). If it differs, remove the MIGRATED files of these "
        "shards and migrate again; otherwise remove the directories manually"
    ),
    "place": "remove the directories and their link targets manually",
    "not-removed": "run as root, check for immutable files (lsattr) and disk errors, then run again",
}


class MigratedShards(object):
    """The shards of 0.7 on one node. data_dir, log_file: as the server's configuration has them."""

    def __init__(self, data_dir, log_file):
        # type: (str, str) -> None
        """Read the log before the markers, which are written after its lines."""
        self._data_dir = data_dir
        self._storage = Storage(data_dir)
        self._log = RotatingLog(log_file, data_dir)
        self._log.update()
        self._shards = self._storage.old_shards()
        self._directory = os.path.realpath(os.path.join(os_path(data_dir), "db", OLD))
        self._aside = self._directory + ASIDE
        self._left = [describe_shard(path) for path in _subdirectories(self._aside)]
        self._touched = False

    def look(self):
        # type: () -> Dict[str, Any]
        """Return the removable shards. reason and refusal are None if removal is safe."""
        try:
            self._refuse()
            reason = refusal = None
        except FleetError as error:
            if "reason" not in error.facts:
                raise
            reason, refusal = error.facts["reason"], str(error)
        return dict(self._result(False, []), reason=reason, refusal=refusal)

    def remove(self, check_mode):
        # type: (bool) -> Dict[str, Any]
        """Remove all migrated shards, or raise FleetError before any change if one is unsafe to remove."""
        self._refuse()
        due = self._due()
        return self._result(bool(due), [] if check_mode else self._remove(due))

    def _due(self):
        # type: () -> List[Dict[str, Any]]
        """Return the leftovers of an interrupted removal, then the other shards."""
        return self._left + [shard for shard in reversed(self._shards) if shard["marked"]]

    def _result(self, changed, removed):
        # type: (bool, List[str]) -> Dict[str, Any]
        found = sorted((shard["id"], shard["bytes"]) for shard in self._due())
        return {
            "changed": changed,
            "shards": [{"id": name, "bytes": size} for name, size in found],
            "bytes": sum(size for _name, size in found),
            "removed": sorted(removed),
        }

    # Removal

    def _remove(self, due):
        # type: (List[Dict[str, Any]]) -> List[str]
        removed = []  # type: List[str]
        for shard in due:
            try:
                self._remove_one(os_path(shard["path"]))
            except EnvironmentError as error:
                raise _failure(
                    "not-removed",
                    "{0} cannot be removed: {1}".format(path_text(error.filename or shard["path"]), error.strerror),
                    "files that root may remove",
                    **dict(self._result(self._touched, removed))
                )
            removed.append(shard["id"])
        if removed and not list_dir(self._aside):
            os.rmdir(self._aside)
        return removed

    def _remove_one(self, path):
        # type: (str) -> None
        place = os.path.join(self._aside, os.path.basename(path))
        links.make_dirs(self._aside, 0o700)
        if path != place:
            links.rename(path, place)
        self._touched = True
        remove_entry(place)

    # Refusals

    def _refuse(self):
        # type: () -> None
        """Raise FleetError if removal is unsafe."""
        if self._shards or self._left:
            self._refuse_raft()
            self._refuse_migration()
            self._refuse_log()
            self._refuse_nothing_new()
            self._refuse_links_and_mounts()

    def _refuse_raft(self):
        # type: () -> None
        if not self._storage.has_raft():
            raise _failure(
                "raft-missing",
                "{0}/raft is empty".format(self._data_dir),
                "the databases: without them the server marks every shard and migrates none",
            )

    def _refuse_migration(self):
        # type: () -> None
        unmarked = [shard["id"] for shard in self._shards if not shard["marked"]]
        if self._log.is_running({shard["id"]: shard["marked"] for shard in self._shards}):
            raise _failure("migrating", "{0} shows a running migration".format(self._log.path), "a finished migration")
        if unmarked:
            raise _failure(
                "unmarked",
                "{0} of {1} not migrated: {2}".format(
                    len(unmarked), plural(len(self._shards), "shard"), _path_list(unmarked)
                ),
                "a file MIGRATED with the line done. in each of them",
                unmarked=unmarked,
            )

    def _refuse_log(self):
        # type: () -> None
        """The server marks failed shards too. Shards that the log no longer covers are not checked."""
        attempts = self._log.attempts
        names = [shard["id"] for shard in self._shards if shard["id"] in attempts]
        wrong = [name for name in names if attempts[name].errors or not attempts[name].databases]
        if wrong:
            raise _failure(
                "not-migrated",
                "{0} shows errors or no database for the marked {1}".format(self._log.path, _path_list(wrong)),
                "a migration without errors, with a line Done migrating for each database",
            )

    def _refuse_nothing_new(self):
        # type: () -> None
        """The server creates an empty new shard for each old id, so only shards with data count."""
        old = [shard for shard in self._shards if _has_data(shard)]
        numbers = {shard["id"] for shard in self._shards + self._left}
        if old and not any(_has_data(shard) for shard in self._storage.new_shards() if shard["id"] not in numbers):
            raise _failure(
                "not-migrated",
                "There is data in {0} of 0.7, but in no shard of 0.8".format(plural(len(old), "shard")),
                "the data in {0}/db/shard_db_v2, unless all of it went to other nodes of the cluster".format(
                    self._data_dir
                ),
            )

    def _refuse_links_and_mounts(self):
        # type: () -> None
        """A rename cannot cross file systems, and would move a symlink without its target."""
        paths = [self._directory] + [os_path(shard["path"]) for shard in self._shards]
        links = [path for path in paths + [self._aside] if os.path.islink(path)]
        mounts = [path for path in paths if os.path.ismount(path)]
        if links:
            raise _failure("place", "These are links: {0}".format(_path_list(links)), "directories")
        if mounts:
            raise _failure(
                "place", "These are mount points: {0}".format(_path_list(mounts)), "directories on one file system"
            )


def _subdirectories(directory):
    # type: (str) -> List[str]
    """Return the subdirectories in descending order, without symlinks."""
    paths = [os.path.join(directory, name) for name in reversed(list_dir(directory))]
    return [path for path in paths if os.path.isdir(path) and not os.path.islink(path)]


def _has_data(shard):
    # type: (Dict[str, Any]) -> bool
    return any(size and name.endswith(DATA_FILES) for name, size in file_sizes(os_path(shard["path"])))


def _failure(reason, found, expected, **facts):
    # type: (str, str, str, Any) -> FleetError
    return FleetError(found, expected, REMEDIES[reason], reason=reason, **facts)


def _path_list(names):
    # type: (List[str]) -> str
    return name_list([path_text(name) for name in names], SHOWN)

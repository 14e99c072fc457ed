# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Removes the 0.7 shards that InfluxDB 0.8 has migrated.

Nothing is removed unless the raft directory has content, the log shows no running migration, and every old shard is
marked. A shard that the log covers must also have been migrated without errors, and if the old shards have data, some
new shard must have data too. The points themselves are not compared, and a missing log refuses nothing.

A half-removed shard without its marker would look unmigrated and damaged. Each shard is therefore renamed from
db/shard_db to db/shard_db.migrated and removed there; the next run removes any leftovers. The lowest shard goes last,
because it identifies the end of the migration in the log.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._host import links
from ..._host.files import remove_entry
from ..._host.paths import list_dir, os_path, path_text
from ..._text import plural
from .log import RotatingLog
from .storage import OLD, Storage, describe_shard, file_sizes

ASIDE_SUFFIX = ".migrated"
SHOWN = 5
"""The most names in one message."""
DATA_FILES = (".log", ".ldb", ".sst", ".mdb")
"""Suffixes of the files that hold points, for all storage engines."""

REMEDIES = {
    "raft-missing": "restore 0.7's raft directory from the backup, remove every MIGRATED file, and migrate again",
    "migrating": "wait for it to finish (influxdb_migrate_data), then run again",
    "unmarked": "migrate them first (influxdb_migrate_data), and move away directories that are not shards",
    "not-migrated": (
        "compare the data with that of 0.7. If it differs, remove the MIGRATED files of these shards and migrate "
        "again; otherwise remove the directories manually"
    ),
    "place": "remove the directories and their link targets manually",
    "not-removed": "run as root, check for immutable files (lsattr) and disk errors, then run again",
}


class MigratedShards(object):
    """The shards of 0.7 on one node. data_dir, log_file: as the server's configuration has them."""

    def __init__(self, data_dir, log_file):
        # type: (str, str) -> None
        self._data_dir = data_dir
        self._storage = Storage(data_dir)
        # Read the log before the markers, which are written after its lines.
        self._log = RotatingLog(log_file, data_dir)
        self._log.update()
        self._shards = self._storage.old_shards()
        self._directory = os.path.realpath(os.path.join(os_path(data_dir), "db", OLD))
        self._aside = self._directory + ASIDE_SUFFIX
        self._leftovers = [describe_shard(path) for path in _subdirectories(self._aside)]
        self._changed = False

    def look(self):
        # type: () -> dict[str, t.Any]
        """Return the removable shards. reason and refusal are None if removal is safe."""
        reason = None
        refusal = None
        try:
            self._require_safe()
        except FleetError as error:
            if "reason" not in error.facts:
                raise
            reason = error.facts["reason"]
            refusal = str(error)
        return dict(self._result(changed=False, removed=[]), reason=reason, refusal=refusal)

    def remove(self, check_mode):
        # type: (bool) -> dict[str, t.Any]
        """Remove all migrated shards, or raise FleetError before any change if one is unsafe to remove."""
        self._require_safe()
        shards = self._removable()
        removed = []  # type: list[str]
        if not check_mode:
            removed = self._remove_all(shards)
        return self._result(changed=bool(shards), removed=removed)

    def _removable(self):
        # type: () -> list[dict[str, t.Any]]
        """Return the leftovers of an interrupted removal, then the marked shards, each in descending order."""
        return self._leftovers + [shard for shard in reversed(self._shards) if shard["marked"]]

    def _result(self, changed, removed):
        # type: (bool, list[str]) -> dict[str, t.Any]
        sizes = sorted((shard["id"], shard["bytes"]) for shard in self._removable())
        return {
            "changed": changed,
            "shards": [{"id": shard_id, "bytes": size} for shard_id, size in sizes],
            "bytes": sum(size for _shard_id, size in sizes),
            "removed": sorted(removed),
        }

    # Removal

    def _remove_all(self, shards):
        # type: (list[dict[str, t.Any]]) -> list[str]
        """Remove the shards in order, and return their ids. A failure lists those that were removed before it."""
        removed = []  # type: list[str]
        for shard in shards:
            try:
                self._move_aside_and_remove(os_path(shard["path"]))
            except EnvironmentError as error:
                path = path_text(error.filename or shard["path"])
                message = "{0} cannot be removed: {1}".format(path, error.strerror)
                result = self._result(self._changed, removed)
                raise _failure("not-removed", message, "files that root may remove", **result)
            removed.append(shard["id"])
        if removed and not list_dir(self._aside):
            os.rmdir(self._aside)
        return removed

    def _move_aside_and_remove(self, path):
        # type: (str) -> None
        aside_path = os.path.join(self._aside, os.path.basename(path))
        links.make_dirs(self._aside, 0o700)
        if path != aside_path:
            links.rename(path, aside_path)
        self._changed = True
        remove_entry(aside_path)

    # Refusals

    def _require_safe(self):
        # type: () -> None
        """Raise FleetError if there is something to remove, and that is unsafe."""
        if self._shards or self._leftovers:
            self._require_raft()
            self._require_finished_migration()
            self._refuse_logged_failures()
            self._require_new_data()
            self._refuse_links_and_mounts()

    def _require_raft(self):
        # type: () -> None
        if not self._storage.has_raft():
            raise _failure(
                "raft-missing",
                "{0}/raft is empty".format(self._data_dir),
                "the databases: without them the server marks every shard and migrates none",
            )

    def _require_finished_migration(self):
        # type: () -> None
        marks = {shard["id"]: shard["marked"] for shard in self._shards}
        if self._log.is_running(marks):
            raise _failure("migrating", "{0} shows a running migration".format(self._log.path), "a finished migration")

        unmarked = [shard["id"] for shard in self._shards if not shard["marked"]]
        if unmarked:
            total = plural(len(self._shards), "shard")
            message = "{0} of {1} not migrated: {2}".format(len(unmarked), total, _path_list(unmarked))
            expected = "a file MIGRATED with the line done. in each of them"
            raise _failure("unmarked", message, expected, unmarked=unmarked)

    def _refuse_logged_failures(self):
        # type: () -> None
        """Refuse the shards that the log shows with errors or without a database. The server marks those too."""
        failed = []
        for shard in self._shards:
            attempt = self._log.attempts.get(shard["id"])
            if attempt is None:  # the log no longer covers this shard
                continue
            if attempt.errors or not attempt.databases:
                failed.append(shard["id"])
        if failed:
            raise _failure(
                "not-migrated",
                "{0} shows errors or no database for the marked {1}".format(self._log.path, _path_list(failed)),
                "a migration without errors, with a line Done migrating for each database",
            )

    def _require_new_data(self):
        # type: () -> None
        """Refuse to remove shards with data unless some shard of 0.8 has data."""
        old_with_data = [shard for shard in self._shards if _has_data(shard)]
        if not old_with_data:
            return
        # The server creates an empty new shard for each old id, so those do not count.
        old_ids = {shard["id"] for shard in self._shards + self._leftovers}
        new_shards = [shard for shard in self._storage.new_shards() if shard["id"] not in old_ids]
        if any(_has_data(shard) for shard in new_shards):
            return
        expected = "the data in {0}/db/shard_db_v2, unless all of it went to other nodes of the cluster"
        raise _failure(
            "not-migrated",
            "There is data in {0} of 0.7, but in no shard of 0.8".format(plural(len(old_with_data), "shard")),
            expected.format(self._data_dir),
        )

    def _refuse_links_and_mounts(self):
        # type: () -> None
        paths = [self._directory] + [os_path(shard["path"]) for shard in self._shards]
        # A rename would move a symlink without its target.
        symlinks = [path for path in paths + [self._aside] if os.path.islink(path)]
        if symlinks:
            raise _failure("place", "These are links: {0}".format(_path_list(symlinks)), "directories")
        # A rename cannot cross file systems.
        mounts = [path for path in paths if os.path.ismount(path)]
        if mounts:
            message = "These are mount points: {0}".format(_path_list(mounts))
            raise _failure("place", message, "directories on one file system")


def _subdirectories(directory):
    # type: (str) -> list[str]
    """Return the subdirectories in descending order, without symlinks."""
    paths = [os.path.join(directory, name) for name in reversed(list_dir(directory))]
    return [path for path in paths if os.path.isdir(path) and not os.path.islink(path)]


def _has_data(shard):
    # type: (dict[str, t.Any]) -> bool
    """Return whether a shard has a data file that is not empty."""
    return any(size and name.endswith(DATA_FILES) for name, size in file_sizes(os_path(shard["path"])))


def _failure(reason, message, expected, **facts):
    # type: (str, str, str, t.Any) -> FleetError
    """Return an error with the remedy for its reason."""
    return FleetError(message, expected, REMEDIES[reason], reason=reason, **facts)


def _path_list(names):
    # type: (list[str]) -> str
    return name_list([path_text(name) for name in names], SHOWN)

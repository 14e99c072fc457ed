# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backs up the metastore of a running 0.10 or 0.11, and verifies that the backup is complete and current.

Only metadata changes modify raft.db; writes, backups and a clean stop do not (observed with 0.11.1). A backup is
therefore current while the digest of raft.db is unchanged, and an attempt during which it changes is repeated.

A backup is recorded only if it can be parsed and lists every shard on disk. It is compared with the server's metadata
and shards only if the options expect and shards are set. An attempt that fails is removed. The recorded backup is used
again while it is current, and verified each time. The server's own files are only read.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import os
import re

from ..._errors import FleetError
from ..._host.files import digest_of, remove_entry, sync_tree
from ..._host.paths import os_path, path_text
from ..._host.store import make_dir, read_json, write_json
from ..formats.meta_file import content_of, counts, load, parse, shards_of
from ..storage.backup import MARKER, execute, expected_shards
from .completeness import differences, named_on_disk, shards_on_disk, unknown_on_disk, unknown_to_backup

try:
    from typing import Any, Callable, Dict, List, Optional, Sequence, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

RAFT = "raft.db"
"""The metastore of 0.10 and 0.11."""
META_DB = "meta.db"
"""The metastore of 0.12 and later."""
ATTEMPT = re.compile(r"^attempt-(\d+)$")
LOST = ", or restore the directory from a backup. No other file holds the users, durations and queries"
NOT_SERVING = (
    "check host and program. 0.10 or 0.11 must be running; if a later version is installed, reinstall the old one first"
)
NOTHING_WRITTEN = (
    "No backup was taken, because this node has the metastore of 0.12 or later. Use influxdb_backup for it."
)
MAX_LISTED = 5
"""The most differences that a message lists. The result has all of them."""
EMPTY_RESULT = {"path": None, "sha256": None, "raft_sha256": None, "taken_at": None, "attempts": 0, "counts": None}
"""The result fields if there is no backup."""


def backup(params, run_command, clock, check_mode):
    # type: (Dict[str, Any], Callable[[List[str]], Any], Callable[[], float], bool) -> Dict[str, Any]
    """Return the result of influxdb_metastore_backup. clock returns seconds since 1970."""
    destination = Backup(params, run_command, clock)
    if is_migrated(os_path(params["meta_dir"]), destination.shard_dirs):
        result = dict(destination.recorded(), changed=False, migrated=True)
        if not result["path"]:
            result["warnings"] = [NOTHING_WRITTEN]
        return result
    current = destination.current()
    if current:
        return dict(current, changed=False, migrated=False)
    if check_mode:
        return dict(EMPTY_RESULT, changed=True, migrated=False)
    return dict(destination.take(), changed=True, migrated=False)


def is_migrated(meta_dir, shard_dirs=()):
    # type: (str, Sequence[str]) -> bool
    """Return whether meta.db has replaced raft.db. If shard_dirs hold shards, it must know at least one of them."""
    meta_db = os.path.join(meta_dir, META_DB)
    if os.path.exists(os.path.join(meta_dir, RAFT)) or not os.path.isfile(meta_db):
        return False
    on_disk = shards_on_disk(shard_dirs)
    if not on_disk:
        return True
    # A server that starts without either file creates a meta.db that knows none of its data.
    return not on_disk.isdisjoint(shards_of(load(meta_db), deleted=True))


class Backup(object):
    """A backup directory: attempt-1, attempt-2 and so on, and a record of the last verified attempt."""

    def __init__(self, params, run_command, clock):
        # type: (Dict[str, Any], Callable[[List[str]], Any], Callable[[], float]) -> None
        self.params = params
        self.run_command = run_command
        self.clock = clock
        self.dest = os_path(params["dest"])
        self.raft = os.path.join(os_path(params["meta_dir"]), RAFT)
        self.data_dir = os_path(params["data_dir"])
        self.shard_dirs = [self.data_dir, os_path(params["wal_dir"])]
        self._record_path = os.path.join(self.dest, MARKER)

    def recorded(self):
        # type: () -> Dict[str, Any]
        """Describe the existing backup, if any, without comparing it with the server."""
        record = read_json(self._record_path)
        if not record:
            return EMPTY_RESULT
        path = self._backup_path(record)
        return self._result(record, parse(content_of(path), path_text(path)))

    def current(self):
        # type: () -> Optional[Dict[str, Any]]
        """Verify and describe the existing backup. Return None if there is none, or if raft.db has changed since."""
        raft_digest = self._raft_digest()
        record = read_json(self._record_path)
        if record.get("raft_sha256") != raft_digest:
            return None
        path = self._backup_path(record)
        content = content_of(path)
        if hashlib.sha256(content).hexdigest() != record["sha256"]:
            raise FleetError(
                "{0} has changed since it was verified".format(path_text(path)),
                "sha256 " + record["sha256"],
                "move {0} away and run again to take a new backup".format(path_text(self.dest)),
            )
        metastore = self._verified(path, content, shards_on_disk(self.shard_dirs))
        return self._result(record, metastore)

    def take(self):
        # type: () -> Dict[str, Any]
        """Take, verify and describe a new backup."""
        for attempt in range(1, self.params["attempts"] + 1):
            result = self._attempt(attempt)
            if result:
                return result
        raise FleetError(
            "The metadata changed during every backup (attempts: {0})".format(self.params["attempts"]),
            "a moment without new databases, users or shards",
            "run again when clients do not create or drop any; avoid midnight UTC, when new shards begin",
        )

    def _attempt(self, attempt):
        # type: (int) -> Optional[Dict[str, Any]]
        """Take one backup in a new directory, and describe it. Return None if the metadata changed meanwhile."""
        started = self.clock()
        raft_digest = self._raft_digest()
        directory = self._new_directory()
        try:
            # Without -database, influxd backs up the metastore alone.
            argv = [self.params["program"], "backup", "-host", self.params["host"], directory]
            execute(argv, self.params["timeout"], self.run_command, remedy=NOT_SERVING)
            path = single_backup(directory)
            content = content_of(path)
            on_disk = shards_on_disk(self.shard_dirs)
            if self._raft_digest() != raft_digest:
                remove_entry(directory)
                return None
            metastore = self._verified(path, content, on_disk)
        except Exception:  # never leave files that could pass for a backup
            remove_entry(directory)
            raise
        record = {
            "attempt": os.path.basename(directory),
            "file": os.path.basename(path),
            "sha256": hashlib.sha256(content).hexdigest(),
            "raft_sha256": raft_digest,
            "taken_at": int(started),
            "attempts": attempt,
        }
        sync_tree(directory)
        write_json(self._record_path, record, durable=True)
        return self._result(record, metastore)

    def _new_directory(self):
        # type: () -> str
        """Create the next attempt's directory. In a used one, a restore would pick up an interrupted attempt."""
        make_dir(self.dest)
        highest = 0
        for name in os.listdir(self.dest):
            match = ATTEMPT.match(name)
            if match:
                highest = max(highest, int(match.group(1)))
        directory = os.path.join(self.dest, "attempt-{0}".format(highest + 1))
        os.mkdir(directory, 0o700)
        return directory

    def _raft_digest(self):
        # type: () -> str
        """Return the digest of raft.db. Raises FleetError if it or the data directory is missing."""
        if not os.path.isdir(self.data_dir):
            raise FleetError(
                "There is no directory {0}".format(path_text(self.data_dir)),
                "the server's data directory",
                "correct data_dir",
            )
        if not os.path.isfile(self.raft):
            raise no_raft(self.raft, self.shard_dirs)
        return digest_of(self.raft)

    def _verified(self, path, content, on_disk):
        # type: (str, bytes, Set[Tuple[str, str, int]]) -> Dict[str, Any]
        """Parse the backup and check it against the server's metadata and the shards on disk."""
        metastore = parse(content, path_text(path))
        expected = expected_shards(self.params["shards"] or [], self.clock())
        problems = []  # type: List[str]
        if self.params["expect"] is not None:
            problems += differences(self.params["expect"], metastore)
        problems += unknown_to_backup(expected, metastore)
        problems += unknown_on_disk(on_disk, metastore)
        if problems:
            listed = "; ".join(problems[:MAX_LISTED])
            raise FleetError(
                "{0} is not the metadata of this server: {1}".format(path_text(path), listed),
                "exactly the server's metadata, including every shard on disk",
                "check that host, data_dir and wal_dir belong to one server, and run again, because its metadata may"
                " have changed. Move shards away only if SHOW SHARDS does not list them",
                differences=problems,
            )
        return metastore

    def _backup_path(self, record):
        # type: (Dict[str, Any]) -> str
        return os.path.join(self.dest, record["attempt"], record["file"])

    def _result(self, record, metastore):
        # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
        result = {key: record[key] for key in ("sha256", "raft_sha256", "taken_at", "attempts")}
        return dict(result, path=path_text(self._backup_path(record)), counts=counts(metastore))


def single_backup(directory):
    # type: (str) -> str
    """Return the only meta.NN in a directory. Raises FleetError if there is none, or any other meta.*."""
    # A restore takes the last meta.*, complete or not (restore.go, unpackMeta).
    names = []  # type: List[str]
    if os.path.isdir(directory):
        names = sorted(name for name in os.listdir(directory) if name.startswith("meta."))
    if len(names) == 1 and re.match(r"^meta\.\d\d$", names[0]):
        return os.path.join(directory, names[0])
    listed = ", ".join(path_text(name) for name in names)
    raise FleetError(
        "{0} holds {1}".format(path_text(directory), listed or "no backup of the metastore"),
        "exactly one meta.NN, because a restore takes the last meta.* even if it is incomplete",
        "take a new backup into an empty directory",
    )


def no_raft(raft, shard_dirs):
    # type: (str, List[str]) -> FleetError
    """Return the error for a missing raft.db. The startup error of newer versions suggests deleting that file."""
    on_disk = sorted(named_on_disk(shard_dirs).items())
    listed = "; ".join("{0} ({1})".format(database, ", ".join(policies)) for database, policies in on_disk)
    problem = "There is no {0}, so there is no metastore of 0.10 or 0.11 to back up. Databases (policies) on disk: {1}"
    remedy = "correct meta_dir"
    if os.path.exists(os.path.join(os.path.dirname(raft), META_DB)):  # a newer version has started without it
        remedy += LOST
    return FleetError(
        problem.format(path_text(raft), listed or "none"),
        "the metastore of the running server",
        remedy,
        on_disk=dict(on_disk),
    )

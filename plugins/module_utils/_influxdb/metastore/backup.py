# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backs up the metastore of a running 0.10 or 0.11, and verifies that the backup is complete and current.

Only metadata changes modify raft.db; writes, backups and a clean stop do not (observed with 0.11.1). A backup is therefore
current while the digest of raft.db is unchanged.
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
    from typing import Any, Callable, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

RAFT, META_DB = "raft.db", "meta.db"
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


def backup(params, run_command, clock, check_mode):
    # type: (Dict[str, Any], Callable[[List[str]], Any], Callable[[], float], bool) -> Dict[str, Any]
    """Return the result of influxdb_metastore_backup. clock returns seconds since 1970."""
    work = Backup(params, run_command, clock)
    if is_migrated(os_path(params["meta_dir"]), work.directories):
        result = dict(work.recorded(), changed=False, migrated=True)
        if not result["path"]:
            result["warnings"] = [NOTHING_WRITTEN]
        return result
    kept = work.kept()
    if kept or check_mode:
        return dict(kept or EMPTY_RESULT, changed=not kept, migrated=False)
    return dict(work.take(), changed=True, migrated=False)


def is_migrated(meta, directories=()):
    # type: (str, Any) -> bool
    """Return whether meta.db has replaced raft.db. A server that starts without either creates one that knows none of its data."""
    if os.path.exists(os.path.join(meta, RAFT)) or not os.path.isfile(os.path.join(meta, META_DB)):
        return False
    on_disk = shards_on_disk(directories)
    return not on_disk or bool(on_disk & shards_of(load(os.path.join(meta, META_DB)), deleted=True))


EMPTY_RESULT = {"path": None, "sha256": None, "raft_sha256": None, "taken_at": None, "attempts": 0, "counts": None}
"""The result fields for a backup that check mode did not take."""


class Backup(object):
    """A backup directory: attempt-1, attempt-2 and so on, and a record of the last verified attempt."""

    def __init__(self, params, run_command, clock):
        # type: (Dict[str, Any], Callable[[List[str]], Any], Callable[[], float]) -> None
        self.params = params
        self.run_command = run_command
        self.clock = clock
        self.dest = os_path(params["dest"])
        self.raft = os.path.join(os_path(params["meta_dir"]), RAFT)
        self.directories = [os_path(params["data_dir"]), os_path(params["wal_dir"])]

    def recorded(self):
        # type: () -> Dict[str, Any]
        """Describe the existing backup, if any, without comparing it with the server."""
        note = read_json(os.path.join(self.dest, MARKER))
        path = os.path.join(self.dest, note["attempt"], note["file"]) if note else ""
        return self._result(note, parse(content_of(path), path_text(path))) if note else EMPTY_RESULT

    def kept(self):
        # type: () -> Optional[Dict[str, Any]]
        """Verify and return the existing backup if raft.db is unchanged."""
        now = self._raft_digest()
        note = read_json(os.path.join(self.dest, MARKER))
        if note.get("raft_sha256") != now:
            return None
        path = os.path.join(self.dest, note["attempt"], note["file"])
        content = content_of(path)
        if hashlib.sha256(content).hexdigest() != note["sha256"]:
            raise FleetError(
                "{0} has changed since it was verified".format(path_text(path)),
                "sha256 " + note["sha256"],
                "move {0} away and run again to take a new backup".format(path_text(self.dest)),
            )
        return self._result(note, self._verified(path, content, shards_on_disk(self.directories)))

    def take(self):
        # type: () -> Dict[str, Any]
        for attempt in range(1, self.params["attempts"] + 1):
            found = self._attempt(attempt)
            if found:
                return found
        raise FleetError(
            "The metadata changed during every backup (attempts: {0})".format(self.params["attempts"]),
            "a moment without new databases, users or shards",
            "run again when clients do not create or drop any; avoid midnight UTC, when new shards begin",
        )

    def _attempt(self, attempt):
        # type: (int) -> Optional[Dict[str, Any]]
        """Take one backup in a new directory. Return None if the metadata changed meanwhile. An unverified backup is removed."""
        started = self.clock()
        before = self._raft_digest()
        directory = self._new_directory()
        try:
            execute(self._command(directory), self.params["timeout"], self.run_command, remedy=NOT_SERVING)
            path = single_backup(directory)
            content, on_disk = content_of(path), shards_on_disk(self.directories)
            if self._raft_digest() != before:
                remove_entry(directory)
                return None
            metastore = self._verified(path, content, on_disk)
        except Exception:  # never leave files that could pass for a backup
            remove_entry(directory)
            raise
        note = {
            "attempt": os.path.basename(directory),
            "file": os.path.basename(path),
            "sha256": hashlib.sha256(content).hexdigest(),
            "raft_sha256": before,
            "taken_at": int(started),
            "attempts": attempt,
        }
        sync_tree(directory)
        write_json(os.path.join(self.dest, MARKER), note, durable=True)
        return self._result(note, metastore)

    def _command(self, directory):
        # type: (str) -> List[str]
        """Without -database, influxd backs up the metastore alone."""
        return [self.params["program"], "backup", "-host", self.params["host"], directory]

    def _new_directory(self):
        # type: () -> str
        """Use a new directory, because a restore would pick up the files of an interrupted attempt."""
        make_dir(self.dest)
        taken = [int(found.group(1)) for found in map(ATTEMPT.match, os.listdir(self.dest)) if found]
        directory = os.path.join(self.dest, "attempt-{0}".format(max(taken + [0]) + 1))
        os.mkdir(directory, 0o700)
        return directory

    def _raft_digest(self):
        # type: () -> str
        if not os.path.isdir(self.directories[0]):
            raise FleetError(
                "There is no directory {0}".format(path_text(self.directories[0])),
                "the server's data directory",
                "correct data_dir",
            )
        if not os.path.isfile(self.raft):
            raise no_raft(self.raft, self.directories)
        return digest_of(self.raft)

    def _verified(self, path, content, on_disk):
        # type: (str, bytes, Set[Tuple[str, str, int]]) -> Dict[str, Any]
        """Parse the backup and check it against the server's metadata and the shards on disk."""
        metastore = parse(content, path_text(path))
        expected = expected_shards(self.params["shards"] or [], self.clock())
        wrong = [] if self.params["expect"] is None else differences(self.params["expect"], metastore)
        wrong += unknown_to_backup(expected, metastore) + unknown_on_disk(on_disk, metastore)
        if wrong:
            raise FleetError(
                "{0} is not the metadata of this server: {1}".format(path_text(path), "; ".join(wrong[:MAX_LISTED])),
                "exactly the server's metadata, including every shard on disk",
                "check that host, data_dir and wal_dir belong to one server, and run again, because its metadata may have changed."
                " Move shards away only if SHOW SHARDS does not list them",
                differences=wrong,
            )
        return metastore

    def _result(self, note, metastore):
        # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
        result = {key: note[key] for key in ("sha256", "raft_sha256", "taken_at", "attempts")}
        return dict(
            result, path=path_text(os.path.join(self.dest, note["attempt"], note["file"])), counts=counts(metastore)
        )


def single_backup(directory):
    # type: (str) -> str
    """Return the only meta.NN in a directory. A restore takes the last meta.*, complete or not (restore.go, unpackMeta)."""
    names = (
        sorted(name for name in os.listdir(directory) if name.startswith("meta.")) if os.path.isdir(directory) else []
    )
    if len(names) == 1 and re.match(r"^meta\.\d\d$", names[0]):
        return os.path.join(directory, names[0])
    raise FleetError(
        "{0} holds {1}".format(
            path_text(directory), ", ".join(path_text(name) for name in names) or "no backup of the metastore"
        ),
        "exactly one meta.NN, because a restore takes the last meta.* even if it is incomplete",
        "take a new backup into an empty directory",
    )


def no_raft(raft, directories):
    # type: (str, List[str]) -> FleetError
    """Report a missing raft.db. The startup error of newer versions suggests deleting it."""
    named = sorted(named_on_disk(directories).items())
    reported = "; ".join("{0} ({1})".format(name, ", ".join(policies)) for name, policies in named)
    return FleetError(
        "There is no {0}, so there is no metastore of 0.10 or 0.11 to back up. Databases (policies) on disk: {1}".format(
            path_text(raft), reported or "none"
        ),
        "the metastore of the running server",
        "correct meta_dir" + (LOST if os.path.exists(os.path.join(os.path.dirname(raft), META_DB)) else ""),
        on_disk=dict(named),
    )

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backs up the metastore of a running 0.10 to 1.x, and verifies that the backup is complete and current.

Only metadata changes modify raft.db; writes, backups and a clean stop do not (observed with 0.11.1). A backup is
therefore current while the digest of raft.db is unchanged, and an attempt during which it changes is repeated.

A backup is recorded only if it can be parsed and lists every shard on disk. It is compared with the server's metadata
and shards only if the options expect and shards are set. An attempt that fails is removed. The recorded backup is used
again while it is current, and verified each time. The server's own files are only read.

From 0.12, meta.db takes the place of raft.db, and the backup must also equal it. If the file was deleted, a running
server still has the metastore in memory. That is backed up too, and only the shards on disk can verify it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import hashlib
import os
import re
import socket

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.files import digest_of, remove_entry, sync_tree
from ..._host.paths import list_dir, os_path, path_text
from ..._host.store import make_dir, read_json, write_json
from ..formats.meta_file import content_of, counts, differing_parts, load, metastore_in, parse, shards_of
from ..formats.shards import CLIENT_FILE
from ..storage.backup import MARKER, execute, expected_shards
from .completeness import differences, named_on_disk, shards_on_disk, unknown_on_disk, unknown_to_backup
from .effects import is_blank
from .process import users_of

RAFT = "raft.db"
"""The metastore of 0.10 and 0.11."""
META_DB = "meta.db"
"""The metastore of 0.12 and later."""
NODE_JSON = "node.json"
"""Beside raft.db. A migration removes it."""
ATTEMPT = re.compile(r"^attempt-(\d+)$")
LOST = ", or restore a backup with influxdb_metastore_restore. No other file holds the users, durations and queries"
STILL_RUNNING = ". If the file was deleted, do not stop the server: run influxdb_metastore_backup without any_version"
FROM_MEMORY = "{0} has no metastore, so the backup is of the server's memory. Unless meta_dir is wrong, the server would restart empty"
RESTORE_IT = "stop the server, and run influxdb_metastore_restore before it starts"
NOT_SERVING = (
    "check host and program. 0.10 or 0.11 must be running; if a later version is installed, reinstall the old one first"
)
NOT_ANSWERING = "check host and program, and that the server answers"
NOT_LISTENING = "start the server, or set host to the top-level bind-address of its configuration"
CONNECT_TIMEOUT = 10
MAX_LISTED = 5
"""The most differences that a message lists. The result has all of them."""
EMPTY_RESULT = {"path": None, "sha256": None, "raft_sha256": None, "taken_at": None, "attempts": 0, "counts": None}
"""The result fields if there is no backup."""


def backup(params, run_command, clock, check_mode, proc="/proc"):
    # type: (dict[str, t.Any], t.Callable[[list[str]], t.Any], t.Callable[[], float], bool, str) -> dict[str, t.Any]
    """Return the result of influxdb_metastore_backup. clock returns seconds since 1970."""
    meta_dir = os_path(params["meta_dir"])
    refuse_other_host(meta_dir)
    destination = Backup(params, run_command, clock)
    try:
        if {RAFT, META_DB}.isdisjoint(list_dir(meta_dir)) and users_of(meta_dir, proc):
            return _back_up_memory(destination, check_mode)
        return _back_up_file(destination, check_mode)
    except EnvironmentError as error:
        raise FleetError("The backup failed: {0}".format(error), remedy="correct dest, and check its free disk space")


def _back_up_memory(destination, check_mode):
    # type: (Backup, bool) -> dict[str, t.Any]
    meta_dir = destination.meta_dir
    if not destination.params["any_version"]:
        raise no_metastore(meta_dir, destination.shard_dirs, STILL_RUNNING)
    destination.refuse_missing_data_dir()
    if check_mode:
        result = dict(EMPTY_RESULT, changed=True, diff=destination.diff())  # type: dict[str, t.Any]
    else:
        _refuse_closed_port(destination.params["host"])
        result = destination.take_from_memory()
    migrated = NODE_JSON not in list_dir(meta_dir)
    result = dict(result, migrated=migrated)
    lost = FleetError(FROM_MEMORY.format(path_text(meta_dir)), remedy=RESTORE_IT, reason="metastore-gone", **result)
    if not destination.params["force"]:  # nothing else tells a nightly job that the next start loses the metadata
        raise lost
    return dict(result, warnings=[str(lost)])


def _back_up_file(destination, check_mode):
    # type: (Backup, bool) -> dict[str, t.Any]
    params = destination.params
    migrated = destination.is_migrated
    if migrated and not params["any_version"]:
        problem = "{0} has the metastore of 0.12 or later, and any_version is false".format(
            path_text(destination.meta_dir)
        )
        raise FleetError(
            problem, "raft.db, the metastore of 0.10 or 0.11", "to back up this server, leave out any_version"
        )
    current = destination.current()
    if current:
        return dict(current, changed=False, migrated=migrated)

    if migrated:
        destination.refuse_other_origin(load(os.path.join(destination.meta_dir, META_DB)))
    diff = destination.diff()
    if check_mode:
        return dict(EMPTY_RESULT, changed=True, migrated=migrated, diff=diff)
    if migrated:
        _refuse_closed_port(params["host"])
    return dict(destination.take(), changed=True, migrated=migrated, diff=diff)


def refuse_other_host(meta_dir):
    # type: (str) -> None
    """Fail unless this process can read the meta directory of a standalone server."""
    try:
        names = os.listdir(meta_dir)
    except EnvironmentError as error:
        raise FleetError(
            "{0} cannot be read on {1}: {2}".format(path_text(meta_dir), socket.gethostname(), error.strerror),
            "a task that runs on the InfluxDB host as root",
            "remove delegate_to and set become, or correct meta_dir, or create it for the service's user if it is lost",
        )
    if CLIENT_FILE in names and META_DB not in names:
        raise FleetError(
            "{0} belongs to a cluster's data node, which has no metastore".format(path_text(meta_dir)),
            remedy="use influxdb_cluster_backup and influxdb_cluster_restore on a meta node",
        )


def _refuse_closed_port(address):
    # type: (str) -> None
    """Fail at once where influxd backup of 1.5 and later would retry for four minutes."""
    host, _colon, port = address.rpartition(":")
    try:
        socket.create_connection((host.strip("[]") or "localhost", int(port)), CONNECT_TIMEOUT).close()
    except (EnvironmentError, ValueError, OverflowError) as error:
        raise FleetError("No backup service answers at {0}: {1}".format(address, error), "HOST:PORT", NOT_LISTENING)


def is_migrated(meta_dir, shard_dirs=()):
    # type: (str, t.Sequence[str]) -> bool
    """Return whether meta.db has replaced raft.db. It must account for the shards in shard_dirs."""
    meta_db = os.path.join(meta_dir, META_DB)
    if os.path.exists(os.path.join(meta_dir, RAFT)) or not os.path.isfile(meta_db):
        return False
    on_disk = shards_on_disk(shard_dirs)
    if not on_disk:
        return True
    # A server that starts without either file creates a meta.db that knows none of its data.
    metastore = load(meta_db)
    if not on_disk.isdisjoint(shards_of(metastore, deleted=True)):
        return True
    # Otherwise, a restore may have dropped them all.
    return not is_blank(metastore) and all(shard[2] <= metastore["max_shard_id"] for shard in on_disk)


class Backup(object):
    """A backup directory: attempt-1, attempt-2 and so on, and a record of the last verified attempt."""

    def __init__(self, params, run_command, clock):
        # type: (dict[str, t.Any], t.Callable[[list[str]], t.Any], t.Callable[[], float]) -> None
        self.params = params
        self.run_command = run_command
        self.clock = clock
        self.dest = os_path(params["dest"])
        self.data_dir = os_path(params["data_dir"])
        self.shard_dirs = [self.data_dir, os_path(params["wal_dir"])]
        self.meta_dir = os_path(params["meta_dir"])
        self.is_migrated = is_migrated(self.meta_dir, self.shard_dirs)
        self._live_file = os.path.join(self.meta_dir, META_DB if self.is_migrated else RAFT)
        self._digest_key = "meta_db_sha256" if self.is_migrated else "raft_sha256"
        self._record_path = os.path.join(self.dest, MARKER)
        self._record = read_json(self._record_path)
        if self._record and "attempt" not in self._record:
            raise FleetError(
                "{0} holds a backup of another kind".format(path_text(self.dest)),
                remedy="set dest to another directory",
            )

    def recorded(self):
        # type: () -> dict[str, t.Any]
        """Describe the existing backup, without comparing it with the server."""
        record = self._record
        path = self._backup_path(record)
        return self._result(record, parse(content_of(path), path_text(path)))

    def current(self):
        # type: () -> t.Optional[dict[str, t.Any]]
        """Verify and describe the existing backup. Return None if there is none, or if it is no longer current."""
        # Listed first, because a new shard changes the metastore before it has files.
        on_disk = shards_on_disk(self.shard_dirs)
        live_digest = self._live_digest()
        record = self._record
        if record.get(self._digest_key) != live_digest:
            return None
        path = self._backup_path(record)
        content = content_of(path)
        if hashlib.sha256(content).hexdigest() != record["sha256"]:
            raise FleetError(
                "{0} has changed since it was verified".format(path_text(path)),
                "sha256 " + record["sha256"],
                "move {0} away and run again to take a new backup".format(path_text(self.dest)),
            )
        metastore = self._verified(path, content, on_disk)
        return self._result(record, metastore)

    def refuse_other_origin(self, metastore):
        # type: (dict[str, t.Any]) -> None
        """A restore takes the last backup, so that of a server which lost its metastore must not follow a good one."""
        last_id = self._record.get("cluster_id")
        if last_id is not None and last_id != metastore["cluster_id"]:
            raise FleetError(
                "{0} holds the backups of another metastore".format(path_text(self.dest)),
                remedy="if this server has lost its own, use influxdb_metastore_restore. Otherwise set another dest",
            )

    def diff(self):
        # type: () -> dict[str, t.Any]
        """Return Ansible's diff for a new backup."""
        before = {}
        if self._record:
            before["backup"] = path_text(os.path.join(self.dest, self._record["attempt"]))
        return {"before": before, "after": {"backup": path_text(self._next_directory())}}

    def take(self):
        # type: () -> dict[str, t.Any]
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
        # type: (int) -> t.Optional[dict[str, t.Any]]
        """Take one backup in a new directory, and describe it. Return None if the metadata changed meanwhile."""
        started = self.clock()
        live_digest = self._live_digest()
        with self._download(NOT_ANSWERING if self.is_migrated else NOT_SERVING) as path:
            content = content_of(path)
            on_disk = shards_on_disk(self.shard_dirs)
            live_content = content_of(self._live_file)
            if hashlib.sha256(live_content).hexdigest() != live_digest:
                remove_entry(os.path.dirname(path))
                return None
            metastore = self._verified(path, content, on_disk)
            if self.is_migrated:
                self._refuse_other_server(content, live_content)
        return self._save(
            path, metastore, {self._digest_key: live_digest, "taken_at": int(started), "attempts": attempt}
        )

    def take_from_memory(self):
        # type: () -> dict[str, t.Any]
        """Back up a server whose file is gone. Only a new backup shows whether the recorded one is current."""
        started = self.clock()
        diff = self.diff()
        on_disk = shards_on_disk(self.shard_dirs)
        with self._download(NOT_ANSWERING) as path:
            content = content_of(path)
            metastore = parse(content, path_text(path))
            self.refuse_other_origin(metastore)
            if not on_disk.isdisjoint(shards_of(metastore)):
                on_disk = _without_dropped(on_disk, metastore)
            self._verified(path, content, on_disk)
        if self._has_recorded(content):
            remove_entry(os.path.dirname(path))
            return dict(self.recorded(), changed=False)
        result = self._save(path, metastore, {"taken_at": int(started), "attempts": 1})
        return dict(result, changed=True, diff=diff)

    def _has_recorded(self, content):
        # type: (bytes) -> bool
        """Return whether the recorded backup is intact, and has the same metastore."""
        if not self._record:
            return False
        path = self._backup_path(self._record)
        if not os.path.isfile(path) or digest_of(path) != self._record["sha256"]:
            return False
        return not differing_parts(metastore_in(content), metastore_in(content_of(path)))

    @contextlib.contextmanager
    def _download(self, remedy):
        # type: (str) -> t.Iterator[str]
        """Run influxd backup into a new directory, and yield the file's path. A failure in the block removes it."""
        make_dir(self.dest)
        directory = self._next_directory()
        os.mkdir(directory, 0o700)
        try:
            # Without -database, influxd backs up the metastore alone.
            argv = [self.params["program"], "backup", "-host", self.params["host"], directory]
            execute(argv, self.params["timeout"], self.run_command, remedy=remedy)
            yield single_backup(directory)
        except Exception:  # never leave files that could pass for a backup
            remove_entry(directory)
            raise

    def _save(self, path, metastore, details):
        # type: (str, dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
        """Record a verified backup as the last one, and describe it."""
        directory = os.path.dirname(path)
        record = {
            "attempt": os.path.basename(directory),
            "file": os.path.basename(path),
            "sha256": digest_of(path),
            "cluster_id": metastore["cluster_id"],
            "earlier": self._earlier_checksums(),
        }
        record.update(details)
        for option in ("meta_dir", "data_dir", "wal_dir"):
            record[option] = os.path.normpath(self.params[option])
        sync_tree(directory)
        write_json(self._record_path, record, durable=True)
        return self._result(record, metastore)

    def _refuse_other_server(self, content, meta_db):
        # type: (bytes, bytes) -> None
        differing = differing_parts(metastore_in(content), meta_db)
        if differing:
            problem = "The metastore of the server at {0} differs from {1} in {2}"
            raise FleetError(
                problem.format(self.params["host"], path_text(self._live_file), ", ".join(differing)),
                remedy="check that host and meta_dir belong to one server",
                differences=differing,
            )

    def _earlier_checksums(self):
        # type: () -> dict[str, str]
        """Return the checksum of each verified attempt that still exists."""
        checksums = dict(self._record.get("earlier", {}))
        if self._record:
            checksums[self._record["attempt"]] = self._record["sha256"]
        return {name: checksums[name] for name in list_dir(self.dest) if name in checksums}

    def _next_directory(self):
        # type: () -> str
        """Return an unused directory. In a used one, a restore would pick up an interrupted attempt."""
        highest = 0
        for name in list_dir(self.dest):
            match = ATTEMPT.match(name)
            if match:
                highest = max(highest, int(match.group(1)))
        return os.path.join(self.dest, "attempt-{0}".format(highest + 1))

    def _live_digest(self):
        # type: () -> str
        """Return the digest of raft.db or meta.db. Raises FleetError if it or the data directory is missing."""
        self.refuse_missing_data_dir()
        if not os.path.isfile(self._live_file):
            names = list_dir(self.meta_dir)
            is_lost = not names or META_DB in names  # a server that starts without its metastore creates one
            raise no_metastore(self.meta_dir, self.shard_dirs, LOST if is_lost else "")
        return digest_of(self._live_file)

    def refuse_missing_data_dir(self):
        # type: () -> None
        if not os.path.isdir(self.data_dir):
            raise FleetError(
                "There is no directory {0}".format(path_text(self.data_dir)),
                "the server's data directory",
                "correct data_dir",
            )

    def _verified(self, path, content, on_disk):
        # type: (str, bytes, set[tuple[str, str, int]]) -> dict[str, t.Any]
        """Parse the backup and check it against the server's metadata and the shards on disk."""
        metastore = parse(content, path_text(path))
        expected = expected_shards(self.params["shards"] or [], self.clock())
        problems = []  # type: list[str]
        if self.params["expect"] is not None:
            problems += differences(self.params["expect"], metastore)
        problems += unknown_to_backup(expected, metastore)
        if self.is_migrated:
            on_disk = _without_dropped(on_disk, metastore)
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
        # type: (dict[str, t.Any]) -> str
        return os.path.join(self.dest, record["attempt"], record["file"])

    def _result(self, record, metastore):
        # type: (dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
        result = {key: record.get(key) for key in ("sha256", "raft_sha256", "taken_at", "attempts")}
        return dict(result, path=path_text(self._backup_path(record)), counts=counts(metastore))


def _without_dropped(on_disk, metastore):
    # type: (set[tuple[str, str, int]], dict[str, t.Any]) -> set[tuple[str, str, int]]
    """A restore leaves the files of the shards that it drops. Their ids are not used again, so only higher ones count."""
    return {shard for shard in on_disk if shard[2] > metastore["max_shard_id"]}


def single_backup(directory):
    # type: (str) -> str
    """Return the only meta.NN in a directory. Raises FleetError if there is none, or any other meta.*."""
    # A restore takes the last meta.*, complete or not (restore.go, unpackMeta).
    names = []  # type: list[str]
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


def no_metastore(meta_dir, shard_dirs, further_remedy):
    # type: (str, list[str], str) -> FleetError
    """Return the error for a missing metastore. The startup error of newer versions suggests deleting raft.db."""
    on_disk = sorted(named_on_disk(shard_dirs).items())
    listed = "; ".join("{0} ({1})".format(database, ", ".join(policies)) for database, policies in on_disk)
    problem = "{0} has no meta.db or raft.db that knows this server's data. Databases (policies) on disk: {1}"
    return FleetError(
        problem.format(path_text(meta_dir), listed or "none"),
        "the metastore of the running server",
        "correct meta_dir" + further_remedy,
        on_disk=dict(on_disk),
    )

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restores a verified metastore backup with the new binary while the server is stopped.

It is refused if a server uses the meta directory, if that has a meta.db already, or if raft.db has changed since the
backup. Afterwards meta.db must equal the backup, including the passwords. After a failure the original directory is put
back, and after a kill the next call does that first. Shards are neither read nor changed.

The keep directory serves one restore. former/ is the original meta directory; it appears atomically and never changes.
restore.json holds the step: "changing" means that former/ must be put back first, and "restored" records the result.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import grp
import os
import pwd
import stat

from ..._errors import FleetError
from ..._host import files, links
from ..._host.error_output import failure_text
from ..._host.files import digest_of
from ..._host.paths import os_path, path_text
from ..._host.store import make_dir, read_json, write_json
from ..formats.meta_file import content_of, counts, load, metastore_in, parse, same_passwords
from .backup import META_DB, RAFT, single_backup
from .process import refuse_running

try:
    from typing import Any, Callable, Dict, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

NODE_JSON = "node.json"
CHANGING = "changing"
RESTORED = "restored"
RESTORED_PARTS = ("cluster_id", "databases", "users", "max_shard_id", "max_shard_group_id")
"""The parts that must be equal in meta.db and its backup."""


class OriginalCopy(object):
    """The copy of the original meta directory, and the progress of the restore."""

    def __init__(self, directory):
        # type: (str) -> None
        self.directory = directory
        self.former = os.path.join(directory, "former")
        self._progress_path = os.path.join(directory, "restore.json")

    def progress(self):
        # type: () -> Dict[str, Any]
        """Return the content of restore.json, or {}."""
        return read_json(self._progress_path)

    def save_progress(self, **progress):
        # type: (**Any) -> None
        write_json(self._progress_path, progress, durable=True)

    def is_interrupted(self):
        # type: () -> bool
        return self.progress().get("step") == CHANGING

    def refuse_other(self, meta):
        # type: (str) -> None
        """Fail if an existing copy differs from the current directory. The copy is never replaced."""
        if not os.path.isdir(self.former) or self.is_interrupted():
            return
        if files.tree_listing(self.former) != files.tree_listing(meta):
            raise FleetError(
                "{0} is a copy of an earlier state of {1}".format(path_text(self.former), path_text(meta)),
                "a new directory, or a copy of the current state",
                "set keep to another directory",
            )

    def take(self, meta):
        # type: (str) -> None
        """Copy the meta directory and verify the copy, unless one exists."""
        if os.path.isdir(self.former):
            return
        make_dir(self.directory)
        partial = self.former + ".partial"
        files.remove_entry(partial)
        files.copy_entry(meta, partial)
        copy_times(meta, partial)
        if files.tree_listing(partial) != files.tree_listing(meta):
            raise FleetError(
                "The copy {0} differs from {1}".format(path_text(partial), path_text(meta)),
                "an equal copy",
                "check both disks",
            )
        files.sync_tree(partial)
        os.rename(partial, self.former)

    def put_back(self, meta):
        # type: (str) -> None
        """Restore the copy. This is resumable, because the progress file is removed last."""
        if self.progress():
            self.save_progress(step=CHANGING)
        files.mirror_entry(self.former, meta)
        copy_times(self.former, meta)
        files.sync_tree(meta)
        files.remove_file(self._progress_path)


class Restore(object):
    """One restore. The methods are in the order in which they are called."""

    def __init__(self, params, run_command, clock):
        # type: (Dict[str, Any], Callable[..., Any], Callable[[], float]) -> None
        self.params = params
        self.run_command = run_command
        self.clock = clock
        self.meta = links.resolve(os_path(params["meta_dir"]))
        self.raft = os.path.join(self.meta, RAFT)
        self.meta_db = os.path.join(self.meta, META_DB)
        self.original = OriginalCopy(os.path.realpath(os_path(params["keep"])))
        self.owner = owner_of(params["owner"], params["group"])
        self.content = expected_backup(os_path(params["backup"]), params["sha256"])
        self.metastore = parse(self.content, path_text(params["backup"]))

    def is_restored(self):
        # type: () -> bool
        """Return whether meta.db came from this backup. Its index may have grown since."""
        progress = self.original.progress()
        if progress.get("step") != RESTORED or progress["backup"] != self.params["sha256"]:
            return False
        if os.path.exists(self.raft) or not os.path.exists(self.meta_db):
            return False
        current = load(self.meta_db)
        return current["cluster_id"] == self.metastore["cluster_id"] and current["index"] >= progress["index"]

    def refuse(self, proc):
        # type: (str) -> None
        """Raise FleetError unless the restore is safe. proc: the path of /proc."""
        # influxd does not check for a running server or existing metadata (cmd/influxd/restore/restore.go).
        refuse_nested(self.meta, self.original.directory)
        refuse_running(self.meta, self.raft, proc)
        # After an interruption, the restore begins from the copy.
        starting_dir = self.original.former if self.original.is_interrupted() else self.meta
        refuse_meta_db(os.path.join(starting_dir, META_DB))
        refuse_stale(os.path.join(starting_dir, RAFT), self.params["raft_sha256"])
        self.original.refuse_other(self.meta)

    def perform(self):
        # type: () -> None
        """Copy the meta directory, restore the backup into it, and verify the result."""
        if self.original.is_interrupted():
            self.original.put_back(self.meta)
        self.original.take(self.meta)
        backup_digest = self.params["sha256"]
        self.original.save_progress(step=CHANGING, backup=backup_digest)
        try:
            self._run_influxd()
            index = self._verify()
            self._prepare_for_start()
        except Exception as error:  # after any failure, the old version must be able to start
            self._undo(error)
            raise
        self.original.save_progress(step=RESTORED, backup=backup_digest, index=index, restored_at=int(self.clock()))

    def _run_influxd(self):
        # type: () -> None
        directory = os.path.dirname(os_path(self.params["backup"]))
        argv = [self.params["program"], "restore", "-metadir=" + self.meta, directory]
        result = self.run_command(["timeout", "-k", "10", str(self.params["timeout"])] + argv)
        if result.rc == 0:
            return
        raise FleetError(
            "{0} failed (exit code {1}): {2}".format(path_text(" ".join(argv)), result.rc, failure_text(result)),
            "a restored metastore",
            "check that the binary is 0.12 or later; the meta directory is unchanged",
        )

    def _verify(self):
        # type: () -> int
        """Check that meta.db equals the backup and that raft.db is gone. Return the metastore's index."""
        if os.path.exists(self.raft):
            raise FleetError(
                "{0} still exists".format(path_text(self.raft)),
                "that the restore removes it, as that of 0.12 and later does",
                "install the new version first; the meta directory is unchanged",
            )
        restored = load(self.meta_db)
        differing = [part for part in RESTORED_PARTS if restored[part] != self.metastore[part]]
        if not same_passwords(metastore_in(self.content), content_of(self.meta_db)):
            differing.append("passwords")
        if differing:
            raise FleetError(
                "{0} differs from the backup in {1}".format(path_text(self.meta_db), ", ".join(differing)),
                "what {0} holds".format(path_text(self.params["backup"])),
                "check that no other process uses the meta directory, which is unchanged",
            )
        return int(restored["index"])

    def _prepare_for_start(self):
        # type: () -> None
        """Remove node.json, give the directory to the service's user, and sync it."""
        # influxd restore only removes this if raft.db existed.
        files.remove_file(os.path.join(self.meta, NODE_JSON))
        links.chown_tree(self.meta, *self.owner)
        files.sync_tree(self.meta)

    def _undo(self, error):
        # type: (Exception) -> None
        """Put the original directory back after an error. If that fails too, raise a FleetError that names both."""
        try:
            self.original.put_back(self.meta)
        except EnvironmentError as undo_error:
            problem = "{0} The meta directory could not be restored: {1}".format(error, undo_error)
            remedy = "run again, which restores it first, or copy {0} to {1}"
            raise FleetError(problem, remedy=remedy.format(path_text(self.original.former), path_text(self.meta)))

    def result(self, changed, started):
        # type: (bool, float) -> Dict[str, Any]
        """Return the module's result. started: when the module began, by the clock."""
        is_restored = self.is_restored()
        return {
            "changed": changed,
            "path": path_text(self.meta_db),
            "sha256": digest_of(self.meta_db) if is_restored else None,
            "kept": path_text(self.original.former),
            "counts": counts(self.metastore),
            "restored_at": self.original.progress()["restored_at"] if is_restored else None,
            "seconds": round(self.clock() - started, 3),
        }


# Preconditions


def expected_backup(path, digest):
    # type: (str, str) -> bytes
    """Read the backup, which must be the only one in its directory and have the verified checksum."""
    if os.path.basename(single_backup(os.path.dirname(path))) != os.path.basename(path):
        raise FleetError(
            "{0} is not the backup in its directory".format(path_text(path)), "the path of a meta.NN", "correct backup"
        )
    if digest_of(path) != digest:
        raise FleetError(
            "{0} has the SHA-256 {1}".format(path_text(path), digest_of(path)),
            digest + ", as when it was verified",
            "take a new backup with the old version",
        )
    return content_of(path)


def refuse_nested(meta, keep):
    # type: (str, str) -> None
    """Fail if the two directories are the same, or one is inside the other."""
    if (keep + os.sep).startswith(meta + os.sep) or (meta + os.sep).startswith(keep + os.sep):
        raise FleetError(
            "{0} and {1} overlap".format(path_text(keep), path_text(meta)),
            "separate directories",
            "set keep to another directory",
        )


def refuse_meta_db(path):
    # type: (str) -> None
    if os.path.exists(path):
        raise FleetError(
            "{0} exists and was not restored from this backup".format(path_text(path)),
            "the meta directory of 0.10 or 0.11",
            "check which version last used this directory: a restore would overwrite its metastore",
        )


def refuse_stale(raft, digest):
    # type: (str, str) -> None
    """Fail if raft.db, and so the metadata, changed after the backup."""
    if not os.path.isfile(raft):
        raise FleetError(
            "There is no {0}".format(path_text(raft)),
            "the metastore of 0.10 or 0.11, which the backup was taken from",
            "correct meta_dir",
        )
    current_digest = digest_of(raft)
    if current_digest != digest:
        problem = "The metadata has changed since the backup was taken: {0} has the SHA-256 {1}"
        raise FleetError(
            problem.format(path_text(raft), current_digest),
            digest,
            "start the old version and take a new backup. Restoring a stale one mixes up databases",
            reason="metastore-stale",
        )


def owner_of(owner, group):
    # type: (str, str) -> Tuple[int, int]
    """Resolve a user and a group, given as names or ids."""
    try:
        uid = int(owner) if owner.isdigit() else pwd.getpwnam(owner).pw_uid
        gid = int(group) if group.isdigit() else grp.getgrnam(group).gr_gid
    except KeyError as error:
        raise FleetError(
            "Unknown user or group: {0}".format(str(error).strip("'\"")),
            "the user and group of the service",
            "correct owner and group",
        )
    return uid, gid


# Directory trees


def copy_times(source, target):
    # type: (str, str) -> None
    """Copy the timestamps of a tree, contents first. Python 2.7 lacks nanosecond precision."""
    info = os.lstat(source)
    if stat.S_ISLNK(info.st_mode) or not os.path.lexists(target):
        return
    if stat.S_ISDIR(info.st_mode):
        for name in os.listdir(source):
            copy_times(os.path.join(source, name), os.path.join(target, name))
    if hasattr(info, "st_mtime_ns"):
        os.utime(target, ns=(info.st_atime_ns, info.st_mtime_ns))
    else:
        os.utime(target, (info.st_atime, info.st_mtime))

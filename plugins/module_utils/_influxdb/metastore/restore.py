# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Migrates raft.db to meta.db: restores a current backup with the new binary while the server is stopped.

It is refused if a server uses the meta directory, if that has a meta.db already, or if raft.db has changed since the
backup. Afterwards meta.db must equal the backup, including the passwords. After a failure the original directory is put
back, and after a kill the next call does that first. Shards are neither read nor changed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._host import files, links
from ..._host.files import digest_of
from ..._host.paths import matches, os_path, path_text
from ..formats.meta_file import content_of, differing_parts, load
from .backup import META_DB, NODE_JSON, RAFT
from .effects import is_blank
from .influxd_restore import owner_of, run_restore, staged, verify_restore
from .original import CHANGING, KEEP_SUFFIX, RESTORED, OriginalCopy, refuse_nested
from .process import refuse_running
from .raft_log import TAKE_ANOTHER, refuse_other_state
from .source import LEGACY_NAME, Source  # noqa: F401 (read by type comments)


class Restore(object):
    """One migration. The methods are in the order in which they are called."""

    def __init__(self, params, source, run_command, clock):
        # type: (dict[str, t.Any], Source, t.Callable[..., t.Any], t.Callable[[], float]) -> None
        self.params = params
        self.source = source
        self.run_command = run_command
        self.clock = clock
        self.meta = links.resolve(os_path(params["meta_dir"]))
        self.raft = os.path.join(self.meta, RAFT)
        self.meta_db = os.path.join(self.meta, META_DB)
        self.raft_digest = params["raft_sha256"] or source.record.get("raft_sha256")
        self.original = OriginalCopy(links.resolve(self._keep()))
        self.owner = owner_of(params, self.meta)

    def _keep(self):
        # type: () -> str
        if self.params["keep"]:
            return os_path(self.params["keep"])
        if self.raft_digest:
            return os.path.dirname(self.source.path) + "-original"
        # The vendor's steps put the backup in /tmp.
        return os.path.join(self.meta + KEEP_SUFFIX, "raft-{0}".format(self.source.metastore["index"]))

    def is_restored(self):
        # type: () -> bool
        """Return whether this migration made meta.db. The server may have changed that since."""
        progress = self.original.progress()
        if progress.get("backup") != self.source.sha256:
            return False
        if progress["step"] == RESTORED:
            return self.has_reached(progress["index"])
        # After a kill, a server may have changed the new metastore. Putting back the copy would lose that.
        if not self.has_reached(self.source.metastore["index"] + 2):  # the restore itself adds at least one
            return False
        return bool(differing_parts(self.source.message, content_of(self.meta_db)))

    def is_interrupted(self):
        # type: () -> bool
        """Return whether this migration was killed, and no server has used the directory since."""
        return self.original.is_interrupted() and not self.is_restored() and not self._has_foreign_meta_db()

    def _has_foreign_meta_db(self):
        # type: () -> bool
        """Return whether a server has started without its metastore, and has got users or databases since."""
        current = self._current()
        return current is not None and not is_blank(current) and not self._is_own(current)

    def has_reached(self, index):
        # type: (int) -> bool
        """Return whether raft.db is gone, and meta.db is of the backup's server and has at least an index."""
        if os.path.exists(self.raft):
            return False
        current = self._current()
        return current is not None and self._is_own(current) and current["index"] >= index

    def _is_own(self, metastore):
        # type: (dict[str, t.Any]) -> bool
        return bool(metastore["cluster_id"] == self.source.metastore["cluster_id"])

    def _current(self):
        # type: () -> t.Optional[dict[str, t.Any]]
        try:
            return load(self.meta_db)
        except FleetError:  # lost or damaged
            return None

    def refuse(self, proc="/proc"):
        # type: (str) -> None
        """Raise FleetError unless the restore is safe. proc: the path of /proc."""
        # influxd does not check for a running server or existing metadata (cmd/influxd/restore/restore.go).
        refuse_nested(self.meta, self.original.directory)
        if self._has_foreign_meta_db():  # putting back the copy would delete it
            refuse_meta_db(self.meta_db)
        # After an interruption, the restore begins from the copy.
        starting_dir = self.original.former if self.original.is_interrupted() else self.meta
        refuse_meta_db(os.path.join(starting_dir, META_DB))
        if self.raft_digest:
            refuse_stale(os.path.join(starting_dir, RAFT), self.raft_digest)
        else:
            refuse_other_state(os.path.join(starting_dir, RAFT), self.source.metastore)
        self.original.refuse_other(self.meta)
        refuse_running(self.meta, self.raft, proc)

    def perform(self):
        # type: () -> None
        """Copy the meta directory, restore the backup into it, and verify the result."""
        if self.original.is_interrupted():
            self.original.keep_later_state(self.meta)
            self.original.put_back(self.meta)
        self.original.take(self.meta)
        backup_digest = self.source.sha256
        self.original.save_progress(step=CHANGING, backup=backup_digest)
        try:
            self._run_influxd()
            index = verify_restore(self.meta, self.source.message)
            self._prepare_for_start()
        except Exception as error:  # after any failure, the old version must be able to start
            self._undo(error)
            raise
        self.original.save_progress(step=RESTORED, backup=backup_digest, index=index, restored_at=int(self.clock()))

    def _run_influxd(self):
        # type: () -> None
        directory, name = os.path.split(self.source.path)
        # A restore takes the last meta.*, complete or not (restore.go, unpackMeta).
        if LEGACY_NAME.match(name) and matches(directory, "meta.*") == [self.source.path]:
            run_restore(self.params, self.run_command, directory, self.meta)
            return
        with staged(self.source.message) as directory:
            run_restore(self.params, self.run_command, directory, self.meta)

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

    def result(self):
        # type: () -> dict[str, t.Any]
        """Return the fields of the module's result that describe this migration."""
        result = {"kept": path_text(self.original.former)}  # type: dict[str, t.Any]
        if self.is_restored():
            result["sha256"] = digest_of(self.meta_db)
            result["restored_at"] = self.original.progress().get("restored_at")
        return result


# Preconditions


def refuse_cluster(metastore):
    # type: (dict[str, t.Any]) -> None
    """Refuse the member of a cluster, because the new version would serve only its own shards."""
    for kind in ("data_nodes", "meta_nodes"):
        members = [node["tcp_host"] or node["host"] for node in metastore[kind]]
        if len(members) > 1:
            raise FleetError(
                "The node belongs to a cluster of {0} ({1})".format(len(members), name_list(members)),
                "a standalone server",
                "move the cluster's data to a new server by export and import",
                reason="metastore-cluster",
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
            TAKE_ANOTHER,
            reason="metastore-stale",
        )

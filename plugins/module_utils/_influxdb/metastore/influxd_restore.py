# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs influxd restore -metadir, and verifies the meta.db that it wrote. Its exit code is no evidence."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import grp
import os
import pwd
import tempfile

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import files
from ..._host.paths import path_text
from ..formats.meta_file import as_backup, content_of, differing_parts, load
from ..storage.backup import execute
from .backup import META_DB, RAFT


@contextlib.contextmanager
def staged(message):
    # type: (bytes) -> t.Iterator[str]
    """Yield a private directory that holds a bare metastore as its only backup."""
    directory = tempfile.mkdtemp(prefix="dbfleet-metastore-")
    try:
        with open(os.path.join(directory, "meta.00"), "wb") as stream:
            stream.write(as_backup(message))
        yield directory
    finally:
        files.remove_entry(directory)


def run_restore(params, run_command, backup_dir, meta):
    # type: (dict[str, t.Any], t.Callable[..., t.Any], str, str) -> None
    argv = [params["program"], "restore", "-metadir=" + meta, backup_dir]
    remedy = "check that program is the influxd of 0.12 to 1.x; the meta directory is unchanged"
    execute(argv, params["timeout"], run_command, "a restored metastore", remedy)


def verify_restore(meta, message):
    # type: (str, bytes) -> int
    """Check that meta.db equals a bare metastore, and that there is no raft.db. Return the index of meta.db."""
    raft = os.path.join(meta, RAFT)
    if os.path.exists(raft):
        raise FleetError(
            "{0} still exists".format(path_text(raft)),
            "that the restore removes it, as that of 0.12 and later does",
            "install the new version first; the meta directory is unchanged",
        )
    meta_db = os.path.join(meta, META_DB)
    restored = load(meta_db)
    differing = differing_parts(message, content_of(meta_db))
    if differing:
        raise FleetError(
            "The restored meta.db differs from the backup in {0}".format(", ".join(differing)),
            remedy="check that program is no older than the backup, and that no other process uses the meta"
            " directory, which is unchanged",
        )
    return int(restored["index"])


def owner_of(params, path):
    # type: (dict[str, t.Any], str) -> tuple[int, int]
    """Resolve the options owner and group, which are names or ids. They default to those of a path."""
    info = os.stat(path)
    owner = params["owner"] or str(info.st_uid)
    group = params["group"] or str(info.st_gid)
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

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes the data of InfluxDB 1.x or 2.x into a full backup, from a local clone, so that the destination may be slow.

The clone takes the place of a trial, with its lock. After a kill, the next backup, trial or cleanup removes it. It keeps
the files that compactions replace meanwhile, and so is given up before the server's disk is full.

If neither the data's disk nor the state directory has room for it, the clone is inside the unfinished backup.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import io
import os
import resource
import shutil

from ... import _annotations as t  # noqa: F401
from ..._backup.contents import outermost
from ..._backup.disk_watch import giving_way, writing_in
from ..._errors import FleetError
from ..._host.files import remove_entry
from ..._host.paths import free_space, os_path, path_text
from ..._host.store import make_dir
from ..snapshot.placement import mutable_bytes_in
from ..trial.resources import disk_reserve
from ..trial.workspace import Workspace
from .clone import ServerClone

CLONE_IN_BACKUP = "clone"


def copy_data(data, writer, state_dir):
    # type: (dict[str, str], t.Any, str) -> None
    """Add the server's parts to a backup. data: their real paths."""
    parts = {part: os_path(path) for part, path in data.items()}
    if not os.path.isdir(parts["data"]):
        raise FleetError(
            "The data directory {0} does not exist".format(path_text(parts["data"])),
            remedy="check the configuration and the mounts",
            reason="source",
        )
    _soft_limit, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))  # for the files that cannot be linked

    with _storage(state_dir, parts, writer.backup) as root:
        own_directories = [os.path.realpath(os_path(state_dir)), os.path.dirname(root)]
        clone = ServerClone(parts, root, own_directories, writer.meter.add)
        try:
            with writing_in(root):
                clone.take()
            disk = free_space(parts["data"])
            reserve = min(disk_reserve(disk), disk["free"]) // 2
            with giving_way({parts["data"]: reserve}, lambda: _give_up(clone, root)):
                for path in outermost(parts.values()):
                    if os.path.exists(root + path):
                        _move(path, root, writer)
        finally:
            clone.release()


@contextlib.contextmanager
def _storage(state_dir, parts, backup):
    # type: (str, dict[str, str], str) -> t.Iterator[str]
    """Yield an empty directory with room for the files that cannot be linked."""
    workspace = Workspace(state_dir)
    with writing_in(state_dir):
        workspace.cancel()
        make_dir(workspace.path)
        has_lock = workspace.lock.take({"run_id": "backup"})
    if not has_lock:
        raise FleetError("A trial is using {0}".format(path_text(workspace.path)), remedy="wait for it, and run again")
    in_backup = os.path.join(backup, CLONE_IN_BACKUP)
    try:
        needed = sum(mutable_bytes_in(path) for path in outermost(parts.values()))
        root = workspace.storage
        if _has_room(workspace.storage_for(parts["data"]), needed):
            workspace.create_storage(parts["data"])
        elif _has_room(root, needed):
            make_dir(root)
        else:
            root = in_backup
            _create_in_backup(root, parts["data"])
        yield os.path.realpath(root)
    finally:
        workspace.remove()
        workspace.lock.release()
        remove_entry(in_backup)


def _has_room(path, needed):
    # type: (str, int) -> bool
    disk = free_space(path)
    return disk["free"] - disk_reserve(disk) >= needed


def _create_in_backup(root, data_dir):
    # type: (str, str) -> None
    """Create a clone's directory. Raises FleetError unless the storage keeps the owners and links that it needs."""
    make_dir(root)
    owner = os.stat(data_dir)
    probe = os.path.join(root, "probe")
    try:
        os.symlink("nowhere", probe)
        os.lchown(probe, owner.st_uid, owner.st_gid)
        is_suitable = os.lstat(probe).st_uid == owner.st_uid
    except OSError:
        is_suitable = False
    remove_entry(probe)
    if not is_suitable:
        problem = "There is not enough disk space for a temporary copy beside {0} or in the state directory"
        problem += ", and the backup's storage cannot hold one, because it keeps no owners or links"
        remedy = "free some, or set fleet_backup_dir to a local disk"
        raise FleetError(problem.format(path_text(data_dir)), remedy=remedy, reason="space")


def _move(path, root, writer):
    # type: (str, str, t.Any) -> None
    """Add a tree of the clone to the backup, and remove each file as soon as it is there."""
    source = root + path
    if os.path.isdir(source):
        writer.add_directory(path, source)
        for name in sorted(os.listdir(source)):
            _move(os.path.join(path, name), root, writer)
        return
    with io.open(source, "rb") as reader:
        writer.add_open_file(path, reader)
    os.unlink(source)


def _give_up(clone, root):
    # type: (ServerClone, str) -> None
    clone.release()  # first, because a clone in the backup hangs with it
    shutil.rmtree(root, ignore_errors=True)

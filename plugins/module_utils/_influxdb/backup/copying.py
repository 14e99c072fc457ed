# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes the data of InfluxDB 1.x or 2.x into a full backup, from a local clone, so that the destination may be slow.

The clone takes the place of a trial, with its lock. After a kill, the next backup, trial or cleanup removes it. It keeps
the files that compactions replace meanwhile, and so is given up before the server's disk is full.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import io
import os
import resource
import shutil

from ..._backup.contents import outermost
from ..._backup.disk_watch import giving_way
from ..._errors import FleetError
from ..._host.paths import free_space, os_path, path_text
from ..._host.store import make_dir
from ..trial.resources import disk_reserve
from ..trial.workspace import Workspace
from .clone import ServerClone

try:
    from typing import Any, Dict, Iterator  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def copy_data(data, writer, state_dir):
    # type: (Dict[str, str], Any, str) -> None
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

    with _storage(state_dir, parts["data"]) as root:
        own_directories = [os.path.realpath(os_path(state_dir)), os.path.dirname(root)]
        clone = ServerClone(parts, root, own_directories, writer.meter.add)
        try:
            clone.take()
            _require_metadata(parts, root)
            reserve = disk_reserve(free_space(parts["data"])) // 2
            with giving_way({parts["data"]: reserve}, lambda: _give_up(clone, root)):
                for path in outermost(parts.values()):
                    if os.path.exists(root + path):
                        _move(path, root, writer)
        finally:
            clone.release()


def _require_metadata(parts, root):
    # type: (Dict[str, str], str) -> None
    """Refuse a clone without the metadata. A server keeps running without that file, and no trial may follow."""
    remedy = "check the configuration. If the file was deleted, do not stop the server, which may have the only copy"
    if "bolt" in parts:
        path = parts["bolt"]
    else:
        path = os.path.join(parts["meta"], "meta.db")
        remedy += ": save it with influxdb_metastore_backup and any_version: true"
    if not os.path.isfile(root + path):
        problem = "{0} does not exist, so the backup would restore an empty server".format(path_text(path))
        raise FleetError(problem, remedy=remedy, reason="source")


@contextlib.contextmanager
def _storage(state_dir, data_dir):
    # type: (str, str) -> Iterator[str]
    """Yield an empty directory, on the data's file system if possible."""
    workspace = Workspace(state_dir)
    workspace.cancel()
    make_dir(workspace.path)
    if not workspace.lock.take({"run_id": "backup"}):
        raise FleetError("A trial is using {0}".format(path_text(workspace.path)), remedy="wait for it, and run again")
    try:
        workspace.create_storage(data_dir)
        yield os.path.realpath(workspace.storage)
    finally:
        workspace.remove()
        workspace.lock.release()


def _move(path, root, writer):
    # type: (str, str, Any) -> None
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
    shutil.rmtree(root, ignore_errors=True)
    clone.release()

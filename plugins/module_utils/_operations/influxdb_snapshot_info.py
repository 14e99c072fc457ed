# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes the snapshot from before an InfluxDB upgrade, and the disk space for another one. The server may be down.

check_restore reads the whole snapshot and checks the disk space, to find out whether it can be restored.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host.paths import os_path
from .._influxdb.formats import meta_file
from .._influxdb.formats.shards import DIRECTORY_OPTIONS
from .._influxdb.snapshot import placement, snapshot
from .._influxdb.snapshot.options import FILE_OPTIONS
from .._influxdb.snapshot.restore import Restore
from .._influxdb.verify import job

ARGUMENTS = dict(
    DIRECTORY_OPTIONS, backup_dir={"type": "path", "required": True}, check_restore={"type": "bool", "default": False}
)
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]
ARGUMENTS.update(FILE_OPTIONS)


def read_users(meta_dirs):
    # type: (dict[str, str]) -> dict[str, t.Any]
    """Return the users, database names and password digests of each metadata directory that can be read."""
    users_by_side = {}
    for side, directory in meta_dirs.items():
        path = os.path.join(directory, "meta.db")
        try:
            stored = meta_file.load(path)
        except FleetError:
            continue  # damaged metadata may be the reason for the restore
        databases = [{"name": database["name"]} for database in stored["databases"]]
        users_by_side[side] = {
            "users": stored["users"],
            "databases": databases,
            "password_digests": meta_file.password_digests(path),
        }
    return users_by_side


def _restore_problem(restore):
    # type: (Restore) -> str
    """Return why the requested restore would be refused, or "" if it would not."""
    try:
        restore.refuse_undo()
    except FleetError as error:
        return str(error)
    return ""


def describe(params):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the state of the existing snapshot and of its restore, and the plan for the next snapshot."""
    dirs = snapshot.directories(params)
    backup_dir = os_path(params["backup_dir"])
    restore = Restore(dirs, backup_dir, params["check_restore"])
    problem = _restore_problem(restore)
    is_due = restore.is_requested and restore.needs_undo()
    taken = restore.source.taken() if restore.source else ""
    is_in_use = any(os.path.exists(os.path.join(backup_dir, name)) for name in (snapshot.CHECKED, "snapshots"))

    users = {}  # type: dict[str, t.Any]
    if is_due and "meta" in dirs:
        users = read_users({"snapshot": restore.source.dirs["meta"], "current": dirs["meta"]})
    return {
        "changed": False,
        "taken": taken,
        "in_use": is_in_use,
        "restore_problem": problem,
        "is_due": is_due,
        "users": users,
        "next": placement.plan(dirs, backup_dir),
    }


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    job.lower_io_priority()
    return describe(params)

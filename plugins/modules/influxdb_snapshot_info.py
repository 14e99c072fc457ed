#!/usr/bin/python

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later


from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_snapshot_info
short_description: (internal) Describe the snapshots of an InfluxDB upgrade
version_added: 0.1.0
description:
  - Reports when the snapshot from before an upgrade was taken, whether it can be restored, and the space for another one.
  - The server does not need to be running.
author:
  - dbfleet contributors (@dbfleet)
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_directories
  - dbfleet.upgrade.influxdb_directories.v2
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node.backup_dir
options:
  check_restore:
    description: Read the whole snapshot and check the disk space, to find out whether it can be restored.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Check that the snapshot can be restored
  dbfleet.upgrade.influxdb_snapshot_info:
    backup_dir: /var/lib/dbfleet/backup/influxdb-1.8.10-1.12.4
    check_restore: true
  register: snapshots
"""

RETURN = r"""
taken:
  description: When the snapshot from before the upgrade was taken. Empty if there is none.
  returned: success
  type: str
  sample: "2026-11-21T06:00:00Z"
in_use:
  description: Whether the change is verified with snapshots.
  returned: success
  type: bool
restore_problem:
  description: With O(check_restore), why the snapshot cannot be restored. Otherwise empty.
  returned: success
  type: str
is_due:
  description: With O(check_restore), whether the snapshot is still to be restored.
  returned: success
  type: bool
  version_added: 0.4.0
users:
  description:
    - With O(check_restore), the keys C(snapshot) and C(current) hold the C(users), C(databases) and C(password_digests) of that metadata,
      as M(dbfleet.upgrade.influxdb_metastore_info) returns them. Databases have only their name.
    - A key is missing if its C(meta.db) cannot be read.
  returned: success
  type: dict
next:
  description: The snapshot that would be taken now.
  returned: success
  type: dict
  contains:
    mode:
      description: V(link) if the TSM files can be hard-linked, otherwise V(copy).
      type: str
    path:
      description: The directory that receives the data files.
      type: str
    bytes:
      description: The most disk space that the snapshot can hold, once the server has compacted or dropped everything in it.
      type: int
    copied_bytes:
      description: The disk space that it needs immediately.
      type: int
    free_bytes:
      description: The free disk space.
      type: int
    linked_bytes:
      description: The hard-linked files. They take no space until the server compacts or drops them.
      type: int
    spare_bytes:
      description: The free space on the data's disk after the copies, less a reserve.
      type: int
    fits:
      description: Whether the free space is enough.
      type: bool
"""

import os

from ..module_utils._errors import FleetError, run_module
from ..module_utils._host.paths import os_path
from ..module_utils._influxdb.formats import meta_file
from ..module_utils._influxdb.formats.shards import DIRECTORY_OPTIONS
from ..module_utils._influxdb.snapshot import placement, snapshot
from ..module_utils._influxdb.snapshot.options import FILE_OPTIONS
from ..module_utils._influxdb.snapshot.restore import Restore
from ..module_utils._influxdb.verify import job
from ..module_utils._typing import Any, Dict  # noqa: F401

ARGUMENTS = dict(
    DIRECTORY_OPTIONS, backup_dir={"type": "path", "required": True}, check_restore={"type": "bool", "default": False}
)
ARGUMENTS.update(FILE_OPTIONS)


def read_users(meta_dirs):
    # type: (Dict[str, str]) -> Dict[str, Any]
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
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """Return the state of the existing snapshot and of its restore, and the plan for the next snapshot."""
    dirs = snapshot.directories(params)
    backup_dir = os_path(params["backup_dir"])
    restore = Restore(dirs, backup_dir, params["check_restore"])
    problem = _restore_problem(restore)
    is_due = restore.is_requested and restore.needs_undo()
    taken = restore.source.taken() if restore.source else ""
    is_in_use = any(os.path.exists(os.path.join(backup_dir, name)) for name in (snapshot.CHECKED, "snapshots"))

    users = {}  # type: Dict[str, Any]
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


if __name__ == "__main__":
    job.lower_io_priority()
    run_module(lambda params, _check_mode: describe(params), ARGUMENTS)

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_copies
short_description: Back up files and directories on a node
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Copies files and directories with their owners and modes into a directory that only root can read, and reads every copy back.
  - A complete backup is never overwritten, so a second run only verifies the copies, and fails if one is damaged or one of
    O(paths) was not saved. For a new backup, use another O(dest).
  - Regular files are copied. A link in O(paths) is followed. Links below such a path, empty directories, sockets and pipes are not copied.
  - A file that changes while it is copied is not detected. Stop the service that writes to it first.
  - The copy of a file is at its full path below O(dest). The module does not restore files.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.node
options:
  paths:
    description: Files and directories to copy. Missing paths are listed in RV(absent) and do not fail the task.
    type: list
    elements: path
    required: true
  dest:
    description: The backup directory, which is created with mode 0700. The task fails if it contains anything but such a backup.
    type: path
    required: true
attributes:
  check_mode:
    support: full
    description: Reports whether a backup would be taken.
"""

EXAMPLES = r"""
- name: Back up the configuration before a change
  dbfleet.upgrade.node_copies:
    paths:
      - /etc/influxdb/influxdb.conf
      - /etc/default/influxdb
    dest: /var/backups/influxdb-1.8.10/files
  become: true
"""

RETURN = r"""
path:
  description: The directory of the copies.
  type: str
  returned: always
files:
  description: The copied files, with path, copy (below the directory), sha256, bytes, mode, uid and gid.
  type: list
  elements: dict
  returned: when copies exist
absent:
  description: The paths that did not exist.
  type: list
  elements: str
  returned: when copies exist
bytes:
  description: Size of all copies in bytes.
  type: int
  returned: when copies exist
"""

import os

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import FleetError, run_module
from ..module_utils._host import copies
from ..module_utils._operations.node_copies import ARGUMENTS, execute


def _has(manifest, path):
    # type: (dict[str, t.Any], str) -> bool
    """Return whether a backup has saved a path, or has nothing to save of it."""
    if path in manifest["absent"] or not copies.regular_files(path, follow=True):
        return True
    inside = os.path.join(path, "")
    return any(entry["path"] == path or entry["path"].startswith(inside) for entry in manifest["files"])


def back_up(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    manifest = copies.read(params["dest"])
    if manifest:
        missing = [path for path in params["paths"] if not _has(manifest, path)]
        if missing:
            problem = "{0} has an earlier backup, without {1}".format(params["dest"], ", ".join(missing))
            raise FleetError(problem, remedy="use another dest")
    return execute(params, check_mode)


if __name__ == "__main__":
    run_module(back_up, ARGUMENTS)

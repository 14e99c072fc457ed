#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_copies
short_description: (internal) Back up files and directories on a node
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Copies files and directories with their owners and modes into a directory that only root can read, and reads every copy back.
  - A complete backup is never overwritten, so a rerun keeps the state from before the upgrade. Use O(attempt) to start again.
  - Regular files are copied. A link in O(paths) is followed. Links below such a path, sockets and pipes are not copied.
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
    description: The backup directory, below the state directory. Created with mode 0700.
    type: path
    required: true
  attempt:
    description:
      - Name of a new attempt, which starts with an empty parent directory of O(dest).
      - The earlier directory is renamed to DIRECTORY~ATTEMPT if it contains C(swap), and otherwise removed.
    type: str
attributes:
  check_mode:
    support: full
    description: Reports whether a backup would be taken.
"""

EXAMPLES = r"""
- name: Back up the configuration and the metadata
  dbfleet.upgrade.node_copies:
    paths:
      - /etc/influxdb/influxdb.conf
      - /var/lib/influxdb/meta
    dest: /var/lib/dbfleet/backup/influxdb-1.3.9-1.4.3/files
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

from ..module_utils._errors import run_module
from ..module_utils._host import copies

try:
    from typing import Any, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARGUMENTS = {
    "paths": {"type": "list", "elements": "path", "required": True},
    "dest": {"type": "path", "required": True},
    "attempt": {"type": "str"},
}


def keep(paths, dest, attempt, check_mode):
    # type: (List[str], str, Optional[str], bool) -> Dict[str, Any]
    """Copy the files to dest, or verify the copies that are already there. A new attempt always copies afresh."""
    if attempt and not check_mode:
        copies.retire_attempt(os.path.dirname(dest), attempt)

    reuses_copies = bool(copies.read(dest)) and not attempt
    if reuses_copies:
        manifest = copies.verify(dest)
    elif check_mode:
        return {"changed": True, "path": dest}
    else:
        manifest = copies.keep(paths, dest, follow=True)
    size = sum(entry["bytes"] for entry in manifest["files"])
    return dict(manifest, changed=not reuses_copies, path=dest, bytes=size)


def execute(params, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    return keep(params["paths"], params["dest"], params["attempt"], check_mode)


if __name__ == "__main__":
    run_module(execute, ARGUMENTS)

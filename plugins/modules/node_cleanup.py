#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_cleanup
short_description: (internal) Remove the backups, snapshots and packages that verified changes left on a node
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Frees the disk space that upgrades and rollbacks of any product have pinned. Those changes cannot be rolled back afterwards.
  - Fails without removing anything if the node is locked, or a change is unfinished or unverified.
  - Never removes live data, migration state, full backups outside the state directory, mount points or files that a process uses.
extends_documentation_fragment:
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.state_dir
options:
  products:
    description: The products whose backups, snapshots and packages are removed. Empty stands for all.
    type: list
    elements: str
    choices: [influxdb, couchdb, haproxy]
    default: []
  data_dirs:
    description: Live data directories to look beside, in addition to those that the changes recorded.
    type: list
    elements: path
    default: []
  remove_newer_data:
    description: Also remove the data that a rollback moved aside. It may exist nowhere else.
    type: bool
    default: false
  former_formats_needed_by:
    description: Other members that may need the formats of CouchDB 3.3. If there are any, C(00-dbfleet-rollback.ini) is not emptied.
    type: list
    elements: str
    default: []
  username:
    description: An administrator of CouchDB, to end the settings of that file in the running server.
    type: str
  password:
    description: The password of O(username).
    type: str
  accept:
    description:
      - With V(verification-partial), a change whose recorded comparison is partial counts as verified.
      - V(change-undone), V(data-diverged) and V(data-gone) permit the removal in that state. Other ids are ignored.
    type: list
    elements: str
    default: []
attributes:
  check_mode:
    support: full
    description: Returns the same listing and the same refusals, and removes nothing.
  diff_mode:
    support: none
    description: See RV(removed).
"""

EXAMPLES = r"""
- name: Measure how much space a cleanup would free
  dbfleet.upgrade.node_cleanup:
  check_mode: true
  register: cleanup
"""

RETURN = r"""
removed:
  description: What was removed; in check mode or with RV(blockers), what would be.
  returned: success, or with RV(blockers)
  type: list
  elements: dict
  contains:
    kind:
      description: V(backup), V(snapshot), V(staged), V(converted-shards), V(derived), V(setting) or V(newer-data).
      type: str
    path:
      description: The directory that holds it.
      type: str
    bytes:
      description: Size of its files, without their holes.
      type: int
    freed_bytes:
      description: Disk space that its removal frees. A hard-linked file counts for the entry that holds its last link.
      type: int
kept:
  description: What stays, with the keys of RV(removed) and a C(reason).
  returned: success, or with RV(blockers)
  type: list
  elements: dict
bytes:
  description: Total size of RV(removed).
  returned: success, or with RV(blockers)
  type: int
freed_bytes:
  description: Total disk space that RV(removed) frees.
  returned: success, or with RV(blockers)
  type: int
rollback_removed:
  description: The changes that this cleanup makes impossible to roll back.
  returned: success, or with RV(blockers)
  type: list
  elements: str
  sample: [influxdb-1.8.10-1.12.4]
upgrades:
  description: Each product's last change, unless it was rolled back. It has an C(id) and the selection of its C(container).
  returned: if RV(rollback_removed) is not empty
  type: list
  elements: dict
undo_removed:
  description: The backups whose restores this cleanup makes impossible to undo.
  returned: success, or with RV(blockers)
  type: list
  elements: str
  version_added: 0.7.0
undo_kept:
  description: The backups whose restores can be undone with entries of RV(kept).
  returned: success, or with RV(blockers)
  type: list
  elements: str
  version_added: 0.7.0
couchdb:
  description: The C(installed) version of CouchDB, empty if it is unknown, and the versions of its C(rollbacks) before this cleanup.
  returned: success, if O(products) includes CouchDB
  type: dict
former_formats_error:
  description: Why a running CouchDB may keep the settings of the emptied C(00-dbfleet-rollback.ini) until its next start.
  returned: if the server could not be told
  type: str
blockers:
  description: Why the node still needs its backups.
  returned: when the node is locked, or a change is unfinished or unverified
  type: list
  elements: str
reason:
  description: V(blocked), V(path) for an invalid directory, or V(io).
  returned: failure
  type: str
"""

from ..module_utils import _product_names
from ..module_utils._errors import run_module
from ..module_utils._operations.node_cleanup import execute

ARGUMENTS = {
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "products": {"type": "list", "elements": "str", "choices": _product_names.ALL, "default": []},
    "data_dirs": {"type": "list", "elements": "path", "default": []},
    "remove_newer_data": {"type": "bool", "default": False},
    "former_formats_needed_by": {"type": "list", "elements": "str", "default": []},
    "username": {"type": "str"},
    "password": {"type": "str", "no_log": True},
    "accept": {"type": "list", "elements": "str", "default": []},
}


if __name__ == "__main__":
    run_module(execute, ARGUMENTS)

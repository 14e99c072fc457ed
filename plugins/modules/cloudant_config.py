#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: cloudant_config
short_description: (internal) Add and remove the settings that a CouchDB node needs during a version change
version_added: 0.2.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs on the node. Internal to the role P(dbfleet.upgrade.cloudant_db#role).
  - Edits ini files by key, and writes nothing if any other setting would change. Keeps what CouchDB writes to a file at the same time.
  - Removes the marked blocks of earlier releases of this collection.
options:
  state:
    description:
      - V(prepared) configures the start of O(version). From before 3.4 to 3.4 or later, it keeps the former formats with
        C(default.d/00-dbfleet-rollback.ini). For a version before 3.4, it spells the administrators' SHA-1 hashes as that version does.
      - V(settled) restores the maintenance flag to what it was, and removes that file if O(version) is before 3.4.
    type: str
    choices: [prepared, settled]
    required: true
  version:
    description: The version that starts next.
    type: str
    required: true
  source:
    description: The version that O(version) replaces. Required for O(state=prepared).
    type: str
  members:
    description: The versions in the cluster. The former formats stay while one of them, or a backup of the node, needs them.
    type: list
    elements: str
    default: []
  maintenance:
    description: Whether O(version) starts in maintenance mode, with O(state=prepared).
    type: bool
    default: true
    version_added: 0.5.0
  state_dir:
    description: The state directory, which keeps the former value of the flag.
extends_documentation_fragment:
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.cloudant.etc_dir
attributes:
  check_mode:
    support: full
    description: Reports the files that would change.
  diff_mode:
    support: none
    description: A diff would show password hashes.
seealso:
  - module: dbfleet.upgrade.cloudant_config_info
"""

EXAMPLES = r"""
- name: Let the next version start in maintenance mode
  dbfleet.upgrade.cloudant_config:
    state: prepared
    source: 3.3.3
    version: 3.5.2
  become: true
"""

RETURN = r"""
files:
  description: The files that were changed, added or removed.
  returned: success
  type: list
  elements: str
preserve:
  description: The files and directories that no package may change, for M(dbfleet.upgrade.node_swap).
  returned: success
  type: list
  elements: str
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.cloudant_config import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)

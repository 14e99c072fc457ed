#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_state_info
short_description: (internal) Summarize the collection's state on a node
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Reports unfinished changes, staged packages and the disk space of backups and snapshots.
  - Changes nothing and can run during an upgrade.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.node.product
options:
  accept:
    description: Accepted finding IDs. With V(verification-partial), a partly verified change counts as finished.
    type: list
    elements: str
    default: []
seealso:
  - module: dbfleet.upgrade.node_cleanup
"""

EXAMPLES = r"""
- name: Fail if a change is unfinished
  dbfleet.upgrade.node_state_info:
  become: true
  register: state
  failed_when: state.unfinished | length > 0
"""

RETURN = r"""
unfinished:
  description: One sentence for each lock, unfinished change and unverified change.
  returned: success
  type: list
  elements: str
left_out:
  description:
    - What may keep the node out of service until a run ends it.
    - The items are V(change), V(hooks), and V(drain) if those had a C(before_node).
  returned: success
  type: list
  elements: str
lock_target:
  description: The target version of the run that holds the node's lock; empty if there is none.
  returned: success
  type: str
is_drill:
  description: Whether the server's last restore was a drill.
  returned: success
  type: bool
  version_added: 0.7.0
staged:
  description: The C(name) and C(version) of each staged package.
  returned: success
  type: list
  elements: dict
footprint:
  description: What the collection still has outside the state directory, each with C(kind) (file, process or package) and C(name).
  returned: success
  type: list
  elements: dict
space:
  description:
    - C(bytes) is the size of backups, snapshots and staged packages. C(exclusive_bytes) is the disk space not shared with live data.
    - Null if the files could not be measured, as when a concurrent run removes one.
  returned: success
  type: dict
"""

from ..module_utils import _product_names
from ..module_utils._cleanup.summary import summarize
from ..module_utils._errors import run_module
from ..module_utils._typing import Any, Dict  # noqa: F401

ARGUMENTS = {
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "product": {"type": "str", "choices": _product_names.ALL},
    "accept": {"type": "list", "elements": "str", "default": []},
}


def execute(params, _check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    return summarize(params["state_dir"], params["accept"], params["product"] or "")


if __name__ == "__main__":
    run_module(execute, ARGUMENTS)

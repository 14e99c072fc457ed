#!/usr/bin/python

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: cloudant_baseline
short_description: (internal) Record and compare the views and unreplicated shards of a CouchDB node
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs on the node, before and after an upgrade.
  - Compares unreplicated shards by identity, update sequence, document count and C(_security). Deleted databases are ignored.
  - Builds each distinct design document's views from the same sample documents before and after, in temporary node-local databases named
    C(dbfleet_view_check_*). The samples are stored in O(state_dir), readable by their owner only.
extends_documentation_fragment:
  - dbfleet.upgrade.cloudant.on_node
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.node.ca_path
attributes:
  check_mode:
    support: none
    description: Evaluating views needs a temporary database.
options:
  state:
    description:
      - V(recorded) starts a new baseline if the node is in service, and completes it if the node is in maintenance mode.
      - V(compared) compares the node with the baseline.
    type: str
    choices: [recorded, compared]
    required: true
  home:
    description: CouchDB's installation directory. With it, completing a baseline queries only the shards whose files have changed.
    type: path
  views:
    description: Whether to check views.
    type: bool
    default: true
"""

EXAMPLES = r"""
- name: Compare the node with its baseline
  dbfleet.upgrade.cloudant_baseline:
    state: compared
    username: admin
    password: "{{ couchdb_admin_password }}"
  register: comparison
  failed_when: comparison.differences | length > 0
"""

RETURN = r"""
complete:
  description: False if the node has unreplicated shards, which need a second call in maintenance mode.
  returned: when O(state=recorded)
  type: bool
differences:
  description: The differences, each with C(message) and C(id), which is V(data-missing), V(security-changed) or V(views-changed).
  returned: when O(state=compared)
  type: list
  elements: dict
before:
  description: The baseline's numbers of unreplicated shards (C(sole_copies)), their C(documents), and C(views).
  returned: when O(state=compared)
  type: dict
after:
  description: The same numbers now.
  returned: when O(state=compared)
  type: dict
not_compared:
  description: What could not be compared, because its baseline is missing or damaged.
  returned: when O(state=compared)
  type: list
  elements: str
notes:
  description: Views that were left out, and why.
  returned: when O(state=compared)
  type: list
  elements: str
replicated:
  description: Whether any shard of the node has a replica on another node, now or in the baseline.
  returned: when O(state=compared)
  type: bool
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.cloudant_baseline import SPEC, SUPPORTS_CHECK_MODE, execute

if __name__ == "__main__":
    run_module(execute, supports_check_mode=SUPPORTS_CHECK_MODE, **SPEC)

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_record
short_description: (internal) Update the record of a node's changes
version_added: 0.3.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Edits C(change.json) in the state directory. M(dbfleet.upgrade.node_info) returns its content.
extends_documentation_fragment:
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.state_dir
options:
  open:
    description: By role, what it needs to return the node to service. An empty value removes the role's entry.
    type: dict
    default: {}
  adopted:
    description: By the id of a change, the version that the node is to keep although that change did not install it.
    type: dict
    default: {}
attributes:
  check_mode:
    support: full
    description: Reports whether the record would change.
  diff_mode:
    support: none
    description: The record is internal.
"""

EXAMPLES = r"""
- name: Record that the load balancer is back in service
  dbfleet.upgrade.node_record:
    open:
      cloudant_lb: {}
"""

RETURN = r""" # """

from ..module_utils._errors import run_module
from ..module_utils._operations.node_record import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: fleet_status
short_description: (internal) Show and save the status of a fleet
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Prints a table of nodes and writes C(status.json). The playbook C(dbfleet.upgrade.status) uses it.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
options:
  out_of_service:
    description: The nodes that may be out of service and their commands, as in C(report.json).
    type: list
    elements: dict
    default: []
  nodes:
    description: The fact C(fleet_status) of each node.
    type: list
    elements: dict
    required: true
  backups:
    description: The full backups of each server, as in C(status.json).
    type: list
    elements: dict
    default: []
    version_added: 0.7.0
  strict:
    description: Whether the status is strict. It then says that an old or missing backup does not fail the run.
    type: bool
    default: false
    version_added: 0.7.0
  dest:
    description: The controller's directory for C(status.json). Without it, no file is written.
    type: path
  hops:
    description: Target versions for which to select nodes.
    type: list
    elements: str
    default: []
attributes:
  action:
    support: full
    description: Runs on the controller.
  check_mode:
    support: full
    description: Prints the table and writes no file.
"""

EXAMPLES = r"""
- name: Show the status of one group again
  dbfleet.upgrade.fleet_status:
    nodes: "{{ groups['metrics'] | map('extract', hostvars, 'fleet_status') }}"
  run_once: true
"""

RETURN = r"""
status:
  description: The content of C(status.json).
  returned: success
  type: dict
hops:
  description: For each node, the entries of O(hops) whose run must include it.
  returned: success
  type: dict
"""

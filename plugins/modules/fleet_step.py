#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: fleet_step
short_description: (internal) Run one step of a role of this collection
version_added: 0.2.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs a step, such as detection or preflight. A step reads the role's variables, calls modules, and sets facts as
    M(ansible.builtin.set_fact) does. The steps may change in any version; use the roles' entry points.
  - The facts of a failed step are set by the next step in a C(rescue) section. The task must not have C(loop) or C(until).
options:
  step:
    description: The role and the name of its step, such as C(influxdb.detect).
    type: str
    required: true
attributes:
  action:
    support: full
    description: Decides on the controller.
  check_mode:
    support: full
    description: The step's modules run in check mode.
  diff_mode:
    support: full
    description: Returns the diffs of the step's modules.
"""

EXAMPLES = r"""
- name: Inspect the package, service, configuration, server and shards
  dbfleet.upgrade.fleet_step: {step: influxdb.detect}
"""

RETURN = r"""
ansible_facts:
  description: The facts that the step set.
  returned: success
  type: dict
"""

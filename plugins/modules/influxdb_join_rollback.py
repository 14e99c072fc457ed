#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# The documentation of the action plugin of the same name, which does the work.

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_join_rollback
short_description: (internal) Carry the settings made since a join back to the OSS server
version_added: 0.2.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Derives the OSS server's configuration from the data node's current one, and records it for M(dbfleet.upgrade.influxdb_join).
    What the join changed is undone, unless it was edited since. The service is not touched.
  - The controller needs the Python library tomlkit.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
attributes:
  check_mode:
    support: full
    description: Returns the findings, and records nothing.
options:
  state_dir:
    description: The state directory.
    type: str
    default: /var/lib/dbfleet
  environment:
    description: The service's environment variables.
    type: dict
    default: {}
  users:
    description: The cluster's users, as M(dbfleet.upgrade.influxdb_info) returns them, to compare with the server's.
    type: list
    elements: dict
  username:
    description: The administrator that is created if the server will require a login and has none.
    type: str
    default: ""
"""

EXAMPLES = r"""
- name: Show what a rollback would change
  dbfleet.upgrade.influxdb_join_rollback:
  check_mode: true
  become: true
  register: rollback
"""

RETURN = r"""
join:
  description: As from M(dbfleet.upgrade.influxdb_join_info), with the addresses that follow from the configurations.
  returned: success
  type: dict
findings:
  description: Findings about wider access, settings that are not carried back, and users.
  returned: success
  type: list
  elements: dict
announced:
  description: The expected differences, for M(dbfleet.upgrade.node_service).
  returned: success
  type: list
  elements: dict
config_diff:
  description: The difference between the data node's configuration and the server's, without secrets.
  returned: success
  type: str
config:
  description: The file on the node that becomes the server's configuration.
  returned: while the data node is installed, except in check mode
  type: str
"""

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb2_node_info
short_description: (internal) Inspect an InfluxDB 2 node, its service, its data and its API in one call
version_added: 0.2.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Finds the paths and the address as the service's next start would, by running C(influxd print-config) with its user, flags and
    environment. Needs root.
options:
  previous_package:
    description: The package of InfluxDB 1.x, which is described if C(influxdb2) is not installed.
    type: str
    default: influxdb
  program:
    description: Path of influxd.
    type: path
    default: /usr/bin/influxd
extends_documentation_fragment:
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.node.wait
  - dbfleet.upgrade.influxdb.service
  - dbfleet.upgrade.influxdb.token
  - dbfleet.upgrade.node.timeout
"""

EXAMPLES = r"""
- name: Inspect the node
  dbfleet.upgrade.influxdb2_node_info:
    token: "{{ influxdb_token }}"
  become: true
  register: inspected
"""

RETURN = r"""
node:
  description: The node, as M(dbfleet.upgrade.node_info) returns it.
  type: dict
  returned: always
changes:
  description: The C(id) and the saved C(servers.json) of each change to 2.x that has a backup, oldest first.
  type: list
  elements: dict
  returned: always
custom_start_files:
  description: The edited unit or init script, and the drop-ins that replace the start command or its environment files.
  type: list
  elements: str
  returned: always
v2:
  description:
    - Empty unless C(influxdb2) is installed. Only C(msg) if its settings cannot be read.
    - Otherwise C(settings), C(config_path), C(has_config), C(shards) as M(dbfleet.upgrade.influxdb_shard_info) returns them, and
      C(server) with the C(version) or with C(msg) and C(reason).
    - C(use_hashed_tokens) is that setting, or null if neither the configuration nor the environment has it.
    - If the configuration is newer than the process, C(server.pending) names the settings that a restart would change.
      C(server.pending_subjects) has their keys.
    - C(server.start_obstacles) lists the C(tasks), C(buckets) and C(directories) with which the server would not start again.
    - C(server.unsaved_deletion) is true if only a clean stop saves the deletion of a measurement.
    - C(server.stale_passwords) lists the converted users whose replaced password still works through their v1 authorization.
    - C(server.replications) has the C(name) and C(max_age) of each replication, and the C(age) of its unsent writes.
    - C(other_bolt) is true if the running server has another bolt file open than its next start would take.
    - C(wrote) is the version that last wrote the data and its directory, if the server is empty or down and the files show it.
  type: dict
  returned: always
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.influxdb2_node_info import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_node_info
short_description: (internal) Inspect an InfluxDB node, its service and its data in one call
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Combines M(dbfleet.upgrade.node_info) and M(dbfleet.upgrade.influxdb_shard_info) for InfluxDB 0.10 to 1.x, which saves a module run.
  - Does not query the server. Needs root.
options:
  package:
    description: Name of the package.
    type: str
    default: influxdb
  program:
    description: Base name of the server's binary.
    type: str
    default: influxd
  files:
    description: Files to read in the same call, such as the configuration. Their secrets are masked.
    type: list
    elements: path
    default: []
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_directories
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.node.wait
  - dbfleet.upgrade.influxdb.service
"""

EXAMPLES = r"""
- name: Inspect the node
  dbfleet.upgrade.influxdb_node_info:
    files: [/etc/influxdb/influxdb.conf]
  become: true
  register: inspected

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ inspected.node.package.upstream }} with {{ inspected.folders.shards | length }} shards"
"""

RETURN = r"""
node:
  description:
    - The node, as M(dbfleet.upgrade.node_info) returns it. The variables of the service are those that begin with C(INFLUXDB_).
    - C(reverted) lists the settings that a rollback by an earlier release of the collection undid.
  type: dict
  returned: always
files:
  description: The O(files), as M(dbfleet.upgrade.node_info) returns them.
  type: dict
  returned: always
folders:
  description:
    - The result of M(dbfleet.upgrade.influxdb_shard_info) for O(meta_dir), O(data_dir) and O(wal_dir), with the service's user and
      process.
    - Empty if the directories cannot be read. Run that module to get the error.
  type: dict
  returned: always
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.influxdb_node_info import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)

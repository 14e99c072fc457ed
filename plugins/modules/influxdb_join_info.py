#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_join_info
short_description: (internal) Check whether an InfluxDB OSS server can become a data node, and report the progress
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Reads the record of M(dbfleet.upgrade.influxdb_join). With O(check), it also checks directories, packages, disk space and DNS.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node.state_dir
options:
  check:
    description: What to check before a join.
    type: dict
    suboptions:
      meta_dir:
        description: The server's meta directory.
        type: path
        required: true
      data_dir:
        description: The server's data directory.
        type: path
        required: true
      wal_dir:
        description: The server's WAL directory.
        type: path
        required: true
      handoff_dir:
        description: The data node's hinted handoff directory.
        type: path
        required: true
      files:
        description: Files that must exist outside these directories.
        type: list
        elements: path
        default: []
      packages:
        description: The deb or rpm packages that must be removable, the server's first.
        type: list
        elements: str
        default: []
      binary:
        description: The path of C(influxd), if an archive is to replace it.
        type: path
      names:
        description: Host names that must resolve.
        type: list
        elements: str
        default: []
      endpoints:
        description: Addresses as C(HOST:PORT) that must accept a connection from this host.
        type: list
        elements: str
        default: []
      addresses:
        description: IP addresses that must belong to this host.
        type: list
        elements: str
        default: []
"""

EXAMPLES = r"""
- name: Read the progress of a join
  dbfleet.upgrade.influxdb_join_info:
  become: true
  register: progress
"""

RETURN = r"""
join:
  description:
    - Empty if no join has begun since the last rollback.
    - Otherwise C(id), C(phase), C(began), C(context), the current paths of the OSS directories (C(source)), their C(metadata), and the
      saved paths that are missing or changed (C(damaged)).
    - While the data node is installed, also the paths of the C(configs) and of the OSS C(package), and the start C(timeout).
  returned: success
  type: dict
checks:
  description: The result of O(check), empty without it. C(obstacles) says why directories cannot be renamed. Sizes are estimates in bytes.
  returned: success
  type: dict
  sample:
    obstacles: [/var/lib/influxdb/wal is a mount point]
    package_obstacle: ""
    missing_files: []
    needed_bytes: 1150000
    disks: [{path: /var/lib/influxdb/data, free: 9000000, needed: 1150000}]
    unresolved: [meta3]
    foreign_addresses: []
    unreachable: ["data2:8088 (timed out)"]
"""

from ..module_utils._errors import run_module
from ..module_utils._influxdb.join.directories import PARTS
from ..module_utils._influxdb.join.inspection import inspect

CHECK = dict(
    {part: {"type": "path", "required": True} for part in PARTS},
    files={"type": "list", "elements": "path", "default": []},
    packages={"type": "list", "elements": "str", "default": []},
    binary={"type": "path"},
    names={"type": "list", "elements": "str", "default": []},
    endpoints={"type": "list", "elements": "str", "default": []},
    addresses={"type": "list", "elements": "str", "default": []},
)
OPTIONS = {"state_dir": {"type": "path", "default": "/var/lib/dbfleet"}, "check": {"type": "dict", "options": CHECK}}


if __name__ == "__main__":
    run_module(lambda params, _check_mode: inspect(params), OPTIONS)

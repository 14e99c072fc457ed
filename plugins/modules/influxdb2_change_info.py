#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb2_change_info
short_description: (internal) Predict what a conversion to InfluxDB 2, or a rollback from it, leaves behind
version_added: 0.2.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - With O(source), describes the service and the users of a running 1.x, and the place that 2.x is to have.
  - With O(backup_dir), lists the metadata that a rollback of that change would lose or revert. Needs root.
  - With O(backup_dir) and O(read_back), compares the API of a converted server with the metadata of 1.x.
options:
  bolt_path:
    description: The bolt file of 2.x.
    type: path
    required: true
  sqlite_path:
    description: Its SQLite file.
    type: path
    required: true
  data_dir:
    description: Its data directory, C(data) below C(engine-path).
    type: path
    required: true
  wal_dir:
    description: Its WAL directory, C(wal) below C(engine-path).
    type: path
    required: true
  backup_dir:
    description: The directory of the change to roll back, C(backup/ID) below the state directory.
    type: path
  restore:
    description: The rollback restores the snapshot.
    type: bool
    default: false
  token:
    description: The operator token, which a rollback keeps even if only its hash is stored.
    type: str
  period:
    description: With O(source), a measurement counts as still written if it has a point from these last seconds.
    type: int
    default: 604800
    version_added: 0.5.0
  read_back:
    description: The running server of 2.x.
    type: dict
    suboptions:
      url:
        description: Its HTTP API as seen from the node.
        type: str
        required: true
      certificate:
        description: For HTTPS, its own certificate.
        type: path
      timeout:
        description: Seconds to wait for a response.
        type: int
        default: 30
  source:
    description: The server of 1.x.
    type: dict
    suboptions:
      meta_dir:
        description: Its metadata directory.
        type: path
        required: true
      data_dir:
        description: Its data directory.
        type: path
        required: true
      wal_dir:
        description: Its WAL directory.
        type: path
        required: true
      service:
        description: The name of its service. This and the remaining options are those of M(dbfleet.upgrade.node_service).
        type: str
        required: true
      program:
        description: The path of its binary.
        type: path
        required: true
      config:
        description: The path of its configuration.
        type: path
        required: true
      url:
        description: Its HTTP API as seen from the node.
        type: str
        required: true
      certificate:
        description: For HTTPS, its own certificate.
        type: path
      username:
        description: An administrator.
        type: str
      password:
        description: That user's password.
        type: str
      timeout:
        description: Seconds to wait for a response.
        type: int
        default: 30
extends_documentation_fragment:
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node
"""

EXAMPLES = r"""
- name: List what a rollback would lose
  dbfleet.upgrade.influxdb2_change_info:
    bolt_path: /var/lib/influxdb/influxd.bolt
    sqlite_path: /var/lib/influxdb/influxd.sqlite
    data_dir: /var/lib/influxdb/engine/data
    wal_dir: /var/lib/influxdb/engine/wal
    backup_dir: /var/lib/dbfleet/backup/influxdb2-2.7.12-2.9.1
  become: true
"""

RETURN = r"""
differences:
  description: The retention policies, default policies and logins that 2.x does not serve as 1.x defined them.
  type: list
  elements: str
  returned: with O(read_back)
lost:
  description: The objects that a rollback loses or reverts.
  type: list
  elements: str
  returned: with O(backup_dir)
  sample: ['Token "grafana" (0f3a9c1d2b4e6000)']
regain_access:
  description: Those among them whose earlier credentials or privileges are valid again.
  type: list
  elements: str
  returned: with O(backup_dir)
subscriptions:
  description: The subscriptions of 1.x, which get none of the points that were written under 2.x.
  type: list
  elements: str
  returned: with the O(backup_dir) of a conversion after which 2.x has served, without O(restore)
  version_added: 0.4.0
loses_token:
  description: Whether the snapshot lacks O(token).
  type: bool
  returned: with O(restore), within 2.x
edited:
  description: The configuration files of 2.x that were edited since the conversion.
  type: list
  elements: str
  returned: with the O(backup_dir) of a conversion
observation:
  description: The C(settings), C(defaults), C(anonymous) access, C(administrators) and C(jobs) of 1.x, with secrets concealed.
  type: dict
  returned: with O(source)
buckets:
  description: The future bucket of each C(DATABASE/POLICY) and C(DATABASE).
  type: dict
  returned: with O(source)
grants:
  description: The privileges that each user gets in 2.x, by database.
  type: dict
  returned: with O(source)
without_policy:
  description: The databases that get no bucket, because they have no retention policy.
  type: list
  elements: str
  returned: with O(source)
reserved_tags:
  description: The tags that 2.x refuses, with their measurements. Lists those still C(written), those only C(stored), and C(errors).
  type: dict
  returned: with O(source)
  version_added: 0.5.0
runtime:
  description: The variables for the Go runtime in the service's environment files, such as C(GOMAXPROCS).
  type: dict
  returned: with O(source)
overrides:
  description: The variables of drop-ins and of systemd that would configure 2.x, each with its C(source) and the C(digest) of its value.
  type: dict
  returned: with O(source)
obstacle:
  description: Why the paths of 2.x cannot be used, or empty.
  type: str
  returned: with O(source)
disk:
  description: The bytes that are C(needed) and C(free) there, and whether hard C(links) to the TSM files are possible.
  type: dict
  returned: with O(source)
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.influxdb2_change_info import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)

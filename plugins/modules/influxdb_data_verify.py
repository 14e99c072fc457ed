#!/usr/bin/python

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later


from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_data_verify
short_description: Verify that InfluxDB holds and serves the data of its snapshot
version_added: 0.1.0
description:
  - Compares the snapshots that an upgrade or a rollback took with the files that the server had when it began to accept connections.
    A shard either has the same files, by checksum, or what differs is compared value by value.
  - Queries the series and fields of each shard within the server's query limits, and the tags of a tsi1 index whose series file changed.
    A large shard gets a sample if its index accounts for the other series. The notes of the result say so.
  - What clients, compactions and retention change after the start is not a difference.
  - Differences do not fail the task. Runs on the node at low I/O priority and needs only Python there.
author:
  - dbfleet contributors (@dbfleet)
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_data
  - dbfleet.upgrade.influxdb_directories
  - dbfleet.upgrade.influxdb_directories.v2
  - dbfleet.upgrade.influxdb_data.change
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node.reconnect
  - dbfleet.upgrade.node.api
  - dbfleet.upgrade.node.backup_dir
seealso:
  - module: dbfleet.upgrade.influxdb_data_check
"""

EXAMPLES = r"""
- name: Verify the data after an upgrade
  dbfleet.upgrade.influxdb_data_verify:
    backup_dir: /var/lib/dbfleet/backup/influxdb-1.8.10-1.12.4
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
  become: true
  register: verified

- name: Stop unless everything was compared and nothing differs
  ansible.builtin.assert:
    that: not verified.needs_fingerprint and not verified.comparison.differences and not verified.comparison.skipped
"""

RETURN = r"""
comparison:
  description: The result. Empty if the change was made without snapshots.
  returned: success
  type: dict
  contains:
    level:
      description: The O(level) that was used.
      type: str
    method:
      description: How the data was compared.
      type: str
      sample: snapshot
    sentence:
      description: What was compared and how much, or the number of differences.
      type: str
      sample: all 62,400 values in 156 shards verified
    differences:
      description: The first 50 losses, each naming the shard or metadata object.
      type: list
      elements: str
    skipped:
      description: What was not compared, and why. If it is not empty, the comparison is partial.
      type: list
      elements: str
    notes:
      description: Facts that are not losses, such as client activity.
      type: list
      elements: str
    sampled_shards:
      description: The number of shards in which only a sample of the series was queried. It is missing if there is none.
      type: int
      version_added: 0.7.0
    before:
      description: The numbers of databases, users, shards and values in the snapshot.
      type: dict
    after:
      description: The same now. Shards and values that were added since are not counted.
      type: dict
needs_fingerprint:
  description:
    - Whether the verification is incomplete without the fingerprint from before the change, which only the roles compare.
    - This is the case if the metadata is not in a C(meta.db), or the upgrade was made without a snapshot and never verified.
  returned: success
  type: bool
progress:
  description: The shards and bytes that were read.
  returned: success
  type: dict
"""

import os

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import FleetError, run_module
from ..module_utils._host.paths import os_path, status
from ..module_utils._operations.influxdb_data_verify import SPEC, execute


def verify(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    if not status(os_path(params["backup_dir"]), True):
        parent = os.path.dirname(params["backup_dir"])
        raise FleetError(params["backup_dir"] + " does not exist", remedy="choose the upgrade's directory in " + parent)
    return execute(params, check_mode)


if __name__ == "__main__":
    run_module(verify, **SPEC)

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_cluster_shard
short_description: Copy a shard to a data node of an InfluxDB cluster, or remove a replica
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Works like C(influxd-ctl copy-shard) and C(remove-shard), with checks against data loss.
  - Does not overwrite an existing replica, copy a shard that is being written, or remove the last replica.
  - A new replica must have the size of its source.
  - A replica is removed only if another one was read and has every one of its values.
  - Tested on InfluxDB Cluster. Not tested on InfluxDB Enterprise.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_cluster
  - dbfleet.upgrade.influxdb_cluster.data_nodes
  - dbfleet.upgrade.influxdb_cluster.changes
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.influxdb_cluster.removal
attributes:
  check_mode:
    support: full
    description: Runs the checks and reports whether a replica would be created or removed.
options:
  shard:
    description: The shard id, see M(dbfleet.upgrade.influxdb_cluster_info).
    type: int
    required: true
  address:
    description: The data node's address in C(influxd-ctl show).
    type: str
    required: true
  state:
    description:
      - V(present) copies the shard to the data node, if it does not have it. It has to be cold. That is, nothing was written to it for some
        minutes (C(cache-snapshot-write-cold-duration)), and its files are compacted. This also restores a replica that its owner has lost.
      - V(absent) removes the data node's replica, if it has one.
    type: str
    choices: [present, absent]
    default: present
  source:
    description: The data node to copy from. Defaults to the one with the largest replica.
    type: str
notes:
  - The request returns when the copy has finished, so set O(timeout) high enough for the largest shard.
seealso:
  - module: dbfleet.upgrade.influxdb_cluster_info
  - module: dbfleet.upgrade.influxdb_cluster_truncate
"""

EXAMPLES = r"""
- name: Copy a shard to a new data node
  dbfleet.upgrade.influxdb_cluster_shard:
    meta_nodes:
      - host: meta1.example.com
      - host: meta2.example.com
      - host: meta3.example.com
    shard: 17
    address: data3.example.com:8088
    timeout: 3600
  delegate_to: localhost
"""

RETURN = r"""
shard:
  description: The shard as M(dbfleet.upgrade.influxdb_cluster_info) returns it, afterwards.
  returned: success
  type: dict
reason:
  description:
    - V(no-shard) means an unknown id, V(no-source) that no replica is readable, V(shard-hot) that the shard is not cold.
    - V(last-copy) means that no other replica is on disk, V(copy-differs) that the new replica differs from its source.
    - V(replica-differs) means that the other replicas lack values, V(replica-unread) that a replica could not be queried.
    - The others are those of M(dbfleet.upgrade.influxdb_cluster_info).
  returned: failure
  type: str
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._influxdb.cluster.changes import AdminMetaNode, spec
from ..module_utils._influxdb.cluster.removal import ACCEPT
from ..module_utils._influxdb.cluster.shard import set_copy

SPEC = spec(
    shard={"type": "int", "required": True},
    address={"type": "str", "required": True},
    state={"type": "str", "choices": ["present", "absent"], "default": "present"},
    source={"type": "str"},
    accept=ACCEPT,
)


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    return set_copy(params, AdminMetaNode, check_mode, now)


if __name__ == "__main__":
    run_module(execute, **SPEC)

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_cluster_rebalance
short_description: Rebalance the shards of an InfluxDB cluster
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Copies shards until each has its replication factor. Shards with the fewest replicas go first, to the emptiest data node.
  - With O(remove), also moves shards from full data nodes to empty ones and removes surplus replicas.
  - Truncates the current shards first if needed, as C(influxd-ctl truncate-shards) does, so that new points go to all data nodes.
  - Restores the shards that a data node has lost, and, if it lost a whole database, the current ones that writes have created again.
  - A missing replica is copied once its shard is closed for new points and has had no write for 30 seconds.
  - A shard is moved once it is cold. That is, its data nodes have also compacted it, which they do within 4 hours
    (C(compact-full-write-cold-duration)). Until then it is in RV(left). Run again later, or set O(wait).
  - A new replica is removed again unless it has the size of its unchanged source, or the same values if the shard is not cold.
  - Run it again to resume after an interruption.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_cluster
  - dbfleet.upgrade.influxdb_cluster.data_nodes
  - dbfleet.upgrade.influxdb_cluster.changes
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.influxdb_cluster.truncation
attributes:
  check_mode:
    support: full
    description: Returns the plan.
options:
  remove:
    description: Also remove replicas, each after another one was read and found to have every value.
    type: bool
    default: false
  truncate:
    description:
      - Truncate the current shards if new ones would have more replicas, or if a data node has no shard yet.
      - Future-dated points block the truncation. Set this to V(false) then, or see O(accept).
    type: bool
    default: true
  room:
    description:
      - Usable disk space of each data node in bytes, by cluster address.
      - Without it, a disk may fill up, because the servers do not report free space.
    type: dict
  copies:
    description: How many shards are copied at a time.
    type: int
    default: 2
  wait:
    description: Seconds to wait for shards that are not cold yet, from the beginning of the run.
    type: int
    default: 0
  compare:
    description: Compare every value of all replicas at the end, even if nothing was changed, and fail on a difference.
    type: bool
    default: false
  accept:
    description: V(future-points) truncates despite future-dated points. V(verification-partial) lets O(compare) skip unreadable nodes.
    type: list
    elements: str
    choices: [future-points, verification-partial]
    default: []
notes:
  - Tested on InfluxDB Cluster. Not tested on InfluxDB Enterprise.
  - InfluxDB Cluster before 1.2 ends the copy of a shard after 30 seconds. Upgrade it first.
seealso:
  - module: dbfleet.upgrade.influxdb_cluster_info
  - module: dbfleet.upgrade.influxdb_cluster_shard
    description: Copy one shard.
"""

EXAMPLES = r"""
- name: Give every shard the replication factor of its retention policy
  dbfleet.upgrade.influxdb_cluster_rebalance:
    meta_nodes:
      - host: meta1.example.com
      - host: meta2.example.com
      - host: meta3.example.com
    room:
      data1.example.com:8088: 200000000000
      data2.example.com:8088: 200000000000
      data3.example.com:8088: 900000000000
  delegate_to: localhost
"""

RETURN = r"""
truncated:
  description: Ids of the truncated shards.
  returned: success
  type: list
  elements: int
plan:
  description: The planned steps, most urgent first.
  returned: success
  type: list
  elements: dict
  contains:
    action:
      description:
        - V(copy) copies from C(source) to C(destination), V(remove) removes the replica on C(source), and V(move) does both.
      type: str
    shard:
      description: The shard id.
      type: int
    database:
      description: Its database.
      type: str
    retention_policy:
      description: Its retention policy.
      type: str
    start:
      description: The time of its first point.
      type: str
    bytes:
      description: Its size.
      type: int
    source:
      description: Address of the source data node.
      type: str
    destination:
      description: Address of the destination data node, or null.
      type: str
left:
  description: The steps that wait for a shard to become cold.
  returned: success
  type: list
  elements: dict
without_room:
  description: Ids of under-replicated shards for which no data node has disk space.
  returned: success
  type: list
  elements: int
unread:
  description: Ids of shards whose owners report no shards at all, because they are new, have just gone down, or have lost their data.
  returned: success
  type: list
  elements: int
data_nodes:
  description: Bytes on each data node after the remaining steps.
  returned: success
  type: dict
  sample: {"data1.example.com:8088": 41000000000, "data2.example.com:8088": 40000000000}
comparison:
  description: The result of O(compare), with C(sentence), C(differences) and C(skipped). Null without it, and in check mode.
  returned: success, or when the comparison fails
  type: dict
reason:
  description:
    - V(cluster), a member is missing, or of another version. V(copy-lost), the meta nodes cannot read a replica that its node has.
    - V(copy-differs), a copy failed twice. V(room), O(room) lacks a data node.
    - V(replica-differs) means that the other replicas lack values, V(replica-unread) that a replica could not be queried.
    - V(future-points) means that future-dated points block the truncation.
    - The others are those of M(dbfleet.upgrade.influxdb_cluster_info).
  returned: failure
  type: str
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._influxdb.cluster.changes import AdminMetaNode, spec
from ..module_utils._influxdb.cluster.rebalance import Rebalance

SPEC = spec(
    remove={"type": "bool", "default": False},
    truncate={"type": "bool", "default": True},
    delay={"type": "int", "default": 60},
    room={"type": "dict"},
    copies={"type": "int", "default": 2},
    wait={"type": "int", "default": 0},
    compare={"type": "bool", "default": False},
    accept={"type": "list", "elements": "str", "default": [], "choices": ["future-points", "verification-partial"]},
)


def execute(params, check_mode, report=lambda progress: None):
    # type: (dict[str, t.Any], bool, t.Callable[[dict[str, t.Any]], t.Any]) -> dict[str, t.Any]
    return Rebalance(params, AdminMetaNode, report).run(check_mode)


if __name__ == "__main__":
    run_module(execute, **SPEC)

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: cloudant_sync
short_description: CouchDB or Cloudant Local - wait until a node has caught up with its cluster
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Waits until a node's shard replicas and their peers have each other's changes. A node that leaves maintenance mode earlier serves
    stale data.
  - Job counts and document counts cannot show this. The module records every replica's update sequence, then polls the
    C(_local/shard-sync-) checkpoints until they reach it, for each database, range and ordered pair of replicas.
  - Clients may keep writing, and creating and deleting databases. A node in maintenance mode misses those writes, so the
    wait is repeated for them until it takes at most O(wait) seconds or stops getting shorter. To close the remaining RV(lag), set the
    mode C(nolb) and wait again.
  - Both replicas store the checkpoint, and the lower one counts. Checkpoints belong to specific files, so a recreated or restored replica
    is behind.
  - The node has caught up when all pairs have, and all nodes have the same shard maps.
  - From CouchDB 2.3.1, lagging databases are synced with C(/{db}/_sync_shards). This is not reported as a change.
  - Fails at once if a member is down, disconnected or in maintenance mode (except O(node)), if a range has no replica or one on a
    non-member, or if databases exist but none has two replicas.
extends_documentation_fragment:
  - dbfleet.upgrade.cloudant
  - dbfleet.upgrade.cloudant.client
  - dbfleet.upgrade.cloudant.nodes
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.cloudant.node_local
attributes:
  check_mode:
    support: full
    description: Returns the current state, without waiting or starting a sync.
options:
  node:
    description:
      - Erlang name of the node that must catch up. Only this node may be in maintenance mode.
      - If omitted, all replicas are compared.
    type: str
  all_pairs:
    description: Whether to also compare the other nodes with each other.
    type: bool
    default: false
  databases:
    description: The databases to compare. Defaults to all, including system databases.
    type: list
    elements: str
  limit:
    description: Seconds to wait in total, instead of O(stall_timeout).
    type: int
  stall_timeout:
    description: Seconds to wait without a new minimum of pending changes or of lagging pairs. Ignored if O(limit) is set.
    type: int
    version_added: 0.2.0
    default: 3600
  wait:
    description: Seconds between progress lines, and the RV(lag) that needs no further wait.
    type: int
    default: 20
  round:
    description: The recorded sequences, which the action plugin passes from call to call. Do not set it.
    type: dict
    version_added: 0.6.0
  interval:
    description: Seconds between polls. After the first few seconds, at least three times the duration of a poll.
    type: float
    default: 2.0
notes:
  - Nodes are queried in parallel. A poll takes two requests per replica, one more per lagging replica, and about six per node.
  - A request that times out is repeated for 90 seconds, as long as its node responds to C(/_up).
  - Before 3.0, shards are exposed only on O(node_local_port), which listens on loopback by default. This module must reach that
    port of every node. The role P(dbfleet.upgrade.cloudant_db#role) does not need to, because it reads the shards on the nodes.
  - If CouchDB loses a request between two nodes, that replica pair stalls until the request times out after ten minutes.
    C(_sync_shards) does not end the stall, so keep O(stall_timeout) above that.
  - Before 2.0, job counts are null and only the checkpoints count.
seealso:
  - module: dbfleet.upgrade.cloudant_cluster_info
  - module: dbfleet.upgrade.cloudant_maintenance
"""

EXAMPLES = r"""
- name: Wait until the upgraded node has caught up
  dbfleet.upgrade.cloudant_sync:
    nodes: [couchdb1.example.com, couchdb2.example.com, couchdb3.example.com]
    node: couchdb@couchdb2.example.com
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'COUCHDB_PASSWORD') }}"
  delegate_to: localhost

- name: Wait until all replicas are in sync
  dbfleet.upgrade.cloudant_sync:
    nodes: [couchdb1.example.com, couchdb2.example.com, couchdb3.example.com]
    limit: 300
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'COUCHDB_PASSWORD') }}"
  delegate_to: localhost

- name: Check two databases without waiting
  dbfleet.upgrade.cloudant_sync:
    nodes: [couchdb1.example.com, couchdb2.example.com, couchdb3.example.com]
    databases: [orders, _users]
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'COUCHDB_PASSWORD') }}"
  delegate_to: localhost
  check_mode: true
  register: couchdb_copies
"""

RETURN = r"""
in_sync:
  description: Whether all have caught up.
  returned: when the cluster responded
  type: bool
pairs:
  description: The numbers of ordered replica pairs that have caught up and that were compared.
  returned: when the cluster responded
  type: dict
  sample: {done: 118, total: 120}
pending:
  description: The total lag in update sequences.
  returned: when the cluster responded
  type: int
  sample: 2304
behind:
  description: The first five pairs that are behind.
  returned: when the cluster responded
  type: list
  elements: dict
  contains:
    database:
      description: Name of the database.
      type: str
    range:
      description: Range of the shard.
      type: str
      sample: 00000000-7fffffff
    source:
      description: Erlang name of the node that has something to push.
      type: str
    target:
      description: Erlang name of the node that lacks it.
      type: str
    at:
      description: The source sequence that has been replicated, or null if a replica is missing.
      type: int
    wanted:
      description: The source sequence to reach.
      type: int
differing_maps:
  description: Databases whose shard maps differ between nodes.
  returned: when the cluster responded
  type: list
  elements: str
jobs:
  description: Changes in pending internal replication jobs, by Erlang name. 0 does not imply that replicas are in sync.
  returned: when the cluster responded
  type: dict
  sample: {couchdb@10.0.0.1: 0, couchdb@10.0.0.2: 0, couchdb@10.0.0.3: 12}
lag:
  description: With RV(in_sync), every write older than this many seconds has been replicated.
  returned: when the cluster responded
  type: float
seconds:
  description: How long it took.
  returned: when the cluster responded
  type: float
requests:
  description: How many HTTP requests were made.
  returned: when the cluster responded
  type: int
problems:
  description: What is wrong with the members, as M(dbfleet.upgrade.cloudant_cluster_info) returns it.
  returned: when RV(reason) is V(members)
  type: list
  elements: dict
reason:
  description:
    - V(behind) after a timeout, V(members) for an unhealthy cluster, V(shards) for an invalid shard map or nothing to compare, or a request
      error (see the notes).
  returned: failure
  type: str
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._couchdb.api.client import connect
from ..module_utils._couchdb.node.sync import ARGUMENTS, compare
from ..module_utils._errors import run_module
from ..module_utils._host.job import monotonic

SPEC = {"argument_spec": ARGUMENTS}


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return compare(params, connect, check_mode, monotonic, time.sleep)


if __name__ == "__main__":
    run_module(execute, **SPEC)

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_cluster_member
short_description: Add or remove an InfluxDB cluster node (add-data, add-meta)
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Does what C(influxd-ctl) does with C(add-meta), C(add-data), C(remove-meta) and C(remove-data).
  - Membership is read before and after the change, because the response is ambiguous and a failed removal may still take effect.
  - A data node is removed only if, for each of its shards, another replica was read and has every value, and if its hinted handoff
    queues are empty. This reads all of the node's data. Shards of C(_internal) do not count.
  - Meta nodes are changed only if a majority of them responds afterwards. The last one is never removed.
  - A data node that already has shards is not added. Its shard ids would collide with those of the cluster and mix databases.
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
    description: Runs the checks and reports whether the member would be added or removed.
  diff_mode:
    support: full
    description: The addresses of the members of this O(kind).
options:
  kind:
    description: V(meta) or V(data).
    type: str
    choices: [meta, data]
    default: data
  address:
    description:
      - The member's C(host:port), which all other members must be able to reach. Use C(http-bind-address) of a meta
        node (8091), and C(bind-address) of a data node (8088).
      - The cluster lists a node under its own C(hostname) setting. Any of its names adds it.
        A removal needs that name, or an IP address to which it resolves.
    type: str
    required: true
  state:
    description:
      - V(present) adds the node. A new data node gets only new shards until a rebalance.
      - V(absent) removes the node. A running data node deletes its data.
    type: str
    choices: [present, absent]
    default: present
  force:
    description:
      - Removes a member that is down and will not come back. If it is started again, it may disturb the cluster.
        The other replicas of its shards are read, but cannot be compared with it.
      - Adds a data node whose statistics (C(/debug/vars)) cannot be read. A node that reports shards is still refused.
      - Adds a data node without authentication, although the members require a login or cannot be asked.
    type: bool
    default: false
notes:
  - Take a data node out of the load balancers before you remove it.
seealso:
  - module: dbfleet.upgrade.influxdb_cluster_info
"""

EXAMPLES = r"""
- name: Add a data node, as influxd-ctl add-data does on a meta node
  dbfleet.upgrade.influxdb_cluster_member:
    address: data3.example.com:8088
  delegate_to: meta1.example.com

- name: Add a data node from the controller, with a login
  dbfleet.upgrade.influxdb_cluster_member:
    meta_nodes: [meta1.example.com]
    address: data4.example.com:8088
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
  delegate_to: localhost

- name: Remove a meta node that is permanently lost
  dbfleet.upgrade.influxdb_cluster_member:
    kind: meta
    address: meta2.example.com:8091
    state: absent
    force: true
  delegate_to: meta1.example.com
"""

RETURN = r"""
member:
  description: The member as M(dbfleet.upgrade.influxdb_cluster_info) returns it, null if there is none (any more).
  returned: success
  type: dict
  sample: {address: "data3:8088", http_address: "data3:8086", id: 6, kind: data, tcp_address: "data3:8088", version: null}
reason:
  description:
    - V(address) means that O(address) has no port, the HTTP port of a data node, or an unlisted name of the member to remove;
      or that a node lacks a C(hostname) setting.
    - V(last-copy) means that the data node has the only replica of a shard that is on disk.
    - V(last-meta) means that it is the only meta node, V(meta-majority) that too few of the others respond.
    - V(node-not-joined) means that a listed data node does not know the cluster, and must be replaced.
    - V(member-silent) means that the member is down and O(force) was not set.
    - V(node-not-empty) means that the joining data node has shards, V(node-unchecked) that it could not be inspected.
    - V(auth-differs) means that it would serve the cluster's data without the login that the members require.
    - V(replica-differs) means that the other replicas lack values, V(replica-unread) that a replica could not be queried.
    - V(handoff-waiting) means that the node still has writes for other nodes.
    - The others are those of M(dbfleet.upgrade.influxdb_cluster_info).
  returned: failure
  type: str
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._influxdb.cluster.changes import AdminMetaNode, spec
from ..module_utils._influxdb.cluster.member import set_member
from ..module_utils._influxdb.cluster.removal import ACCEPT

SPEC = spec(
    kind={"type": "str", "choices": ["meta", "data"], "default": "data"},
    address={"type": "str", "required": True},
    state={"type": "str", "choices": ["present", "absent"], "default": "present"},
    force={"type": "bool", "default": False},
    accept=ACCEPT,
)


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return set_member(params, AdminMetaNode, check_mode, time.sleep)


if __name__ == "__main__":
    run_module(execute, **SPEC)

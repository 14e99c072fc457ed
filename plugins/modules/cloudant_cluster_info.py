#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: cloudant_cluster_info
short_description: CouchDB or Cloudant Local - check the health of a cluster
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Compares the membership that each node reports, which reveals a split cluster, and counts the available replicas of every shard range.
  - An unreachable node is returned as a problem. The module fails only if no node responds.
extends_documentation_fragment:
  - dbfleet.upgrade.cloudant
  - dbfleet.upgrade.cloudant.client
  - dbfleet.upgrade.cloudant.nodes
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.attributes.read_only
options:
  members:
    description: The expected Erlang names, such as RV(names) of an earlier call.
    type: list
    elements: str
  databases:
    description:
      - Whether to read the shards and the disk format of every database.
    type: bool
    default: true
  security:
    description:
      - Whether O(databases) includes C(_security). This takes one request for each database.
    type: bool
    default: true
    version_added: 0.5.0
  lost:
    description:
      - The Erlang name of a member that is to be rebuilt. O(nodes) then lists only its peers, and its absence is no problem.
      - RV(lost) takes the place of RV(databases) and RV(names).
    type: str
    version_added: 0.7.0
"""

EXAMPLES = r"""
- name: Check the cluster
  dbfleet.upgrade.cloudant_cluster_info:
    nodes:
      - host: couchdb1.example.com
      - host: couchdb2.example.com
      - host: couchdb3.example.com
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'COUCHDB_PASSWORD') }}"
  delegate_to: localhost
  register: couchdb_before

- name: Require a healthy cluster
  ansible.builtin.assert:
    that: couchdb_before.problems | length == 0
    fail_msg: "{{ couchdb_before.problems | map(attribute='message') | join('\n') }}"

- name: Check only the membership
  dbfleet.upgrade.cloudant_cluster_info:
    nodes:
      - host: couchdb1.example.com
      - host: couchdb2.example.com
      - host: couchdb3.example.com
    members: "{{ couchdb_before.names }}"
    databases: false
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'COUCHDB_PASSWORD') }}"
  delegate_to: localhost
"""

RETURN = r"""
nodes:
  description: The state of each node, in the order of O(nodes). Also returned on failure.
  returned: always
  type: list
  elements: dict
  contains:
    host:
      description: The node's address.
      type: str
    port:
      description: The node's port.
      type: int
    reached:
      description: Whether all requests succeeded. Only then are the fields after RV(nodes[].reason) present.
      type: bool
    error:
      description: The error message, or null.
      type: str
    reason:
      description: The error category, as in RV(reason), or null.
      type: str
    product:
      description: V(cloudant) or V(couchdb).
      type: str
    version:
      description: The product version.
      type: str
    api_version:
      description: The CouchDB version in C(GET /).
      type: str
    vendor:
      description: Name of the vendor.
      type: str
    uuid:
      description: Identity of the server.
      type: str
    features:
      description: The features in C(GET /).
      type: list
      elements: str
    name:
      description: The Erlang name, or null if it cannot be detected.
      type: str
    up:
      description: Status and code of C(/_up).
      type: dict
      sample: {status: ok, code: 200}
    all_nodes:
      description: Nodes to which it is connected, itself among them, sorted.
      type: list
      elements: str
    cluster_nodes:
      description: Members of the cluster as it knows them, sorted.
      type: list
      elements: str
    maintenance:
      description: The key C(maintenance_mode) by section, null where it is not set.
      type: dict
      sample: {couchdb: null, cloudant: null}
    internal_replication_jobs:
      description: Pending internal replication jobs.
      type: int
names:
  description: Every Erlang name that any node knows, connected or not, sorted.
  returned: success
  type: list
  elements: str
  sample: [couchdb@10.0.0.1, couchdb@10.0.0.2, couchdb@10.0.0.3]
versions:
  description: The hosts by version.
  returned: success
  type: dict
  sample: {3.3.3: [10.0.0.1, 10.0.0.2], 3.4.3: [10.0.0.3]}
databases:
  description: All databases, including system databases, sorted by name.
  returned: when O(databases) is true
  type: list
  elements: dict
  contains:
    name:
      description: Its name.
      type: str
    n:
      description: The replication factor, which is the largest number of replicas of any range.
      type: int
    shards:
      description: The nodes assigned to each range.
      type: dict
      sample: {00000000-7fffffff: [couchdb@10.0.0.1, couchdb@10.0.0.2, couchdb@10.0.0.3]}
    disk_format:
      description: Its C(disk_format_version), or null.
      type: int
      sample: 8
    security:
      description: Its C(_security), who may read and administer it. It holds names and roles, no passwords.
      returned: when O(security) is true
      type: dict
      sample: {members: {roles: [_admin]}, admins: {roles: [_admin]}}
lost:
  description:
    - Whether the peers list that member (C(is_member)), and whether it C(is_connected).
    - If the peers are healthy and run CouchDB 3, also its number of C(shards), the C(database) and C(range) of those that no peer has
      (C(sole)), the databases on whose C(_security) the peers disagree (C(disputed)), and whether they have password hashes that
      only 3.4 and later can read (C(has_new_hashes)).
  returned: when O(lost) is set
  type: dict
  version_added: 0.7.0
problems:
  description: What is wrong, empty if nothing is.
  returned: success
  type: list
  elements: dict
  contains:
    id:
      description:
        - V(member-unreached), a node does not respond. RV(problems[].nodes) then has its host instead of its Erlang name.
        - V(member-down), no node is connected to a member.
        - V(membership-differs), nodes report different members, as after a change of cookie.
        - V(member-count-differs), the number of members differs from O(nodes).
        - V(member-unknown), a connected node is not a member.
        - V(members-changed), the names differ from O(members).
        - V(name-unknown), a node's Erlang name cannot be detected.
        - V(name-repeated), two addresses lead to one node.
        - V(in-maintenance), C(/_up) returns maintenance_mode or nolb.
        - V(member-not-ready), C(/_up) returns another status, such as seeding.
        - V(shard-copies-missing), replicas are on a member that is down or in maintenance mode.
        - V(shard-copies-uneven), some ranges have fewer replicas than others.
        - V(shard-copy-single), a database in a cluster has only one replica.
        - V(database-unreadable), shards or C(_security) cannot be read.
      type: str
    message:
      description: The problem and its remedy.
      type: str
    nodes:
      description: The members it is about.
      type: list
      elements: str
    databases:
      description: The databases it is about.
      type: list
      elements: str
reason:
  description: V(credentials), V(tls), V(library), V(unreachable), V(node-down), V(not-found) or V(server).
  returned: failure
  type: str
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._couchdb.api.client import CLUSTER_ARGUMENTS, connect
from ..module_utils._couchdb.node.cluster import read_cluster
from ..module_utils._couchdb.node.lost_member import read_peers
from ..module_utils._errors import run_module

ARGUMENTS = {
    "members": {"type": "list", "elements": "str"},
    "databases": {"type": "bool", "default": True},
    "security": {"type": "bool", "default": True},
    "lost": {"type": "str"},
}
SPEC = {"argument_spec": dict(CLUSTER_ARGUMENTS, **ARGUMENTS)}


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    if params.get("lost"):
        return dict(read_peers(params, connect, time.sleep), changed=False)
    return dict(read_cluster(params, connect), changed=False)


if __name__ == "__main__":
    run_module(execute, **SPEC)

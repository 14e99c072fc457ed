#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: cloudant_copies_info
short_description: (internal) Read the shard replicas of a Cloudant Local or Apache CouchDB node
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs on a node, and records its membership, shard maps, update sequences and sync checkpoints. It replaces
    M(dbfleet.upgrade.cloudant_sync) before CouchDB 3.0, where shards are exposed only on loopback.
  - The role P(dbfleet.upgrade.cloudant_db#role) compares two recordings of all members.
    The later checkpoints must have reached the earlier sequences.
extends_documentation_fragment:
  - dbfleet.upgrade.cloudant.on_node
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node.ca_path
options:
  sole:
    description: Whether to record only shards that have no replica on another node.
    type: bool
    default: false
  sample:
    description: Whether to record only the first 20 shards, which shows that the node exposes them.
    type: bool
    default: false
    version_added: 0.5.0
  database_dir:
    description: Return only RV(sequences), from the files in this data directory of a backup. No request is sent.
    type: path
notes:
  - Makes three requests for each copy and about eight for the node, one after the other.
  - A request that times out is repeated for 90 seconds, as long as the node responds to C(/_up).
  - Proxies and C(.netrc) named by the environment are not used.
seealso:
  - module: dbfleet.upgrade.cloudant_sync
"""

EXAMPLES = r"""
- name: Record every node's replicas
  dbfleet.upgrade.cloudant_copies_info:
    name: "cloudant@{{ inventory_hostname }}"
    username: admin
    password: "{{ cloudant_admin_password }}"
  register: cloudant_copies
"""

RETURN = r"""
copies:
  description: The recording.
  returned: unless O(database_dir) is given
  type: dict
  contains:
    host:
      description: As in O(host).
      type: str
    port:
      description: As in O(port).
      type: int
    name:
      description: Erlang name of the node.
      type: str
      sample: cloudant@db1.example.com
    welcome:
      description: The response to C(GET /).
      type: dict
    up:
      description: What a load balancer sees at C(/_up), RV(ignore:status) and the RV(ignore:code) of HTTP.
      type: dict
      sample: {status: maintenance_mode, code: 404}
    membership:
      description: The members as this node sees them, those that are connected (C(all_nodes)) and all (C(cluster_nodes)).
      type: dict
    internal_replication_jobs:
      description: Changes in pending internal replication jobs; null before 2.0 or with a wrong O(name).
      type: int
    maps:
      description: By database and range, a list of the name of the shard and the list of nodes that should hold a replica.
      type: dict
      sample:
        default/orders:
          00000000-ffffffff: [shards/00000000-ffffffff/default/orders.1480000000, [cloudant@db1.example.com, cloudant@db2.example.com]]
    shards:
      description: The node's replicas by shard name.
      type: dict
      contains:
        uuid:
          description: Identity of the file. A recreated replica has a new one.
          type: str
        update_seq:
          description: Sequence of the last change of any kind.
          type: int
        documents:
          description: Number of documents, deleted ones among them.
          type: int
        disk_format:
          description: Its C(disk_format_version), or null.
          type: int
        last_seq:
          description: Sequence of the last change of a document, 0 without any; null where the copy vanished meanwhile.
          type: int
        checkpoints:
          description: The replicated source sequence for each pair with another replica.
          type: list
          elements: dict
sequences:
  description: The update sequence of each shard file, by shard name.
  returned: if O(database_dir) is given
  type: dict
reason:
  description: V(name) for an unknown Erlang name, V(credentials), V(tls), V(unreachable) or V(server).
  returned: failure
  type: str
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.cloudant_copies_info import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)

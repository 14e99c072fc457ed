#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: cloudant_node_info
short_description: CouchDB or Cloudant Local - read the version, name and state of a node
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Queries one node of Cloudant Local or Apache CouchDB 2 or 3 over HTTP.
extends_documentation_fragment:
  - dbfleet.upgrade.cloudant
  - dbfleet.upgrade.cloudant.client
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.cloudant.host
  - dbfleet.upgrade.attributes.read_only
options:
  name:
    description: Erlang name, used if it cannot be detected, as before CouchDB 2.2.
    type: str
  gather:
    description: What to read. V(version) is always returned. All but V(version) and V(up) need an administrator.
    type: list
    elements: str
    choices: [version, up, name, membership, maintenance, replication, databases, javascript]
    default: [version, up, name, membership, maintenance, replication]
"""

EXAMPLES = r"""
- name: Read the version and health
  dbfleet.upgrade.cloudant_node_info:
    host: "{{ inventory_hostname }}"
    gather: [version, up]
  delegate_to: localhost

- name: Read details as an administrator
  dbfleet.upgrade.cloudant_node_info:
    host: "{{ inventory_hostname }}"
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'COUCHDB_PASSWORD') }}"
    gather: [version, up, name, membership, maintenance, replication, databases]
  delegate_to: localhost
  register: couchdb_node
"""

RETURN = r"""
product:
  description: V(cloudant) or V(couchdb), from the name of the vendor.
  returned: success
  type: str
  sample: couchdb
version:
  description: The product version. For Cloudant Local it differs from RV(api_version).
  returned: success
  type: str
  sample: 3.4.3
api_version:
  description: The CouchDB version in C(GET /).
  returned: success
  type: str
  sample: 3.4.3
vendor:
  description: Name of the vendor, or null.
  returned: success
  type: str
  sample: The Apache Software Foundation
uuid:
  description: The server's uuid; null before CouchDB 2.3.
  returned: success
  type: str
  sample: 0000000000000000000000000000000a
features:
  description: The features in C(GET /).
  returned: success
  type: list
  elements: str
  sample: [access-ready, partitioned, pluggable-storage-engines, reshard, scheduler]
up:
  description: What a load balancer sees at C(/_up).
  returned: when O(gather) has V(up)
  type: dict
  contains:
    status:
      description:
        - V(ok); V(maintenance_mode) and V(nolb), see M(dbfleet.upgrade.cloudant_maintenance); V(seeding) while a node with a C(seedlist)
          still copies from its seeds.
      type: str
    code:
      description: HTTP status, 200 for V(ok) and otherwise 404.
      type: int
name:
  description: The Erlang name. Before CouchDB 2.2 it is that of the only member at O(host), or else O(name).
  returned: when O(gather) has V(name), V(maintenance) or V(replication)
  type: str
  sample: couchdb@10.0.0.1
membership:
  description: The members as this node sees them, sorted.
  returned: when O(gather) has V(membership)
  type: dict
  contains:
    all_nodes:
      description: Nodes to which this one is connected now, itself among them.
      type: list
      elements: str
    cluster_nodes:
      description: Members of the cluster, connected or not.
      type: list
      elements: str
maintenance:
  description:
    - The value of C(maintenance_mode) by ini section, null if unset. Apache CouchDB reads C(couchdb). RV(up) shows the effect.
    - Null if the name is unknown or the version has no C(/_node).
  returned: when O(gather) has V(maintenance)
  type: dict
  sample: {couchdb: "true", cloudant: null}
internal_replication_jobs:
  description:
    - Pending internal replication jobs. A restarted node can be stale with 0 jobs.
    - Null if the name is unknown or the version has no C(/_node).
  returned: when O(gather) has V(replication)
  type: int
javascript_engine:
  description: The JavaScript engine; null for CouchDB 3.0 and 3.1, which do not report it.
  returned: when O(gather) has V(javascript)
  type: str
  sample: spidermonkey 91
database_count:
  description: Number of databases, including system databases.
  returned: when O(gather) has V(databases)
  type: int
reason:
  description: V(credentials), V(tls), V(library), V(unreachable), V(node-down), V(not-found) or V(server).
  returned: failure
  type: str
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._couchdb.api.client import ARGUMENTS, connect
from ..module_utils._couchdb.node.node import read_node
from ..module_utils._errors import run_module

GATHER = {
    "type": "list",
    "elements": "str",
    "choices": ["version", "up", "name", "membership", "maintenance", "replication", "databases", "javascript"],
    "default": ["version", "up", "name", "membership", "maintenance", "replication"],
}
SPEC = {"argument_spec": dict(ARGUMENTS, gather=GATHER, name={"type": "str"})}


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    node = read_node(connect(params), params["host"], params["gather"], params["name"])
    return dict(node, changed=False)


if __name__ == "__main__":
    run_module(execute, **SPEC)

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_cluster_info
short_description: Show the members, shards and problems of an InfluxDB cluster
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Queries the meta nodes of InfluxDB Enterprise, or of the open InfluxDB Cluster, over their HTTP API. Only reads.
  - Results come from the meta leader, because followers lag and nodes without a quorum show an empty cluster. The module fails if the
    leader cannot be queried.
  - Gossip can show an outdated version. The module therefore confirms versions with the meta nodes and with those in O(data_nodes),
    and with all data nodes if they differ. A node in O(data_nodes) that does not respond has no version.
  - Fields that early versions of InfluxDB Enterprise do not report, such as the size and state of a replica, are null.
  - Tested on InfluxDB Cluster. Not tested on InfluxDB Enterprise.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_cluster
  - dbfleet.upgrade.influxdb_cluster.data_nodes
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.attributes.read_only
options:
  shards:
    description: Whether to read the shards. This makes the leader query every data node.
    type: bool
    default: true
  license:
    description: Whether to query the data nodes of InfluxDB Enterprise for the expiry of their license.
    type: bool
    version_added: 0.2.0
    default: false
  patience:
    description:
      - Seconds to retry while there is no leader, the meta nodes disagree, or a member reports no version.
      - InfluxDB Cluster occasionally omits the version of a healthy member for a few seconds.
    type: int
    default: 30
  compare_since:
    description:
      - Compare the values that the replicas received since this time, in seconds since 1970, and fail if they differ.
      - Covers the points dated from ten minutes before it until now, and all of any other shard that was modified since.
      - Waits up to 90 seconds for hinted handoff first. Needs the Python library C(influxdb).
    type: float
    version_added: 0.2.0
  accept:
    description: For O(compare_since), V(replica-differs) accepts differences, and V(verification-partial) unreadable data nodes.
    type: list
    version_added: 0.2.0
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Inspect the cluster
  dbfleet.upgrade.influxdb_cluster_info:
    meta_nodes:
      - host: meta1.example.com
      - host: meta2.example.com
      - host: meta3.example.com
  delegate_to: localhost
  register: influxdb_cluster

- name: Require a healthy cluster
  ansible.builtin.assert:
    that: influxdb_cluster.problems | length == 0
    fail_msg: "{{ influxdb_cluster.problems | map(attribute='message') | join('\n') }}"

- name: Wait until every member reports its version again
  dbfleet.upgrade.influxdb_cluster_info:
    meta_nodes:
      - host: meta1.example.com
      - host: meta2.example.com
      - host: meta3.example.com
    shards: false
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
  delegate_to: localhost
  register: influxdb_cluster
  until: influxdb_cluster is success and influxdb_cluster.problems | length == 0
  retries: 12
  delay: 5
"""

RETURN = r"""
meta_nodes:
  description: The status of each meta node, in the order of O(meta_nodes).
  returned: always, once one was queried
  type: list
  elements: dict
  contains:
    host:
      description: The address that was queried.
      type: str
    port:
      description: The port that was queried.
      type: int
    reached:
      description: Whether it responded. The Raft fields and the version are present only then.
      type: bool
    error:
      description: The error message, or null.
      type: str
    reason:
      description: The kind of error (V(credentials), V(tls), V(unreachable) or V(server)), or null.
      type: str
    raft_address:
      description: The node's Raft address.
      type: str
    leader:
      description: The Raft address of its leader, or null.
      type: str
    version:
      description: The version in its response headers, or null.
      type: str
    peers:
      description: The sorted addresses of its Raft peers.
      type: list
      elements: str
leader:
  description: The leader's Raft address.
  returned: success
  type: str
  sample: meta1.example.com:8089
members:
  description: Meta and data nodes by id.
  returned: success
  type: list
  elements: dict
  contains:
    id:
      description: Its id. A data node that was removed and added again has a new one.
      type: int
    kind:
      description: V(meta) or V(data).
      type: str
    address:
      description: Its address in C(influxd-ctl show).
      type: str
      sample: data1.example.com:8088
    http_address:
      description: The address of its HTTP API.
      type: str
      sample: data1.example.com:8086
    https:
      description: Whether its API uses HTTPS. False while the member is down.
      type: bool
    tcp_address:
      description: The address at which other members reach it.
      type: str
      sample: data1.example.com:8088
    version:
      description: Its version. Null if the member has been down for half a minute, or it or the leader has just started. A gossiped
        version can be stale for half a minute.
      type: str
      sample: 1.8.11-c1.2.0
versions:
  description: The RV(members[].address) by version.
  returned: success
  type: dict
  sample: {1.8.11-c1.2.0: [meta1.example.com:8091, data1.example.com:8088]}
shards:
  description: All shards by id.
  returned: when O(shards) is true
  type: list
  elements: dict
  contains:
    id:
      description: Its id.
      type: int
    database:
      description: Its database.
      type: str
    retention_policy:
      description: Its retention policy.
      type: str
    replicas:
      description: The replication factor of the retention policy.
      type: int
    group:
      description: The id of its shard group.
      type: int
    start:
      description: The earliest time of its points.
      type: str
    end:
      description: The exclusive end of its time range. C(truncate-shards) does not change it.
      type: str
    expires:
      description: When it is removed, null if its retention policy keeps points for ever.
      type: str
    truncated:
      description: The truncation time, or null. Later points go to another shard group.
      type: str
    owners:
      description: The data nodes that own a replica.
      type: list
      elements: dict
      contains:
        id:
          description: The data node's id.
          type: int
        address:
          description: The data node's address.
          type: str
        state:
          description: V(hot) while it is written or was not compacted yet, else V(cold); null if the data node does not report.
          type: str
        modified:
          description: Time of the replica's last write, null if the data node does not report.
          type: str
        size:
          description: Size in bytes. Hot replicas may differ in size.
          type: int
        error:
          description: Why the replica cannot be read. A shard that was never written is C(not found).
          type: str
license_expiry:
  description: The earliest expiry that a data node reports in C(/debug/vars), in RFC 3339. Null if none does.
  returned: with O(license)
  type: str
  version_added: 0.2.0
problems:
  description: Health problems. Empty for a healthy cluster.
  returned: success
  type: list
  elements: dict
  contains:
    id:
      description:
        - V(meta-unreached), a meta node that cannot be queried.
        - V(meta-disagrees), a meta node that disagrees with the leader about the leader or the peers.
        - V(peers-differ), Raft peers that are not members, or the reverse.
        - V(member-silent), members without a version, see RV(members[].version).
        - V(member-detached), a data node that responds but lacks the cluster's databases, as after a start without C(client.json).
        - V(member-unchecked), a node in O(data_nodes) for which that could not be ruled out. Both need O(shards).
        - V(shard-copy-lost), shards that an owner lacks although others have them, as after the loss of its disk.
        - V(shard-copies-missing), under-replicated shards.
        - V(shard-copy-single), shards with one readable replica, except in C(_internal).
        - V(shard-unowned), shards that belong to no data node, as those that C(influxd restore) of InfluxDB OSS makes in a cluster.
      type: str
    message:
      description: The problem and its remedy.
      type: str
    members:
      description: The addresses of the affected members.
      type: list
      elements: str
    databases:
      description: The affected databases.
      type: list
      elements: str
    lost_replicas:
      description: The replicas that are missing, each as C(SHARD@ADDRESS).
      returned: for V(shard-copy-lost)
      type: list
      elements: str
      version_added: 0.6.0
comparison:
  description: The result of O(compare_since), with C(sentence), C(differences) and C(skipped).
  returned: with O(compare_since)
  type: dict
  version_added: 0.2.0
reason:
  description:
    - V(replica-differs) and V(replica-unread) mean that the comparison failed.
    - V(no-leader) means that the leader of the meta nodes cannot be queried, or that there is none.
    - V(credentials) means that the user, password or secret is wrong.
    - V(tls) means that the certificate is not trusted, has expired or belongs to another name.
    - V(unreachable) means a connection failure or timeout, V(library) a missing Python library.
    - V(server) means that the response is another error or cannot be understood.
  returned: failure
  type: str
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._influxdb.api.metadata import INTERNAL
from ..module_utils._influxdb.cluster import data_nodes
from ..module_utils._influxdb.cluster.cluster import read_cluster
from ..module_utils._influxdb.cluster.meta import MetaNode, spec
from ..module_utils._influxdb.cluster.replicas import require_equal

OPTIONS = {
    "shards": {"type": "bool", "default": True},
    "license": {"type": "bool", "default": False},
    "patience": {"type": "int", "default": 30},
    "compare_since": {"type": "float"},
    "accept": {"type": "list", "elements": "str", "default": []},
}  # type: dict[str, t.Any]
SPEC = spec(**dict(data_nodes.ARGUMENTS, **OPTIONS))


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return the cluster's state and, on request, its license expiry and a comparison of the replicas."""
    compares_replicas = params["compare_since"] is not None
    needs_shards = params["shards"] or compares_replicas
    cluster = read_cluster(dict(params, shards=needs_shards), MetaNode)
    result = dict(cluster, changed=False)  # type: dict[str, t.Any]

    nodes = data_nodes.DataNodes(params, result["members"])
    if params["license"]:
        result["license_expiry"] = nodes.license_expiry()
    if compares_replicas:
        shards = [shard for shard in result["shards"] if shard["database"] != INTERNAL]
        result["comparison"] = require_equal(nodes, shards, params["accept"], time.sleep, params["compare_since"])
    return result


if __name__ == "__main__":
    run_module(execute, **SPEC)

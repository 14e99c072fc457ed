#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_info
short_description: Show version, databases, users and shards of an InfluxDB server
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Queries an InfluxDB 0.10 to 1.x server over HTTP.
  - The API does not expose passwords or their hashes.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb
  - dbfleet.upgrade.influxdb.host
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.attributes.read_only
options:
  gather:
    description:
      - The information to return. The version is always included. Everything else needs an administrator.
      - V(members) was added in version 0.4.0.
    type: list
    elements: str
    choices: [version, metadata, shards, measurements, members, service]
    default: [version, metadata]
  databases:
    description: RV(metadata.databases) of any server. RV(service) reports whether this server would run their continuous queries.
    type: list
    version_added: 0.2.0
    elements: dict
    default: []
"""

EXAMPLES = r"""
- name: Query the version
  dbfleet.upgrade.influxdb_info:
    host: "{{ inventory_hostname }}"
    gather: [version]
  delegate_to: localhost

- name: Query databases, users and shards over HTTPS with a private CA
  dbfleet.upgrade.influxdb_info:
    host: "{{ inventory_hostname }}"
    ssl: true
    ca_path: /etc/ssl/our-ca.pem
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
    gather: [version, metadata, shards]
  delegate_to: localhost
  register: influxdb_seen
"""

RETURN = r"""
version:
  description: Version, from the header of C(/ping).
  returned: success
  type: str
  sample: 1.4.3
version_tuple:
  description: The version as a list of three numbers, for comparisons; empty if it does not begin with a number.
  returned: success
  type: list
  elements: int
  sample: [1, 4, 3]
build:
  description: Build type, from the header of C(/ping). Null before 1.4.
  returned: success
  type: str
  sample: OSS
auth_enabled:
  description: Whether the server requires authentication.
  returned: success
  type: bool
authenticated:
  description:
    - Whether the credentials are an administrator's. Null if authentication is disabled.
    - If O(gather) includes metadata or shards, rejected credentials fail the task.
  returned: success
  type: bool
metadata:
  description: Databases and users, each sorted by name.
  returned: when O(gather) has V(metadata)
  type: dict
  contains:
    databases:
      description: The databases, including C(_internal).
      type: list
      elements: dict
      contains:
        name:
          description: Name of the database.
          type: str
        retention_policies:
          description:
            - Name, duration, shard_group_duration, replica_n and whether it is the default.
            - Durations are in the server's format, and C(0s) is infinite. shard_group_duration is null before 0.12.
            - InfluxDB 1.12 and later also report future_write_limit and past_write_limit.
          type: list
          elements: dict
          sample: [{name: autogen, duration: 0s, shard_group_duration: 168h0m0s, replica_n: 1, default: true}]
        continuous_queries:
          description: Name and query.
          type: list
          elements: dict
        subscriptions:
          description: Policy, name, mode and destinations, whose secrets are masked.
          type: list
          elements: dict
    users:
      description: The users.
      type: list
      elements: dict
      contains:
        name:
          description: Name of the user.
          type: str
        admin:
          description: Whether the user has all privileges on the server.
          type: bool
        grants:
          description: Privilege on each database.
          type: dict
          sample: {metrics: READ}
measurements:
  description: The names of the measurements of each database but C(_internal).
  returned: when O(gather) has V(measurements)
  type: dict
  sample: {metrics: [cpu, disk io]}
members:
  description: The TCP addresses of the C(data_nodes) and C(meta_nodes) in C(SHOW SERVERS). A standalone server lists itself as both.
  returned: when O(gather) has V(members), on 0.10 and 0.11
  type: dict
  version_added: 0.4.0
  sample: {data_nodes: ["db1:8088"], meta_nodes: ["db1:8088"]}
members_error:
  description: Why RV(members) is missing.
  returned: when O(gather) has V(members) and that query fails
  type: str
  version_added: 0.4.0
shards:
  description: Rows of C(SHOW SHARDS), by id.
  returned: when O(gather) has V(shards)
  type: list
  elements: dict
  contains:
    id:
      description: Shard id.
      type: int
    database:
      description: Its database.
      type: str
    policy:
      description: Its retention policy.
      type: str
    group:
      description: Shard group id.
      type: int
    start:
      description: Start time, RFC3339.
      type: str
    end:
      description: End time (exclusive), RFC3339.
      type: str
    expiry:
      description: When its retention policy removes it, RFC3339; null for never.
      type: str
    owners:
      description: Nodes that hold it; empty in single servers from 0.12.
      type: str
service:
  description: What the server allows without credentials (C(anonymous)), whether the connection uses C(tls), its C(administrators), and
    the state of its inputs and of the continuous queries in O(databases) (C(jobs)).
  returned: when O(gather) has V(service)
  type: dict
  version_added: 0.2.0
running:
  description: The version of a server that responded to C(/ping), but not to a later request.
  returned: failure
  type: str
  version_added: 0.3.0
reason:
  description: Why the request failed (V(credentials), V(tls), V(library), V(unreachable) or V(server)).
  returned: failure
  type: str
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._influxdb.api.client import ARGUMENTS, connect
from ..module_utils._influxdb.api.metadata import read_info
from ..module_utils._influxdb.observe.service import observe

GATHER = {
    "type": "list",
    "elements": "str",
    "choices": ["version", "metadata", "shards", "measurements", "members", "service"],
    "default": ["version", "metadata"],
}
SPEC = {"argument_spec": dict(ARGUMENTS, gather=GATHER, databases={"type": "list", "elements": "dict", "default": []})}


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    client = connect(params)
    has_login = bool(params["username"])
    result = dict(read_info(client, params["gather"], has_login), changed=False)  # type: dict[str, t.Any]
    if "service" in params["gather"]:
        result["service"] = observe(client, params["databases"])
    return result


if __name__ == "__main__":
    run_module(execute, **SPEC)

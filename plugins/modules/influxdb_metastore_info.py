#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_metastore_info
short_description: Read an InfluxDB metastore file
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Reads a metastore backup of InfluxDB 0.10 to 1.x, or the C(meta.db) of 0.12 and later, without a server.
  - Fails if the file is truncated, damaged or inconsistent, for example with duplicate shard ids. A changed character in a name is not
    detected; M(dbfleet.upgrade.influxdb_metastore_backup) compares a backup with the server.
  - Password hashes are not returned.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes.read_only
options:
  path:
    description: Path of the file. Unless its name starts with C(meta.db), it is read as a backup.
    type: path
    required: true
seealso:
  - module: dbfleet.upgrade.influxdb_info
  - module: dbfleet.upgrade.influxdb_metastore_backup
"""

EXAMPLES = r"""
- name: Read a backup
  dbfleet.upgrade.influxdb_metastore_info:
    path: /var/lib/dbfleet/backup/influxdb-0.11.1-1.4.3/metastore/attempt-1/meta.00
  register: influxdb_metastore

- name: List the users without a password
  ansible.builtin.debug:
    msg: "{{ influxdb_metastore.users | rejectattr('has_password') | map(attribute='name') }}"
"""

RETURN = r"""
databases:
  description: The databases by name, including C(_internal).
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the database.
      type: str
    default_policy:
      description: Name of its default retention policy, empty for none.
      type: str
    retention_policies:
      description: Its retention policies by name.
      type: list
      elements: dict
      contains:
        name:
          description: Name of the policy.
          type: str
        duration_ns:
          description: Retention in nanoseconds. 0 is infinite.
          type: int
        shard_group_duration_ns:
          description: Span of a shard group in nanoseconds.
          type: int
        replica_n:
          description: Number of replicas.
          type: int
        shard_groups:
          description: The shard groups, sorted by id.
          type: list
          elements: dict
          contains:
            id:
              description: Shard group id.
              type: int
            start_ns:
              description: Start time, in nanoseconds since 1970.
              type: int
            end_ns:
              description: End time (exclusive), in nanoseconds since 1970.
              type: int
            deleted_ns:
              description: Deletion time in nanoseconds since 1970, or null. The files may remain on disk for a while.
              type: int
            truncated_ns:
              description: Truncation time in nanoseconds since 1970, or null.
              type: int
            shards:
              description: Shard ids.
              type: list
              elements: int
        subscriptions:
          description: Name, mode and destinations, whose secrets are masked.
          type: list
          elements: dict
          sample: [{name: sub0, mode: ALL, destinations: ["udp://127.0.0.1:9999"]}]
    continuous_queries:
      description: Name and query.
      type: list
      elements: dict
password_digests:
  description: By user, a value that changes when the password is set. It is not the password's hash.
  returned: success
  type: dict
  version_added: 0.2.0
users:
  description: The users by name.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the user.
      type: str
    admin:
      description: Whether the user has all privileges on the server.
      type: bool
    has_password:
      description: Whether the user has a password hash.
      type: bool
    grants:
      description: Privilege on each database, as C(SHOW GRANTS) prints it.
      type: dict
      sample: {metrics: READ}
max_shard_id:
  description: The highest shard id assigned so far.
  returned: success
  type: int
max_shard_group_id:
  description: The highest shard group id assigned so far.
  returned: success
  type: int
cluster_id:
  description: The permanent id of the metastore.
  returned: success
  type: int
index:
  description: Sequence number of the last change.
  returned: success
  type: int
data_nodes:
  description: C(id), C(host) and C(tcp_host) of the data nodes. 0.10 and 0.11 list themselves.
  returned: success
  type: list
  elements: dict
meta_nodes:
  description: C(id), C(host) and C(tcp_host) of the meta nodes.
  returned: success
  type: list
  elements: dict
node:
  description: The C(node.json) in a backup. Null for C(meta.db), and for backups of 0.12 and later.
  returned: success
  type: dict
  sample: {ID: 1}
metadata:
  description: Databases and users as in RV(dbfleet.upgrade.influxdb_info#module:metadata), for M(dbfleet.upgrade.influxdb_metadata).
  returned: success
  type: dict
counts:
  description: Number of objects of each type, without deleted shards.
  returned: success
  type: dict
  sample: {databases: 4, retention_policies: 7, continuous_queries: 1, subscriptions: 1, shards: 21, users: 4}
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._host.paths import os_path
from ..module_utils._influxdb.formats.meta_file import counts, load, password_digests
from ..module_utils._influxdb.metastore.stored_metadata import masked_subscriptions, to_api_metadata


def info(path):
    # type: (str) -> dict[str, t.Any]
    """Return the contents of a metastore file, with the secrets of its subscriptions masked."""
    metastore = load(os_path(path))
    for database in metastore["databases"]:
        for policy in database["retention_policies"]:
            policy["subscriptions"] = masked_subscriptions(policy)
    digests = password_digests(os_path(path))
    return dict(
        metastore,
        counts=counts(metastore),
        metadata=to_api_metadata(metastore),
        password_digests=digests,
        changed=False,
    )


if __name__ == "__main__":
    run_module(lambda params, _check_mode: info(params["path"]), {"path": {"type": "path", "required": True}})

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_legacy_info
short_description: Show databases, users, shard spaces and shards of an InfluxDB 0.7 or 0.8 server
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Queries the HTTP API of InfluxDB 0.7 or 0.8, and inspects its data directory.
  - Use M(dbfleet.upgrade.influxdb_info) for 0.10 and later.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_legacy
  - dbfleet.upgrade.influxdb_legacy.storage
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node.ca_path
  - dbfleet.upgrade.influxdb.host
options:
  gather:
    description:
      - The facts to gather. The version is always returned, and needs no credentials.
      - V(metadata) and V(shards) need a cluster administrator. V(storage) needs read access to the data directory. V(migration) needs both.
    type: list
    elements: str
    choices: [metadata, shards, storage, migration]
    default: [metadata, shards, storage]
seealso:
  - module: dbfleet.upgrade.influxdb_migrate_data
  - module: dbfleet.upgrade.influxdb_shard_space_info
"""

EXAMPLES = r"""
- name: Query the version
  dbfleet.upgrade.influxdb_legacy_info:
    gather: []
  register: influxdb_seen

- name: Gather all facts
  dbfleet.upgrade.influxdb_legacy_info:
    username: root
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
  become: true
  register: influxdb_before
"""

RETURN = r"""
version:
  description: Version, from the C(/ping) header.
  returned: success
  type: str
  sample: 0.8.3
version_tuple:
  description: The version as three numbers.
  returned: success
  type: list
  elements: int
  sample: [0, 8, 3]
metadata:
  description: The cluster's metadata. The API does not expose passwords or their hashes.
  returned: when O(gather) has V(metadata)
  type: dict
  contains:
    databases:
      description: Names of the databases, sorted.
      type: list
      elements: str
    users:
      description: Names of the users of each database, sorted.
      type: dict
      sample: {metrics: [paul, reader]}
    cluster_admins:
      description: Names of the cluster administrators, sorted.
      type: list
      elements: str
    servers:
      description: Number of servers in the cluster.
      type: int
    shard_spaces:
      description:
        - The shard spaces, sorted by database and then in evaluation order. Null on 0.7.
        - As RV(dbfleet.upgrade.influxdb_shard_space_info#module:spaces).
      type: list
      elements: dict
shards:
  description: The cluster's shards, sorted by id.
  returned: when O(gather) has V(shards)
  type: list
  elements: dict
  contains:
    id:
      description: Shard id.
      type: int
    database:
      description: Its database; null on 0.7, where all databases share the shards.
      type: str
    space:
      description: Its shard space; with 0.7 V(short_term) or V(long_term).
      type: str
    start:
      description: Start time, in seconds since 1970.
      type: int
    end:
      description: End time (exclusive), in seconds since 1970.
      type: int
    servers:
      description: Ids of the servers that store the shard.
      type: list
      elements: int
storage:
  description: Contents of the data directory.
  returned: when O(gather) has V(storage)
  type: dict
  contains:
    raft:
      description: Whether the C(raft) directory has any content. Without it, the server has no databases.
      type: bool
    old_shards:
      description: The 0.7 shards, sorted by id.
      type: list
      elements: dict
      contains:
        id:
          description: Name of its directory.
          type: str
          sample: "00001"
        path:
          description: Its directory.
          type: str
        bytes:
          description: Size of all its files.
          type: int
        marked:
          description: Whether 0.8 marked it as migrated. See M(dbfleet.upgrade.influxdb_migrate_data) for why that is not enough.
          type: bool
    new_shards:
      description: The 0.8 shards, sorted by id. The server creates an empty one for each old id.
      type: list
      elements: dict
      contains:
        id:
          description: Name of its directory.
          type: str
        path:
          description: Its directory.
          type: str
        bytes:
          description: Size of all its files.
          type: int
        engine:
          description: The storage engine from the shard's C(type) file, or V(leveldb) without that file.
          type: str
    migrating:
      description:
        - Whether a migration is running, according to O(log_file) and the markers; null without a log.
        - The API cannot report this without starting a migration.
      type: bool
migration:
  description: What the migration of a 0.7 server will meet.
  returned: when O(gather) has V(migration)
  type: dict
  version_added: 0.2.0
  contains:
    unmigratable:
      description: The C(database) and C(series) of each series on this node that 0.8 cannot migrate, because of its name or a column's.
      type: list
      elements: dict
    future:
      description: The C(database), C(series) and number of C(points), up to 10,000, that are dated more than 30 seconds ahead.
      type: list
      elements: dict
    contents:
      description: For each shard on this node, pairs of a database and the default shard space that its series go to.
      type: dict
      sample: {"00001": [[metrics, short_term]]}
reason:
  description:
    - V(release) if the server is not 0.7 or 0.8; otherwise V(credentials), V(tls), V(unreachable) or V(server).
  returned: failure
  type: str
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._influxdb.legacy.client import ARGUMENTS
from ..module_utils._influxdb.legacy.connection import connect
from ..module_utils._influxdb.legacy.forecast import forecast
from ..module_utils._influxdb.legacy.info import read_legacy, shards_of
from ..module_utils._influxdb.legacy.storage import STORAGE_ARGUMENTS, Storage

PARTS = ["metadata", "shards", "storage"]
OPTIONS = dict(
    ARGUMENTS,
    gather={"type": "list", "elements": "str", "choices": PARTS + ["migration"], "default": PARTS},
    **STORAGE_ARGUMENTS
)


def gather(client, params):
    # type: (t.Any, dict[str, t.Any]) -> dict[str, t.Any]
    """Return the parts of the server's state that the gather option names."""
    result = read_legacy(client, params)
    storage = Storage(params["data_dir"])
    if "storage" in params["gather"]:
        result["warnings"] = storage.warnings()
    if "migration" in params["gather"]:
        storage.require()
        result["migration"] = forecast(client, storage.old_shards(), shards_of(client.shards()), time.time())
    return result


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return gather(connect(params), params)


if __name__ == "__main__":
    run_module(execute, OPTIONS)

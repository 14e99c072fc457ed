#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_shard_info
short_description: List the shards in the directories of an InfluxDB server
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Scans the directories of InfluxDB 0.10 to 1.x on the node, and returns shard formats and sizes, file ownership and free disk space.
  - The server may be running or stopped. Files that it removes during the scan are skipped.
  - Needs root or the service's user.
options:
  state_dir:
    description: Backup directory whose free disk space is reported. It need not exist.
  user:
    description: Expected owner of all files. Without this option and O(group), ownership is not checked.
    type: str
  group:
    description: Expected group of all files. By default, groups are not checked.
    type: str
  process:
    description: PID of the server, to compare its open files with the directories.
    type: int
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_directories
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node.state_dir
"""

EXAMPLES = r"""
- name: Look for shards that newer versions cannot read
  dbfleet.upgrade.influxdb_shard_info:
    user: influxdb
  register: influxdb_shards

- name: Fail if there are any
  ansible.builtin.assert:
    that: influxdb_shards.b1 | length == 0
"""

RETURN = r"""
shards:
  description: The shards, sorted by id, including those of C(_internal).
  returned: success
  type: list
  elements: dict
  contains:
    database:
      description: Its database.
      type: str
    policy:
      description: Its retention policy.
      type: str
    id:
      description: Shard id.
      type: int
    path:
      description: Its directory, or in the formats b1 and bz1 its file.
      type: str
    format:
      description:
        - V(tsm1) is a directory. V(wal_only) is a tsm1 directory whose data is all in the WAL.
        - V(b1) and V(bz1) are files that 0.11 and later cannot read. V(unknown) is any other file.
      type: str
    index:
      description: V(tsi1) if the shard has an index directory, otherwise V(inmem). Null for shards that are files.
      type: str
    bytes:
      description: Size in the data directory.
      type: int
    wal_bytes:
      description: Size in the write-ahead log.
      type: int
formats:
  description: Number of shards in each format.
  returned: success
  type: dict
  sample: {tsm1: 12, wal_only: 1, b1: 0, bz1: 0, unknown: 0}
b1:
  description: Paths of the shards in the formats b1 and bz1.
  returned: success
  type: list
  elements: str
tsi1:
  description: Paths of the shards with a tsi1 index.
  returned: success
  type: list
  elements: str
compacted:
  description: Names of the databases whose series file was compacted by C(influx_inspect buildtsi -compact-series-file).
  returned: success
  type: list
  elements: str
others:
  description: Other paths at the level of shards, such as the C(ID.tsm) of an interrupted influx_tsm.
  returned: success
  type: list
  elements: str
metastore:
  description: The files in O(meta_dir).
  returned: success
  type: dict
  contains:
    raft:
      description: Whether C(raft.db), the metastore before 0.12, exists.
      type: bool
    meta:
      description: Whether C(meta.db), the metastore from 0.12, exists.
      type: bool
    peers:
      description: The members of a cluster of 0.10 or 0.11 as C(peers.json) lists them. Empty without that file, null if it cannot be read.
      type: list
      elements: str
data_bytes:
  description: Size of all files in O(data_dir), without the sparse series files C(_series) of 1.5 and later, which no backup holds.
  returned: success
  type: int
wal_bytes:
  description: Size of all files in O(wal_dir).
  returned: success
  type: int
meta_bytes:
  description: Size of all files in O(meta_dir).
  returned: success
  type: int
owners:
  description: Ownership of each directory, under the keys V(meta), V(data) and V(wal).
  returned: success
  type: dict
  contains:
    path:
      description: The directory.
      type: str
    exists:
      description: Whether the directory exists. If not, C(foreign) is 0 and the other details are null.
      type: bool
    user:
      description: Its owner, as a number if there is no name.
      type: str
    group:
      description: Its group, as a number if there is no name.
      type: str
    mode:
      description: Its permissions.
      type: str
      sample: "0755"
    foreign:
      description: How many files and directories do not belong to O(user) and O(group); null if neither is given.
      type: int
    first_foreign:
      description: The first such path, or null.
      type: str
misread:
  description: WAL directories that a version before 1.5 created by mistaking C(DATABASE/_series) for shards, which hides real shards.
  returned: success
  type: list
  elements: str
  sample: []
elsewhere:
  description:
    - Shard directories that O(process) has open but a restart would not find, because they were removed, moved, mounted over or are no
      longer configured. Empty without O(process).
  returned: success
  type: list
  elements: str
  sample: []
disk:
  description: Free and total bytes, and the number of the device, for each of the three directories and for O(state_dir), by path.
  returned: success
  type: dict
  sample: {/var/lib/influxdb/data: {free: 1000000000, total: 2000000000, device: 2049}}
"""

from ..module_utils._errors import run_module
from ..module_utils._influxdb.formats.shards import DIRECTORY_OPTIONS, survey

ARGUMENTS = dict(
    DIRECTORY_OPTIONS,
    state_dir={"type": "path", "default": "/var/lib/dbfleet"},
    user={"type": "str"},
    group={"type": "str"},
    process={"type": "int"},
)


if __name__ == "__main__":
    run_module(lambda params, _check_mode: survey(params), ARGUMENTS)

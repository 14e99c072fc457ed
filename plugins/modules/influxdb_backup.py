#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_backup
short_description: Back up an InfluxDB server and verify the backup
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs C(influxd backup) on the node of a running InfluxDB 0.10 to 1.x, then reads the whole backup.
  - The metadata must list every expected database and shard, every archive must be complete, and no expected shard may be missing. The
    module then writes C(verified.json) with the digests of all files.
  - An existing verified backup is kept. An interrupted one, marked by the file C(unfinished), is replaced. The module fails if a
    verified backup was modified or lacks a requested database, or if O(dest) holds anything else.
  - Needs root. The service's user needs no access to O(dest).
attributes:
  check_mode:
    support: full
    description: Reports whether a backup would be taken, without running influxd.
options:
  kind:
    description:
      - V(metadata) backs up databases, retention policies, users, grants and continuous queries.
      - V(portable) adds the data, in the format that 1.5 and later restore into a running server. It needs 1.5. Such a restore omits
        users, grants and continuous queries.
      - V(legacy) adds the data of O(databases), in the format of all versions.
      - V(none) does nothing.
      - b1 and bz1 shards cannot be backed up. 0.10 writes empty files for them, and the module fails.
    type: str
    choices: [metadata, portable, legacy, none]
    required: true
  dest:
    description: A dedicated directory for this backup, created with mode 0700. Required unless O(kind=none).
    type: path
  program:
    description: Path of influxd. It must match the running version, because the backup protocol changed in 1.5.
    type: path
    default: /usr/bin/influxd
  databases:
    description:
      - Databases that the metadata must list.
      - With O(kind=legacy), these are also the databases to back up. By default, those are all except C(_internal).
    type: list
    elements: str
    default: []
  only_database:
    description:
      - With O(kind=portable), back up only this database's retention policies and data.
      - Other databases, users, continuous queries, subscriptions and write limits are removed from the backup's metadata, so that no
        restore can create them.
    type: str
    version_added: 0.2.0
  shards:
    description:
      - The shards that the backup must contain, or list with O(kind=metadata). Uses C(database), C(policy), C(id) and C(expiry) of
        RV(dbfleet.upgrade.influxdb_info#module:shards).
      - Expired shards and those of C(_internal) are skipped.
    type: list
    elements: dict
    default: []
  data_dir:
    description:
      - The server's data directory. If set, shards and databases without a directory may be absent from the backup, because they are
        precreated or were dropped. A backup that fails while a shard is removed is then begun again, at most twice.
    type: path
  timeout:
    description: Timeout in seconds for each run of influxd. By default a run is ended only after an hour without transferring data.
    type: int
  verify_only:
    description: Only verify the backup in O(dest). Writes nothing, not even C(verified.json).
    type: bool
    default: false
seealso:
  - module: dbfleet.upgrade.influxdb_info
  - module: dbfleet.upgrade.influxdb_shard_info
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb.backup_service
"""

EXAMPLES = r"""
- name: Query the metadata that the backup must contain
  dbfleet.upgrade.influxdb_info:
    host: "{{ inventory_hostname }}"
    gather: [version, metadata, shards]
  delegate_to: localhost
  register: influxdb_seen

- name: Back up everything
  dbfleet.upgrade.influxdb_backup:
    kind: legacy
    dest: /srv/backup/before-1.4.3
    data_dir: /var/lib/influxdb/data
    databases: "{{ influxdb_seen.metadata.databases | map(attribute='name') | difference(['_internal']) }}"
    shards: "{{ influxdb_seen.shards }}"
  become: true

- name: Verify an existing backup
  dbfleet.upgrade.influxdb_backup:
    kind: portable
    dest: /srv/backup/2025
    verify_only: true
  become: true
"""

RETURN = r"""
kind:
  description: Kind of backup.
  returned: success
  type: str
path:
  description: The backup directory.
  returned: success
  type: str
files:
  description: Number of files, without C(verified.json).
  returned: success
  type: int
bytes:
  description: Size of all files.
  returned: success
  type: int
shards:
  description: Number of backed-up shards, including those of C(_internal).
  returned: success
  type: int
absent:
  description: Ids of the expected shards that have no directory yet and are not in the backup.
  returned: success
  type: list
  elements: int
empty:
  description: Ids of the shards whose archive is valid but empty. That is only correct if all their points were deleted.
  returned: success
  type: list
  elements: int
taken_at:
  description: Unix time of the backup, or null if unknown. A backup from an earlier run lacks later writes.
  returned: success
  type: int
verified:
  description: Whether it has been verified. False with O(kind=none), and if check mode predicts a backup.
  returned: success
  type: bool
seconds:
  description: Duration in seconds.
  returned: success
  type: float
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.influxdb_backup import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_metastore_backup
short_description: Back up and verify the metastore of InfluxDB 0.10 to 1.x
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - The metastore holds the users with their passwords and grants, the databases, retention policies, continuous queries and
    subscriptions, and the list of shards. It holds no points; for those, use M(dbfleet.upgrade.influxdb_backup).
  - Runs C(influxd backup) against the running server. Each attempt gets a new directory below O(dest).
  - The backup must be fully readable, and list every shard in O(data_dir) and O(wal_dir) except those of C(_internal). If a shard were
    missing, the new version would reuse its id for other data. It must also match O(expect) and O(shards), if they are given.
    From 0.12, it must equal C(meta.db). On an older node without shards, only O(expect) shows that O(host) is the right server.
  - If the metadata changes during the backup, the backup is repeated. Unverified backups are removed, and C(verified.json) in O(dest)
    names the last verified one. Earlier ones stay.
  - A verified backup is reused while the metadata is unchanged.
  - Runs on the InfluxDB host, as root. The service's user needs no access to O(dest).
attributes:
  check_mode:
    support: full
    description: Reports whether a backup would be taken, without running influxd.
  diff_mode:
    support: full
    description: Shows the directories of the last backup and of the new one.
options:
  dest:
    description: Directory for the backups, created with mode 0700.
    type: path
    required: true
  any_version:
    description:
      - Whether to back up the metastore of 0.12 to 1.x too, and that in the memory of a running server whose file was deleted.
        For the latter, check mode always reports a change.
      - With V(false), the module fails on such a server. So the backup of 0.10 or 0.11 stays the last one in O(dest).
      - The default was V(false) before 0.8.0.
    type: bool
    default: true
    version_added: 0.6.0
  force:
    description:
      - Whether to succeed if the server's file was deleted. The backup is taken from its memory in any case.
      - By default the module then fails, because the server loses its metastore at the next start. Stop it, and restore the backup.
    type: bool
    default: false
    version_added: 0.8.0
  expect:
    description: The server's current RV(dbfleet.upgrade.influxdb_info#module:metadata), to compare the backup with.
    type: dict
  shards:
    description:
      - The server's current RV(dbfleet.upgrade.influxdb_info#module:shards). Expired shards and those of C(_internal) are skipped.
    type: list
    elements: dict
  program:
    description: Path of the running version's influxd.
    type: path
    default: /usr/bin/influxd
  attempts:
    description: Maximum number of attempts.
    type: int
    default: 3
  timeout:
    description: Timeout in seconds for each run of influxd.
    type: int
    default: 300
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_directories
  - dbfleet.upgrade.influxdb.backup_service
seealso:
  - module: dbfleet.upgrade.influxdb_metastore_info
  - module: dbfleet.upgrade.influxdb_metastore_restore
"""

EXAMPLES = r"""
- name: Back up the metastore of 0.11 for its upgrade
  become: true
  dbfleet.upgrade.influxdb_metastore_backup:
    dest: /var/backups/influxdb-metastore
    any_version: false

- name: Back up the users, grants, retention policies, continuous queries and subscriptions of 1.x
  become: true
  dbfleet.upgrade.influxdb_metastore_backup:
    dest: /var/backups/influxdb-1-metastore
"""

RETURN = r"""
migrated:
  description: Whether C(meta.db) has already replaced C(raft.db).
  returned: success
  type: bool
  version_added: 0.2.0
path:
  description: Path of the verified backup. If check mode skips the backup, this and its other details are null.
  returned: success
  type: str
  sample: /var/lib/dbfleet/backup/influxdb-0.11.1-1.4.3/metastore/attempt-1/meta.00
sha256:
  description: Its SHA-256, in hexadecimal.
  returned: success
  type: str
raft_sha256:
  description: SHA-256 of C(raft.db) at the time of the backup. The backup is current while this is unchanged. Null from 0.12.
  returned: success
  type: str
taken_at:
  description: When it was taken, in seconds since 1970.
  returned: success
  type: int
attempts:
  description: Number of attempts. 0 if check mode skips the backup.
  returned: success
  type: int
counts:
  description: Number of objects of each type, including C(_internal).
  returned: success
  type: dict
  sample: {databases: 4, retention_policies: 7, continuous_queries: 1, subscriptions: 1, shards: 21, users: 4}
reason:
  description: V(metastore-gone) means that the server's file was deleted. The other results describe the backup of its memory.
  returned: that failure
  type: str
  version_added: 0.8.0
differences:
  description: The differences between the backup and the server.
  returned: failure, if the backup is not the metadata of this server
  type: list
  elements: str
on_disk:
  description: The databases and retention policies that have directories on disk.
  returned: failure, if the metastore is missing
  type: dict
  sample: {metrics: [default, one_week]}
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._host.command import run_command
from ..module_utils._influxdb.formats.shards import DIRECTORY_OPTIONS
from ..module_utils._influxdb.metastore.backup import backup

ARGUMENTS = dict(
    DIRECTORY_OPTIONS,
    dest={"type": "path", "required": True},
    any_version={"type": "bool", "default": True},
    force={"type": "bool", "default": False},
    expect={"type": "dict"},
    shards={"type": "list", "elements": "dict"},
    program={"type": "path", "default": "/usr/bin/influxd"},
    host={"type": "str", "default": "127.0.0.1:8088"},
    attempts={"type": "int", "default": 3},
    timeout={"type": "int", "default": 300},
)


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return backup(params, run_command, time.time, check_mode)


if __name__ == "__main__":
    run_module(execute, ARGUMENTS)

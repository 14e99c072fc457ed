#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_metastore_restore
short_description: Restore the metastore of InfluxDB 0.10 or 0.11 for a newer version
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs C(influxd restore -metadir) of 0.12 or later while the server is stopped. This creates C(meta.db) and removes C(raft.db), which
    prevents newer versions from starting.
  - Fails without changes if influxd uses O(meta_dir), the backup's checksum differs, C(raft.db) changed after the backup, or a
    C(meta.db) of other origin exists.
  - Copies the directory to O(keep) first. Afterwards it verifies C(meta.db) against the backup, including passwords, and applies
    O(owner) and O(group).
  - On failure, the original directory is put back with its owners, modes and times. If the module is killed, the next run does that
    first.
  - Does nothing if this backup was already restored, even if the server has changed the metastore since, or if there is no backup
    and the metastore is already migrated.
  - Needs root.
attributes:
  check_mode:
    support: full
    description:
      - Checks the preconditions and reports whether it would restore, without running influxd.
      - A missing or outdated backup and a running server are warnings, because the earlier tasks of a playbook have not run.
options:
  backup:
    description:
      - The O(dbfleet.upgrade.influxdb_metastore_backup#module:dest) of the backup, or its
        RV(dbfleet.upgrade.influxdb_metastore_backup#module:path).
    type: path
    required: true
  sha256:
    description: The SHA-256 of the backup. By default, the recorded one.
    type: str
  raft_sha256:
    description: The SHA-256 of C(raft.db) at the time of the backup. By default, the recorded one.
    type: str
  keep:
    description:
      - Directory for the copy of the original meta directory, on any file system, created with mode 0700. By default, beside the backup.
      - The copy is never replaced, so a restore from another state needs another directory.
    type: path
  owner:
    description: Name or id of the service's user, who becomes the owner of everything in O(meta_dir). By default, the owner of O(meta_dir).
    type: str
  group:
    description: Name or id of the service's group. By default, that of O(meta_dir).
    type: str
  meta_dir:
    description: Directory of the metastore (C(dir) in C([meta])). Its permissions stay as they are.
    type: path
    default: /var/lib/influxdb/meta
  program:
    description: Path of the new version's influxd.
    type: path
    default: /usr/bin/influxd
  timeout:
    description: Timeout in seconds for influxd. After it, the original directory is put back.
    type: int
    default: 300
notes:
  - With Python 2.7 on the node, times are kept to the microsecond.
seealso:
  - module: dbfleet.upgrade.influxdb_metastore_backup
"""

EXAMPLES = r"""
- name: Restore the metastore for the new version, which is installed and not started yet
  dbfleet.upgrade.influxdb_metastore_restore:
    backup: /var/backups/influxdb-metastore
"""

RETURN = r"""
path:
  description: The C(meta.db).
  returned: success
  type: str
  sample: /var/lib/influxdb/meta/meta.db
sha256:
  description: SHA-256 of C(meta.db), which can differ between restores of one backup. Null if check mode skips the restore.
  returned: success
  type: str
kept:
  description: Path of the copy of the original directory.
  returned: success
  type: str
counts:
  description: Number of objects of each type in the backup, including C(_internal).
  returned: success
  type: dict
  sample: {databases: 4, retention_policies: 7, continuous_queries: 1, subscriptions: 1, shards: 21, users: 4}
restored_at:
  description: When it was restored, in seconds since 1970; null if check mode predicts a restore.
  returned: success
  type: int
seconds:
  description: Duration in seconds.
  returned: success
  type: float
reason:
  description:
    - V(running) means that influxd uses O(meta_dir).
    - V(no-backup) means that O(backup) has no verified backup.
    - V(metastore-stale) means that C(raft.db) changed after the backup.
  returned: these failures
  type: str
  version_added: 0.2.0
"""

import time

from ..module_utils._errors import run_module
from ..module_utils._host.command import run_command
from ..module_utils._influxdb.metastore.restore_task import restore

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARGUMENTS = {
    "backup": {"type": "path", "required": True},
    "sha256": {"type": "str"},
    "raft_sha256": {"type": "str"},
    "keep": {"type": "path"},
    "owner": {"type": "str"},
    "group": {"type": "str"},
    "meta_dir": {"type": "path", "default": "/var/lib/influxdb/meta"},
    "program": {"type": "path", "default": "/usr/bin/influxd"},
    "timeout": {"type": "int", "default": 300},
}


def execute(params, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    return restore(params, run_command, time.time, check_mode)


if __name__ == "__main__":
    run_module(execute, ARGUMENTS)

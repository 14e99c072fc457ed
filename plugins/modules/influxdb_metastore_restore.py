#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_metastore_restore
short_description: Restore the metastore of InfluxDB 1.x, or migrate that of 0.10 or 0.11
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs C(influxd restore -metadir) of 0.12 to 1.x, and verifies the result against the backup, including passwords.
    It copies O(meta_dir) to O(keep) first. After a failure, O(meta_dir) is as before. No shard is moved or deleted.
  - Runs on the InfluxDB host, as root, while the server is stopped.
  - If O(meta_dir) has the C(raft.db) of 0.10 or 0.11, that is migrated to C(meta.db). The backup must be current, the server standalone,
    and no shard in the format b1 or bz1. If the module is killed, run it again.
  - If the metastore is lost, it is restored, also after the server has started with a blank one.
  - If there is a live C(meta.db) that differs from the backup, the module fails and names the users and shards that a restore would drop.
    Replacing it needs O(force), and O(drop_shards) for any points that would be lost.
  - Without O(force), a server that is already migrated stays as it is if O(backup) is of its 0.10 or 0.11.
    The module warns, unless it made that migration itself.
  - The backup that was restored last is not restored again, even with O(force), unless the metastore is lost or damaged.
    So a repeated task keeps later users and shards. To restore it again, remove the file that the warning names.
attributes:
  check_mode:
    support: full
    description:
      - Checks the preconditions and reports whether it would restore, without running influxd.
      - The server may be running, so you can check before you stop it. A missing or outdated backup of C(raft.db) is only a warning.
  diff_mode:
    support: full
    description: Shows the objects that change, without their secrets. For a migration, shows their numbers.
options:
  backup:
    description:
      - The O(dbfleet.upgrade.influxdb_metastore_backup#module:dest) of a backup, a directory that C(influxd backup) wrote with or without
        C(-portable), or RV(kept) or its parent. The last backup in it is used.
      - For an earlier one, name its file, such as C(attempt-1/meta.00) in that directory.
    type: path
    required: true
  force:
    description:
      - Whether to replace a live or damaged C(meta.db). Newer users are dropped, and old passwords, grants and retention policies return.
    type: bool
    default: false
    version_added: 0.6.0
  drop_shards:
    description:
      - The ids of the shards whose points may be lost. The module fails for any other, and prints the list to set.
      - A shard that is newer than the backup is no longer served. Its files stay and its id is not reused,
        so a restore of RV(kept) returns it. To keep the points of both, see the notes.
      - A shard that has expired under the backup's retention policy is deleted by the server, for good. To prevent that, disable
        C([retention]) in the configuration until you have altered the policy.
    type: list
    elements: int
    default: []
    version_added: 0.6.0
  sha256:
    description: The SHA-256 of the backup. By default the recorded one, if any.
    type: str
  raft_sha256:
    description:
      - The SHA-256 of C(raft.db) at the time of the backup. By default the recorded one.
      - Without either, the backup must have the last change in C(raft.db).
    type: str
  keep:
    description:
      - Directory for the copy of the original meta directory, on any file system, created with mode 0700.
      - By default C(META_DIR.dbfleet-original), but beside the backup for a migration with a known O(raft_sha256).
      - A copy is never replaced, so a migration from another state needs another directory.
    type: path
  owner:
    description: Name or id of the service's user, who becomes the owner of everything in O(meta_dir). By default, the owner stays.
    type: str
  group:
    description: Name or id of the service's group. By default, the group stays.
    type: str
  meta_dir:
    description: Directory of the metastore (C(dir) in C([meta])). Its permissions stay as they are.
    type: path
    default: /var/lib/influxdb/meta
  data_dir:
    description: Directory of the data (C(dir) in C([data])). By default as recorded with the backup, or else C(data) beside O(meta_dir).
    type: path
    version_added: 0.6.0
  wal_dir:
    description: Directory of the write-ahead log. By default as recorded with the backup, or else C(wal) beside O(meta_dir).
    type: path
    version_added: 0.6.0
  program:
    description: Path of the influxd that will serve the metastore.
    type: path
    default: /usr/bin/influxd
  timeout:
    description: Timeout in seconds for influxd.
    type: int
    default: 300
notes:
  - To keep the points of a dropped shard, stop the server before the restore. Copy the shard's directories from O(data_dir)
    and O(wal_dir) to C(COPY/data/DATABASE/POLICY/ID) and C(COPY/wal/DATABASE/POLICY/ID).
    Run C(influx_inspect export -datadir COPY/data -waldir COPY/wal -out FILE).
    After the restore, create any dropped policy, and run C(influx -import -path FILE).
    That overwrites values of the same series and time. Its error about a conflicting retention policy is harmless.
  - A server that starts without its metastore reuses shard ids, and writes into other databases' directories, which the module names.
    Copy those in the same way, to the C(DATABASE/POLICY) that the points were meant for, and delete the other database's lines
    from C(FILE). After the import, use C(DROP MEASUREMENT) in the other database for the measurements that it never had.
  - With Python 2.7 on the node, times are kept to the microsecond.
seealso:
  - module: dbfleet.upgrade.influxdb_metastore_backup
"""

EXAMPLES = r"""
# Stop the server first. The collection's docs/examples has whole playbooks.
- name: Migrate the metastore of 0.11 for the installed new version
  become: true
  dbfleet.upgrade.influxdb_metastore_restore:
    backup: /var/backups/influxdb-metastore

- name: Replace the live metastore of 1.x, unless that would hide points
  become: true
  dbfleet.upgrade.influxdb_metastore_restore:
    backup: /var/backups/influxdb-1-metastore
    force: true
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
  description: Path of the copy of the original directory, or null. To undo a replacement, restore this path.
  returned: success
  type: str
counts:
  description: Number of objects of each type in the backup, including C(_internal).
  returned: success
  type: dict
  sample: {databases: 4, retention_policies: 7, continuous_queries: 1, subscriptions: 1, shards: 21, users: 4}
dropped:
  description: The users and the shards with data that a replacement drops.
  returned: success, and a refused replacement
  type: dict
  sample: {users: [grafana], shards: [{database: metrics, policy: autogen, id: 22}]}
  version_added: 0.6.0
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
    - V(no-backup) means that O(backup) has no backup.
    - V(metastore-stale) means that C(raft.db) changed after the backup.
    - V(metastore-cluster) means that the backup is of a cluster of 0.10 or 0.11.
    - V(needs-force) and V(drops-shards) mean that O(force) or O(drop_shards) must allow the restore.
  returned: these failures
  type: str
  version_added: 0.2.0
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._host.command import run_command
from ..module_utils._influxdb.metastore.restore_task import restore

ARGUMENTS = {
    "backup": {"type": "path", "required": True},
    "force": {"type": "bool", "default": False},
    "drop_shards": {"type": "list", "elements": "int", "default": []},
    "sha256": {"type": "str"},
    "raft_sha256": {"type": "str"},
    "keep": {"type": "path"},
    "owner": {"type": "str"},
    "group": {"type": "str"},
    "meta_dir": {"type": "path", "default": "/var/lib/influxdb/meta"},
    "data_dir": {"type": "path"},
    "wal_dir": {"type": "path"},
    "program": {"type": "path", "default": "/usr/bin/influxd"},
    "timeout": {"type": "int", "default": 300},
}


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return restore(params, run_command, time.time, check_mode)


if __name__ == "__main__":
    run_module(execute, ARGUMENTS)

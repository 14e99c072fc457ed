#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_cluster_restore
short_description: Restore a verified backup into a cluster of InfluxDB Enterprise
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs C(influxd-ctl restore) on a meta node with a backup that M(dbfleet.upgrade.influxdb_cluster_backup) made, and then queries the
    meta node whether every shard is there again, with points on each of its data nodes. Shards that have expired since do not count.
  - The restore is refused if a file of the backup has changed since it was verified, the cluster has a database other than C(_internal),
    or a member of it is down.
  - It is also refused if this host cannot connect to the cluster port of every data node, or one of them runs anti-entropy.
  - C(restored.json) beside the backup records the target cluster. If that cluster still has the shards, nothing is done.
  - With O(database), it restores one database of InfluxDB OSS instead, from any host that reaches the cluster. The cluster may have
    other databases. The restored retention policies are compared with the backup. This is not tested on InfluxDB Enterprise.
extends_documentation_fragment:
  - dbfleet.upgrade.influxd_ctl
attributes:
  check_mode:
    support: full
    description: >-
      Runs the checks and reports whether the backup would be restored. Meta nodes do not show a database without shards;
      C(influxd-ctl) itself refuses to restore one of the same name. With O(database), O(backup) need not exist yet.
options:
  backup:
    description: Directory of the backup, the O(dbfleet.upgrade.influxdb_cluster_backup#module:dest) of that module.
    type: path
    required: true
  database:
    description:
      - The database to restore. O(backup) is then the O(dbfleet.upgrade.influxdb_backup#module:dest) of a portable backup of InfluxDB OSS.
      - Take it with O(dbfleet.upgrade.influxdb_backup#module:only_database), or the restore may also create continuous queries and users.
    type: str
    version_added: 0.2.0
  replication:
    description: The replication factor of O(database). The default is that of the backup.
    type: int
    version_added: 0.2.0
  username:
    description: An administrator, if the data nodes require authentication. It is not given to C(influxd-ctl).
    type: str
    aliases: [login_user, login_username]
    version_added: 0.4.0
  password:
    description: The password of O(username).
    type: str
    aliases: [login_password]
    version_added: 0.4.0
  ca_path:
    description: A PEM file of CA certificates for data nodes that use HTTPS. Defaults to the system's.
    type: path
    version_added: 0.4.0
  accept:
    description: With V(anti-entropy-unchecked), a data node that does not show whether it runs anti-entropy only causes a warning.
    type: list
    elements: str
    default: []
    version_added: 0.4.0
notes:
  - Stop all writes until the restore has ended. A database that a client creates meanwhile cannot be restored.
  - Without O(database), only the shards are compared with the backup, because the format of its metadata is not public.
  - Without O(database), the cluster's C(_internal) is replaced. Subscriptions are not restored.
seealso:
  - module: dbfleet.upgrade.influxdb_cluster_backup
  - module: dbfleet.upgrade.influxdb_cluster_info
  - name: Back up and restore
    description: The manual of InfluxDB Enterprise.
    link: https://docs.influxdata.com/enterprise_influxdb/v1/administration/backup-and-restore/
"""

EXAMPLES = r"""
- name: Restore the backup into a new cluster, on one of its meta nodes
  dbfleet.upgrade.influxdb_cluster_restore:
    backup: /srv/backup/east-before-1.12
  run_once: true

- name: Restore a database of InfluxDB OSS, on the server that has the backup
  dbfleet.upgrade.influxdb_cluster_restore:
    backup: /srv/backup/telegraf
    database: telegraf
    replication: 2
    host: meta1.example.com
"""

RETURN = r"""
manifest:
  description: The manifest of the backup, or in check mode the directory of a backup that does not exist yet.
  returned: success
  type: str
  sample: /srv/backup/east-before-1.12/20261121T012513Z.manifest
databases:
  description: The databases of the restored shards.
  returned: success
  type: list
  elements: str
shards:
  description: Number of those shards.
  returned: success
  type: int
restored_at:
  description: When they were restored, in seconds since 1970; null if check mode predicts a restore.
  returned: success
  type: int
reason:
  description:
    - V(no-backup) means that O(backup) holds no verified backup or lacks O(database).
    - V(not-empty) means that the cluster has O(database), or without that option any database.
    - V(member-silent) means that a member of the cluster is down, V(shards-missing) that the restore left out shards.
    - V(cluster-port), V(anti-entropy-enabled) and V(anti-entropy-unchecked) mean that a data node is not ready for a restore.
    - V(metadata-differs) means that a restored retention policy differs from the backup.
    - The others are those of M(dbfleet.upgrade.influxdb_cluster_backup).
  returned: failure, unless it is about the files of the backup
  type: str
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._host.command import run_command
from ..module_utils._http.connection import LOGIN
from ..module_utils._influxdb.cluster.influxd_ctl import arguments
from ..module_utils._influxdb.cluster.meta import local_meta_node
from ..module_utils._influxdb.transfer.restore import restore

ARGUMENTS = arguments(
    backup={"type": "path", "required": True},
    database={"type": "str"},
    replication={"type": "int"},
    username=LOGIN["username"],
    password=LOGIN["password"],
    ca_path={"type": "path"},
    accept={"type": "list", "elements": "str", "default": []},
)


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    meta_node = local_meta_node(params)
    return restore(params, meta_node, run_command, time.time, time.sleep, check_mode)


if __name__ == "__main__":
    run_module(
        execute,
        ARGUMENTS,
        required_by={"replication": ["database"]},
    )

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_cluster_backup
short_description: Back up an InfluxDB Enterprise cluster and verify the backup
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs C(influxd-ctl backup) on a meta node, for a full backup of the whole cluster, and then reads it back.
  - A backup is verified when its manifest can be read, every archive is intact to its last byte, and every shard that has points in the
    cluster has files in it. A file C(verified.json) with the digests of all files is then written, last of all.
  - An intact verified backup is left unchanged. An interrupted one, marked by the file C(unfinished), is replaced. A modified backup or
    other content in O(dest) is an error, so a backup never becomes incremental.
  - Configuration files, the license and hinted handoff queues are not included.
extends_documentation_fragment:
  - dbfleet.upgrade.influxd_ctl
attributes:
  check_mode:
    support: full
    description: Runs the checks and reports whether a backup would be taken.
options:
  dest:
    description:
      - A dedicated directory for this backup. It is created with mode 0700 if needed.
      - The backup contains user names and password hashes.
    type: path
    required: true
  verify_only:
    description:
      - Only verify the backup in O(dest), such as a manual one. Writes nothing and queries no meta node, so shards missing from the
        manifest are not detected.
    type: bool
    default: false
seealso:
  - module: dbfleet.upgrade.influxdb_cluster_restore
  - module: dbfleet.upgrade.influxdb_backup
  - name: Back up and restore
    description: The manual of InfluxDB Enterprise.
    link: https://docs.influxdata.com/enterprise_influxdb/v1/administration/backup-and-restore/
"""

EXAMPLES = r"""
- name: Back up the cluster, on one of its meta nodes
  dbfleet.upgrade.influxdb_cluster_backup:
    dest: /srv/backup/east-before-1.12
  run_once: true
  register: influxdb_backup

- name: Verify a manual backup
  dbfleet.upgrade.influxdb_cluster_backup:
    dest: /srv/backup/2025
    verify_only: true
"""

RETURN = r"""
path:
  description: The directory of the backup.
  returned: success
  type: str
manifest:
  description: The file that C(influxd-ctl restore) is given; null if check mode predicts a backup.
  returned: success
  type: str
  sample: /srv/backup/east-before-1.12/20261121T012513Z.manifest
databases:
  description: The databases that have points in it, C(_internal) included.
  returned: success
  type: list
  elements: str
shards:
  description: Number of their shards.
  returned: success
  type: int
unconfirmed:
  description: Ids of shards that have no points in the backup, and whose size the cluster does not report. They cause a warning.
  type: list
  elements: int
  returned: success
bytes:
  description: Size of all files.
  returned: success
  type: int
strategy:
  description:
    - The option passed to C(influxd-ctl) for a full backup. Empty for 1.1, which has no other kind.
    - Null if that is not known, or nothing was made.
  returned: success
  type: str
  sample: -strategy full
taken_at:
  description: When it was made, in seconds since 1970; null if that is not known. A backup of an earlier run lacks what was written since.
  returned: success
  type: int
reason:
  description:
    - V(credentials) means that the meta nodes require authentication, V(no-leader) that they have no leader.
    - V(no-command) means that this C(influxd-ctl) makes no backups, V(disk) that O(dest) has no disk space for the data.
    - V(tls), V(unreachable) and V(server) are those of M(dbfleet.upgrade.influxdb_cluster_info).
  returned: failure, unless it is about the files of the backup
  type: str
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import name_list, run_module
from ..module_utils._host.command import run_command
from ..module_utils._influxdb.cluster.backup import backup
from ..module_utils._influxdb.cluster.influxd_ctl import arguments
from ..module_utils._influxdb.cluster.meta import local_meta_node

ARGUMENTS = arguments(
    dest={"type": "path", "required": True},
    verify_only={"type": "bool", "default": False},
)


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Take or verify the backup, and warn about shards of which it has no points."""
    result = backup(params, local_meta_node(params), run_command, time.time, check_mode)
    if result["unconfirmed"]:
        result["warnings"] = [
            "The backup has no points of these shards; check that they are empty: " + name_list(result["unconfirmed"])
        ]
    return result


if __name__ == "__main__":
    run_module(execute, ARGUMENTS)

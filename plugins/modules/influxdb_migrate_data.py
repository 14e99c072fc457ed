#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_migrate_data
short_description: Migrate InfluxDB 0.7 data on a 0.8 server, and verify the migration
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Starts or joins the migration of one node, and waits until it ends. Each cluster member migrates its own shards.
  - Run it on the server's host, because it reads the old shards and the log.
  - The server keeps accepting writes and queries.
  - The server marks a shard as migrated even if series failed or the raft directory is missing.
  - The module therefore succeeds only if every old shard is marked, the log shows a migrated database and no error for each, and the
    server is idle.
  - After an interruption, run it again. Marked shards are skipped, and repeating the current shard creates no duplicates.
  - The controller polls at least every 20 seconds and displays the progress. The migration continues during a disconnect.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_legacy
  - dbfleet.upgrade.influxdb_legacy.storage
  - dbfleet.upgrade.node.reconnect
  - dbfleet.upgrade.node.ca_path
  - dbfleet.upgrade.influxdb.host
attributes:
  check_mode:
    support: full
    description: Runs the checks and reports whether shards need migrating.
  diff_mode:
    support: full
    description: The unmigrated shards.
options:
  pause:
    description:
      - The server's pause after every 10,000 points, as a Go duration. C(0s) disables it.
      - The units are ns, us, ms, s, m and h. The vendor's guide uses C(u), which the server rejects, so it is sent as C(us).
      - Has no effect on a running migration.
    type: str
    default: 100ms
  start:
    description:
      - Whether to start the migration if none is running.
      - With V(false), waits for the migration that O(log_file) shows, or fails with the reason V(interrupted).
    type: bool
    default: true
  limit:
    description:
      - Seconds to wait in total, instead of O(stall_timeout), before failing with the reason V(limit).
      - After a timeout the migration continues; run again to join it.
      - V(0) starts or joins the migration and polls once. The checks of the old shards always finish.
    type: float
  stall_timeout:
    description: Seconds without another migrated shard before failing with the reason V(limit). Ignored if O(limit) is set.
    type: float
    version_added: 0.2.0
    default: 86400
  interval:
    description: Seconds between polls.
    type: float
    default: 1.0
  databases:
    description:
      - The databases on 0.7, from RV(dbfleet.upgrade.influxdb_legacy_info#module:metadata.databases).
      - The migration does not start if any of them is missing.
    type: list
    elements: str
    default: []
  skip_unmigratable:
    description:
      - Migrate although the old shards list series that 0.8 leaves behind. Their name has a backslash, double quote or tilde, or a
        column's name has a tilde.
      - Also migrate although there are points with future times, which 0.8 leaves behind.
      - 0.7 can delete the points of a series with a backslash, but not its name.
    type: bool
    version_added: 0.2.0
    default: false
  force:
    description:
      - Migrate although the shard spaces expire or hide old points, or the free disk space is below 1.2 times the old shards' size.
      - Otherwise the spaces are checked before the start and again at the end. With nothing left to migrate, a short retention only warns.
    type: bool
    version_added: 0.6.0
    default: false
seealso:
  - module: dbfleet.upgrade.influxdb_shard_space
    description: Create the shard spaces first.
  - module: dbfleet.upgrade.influxdb_legacy_info
notes:
  - Only 0.7 can export what 0.8 leaves behind, so gather V(migration) with
    M(dbfleet.upgrade.influxdb_legacy_info) before the upgrade.
  - The run that completes the migration leaves an empty file C(VERIFIED-*) in each old shard, so that later runs do not need the log.
  - A server that is past 0.8.3 and has no unmigrated shard is left alone. In check mode, one that is still on 0.7 gets a warning.
  - The old shards stay in place. The server opens them, which changes their files but not their data.
  - Querying the status starts a migration, which logs one line for each marked shard that it skips.
  - Rotated logs (O(log_file) with C(.001) and so on) are read too, from a day before the first marker.
"""

EXAMPLES = r"""
- name: Migrate the data of 0.7, once the shard spaces exist
  dbfleet.upgrade.influxdb_migrate_data:
    username: root
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
    pause: 500ms
    databases: [metrics]
  become: true
"""

RETURN = r"""
started:
  description:
    - Whether this task started the migration. False if one was already running; null in check mode or if there was nothing to do.
    - It may also be false if the connection was lost during the first call.
  returned: success
  type: bool
progress:
  description:
    - Progress of the migration, also returned on failure.
    - It is measured in bytes of old shards, because the log has no point counts.
  returned: success
  type: dict
  contains:
    shards_total:
      description: Number of old shards.
      type: int
    shards_done:
      description: Number of shards marked as migrated.
      type: int
    bytes_total:
      description: Size of the old shards, before the migration.
      type: int
    bytes_before:
      description: Size of the shards that were already marked when the module started.
      type: int
    bytes_done:
      description: Size of the marked shards.
      type: int
    bytes_per_second:
      description: Average speed since the module started; 0 until a shard is done.
      type: int
    seconds_left:
      description: Estimated remaining time; null until a shard is done.
      type: int
    shard:
      description: The current shard according to the log; null when all are done.
      type: str
  sample:
    shards_total: 13
    shards_done: 10
    bytes_total: 8388608
    bytes_before: 0
    bytes_done: 4194304
    bytes_per_second: 65536
    seconds_left: 64
    shard: "00003"
seconds:
  description: Elapsed time.
  returned: success
  type: float
unrelated_errors:
  description: Number of other errors in the log during the migration, such as rejected requests of clients. They do not fail it.
  returned: success
  type: int
  version_added: 0.2.0
lines:
  description: The errors in the log.
  returned: with the reasons V(log-errors) and V(unmarked)
  type: list
  elements: str
unmarked:
  description: The shards that were not migrated.
  returned: with the reason V(unmarked)
  type: list
  elements: str
reason:
  description:
    - V(data-dir), the host or O(data_dir) is not the server's.
    - V(series-names) or V(future-points), see O(skip_unmigratable); V(shard-spaces) or V(disk-space), see O(force).
    - V(release), not 0.8.0 to 0.8.3; V(raft-missing), databases are missing, or were when shards were marked; V(log-missing), the log
      does not cover the marked shards; V(pause), invalid O(pause).
    - V(not-started), the request was accepted but the log shows no migration; V(interrupted), the server restarted, or no migration is
      running with O(start=false); V(limit), timed out.
    - V(unmarked), the migration skipped shards; V(log-errors), it finished with errors.
    - V(credentials), V(tls), V(unreachable) or V(server), a request failed.
  returned: failure
  type: str
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._influxdb.legacy.connection import connect
from ..module_utils._influxdb.legacy.migration import OPTIONS, Migration


def migrate(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    limit = params["limit"]  # the action plugin always sets it
    if limit is None:
        limit = params["stall_timeout"]
    migration = Migration(connect(params), params, time.time, time.sleep)
    return migration.ensure(limit, check_mode)


if __name__ == "__main__":
    run_module(migrate, OPTIONS)

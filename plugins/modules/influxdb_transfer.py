#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_transfer
short_description: Transfer the data of an InfluxDB server into another server or cluster
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Reads the TSM files, tombstones and WAL of an InfluxDB 1.x server on its node, and writes the values over HTTP to a cluster of InfluxDB
    Enterprise or InfluxDB Cluster, or to another server. The source may be running or stopped, and its directories may have been moved.
  - A cold shard goes to InfluxDB Cluster as files instead, through the cluster port of its owners, if the target has no data for its time.
  - The databases and retention policies must exist on the target and retain data at least as long. Otherwise nothing is sent.
  - Sends only what the target lacks. A value that was corrected on the source replaces its earlier copy, unless clients have changed that
    part of the measurement on the target. Nothing is ever deleted on the target.
  - Works shard by shard in a detached process, which survives a lost connection. Shards unchanged since their transfer are skipped,
    so run the module again after an interruption, or to send later writes.
  - If a playbook of the collection has locked the node, the process ends when that run loses the lock.
  - Values that cannot be transferred are counted, named and saved in RV(unsent_dir). The module sends all others and then fails.
  - While it copies a shard from before an increase of the shard duration, the target's retention policy has that shorter shard duration.
attributes:
  check_mode:
    support: full
    description: Reports whether any shard has changed since its transfer, and validates the input. Sends nothing.
options:
  connections:
    description: Number of concurrent write requests. Lower it to reduce the load on the target.
    type: int
    default: 4
  conflicts:
    description:
      - What to do where the target has another value that a client may have written.
      - V(keep) counts it in RV(conflicting_values). V(overwrite) checks every shard again and sends the source's value.
    type: str
    choices: [keep, overwrite]
    default: keep
  program:
    description: Ignored. The module reads the files itself.
    type: path
    default: /usr/bin/influx_inspect
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb_directories
  - dbfleet.upgrade.influxdb_migration
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.node.reconnect
  - dbfleet.upgrade.node.ca_path
seealso:
  - module: dbfleet.upgrade.influxdb_compare
    description: Compare both sides afterwards.
  - module: dbfleet.upgrade.influxdb_hinted_handoff_info
    description: Check that a data node that was down has caught up.
notes:
  - Needs root, or the user of the service. Writes nothing to the server's directories.
  - If the process is killed, the target's retention policy can keep the shorter shard duration. Run the module again to restore it.
  - Shards that are sent as files bypass the target's C(max-series-per-database) and C(max-values-per-tag).
  - If a client writes a value to the target while its shard is transferred, the source's value for that timestamp can overwrite it.
  - Tested with InfluxDB Cluster and InfluxDB OSS as the target. Not tested on InfluxDB Enterprise.
"""

EXAMPLES = r"""
- name: Transfer everything
  dbfleet.upgrade.influxdb_transfer:
    data_nodes:
      - host: data1.example.com
      - host: data2.example.com
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
  become: true

- name: Transfer what was written before the clients wrote to both sides
  dbfleet.upgrade.influxdb_transfer:
    data_nodes:
      - host: data1.example.com
      - host: data2.example.com
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
    start: "2026-11-21T05:00:00Z"
    end: "2026-11-21T09:00:00Z"
  become: true
"""

RETURN = r"""
started:
  description: Whether this call started the transfer. False if one was running, null with O(begin=false) and in check mode.
  returned: success
  type: bool
stored_values:
  description: Number of values that the target stored. A point with three fields has three values.
  returned: success
  type: int
  sample: 120000
shards_as_files:
  description: Number of shards that were sent as files. RV(stored_values) includes their values.
  returned: success
  type: int
  version_added: 0.2.0
files_obstacle:
  description: Why the target takes no files, if there were cold shards to send. Otherwise empty.
  returned: success, or with the reason V(policies)
  type: str
  version_added: 0.2.0
due_bytes:
  description: The size of the shards that are to be sent as files and by value, as far as that is known beforehand.
  returned: success, or with the reason V(policies)
  type: dict
  version_added: 0.2.0
  sample: {files: 90000000000, values: 800000000}
set_aside:
  description: The C(.tsm.bad) files of the selected shards. The server could not open them, and they are not transferred.
  returned: success, or with the reason V(policies)
  type: list
  version_added: 0.2.0
  elements: str
shards_with_deleted_files:
  description: The selected shards of which the running server has deleted files open. It serves their values, but they are not transferred.
  returned: success, or with the reason V(policies)
  type: list
  elements: str
  version_added: 0.4.0
conflicting_values:
  description: Number of values that were not sent because the target has another value.
  returned: success
  type: int
unsent_dir:
  description: Directory with the values that could not be transferred, as JSON lines. It exists only if there were any.
  returned: success
  type: str
expired_values:
  description: Number of values that are older than the duration of the target's retention policy.
  returned: success
  type: int
refused_values:
  description: Number of values that the target refused or that line protocol cannot carry. The module fails unless they are accepted.
  returned: once the transfer has started
  type: int
refused:
  description: The reasons for refused values, at most 20.
  returned: once the transfer has started
  type: list
  elements: dict
  contains:
    database:
      description: The database.
      type: str
    retention_policy:
      description: The retention policy.
      type: str
    reason:
      description: The target's error message.
      type: str
    count:
      description: Number of values.
      type: int
    example:
      description: The first of them, in line protocol.
      type: str
  sample:
    - database: metrics
      retention_policy: autogen
      reason: 'field type conflict: input field "load" on measurement "cpu" is type float, already exists as type integer'
      count: 20
      example: cpu,host=web1 load=0.5 1594598400000000000
unread:
  description: Shards with a damaged file, or for which the target rejects queries. The module fails unless they are accepted.
  returned: once the transfer has started
  type: list
  elements: str
deleted:
  description: Shards in which this run found copied points that were since deleted on the source. Delete them on the target too.
  returned: success
  type: list
  elements: str
  sample: [metrics/autogen/17]
progress:
  description: The progress, also returned on failure. Sizes are those of the source's files.
  returned: success
  type: dict
  contains:
    shards_total:
      description: Number of shards.
      type: int
    shards_done:
      description: Number of finished shards.
      type: int
    bytes_total:
      description: Size of the shards.
      type: int
    bytes_before:
      description: Size of the shards that were finished before this call.
      type: int
    bytes_done:
      description: Size of the finished shards, and of the finished part of the current one.
      type: int
    bytes_per_second:
      description: Average throughput of this call.
      type: int
    seconds_left:
      description: Estimated remaining time; null until there is progress.
      type: int
    shard:
      description: The current shard, null when all are done.
      type: str
  sample:
    shards_total: 13
    shards_done: 10
    bytes_total: 8388608
    bytes_before: 0
    bytes_done: 4194304
    bytes_per_second: 65536
    seconds_left: 64
    shard: metrics/autogen/17
seconds:
  description: The duration of the call.
  returned: success
  type: float
reason:
  description:
    - Before anything is sent, V(source), the databases or shards are not as expected; V(policies), the target lacks a retention policy or
      keeps its points for a shorter time; V(running), another transfer runs.
    - V(refused), the target rejected values; V(unread), a shard could not be read;
      V(busy), the target was overloaded for O(patience); V(full), a data node cannot write to its disk; V(state),
      O(state_dir) is full.
    - V(interrupted), the transfer process has exited; V(limit), it is still running; V(error), an internal error.
    - V(credentials), V(tls), V(unreachable) or V(server), the target could not be queried.
  returned: failure
  type: str
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._host.job import detach
from ..module_utils._influxdb.transfer.call import Call
from ..module_utils._influxdb.transfer.transfer import OPTIONS, Transfer


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return Call(Transfer, params, check_mode, detach).perform()


if __name__ == "__main__":
    run_module(execute, OPTIONS)

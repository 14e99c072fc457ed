#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_catch_up
short_description: (internal) Backfill the task runs and continuous queries that a swap has skipped
version_added: 0.4.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Backfills the scheduled work that fell into a stop by M(dbfleet.upgrade.node_swap), or that ran before writers had resent.
  - Only adds the missing values of plain downsampling whose source is complete, and lists other runs. No stored value is replaced.
  - Also starts the task runs again that the stop has canceled, as the server does after a plain restart.
  - Waits only if such work exists. Each stop is dealt with once, also if a call is interrupted. Needs root.
options:
  state_dir:
    description: The state directory, in which the swap has recorded its stops.
  url:
    default: http://127.0.0.1:8086
  username:
    description: An administrator of 1.x.
  timeout:
    description: Seconds to wait for one run, but at least 600. The server is then left to finish it.
    type: int
    default: 30
  data_dir:
    description: The directory of the shards. With O(wal_dir), it shows whether clients have deleted points in the time range of a run.
    type: path
  wal_dir:
    description: The directory of the write-ahead logs. Without it and O(data_dir), runs are only listed.
    type: path
  bolt_path:
    description: The bolt file of InfluxDB 2. Without it, the server is taken for 1.x.
    type: path
  conversion:
    description: After a rollback to 1.x, the C(conversion.json) of the change. The time under 2.x then counts as a stop.
    type: path
  has_stopped:
    description: A swap has stopped the server, so it is a finding if no stop is recorded.
    type: bool
    default: false
  enabled:
    description: If false, the work is only listed in RV(missed).
    type: bool
    default: true
  delay:
    description: Seconds after the start that writers get to resend. A longer downtime raises it, to at most 120.
    type: int
    default: 30
  limit:
    description: The most runs of one task or continuous query.
    type: int
    default: 100
attributes:
  check_mode:
    support: partial
    description: Backfills nothing.
    details: Reports a change if a stop is not dealt with yet, without finding out whether work was due.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.node
  - dbfleet.upgrade.influxdb.token
  - dbfleet.upgrade.node.api
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.node.url
"""

EXAMPLES = r"""
- name: Backfill the tasks of InfluxDB 2
  dbfleet.upgrade.influxdb_catch_up:
    data_dir: /var/lib/influxdb/engine/data
    wal_dir: /var/lib/influxdb/engine/wal
    bolt_path: /var/lib/influxdb/influxd.bolt
    token: "{{ influxdb_token }}"
  become: true
"""

RETURN = r"""
made_up:
  description: One sentence for each task or continuous query of which runs were backfilled.
  type: list
  elements: str
  returned: success
  sample: ['task "downsample" (0f3a9c1d2b4e6000): 4 runs scheduled for 2026-11-21T06:00:00Z to 2026-11-21T06:00:30Z']
missed:
  description: One sentence for each of which runs were not backfilled, with the reasons.
  type: list
  elements: str
  returned: success
findings:
  description: The findings for what could not be checked.
  type: list
  elements: dict
  returned: success
has_failures:
  description: Whether the last run of a task has failed after the wait.
  type: bool
  returned: success
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.influxdb_catch_up import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)

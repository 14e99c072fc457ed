#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_hinted_handoff_info
short_description: Show the hinted handoff queues of an InfluxDB cluster
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - While a data node is down, the others queue its writes. Until the queues drain, its query results lack those points, and stopping
    another node can make them unavailable.
  - Runs C(SHOW STATS) on every data node, because any of them may hold a queue for another. Fails if one cannot be queried.
  - The queues are drained if consecutive polls find all of them empty and no point was queued in between. Otherwise the module returns
    RV(drained) false, at once or after O(stall_timeout).
  - A queue whose writes were all sent shows its bytes until it is purged, once a minute (C(purge-interval) of C([hinted-handoff])).
  - Tested on InfluxDB Cluster. Not tested on InfluxDB Enterprise.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.influxdb.data_nodes
options:
  node_id:
    description:
      - The id of the destination data node, see RV(dbfleet.upgrade.influxdb_cluster_info#module:members[].id).
        Without it, all queues count.
    type: int
  looks:
    description: The number of consecutive empty polls required. V(1) does not detect writes in flight.
    type: int
    default: 3
  interval:
    description:
      - Seconds between polls.
      - The polls should span C(write-timeout) in C([cluster]), 10 seconds by default, after which a write is queued.
    type: float
    default: 5.0
  stall_timeout:
    description:
      - Wait for the queues to drain, until their size has not reached a new minimum for this many seconds.
      - Failed queries are retried meanwhile.
      - V(0) does not wait.
    type: int
    version_added: 0.2.0
    default: 0
seealso:
  - module: dbfleet.upgrade.influxdb_cluster_info
"""

EXAMPLES = r"""
- name: Wait until a restarted data node has received its queued writes
  dbfleet.upgrade.influxdb_hinted_handoff_info:
    data_nodes:
      - host: data1.example.com
      - host: data2.example.com
      - host: data3.example.com
    node_id: 5
    stall_timeout: 600
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
  delegate_to: localhost
  register: influxdb_handoff
  failed_when: not influxdb_handoff.drained | default(false)
"""

RETURN = r"""
drained:
  description: Whether the selected queues are empty.
  returned: success
  type: bool
bytes:
  description: Bytes in the selected queues.
  returned: success
  type: int
  sample: 18620
data_nodes:
  description: The queues of each data node, in the order of O(data_nodes).
  returned: success
  type: list
  elements: dict
  contains:
    host:
      description: The address that was queried.
      type: str
    port:
      description: The port that was queried.
      type: int
    enabled:
      description:
        - Whether hinted handoff is turned on, or null if the node does not report that.
        - Without it, the node drops the writes for nodes that are down.
      type: bool
    queues:
      description: Queued bytes by destination node id.
      type: dict
      sample: {"5": 18620}
reason:
  description: Why a data node could not be queried (V(credentials), V(tls), V(library), V(unreachable) or V(server)).
  returned: failure
  type: str
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._influxdb.api.client import CLUSTER_ARGUMENTS, connect
from ..module_utils._influxdb.cluster.hinted_handoff import read_hinted_handoff, wait_until_drained

SPEC = {
    "argument_spec": dict(
        CLUSTER_ARGUMENTS,
        node_id={"type": "int"},
        looks={"type": "int", "default": 3},
        interval={"type": "float", "default": 5.0},
        stall_timeout={"type": "int", "default": 0},
    )
}


def execute(params, _check_mode, report=lambda _progress: None):
    # type: (dict[str, t.Any], bool, t.Callable[[dict[str, t.Any]], t.Any]) -> dict[str, t.Any]
    def read_queues():
        # type: () -> dict[str, t.Any]
        return read_hinted_handoff(params, connect, time.sleep)

    queues = wait_until_drained(read_queues, params["stall_timeout"], time.time, time.sleep, report)
    return dict(queues, changed=False)


if __name__ == "__main__":
    run_module(execute, **SPEC)

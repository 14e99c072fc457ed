#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_writers_info
short_description: List the clients that write to InfluxDB servers
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Watches a server of InfluxDB 1.3 or later, or all data nodes of a cluster simultaneously, and reports the clients that wrote meanwhile.
  - Compare the results of two servers to check that every client writes to both.
  - Clients behind one proxy share an address. A client that writes less often than every O(seconds) may be missed.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.influxdb.data_nodes
options:
  seconds:
    description: Seconds to watch.
    type: int
    default: 10
"""

EXAMPLES = r"""
- name: List the writers of a server
  dbfleet.upgrade.influxdb_writers_info:
    data_nodes:
      - host: "{{ inventory_hostname }}"
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
    seconds: 60
  delegate_to: localhost
  register: influxdb_writers
"""

RETURN = r"""
writers:
  description: The clients that wrote over HTTP, by address.
  returned: success
  type: list
  elements: dict
  contains:
    address:
      description: The client's address.
      type: str
    user:
      description: The user name, or null.
      type: str
    writes:
      description: Number of its requests.
      type: int
  sample: [{address: 10.0.0.7, user: telegraf, writes: 3}]
inputs:
  description: Number of points by input service (C(collectd), C(graphite), C(opentsdb), C(udp)). Disabled services are omitted.
  returned: success
  type: dict
  sample: {udp: 120}
http_points:
  description: Number of points that arrived over HTTP during the watch, including those of clients that the server does not list.
  returned: success
  type: int
total_points:
  description: Number of points from all clients since the servers started. Two results reveal writes between their watches.
  returned: success
  type: int
reason:
  description: Why a request failed (V(credentials), V(tls), V(library), V(unreachable) or V(server)).
  returned: failure
  type: str
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._influxdb.api.client import CLUSTER_ARGUMENTS, connect
from ..module_utils._influxdb.api.writers import read_writers

SPEC = {"argument_spec": dict(CLUSTER_ARGUMENTS, seconds={"type": "int", "default": 10})}


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return dict(read_writers(params, connect), changed=False)


if __name__ == "__main__":
    run_module(execute, **SPEC)

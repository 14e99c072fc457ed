#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_health_info
short_description: (internal) Check that a server has stayed healthy since its last change
version_added: 0.5.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Asks the server for its version, and systemd or the container engine for its crashes.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.node.product
options:
  service:
    description: The name of the server's service, if it has one.
    type: str
    default: ""
  ready:
    description: How to ask the server, as for M(dbfleet.upgrade.node_swap). Without it, only crashes are looked for.
    type: dict
  period:
    description: Accept the crashes that are older than so many seconds.
    type: float
  clients:
    description: Also look for clients that were served before the change, and are now rejected.
    type: dict
    suboptions:
      backup_dir:
        description: The directory with the baseline of M(dbfleet.upgrade.node_service).
        type: path
        required: true
      period:
        description: How many seconds to look back.
        type: int
        required: true
      username:
        description: An administrator of the server.
        type: str
      password:
        description: That user's password.
        type: str
      token:
        description: For InfluxDB 2, an operator token.
        type: str
"""

EXAMPLES = r"""
- name: Fail if InfluxDB has crashed or stopped since its upgrade
  dbfleet.upgrade.node_health_info:
    service: influxdb
    ready: {url: "http://127.0.0.1:8086/ping", version: 1.12.4}
  become: true
  register: health
  failed_when: health.problem | length > 0
"""

RETURN = r"""
problem:
  description: What is wrong; empty for a healthy server.
  returned: success
  type: str
crashes:
  description: The number of recorded crashes since the last upgrade or rollback, without RV(accepted_crashes).
  returned: success
  type: int
accepted_crashes:
  description: The number of those that are known to precede O(period).
  returned: success
  type: int
clients:
  description:
    - The texts C(rejected), which names such clients, and C(gap), which says why some cannot be seen. Either can be empty.
    - C(subjects) identifies each rejected client.
  returned: with O(clients), unless there is a RV(problem) with O(ready)
  type: dict
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.node_health_info import SPEC, execute
from ..module_utils._operations.products import couchdb, influxdb  # noqa: F401  # pylint: disable=unused-import

if __name__ == "__main__":
    run_module(execute, **SPEC)

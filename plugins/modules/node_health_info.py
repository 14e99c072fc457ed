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
options:
  service:
    description: The name of the server's service, if it has one.
    type: str
    default: ""
  ready:
    description: How to ask the server, as for M(dbfleet.upgrade.node_swap). Without it, only crashes are looked for.
    type: dict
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
  description: The number of recorded crashes since the last upgrade or rollback.
  returned: success
  type: int
"""

from ..module_utils._errors import run_module
from ..module_utils._http.ready import Probe
from ..module_utils._swap import health

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARGUMENTS = {
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "service": {"type": "str", "default": ""},
    "ready": {"type": "dict"},
}


def execute(params, _check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    probe = Probe(**params["ready"]) if params["ready"] else None
    return dict(health.check(params["state_dir"], params["service"], probe), changed=False)


if __name__ == "__main__":
    run_module(execute, ARGUMENTS)

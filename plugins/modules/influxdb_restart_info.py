#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_restart_info
short_description: (internal) Compare the configuration file of InfluxDB with the running server
version_added: 0.3.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - For 0.10 to 1.x. Compares the settings that the server reports, its ports, and its access without credentials. Secrets are masked.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node.service
  - dbfleet.upgrade.node.api
  - dbfleet.upgrade.node.timeout
  - dbfleet.upgrade.node.url
options:
  product:
    description: A single server, or the kind of a cluster's node.
    type: str
    choices: [influxdb, influxdb_data, influxdb_meta]
    default: influxdb
  program:
    description: The path of the server's binary.
    type: str
    required: true
  config:
    description: The server's configuration file.
    type: path
    required: true
  url:
    required: true
"""

EXAMPLES = r"""
- name: Find the edits that wait for a restart
  dbfleet.upgrade.influxdb_restart_info:
    service: influxdb
    program: /usr/bin/influxd
    config: /etc/influxdb/influxdb.conf
    url: http://127.0.0.1:8086
"""

RETURN = r"""
differs:
  description: A message for each setting that a restart would change, and for those that matter and cannot be compared.
  returned: success
  type: list
  elements: str
subjects:
  description: Keys for RV(differs), which do not depend on its wording.
  returned: success
  type: list
  elements: str
  version_added: 0.6.0
"""

from ..module_utils._errors import run_module
from ..module_utils._evidence import sentences_of, subjects_of
from ..module_utils._http.connection import LOGIN
from ..module_utils._influxdb.observe import pending
from ..module_utils._typing import Any, Dict  # noqa: F401

ARGUMENTS = {
    "product": {"type": "str", "choices": ["influxdb", "influxdb_data", "influxdb_meta"], "default": "influxdb"},
    "service": {"type": "str", "required": True},
    "program": {"type": "str", "required": True},
    "config": {"type": "path", "required": True},
    "url": {"type": "str", "required": True},
    "certificate": {"type": "path"},
    "username": LOGIN["username"],
    "password": LOGIN["password"],
    "timeout": {"type": "int", "default": 30},
}  # type: Dict[str, Dict[str, Any]]


def execute(params, _check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    changes = pending.of_v1(params)
    return {"changed": False, "differs": sentences_of(changes), "subjects": subjects_of(changes)}


if __name__ == "__main__":
    run_module(execute, ARGUMENTS)

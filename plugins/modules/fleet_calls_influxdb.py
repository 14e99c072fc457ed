#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: fleet_calls_influxdb
short_description: (internal) Run operations for InfluxDB
version_added: 0.6.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs the calls of a step in order. Only the roles of this collection use it.
extends_documentation_fragment: dbfleet.upgrade.calls
"""

EXAMPLES = r"""
- name: Write a note
  dbfleet.upgrade.fleet_calls_influxdb:
    calls: >-
      [{"module": "node_note", "arguments": {"path": "/var/lib/dbfleet/note", "content": "1"}, "check_mode": false, "stops_at": []}]
"""

RETURN = r"""
responses:
  description: The result of each call that has run.
  returned: success
  type: list
  elements: dict
"""

from ..module_utils._operations.calls import main


def payload():
    # type: () -> None
    """Name the operations, so that Ansible packs them. This never runs: a node compiles only those that are called."""
    # pylint: disable=unused-import
    from ..module_utils._operations import (  # noqa: F401
        influxdb2_change_info,
        influxdb2_node_info,
        influxdb2_tasks,
        influxdb_backup,
        influxdb_catch_up,
        influxdb_convert_shards,
        influxdb_data_check,
        influxdb_data_verify,
        influxdb_endpoint_info,
        influxdb_node_info,
        influxdb_rehearsal,
        influxdb_restart_info,
        influxdb_snapshot_info,
        influxdb_trial,
        node_copies,
        node_handback,
        node_health_info,
        node_info,
        node_install_info,
        node_journal,
        node_lock,
        node_note,
        node_package,
        node_package_info,
        node_record,
        node_service,
        node_start_info,
        node_swap,
    )
    from ..module_utils._operations.products import influxdb  # noqa: F401


if __name__ == "__main__":
    main()

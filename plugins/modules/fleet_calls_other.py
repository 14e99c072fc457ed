#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: fleet_calls_other
short_description: (internal) Run operations for backups, restores, cleanups and joins
version_added: 0.8.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs the calls of a step in order. Only the roles of this collection use it.
extends_documentation_fragment: dbfleet.upgrade.calls
"""

EXAMPLES = r"""
- name: Write a note
  dbfleet.upgrade.fleet_calls_other:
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
        cloudant_security_sync,
        cloudant_trial,
        http_info,
        influxdb_fingerprint,
        influxdb_join,
        influxdb_join_info,
        node_backup,
        node_cleanup,
        node_container,
        node_copies,
        node_handback,
        node_journal,
        node_lock,
        node_note,
        node_package,
        node_record,
        node_restore,
        node_state_info,
    )


if __name__ == "__main__":
    main()

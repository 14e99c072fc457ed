#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: couchdb_maintenance
short_description: Set maintenance mode on a CouchDB node
version_added: 0.4.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Sets C(maintenance_mode) on one node, and waits until its C(/_up), its peers and the load balancers show the effect.
  - This is M(dbfleet.upgrade.cloudant_maintenance) without the options for Cloudant Local. That page describes the states and all results.
extends_documentation_fragment:
  - dbfleet.upgrade.cloudant
  - dbfleet.upgrade.cloudant.client
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.cloudant.host
  - dbfleet.upgrade.maintenance
seealso:
  - module: dbfleet.upgrade.cloudant_cluster_info
  - module: dbfleet.upgrade.cloudant_sync
"""

EXAMPLES = r"""
- name: Take a node out of service
  dbfleet.upgrade.couchdb_maintenance:
    state: enabled
    host: couchdb1.example.com
    observers: ["couchdb2.example.com:5984"]
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'COUCHDB_PASSWORD') }}"
  delegate_to: localhost

- name: Wait until the node has caught up, or it would serve stale data
  dbfleet.upgrade.cloudant_sync:
    node: couchdb@couchdb1.example.com
    nodes:
      - {host: couchdb1.example.com, port: 5984}
      - {host: couchdb2.example.com, port: 5984}
      - {host: couchdb3.example.com, port: 5984}
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'COUCHDB_PASSWORD') }}"
  delegate_to: localhost

- name: Return the node to service
  dbfleet.upgrade.couchdb_maintenance:
    state: disabled
    host: couchdb1.example.com
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'COUCHDB_PASSWORD') }}"
  delegate_to: localhost
"""

RETURN = r"""
before:
  description: The previous status of C(/_up), its HTTP status code, and the flag.
  returned: success
  type: dict
after:
  description: The new state, predicted in check mode.
  returned: success
  type: dict
persistent:
  description: Whether the flag outlives a restart.
  returned: success
  type: bool
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._couchdb.api.client import connect
from ..module_utils._couchdb.node.maintenance import ARGUMENTS, prepare
from ..module_utils._errors import run_module
from ..module_utils._host.command import run_command

SPEC = {"argument_spec": ARGUMENTS}


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Do the same as cloudant_maintenance, with fixed values for the options that only that module has."""
    over_http = dict(params, via="http", section="auto")
    maintenance = prepare(over_http, connect, run_command, time.time, time.sleep)
    return maintenance.ensure(params["state"], check_mode, params["force"])


if __name__ == "__main__":
    run_module(execute, **SPEC)

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_start_info
short_description: (internal) Check the files and addresses that a service needs at its next start
version_added: 0.3.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Tests them as the service's user, with the groups that its unit adds. Starts no server.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node.service
options:
  user:
    description: The user that the server runs as.
    type: str
    default: root
  process:
    description: The ID of the running server, whose capabilities count.
    type: int
  read:
    description: Files that the server must be able to read.
    type: list
    elements: path
    default: []
  write:
    description: Files and directories that it must be able to write to, or to create.
    type: list
    elements: path
    default: []
  suffixes:
    description: Endings of the names of the files below O(write) that must be writable too.
    type: list
    elements: str
    default: []
  certificate:
    description: The path of its TLS certificate.
    type: path
  key:
    description: The path of the private key, unless O(certificate) contains it.
    type: path
  hosts:
    description: Addresses and host names that it listens on.
    type: list
    elements: str
    default: []
  ready:
    description: A readiness probe to try on the running server, as for M(dbfleet.upgrade.node_swap).
    type: dict
    version_added: 0.5.0
"""

EXAMPLES = r"""
- name: Check that CouchDB could open its databases again
  dbfleet.upgrade.node_start_info:
    service: couchdb
    user: couchdb
    write: [/var/lib/couchdb]
    suffixes: [.couch]
"""

RETURN = r"""
problems:
  description: A message for each need that is not met.
  returned: success
  type: list
  elements: str
subjects:
  description: The kind and the path or address of all RV(problems).
  returned: success
  type: list
  elements: str
  version_added: 0.6.0
not_ready:
  description: The response with which the server fails O(ready), or an empty string.
  returned: success
  type: str
  version_added: 0.5.0
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.node_start_info import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)

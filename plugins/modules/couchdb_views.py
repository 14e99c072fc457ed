#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: couchdb_views
short_description: Build the views of CouchDB or Cloudant Local databases
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Replication carries design documents but not their indexes, and building those on the first query can take hours.
  - Builds all views and Mango indexes, including partitioned ones, and waits for them. Search and geo indexes are not built.
  - On the controller, the module prints its progress.
extends_documentation_fragment:
  - dbfleet.upgrade.cloudant
  - dbfleet.upgrade.cloudant.client
  - dbfleet.upgrade.cloudant.server
  - dbfleet.upgrade.requests
attributes:
  check_mode:
    support: full
    description: Reports whether any index is out of date.
options:
  databases:
    description: Names of the databases.
    type: list
    elements: str
    required: true
  parallel:
    description: Number of databases processed concurrently.
    type: int
    default: 4
  limit:
    description: Seconds without progress after which the module stops waiting. The server keeps building.
    type: int
    default: 600
seealso:
  - module: dbfleet.upgrade.couchdb_replication
"""

EXAMPLES = r"""
- name: Build the views before the switch
  dbfleet.upgrade.couchdb_views:
    host: new.example.com
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'NEW_COUCHDB_PASSWORD') }}"
    databases: [accounts, metrics/east]
  delegate_to: localhost
"""

RETURN = r"""
databases:
  description: Results by database name, also on failure.
  returned: always
  type: dict
  contains:
    changed:
      description: Whether an index was out of date.
      type: bool
    design_documents:
      description: Number of design documents with views.
      type: int
    failures:
      description: Errors by design document id. They do not fail the task.
      type: dict
  sample:
    accounts:
      changed: true
      design_documents: 2
      failures: {}
reason:
  description: The cause of the failure, see the notes.
  returned: failure
  type: str
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._couchdb.api.client import connect
from ..module_utils._couchdb.api.pair import (
    Report,  # noqa: F401
    silent,
)
from ..module_utils._couchdb.compare.views import SPEC, build
from ..module_utils._errors import run_module
from ..module_utils._host.job import monotonic


def execute(params, check_mode, report=silent):
    # type: (dict[str, t.Any], bool, Report) -> dict[str, t.Any]
    return build(params, connect, check_mode, monotonic, time.sleep, report)


if __name__ == "__main__":
    run_module(execute, **SPEC)

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: couchdb_metadata
short_description: Copy the limits, security object and local documents of a CouchDB database
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Copies C(_revs_limit), C(_purged_infos_limit), C(_security) and C(_local) documents, which replication does not carry.
  - The target database must exist. Replication checkpoints are not copied, and no document is deleted.
extends_documentation_fragment:
  - dbfleet.upgrade.cloudant.pair
  - dbfleet.upgrade.cloudant.client
  - dbfleet.upgrade.cloudant.parallel
attributes:
  check_mode:
    support: full
    description: Predicts the changes.
  diff_mode:
    support: none
    description: The result lists the changes.
options:
  baselines:
    description:
      - For databases that applications may already use in O(target), C(marks.source) from M(dbfleet.upgrade.couchdb_compare) by
        name.
      - Their security object is not copied, and what has changed in O(target) since is not overwritten.
    type: dict
    default: {}
  force:
    description: Whether to write to a database whose migration from O(source) has finished. Otherwise the task fails with RV(reason)
      V(finished), because the applications may have changed this metadata.
    type: bool
    default: false
    version_added: 0.8.0
seealso:
  - module: dbfleet.upgrade.couchdb_replication
notes:
  - The security object of C(_users) is skipped unless the target's C([couchdb] users_db_security_editable) allows the change.
  - CouchDB 1 cannot list C(_local) documents, so they are not copied from it.
"""

EXAMPLES = r"""
- name: Copy what replication leaves out
  dbfleet.upgrade.couchdb_metadata:
    source:
      host: old.example.com
      username: admin
      password: "{{ lookup('ansible.builtin.env', 'OLD_COUCHDB_PASSWORD') }}"
    target:
      host: new.example.com
      username: admin
      password: "{{ lookup('ansible.builtin.env', 'NEW_COUCHDB_PASSWORD') }}"
    database: accounts
  delegate_to: localhost
"""

RETURN = r"""
databases:
  description: With O(databases), the results below by database name, also on failure. A failed database has C(failed), C(msg)
    and RV(reason).
  returned: when O(databases) is given
  type: dict
security:
  description: Whether the security object was copied.
  returned: success
  type: bool
reason:
  description: The cause of the failure, see the notes.
  returned: failure
  type: str
limits:
  description: Names of the limits that were set.
  returned: success
  type: list
  elements: str
local:
  description: Number of C(_local) documents written.
  returned: success
  type: int
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._couchdb.api.client import connect
from ..module_utils._couchdb.migrate.metadata_copy import SPEC, copy
from ..module_utils._errors import run_module


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return copy(params, connect, check_mode)


if __name__ == "__main__":
    run_module(execute, **SPEC)

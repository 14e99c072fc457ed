#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: couchdb_security
short_description: Copy the security object of a CouchDB database
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Copies C(_security) unchanged if it differs. Replication does not carry it, and CouchDB 3 opens new databases to administrators
    only.
extends_documentation_fragment:
  - dbfleet.upgrade.cloudant.pair
  - dbfleet.upgrade.cloudant.client
  - dbfleet.upgrade.cloudant.parallel
attributes:
  check_mode:
    support: full
    description: Reads both objects, and predicts the change.
  diff_mode:
    support: full
    description: Shows the target's object before and after. Not available with O(databases).
options:
  force:
    description: Whether to write to a database whose migration from O(source) has finished. Otherwise the task fails with RV(reason)
      V(finished), because the old object can give back access that was revoked.
    type: bool
    default: false
    version_added: 0.8.0
seealso:
  - module: dbfleet.upgrade.couchdb_replication
notes:
  - An empty object, the default before 3.0, makes the database public in every version.
  - Apache CouchDB stores the member C(cloudant) but ignores its permissions.
  - CouchDB 3 rejects a change to C(_users) unless C([couchdb] users_db_security_editable) is true.
"""

EXAMPLES = r"""
- name: Copy the access rights of a database
  dbfleet.upgrade.couchdb_security:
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
  description: The object that both databases have afterwards.
  returned: success
  type: dict
  sample:
    admins:
      names: []
      roles:
        - accounting-admin
    members:
      names:
        - clerk
      roles: []
reason:
  description: The cause of the failure, see the notes.
  returned: failure
  type: str
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._couchdb.api.client import connect
from ..module_utils._couchdb.migrate.security import SPEC, copy
from ..module_utils._errors import run_module


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return copy(params, connect, check_mode)


if __name__ == "__main__":
    run_module(execute, **SPEC)

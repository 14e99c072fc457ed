#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: couchdb_info
short_description: List the databases and settings of a CouchDB or Cloudant Local server
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Queries any version of Apache CouchDB or Cloudant Local over HTTP, including CouchDB 1.
  - For the state of a single node, use M(dbfleet.upgrade.cloudant_node_info).
extends_documentation_fragment:
  - dbfleet.upgrade.cloudant
  - dbfleet.upgrade.cloudant.client
  - dbfleet.upgrade.cloudant.server
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.attributes.read_only
options:
  details:
    description: Shell patterns of the databases to describe in RV(details). Each database takes about seven requests.
    type: list
    elements: str
    default: []
  since:
    description: Sequences by database name. RV(details) reports whether documents were written after them.
    type: dict
    default: {}
  migrated:
    description: Names of the databases to check for RV(exempted).
    type: list
    elements: str
    default: []
  digest_key:
    description: A random key for RV(digests). Use the same one for the servers to compare, and then discard it.
    type: str
    version_added: 0.4.0
seealso:
  - module: dbfleet.upgrade.couchdb_replication
"""

EXAMPLES = r"""
- name: List the databases
  dbfleet.upgrade.couchdb_info:
    host: old.example.com
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'OLD_COUCHDB_PASSWORD') }}"
  delegate_to: localhost
  register: couchdb_old

- name: Replicate all user databases
  dbfleet.upgrade.couchdb_replication:
    source:
      host: old.example.com
      username: admin
      password: "{{ lookup('ansible.builtin.env', 'OLD_COUCHDB_PASSWORD') }}"
    target:
      host: new.example.com
      username: admin
      password: "{{ lookup('ansible.builtin.env', 'NEW_COUCHDB_PASSWORD') }}"
    databases: "{{ couchdb_old.databases | reject('match', '_') }}"
    state: completed
  delegate_to: localhost
"""

RETURN = r"""
product:
  description: V(cloudant) or V(couchdb), from the name of the vendor.
  returned: success
  type: str
  sample: couchdb
version:
  description: The product's version.
  returned: success
  type: str
  sample: 3.4.3
api_version:
  description: The CouchDB API version. Cloudant Local 1.1.0 has 2.0.0.
  returned: success
  type: str
  sample: 3.4.3
uuid:
  description: The server's uuid. Null in 2.0 to 2.2.
  returned: success
  type: str
  sample: 188f4ed9d334914079ea3108655af27c
features:
  description: The features in C(GET /).
  returned: success
  type: list
  elements: str
  version_added: 0.3.0
databases:
  description: Number of documents, including deleted ones, by database. Includes system databases.
  returned: success
  type: dict
  sample:
    _users: 3
    metrics/east: 1204311
replications:
  description: Ids of the replication documents. Those of other replicator databases than C(_replicator) begin with the
    database's name and a slash.
  returned: success
  type: list
  elements: str
  sample:
    - backup to the office
exempted:
  description: Those of O(migrated) in which M(dbfleet.upgrade.couchdb_replication) still has an exemption from validation.
  returned: success
  type: list
  elements: str
max_document_size:
  description: The effective C([couchdb] max_document_size) in bytes.
  returned: success
  type: int
  sample: 8000000
reason:
  description: The cause of the failure, see the notes.
  returned: failure
  type: str
instance:
  description: Identifies the running cluster, even if another one has the same configuration. Null before 3.0.
  returned: success
  type: str
clustered:
  description: Whether the server has cluster members. False for CouchDB 1.
  returned: success
  type: bool
settings:
  description: Effective settings that applications notice, by C(section/key) and without secrets. Null if the configuration is
    not exposed.
  returned: success
  type: dict
digests:
  description: An HMAC of each value that RV(settings) hides, such as the secret of session cookies, except administrators and query
    servers. Null without O(digest_key), or if the configuration is not exposed.
  returned: success
  type: dict
  version_added: 0.4.0
service:
  description: What the server allows without credentials (C(anonymous)), whether the connection uses C(tls), and its C(administrators)
    unless the configuration is not exposed. C(user) is O(username).
  returned: success
  type: dict
  version_added: 0.2.0
details:
  description: For each database in O(details), its C(mark) as in M(dbfleet.upgrade.couchdb_compare), C(written), C(empty), C(bytes)
    including views, the features that its C(search) indexes need, and whether it relies on C(cloudant_security). Since 0.8.0, C(emptied)
    says that it has no live documents except design documents, and C(finish_marker) is null unless a migration into it has finished.
  returned: success
  type: dict
hash_formats:
  description: Password hash formats in use, if O(details) matches the authentication database. Each has C(scheme), C(prf), C(iterations),
    the number of C(users) and the C(first) names.
  returned: success
  type: list
  elements: dict
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._couchdb.api.client import connect
from ..module_utils._couchdb.migrate.inventory import SPEC, read
from ..module_utils._errors import run_module


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return dict(read(params, connect), changed=False)


if __name__ == "__main__":
    run_module(execute, **SPEC)

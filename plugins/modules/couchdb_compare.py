#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: couchdb_compare
short_description: Compare a CouchDB or Cloudant Local database with its copy
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Compares the id, all leaf revisions and the deleted flag of every document, including design documents and tombstones.
  - A revision is a hash of the content unless a client chose it, so bodies and attachments are compared for a sample.
  - Also compares properties, C(_security), C(_local) documents, and the results of views, Mango indexes and search indexes.
  - Writes may continue; documents in transit count as V(moving). For a final result, stop the writes and require RV(equal) and
    not RV(moving).
  - Differences are returned and do not fail the task. On the controller, the module prints its progress.
extends_documentation_fragment:
  - dbfleet.upgrade.cloudant.pair
  - dbfleet.upgrade.cloudant.client
attributes:
  check_mode:
    support: full
    description: The module changes nothing. Check mode leaves out O(functions), which needs a temporary database.
options:
  parallel:
    description: Number of O(databases) compared concurrently.
    type: int
    default: 4
  sample:
    description: Number of documents whose winning revision is compared by content.
    type: int
    default: 100
  wait:
    description: Seconds to wait for missing documents, which can be in transit.
    type: int
    default: 10
  work_dir:
    description: Directory for private temporary files, about 200 bytes per document and 50 per row of the largest view. Defaults
      to the system's.
    type: path
  views:
    description: Whether to compare index results. Build the views first with M(dbfleet.upgrade.couchdb_views), or the queries
      can time out.
    type: bool
    default: true
  functions:
    description: Whether to run validation, filter and update functions on both servers, with the documents of O(sample). This creates
      and deletes a database C(dbfleet_function_check_*) on each, which holds only code.
    type: bool
    version_added: 0.2.0
    default: true
  target_since:
    description: By database name, the sequence of O(target) from which applications have used it. Later writes are counted in
      RV(recent).
    type: dict
    default: {}
  source_since:
    description: By database name, a sequence of O(source). If it is set, the module returns only RV(unreplicated), for the changes after
      that sequence. A database without a sequence is read from the start.
    type: dict
    version_added: 0.8.0
seealso:
  - module: dbfleet.upgrade.couchdb_replication
notes:
  - C(_users/_design/_auth) and C(_replicator/_design/_replicator) are not compared, because each version writes its own.
  - A tombstone that only the target has counts as V(extra) until it is purged.
  - View rows of documents that differ are left out. If there are such documents, reduce results and search counts are not compared.
  - O(source) and O(target) can have any version, and can be the same server.
"""

EXAMPLES = r"""
- name: Compare a database with its copy
  dbfleet.upgrade.couchdb_compare:
    source:
      host: old.example.com
      username: admin
      password: "{{ lookup('ansible.builtin.env', 'OLD_COUCHDB_PASSWORD') }}"
    target:
      host: new.example.com
      username: admin
      password: "{{ lookup('ansible.builtin.env', 'NEW_COUCHDB_PASSWORD') }}"
    database: metrics/east
  delegate_to: localhost
  register: couchdb_comparison

- name: Compare several databases
  dbfleet.upgrade.couchdb_compare:
    source:
      host: old.example.com
      username: admin
      password: "{{ lookup('ansible.builtin.env', 'OLD_COUCHDB_PASSWORD') }}"
    target:
      host: new.example.com
      username: admin
      password: "{{ lookup('ansible.builtin.env', 'NEW_COUCHDB_PASSWORD') }}"
    databases: [accounts, metrics/west]
  delegate_to: localhost
  register: couchdb_comparisons

- name: Require an identical copy
  ansible.builtin.assert:
    that: couchdb_comparison.equal and not couchdb_comparison.moving
    fail_msg: "{{ couchdb_comparison.differences }} {{ couchdb_comparison.first }}"
"""

RETURN = r"""
databases:
  description: With O(databases), the results below by database name, also on failure. A failed database has C(failed), C(msg)
    and RV(reason).
  returned: when O(databases) is given
  type: dict
equal:
  description: Whether revisions, sampled content, properties, and the results of indexes and functions match. RV(security) and
    RV(local) are reported separately.
  returned: success
  type: bool
moving:
  description: Whether a database was still changing at the end.
  returned: success
  type: bool
documents:
  description: Number of documents on each side, including deleted ones.
  returned: success
  type: dict
  sample:
    source: 1204311
    target: 1204309
differences:
  description: Number of differing documents by kind.
  returned: success
  type: dict
  contains:
    missing:
      description: Documents that the target lacks.
      type: int
    extra:
      description: Documents that only the target has.
      type: int
    newer:
      description: Documents that were updated or deleted in the target.
      type: int
    revisions:
      description: Documents with leaf revisions that the target lacks.
      type: int
    moving:
      description: Documents that differ and changed during the comparison.
      type: int
    conflicts:
      description: Documents with an additional live branch in the target. It can hide the source's revision.
      type: int
  sample:
    missing: 2
    extra: 0
    newer: 0
    revisions: 0
    moving: 0
first:
  description: The first ten differing documents, without those in transit.
  returned: success
  type: list
  elements: dict
  contains:
    id:
      description: The document id.
      type: str
    difference:
      description: A key of RV(differences).
      type: str
    source:
      description: Leaf revisions and deleted flag in the source, or null.
      type: dict
      sample:
        revisions:
          - 2-7051cbe5c8faecd085a3fa619e6e6337
        deleted: false
    target:
      description: The same for the target.
      type: dict
sample:
  description: Number of documents compared by content, and those that differ under the same revision.
  returned: success
  type: dict
  sample:
    documents: 100
    different: []
local:
  description:
    - The number of C(missing) C(_local) documents and the C(first) ten, and up to ten C(different) and C(extra) ones. Checkpoints
      are ignored.
    - Null if the source cannot list them, as in CouchDB 1.
  returned: success
  type: dict
  sample:
    missing: 1
    first:
      - _local/settings
seconds:
  description: Duration of the comparison.
  returned: success
  type: float
requests:
  description: Number of HTTP requests.
  returned: success
  type: int
reason:
  description: V(feed) if the changes feed of an idle database does not match its document count, V(disk) if O(work_dir) is unusable,
    or a value from the notes.
  returned: failure
  type: str
recent:
  description: How many of the V(extra), V(newer) and V(conflicts) were written after O(target_since) or during the comparison.
  returned: success
  type: dict
examples:
  description: Up to ten ids per kind of difference. Kinds counted in RV(recent) have the prefix C(recent_).
  returned: success
  type: dict
properties:
  description: The C(source) and C(target) values of C(partitioned), C(_revs_limit) and C(_purged_infos_limit), where they differ.
  returned: success
  type: dict
layout:
  description: The C(source) and C(target) numbers of shards (C(q)) and replicas (C(n)), where they differ. C(n) also has the number of
    C(members) of the target. They do not affect RV(equal).
  returned: success
  type: dict
  version_added: 0.4.0
security:
  description: The C(source) and C(target) security objects if they differ. Otherwise empty.
  returned: success
  type: dict
views:
  description: The number of C(indexes), and a reason by index name in C(different), C(skipped) and C(broken) (fails in the source).
    Null without O(views).
  returned: success
  type: dict
functions:
  description: The number of C(functions), and a reason by name in C(different), C(skipped) and C(untested) (cannot be run in the
    source). Null without O(functions).
  returned: success
  type: dict
  version_added: 0.2.0
rehashed:
  description: The number of user C(documents) in which a login to the target only upgraded the password hash, and the C(first) ten.
    They do not count as RV(differences).
  returned: success
  type: dict
  version_added: 0.2.0
unreplicated:
  description: What a replication would change in O(target), as C(writes), C(deletions) and C(designs) (written design documents). Each has
    the number of C(documents) and the C(first) ten ids.
  returned: with O(source_since), in place of the other results
  type: dict
  version_added: 0.8.0
marks:
  description: Records of C(source) and C(target) from before the comparison, by which later changes are detected.
  returned: success
  type: dict
"""

import time

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._couchdb.api.client import connect
from ..module_utils._couchdb.api.pair import (
    Report,  # noqa: F401
    silent,
)
from ..module_utils._couchdb.compare import unreplicated
from ..module_utils._couchdb.compare.compare import SPEC, compare
from ..module_utils._errors import run_module
from ..module_utils._host.job import monotonic


def execute(params, check_mode, report=silent):
    # type: (dict[str, t.Any], bool, Report) -> dict[str, t.Any]
    """Compare the source with the target. Check mode leaves out the comparison of functions."""
    if params["source_since"] is not None:
        return unreplicated.count(params, connect, report)
    compares_functions = params["functions"] and not check_mode
    return compare(dict(params, functions=compares_functions), connect, monotonic, time.sleep, report)


if __name__ == "__main__":
    run_module(execute, **SPEC)

#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: couchdb_replication
short_description: Replicate CouchDB or Cloudant Local databases into another cluster
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Writes a document to C(_replicator) of O(target), which then pulls the data. With O(state=present), call the module again for
    the status.
  - A missing target database is created with the source's partitioning, shard count, C(_revs_limit) and C(_purged_infos_limit).
  - An equivalent job is reused, from 2.1 on also another user's. The module's own job is replaced if O(continuous), O(since_seq)
    or a password differs, or if its target database was deleted.
  - The task fails if a completed job has skipped documents, see RV(doc_write_failures).
    Verify the copy with M(dbfleet.upgrade.couchdb_compare).
extends_documentation_fragment:
  - dbfleet.upgrade.cloudant.pair
  - dbfleet.upgrade.cloudant.client
attributes:
  check_mode:
    support: full
    description: Predicts whether a job would be started, replaced or removed, and returns the status of an existing one.
  diff_mode:
    support: none
    description: The replication document holds passwords.
options:
  state:
    description:
      - V(present) starts or reuses the job.
      - V(completed) waits until O(target) has what O(source) had at the call, and rereads a database with rejected documents from
        the start. While it runs, the target user is exempt from validation functions that come from the source. It also copies
        documents whose ids are too long for the replicator, and resolves the conflict in C(_users/_design/_auth).
      - V(absent) removes the module's own job and any exemption that a killed call left, and compacts C(_replicator).
        Data and checkpoints stay.
      - V(restarted), since 0.7.0, makes the jobs of O(target) that replicate with a restored O(source) start from the beginning,
        whoever owns them, and waits until they have caught up. O(databases) are then shell patterns, and O(source) is not contacted.
    type: str
    choices:
      - present
      - completed
      - absent
      - restarted
    default: present
  continuous:
    description: Whether the job keeps running until it is removed.
    type: bool
    default: false
  since_seq:
    description:
      - The source sequence to start from instead of the checkpoint. With O(state=completed), it applies to every call.
      - V(0) also copies documents that were rejected or were purged in the target. A continuous job would start there after every
        interruption.
    type: str
  limit:
    description: With O(state=completed), seconds without progress before the task fails; a quarter of that for a crashing job.
      The job stays. With O(state=restarted), the longest wait.
    type: int
    default: 600
  parallel:
    description: Number of O(databases) replicated concurrently.
    type: int
    default: 25
  in_use:
    description: Target databases that applications already use. The temporary design document revision that exempts the user from
      validation is deleted there but not purged, so that replicating clients see the deletion.
    type: list
    elements: str
    default: []
  former_sources:
    description: With O(state=absent), earlier base URLs of O(source) whose jobs are removed too. With O(state=restarted), its other
      base URLs.
    type: list
    elements: str
    default: []
  force:
    description:
      - Whether to write to a database whose migration from O(source) has finished, although a job also deletes what was deleted in
        O(source) since.
      - Also lets the task succeed if a completed job has left out documents that O(target) rejected.
      - With O(state=restarted), lets it succeed despite rejected documents, or a job that has no document and is not restarted.
    type: bool
    default: false
    version_added: 0.8.0
  finished:
    description: With O(state=absent), the databases whose migration has finished, each with the sequence of O(source) up to which it was
      verified. The target database gets the document C(_local/dbfleet-migration-finished), and needs O(force) from then on.
    type: dict
    default: {}
    version_added: 0.8.0
  restart_id:
    description: Required with O(state=restarted). It is written to each job as the header C(X-Dbfleet-Restore), which gives the job
      new checkpoints. A job that has this value is not restarted again.
    type: str
    version_added: 0.7.0
  job_ids:
    description: With O(state=restarted), the first eight characters of the ids of further jobs, which reach O(source) at any address.
    type: list
    elements: str
    default: []
    version_added: 0.7.0
  restore:
    description: Internal. A request of the playbook C(restore) or C(backup) about the replications of O(target), in place of O(state).
    type: dict
    version_added: 0.7.0
seealso:
  - module: dbfleet.upgrade.couchdb_compare
  - module: dbfleet.upgrade.couchdb_metadata
notes:
  - The target must reach both servers by the given names and ports, and trust their certificates.
  - The replication document holds both passwords. Only administrators and the target user can read it.
  - The replicator writes a C(_local) checkpoint into the source database.
  - C(_security), C(_local) documents, purges and view indexes are not replicated. Cluster-local databases such as C(_replicator)
    are refused.
"""

EXAMPLES = r"""
- name: Replicate the latest changes and wait
  dbfleet.upgrade.couchdb_replication:
    source:
      host: old.example.com
      username: admin
      password: "{{ lookup('ansible.builtin.env', 'OLD_COUCHDB_PASSWORD') }}"
    target:
      host: new.example.com
      username: admin
      password: "{{ lookup('ansible.builtin.env', 'NEW_COUCHDB_PASSWORD') }}"
    databases: [accounts, metrics/east, metrics/west]
    state: completed
  delegate_to: localhost

- name: Start a replication and poll it
  dbfleet.upgrade.couchdb_replication:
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
  register: couchdb_job
  until: couchdb_job.state in ['completed', 'failed']
  retries: 720
  delay: 5

- name: Replicate from the start after raising a size limit
  dbfleet.upgrade.couchdb_replication:
    source:
      host: old.example.com
      username: admin
      password: "{{ lookup('ansible.builtin.env', 'OLD_COUCHDB_PASSWORD') }}"
    target:
      host: new.example.com
      username: admin
      password: "{{ lookup('ansible.builtin.env', 'NEW_COUCHDB_PASSWORD') }}"
    database: metrics/east
    since_seq: "0"
  delegate_to: localhost

- name: Stop a continuous replication
  dbfleet.upgrade.couchdb_replication:
    source:
      host: old.example.com
      username: admin
      password: "{{ lookup('ansible.builtin.env', 'OLD_COUCHDB_PASSWORD') }}"
    target:
      host: new.example.com
      username: admin
      password: "{{ lookup('ansible.builtin.env', 'NEW_COUCHDB_PASSWORD') }}"
    database: metrics/east
    state: absent
  delegate_to: localhost
"""

RETURN = r"""
databases:
  description: With O(databases), the results below by database name, also on failure. A failed database has C(failed), C(msg)
    and RV(reason).
  returned: when O(databases) is given
  type: dict
document:
  description: Id of the replication document.
  returned: success
  type: str
  sample: dbfleet http://old.example.com:5984 metrics/east metrics/east
state:
  description: V(initializing), V(pending), V(running), V(completed), V(absent), V(crashing) (retried with backoff), V(failed)
    or V(error).
  returned: success
  type: str
error:
  description: The job's last error, or null.
  returned: success
  type: str
  sample: 'db_not_found: could not open http://old.example.com:5984/metrics%2Feast/'
docs_read:
  description: Leaf revisions read from the source. Null while unknown.
  returned: success
  type: int
docs_written:
  description: Revisions that the target accepted.
  returned: success
  type: int
doc_write_failures:
  description: Revisions that the target rejected, which fails a completed job without O(force).
    Counts of earlier jobs are subtracted where known.
  returned: success
  type: int
changes_pending:
  description: Documents changed in the source since the job's last sequence. Null if unknown, as for CouchDB 1 with pending changes.
  returned: success
  type: int
jobs:
  description: The C(name), C(source) and C(target) of each matching job, in place of the results above.
  returned: with O(state=restarted)
  type: list
  elements: dict
  version_added: 0.7.0
other_servers:
  description: The base URLs in the jobs that did not match.
  returned: with O(state=restarted)
  type: list
  elements: str
  version_added: 0.7.0
restore:
  description: Internal. The response to O(restore).
  returned: with O(restore)
  type: dict
  version_added: 0.7.0
reason:
  description: V(system) for a cluster-local database, V(properties) if only one side is partitioned, V(job) for a stalled job,
    V(finished) or V(rejected) without O(force), or a value from the notes.
  returned: failure
  type: str
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._couchdb.api.client import connect
from ..module_utils._couchdb.api.pair import (
    Report,  # noqa: F401
    silent,
)
from ..module_utils._couchdb.migrate.replication import SPEC, replicate
from ..module_utils._couchdb.peers import call as peers
from ..module_utils._errors import run_module


def execute(params, check_mode, report=silent):
    # type: (dict[str, t.Any], bool, Report) -> dict[str, t.Any]
    if peers.is_requested(params):
        return peers.execute(connect(params["target"]), params, check_mode, report)
    return replicate(params, connect, check_mode, report=report)


if __name__ == "__main__":
    run_module(execute, **SPEC)

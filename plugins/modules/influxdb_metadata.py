#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_metadata
short_description: Copy the databases, users and continuous queries of an InfluxDB server
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Creates the databases, retention policies, users, privileges and continuous queries that this server or cluster
    lacks. No points are copied; M(dbfleet.upgrade.influxdb_transfer) does that afterwards.
  - Never shortens a retention policy or revokes a privilege. Remaining differences are in RV(different).
  - InfluxQL does not expose passwords, so only users in O(passwords) are created, and the others are named in RV(without_password). For
    InfluxDB Cluster, M(dbfleet.upgrade.influxdb_cluster_users) can create them first from their hashes.
  - Reads back what it has created, tries the new passwords, and fails if anything means something else than on the source.
    A continuous query that the target has altered is dropped again.
  - Subscriptions are not copied, because their destinations would receive points twice.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb
  - dbfleet.upgrade.influxdb.host
  - dbfleet.upgrade.requests
attributes:
  check_mode:
    support: full
    description: Reports what would be created.
options:
  metadata:
    description: The source's RV(dbfleet.upgrade.influxdb_info#module:metadata), or a part of it.
    type: dict
    required: true
  replication:
    description: The minimum replication factor. V(0) uses the source's.
    type: int
    default: 0
  passwords:
    description: Passwords by user name. Existing users keep theirs.
    type: dict
    default: {}
  continuous_queries:
    description: Whether to create the continuous queries. They start running at once.
    type: bool
    default: true
  write_limits:
    description:
      - Whether to set the C(FUTURE LIMIT) and C(PAST LIMIT) of retention policies. Do so after the last transfer, which they would reject.
      - Limits that a target before 1.12 cannot have are always reported in RV(different).
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Read the old server's metadata
  dbfleet.upgrade.influxdb_info:
    host: old.example.com
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'OLD_INFLUXDB_PASSWORD') }}"
  delegate_to: localhost
  register: influxdb_old

- name: Create its databases and users in a cluster, with two replicas
  dbfleet.upgrade.influxdb_metadata:
    host: data1.example.com
    username: admin
    password: "{{ lookup('ansible.builtin.env', 'INFLUXDB_PASSWORD') }}"
    metadata: "{{ influxdb_old.metadata }}"
    replication: 2
    passwords:
      telegraf: "{{ lookup('ansible.builtin.env', 'TELEGRAF_PASSWORD') }}"
  delegate_to: localhost
"""

RETURN = r"""
databases:
  description: The databases that already existed.
  returned: success
  type: list
  elements: str
made:
  description: What was created, or would be in check mode.
  returned: success
  type: list
  elements: str
  sample: [database metrics, retention policy one_week of database metrics, user telegraf, WRITE for user telegraf on database metrics]
different:
  description: The differences that remain.
  returned: success
  type: list
  elements: str
  sample: [retention policy autogen of database metrics keeps points for 0s and not 720h0m0s]
incompatible:
  description: Those of RV(different) that change what clients get, by their subject. A longer retention and another shard duration do not.
  returned: success
  type: dict
  version_added: 0.8.0
  sample: {user reader: user reader is an administrator}
without_password:
  description: Users that were not created because O(passwords) lacks them.
  returned: success
  type: list
  elements: str
namesakes:
  description:
    - The users that already existed, each with the privileges that it gains. Check in check mode that they are the same people.
    - A user is left out if the target takes its password from O(passwords).
  returned: success
  type: dict
  version_added: 0.2.0
  sample: {reader: [READ on metrics]}
reason:
  description: Why the request failed (V(credentials), V(tls), V(library), V(unreachable) or V(server)), or V(metadata-differs).
  returned: failure
  type: str
"""

from ..module_utils import _annotations as t  # noqa: F401
from ..module_utils._errors import run_module
from ..module_utils._influxdb.api.client import ARGUMENTS, connect
from ..module_utils._influxdb.transfer.metadata_copy import copy_metadata, require_logins, unconfirmed

OPTIONS = {
    "metadata": {"type": "dict", "required": True},
    "replication": {"type": "int", "default": 0},
    "passwords": {"type": "dict", "default": {}, "no_log": True},
    "continuous_queries": {"type": "bool", "default": True},
    "write_limits": {"type": "bool", "default": False},
}
SPEC = {"argument_spec": dict(ARGUMENTS, **OPTIONS)}


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Copy the metadata, then verify the logins of the users that were created and of those that already existed."""
    result = copy_metadata(params, connect(params), check_mode)
    if not check_mode:
        require_logins(result["made"], params, connect)
    unconfirmed_users = unconfirmed(result["namesakes"], params, connect)
    return dict(result, namesakes=unconfirmed_users)


if __name__ == "__main__":
    run_module(execute, **SPEC)

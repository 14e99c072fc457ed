#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: influxdb_metadata
short_description: Make the databases, users and continuous queries of one InfluxDB server on another one
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Makes what another server has and this one, or the cluster of this data node, lacks. That is databases, retention policies, users with
    their rights, and continuous queries. No points are copied; M(dbfleet.upgrade.influxdb_transfer) does that afterwards.
  - Never takes anything away. A retention policy that is there keeps points at least as long as it did, and users keep their rights. What
    stays different is in RV(different).
  - InfluxQL does not expose passwords, so only users in O(passwords) are created, and the others are named in RV(without_password). For
    InfluxDB Cluster, M(dbfleet.upgrade.influxdb_cluster_users) can create them first from their hashes.
  - Subscriptions are not made. Each sends points to a place that may not be meant to have them twice.
extends_documentation_fragment:
  - dbfleet.upgrade.influxdb
  - dbfleet.upgrade.influxdb.host
  - dbfleet.upgrade.requests
attributes:
  check_mode:
    support: full
    description: Says what would be made.
options:
  metadata:
    description: What the other server has, as RV(dbfleet.upgrade.influxdb_info#module:metadata) of it. Leave out what you do not want.
    type: dict
    required: true
  replication:
    description: How many copies retention policies want, at least. V(0) is the number that the other server has, where it is V(1).
    type: int
    default: 0
  passwords:
    description: Password by user. Those of users that are there already are not changed.
    type: dict
    default: {}
  continuous_queries:
    description: Whether to make continuous queries too. They begin to work at once, on the points that are there.
    type: bool
    default: true
"""

EXAMPLES = r"""
- name: Look at the old server
  dbfleet.upgrade.influxdb_info:
    host: old.example.com
    username: admin
    password: "{{ influxdb_old_password }}"
  delegate_to: localhost
  register: influxdb_old

- name: Make the same databases and users in a cluster, with two copies of all points
  dbfleet.upgrade.influxdb_metadata:
    host: data1.example.com
    username: admin
    password: "{{ influxdb_admin_password }}"
    metadata: "{{ influxdb_old.metadata }}"
    replication: 2
    passwords:
      telegraf: "{{ influxdb_telegraf_password }}"
  delegate_to: localhost
"""

RETURN = r"""
databases:
  description: The databases that were there before.
  returned: success
  type: list
  elements: str
made:
  description: What was made, or would be in check mode.
  returned: success
  type: list
  elements: str
  sample: [database metrics, retention policy one_week of database metrics, user telegraf, WRITE for user telegraf on database metrics]
different:
  description: What was there already, and stays different.
  returned: success
  type: list
  elements: str
  sample: [retention policy autogen of database metrics keeps points for 0s and not 720h0m0s]
without_password:
  description: Users that are missing, as O(passwords) does not have them.
  returned: success
  type: list
  elements: str
reason:
  description: Why the server could not be asked (V(credentials), V(tls), V(library), V(unreachable) or V(server)).
  returned: failure
  type: str
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import run
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.client import ARGUMENTS, connect
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metadata_copy import copy_metadata

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

OPTIONS = {
    "metadata": {"type": "dict", "required": True},
    "replication": {"type": "int", "default": 0},
    "passwords": {"type": "dict", "default": {}, "no_log": True},
    "continuous_queries": {"type": "bool", "default": True},
}
SPEC = {"argument_spec": dict(ARGUMENTS, **OPTIONS)}


def answer(params, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    return copy_metadata(params, connect(params), check_mode)


def main():
    # type: () -> None
    module = AnsibleModule(supports_check_mode=True, **SPEC)
    run(module, lambda: answer(module.params, module.check_mode))


if __name__ == "__main__":
    main()

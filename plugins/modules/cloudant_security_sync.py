#!/usr/bin/python

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: cloudant_security_sync
short_description: (internal) Update the security objects that a CouchDB node missed while it was out of service
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Compares C(_security) of each replicated database on one node with that of the other replicas.
  - The node is the first of O(nodes). If it is in maintenance mode and the other replicas agree, their object is written to its shards.
  - Otherwise the module starts CouchDB's own repair, which needs a majority of the replicas.
  - A node older than CouchDB 3.0 can be compared only while it is in service.
  - A read that times out is repeated for 90 seconds, as long as its node responds to C(/_up).
extends_documentation_fragment:
  - dbfleet.upgrade.cloudant
  - dbfleet.upgrade.cloudant.client
  - dbfleet.upgrade.cloudant.nodes
  - dbfleet.upgrade.requests
attributes:
  check_mode:
    support: full
    description: Reports the differences without repairing them.
options:
  wait:
    description: Seconds to wait for the replicas to agree.
    type: int
    default: 60
  disputed:
    description:
      - Databases that are never written to, because the node's object may be the newer one.
      - Pass those that RV(differences) listed before the node left service.
    type: list
    elements: str
    default: []
  rebuilt:
    description:
      - The node has started empty, on CouchDB 3. It also gets its peers' C(_revs_limit), and the module waits for their purges.
      - Outside maintenance mode, it gets their C(_purged_infos_limit) too. Check mode does not wait.
    type: dict
    version_added: 0.7.0
    suboptions:
      stall_timeout:
        description: Seconds without progress until the wait for purges fails.
        type: int
        default: 3600
"""

EXAMPLES = r"""
- name: Update couchdb1 before it leaves maintenance mode
  dbfleet.upgrade.cloudant_security_sync:
    nodes:
      - host: couchdb1.example.com
      - host: couchdb2.example.com
      - host: couchdb3.example.com
    username: admin
    password: "{{ couchdb_admin_password }}"
  delegate_to: localhost
"""

RETURN = r"""
updated:
  description: The databases whose C(_security) or limits were updated on the node.
  returned: success
  type: list
  elements: str
differences:
  description: The databases whose replicas still disagree, each with C(id), C(database) and C(message).
  returned: success
  type: list
  elements: dict
"""

import time

from ..module_utils._couchdb.api.client import CLUSTER_ARGUMENTS, connect
from ..module_utils._couchdb.node.node import own_name
from ..module_utils._couchdb.node.rebuilt_member import RebuiltMember
from ..module_utils._couchdb.node.security_sync import SecuritySync
from ..module_utils._couchdb.node.stalled_logins import PatientClient
from ..module_utils._errors import FleetError, name_list, run_module
from ..module_utils._host.job import monotonic
from ..module_utils._http.connection import targets
from ..module_utils._typing import Any, Dict, List  # noqa: F401

REBUILT = {"stall_timeout": {"type": "int", "default": 3600}}
ARGUMENTS = {
    "wait": {"type": "int", "default": 60},
    "disputed": {"type": "list", "elements": "str", "default": []},
    "rebuilt": {"type": "dict", "options": REBUILT},
}
SPEC = {"argument_spec": dict(CLUSTER_ARGUMENTS, **ARGUMENTS)}


def execute(params, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Synchronize the security objects among the members. Fails first if the nodes option omits a member."""
    clients = []  # type: List[Any]
    for target in targets(params, "nodes"):
        clients.append(PatientClient(connect(target), monotonic, time.sleep))
    names = []
    for client, node in zip(clients, params["nodes"]):
        detected_name = own_name(client, node["host"])
        names.append(detected_name or node["name"])

    members = clients[0].membership()["cluster_nodes"]
    missing = sorted(set(members) - set(names))
    if missing:
        raise FleetError(
            "No address is given for {0}".format(name_list(missing)),
            remedy="list every member in nodes",
            reason="members",
        )

    clients_by_name = dict(zip(names, clients))
    sync = SecuritySync(clients_by_name, names[0], check_mode, params["disputed"])
    rebuilt = params.get("rebuilt")
    if not rebuilt:
        return sync.run(params["wait"], time.time, time.sleep)

    member = RebuiltMember(clients_by_name, names[0], rebuilt["stall_timeout"], monotonic, time.sleep)
    result = sync.run(params["wait"], time.time, time.sleep)
    updated = sorted(set(result["updated"] + member.copy_limits(check_mode)))
    if not check_mode:
        member.await_purges()
    return dict(result, changed=bool(updated), updated=updated)


if __name__ == "__main__":
    run_module(execute, **SPEC)

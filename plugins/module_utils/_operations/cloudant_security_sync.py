# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Updates the _security objects that the first of nodes has missed while it was out of service.

Before CouchDB 3.0, a node can be compared only while it is in service. rebuilt is for a node that has started empty:
it also gets its peers' _revs_limit and, outside maintenance mode, their _purged_infos_limit. The call then waits for
their purges. Check mode writes nothing, and does not wait for purges.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .. import _annotations as t  # noqa: F401
from .._couchdb.api.client import CLUSTER_ARGUMENTS, connect, member_targets
from .._couchdb.node.node import own_name
from .._couchdb.node.rebuilt_member import RebuiltMember
from .._couchdb.node.security_sync import SecuritySync
from .._couchdb.node.stalled_logins import PatientClient
from .._errors import FleetError, name_list
from .._host.job import monotonic

REBUILT = {"stall_timeout": {"type": "int", "default": 3600}}  # seconds without progress in the purges
ARGUMENTS = {
    "wait": {"type": "int", "default": 60},  # seconds for the replicas to agree
    "disputed": {"type": "list", "elements": "str", "default": []},  # never written, as the node's object may be newer
    "rebuilt": {"type": "dict", "options": REBUILT},
}
SPEC = {"argument_spec": dict(CLUSTER_ARGUMENTS, **ARGUMENTS)}


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Synchronize the security objects among the members. Fails first if the nodes option omits a member."""
    clients = []  # type: list[t.Any]
    targets = member_targets(params)
    for target in targets:
        clients.append(PatientClient(connect(target), monotonic, time.sleep))
    names = []
    for client, node in zip(clients, targets):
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

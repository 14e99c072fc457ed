# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the meta leader. Followers may be behind, and without a quorum each of them shows an empty cluster."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t
from ..._errors import FleetError
from ..._http import connection

MetaStatus = t.Dict[str, t.Any]
Params = t.Dict[str, t.Any]

Leader = collections.namedtuple("Leader", ["client", "status", "meta_nodes"])
"""The leader's client and status, and the status of every meta node that was queried, including the leader."""


def find_leader(params, connect):
    # type: (Params, t.Callable[[Params], t.Any]) -> Leader
    """Query params["meta_nodes"] and return their leader. If only one is listed, the leader that it names is added.

    connect makes a MetaNode from the module's parameters and one address.
    """
    targets = connection.targets(params, "meta_nodes")
    clients = [connect(target) for target in targets]
    statuses = [connection.query_server(target, client.status) for client, target in zip(clients, targets)]

    if len(statuses) == 1 and _is_follower(statuses[0]):
        leader_address = statuses[0]["leader"]
        for member in clients[0].members():
            if member["tcp_address"] == leader_address:
                target = meta_target(params, member["address"])
                client = connect(target)
                clients.append(client)
                statuses.append(connection.query_server(target, client.status))

    status = _select_leader(statuses)
    return Leader(clients[statuses.index(status)], status, statuses)


def meta_target(params, address):
    # type: (Params, str) -> Params
    """Return the connection parameters for a meta node at its cluster address, HOST:PORT."""
    host, _colon, port = address.rpartition(":")
    return dict(params, host=host.strip("[]"), port=int(port))


def _is_follower(status):
    # type: (MetaStatus) -> bool
    """Return whether a meta node responds, and names another one as its leader."""
    return status["reached"] and status["leader"] not in (None, status["raft_address"])


def _select_leader(statuses):
    # type: (list[MetaStatus]) -> MetaStatus
    """Return the status of the first meta node that calls itself the leader. Fail if none does."""
    reached = [node for node in statuses if node["reached"]]
    if not reached:
        first = statuses[0]
        message = "No meta node can be queried. {0}".format(first["error"])
        raise FleetError(message, reason=first["reason"], meta_nodes=statuses)
    for node in reached:
        if node["leader"] == node["raft_address"]:
            return node

    queried = ", ".join("{0}:{1}".format(node["host"], node["port"]) for node in statuses)
    named_leaders = sorted({node["leader"] for node in reached if node["leader"]})
    if named_leaders:
        leaders = " or ".join(named_leaders)
        message = "The leader of the meta nodes, {0}, is not among those that respond ({1})".format(leaders, queried)
        remedy = "list every meta node in meta_nodes; if the leader is listed, start it or wait for an election"
    else:
        message = "The meta nodes have no leader (queried: {0})".format(queried)
        remedy = "start the other meta nodes: a leader needs a majority of the nodes that joined the cluster"
    raise FleetError(message, "a meta leader", remedy, reason="no-leader", meta_nodes=statuses)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects and checks the load balancers in which a data node is drained.

The input is one result of haproxy_server in check mode for each balancer, with the balancer's name as item. A result
without the key server is a failure, and becomes an error. A node is drained only where it is enabled and another server
is up, so ending the drain never enables a server that an operator disabled. The node's key out is its drain list.
Balancers that influxdb_enterprise_balancers does not list are not seen.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ....module_utils._errors import error_in
from ..._node.checks import finding
from ..._records import Facts, Finding
from ..influxdb.records import EnterpriseNode
from .checks import refused

REFUSALS: Mapping[str, str] = {
    "backend": "balancer-server",
    "match": "balancer-server",
    "denied": "balancer-read-only",
}
"""Finding ids by failure reason; any other reason is balancer-unreachable."""


def balancer_findings(results: Sequence[Facts], others: Sequence[Facts] = ()) -> list[Finding]:
    """Return an error for each balancer that failed, and a blocker for each in which the node is the last server.

    others are the other nodes of the cluster.
    """
    findings = [_failure_finding(result) for result in results if "server" not in result]
    # A node that is drained or interrupted may return to the balancers before this node's turn.
    if any(other["out"] or other["resume"] for other in others):
        return findings
    findings += [_last_server_finding(result["item"]) for result in results if _is_last_server(result)]
    return findings


def _failure_finding(result: Facts) -> Finding:
    id_ = REFUSALS.get(result.get("reason", ""), "balancer-unreachable")
    if error_in(result).remedy:
        return refused(id_, result)
    return refused(id_, result, "correct influxdb_enterprise_balancers")


def _is_last_server(result: Facts) -> bool:
    """Return whether the requests of a balancer all go to this node."""
    return "server" in result and not result["server"]["out"] and not result["others_up"]


def _last_server_finding(balancer: Facts) -> Finding:
    return finding(
        "balancer-last-server",
        "blocker",
        f"{balancer['stats_url']} has no other server in {balancer['backend']} that is up",
        "start the other servers, or add balancer-last-server to fleet_accept to allow client errors during the restart",
        subjects=[balancer["stats_url"], balancer["backend"]],
    )


def with_drain_list(node: EnterpriseNode, results: Sequence[Facts]) -> EnterpriseNode:
    """Add to the node's drain list the balancers in which it is enabled and another server is up."""
    drain_list = list(node["out"])
    for result in results:
        if result["server"]["out"] or not result["others_up"]:
            continue
        name = balancer_name(result["item"])
        if name not in node["out"]:
            drain_list.append(name)
    return {**node, "out": drain_list}


def drained_in(balancers: Sequence[Facts], node: EnterpriseNode) -> list[Facts]:
    """Return the balancers in which a run drained the node."""
    return [balancer for balancer in balancers if balancer_name(balancer) in node["out"]]


def balancer_names(balancers: Sequence[Facts]) -> list[dict[str, str]]:
    return [balancer_name(balancer) for balancer in balancers]


def balancer_name(balancer: Facts) -> dict[str, str]:
    """Return a balancer without its credentials, as the drain marker lists it."""
    return {"stats_url": balancer["stats_url"], "backend": balancer["backend"]}

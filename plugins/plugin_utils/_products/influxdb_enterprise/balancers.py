# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects and checks the load balancers in which a data node is drained, from check mode results of haproxy_server."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ....module_utils._errors import split_remedy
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
    """Return the findings about the balancers of a data node; others are nodes of its cluster that may come back before its turn."""
    return_first = any(one["out"] or one["resume"] for one in others)
    errors = [_refusal(result) for result in results if "server" not in result]
    return errors + [_last_server(result) for result in results if _is_last_server(result) and not return_first]


def _refusal(result: Facts) -> Finding:
    advice = "" if split_remedy(result.get("msg", ""))[1] else "correct influxdb_enterprise_balancers"
    return refused(REFUSALS.get(result.get("reason", ""), "balancer-unreachable"), result, advice)


def _is_last_server(result: Facts) -> bool:
    """Return whether the requests of a balancer all go to this node."""
    return "server" in result and not result["server"]["out"] and not result["others_up"]


def _last_server(result: Facts) -> Finding:
    return finding(
        "balancer-last-server",
        "blocker",
        f"{result['item']['stats_url']} has no other server in {result['item']['backend']} that is up",
        "start the other servers, or add balancer-last-server to fleet_accept to allow client errors during the restart",
    )


def with_drain_list(node: EnterpriseNode, results: Sequence[Facts]) -> EnterpriseNode:
    """Add to the node's drain list (out) the balancers in which it is enabled and another server is up."""
    found = [_name(result["item"]) for result in results if not result["server"]["out"] and result["others_up"]]
    return {**node, "out": [*node["out"], *(one for one in found if one not in node["out"])]}


def drained_in(balancers: Sequence[Facts], node: EnterpriseNode) -> list[Facts]:
    """Return the balancers in which a run drained the node."""
    return [one for one in balancers if _name(one) in node["out"]]


def balancer_names(balancers: Sequence[Facts]) -> list[dict[str, str]]:
    """Return the balancers without credentials, as the drain marker lists them."""
    return [_name(one) for one in balancers]


def _name(balancer: Facts) -> dict[str, str]:
    return {key: balancer[key] for key in ("stats_url", "backend")}

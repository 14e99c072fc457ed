# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects and checks the load balancers in which a data node is drained, from check mode results of haproxy_server."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb.records import EnterpriseNode
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import finding
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Facts, Finding

REFUSALS: Mapping[str, str] = {
    "backend": "balancer-server",
    "match": "balancer-server",
    "denied": "balancer-read-only",
}
"""Finding ids by failure reason; any other reason is balancer-unreachable."""


def of_balancers(looks: Sequence[Facts], others: Sequence[Facts] = ()) -> list[Finding]:
    """Return the findings about the balancers of a data node; others are nodes of its cluster that may come back before its turn."""
    return_first = any(one["out"] or one["resume"] for one in others)
    refused = [_refusal(look) for look in looks if "server" not in look]
    return refused + [_last(look) for look in looks if _is_needed(look) and not return_first]


def _refusal(look: Facts) -> Finding:
    message, _mark, remedy = (
        str(look.get("msg") or "A balancer cannot be queried").rstrip(".").partition(". What to do: ")
    )
    id_ = REFUSALS.get(look.get("reason", ""), "balancer-unreachable")
    return finding(id_, "error", message, remedy or "correct influxdb_enterprise_balancers")


def _is_needed(look: Facts) -> bool:
    """Return whether the requests of a balancer all go to this node."""
    return "server" in look and not look["server"]["out"] and not look["others_up"]


def _last(look: Facts) -> Finding:
    return finding(
        "balancer-last-server",
        "blocker",
        f"{look['item']['stats_url']} has no other server in {look['item']['backend']} that is up",
        "see why the others are down; or put balancer-last-server into fleet_accept, and its clients see errors while the node restarts",
    )


def leaving(node: EnterpriseNode, looks: Sequence[Facts]) -> dict[str, Any]:
    """Add to the node's drain list (out) the balancers in which it is enabled and another server is up."""
    found = [_name(look["item"]) for look in looks if not look["server"]["out"] and look["others_up"]]
    return {**node, "out": [*node["out"], *(one for one in found if one not in node["out"])]}


def left(balancers: Sequence[Facts], node: EnterpriseNode) -> list[Facts]:
    """Return the balancers in which a run drained the node."""
    return [one for one in balancers if _name(one) in node["out"]]


def balancer_names(balancers: Sequence[Facts]) -> list[dict[str, str]]:
    """Return the balancers without credentials, as loop items: Ansible prints those."""
    return [_name(one) for one in balancers]


def _name(balancer: Facts) -> dict[str, str]:
    return {key: balancer[key] for key in ("stats_url", "backend")}

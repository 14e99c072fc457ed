# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight findings that apply to both products, for upgrade and rollback."""

from __future__ import annotations

from collections.abc import Sequence

from ....module_utils._errors import split_remedy
from ..._node.checks import finding, of_restart
from ..._plan.paths import PRODUCTS
from ..._records import Facts, Finding
from ..._versions import same
from .detection import DbNode
from .health import of_cluster
from .lockout import with_lockout_named


def preflight(
    node: DbNode,
    target: str,
    cluster: Facts,
    excused: Sequence[str],
    balancers: Sequence[Facts],
    direction: str = "upgrade",
) -> list[Finding]:
    """Return the findings for a node.

    cluster is a result of cloudant_cluster_info, balancers are results of haproxy_info, and excused are the Erlang names
    of nodes whose interrupted change this run resumes.
    """
    found = _service_findings(node) + _product_findings(node)
    if direction == "upgrade" and node["resume"] and not same(node["resume"]["to"], target):
        found.append(_other_target(node["resume"]))
    if not node["resume"] and not node["server"]:
        found.append(_api_unreachable(node))
    found = with_lockout_named(found + of_cluster(cluster, excused))
    if len(node["nodes"]) == 1:
        found.append(_single_node())
    elif not balancers:
        found.append(_no_balancer())
    return found + [_balancer_unreachable(one) for one in balancers if "backends" not in one]


def _service_findings(node: DbNode) -> list[Finding]:
    service = node["service"]
    if not service["exists"] and not node["resume"]:
        return [
            finding(
                "service-unknown",
                "error",
                f"There is no service {service['name']}",
                "set cloudant_db_service to its name, or install CouchDB from its package",
            )
        ]
    if not service["active"] and not node["resume"]:
        return [
            finding(
                "service-not-running",
                "error",
                f"The service {service['name']} is not running",
                "start it and check that it responds",
            )
        ]
    return [] if node["resume"] else of_restart(service)


def _product_findings(node: DbNode) -> list[Finding]:
    product = (node["server"] or {}).get("product") or node["product"]
    if product == node["product"]:
        return []
    return [
        finding(
            "product-differs",
            "error",
            f"The node runs {PRODUCTS[product]}, but cloudant_db_flavour is {node['product']}",
            f"set cloudant_db_flavour to {product}, or correct cloudant_db_host",
        )
    ]


def _other_target(resume: Facts) -> Finding:
    return finding(
        "swap-unfinished",
        "error",
        f"An upgrade of this node from {resume['from']} to {resume['to']} is unfinished",
        f"finish it (fleet_target_version={resume['to']}), or run dbfleet.upgrade.recover",
    )


def _api_unreachable(node: DbNode) -> Finding:
    reason = node["api"]["reason"] or "unreachable"
    ids = {"credentials": "api-credentials", "tls": "api-tls"}
    return finding(
        ids.get(reason, "api-unreachable"),
        "error",
        split_remedy(node["api"]["message"])[0],
        "check that cloudant_db_host and cloudant_db_port point to the node itself, and that cloudant_db_admin_user and"
        " cloudant_db_admin_password are those of a server administrator",
    )


def _single_node() -> Finding:
    return finding(
        "node-alone",
        "warning",
        "This is a single node, so clients get errors during its installation and restart",
        "schedule a maintenance window",
    )


def _no_balancer() -> Finding:
    return finding(
        "balancer-none",
        "warning",
        "No load balancer is configured, so the run cannot verify that the node is out of rotation",
        "set cloudant_db_balancers, if there are any",
    )


def _balancer_unreachable(result: Facts) -> Finding:
    return finding(
        "balancer-unreachable",
        "error",
        split_remedy(result.get("msg") or "A load balancer is unreachable")[0],
        "check that stats_url, stats_user, stats_password and backend in cloudant_db_balancers are those of the balancer",
    )

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight findings for a database node of Apache CouchDB or Cloudant Local, for an upgrade or a rollback.

A node passes if its service runs and could be restarted, its API responds as the configured product, its cluster is
healthy, and every configured load balancer responds. A node with an interrupted change may be stopped, so its service
and its API are not required; an upgrade must then have that change's target.

These rules judge results that the steps have collected. They cannot see a load balancer that is not configured, and
only warn if there is none. The checks of each product are in steps/couchdb.py and steps/cloudant_local.py.
"""

from __future__ import annotations

from collections.abc import Sequence

from ....module_utils._errors import error_in
from ..._node.checks import finding, of_restart
from ..._plan.paths import PRODUCTS
from ..._records import Facts, Finding
from ..._versions import same
from .detection import DbNode
from .health import of_cluster
from .lockout import with_lockout_named

API_FAILURES = {"credentials": "api-credentials", "tls": "api-tls"}
"""Finding ids by the failure reason of cloudant_node_info."""


def preflight(
    node: DbNode,
    target: str,
    cluster: Facts,
    excused: Sequence[str],
    balancers: Sequence[Facts],
    direction: str = "upgrade",
) -> list[Finding]:
    """Return the findings for a node.

    cluster is a result of cloudant_cluster_info, balancers are results of haproxy_info, and excused are the Erlang
    names of nodes whose interrupted change this run resumes.
    """
    resume = node["resume"]
    findings = _service_findings(node) + _product_findings(node)
    if direction == "upgrade" and resume and not same(resume["to"], target):
        findings.append(_other_target(resume))
    if not resume and not node["server"]:
        findings.append(_api_unreachable(node))
    if not any(entry["id"] == "api-credentials" for entry in findings):  # the members would refuse them too
        findings += of_cluster(cluster, excused)
    findings = with_lockout_named(findings)
    if len(node["nodes"]) == 1:
        findings.append(_single_node())
    elif not balancers:
        findings.append(_no_balancer())
    findings += [_balancer_unreachable(page) for page in balancers if "backends" not in page]
    return findings


def _service_findings(node: DbNode) -> list[Finding]:
    """Return an error unless the service runs and could be restarted. An interrupted change may have stopped it."""
    if node["resume"]:
        return []
    service = node["service"]
    if not service["exists"]:
        return [
            finding(
                "service-unknown",
                "error",
                f"There is no service {service['name']}",
                "set cloudant_db_service to its name, or install CouchDB from its package",
            )
        ]
    if not service["active"]:
        return [
            finding(
                "service-not-running",
                "error",
                f"The service {service['name']} is not running",
                "start it and check that it responds",
            )
        ]
    return of_restart(service)


def _product_findings(node: DbNode) -> list[Finding]:
    """Return an error if the server reports another product than cloudant_db_flavour names."""
    server = node["server"] or {}
    product = server.get("product")
    if not product or product == node["product"]:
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
    message = error_in(node["api"], key="message").description
    return finding(
        API_FAILURES.get(node["api"]["reason"], "api-unreachable"),
        "error",
        message,
        "check that cloudant_db_host and cloudant_db_port point to the node itself, and that cloudant_db_admin_user and"
        " cloudant_db_admin_password are those of a server administrator",
    )


def _single_node() -> Finding:
    return finding(
        "node-alone",
        "info",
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


def _balancer_unreachable(page: Facts) -> Finding:
    message = error_in(page, "A load balancer is unreachable").description
    return finding(
        "balancer-unreachable",
        "error",
        message,
        "check that stats_url, stats_user, stats_password and backend in cloudant_db_balancers are those of the balancer",
    )

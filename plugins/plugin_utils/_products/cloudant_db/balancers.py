# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the load balancers can take a database node out of rotation.

A balancer notices maintenance mode only if its health check requests /_up. There are two sources of evidence: a dry run
of cloudant_maintenance, which reads the balancers in cloudant_db_balancers, and the server's log, in which a request
without a Host header counts as a health check. Without balancers, balancer-none says what is not verified.

The log does not tell a load balancer from another such client, so that finding can be accepted. A health check that
sends a Host header is not seen.
"""

from __future__ import annotations

import re

from ....module_utils._errors import error_in
from ....module_utils._evidence import not_checked
from ..._node.checks import finding, some
from ..._records import Facts, Finding

REFUSALS = {
    "match": "balancer-server",
    "check": "balancer-check",
    "name": "maintenance-unsure",
    "no-effect": "maintenance-unsure",
}
"""Finding ids by the failure reason of cloudant_maintenance."""
HEALTH_CHECK = re.compile(
    r"^\[notice\] \S+ \S+ \S+ \S+ undefined (\S+) \S+ (?:GET|HEAD|OPTIONS) (\S+) \d+ ", re.MULTILINE
)
"""Matches the client and path of a logged request without a Host header."""
RECENT_CHECKS = 10
"""Only so many of a client's latest health checks count, because the balancer may have been reconfigured."""


def drain_findings(result: Facts) -> list[Finding]:
    """Return errors if a dry run of cloudant_maintenance refused, or saw that a balancer does not show the node as UP.

    Unreachable servers have their own findings.
    """
    if result.get("reason") in REFUSALS:
        error = error_in(result)
        return [finding(REFUSALS[result["reason"]], "error", error.description, error.remedy)]
    seen = result.get("seen") or {}
    findings = []
    for balancer in seen.get("balancers", ()):
        status = balancer["status"]
        if status and not status.startswith("UP"):
            message = f"{balancer['stats_url']} shows {balancer['server']} as {status}, although the node is up"
            remedy = "fix its health check, or enable the server in HAProxy"
            findings.append(finding("balancer-server-down", "error", message, remedy))
    return findings


def drain_gaps(result: Facts) -> list[Finding]:
    """Return a note if the dry run of cloudant_maintenance gave no result."""
    if result.get("seen") or result.get("reason") in REFUSALS:
        return []
    # A note is enough, because the real run still refuses to stop an undrained node.
    cause = error_in(result, "the dry run gave no result").description
    return [not_checked("beforehand whether the node can leave the load balancers", cause)]


def health_check_findings(log: Facts) -> list[Finding]:
    """Return a blocker for each client in the log whose recent health checks do not include /_up."""
    paths_by_client: dict[str, list[str]] = {}
    for client, path in HEALTH_CHECK.findall(str(log.get("stdout") or "")):
        paths_by_client.setdefault(client, []).append(path)
    remedy = (
        "set 'option httpchk GET /_up' and 'http-check disable-on-404' in the backend of HAProxy; or add balancer-check to"
        " fleet_accept if that client is not a load balancer"
    )
    findings = []
    for client, paths in sorted(paths_by_client.items()):
        recent = sorted(set(paths[-RECENT_CHECKS:]))
        if "/_up" not in recent:
            message = f"{client} checks {some(recent)} instead of /_up, so it would keep sending requests to a node in maintenance mode"
            findings.append(finding("balancer-check", "blocker", message, remedy, subjects=[client, *recent]))
    return findings


def without_login(url: str) -> str:
    """Mask the credentials in a URL. haproxy_info rejects such a URL, masked or not."""
    return re.sub(r"(?<=://)[^/]*@", "***@", url)

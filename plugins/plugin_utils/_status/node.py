# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds a node's status from the facts that its role detected.

A node that could not be detected still gets a status, with the health "unreachable" or "unknown". A restart counts as
safe only if the server runs, its state is sound, and no finding is worse than a warning. If the only such findings are
checks that could not run, or the installed version is not known, the answer is unknown.

A rollback is offered only if a change is recorded, its path is not one-way, the role reports no obstacle, and the old
package is staged. The backup itself is not read.
"""

from __future__ import annotations

from typing import Any, NamedTuple, TypedDict

from ...module_utils._errors import abridged
from ...module_utils._evidence import NOT_CHECKED, is_gap, unknown
from ...module_utils._host.outstanding import HOOKS
from ...module_utils._runtime.health import UNHEALTHY
from ...module_utils._verdict import accepted_ids
from ...module_utils._version_rules.influxdb import V1_PREFIX
from .._node import container_clients
from .._node.installation import of_conffiles
from .._node.inventory import name_for
from .._node.owners import owner_names, unchecked_update
from .._node.product import Health
from .._plan.paths import PATHS
from .._plan.resolve import Hop, dead_end, route
from .._products.registry import BY_ROLE
from .._records import Facts, Finding
from .._records.container import Container
from .._records.node import Change, Leftover, NodeState, NodeSummary, Recovery, StateInfo, StateSpace
from .._records.run import HostSettings
from .._report import interruptions
from .._steps.errors import error_of, reason
from .._versions import parse, same
from .drift import drift

CONVERSION = "The route stays within 1.x. To convert 1.7 or later to InfluxDB 2, see docs/influxdb2.md"

# The states in which a running server is degraded, unless its role finds it down.
_DEGRADED_STATES = ("diverged", "downgraded", "stranded", "replaced")


class Status(TypedDict):
    """One node in status.json. The argument spec of the entry point status describes the keys."""

    name: str
    cluster: str
    product: str
    version: str
    health: str
    health_detail: str
    container_health: str
    unfinished: list[str]
    pending_target: str
    rollback_to: str
    rollback_detail: str
    space: StateSpace | None
    footprint: list[Leftover]
    route: list[dict[str, str]]
    route_detail: str
    route_note: str
    state: str
    installed_version: str
    running_version: str
    survives_restart: bool | None
    drift: list[dict[str, Any]]
    not_checked: list[str]
    owners: list[str]
    unchecked_update: str
    buckets: list[str]
    is_drill: bool


class _Rollback(NamedTuple):
    """The version that a rollback would restore, or why there is none."""

    version: str = ""
    obstacle: str = ""


def node_status(facts: Facts, state: StateInfo, failure: Facts) -> Status:
    """Return the status. state is the result of node_state_info; failure that of a failed detection task, or {}."""
    summary: NodeSummary = facts["fleet_node"]
    if state.get("unreachable"):  # even if it was detected before
        summary = {}
    recovery: Recovery = facts["fleet_recovery"]
    role = facts["fleet_role"]
    container: Container = facts.get("fleet_runtime") or {}
    inventory_error = BY_ROLE[role].inventory_error(facts) if summary else None
    if inventory_error:
        # The node then counts as not detected.
        summary = {}
        failure = {"msg": inventory_error}
    product = summary.get("product", "")
    version = summary.get("version") or ""

    if summary:
        node: Facts = facts[f"{role}_node"]
        node_state: NodeState = facts.get("fleet_state") or {}
        health = _health(role, node, node_state, container)
        rollback = _rollback(recovery, state, node, product)
        findings = _findings(facts, node, node_state, failure)
    else:
        node = {}
        node_state = {}
        health = _health_of_undetected(state, failure)
        rollback = _Rollback()
        findings = []

    if interrupted := interruptions.among(facts.get("fleet_findings", ())):
        findings = interrupted + [finding for finding in findings if finding not in interrupted]
        if health.status == "ok":  # which the process that has ended reported
            health = Health("degraded", interrupted[0]["message"])

    hops = _hops(role, product, version)
    last_version = hops[-1].target if hops else version
    can_convert = product == "influxdb" and last_version.startswith(V1_PREFIX) and not container
    route_note = CONVERSION if can_convert and node_state.get("name") == "consistent" else ""
    route_detail = dead_end(product, last_version) if version else ""
    return Status(
        name=facts["inventory_hostname"],
        cluster=_cluster(summary, facts),
        product=product,
        version=version,
        health=health.status,
        health_detail=_health_detail(health, findings),
        container_health=container.get("health", ""),
        unfinished=_unfinished(state),
        pending_target=_pending_target(recovery, state),
        rollback_to=rollback.version,
        rollback_detail=rollback.obstacle,
        space=state.get("space"),
        footprint=list(state.get("footprint", ())),
        route=[_route_entry(hop, facts) for hop in hops],
        route_detail=route_detail,
        route_note=route_note,
        state=_state_name(node_state),
        installed_version=node_state.get("installed", ""),
        running_version=node_state.get("running", ""),
        survives_restart=_survives_restart(findings, node_state),
        drift=_with_acceptance(findings, facts),
        not_checked=_not_checked(facts),
        owners=owner_names(node),
        unchecked_update=_unchecked_version(node),
        buckets=_buckets(node, node_state),
        is_drill=state.get("is_drill", False),
    )


def objections(node: Status) -> list[str]:
    """Return why a node fails a strict status."""
    reasons = []
    if node["health"] != "ok":
        reasons.append(node["health"])
    if node["unfinished"]:
        reasons.append("unfinished")
    reasons += [finding["id"] for finding in node["drift"] if not finding["accepted"]]
    return reasons


def _unfinished(state: StateInfo) -> list[str]:
    sentences = list(state.get("unfinished", ()))
    if HOOKS in state.get("left_out", ()):
        sentences.append("the hooks of a run are unfinished")
    return sentences


def _cluster(summary: NodeSummary, facts: Facts) -> str:
    """Return the detected cluster, or else the inventory's. A node with neither is its own cluster."""
    cluster = summary.get("cluster") or facts.get("fleet_cluster")
    return str(cluster or facts["inventory_hostname"])


def _with_acceptance(findings: list[Finding], facts: Facts) -> list[dict[str, Any]]:
    """Return the findings, each with whether its id is in fleet_accept."""
    settings: HostSettings = facts.get("fleet_request") or {}
    accepted = accepted_ids(settings.get("accept"))
    return [{**finding, "accepted": finding["id"] in accepted} for finding in findings]


def _not_checked(facts: Facts) -> list[str]:
    return [finding["message"] for finding in facts.get("fleet_findings", ()) if finding["id"] == NOT_CHECKED]


def _pending_target(recovery: Recovery, state: StateInfo) -> str:
    """Return the target of an interrupted change, or else that of the node's lock, or ""."""
    change = recovery.get("unfinished")
    if change:
        return change["target"]
    return state.get("lock_target", "")


def _health_of_undetected(state: StateInfo, failure: Facts) -> Health:
    if state.get("unreachable"):
        return Health("unreachable", reason(state))
    return Health("unknown", reason(failure))


def _health(role: str, node: Facts, node_state: NodeState, container: Container) -> Health:
    """Return the role's view of a node's health, unless its state, service or container shows worse."""
    if node_state.get("name") == "foreign":
        return Health("down", node_state["message"])
    if not node["service"]["active"] and not node.get("server"):
        return Health("down", f"The service {node['service']['name']} is not running")
    health = BY_ROLE[role].health(node)
    if node_state.get("name") in _DEGRADED_STATES and node_state["running"] and health.status != "down":
        return Health("degraded", node_state["message"])
    if health.status == "ok" and container.get("health") == UNHEALTHY:
        return Health("degraded", container_clients.unhealthy_message(container))
    return health


def _health_detail(health: Health, findings: list[Finding]) -> str:
    """Return the health's explanation, with a hint if the request may have failed on changed settings."""
    if health.status == "unknown" and any(finding["id"] == "restart-differs" for finding in findings):
        return f"{abridged(health.detail)}. The request used the settings of the next start, which differ"
    return health.detail


def _findings(facts: Facts, node: Facts, node_state: NodeState, failure: Facts) -> list[Finding]:
    """Return the drift of a detected node. Findings with the id NOT_CHECKED have a list of their own."""
    findings = []
    if node_state:
        findings += drift(node, node_state, facts.get("fleet_findings", ()))
        findings += of_conffiles(facts.get("fleet_unprotected_conffiles") or {})
    if failure.get("msg"):
        remedy = "correct the cause, and run status again"
        findings.append(unknown("restart-unchecked", "what the next start needs", error_of(failure).problem, remedy))
    return [finding for finding in findings if finding["id"] != NOT_CHECKED]


def _is_installed_version_known(node_state: NodeState) -> bool:
    return parse(node_state.get("installed", "")) is not None


def _state_name(node_state: NodeState) -> str:
    """Return the name of the state, or "" if it is consistent only because there was no version to compare."""
    name = node_state.get("name", "")
    if name == "consistent" and not _is_installed_version_known(node_state):
        return ""
    return name


def _survives_restart(findings: list[Finding], node_state: NodeState) -> bool | None:
    """Return whether the next restart is safe, or None if that is unknown."""
    risks = [finding for finding in findings if finding["severity"] != "warning"]
    if any(not is_gap(risk) for risk in risks):
        return False
    if not _is_installed_version_known(node_state):  # the next start may run another version, or none
        return None
    if not risks and node_state.get("running") and node_state["is_sound"]:
        return True
    return None


def _hops(role: str, product: str, version: str) -> list[Hop]:
    """Return the node's route to the newest version."""
    if role == "influxdb2" and version.startswith(V1_PREFIX):
        # The route of a 1.x leaves the conversion out, whichever role detected it.
        return route(product, version, "influxdb")
    return route(product, version, role)


def _route_entry(hop: Hop, facts: Facts) -> dict[str, str]:
    playbook = name_for(hop.path.playbook or hop.path.role, facts)
    return {"version": hop.target, "path": hop.path.id, "playbook": playbook}


def _unchecked_version(node: Facts) -> str:
    """Return the version that automatic updates may install, or ""."""
    update = unchecked_update(node)
    if not update:
        return ""
    version, _finding = update
    return version


def _buckets(node: Facts, node_state: NodeState) -> list[str]:
    """Return the converted buckets of a node on which 1.x has run again."""
    if node_state.get("name") != "diverged":
        return []
    conversions = [change for change in node["state"]["changes"] if "moved" in change]
    return conversions[-1]["moved"]["buckets"]


def _rollback(recovery: Recovery, state: StateInfo, node: Facts, product: str) -> _Rollback:
    change = recovery.get("unfinished") or recovery.get("last")
    if not change:
        return _Rollback(obstacle="The node has no backup of an upgrade to this version")
    obstacle = _why_one_way(change) or node.get("rollback_obstacle")
    if obstacle:
        return _Rollback(obstacle=obstacle)

    # The old package may have another name.
    package_names = {node["package"]["name"]}
    for path in PATHS:
        if path.product == product:
            package_names.update(path.packages)
    for staged in state["staged"]:
        if staged["name"] in package_names and same(staged["version"], change["source"]):
            return _Rollback(version=change["source"])
    return _Rollback(obstacle=f"The package of {change['source']} is not staged on the node")


def _why_one_way(change: Change) -> str:
    """Return why the path of a change cannot be rolled back, or "" if it can."""
    for path in PATHS:
        if change["id"].startswith(f"{path.id}-"):
            return path.one_way
    return ""

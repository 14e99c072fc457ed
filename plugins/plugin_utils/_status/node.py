# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds a node's status from the facts that its role detected."""

from __future__ import annotations

from typing import Any, TypedDict

from ...module_utils._errors import problem_of
from ...module_utils._evidence import NOT_CHECKED, is_gap, unknown
from ...module_utils._runtime.health import UNHEALTHY
from ...module_utils._verdict import accepted_ids
from .._node import container_clients
from .._node.inventory import name_for
from .._node.owners import owner_names, unchecked_update
from .._plan.paths import PATHS
from .._plan.resolve import dead_end, route
from .._products.registry import BY_ROLE
from .._records import Facts, Finding, NodeInfo, NodeState, NodeSummary, Recovery
from .._steps.errors import reason
from .._versions import same
from .drift import drift

CONVERSION = "An influxdb2 package as fleet_package converts 1.7 or later to InfluxDB 2. The route leaves that out"


class Status(TypedDict):
    """One node in status.json. docs/status.md describes the keys."""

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
    space: dict[str, int] | None
    footprint: list[dict[str, str]]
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


def node_status(facts: Facts, state: Facts, failure: Facts) -> Status:
    """Return the status. state is the result of node_state_info; failure that of a failed detection task, or {}."""
    summary: NodeSummary = facts["fleet_node"]
    kept: Recovery = facts["fleet_kept"]
    role = facts["fleet_role"]
    if summary and (error := BY_ROLE[role].inventory_error(facts)):
        summary, failure = {}, {"msg": error}
    product, version = summary.get("product", ""), summary.get("version") or ""
    node: Any = {}
    account: NodeState = {}
    drifted: list[Finding] = []
    rollback_to, rollback_detail = "", ""
    container: Facts = facts.get("fleet_runtime") or {}
    if summary:
        node = facts[f"{role}_node"]
        account = facts.get("fleet_state") or {}
        health, health_detail = _health(role, node, account)
        if health == "ok" and container.get("health") == UNHEALTHY:
            health, health_detail = "degraded", container_clients.unhealthy_message(container)
        rollback_to, rollback_detail = _rollback(kept, state, node, product)
    else:
        health, health_detail = _undetected(state, failure)
    if account:
        drifted = drift(node, account, facts.get("fleet_findings", ()))
    if summary and failure.get("msg"):
        remedy = "correct the cause, and run status again"
        drifted.append(unknown("restart-unchecked", "what the next start needs", problem_of(reason(failure)), remedy))
    gaps = [entry["message"] for entry in facts.get("fleet_findings", ()) if entry["id"] == NOT_CHECKED]
    drifted = [entry for entry in drifted if entry["id"] != NOT_CHECKED]
    accepted = accepted_ids((facts.get("fleet_wish") or {}).get("accept"))
    if health == "unknown" and any(one["id"] == "restart-differs" for one in drifted):
        health_detail = f"{problem_of(health_detail)}. The request used the settings of the next start, which differ"
    pending = kept.get("unfinished")
    hops = route(product, version, "influxdb" if role == "influxdb2" and version.startswith("1.") else role)
    last_version = hops[-1][1] if hops else version
    can_convert = product == "influxdb" and last_version.startswith("1.") and not container
    route_detail = ""
    if version:
        route_detail = dead_end(product, last_version)
    return Status(
        name=facts["inventory_hostname"],
        cluster=str(summary.get("cluster") or facts.get("fleet_cluster") or facts["inventory_hostname"]),
        product=product,
        version=version,
        health=health,
        health_detail=health_detail,
        container_health=container.get("health", ""),
        unfinished=list(state.get("unfinished", ())),
        pending_target=pending["target"] if pending else state.get("lock_target", ""),
        rollback_to=rollback_to,
        rollback_detail=rollback_detail,
        space=state.get("space"),
        footprint=list(state.get("footprint", ())),
        route=[
            {"version": target, "path": path.id, "playbook": name_for(path.playbook or path.role, facts)}
            for path, target in hops
        ],
        route_detail=route_detail,
        route_note=CONVERSION if can_convert and account.get("name") == "consistent" else "",
        state=account.get("name", ""),
        installed_version=account.get("installed", ""),
        running_version=account.get("running", ""),
        survives_restart=_survives_restart(drifted, account),
        drift=[{**one, "accepted": one["id"] in accepted} for one in drifted],
        not_checked=gaps,
        owners=owner_names(node),
        unchecked_update=update[0] if (update := unchecked_update(node)) else "",
        buckets=_buckets(node, account),
    )


def objections(node: Status) -> list[str]:
    """Return why a node fails a strict status."""
    reasons = []
    if node["health"] != "ok":
        reasons.append(node["health"])
    if node["unfinished"]:
        reasons.append("unfinished")
    return reasons + [entry["id"] for entry in node["drift"] if not entry["accepted"]]


def _survives_restart(drifted: list[Finding], account: NodeState) -> bool | None:
    """Return whether the next restart is safe, or None if that is unknown."""
    risks = [entry for entry in drifted if entry["severity"] != "warning"]
    if any(not is_gap(entry) for entry in risks):
        return False
    if not risks and account.get("running") and account["is_sound"]:
        return True
    return None


def _buckets(node: NodeInfo, account: NodeState) -> list[str]:
    """Return the converted buckets of a node on which 1.x has run again."""
    if account.get("name") != "diverged":
        return []
    return next(change["moved"]["buckets"] for change in reversed(node["state"]["changes"]) if "moved" in change)


def _undetected(state: Facts, failure: Facts) -> tuple[str, str]:
    return ("unreachable", reason(state)) if state.get("unreachable") else ("unknown", reason(failure))


def _health(role: str, node: Facts, account: NodeState) -> tuple[str, str]:
    name = account.get("name")
    if name == "foreign":
        return "down", account["message"]
    if not node["service"]["active"] and not node.get("server"):
        return "down", f"The service {node['service']['name']} is not running"
    health = BY_ROLE[role].health(node)
    if name in ("diverged", "downgraded", "stranded", "replaced") and account["running"] and health.status != "down":
        return "degraded", account["message"]
    return health


def _rollback(kept: Recovery, state: Facts, node: Facts, product: str) -> tuple[str, str]:
    """Return the version that a rollback would restore, or why there is none."""
    change = kept.get("unfinished") or kept.get("last")
    if not change:
        return "", "The node has no backup of an upgrade to this version"
    if one_way := next((path.one_way for path in PATHS if change["id"].startswith(f"{path.id}-")), ""):
        return "", one_way
    if obstacle := node.get("rollback_obstacle"):
        return "", obstacle
    # The old package may have another name.
    names = {node["package"]["name"]}
    for path in PATHS:
        if path.product == product:
            names.update(path.packages)
    if not any(staged["name"] in names and same(staged["version"], change["source"]) for staged in state["staged"]):
        return "", f"The package of {change['source']} is not staged on the node"
    return change["source"], ""

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Applies the account of a node's state (module_utils/_node_state.py) to a run."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from ...module_utils._node_state import FINDINGS, Evidence, state_of
from ...module_utils._release import number
from .._records import Facts, Finding, NodeState, Severity
from .._versions import parse, same
from .checks import finding
from .fleet import Fleet

SYMPTOMS = (
    "service-not-running",
    "api-unreachable",
    "restart-differs",
    "restart-fails",
    "rollback-none",
    "v2-directory",
)
"""Findings whose remedies would mislead on a node that its state stops."""


def node_state(
    node: Facts,
    paths: Sequence[str],
    answer: str | None,
    installed: str | None = None,
    misreads: Callable[[str, str], bool] = lambda _reader, _writer: False,
) -> NodeState:
    """Return the state of a role's node. paths are those that change its product.

    answer is the version that the API reports: "" if it responds without one, and None if it does not respond.
    """
    installed = number((node["package"].get("upstream") or "") if installed is None else installed)
    foreign = "" if answer is None else _foreign(node, answer, installed)
    running = number(answer) if answer and parse(answer) and not foreign else ""
    changes = [one for one in node["state"].get("changes", ()) if one["id"].partition("-")[0] in paths]
    found = state_of(
        Evidence(
            installed, running, node.get("wrote"), foreign, bool(node["resume"]), changes, node["state"]["backups"]
        ),
        misreads,
    )
    return NodeState(
        name=found.name,
        message=found.message,
        remedy=found.remedy,
        is_sound=found.is_sound,
        undo=found.undo,
        installed=installed,
        running=running,
        latest=changes[-1]["id"] if changes else "",
    )


def api_answer(node: Facts) -> str | None:
    """Return the answer of a node whose record has server and api."""
    if node["server"]:
        return str(node["server"]["version"])
    return node["api"].get("version") or ("" if node["api"]["reason"] == "credentials" else None)


def _foreign(node: Facts, answer: str, installed: str) -> str:
    """A published port also takes the requests for a running service, whose binary then has another version than the answer."""
    own = [one for one in node["processes"] if one["service"]]
    containers = [f"the container {name}" for name in node.get("containers", ())]
    if own or node["service"]["active"]:
        is_other = containers and answer and not same(answer, installed) and not any(one["deleted"] for one in own)
        return " or ".join(containers) if is_other else ""
    others = [f"the service {one['unit']}" if one["unit"] else f"process {one['pid']}" for one in node["processes"]]
    return " or ".join([*containers, *others]) or "another process (ss -ltnp names it)"


def record_state(fleet: Fleet, state: NodeState, restores: bool = False) -> None:
    """End a role's detection. The state decides which change a rollback undoes."""
    fleet.state = {**state, "is_resolved": resolves(state, fleet.direction, fleet.target_version, restores)}
    if state["name"] == "downgraded" or (state["name"] == "diverged" and not state["is_sound"]):
        fleet.recovery = {**fleet.recovery, "last": state["undo"]}
        if state["undo"] and fleet.direction == "rollback":  # the planner skips a node that has the old version
            fleet.node = {**fleet.node, "version": state["undo"]["target"]}
    if adopts(fleet):
        fleet.node = {**fleet.node, "verified": False}


def adopts(fleet: Fleet) -> bool:
    """Return whether the run's target is a version that was installed from outside, and that only needs to be recorded."""
    state = fleet.state
    is_open = state.get("name") in ("bypassed", "downgraded") and state["is_sound"] and not state["undo"]
    return is_open and fleet.direction == "upgrade" and same(state["running"], fleet.target_version)


def state_finding(state: NodeState, severity: Severity) -> Finding:
    return finding(FINDINGS[state["name"]], severity, state["message"], state["remedy"])


def resolves(state: NodeState, direction: str, target: str, restores: bool) -> bool:
    """Return whether a run ends the state. restores: a rollback returns to the data from before the upgrade."""
    if direction == "rollback":
        return bool(state["undo"]) and (state["name"] == "downgraded" or restores)
    if direction != "upgrade" or state["name"] == "diverged":
        return False
    if state["name"] == "replaced":  # the planner refuses a downgrade
        return same(state["installed"], target)
    return state["is_sound"] and not (state["undo"] and same(state["installed"], target))


def with_state(findings: list[Finding], state: NodeState, direction: str) -> list[Finding]:
    """Put the finding of the state before a product's findings, and drop those that it explains."""
    if state.get("name") not in FINDINGS:
        return findings
    name, ids = state["name"], {one["id"] for one in findings}
    if name == "foreign" and "container" not in state["message"] and ids & {"service-unknown", "process-foreign"}:
        return findings  # they name the variable for another service
    others = [one for one in findings if one["id"] != "package-mismatch"]
    if state["is_resolved"]:
        remedy = "correct the version in whatever manages this host, so that it keeps the result of this run"
        return [state_finding(state if name == "diverged" else {**state, "remedy": remedy}, "warning"), *others]
    if not _stops(state, direction):
        return [state_finding(state, "warning"), *others]
    return [state_finding(state, "error"), *(one for one in others if name != "foreign" and one["id"] not in SYMPTOMS)]


def _stops(state: NodeState, direction: str) -> bool:
    """A rollback installs its own package, whichever has replaced the running one. That of a conversion needs a single history."""
    if state["name"] == "replaced":
        return direction == "upgrade"
    return not state["is_sound"] or (direction == "rollback" and bool(state["undo"]))

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Applies a node's state to a run. module_utils/_node_state.py decides the state, and docs/status.md lists them.

Every state but consistent and unfinished gets a finding. It is a warning if this run resolves the state. Otherwise it
is an error if the state is not sound, or if the run is a rollback and would leave the state's change to be undone; else
it is a warning. The exception is a package that was replaced under its running server, which stops no rollback.
With an error, findings that are only symptoms are dropped; for a foreign server, all other findings are.
Nothing here calls a module: all rests on detection.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from ...module_utils._node_state import CHANGE, FINDINGS, Evidence, expected_version, state_of
from ...module_utils._release import number
from .._records import Facts, Finding, Severity
from .._records.change import LatestUpgrade
from .._records.node import NodeState
from .._versions import is_later, parse, same
from .changes import is_undone, path_of, upgrade_backups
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
    """Return the state of a role's node.

    paths: the ids of the paths that change its product.
    answer: the version that the API reports; "" if it responds without one, and None if it does not respond.
    installed: the installed version, if it is not that of the node's package.
    misreads: whether a version starts on the files of a newer one, and silently serves less than they hold.
    """
    if installed is None:
        installed = node["package"].get("upstream") or ""
    installed = number(installed)
    foreign = ""
    if answer is not None:
        foreign = _foreign_responder(node, answer, installed)
    running = ""
    if answer and parse(answer) and not foreign:
        running = number(answer)
    all_changes = node["state"].get("changes", ())
    changes = [change for change in all_changes if path_of(change["id"]) in paths]

    evidence = Evidence(
        installed=installed,
        running=running,
        wrote=node.get("wrote"),
        foreign=foreign,
        unfinished=bool(node["resume"]),
        changes=changes,
        backups=upgrade_backups(node),
    )
    state = state_of(evidence, misreads)
    return NodeState(
        name=state.name,
        message=state.message,
        remedy=state.remedy,
        is_sound=state.is_sound,
        undo=state.undo,
        has_containers=bool(node.get("containers")),
        installed=installed,
        running=running,
        expected=expected_version(changes),
        latest=changes[-1]["id"] if changes else "",
        is_after_downgrade=bool(changes) and _is_finished_downgrade(changes[-1], installed),
    )


def _is_finished_downgrade(change: Facts, installed: str) -> bool:
    match = CHANGE.match(change["id"])
    if not match or not change.get("is_downgrade"):
        return False
    return same(match["source"], installed)


def api_answer(node: Facts) -> str | None:
    """Return the argument answer of node_state(), for a node whose record has server and api."""
    if node["server"]:
        return str(node["server"]["version"])
    if node["api"].get("version"):
        return node["api"]["version"]
    if node["api"]["reason"] == "credentials":  # a server has refused the login
        return ""
    return None


def _foreign_responder(node: Facts, answer: str, installed: str) -> str:
    """Describe what may have responded in place of the node's service, or return "" if the service did."""
    own_processes = [process for process in node["processes"] if process["service"]]
    suspects = [f"the container {name}" for name in node.get("containers", ())]
    if own_processes or node["service"]["active"]:
        # A container's published port also takes the requests for a running service. That shows as another version
        # than the installed one, unless the service's binary was replaced while it ran.
        if not suspects or not answer or same(answer, installed):
            return ""
        if any(process["deleted"] for process in own_processes):
            return ""
        return " or ".join(suspects)

    for process in node["processes"]:
        if process["unit"]:
            suspects.append(f"the service {process['unit']}")
        else:
            suspects.append(f"process {process['pid']}")
    if not suspects:
        return "another process (ss -ltnp names it)"
    return " or ".join(suspects)


def record_state(fleet: Fleet, state: NodeState, restores: bool = False) -> None:
    """End a role's detection: set fleet_state, and correct what the planner reads. For restores, see resolves()."""
    fleet.state = {**state, "is_resolved": resolves(state, fleet.direction, fleet.requested_version, restores)}
    # Here the installed version does not show which change a rollback must undo.
    if state["name"] == "downgraded" or (state["name"] == "diverged" and not state["is_sound"]):
        fleet.recovery = {**fleet.recovery, "last": state["undo"]}
        if state["undo"] and fleet.direction == "rollback":  # the planner skips a node that has the old version
            fleet.node = {**fleet.node, "version": state["undo"]["target"]}
    if adopts(fleet):
        fleet.node = {**fleet.node, "verified": False}
    fleet.is_rolled_back = fleet.direction == "rollback" and _is_rolled_back(fleet, state)
    if fleet.is_rolled_back:  # the change that led to its version is an earlier upgrade, which stays
        fleet.recovery = {**fleet.recovery, "last": None}


def _is_rolled_back(fleet: Fleet, state: NodeState) -> bool:
    """Return whether the node has reached fleet_rollback_version, or else the version before its latest upgrade."""
    version = fleet.node.get("version")
    if not version or fleet.recovery.get("unfinished") or fleet.run.info.get("undoes"):
        return False
    if wanted := fleet.run.info.get("returns_to"):
        return not is_later(version, wanted)
    if state["undo"]:
        return False
    if state.get("is_after_downgrade"):  # the journal has no entry of the upgrade that it has undone
        return True
    latest = fleet.latest_upgrade or _latest_on_record(state)
    return bool(latest) and is_undone(latest, fleet.recovery.get("last"), version)


def _latest_on_record(state: NodeState) -> LatestUpgrade:
    """Return the latest change of a node that has lost its journal, or {}."""
    match = CHANGE.match(state["latest"])
    if not match:
        return {}
    return {"id": state["latest"], "source": match["source"], "target": match["target"], "stands": False}


def adopts(fleet: Fleet) -> bool:
    """Return whether the run's target was installed from outside, and only needs to be recorded."""
    state = fleet.state
    if state.get("name") not in ("bypassed", "downgraded"):
        return False
    if not state["is_sound"] or state["undo"]:
        return False
    return fleet.direction == "upgrade" and same(state["running"], fleet.requested_version)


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
    if not state["is_sound"]:
        return False
    # An upgrade to the installed version changes nothing, so it leaves a change that is still to be undone.
    return not state["undo"] or not same(state["installed"], target)


def with_state(findings: list[Finding], state: NodeState, direction: str) -> list[Finding]:
    """Put the finding of the state before a product's findings, and drop those that it explains."""
    if state.get("name") not in FINDINGS:
        return findings
    name = state["name"]
    ids = {finding["id"] for finding in findings}
    # These two findings name the variable for another service.
    if name == "foreign" and not state.get("has_containers") and ids & {"service-unknown", "process-foreign"}:
        return findings

    others = [finding for finding in findings if finding["id"] != "package-mismatch"]
    if state["is_resolved"]:
        warning = state_finding(state, "warning")
        if name != "diverged":
            warning["remedy"] = (
                "correct the version in whatever manages this host, so that it keeps the result of this run"
            )
        return [warning, *others]
    if not _stops(state, direction):
        return [state_finding(state, "warning"), *others]

    error = state_finding(state, "error")
    if name == "foreign":  # the other checks may have queried the wrong server
        return [error]
    unexplained = [finding for finding in others if finding["id"] not in SYMPTOMS]
    return [error, *unexplained]


def _stops(state: NodeState, direction: str) -> bool:
    """Return whether a state refuses a run that does not resolve it."""
    if state["name"] == "replaced":  # a rollback installs its own package, whichever has replaced the running one
        return direction in ("upgrade", "restart")
    if not state["is_sound"]:
        return True
    # The rollback of a conversion needs a single history.
    return direction == "rollback" and bool(state["undo"])

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps around a node's phases, its rollback and its hooks. They record its outcome."""

from __future__ import annotations

from ....module_utils._errors import FleetError
from ..._node import outage
from ..._node.fleet import Fleet
from ..._node.gates import fail_on, require_together, turn
from ..._records import Facts
from ..._steps.errors import hook_reason, reason
from .. import waves
from ..hooks import after_hook_failure, hooks_finished
from ..outcome import failure, node_objection, rollback_outcome
from .handback import hand_back, record_baseline
from .journal import announce, journal, journal_failure

_HOOK_FAILED = "The after_node hook failed"


def enter(fleet: Fleet) -> None:
    """Hold the node back unless the nodes before it succeeded."""
    fleet.entered = True
    fleet.fingerprint, fleet.service = {}, {}  # a comparison from before the change says nothing about it
    after = [name for name in fleet.plan_node["after"] if name in fleet.run.planned]  # detection verified the others
    fleet.outcome = waves.held({"after": after}, fleet.host.hostvars, fleet.run.wave_timing["late"])
    if fleet.direction != "upgrade" and not fleet.outcome:
        fleet.phase_entered = "rollback"


def enter_phase(fleet: Fleet) -> None:
    former = {"phase": fleet.phase_entered, "detail": fleet.phase_detail} if fleet.phase_entered else None
    fleet.phase_entered = fleet.variables["fleet_phase"]
    change = f"{fleet.plan_node['from']} to {fleet.plan_node['to']}"
    started = journal(fleet, fleet.phase_entered, "started", change, former)
    if not former:
        record_baseline(fleet)
    if fleet.phase_entered in ("backup", "upgrade"):  # a long wait after the backup would outdate its health checks
        _wait_for_package_manager(fleet, fleet.phase_entered, started)
    if fleet.phase_entered == "upgrade":
        fleet.steps += ["package manager idle"]


def _wait_for_package_manager(fleet: Fleet, phase: str, started: Facts) -> None:
    """Wait before a drain or a stop. started is the result of the phase's journal entry."""
    if started.get("package_lock") and not fleet.binary:
        announce(fleet, phase, "note", f"waiting for the package manager, which is locked by {started['package_lock']}")
        fleet.host.call("node_hold", state="idle", state_dir=fleet.state_dir)


def finish_phases(fleet: Fleet) -> None:
    fail_on(node_objection(fleet.variables))
    journal(fleet, fleet.phase_entered, "ok", fleet.phase_detail)


def record_success(fleet: Fleet) -> None:
    """The after_node hook is part of the verification, also for the nodes that changed together with its node."""
    together = turn(fleet.run.plan, fleet.host.name) if fleet.run.start["hooks"] else []
    if any(fleet.host.hostvars[name]["fleet_hooks_failed"] for name in together):
        raise FleetError(f"{_HOOK_FAILED}{'' if fleet.hooks_failed else ' on another node of the cluster'}")
    fleet.outcome = {
        "status": "waiting" if fleet.waiting else "done",
        "phase": fleet.phase_entered,
        "reason": fleet.waiting,
        **outage.total(fleet),
    }
    hand_back(fleet)


def record_failure(fleet: Fleet) -> None:
    """Leave the outcome open if the node is to be rolled back. An incomplete comparison is no reason for a second restart."""
    failed = failure(fleet.variables, reason(fleet.variables["ansible_failed_result"]))
    if _HOOK_FAILED in failed["reason"]:  # the last phase has ended successfully
        failed["phase"] = "after_node"
    fleet.failure = failed
    rolls_back = failed["status"] == "failed" and fleet.swap and fleet.rollback == "auto" and not fleet.safe_state
    fleet.outcome = {} if rolls_back else {**failed, "reason": f"{failed['reason']} {fleet.safe_state}".strip()}
    if not fleet.hooks_failed:
        journal_failure(fleet, failed["phase"], failed["reason"])
    if fleet.outcome:
        _add_downtime(fleet)
        hand_back(fleet)


def _add_downtime(fleet: Fleet) -> None:
    if fleet.outage:
        fleet.outcome = {**fleet.outcome, **outage.total(fleet)}


def enter_rollback(fleet: Fleet) -> None:
    entry = fleet.plan_node
    fleet.serving = entry["to"] if entry["one_way"] else entry["from"]  # a one-way change is finished instead
    fleet.upgrade_fingerprint, fleet.fingerprint, fleet.service = fleet.fingerprint, {}, {}
    started = journal(fleet, "rollback", "started", f"{entry['to']} back to {entry['from']}")
    if fleet.direction == "rollback":  # after a failure, the node may only need to return to service
        _wait_for_package_manager(fleet, "rollback", started)
    fleet.steps += ["package manager idle"]
    if not fleet.failure:
        record_baseline(fleet)


def record_rollback(fleet: Fleet) -> None:
    objection = node_objection(fleet.variables)
    detail = ". ".join(filter(None, [f"{fleet.serving} serves again", objection]))
    journal(fleet, "rollback", "failed" if objection else "ok", detail)
    fleet.outcome = rollback_outcome(fleet.variables)
    _add_downtime(fleet)
    hand_back(fleet)


def record_rollback_failure(fleet: Fleet) -> None:
    fleet.outcome = rollback_outcome(fleet.variables, reason(fleet.variables["ansible_failed_result"]))
    _add_downtime(fleet)
    journal_failure(fleet, "rollback", fleet.outcome["reason"])
    hand_back(fleet)


def wait_for_cluster(fleet: Fleet) -> None:
    require_together(fleet, fleet.variables["fleet_step"])


def enter_hook(fleet: Fleet) -> None:
    hook = fleet.variables["fleet_hook"]
    started = journal(fleet, hook, "started", fleet.request["hooks"][hook])
    if hook == "before_node" and "upgrade" in fleet.phases:  # it may drain the node
        _wait_for_package_manager(fleet, hook, started)


def record_hook(fleet: Fleet) -> None:
    hook = fleet.variables["fleet_hook"]
    journal(fleet, hook, "ok", fleet.request["hooks"][hook])


def record_hook_failure(fleet: Fleet) -> None:
    hook, task = fleet.variables["fleet_hook"], fleet.host.failed_task
    error = hook_reason(fleet.variables["ansible_failed_result"], hook, task["name"] or task["action"], task["no_log"])
    fleet.outcome = after_hook_failure(fleet.outcome, hook, error)
    fleet.hooks_failed += [hook]
    journal_failure(fleet, hook, fleet.request["hooks"][hook])


def finish_hooks(fleet: Fleet) -> None:
    if hooks_finished(fleet.outcome, fleet.hooks_failed):
        fleet.host.remove(f"{fleet.state_dir}/hooks-pending")

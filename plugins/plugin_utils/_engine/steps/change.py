# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps around a node's phases, its rollback and its hooks. They record its outcome.

roles/fleet/tasks/procedure.yml and conclusion.yml run them, and steer by fleet_outcome: the phases start only while it
is empty, and a node that still has none after them is rolled back.
A node succeeds only if nothing objects after its last phase.
A failure is left to the automatic rollback only if the node may have changed, fleet_rollback is auto, the role has not
declared the node's state safe, and more is wrong than an incomplete comparison.

Ansible runs no rescue for a lost connection, so such a node gets no outcome here. results.py reports it as unreachable.
"""

from __future__ import annotations

from functools import partial

from ....module_utils._errors import FleetError
from ..._node import live_process, outage, restart
from ..._node.fleet import Fleet
from ..._node.gates import fail_on, require_together, turn
from ..._products.registry import BY_ROLE
from ..._records import Facts
from ..._records.change import EndedPhase, JournalEntry, Outcome
from ..._steps.errors import hook_reason, reason
from ..._steps.modules import NODE_HOLD, NODE_NOTE
from ..absence import Found
from ..hooks import after_hook_failure, hooks_finished
from ..outcome import failure, node_objection, rollback_outcome
from . import pulse
from .handback import hand_back, record_baseline
from .journal import announce, announce_entry, journal, journal_failure, queue_entry
from .locks import lock_gate
from .rounds import join_batch

_HOOK_FAILED = "hook-failed"
_STOP_HOOK_FAILED = "stop-hook-failed"


def enter(fleet: Fleet) -> None:
    """Let the node start, unless the rollout policy holds it back."""
    fleet.entered = True
    join_batch(fleet)
    # A comparison from before the change says nothing about it.
    fleet.fingerprint = {}
    fleet.service = {}
    fleet.outcome = fleet.run.decisions[fleet.host.name] or lock_gate(fleet)
    if not fleet.is_forward and not fleet.outcome:
        fleet.phase_entered = "rollback"


def enter_phase(fleet: Fleet) -> None:
    """Record that the phase fleet_phase starts, which ends the one before it."""
    previous_phase: EndedPhase | None = None
    if fleet.phase_entered:
        fail_on(_interruption(fleet))
        previous_phase = {"phase": fleet.phase_entered, "detail": fleet.phase_detail}
    fleet.phase_entered = fleet.variables["fleet_phase"]
    change = f"{fleet.plan_node['from']} to {fleet.plan_node['to']}"
    if fleet.direction == "restart":
        change = fleet.plan_node["from"]
    entry = announce_entry(fleet, fleet.phase_entered, "started", change, previous_phase)
    product = BY_ROLE.get(fleet.role)
    if product and product.carries_phase_start:
        fleet.unwritten_start = entry
    else:
        _queue_start(fleet, entry)
        fleet.host.flush()
    if fleet.phase_entered == "upgrade":
        fleet.expects_restart = True
        fleet.steps += ["package manager idle"]


def queue_unwritten_start(fleet: Fleet) -> None:
    """Let a step's first call carry the start of the phase, if enter_phase() has left that to it."""
    if entry := fleet.unwritten_start:
        fleet.unwritten_start = {}
        _queue_start(fleet, entry)


def _queue_start(fleet: Fleet, entry: JournalEntry) -> None:
    """Queue what precedes a phase on the node: its journal entry, which checks the lock, and the first baseline."""
    phase = entry["phase"]
    wait = None
    if phase in ("backup", "upgrade"):  # a long wait after the backup would outdate its health checks
        wait = partial(_wait_for_package_manager, fleet, phase)
    queue_entry(fleet, entry, wait)
    if not entry["former"]:
        record_baseline(fleet)


def _interruption(fleet: Fleet) -> str:
    """Return the error if the server has ended in a phase that had only read from it, or ""."""
    return live_process.check(fleet, f"during the {fleet.phase_entered} phase")


def _wait_for_package_manager(fleet: Fleet, phase: str, journal_result: Facts) -> None:
    """Wait before a drain or a stop, if the phase's journal entry has found the package manager locked."""
    holder = journal_result.get("package_lock")
    if holder and not fleet.binary:  # an archive install does not use it
        announce(fleet, phase, "note", f"waiting for the package manager, which is locked by {holder}")
        fleet.host.call(NODE_HOLD, state="idle", state_dir=fleet.state_dir)


def finish_phases(fleet: Fleet) -> None:
    """End the last phase. It fails if the data, the service or the package has an objection.

    Unless a hook or another node can still object, this also records the success.
    """
    fail_on(_interruption(fleet))
    fail_on(node_objection(fleet.variables))
    if fleet.direction == "restart":
        _finish_restart(fleet)
    changes_alone = len(turn(fleet.run.plan, fleet.host.name)) == 1
    if fleet.run.start["hooks"] or fleet.hook_files or not changes_alone:
        journal(fleet, fleet.phase_entered, "ok", fleet.phase_detail)
        return
    queue_entry(fleet, announce_entry(fleet, fleet.phase_entered, "ok", fleet.phase_detail))
    record_success(fleet)
    fleet.host.flush()


def _finish_restart(fleet: Fleet) -> None:
    """End the restart of a node that is verified. Only now does a failure of its hook fail the node."""
    restart.finish(fleet)
    if error := fleet.restart.get("hook_error"):
        journal(fleet, fleet.phase_entered, "ok", fleet.phase_detail)
        raise FleetError(f"{error} The server is back in service", reason=_STOP_HOOK_FAILED)


def record_success(fleet: Fleet) -> None:
    """Record that the node is done, or waits for the user."""
    _require_hooks_succeeded(fleet)
    fleet.outcome = {
        "status": "waiting" if fleet.waiting else "done",
        "phase": fleet.phase_entered,
        "reason": fleet.waiting,
        **outage.total(fleet),
    }
    hand_back(fleet)


def _require_hooks_succeeded(fleet: Fleet) -> None:
    """Fail if a hook failed here or on a node that changed together with this one: after_node verifies all of them."""
    if not fleet.run.start["hooks"]:
        return
    together = turn(fleet.run.plan, fleet.host.name)
    if not any(fleet.host.hostvars[name]["fleet_hooks_failed"] for name in together):
        return
    if fleet.hooks_failed:
        raise FleetError("The after_node hook failed", reason=_HOOK_FAILED)
    raise FleetError("The after_node hook failed on another node of the cluster", reason=_HOOK_FAILED)


def record_failure(fleet: Fleet) -> None:
    """Record why the upgrade failed. Leave the outcome empty if the node is to be rolled back."""
    fleet.unwritten_start = {}  # the rollback must not write it after the failure
    result = fleet.variables["ansible_failed_result"]
    error = _interruption(fleet) or reason(result)
    failed = failure(fleet.variables, error)
    has_hook_failed = "after_node" in fleet.hooks_failed or result.get("reason") == _HOOK_FAILED
    if has_hook_failed:  # the last phase has ended successfully
        failed["phase"] = "after_node"
    has_stop_hook_failed = result.get("reason") == _STOP_HOOK_FAILED
    if has_stop_hook_failed:
        failed["phase"] = restart.HOOK
    elif hook_error := fleet.restart.get("hook_error"):
        failed["reason"] = f"{hook_error} {failed['reason']}"
    fleet.failure = failed
    if _is_rollback_due(fleet, failed):
        fleet.outcome = {}
    else:
        fleet.outcome = {**failed, "reason": f"{failed['reason']} {fleet.safe_state}".strip()}
    if not fleet.hooks_failed and not has_stop_hook_failed:  # a hook's failure is in the journal already
        journal_failure(fleet, failed["phase"], failed["reason"])
    if fleet.outcome:
        _add_downtime(fleet)
        hand_back(fleet)


def _is_rollback_due(fleet: Fleet, failed: Outcome) -> bool:
    """Return whether the node is rolled back now. If its product objects, set fleet_safe_state to the reason."""
    if fleet.direction == "restart":  # there is no earlier state to return to
        return False
    if failed["status"] != "failed":  # an incomplete comparison is no reason for a second restart
        return False
    if fleet.lock_lost:
        return False
    if not fleet.swap:  # the node has not changed
        return False
    if fleet.plan_node.get("one_way"):  # the attempt would only take it out of service
        return False
    if fleet.rollback != "auto" or fleet.safe_state:
        return False
    product = BY_ROLE[fleet.role]
    fleet.safe_state = product.rollback_objection(product.scope(fleet.host))
    return not fleet.safe_state


def _add_downtime(fleet: Fleet) -> None:
    if fleet.outage:
        fleet.outcome = {**fleet.outcome, **outage.total(fleet)}


def enter_rollback(fleet: Fleet) -> None:
    """Record that a rollback starts. The upgrade's comparison is set aside, so that it cannot verify the rollback."""
    fleet.expects_restart = True
    entry = fleet.plan_node
    fleet.serving = entry["to"] if entry["one_way"] else entry["from"]  # a one-way change is finished instead
    fleet.upgrade_fingerprint = fleet.fingerprint
    fleet.fingerprint = {}
    fleet.service = {}
    journal_result = journal(fleet, "rollback", "started", f"{entry['to']} back to {entry['from']}")
    if fleet.direction == "rollback":  # after a failure, the node may only need to return to service
        _wait_for_package_manager(fleet, "rollback", journal_result)
    fleet.steps += ["package manager idle"]
    if not fleet.failure:  # otherwise this run's upgrade came first
        record_baseline(fleet)


def record_rollback(fleet: Fleet) -> None:
    """Record the outcome of a rollback that raised no error. Its comparison can still object."""
    detail = f"{fleet.serving} serves again"
    if fleet.restart.get("is_unfinished"):  # its baseline is that of the other version
        restart.clear(fleet)
    if objection := node_objection(fleet.variables):
        journal(fleet, "rollback", "failed", f"{detail}. {objection}")
    else:
        journal(fleet, "rollback", "ok", detail)
    fleet.outcome = rollback_outcome(fleet.variables)
    _add_downtime(fleet)
    hand_back(fleet)


def record_rollback_failure(fleet: Fleet) -> None:
    fleet.outcome = rollback_outcome(fleet.variables, reason(fleet.variables["ansible_failed_result"]))
    _add_downtime(fleet)
    journal_failure(fleet, "rollback", fleet.outcome["reason"])
    hand_back(fleet)


def wait_for_cluster(fleet: Fleet) -> None:
    """Require that the nodes that change together have reached fleet_step. Ansible waits for them between tasks."""
    require_together(fleet, fleet.variables["fleet_step"])


def enter_hook(fleet: Fleet) -> None:
    hook = fleet.variables["fleet_hook"]
    journal_result = journal(fleet, hook, "started", fleet.request["hooks"][hook])
    if hook == "before_node" and "upgrade" in fleet.phases:  # it may drain the node
        _wait_for_package_manager(fleet, hook, journal_result)


def record_hook(fleet: Fleet) -> None:
    live_process.accept_restart(fleet)
    hook = fleet.variables["fleet_hook"]
    if hook == restart.HOOK:
        restart.record_hook(fleet)
    journal(fleet, hook, "ok", fleet.request["hooks"][hook])


def record_hook_failure(fleet: Fleet) -> None:
    live_process.accept_restart(fleet)
    hook = fleet.variables["fleet_hook"]
    task = fleet.host.failed_task
    error = hook_reason(fleet.variables["ansible_failed_result"], hook, task["name"] or task["action"], task["no_log"])
    if hook == restart.HOOK:
        restart.record_hook(fleet, error)
    else:
        fleet.outcome = after_hook_failure(fleet.outcome, hook, error)
        fleet.hooks_failed += [hook]
    journal_failure(fleet, hook, fleet.request["hooks"][hook])


def mark_hooks_pending(fleet: Fleet) -> None:
    """Write the marker that makes the next run repeat the remaining hooks, if this one is interrupted."""
    content = fleet.run.id
    if "before_node" not in fleet.hook_files and not Found(fleet.host).hooks:
        content += " undrained"
    fleet.host.call(NODE_NOTE, path=f"{fleet.state_dir}/hooks-pending", content=content)


def finish_hooks(fleet: Fleet) -> None:
    """Remove the marker that makes the next run repeat the hooks, unless it has to."""
    if fleet.lock_lost:
        return
    if hooks_finished(fleet.outcome, fleet.hooks_failed) or _has_returned_unchanged(fleet):
        fleet.host.remove(f"{fleet.state_dir}/hooks-pending")
        Found(fleet.host).hooks_finished = True
        pulse.relax(fleet)


def _has_returned_unchanged(fleet: Fleet) -> bool:
    """Return whether the node has failed before its change, and its always hook has succeeded."""
    if "always" not in fleet.hook_files or "always" in fleet.hooks_failed:
        return False
    return fleet.outcome.get("phase") in ("before_node", "backup", "baseline")

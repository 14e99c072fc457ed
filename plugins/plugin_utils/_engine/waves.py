# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads from the hosts' facts which nodes take part in a run, and how each has fared. rollout.py decides on that.

A node that has nothing to upgrade takes part only if detection could not verify it, or if a lock, hook or hold is
outstanding. Only a recorded success counts, so a node that lost its connection has failed.
"""

from __future__ import annotations

from collections.abc import Sequence

from .._records import Facts, HostVars
from .._records.change import Outcome
from .._records.node import LockResult, NodeSummary, Recovery
from .._records.plan import PlanEntry, PlanRecord
from .hooks import is_lost_in_hooks
from .outcome import passes_gate
from .rollout import State


def planned(plan: PlanRecord, hostvars: HostVars) -> list[str]:
    """Return the nodes to change, to verify or to unlock."""
    names = []
    for node in plan["nodes"]:
        needs_only_verification = node["state"] == "nothing" and not _is_settled(hostvars[node["name"]])
        if node["state"] == "upgrade" or needs_only_verification:
            names.append(node["name"])
    return names


def postponed(plan: PlanRecord, hostvars: HostVars) -> list[str]:
    """Return the nodes that an upgrade leaves to another run, and whose previous upgrade can be rolled back."""
    names = []
    for node in plan["nodes"]:
        recovery: Recovery = hostvars[node["name"]].get("fleet_recovery") or {}
        if node["state"] in ("later", "refused") and recovery.get("last"):
            names.append(node["name"])
    return names


def _is_settled(facts: Facts) -> bool:
    is_left_alone = bool(facts.get("fleet_outcome"))  # by a recovery, because another run has locked it
    return is_left_alone or is_verified(facts)


def resumes_first(plan: PlanRecord, hostvars: HostVars) -> bool:
    """Return whether an interrupted node, which may be out of service, would wait while other clusters are staged."""
    changing = [node for node in plan["nodes"] if node["state"] == "upgrade"]
    interrupted = set()
    for node in plan["nodes"]:
        facts = hostvars[node["name"]]
        # With the target version, only its return to service may be left to do.
        if facts.get("fleet_is_interrupted") or facts.get("fleet_hooks_pending") or facts.get("fleet_found_out"):
            interrupted.add(node["cluster"])
    return bool(interrupted) and any(node["cluster"] not in interrupted for node in changing)


def is_verified(facts: Facts) -> bool:
    """Return whether detection showed that the node serves, and no lock, hook or hold is outstanding."""
    node: NodeSummary = facts.get("fleet_node") or {}
    recovery: Recovery = facts.get("fleet_recovery") or {}
    if recovery.get("locked") or facts.get("fleet_hooks_pending") or facts.get("fleet_hold_state") == "due":
        return False
    return bool(node.get("verified"))


def nothing_to_do(plan_node: PlanEntry) -> Outcome:
    """Return the outcome of a node that already serves its target version."""
    return {"status": "nothing", "phase": "verify", "reason": f"{plan_node['reason']}, and it responds."}


def is_ready(facts: Facts) -> bool:
    return bool(facts.get("fleet_ready")) and not facts.get("fleet_hooks_failed")


def locked(hosts: Sequence[str], hostvars: HostVars) -> list[str]:
    """Return the hosts whose lock this run holds."""
    return [host for host in hosts if _is_locked(hostvars[host])]


def _is_locked(facts: Facts) -> bool:
    lock_result: LockResult = facts.get("fleet_lock") or {}
    return "lock" in lock_result


def state_of(facts: Facts) -> State:
    """Return what a host's facts say about its part in the run."""
    outcome: Outcome = facts.get("fleet_outcome") or {}
    if outcome.get("phase") == "gate":
        return State.POSTPONED if outcome["status"] == "later" else State.HELD
    if outcome.get("phase") == "health":
        return State.RELAPSED
    if is_lost_in_hooks(facts):
        return State.FAILED if facts.get("fleet_entered") else State.NOT_READY
    if not facts.get("fleet_entered"):
        if not facts.get("fleet_staging_wave") and not is_ready(facts):
            return State.NOT_READY
        if not outcome:
            return State.PENDING
    if outcome.get("status") == "waiting":
        return State.WAITING
    return State.SUCCEEDED if passes_gate(facts) else State.FAILED


def to_undo(plan_node: PlanEntry) -> PlanEntry:
    """Return a rollback's plan entry as that of the upgrade that it undoes, which is what the roles read."""
    if plan_node["one_way"]:  # it is finished instead of undone
        return plan_node.copy()
    return {**plan_node, "from": plan_node["to"], "to": plan_node["from"]}

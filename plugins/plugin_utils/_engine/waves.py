# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides which nodes take part in a run, in which order, and whether each may start.

The order is the plan's. A node that has nothing to upgrade takes part only if detection could not verify it, or if a
lock, hook or hold is outstanding. A node may start only if every node before it has recorded its success, so one that
lost its connection holds it back. The deadline keeps a wave from starting, but never interrupts one.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from .._records import Facts, HostVars, NodeSummary, Outcome, Recovery
from .outcome import passes_gate


def planned(plan: Facts, hostvars: HostVars) -> list[str]:
    """Return the nodes to change, to verify or to unlock."""
    names = []
    for node in plan["nodes"]:
        needs_only_verification = node["state"] == "nothing" and not is_verified(hostvars[node["name"]])
        if node["state"] == "upgrade" or needs_only_verification:
            names.append(node["name"])
    return names


def is_verified(facts: Facts) -> bool:
    """Return whether detection showed that the node serves, and no lock, hook or hold is outstanding."""
    node: NodeSummary = facts.get("fleet_node") or {}
    recovery: Recovery = facts.get("fleet_kept") or {}
    if recovery.get("locked") or facts.get("fleet_hooks_pending") or facts.get("fleet_hold_state") == "due":
        return False
    return bool(node.get("verified"))


def nothing_to_do(plan_node: Facts) -> Outcome:
    """Return the outcome of a node that already serves its target version."""
    return {"status": "nothing", "phase": "verify", "reason": f"{plan_node['reason']}, and it responds."}


def not_ready(hosts: Sequence[str], hostvars: HostVars) -> list[str]:
    """Return the hosts on which staging or a repeated hook failed."""
    return [host for host in hosts if not _is_ready(hostvars[host])]


def _is_ready(facts: Facts) -> bool:
    return bool(facts.get("fleet_ready")) and not facts.get("fleet_hooks_failed")


def locked(hosts: Sequence[str], hostvars: HostVars) -> list[str]:
    """Return the hosts whose lock this run holds."""
    return [host for host in hosts if _is_locked(hostvars[host])]


def _is_locked(facts: Facts) -> bool:
    lock_result = facts.get("fleet_lock") or {}
    return "lock" in lock_result


def held(entry: Facts, hostvars: HostVars, late: bool = False) -> Outcome:
    """Return the outcome of a node that may not start, or {}. late: its wave would start after the deadline."""
    if late:
        return {"status": "later", "phase": "gate", "reason": "Not started, because fleet_deadline was reached."}
    blocking = [host for host in entry["after"] if not passes_gate(hostvars[host])]
    if not blocking:
        return {}
    reason = f"Not started, because {', '.join(blocking)} did not finish successfully."
    return {"status": "held", "phase": "gate", "reason": reason}


def wave_timing(wave: int, settings: Facts, now: float) -> dict[str, Any]:
    """Return the soak time before a wave, and whether the wave would start after the deadline."""
    soak = settings["soak_time"] if wave > 1 else 0
    has_deadline = bool(settings["deadline"])
    is_late = has_deadline and now + soak > settings["deadline"]
    return {"soak": soak, "late": is_late}


def queue(plan: Facts) -> list[str]:
    """Return the nodes to change, wave by wave."""
    hosts = []
    for wave in plan["waves"]:
        hosts += wave
    return hosts


def batch_sizes(plan: Facts) -> list[int]:
    """Return the size of each wave, for a play with the serial keyword."""
    return [len(wave) for wave in plan["waves"]]


def to_undo(plan_node: Facts) -> dict[str, Any]:
    """Return a rollback's plan entry as that of the upgrade that it undoes, which is what the roles read."""
    if plan_node["one_way"]:  # it is finished instead of undone
        return dict(plan_node)
    return {**plan_node, "from": plan_node["to"], "to": plan_node["from"]}

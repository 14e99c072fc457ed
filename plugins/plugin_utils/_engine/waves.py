# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides which nodes take part in a run, in which order, and whether each may start."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from .._records import Facts, HostVars, NodeSummary, Outcome, Recovery
from .outcome import passes_gate


def planned(plan: Facts, hostvars: HostVars) -> list[str]:
    """Return the nodes to change, to verify or to unlock."""
    return [
        node["name"]
        for node in plan["nodes"]
        if node["state"] == "upgrade" or (node["state"] == "nothing" and not is_verified(hostvars[node["name"]]))
    ]


def is_verified(facts: Facts) -> bool:
    """Return whether detection showed that the node serves, and no lock, hook or hold is outstanding."""
    node: NodeSummary = facts.get("fleet_node") or {}
    kept: Recovery = facts.get("fleet_kept") or {}
    leftover = kept.get("locked") or facts.get("fleet_hooks_pending") or facts.get("fleet_hold_state") == "due"
    return bool(node.get("verified")) and not leftover


def nothing_to_do(plan_node: Facts) -> Outcome:
    """Return the outcome of a node that already serves its target version."""
    return {"status": "nothing", "phase": "verify", "reason": f"{plan_node['reason']}, and it responds."}


def not_ready(hosts: Sequence[str], hostvars: HostVars) -> list[str]:
    """Return the hosts on which staging or a repeated hook failed."""
    return [host for host in hosts if not hostvars[host].get("fleet_ready") or hostvars[host].get("fleet_hooks_failed")]


def locked(hosts: Sequence[str], hostvars: HostVars) -> list[str]:
    """Return the hosts whose lock this run holds."""
    return [host for host in hosts if "lock" in (hostvars[host].get("fleet_lock") or {})]


def held(entry: Facts, hostvars: HostVars, late: bool = False) -> Outcome:
    """Return the outcome of a node that may not start, or {}. late: its wave would start after the deadline."""
    if late:
        return {"status": "later", "phase": "gate", "reason": "Not started, because fleet_deadline was reached."}
    blocking = [host for host in entry["after"] if not passes_gate(hostvars[host])]
    why = f"Not started, because {', '.join(blocking)} did not finish successfully."
    return {"status": "held", "phase": "gate", "reason": why} if blocking else {}


def wave_timing(wave: int, settings: Facts, now: float) -> dict[str, Any]:
    """Return the soak time before a wave, and whether the wave would start after the deadline."""
    soak = settings["soak_time"] if wave > 1 else 0
    return {"soak": soak, "late": bool(settings["deadline"]) and now + soak > settings["deadline"]}


def queue(plan: Facts) -> list[str]:
    """Return the nodes to change, wave by wave."""
    return [host for wave in plan["waves"] for host in wave]


def batch_sizes(plan: Facts) -> list[int]:
    """Return the size of each wave, for a play with the serial keyword."""
    return [len(wave) for wave in plan["waves"]]


def to_undo(plan_node: Facts) -> dict[str, Any]:
    """Return a rollback's plan entry as that of the upgrade that it undoes, which is what the roles read."""
    return dict(plan_node) if plan_node["one_way"] else {**plan_node, "from": plan_node["to"], "to": plan_node["from"]}

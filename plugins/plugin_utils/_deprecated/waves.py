# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The released filter functions that the rollout policy (_engine/rollout.py) replaces."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from .._engine.outcome import passes_gate
from .._engine.waves import is_ready
from .._records import Facts, HostVars
from .._records.change import DEADLINE, Outcome
from .._records.plan import PlanRecord


def not_ready(hosts: Sequence[str], hostvars: HostVars) -> list[str]:
    """Return the hosts on which staging or a repeated hook failed."""
    return [host for host in hosts if not is_ready(hostvars[host])]


def held(entry: Facts, hostvars: HostVars, late: bool = False) -> Outcome:
    """Return the outcome of a node that may not start, or {}. late: its wave would start after the deadline."""
    if late:
        return {
            "status": "later",
            "phase": "gate",
            "reason": "Not started, because fleet_deadline was reached.",
            "reason_kind": DEADLINE,
        }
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


def queue(plan: PlanRecord) -> list[str]:
    """Return the nodes to change, wave by wave."""
    hosts = []
    for wave in plan["waves"]:
        hosts += wave
    return hosts

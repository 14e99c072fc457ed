# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides which nodes a report names as possibly out of service.

A node is named if it would stay out should the controller end now. The report is written only once for each wave, which
keeps its cost low, so a node is named from the start of its wave. A server that only a swap stops is not named: the
swap starts it again by itself.

What an earlier report has named stays named until a run has evidence that the node is back.
"""

from __future__ import annotations

from .._node import restart
from .._node.fleet import Fleet
from .._products.registry import BY_ROLE
from .._records import Facts
from .._records.change import Outage, Outcome
from .._steps.scope import Fact, Scope
from .hooks import configured, succeeded


class Found(Scope):
    """What the inspection has found of an earlier run."""

    prefix = "fleet_found_"

    out = Fact[bool | None](None)  # its change keeps the node out of service; None if that is unknown
    hooks = Fact(False)  # its pending hooks may have drained the node, whether or not this run has any
    hooks_finished = Fact(False, "fleet_hooks_finished")  # by this run; they can follow the outcome
    lock_age = Fact(0)  # at which its lock proved stale; see steps/pulse.py


def is_left_out(fleet: Fleet, node: Facts) -> bool:
    """Return whether an unfinished change keeps a detected node out of service. node is its role's record."""
    state = node.get("state", {})
    is_joining = state.get("join") and not state["join"]["finished"]
    is_running = node.get("processes") or node.get("server")
    is_stopped = node and fleet.recovery.get("unfinished") and not is_running
    return bool(state.get("open") or is_joining or is_stopped)


def can_stay_out(facts: Facts, direction: str) -> bool:
    """Return whether a node's change takes it out of service in a way that only a controller ends."""
    if restart.HOOK in facts.get("fleet_hook_files", {}):
        return True
    return _may_drain(facts) or BY_ROLE[facts["fleet_role"]].can_stay_out(facts, direction)


def is_out(facts: Facts, direction: str) -> bool | None:
    """Return whether a node that is not under way may be out of service, or None if this run cannot tell."""
    outcome: Outcome = facts.get("fleet_outcome") or {}
    has_started = bool(facts.get("fleet_entered")) and outcome.get("phase") != "gate"
    if has_started and not outcome and can_stay_out(facts, direction):  # the connection was lost
        return True
    if has_started or facts.get("fleet_found_hooks"):
        if _may_drain(facts) and not facts.get("fleet_hooks_finished"):
            return True

    if has_started and _has_open_outage(facts, outcome) and can_stay_out(facts, direction):
        return True
    was_out: bool | None = facts.get("fleet_found_out")
    if was_out is not False and not _has_returned(outcome):
        return was_out
    if facts.get("fleet_found_hooks") and not facts.get("fleet_hook_files"):  # this run lacks the hooks
        return None
    return False


def _may_drain(facts: Facts) -> bool:
    if facts.get("fleet_lock_lost"):  # which has removed the hooks from the run
        return "before_node" in configured(facts["fleet_request"])
    return "before_node" in facts.get("fleet_hook_files", {})


def _has_returned(outcome: Outcome) -> bool:
    if outcome.get("phase") == "health":  # it was checked because it had succeeded
        return True
    return succeeded(outcome) or outcome.get("status") in ("rolled_back", "rollback_unverified")


def _has_open_outage(facts: Facts, outcome: Outcome) -> bool:
    if _has_returned(outcome):
        return False
    outage: Outage = facts.get("fleet_outage") or {}
    if outage.get("since") or facts.get("fleet_out_of_service"):
        return True
    return BY_ROLE[facts["fleet_role"]].has_failed_over(facts)

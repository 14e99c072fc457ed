# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Applies the verdict rule (module_utils/_verdict.py) to the outcome of a node.

The functions take the facts of one host, as in hostvars.
"""

from __future__ import annotations

from ...module_utils._verdict import ACCEPT_PARTIAL, accepted_ids, coverage, gaps, objection, summary
from .._records import Facts, NodeSummary, Outcome, Verification

__all__ = ["accepted_ids", "coverage", "objection", "summary"]


def comparison(facts: Facts) -> Verification:
    """Return the host's comparison record, marked with what the user accepted by name."""
    record: Verification = {**(facts.get("fleet_fingerprint") or {})}
    accept = accepted_ids((facts.get("fleet_wish") or {}).get("accept"))
    if gaps(record) and ACCEPT_PARTIAL in accept:
        record["partial_accepted"] = True
    # data-missing covers what preflight reported about an earlier change, never a loss during this run.
    if record.get("differences") and "data-missing" in accept and _status(facts) == "nothing":
        record["differences_accepted"] = True
    return record


def node_objection(facts: Facts) -> str:
    """Return why the run must not continue past this host, or "".

    No comparison is due yet on a node that was not changed, waits for the user, or is compared after the last node of its cluster.
    """
    record = comparison(facts)
    node: NodeSummary = facts.get("fleet_node") or {}
    unchanged = _status(facts) == "nothing" or facts.get("fleet_untouched")
    deferred = facts.get("fleet_waiting") or node.get("compared_with_cluster")
    data = "" if not record and (unchanged or deferred) else objection(record)
    return " ".join(filter(None, [data, _service(facts).get("objection"), _package_objection(facts)]))


def _service(facts: Facts) -> Facts:
    """Return the result of node_service that the role registered, or {}."""
    return facts.get("fleet_service") or {}


def _package_objection(facts: Facts) -> str:
    """The old version serves although its package script failed, so the package needs attention."""
    return str((facts.get("fleet_swap") or {}).get("unconfigured") or "")


def passes_gate(facts: Facts) -> bool:
    """Return whether the nodes that wait for this host may start."""
    return _status(facts) in ("done", "nothing") and not node_objection(facts)


def failure(facts: Facts, reason: str) -> Outcome:
    """Return the outcome of a failed upgrade: unverified if the only problem is an incomplete comparison, else failed."""
    if "after_node" in facts.get("fleet_hooks_failed", ()):  # the hook recorded the actual error
        reason = facts["fleet_outcome"]["reason"]
    found, phase = node_objection(facts), facts["fleet_phase_entered"]
    result = coverage(comparison(facts))
    incomplete = (result == "partly" and phase != "upgrade") or (result == "not_compared" and reason == found)
    if problems := {one["id"] for one in _service(facts).get("findings", ())}:
        incomplete = problems == {ACCEPT_PARTIAL} and result != "differs"
    return {"status": "unverified" if found and incomplete else "failed", "phase": phase, "reason": reason}


def rollback_outcome(facts: Facts, error: str = "") -> Outcome:
    """Return the outcome of a rollback. error is why the role's rollback failed, empty if it succeeded."""
    upgrade: Outcome = facts.get("fleet_failure") or {}
    status = _rollback_status(facts, error)
    if status == "nothing":
        return {"status": status, "phase": "verify", "reason": "The interrupted run had not changed the node."}
    problem = error or node_objection(facts)
    if upgrade and problem:
        problem = f"{'The rollback failed too' if status == 'rollback_failed' else 'After the rollback'}: {problem}"
    return {
        "status": status,
        "phase": upgrade.get("phase", "rollback"),
        "reason": " ".join(filter(None, [upgrade.get("reason"), problem])),
        "downtime": (facts.get("fleet_swap") or {}).get("downtime"),
    }


def _rollback_status(facts: Facts, error: str) -> str:
    if error and not _only_comparison_failed(facts):
        return "rollback_failed"
    if node_objection(facts):
        # Recovery finishes a one-way change instead of rolling it back.
        return "unverified" if facts["fleet_plan_node"]["one_way"] else "rollback_unverified"
    if facts.get("fleet_failure"):
        return "rolled_back"
    return "nothing" if facts.get("fleet_untouched") else "done"


def _only_comparison_failed(facts: Facts) -> bool:
    """A rollback compares last, so a comparison record shows that the old version responded."""
    record = comparison(facts)
    started = (facts.get("fleet_swap") or {}).get("outcome") not in ("failed", "swapped")
    differs = (record and objection(record)) or _service(facts).get("objection")
    return bool(started and not facts.get("fleet_out_of_service") and differs)


def _status(facts: Facts) -> str:
    outcome: Outcome = facts.get("fleet_outcome") or {}
    return outcome.get("status") or ""

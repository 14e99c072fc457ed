# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Applies the verdict rule (module_utils/_verdict.py) to the outcome of a node.

A node has an objection if its data differs, was not compared, or was only partly compared without the user accepting
that; if its service comparison objects; or if a package script failed. Such a node does not let later nodes start.
A failed upgrade is "unverified" if only the comparison is incomplete, and otherwise "failed". A rollback is
"rollback_failed" if it raised an error, unless the old version serves and only a comparison objects.

The functions take the facts of one host, as in hostvars. They compare nothing themselves, and trust what the role set.
"""

from __future__ import annotations

from collections.abc import Sequence

from ...module_utils._verdict import ACCEPT_PARTIAL, accepted_ids, coverage, gaps, objection
from .._records import Facts
from .._records.change import Outcome, Service, Swap, Verification
from .._records.node import NodeSummary
from .._records.plan import PlanEntry
from .._records.run import HostSettings


def comparison(facts: Facts) -> Verification:
    """Return the host's comparison record, marked with what the user accepted by name."""
    record: Verification = {**(facts.get("fleet_fingerprint") or {})}
    if not gaps(record) and not record.get("differences"):  # each wave would read the settings of all earlier nodes
        return record
    settings: HostSettings = facts.get("fleet_request") or {}
    accepted = accepted_ids(settings.get("accept"))
    if gaps(record) and ACCEPT_PARTIAL in accepted:
        record["partial_accepted"] = True
    # data-missing covers what preflight reported about an earlier change, never a loss during this run.
    if record.get("differences") and "data-missing" in accepted and _status(facts) == "nothing":
        record["differences_accepted"] = True
    return record


def node_objection(facts: Facts) -> str:
    """Return why the run must not continue past this host, or ""."""
    objections = []
    record = comparison(facts)
    if record or _is_comparison_due(facts):
        objections.append(objection(record))
    objections.append(_service(facts).get("objection") or "")
    # The old version serves although its package script failed, so the package needs attention.
    objections.append(str(_swap(facts).get("unconfigured") or ""))
    return _join(objections)


def _is_comparison_due(facts: Facts) -> bool:
    """Return whether the host must have a comparison record by now."""
    if _status(facts) == "nothing" or facts.get("fleet_untouched"):  # it was not changed
        return False
    if facts.get("fleet_waiting"):  # for the user
        return False
    node: NodeSummary = facts.get("fleet_node") or {}
    return not node.get("compared_with_cluster")  # that happens after the cluster's last node


def acceptable_ids(facts: Facts) -> list[str]:
    """Return the ids with which fleet_accept would excuse what has failed on this host."""
    ids = set(facts.get("fleet_acceptable") or ())
    service = _service(facts)
    if service.get("objection"):
        ids.update(finding["id"] for finding in service.get("findings", ()))
    record = comparison(facts)
    if coverage(record) == "partly" and objection(record):
        ids.add(ACCEPT_PARTIAL)
    return sorted(ids)


def passes_gate(facts: Facts) -> bool:
    """Return whether the nodes that wait for this host may start."""
    return _status(facts) in ("done", "nothing") and not node_objection(facts)


def failure(facts: Facts, reason: str) -> Outcome:
    """Return the outcome of an upgrade that failed for a reason."""
    if "after_node" in facts.get("fleet_hooks_failed", ()):  # the hook recorded the actual error
        outcome: Outcome = facts["fleet_outcome"]
        reason = outcome["reason"]
    status = "unverified" if _is_only_incomplete(facts, reason) else "failed"
    return {"status": status, "phase": facts["fleet_phase_entered"], "reason": reason}


def _is_only_incomplete(facts: Facts, reason: str) -> bool:
    """Return whether the only problem of a failed upgrade is an incomplete comparison."""
    node_problem = node_objection(facts)
    if not node_problem:
        return False
    data_coverage = coverage(comparison(facts))
    if service_problems := {finding["id"] for finding in _service(facts).get("findings", ())}:
        return service_problems == {ACCEPT_PARTIAL} and data_coverage != "differs"
    if data_coverage == "partly":
        return facts["fleet_phase_entered"] != "upgrade"
    # Any early failure leaves the data uncompared, so that must also be what failed the node.
    return data_coverage == "not_compared" and reason == node_problem


def rollback_outcome(facts: Facts, error: str = "") -> Outcome:
    """Return the outcome of a rollback. error is why the role's rollback failed, empty if it succeeded."""
    status = _rollback_status(facts, error)
    if status == "nothing":
        return {"status": status, "phase": "verify", "reason": "The interrupted run had not changed the node."}

    failed_upgrade: Outcome = facts.get("fleet_failure") or {}
    problem = error or node_objection(facts)
    if failed_upgrade and problem:
        introduction = "The rollback failed too" if status == "rollback_failed" else "After the rollback"
        problem = f"{introduction}: {problem}"
    return {
        "status": status,
        "phase": failed_upgrade.get("phase", "rollback"),
        "reason": _join([failed_upgrade.get("reason", ""), problem]),
        "downtime": _swap(facts).get("downtime"),
    }


def _rollback_status(facts: Facts, error: str) -> str:
    if error and not _only_comparison_failed(facts):
        return "rollback_failed"
    if node_objection(facts):
        # Recovery finishes a one-way change instead of rolling it back.
        entry: PlanEntry = facts["fleet_plan_node"]
        return "unverified" if entry["one_way"] else "rollback_unverified"
    if facts.get("fleet_failure"):
        return "rolled_back"
    return "nothing" if facts.get("fleet_untouched") else "done"


def _only_comparison_failed(facts: Facts) -> bool:
    """Return whether a rollback that raised an error has left the old version in service."""
    if _swap(facts).get("outcome") in ("failed", "swapped") or facts.get("fleet_out_of_service"):
        return False
    # A rollback compares last, so the result of a comparison shows that the old version responded.
    record = comparison(facts)
    if record and objection(record):
        return True
    return bool(_service(facts).get("objection"))


def _join(sentences: Sequence[str]) -> str:
    """Join the sentences that are not empty."""
    return " ".join(sentence for sentence in sentences if sentence)


def _service(facts: Facts) -> Service:
    """Return the result of node_service that the role registered, or {}."""
    return facts.get("fleet_service") or {}


def _swap(facts: Facts) -> Swap:
    return facts.get("fleet_swap") or {}


def _status(facts: Facts) -> str:
    outcome: Outcome = facts.get("fleet_outcome") or {}
    return outcome.get("status") or ""

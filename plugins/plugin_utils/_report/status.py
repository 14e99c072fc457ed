# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derives a node's status from evidence.

A node's own outcome is believed unless its evidence contradicts it. "done" requires a data comparison that is complete
and shows no difference, unless the operator accepted the gap or the difference. Neither "done" nor "nothing" survives a
last verification or rollback phase that did not succeed, and outside a dry run "nothing" requires a verification.

A node without an outcome gets its status from the plan and its timeline, and is never "done". One that had started to
change is "unknown". Only what the nodes reported is known here: no node is asked again.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from ...module_utils._evidence import INTERRUPTED
from ...module_utils._verdict import coverage, depth, objection
from .._records.change import DEADLINE
from .records import AnyFinding, Evidence, NodeReport, Phase, PlanEntryReport, PlanReport, RunDetails

GOOD = ("done", "nothing")
WAITING = ("planned", "later", "waiting")
# In report order, worst first.
BAD = (
    "rollback_failed",
    "failed",
    "relapsed",
    "unreachable",
    "unknown",
    "rollback_unverified",
    "unverified",
    "rolled_back",
    "refused",
    "held",
)
STATUSES = (*BAD, *WAITING, *GOOD)
# A held node only waits for a node with one of these.
FAILURES = tuple(status for status in BAD if status != "held")
# A node with one of these took no part in its wave.
NOT_STARTED = ("refused", "held", "planned", "later")

# A node that entered one of these phases counts as changed.
_CHANGING_PHASES = ("upgrade", "restart", "verify", "rollback")


class Result(NamedTuple):
    """One of STATUSES, and the reason for it."""

    status: str
    reason: str | None
    reason_kind: str | None = None


def is_dry(run: RunDetails) -> bool:
    """Return whether the run was in check mode or plan only."""
    return run["check"] or run["plan_only"]


def is_rollback(plan: PlanReport | None) -> bool:
    """Return whether the run is a rollback or recovery. A run without a plan counts as an upgrade."""
    return plan is not None and plan["direction"] in ("rollback", "recover")


def is_restart(plan: PlanReport | None) -> bool:
    return plan is not None and plan["direction"] == "restart"


def is_refused(plan: PlanReport | None) -> bool:
    """Return whether a plan was made, and refused."""
    return plan is not None and plan["verdict"] == "refused"


def is_provisional(plan: PlanReport | None, nodes: Sequence[NodeReport]) -> bool:
    """Return whether this is the report that a run writes at its start."""
    if plan is not None or not nodes:
        return False
    return all(node["status"] == "unknown" and node["outcome"] for node in nodes)


def missed_deadline(node: NodeReport) -> bool:
    """Return whether fleet_deadline postponed a node, and not a pause or the replacement of a canary."""
    return node["status"] == "later" and node["reason_kind"] == DEADLINE


def is_restored(node: NodeReport, in_rollback: bool) -> bool:
    """Return whether a swap has started the old version. In a rollback or a recovery, an earlier run's swap counts."""
    if not node["swap"]:
        return False
    outcome = node["swap"]["outcome"]
    if outcome == "restored":
        return True
    return in_rollback and outcome == "unchanged" and not node["one_way"]


def was_reversed(node: NodeReport, in_rollback: bool) -> bool:
    """Return whether a requested rollback has failed, and the node has returned to the new version."""
    if not in_rollback or node["one_way"] or not node["swap"]:
        return False
    return node["swap"]["outcome"] == "swapped"


def was_changed(node: Evidence) -> bool:
    """Return whether the run started to change a node."""
    return any(entry["phase"] in _CHANGING_PHASES for entry in _entered_phases(node))


def was_restarted(node: NodeReport) -> bool:
    """Return whether the playbook restart has started a node's server again, whatever has failed afterwards."""
    entry = _last_entry(node, "restart")
    return entry is not None and entry["status"] == "ok"


def may_have_changed(node: NodeReport) -> bool:
    """Return whether the report must not say that a node is unchanged."""
    return node["status"] in ("done", "relapsed", "unknown") or was_changed(node)


def took_its_turn(node: NodeReport) -> bool:
    """Return whether a node took part in its wave."""
    return bool(node["wave"]) and node["status"] not in NOT_STARTED and node["phase"] != "stage"


def started_waves(nodes: Sequence[NodeReport]) -> set[int]:
    """Return the numbers of the waves that ran, or are under way."""
    return {node["wave"] for node in nodes if node["wave"] and took_its_turn(node)}


def is_fully_verified(node: NodeReport) -> bool:
    """Return whether all of a node's data was verified by content: not a part of it, its counts or its metadata."""
    if node["accepted_loss"] or not node["fingerprint"]:
        return False
    return node["data"] == "same" and depth(node["fingerprint"]) == "content"


def stops(finding: AnyFinding) -> bool:
    """Return whether a finding stops the run."""
    return finding["severity"] in ("error", "blocker") and not finding["accepted"]


def phase_status(entry: Phase) -> str:
    """Return ok, failed, skipped or unfinished. An unrecognized status counts as failed."""
    status = entry["status"]
    if status in ("failed", "skipped", "unfinished"):
        return status
    if entry["started"] is not None and entry["ended"] is None:
        return "unfinished"
    return "ok" if status == "ok" else "failed"


def last_phase(node: Evidence) -> str | None:
    """Return the last phase that a node is known to have entered."""
    entered = _entered_phases(node)
    return entered[-1]["phase"] if entered else None


def _entered_phases(node: Evidence) -> list[Phase]:
    return [entry for entry in node["timeline"] if entry["status"] != "skipped"]


def _last_entry(node: Evidence, phase: str) -> Phase | None:
    """Return the node's latest timeline entry for a phase."""
    entries = [entry for entry in _entered_phases(node) if entry["phase"] == phase]
    return entries[-1] if entries else None


def derive_status(node: Evidence, planned: PlanEntryReport, plan: PlanReport | None, dry: bool) -> Result:
    """Return a node's status and reason. planned is its plan entry, which may be empty."""
    outcome = node["outcome"]
    if not outcome or not outcome["status"]:
        return _without_outcome(node, planned, plan, dry)
    status = outcome["status"]
    if status not in STATUSES:
        return Result("unknown", f"The outcome '{status}' is not recognized")

    overruled = _check_comparison(node, status, plan)
    if overruled is None:
        overruled = _check_timeline(node, status, dry)
    if overruled is None:
        overruled = _require_comparison(node, status, planned, plan)
    if overruled is not None:
        return overruled
    return Result(status, outcome["reason"] or planned["reason"], outcome["reason_kind"] or planned["reason_kind"])


def _check_comparison(node: Evidence, status: str, plan: PlanReport | None) -> Result | None:
    """Overrule a good or waiting outcome whose comparison is partial or differs, unless that was accepted."""
    # The outcome cannot account for it: in a cluster, the comparison arrives after the outcome.
    if status not in (*GOOD, "waiting"):
        return None
    comparison = node["fingerprint"]
    if not comparison or coverage(comparison) == "not_compared":
        return None
    problem = objection(comparison)
    if not problem:
        return None
    if status == "done" and is_rollback(plan):
        return Result("rollback_unverified", problem)
    if comparison["differences"] and not comparison["differences_accepted"]:
        return Result("failed", f"The data differs: {comparison['differences'][0]}")
    return Result("unverified", problem)


def _check_timeline(node: Evidence, status: str, dry: bool) -> Result | None:
    """Overrule a successful outcome that the node's timeline does not support."""
    if status not in GOOD:
        return None
    for phase, label in (("verify", "verification"), ("rollback", "rollback")):
        entry = _last_entry(node, phase)
        if entry and entry["status"] != "ok":
            return Result("failed", f"Its {label} did not succeed: {entry['detail'] or 'no details were reported'}")
    if status == "nothing" and not dry:
        ended_in_verify = node["outcome"] and node["outcome"]["phase"] == "verify"
        if not ended_in_verify and _last_entry(node, "verify") is None:
            return Result("unknown", "No change was needed, but the node was not verified")
    return None


def _require_comparison(
    node: Evidence, status: str, planned: PlanEntryReport, plan: PlanReport | None
) -> Result | None:
    """Overrule "done" for a node that was changed and never compared."""
    if status != "done" or coverage(node["fingerprint"]) != "not_compared":
        return None
    members = []
    if plan:
        members = [entry for entry in plan["nodes"] if entry["cluster"] == planned["cluster"]]
    if any(member["state"] == "later" for member in members):
        reason = "The data is compared after the last node of the cluster, and the run paused before that node"
        return Result("waiting", reason)
    if any(finding["id"] == "verification-deferred" for finding in node["findings"]):
        return Result("waiting", "The data is not verified yet; finish with a run on the whole cluster")

    reason = objection(node["fingerprint"])
    if len(members) > 1:
        reason += " A cluster's data is compared once all of its nodes run the same version."
    return Result("rollback_unverified" if is_rollback(plan) else "unverified", reason)


def _without_outcome(node: Evidence, planned: PlanEntryReport, plan: PlanReport | None, dry: bool) -> Result:
    """Derive the status of a node without an outcome from the plan and its timeline."""
    state = planned["state"]
    if state in ("refused", "later"):
        return Result(state, planned["reason"], planned["reason_kind"])
    if was_changed(node):
        return Result("unknown", f"No result was reported after it entered the phase {last_phase(node)}")
    if plan is None or is_refused(plan):
        for own_finding in node["findings"]:
            if own_finding["id"] == INTERRUPTED:
                return Result("refused", own_finding["message"])
    if plan is None:
        return Result("held", "No plan was made, so the node was not changed")
    if is_refused(plan):
        for finding in plan["findings"]:
            if finding["node"] == planned["name"] and stops(finding):
                return Result("refused", finding["message"])
        return Result("held", "The plan was refused, so the node was not changed")
    if dry and state == "upgrade":
        return Result("planned", planned["reason"])
    if dry and state == "nothing":
        return Result("nothing", planned["reason"])
    if state is None:
        return Result("unknown", "It is not part of the plan")
    if _was_only_staged(node):
        return Result("held", "It was staged, but not started")
    phase = last_phase(node)
    if phase:
        return Result("unknown", f"No outcome was reported; the last phase seen was {phase}")
    return Result("unknown", "The node reported no result")


def _was_only_staged(node: Evidence) -> bool:
    """Return whether successful staging was the node's last phase."""
    entered = _entered_phases(node)
    if not entered:
        return False
    last = entered[-1]
    return last["phase"] == "stage" and last["status"] == "ok"

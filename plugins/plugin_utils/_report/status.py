# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derives a node's status from evidence. An unverified node is never done."""

from __future__ import annotations

from collections.abc import Sequence

from ...module_utils._verdict import coverage, depth, objection
from .._records import Facts

GOOD = ("done", "nothing")
WAITING = ("planned", "later", "waiting")
# In report order, worst first.
BAD = (
    "rollback_failed",
    "failed",
    "unreachable",
    "unknown",
    "rollback_unverified",
    "unverified",
    "rolled_back",
    "refused",
    "held",
)
STATUSES = (*BAD, *WAITING, *GOOD)

# A node that entered one of these phases counts as changed.
_CHANGING = ("upgrade", "verify", "rollback")


def is_dry(run: Facts) -> bool:
    """Return whether the run was in check mode or plan only."""
    return bool(run["check"] or run["plan_only"])


def is_rollback(plan: Facts | None) -> bool:
    """Return whether the run is a rollback or recovery. A run without a plan counts as an upgrade."""
    return plan is not None and plan["direction"] != "upgrade"


def is_provisional(plan: Facts | None, nodes: Sequence[Facts]) -> bool:
    """Return whether this is the report that a run writes at its start."""
    return plan is None and bool(nodes) and all(node["status"] == "unknown" and node["outcome"] for node in nodes)


def missed_deadline(node: Facts) -> bool:
    """Return whether fleet_deadline postponed a node. fleet_pause_after does so in the plan, before the gate."""
    return bool(node["status"] == "later" and node["phase"] == "gate")


def is_restored(node: Facts, back: bool) -> bool:
    """Return whether a swap has started the old version. In a rollback or a recovery, an earlier run's swap counts too."""
    outcome = (node["swap"] or {}).get("outcome")
    return outcome == "restored" or (back and outcome == "unchanged" and not node["one_way"])


def was_changed(node: Facts) -> bool:
    """Return whether the run started to change a node."""
    return any(entry["phase"] in _CHANGING and entry["status"] != "skipped" for entry in node["timeline"])


def phase_status(entry: Facts) -> str:
    """Return ok, failed, skipped or unfinished. An unrecognized status counts as failed."""
    status: str | None = entry["status"]
    if status in ("failed", "skipped", "unfinished"):
        return status
    if entry["started"] is not None and entry["ended"] is None:
        return "unfinished"
    return "ok" if status == "ok" else "failed"


def _was_only_staged(node: Facts) -> bool:
    """Return whether successful staging was the node's last phase."""
    entered = [entry for entry in node["timeline"] if entry["status"] != "skipped"]
    return bool(entered) and entered[-1]["phase"] == "stage" and entered[-1]["status"] == "ok"


def last_phase(node: Facts) -> str | None:
    """Return the last phase that a node is known to have entered."""
    return next((entry["phase"] for entry in reversed(node["timeline"]) if entry["status"] != "skipped"), None)


def derive_status(node: Facts, planned: Facts, plan: Facts | None, dry: bool) -> tuple[str, str | None]:
    """Return a node's status and reason. planned is its plan entry, which may be empty."""
    outcome = node["outcome"] or {"status": None, "reason": None}
    status, reason = outcome["status"], outcome["reason"]
    if not status:
        return _unreported(node, planned, plan, dry)
    if status not in STATUSES:
        return "unknown", f"The outcome '{status}' is not recognized"
    override = (
        _check_comparison(node, status, plan)
        or _check_timeline(node, status, dry)
        or _require_comparison(node, status, planned, plan)
    )
    return override or (status, reason or planned.get("reason"))


def _check_comparison(node: Facts, status: str, plan: Facts | None) -> tuple[str, str] | None:
    """Overrule a good outcome whose comparison is partial or differs. In a cluster, the comparison arrives after the outcome."""
    record = node["fingerprint"]
    if status not in (*GOOD, "waiting") or coverage(record) == "not_compared" or not objection(record):
        return None
    if status == "done" and is_rollback(plan):
        return "rollback_unverified", objection(record)
    if record["differences"] and not record["differences_accepted"]:
        return "failed", f"The data differs: {record['differences'][0]}"
    return "unverified", objection(record)


def _require_comparison(node: Facts, status: str, planned: Facts, plan: Facts | None) -> tuple[str, str] | None:
    """Overrule "done" for a node that was changed and never compared."""
    if status != "done" or coverage(node["fingerprint"]) != "not_compared":
        return None
    peers = [row for row in (plan["nodes"] if plan else []) if row["cluster"] == planned.get("cluster")]
    if any(row["state"] == "later" for row in peers):
        return "waiting", "The data is compared after the last node of the cluster, and the run paused before that node"
    if any(one["id"] == "verification-deferred" for one in node["findings"]):
        return "waiting", "The data is not verified yet; finish with a run on the whole cluster"
    hint = " A cluster's data is compared once all of its nodes run the same version." if len(peers) > 1 else ""
    return "rollback_unverified" if is_rollback(plan) else "unverified", objection(node["fingerprint"]) + hint


def _check_timeline(node: Facts, status: str, dry: bool) -> tuple[str, str] | None:
    """Overrule a successful outcome that the node's timeline does not support."""
    if status not in GOOD:
        return None
    for phase, label in (("verify", "verification"), ("rollback", "rollback")):
        last = _last(node, phase)
        if last and last["status"] != "ok":
            return "failed", f"Its {label} did not succeed: {last['detail'] or 'no details were reported'}"
    if status == "nothing" and not _last(node, "verify") and node["outcome"]["phase"] != "verify" and not dry:
        return "unknown", "No change was needed, but the node was not verified"
    return None


def _last(node: Facts, phase: str) -> Facts | None:
    """Return the node's latest timeline entry for a phase."""
    entered = [entry for entry in node["timeline"] if entry["phase"] == phase and entry["status"] != "skipped"]
    return entered[-1] if entered else None


def stops(finding: Facts) -> bool:
    """Return whether a finding stops the run."""
    return finding["severity"] in ("error", "blocker") and not finding["accepted"]


def _unreported(node: Facts, planned: Facts, plan: Facts | None, dry: bool) -> tuple[str, str | None]:
    """Derive the status of a node without an outcome from the plan and its timeline."""
    state = planned.get("state")
    if state in ("refused", "later"):
        return state, planned["reason"]
    if was_changed(node):
        return "unknown", f"No result was reported after it entered the phase {last_phase(node)}"
    if plan is None:
        return "held", "No plan was made, so the node was not changed"
    if plan["verdict"] == "refused":
        own = [finding for finding in plan["findings"] if finding["node"] == planned.get("name") and stops(finding)]
        if own:
            return "refused", own[0]["message"]
        return "held", "The plan was refused, so the node was not changed"
    if dry and state in ("upgrade", "nothing"):
        return ("planned" if state == "upgrade" else "nothing"), planned["reason"]
    if state is None:
        return "unknown", "It is not part of the plan"
    if _was_only_staged(node):
        return "held", "It was staged, but not started"
    phase = last_phase(node)
    seen = f"No outcome was reported; the last phase seen was {phase}" if phase else "The node reported no result"
    return "unknown", seen


def is_fully_verified(node: Facts) -> bool:
    """Return whether all of a node's data was verified by content: not a part of it, its counts or its metadata."""
    return bool(node["data"] == "same" and depth(node["fingerprint"]) == "content")

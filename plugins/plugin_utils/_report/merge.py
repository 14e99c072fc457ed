# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Merges the reports of several jobs into one.

A node that is in several reports gets its result from the run that ended last, but a dry run never replaces a real one.
If any node has a real result, those that were only planned become "unknown": no job reported their upgrade. Statuses,
verdict and advice are then recomputed. The result is unfinished if any node's result comes from an unfinished run.

The merge is refused if a slice is missing, if a report has no nodes, or if the remaining plans differ in direction.
It cannot notice a missing job that was not a slice.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import zip_longest

from ...module_utils._errors import FleetError
from . import out_of_service
from .model import build
from .records import NodeOutcome, NodeReport, OutOfService, PlanReport, Report, RunDetails
from .status import GOOD, is_dry

# A slice is named NUMBER/COUNT. A longer count is ignored.
_MAX_COUNT_DIGITS = 4


def merge(reports: Sequence[Report]) -> Report:
    """Return one report with each node's latest result."""
    _require_all_slices(reports)
    ordered = sorted(reports, key=_precedence)
    report_of_node = {}
    for report in ordered:
        if not report["nodes"]:
            raise FleetError(f"Run {report['run']['id']} has no nodes to merge: {report['verdict']}")
        for node in report["nodes"]:
            report_of_node[node["name"]] = report

    parts = []
    for report in ordered:
        names = {node["name"] for node in report["nodes"] if report_of_node[node["name"]] is report}
        if names:
            parts.append(_reduced_to(names, report))

    run = _merged_run(parts, _still_out(ordered))
    nodes = []
    for part in parts:
        may_be_planned = run["plan_only"] or part["run"]["unfinished"]
        nodes += [_with_outcome(node, may_be_planned) for node in part["nodes"]]
    plan = _merged_plan([part["plan"] for part in parts if part["plan"]])
    return build(run, plan, nodes)


def _precedence(report: Report) -> tuple[bool, float]:
    """Return the sort key with which the report that wins comes last."""
    is_real = not is_dry(report["run"])
    return is_real, report["run"]["ended"] or 0


def _require_all_slices(reports: Sequence[Report]) -> None:
    present = {report["run"]["slice"] for report in reports if report["run"]["slice"]}
    counts = set()
    for name in present:
        _number, _slash, count = name.partition("/")
        if count.isdecimal() and len(count) <= _MAX_COUNT_DIGITS:
            counts.add(int(count))
    expected: set[str] = set()
    for total in counts:
        expected.update(f"{number}/{total}" for number in range(1, total + 1))
    missing = sorted(expected - present)
    if missing:
        raise FleetError(f"There is no report of slice {', '.join(missing)}", "a report of every slice")


def _reduced_to(names: set[str], report: Report) -> Report:
    """Return a report with only the named nodes."""
    plan = report["plan"]
    if plan:
        plan = _plan_reduced_to(names, plan)
    nodes = [node for node in report["nodes"] if node["name"] in names]
    return {**report, "plan": plan, "nodes": nodes}


def _plan_reduced_to(names: set[str], plan: PlanReport) -> PlanReport:
    entries = [entry for entry in plan["nodes"] if entry["name"] in names]
    waves = []
    for wave in plan["waves"]:
        waves.append([name for name in wave if name in names])
    # A finding without a node concerns the whole run.
    findings = [finding for finding in plan["findings"] if not finding["node"] or finding["node"] in names]
    return {**plan, "nodes": entries, "waves": waves, "findings": findings}


def _with_outcome(node: NodeReport, may_be_planned: bool) -> NodeReport:
    """Return a node with an outcome, so that the merged report keeps a status that followed from the job's own plan."""
    if node["status"] == "planned" and not may_be_planned:
        return {**node, "outcome": _outcome("unknown", None, "It was planned, but no job reported its upgrade")}
    if node["outcome"]:
        return node
    return {**node, "outcome": _outcome(node["status"], node["phase"], node["reason"], node["reason_kind"])}


def _outcome(status: str, phase: str | None, reason: str | None, reason_kind: str | None = None) -> NodeOutcome:
    return {
        "status": status,
        "phase": phase,
        "reason": reason,
        "reason_kind": reason_kind,
        "acceptable": [],
        "downtime": None,
        "downtime_at_least": False,
        "upgrade_seconds": None,
    }


def _still_out(ordered: Sequence[Report]) -> list[OutOfService]:
    entries: list[OutOfService] = []
    for report in ordered:
        entries = _out_after(entries, report)
    return entries


def _out_after(earlier: Sequence[OutOfService], report: Report) -> list[OutOfService]:
    """Return a report's nodes that are out of service, and the earlier ones that it does not show to serve."""
    own = report["run"]["out_of_service"]
    settled = {node["name"] for node in report["nodes"] if node["status"] in (*GOOD, "rolled_back")}
    settled.update(out_of_service.hosts(own))
    return out_of_service.narrowed(earlier, lambda name: name not in settled) + own


def _merged_run(reports: Sequence[Report], absent: list[OutOfService]) -> RunDetails:
    runs = [report["run"] for report in reports]
    starts = [run["started"] for run in runs if run["started"]]
    ends = [run["ended"] for run in runs if run["ended"]]
    undone = set()
    continued = set()
    for run in runs:
        undone.update(run["undoes"])
        continued.update(run["continues"])
    return {
        "id": _joined(run["id"] for run in runs),
        "undoes": sorted(undone),
        "continues": sorted(continued),
        "out_of_service": absent,
        "controller": _joined(run["controller"] for run in runs),
        "user": _joined(run["user"] for run in runs),
        "collection_version": _joined(run["collection_version"] for run in runs),
        "path": _joined(run["path"] for run in runs),
        "started": min(starts, default=None),
        "ended": max(ends, default=None),
        "plan_only": all(is_dry(run) for run in runs),
        "check": False,
        "slice": None,
        "unfinished": any(report["outcome"] == "unfinished" for report in reports),
    }


def _merged_plan(plans: Sequence[PlanReport]) -> PlanReport | None:
    if not plans:
        return None
    if len({plan["direction"] for plan in plans}) > 1:
        raise FleetError(
            f"The reports are of different operations: {_joined(plan['direction'] for plan in plans)}",
            remedy="merge each kind separately",
        )
    entries = []
    findings = []
    notes = []
    release_notes = []
    for plan in plans:
        entries += plan["nodes"]
        findings += plan["findings"]
        notes += plan["notes"]
        release_notes += plan["release_notes"]
    return {
        **plans[0],
        "nodes": entries,
        "findings": findings,
        "path": _joined(plan["path"] for plan in plans),
        "waves": _merged_waves(plans),
        "notes": list(dict.fromkeys(notes)),
        "release_notes": list(dict.fromkeys(release_notes)),
        "verdict": _merged_verdict(plans),
        "verdict_reason": " ".join(plan["verdict_reason"] or "" for plan in plans),
    }


def _merged_waves(plans: Sequence[PlanReport]) -> list[list[str]]:
    """Join the plans' first waves, their second waves, and so on."""
    merged = []
    waves_of_plans = [plan["waves"] for plan in plans]
    for parallel_waves in zip_longest(*waves_of_plans, fillvalue=()):
        names: list[str] = []
        for wave in parallel_waves:
            names += wave
        merged.append(names)
    return merged


def _merged_verdict(plans: Sequence[PlanReport]) -> str | None:
    """Return the first of go, refused and nothing that any plan has."""
    verdicts = {plan["verdict"] for plan in plans}
    for verdict in ("go", "refused", "nothing"):
        if verdict in verdicts:
            return verdict
    return None


def _joined(values: Iterable[str | None]) -> str:
    """List the distinct values that are known."""
    return ", ".join(value for value in dict.fromkeys(values) if value)

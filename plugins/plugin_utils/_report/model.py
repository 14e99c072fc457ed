# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the content of report.json, from which the other formats are rendered.

The input is cleaned and masked (sanitize.py) and brought into shape (normalize.py). Every node that the plan or the
results name gets one entry, with a status that is derived from its evidence (status.py). Nodes are sorted worst first.

A saved report is loaded by building it again, so its statuses, verdict and advice are recomputed and not copied.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Mapping, Sequence

from ...module_utils._errors import FleetError
from ...module_utils._verdict import coverage
from .._stored_wording import add_report_fields
from .._versions import revisions_of
from . import accepted_loss, normalize, not_checked
from .advice import advice
from .clients import problems as client_problems
from .handback import handback
from .records import (
    Evidence,
    NodeFinding,
    NodeReport,
    Phase,
    PlanEntryReport,
    PlanFindingReport,
    PlanReport,
    Report,
    RunDetails,
    Totals,
)
from .reminder import with_reminder
from .run_outcome import run_outcome
from .sanitize import to_builtin, without_secrets
from .status import (
    STATUSES,
    derive_status,
    is_dry,
    is_rollback,
    last_phase,
    phase_status,
)
from .verdict import is_ok, verdict

SCHEMA = 1


def build(run: object, plan: object, nodes: object) -> Report:
    """Return the report of a run, with secrets masked. Any input may be missing."""
    inputs = without_secrets(to_builtin({"run": run, "plan": plan, "nodes": nodes}))
    the_run = normalize.read_run(inputs["run"])
    the_plan = normalize.read_plan(inputs["plan"])
    results = _node_reports(the_run, the_plan, normalize.read_nodes(inputs["nodes"]))
    report: Report = {
        "schema": SCHEMA,
        "ok": is_ok(the_run, the_plan, results),
        "outcome": run_outcome(the_run, the_plan, results),
        "verdict": verdict(the_run, the_plan, results),
        "run": {**the_run, "seconds": _duration(the_run)},
        "totals": _totals(results),
        "clients": client_problems(results),
        "not_checked": not_checked.entries(results),
        "next": advice(the_run, the_plan, results),
        "nodes": results,
        "plan": the_plan,
        "handback": handback(results),
    }
    report["next"] = with_reminder(report)
    return report


def load(text: str, origin: str) -> Report:
    """Parse a report.json. origin names the file in errors."""
    try:
        saved = json.loads(text)
    except (ValueError, RecursionError) as error:
        raise FleetError(
            f"{origin} is not JSON: {error}", "a report.json", "give the report.json of an earlier run"
        ) from error
    if not isinstance(saved, dict):
        raise _not_a_report(origin, type(saved).__name__)
    if saved.get("schema") != SCHEMA:
        raise _not_a_report(origin, saved.get("schema"))
    add_report_fields(saved)
    return build(saved.get("run"), saved.get("plan"), saved.get("nodes"))


def _not_a_report(origin: str, found: object) -> FleetError:
    return FleetError(
        f"{origin} is not a report of schema {SCHEMA} (found: {found})",
        "a report.json of this version of the collection",
        "render it with the version of the collection that wrote it",
    )


def _duration(run: RunDetails) -> float | None:
    if run["started"] is None or run["ended"] is None:
        return None
    return max(0.0, run["ended"] - run["started"])


class _PlanIndex:
    """A plan's parts by node. Each node sees only its own findings and cluster, which keeps the cost linear."""

    def __init__(self, plan: PlanReport | None, evidence: Mapping[str, Evidence]) -> None:
        self._plan = plan
        self._entries: dict[str | None, PlanEntryReport] = {}
        self._waves: dict[str, int] = {}
        self._findings: dict[str | None, list[PlanFindingReport]] = {}
        self._clusters: dict[str | None, list[PlanEntryReport]] = {}
        if plan is None:
            return

        self._entries = {entry["name"]: entry for entry in plan["nodes"]}
        for number, wave in enumerate(plan["waves"], 1):
            for name in wave:
                self._waves[name] = number
        for finding in plan["findings"]:
            self._findings.setdefault(finding["node"], []).append(finding)
        for entry in self._entries.values():
            # The run can postpone a node that the plan did not.
            if entry["name"] and _was_postponed(evidence[entry["name"]]):
                entry = {**entry, "state": "later"}
            self._clusters.setdefault(entry["cluster"], []).append(entry)

    def entry_of(self, name: str) -> PlanEntryReport:
        """Return a node's plan entry. That of a node outside the plan has no values."""
        entry = self._entries.get(name) or normalize.empty_plan_entry()
        return {**entry, "wave": self._waves.get(name)}

    def plan_for(self, name: str) -> PlanReport | None:
        """Return the plan with only the findings of a node and the entries of its cluster."""
        if self._plan is None:
            return None
        cluster = self.entry_of(name)["cluster"]
        return {**self._plan, "findings": self._findings.get(name, []), "nodes": self._clusters.get(cluster, [])}


def _was_postponed(node: Evidence) -> bool:
    return bool(node["outcome"] and node["outcome"]["status"] == "later")


def _node_reports(run: RunDetails, plan: PlanReport | None, reported: Sequence[Evidence]) -> list[NodeReport]:
    """Return all planned or reported nodes, worst status first, then in plan order."""
    evidence = _evidence_by_node(plan, reported)
    index = _PlanIndex(plan, evidence)
    results = [_node_report(node, index.entry_of(name), run, index.plan_for(name)) for name, node in evidence.items()]
    return sorted(results, key=lambda node: STATUSES.index(node["status"]))


def _evidence_by_node(plan: PlanReport | None, reported: Sequence[Evidence]) -> dict[str, Evidence]:
    """Return what each node reported, the planned nodes first. One that reported nothing gets an empty record."""
    planned_names = []
    if plan:
        planned_names = [entry["name"] for entry in plan["nodes"] if entry["name"]]
    empty_records = normalize.read_nodes([{"name": name} for name in planned_names])

    evidence = {record["name"]: record for record in empty_records}
    for node in reported:
        if node["name"]:
            timeline: list[Phase] = [{**entry, "status": phase_status(entry)} for entry in node["timeline"]]
            evidence[node["name"]] = {**node, "timeline": timeline}
    return evidence


def _node_report(node: Evidence, planned: PlanEntryReport, run: RunDetails, plan: PlanReport | None) -> NodeReport:
    """Combine a node's evidence, plan entry and status."""
    findings = _findings(node, plan)
    loss = accepted_loss.finding_ids(findings)
    if loss:
        node = accepted_loss.with_caveats(node)
    result = derive_status(node, planned, plan, is_dry(run))
    return {
        "name": node["name"],
        "cluster": node["cluster"] or planned["cluster"],
        "from": node["from"] or planned["from"],
        "to": planned["to"] or node["to"],
        "revisions": _revisions(planned, plan),
        "path": planned["path"],
        "product": planned["product"],
        "wave": planned["wave"],
        "planned": planned["state"],
        "one_way": planned["one_way"],
        "moves": planned["moves"],
        "status": result.status,
        "phase": _phase(node, result.status),
        "reason": result.reason,
        "reason_kind": result.reason_kind,
        "downtime": _downtime(node),
        "data": coverage(node["fingerprint"]),
        "accepted_loss": loss,
        "outcome": node["outcome"],
        "fingerprint": node["fingerprint"],
        "upgrade_fingerprint": node["upgrade_fingerprint"],
        "service": node["service"],
        "clients": node["clients"],
        "scheduled_work": node["scheduled_work"],
        "backup": node["backup"],
        "full_backup": node["full_backup"],
        "rollback_package": node["rollback_package"],
        "config": node["config"],
        "handback": node["handback"],
        "swap": node["swap"],
        "timeline": node["timeline"],
        "findings": findings,
    }


def _phase(node: Evidence, status: str) -> str | None:
    """Return the phase that the outcome names, or else the last one of a failed or lost node."""
    if node["outcome"] and node["outcome"]["phase"]:
        return node["outcome"]["phase"]
    if status in ("failed", "unknown"):
        return last_phase(node)
    return None


def _downtime(node: Evidence) -> float | None:
    """Return the downtime of the outcome, or else that of the swap."""
    if node["outcome"] and node["outcome"]["downtime"] is not None:
        return node["outcome"]["downtime"]
    if node["swap"]:
        return node["swap"]["downtime"]
    return None


def _revisions(planned: PlanEntryReport, plan: PlanReport | None) -> list[str]:
    """Return the package revisions before and after, if the version stays."""
    change_id = planned["backup_id"] or ""
    revisions = [revision for revision in revisions_of(change_id) if revision]
    if is_rollback(plan):
        revisions.reverse()
    return revisions


def _findings(node: Evidence, plan: PlanReport | None) -> list[NodeFinding]:
    """Return a node's distinct findings, without the key node. plan has only this node's findings."""
    findings = node["findings"]
    if plan:
        # The plan's come first, and so take precedence, because they record acceptance.
        findings = [*plan["findings"], *findings]
    distinct: dict[tuple[str | None, str | None], NodeFinding] = {}
    for finding in findings:
        identity = (finding["id"], finding["message"])
        # A repeated finding keeps its first content, and takes its last position.
        first = distinct.pop(identity, finding)
        distinct[identity] = first
    return [_without_node(finding) for finding in distinct.values()]


def _without_node(finding: NodeFinding) -> NodeFinding:
    return {
        "id": finding["id"],
        "severity": finding["severity"],
        "message": finding["message"],
        "remedy": finding["remedy"],
        "accepted": finding["accepted"],
        "kind": finding["kind"],
        "subjects": finding["subjects"],
        "amount": finding["amount"],
        "needs_review": finding["needs_review"],
    }


def _totals(nodes: Sequence[NodeReport]) -> Totals:
    """Count the nodes by status, count those that are done by comparison result, and sum the downtime."""
    by_status = Counter(node["status"] for node in nodes)
    by_comparison = Counter(node["data"] for node in nodes if node["status"] == "done")
    downtimes = [node["downtime"] for node in nodes if node["downtime"] is not None]
    return {
        "nodes": len(nodes),
        "status": {status: by_status[status] for status in STATUSES if by_status[status]},
        "data": dict(sorted(by_comparison.items())),
        "longest_downtime": max(downtimes, default=None),
        "total_downtime": sum(downtimes) if downtimes else None,
    }

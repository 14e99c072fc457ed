# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Merges the reports of several jobs into one."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import zip_longest

from ...module_utils._errors import FleetError
from .._records import Facts
from .model import build
from .records import Report
from .status import is_dry


def merge(reports: Sequence[Report]) -> Report:
    """Return one report. A node in several reports gets its latest result; a dry run never replaces a real one."""
    _require_all_slices(reports)
    ordered = sorted(reports, key=lambda report: (not is_dry(report["run"]), report["run"]["ended"] or 0))
    latest = {node["name"]: report for report in ordered for node in report["nodes"]}
    for report in ordered:
        if not report["nodes"]:
            raise FleetError(f"Run {report['run']['id']} has no nodes to merge: {report['verdict']}")
    parts = [
        _part(report, {node["name"] for node in report["nodes"] if latest[node["name"]] is report})
        for report in ordered
    ]
    parts = [part for part in parts if part["nodes"]]
    run = _run([part["run"] for part in parts])
    nodes = [_node(node, run["plan_only"]) for part in parts for node in part["nodes"]]
    return build(run, _plan([part["plan"] for part in parts if part["plan"]]), nodes)


def _require_all_slices(reports: Sequence[Facts]) -> None:
    found = {report["run"]["slice"] for report in reports if report["run"]["slice"]}
    counts = {
        int(count) for count in (name.partition("/")[2] for name in found) if count.isdecimal() and len(count) < 5
    }
    missing = sorted({f"{number}/{count}" for count in counts for number in range(1, count + 1)} - found)
    if missing:
        raise FleetError(f"There is no report of slice {', '.join(missing)}", "a report of every slice")


def _part(report: Facts, names: set[str]) -> Facts:
    """Return a report reduced to the named nodes."""
    plan = report["plan"] and {
        **report["plan"],
        "nodes": [row for row in report["plan"]["nodes"] if row["name"] in names],
        "waves": [[name for name in wave if name in names] for wave in report["plan"]["waves"]],
        "findings": [one for one in report["plan"]["findings"] if not one["node"] or one["node"] in names],
    }
    return {**report, "plan": plan, "nodes": [node for node in report["nodes"] if node["name"] in names]}


def _node(node: Facts, dry: bool) -> Facts:
    """Keep a status that followed from the job's own plan."""
    if node["status"] == "planned" and not dry:
        return {**node, "outcome": {"status": "unknown", "reason": "It was planned, but no job reported its upgrade"}}
    return {**node, "outcome": node["outcome"] or {key: node[key] for key in ("status", "phase", "reason")}}


def _run(runs: Sequence[Facts]) -> Facts:
    return {
        **{key: _joined(runs, key) for key in ("id", "controller", "user", "collection_version", "path")},
        "started": min((run["started"] for run in runs if run["started"]), default=None),
        "ended": max((run["ended"] for run in runs if run["ended"]), default=None),
        "plan_only": all(map(is_dry, runs)),
    }


def _plan(plans: Sequence[Facts]) -> Facts | None:
    if not plans:
        return None
    if len({plan["direction"] for plan in plans}) > 1:
        raise FleetError(
            f"The reports are of different operations: {_joined(plans, 'direction')}",
            remedy="merge each kind separately",
        )
    verdicts = {plan["verdict"] for plan in plans}
    waves = zip_longest(*(plan["waves"] for plan in plans), fillvalue=())
    return {
        **plans[0],
        **{key: [entry for plan in plans for entry in plan[key]] for key in ("nodes", "findings")},
        "path": _joined(plans, "path"),
        "waves": [[name for wave in parallel for name in wave] for parallel in waves],
        "notes": list(dict.fromkeys(note for plan in plans for note in plan["notes"])),
        "verdict": next((verdict for verdict in ("go", "refused", "nothing") if verdict in verdicts), None),
        "verdict_reason": " ".join(plan["verdict_reason"] or "" for plan in plans),
    }


def _joined(records: Sequence[Facts], key: str) -> str:
    return ", ".join(dict.fromkeys(record[key] for record in records if record[key]))

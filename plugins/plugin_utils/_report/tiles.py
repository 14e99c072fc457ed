# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Computes the four headline figures of report.html."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from ...module_utils._text import plural
from . import comparisons
from . import formatting as fmt
from .records import NodeReport, PlanEntryReport, PlanReport, Report, RunReport
from .status import is_fully_verified, is_restart, is_rollback, started_waves, stops, was_changed


class Tile(NamedTuple):
    """A figure, with its name above and a remark below."""

    term: str
    value: str
    note: str = ""


def tiles(report: Report) -> list[Tile]:
    """Return the figures of the plan if the run changed nothing, and otherwise those of its result."""
    plan = report["plan"]
    duration = _duration_tile(report["run"])
    if plan and not _has_changes(report):
        return [_planned_tile(plan), _findings_tile(plan), _disk_tile(plan), duration]
    return [_done_tile(report), _downtime_tile(report["nodes"]), _verified_tile(report), duration]


def _has_changes(report: Report) -> bool:
    totals = report["totals"]
    if started_waves(report["nodes"]):
        return True
    if totals["status"].get("done") or totals["longest_downtime"] is not None:
        return True
    return any(was_changed(node) for node in report["nodes"])


def _duration_tile(run: RunReport) -> Tile:
    if run["seconds"] is None:
        return Tile("Duration", "–")
    return Tile(
        "Duration", fmt.seconds(run["seconds"]), f"{fmt.clock(run['started'])} to {fmt.clock(run['ended'])} UTC"
    )


def _nodes_to_change(plan: PlanReport) -> list[PlanEntryReport]:
    return [node for node in plan["nodes"] if node["state"] == "upgrade"]


def _planned_tile(plan: PlanReport) -> Tile:
    term = "To roll back" if is_rollback(plan) else "To upgrade"
    if is_restart(plan):
        term = "To restart"
    share = f"{len(_nodes_to_change(plan))} of {len(plan['nodes'])}"
    return Tile(term, share, f"{plural(len(plan['waves']), 'wave')} planned")


def _findings_tile(plan: PlanReport) -> Tile:
    blocking = [finding for finding in plan["findings"] if stops(finding)]
    note = f"{len(blocking)} blocking" if blocking else "none blocking"
    return Tile("Preflight findings", str(len(plan["findings"])), note)


def _disk_tile(plan: PlanReport) -> Tile:
    nodes = _nodes_to_change(plan)
    if not nodes:
        return Tile("Disk needed", "–")
    largest = max(nodes, key=lambda node: node["disk_needed"] or 0)
    return Tile("Disk needed", fmt.size(largest["disk_needed"]), f"maximum, on {largest['name']}")


def _action(report: Report) -> str:
    if is_restart(report["plan"]):
        return "restarted"
    return "rolled back" if is_rollback(report["plan"]) else "upgraded"


def _done_tile(report: Report) -> Tile:
    done = [node for node in report["nodes"] if node["status"] == "done"]
    plan = report["plan"]
    note = ""
    if plan and plan["waves"]:
        started = len(started_waves(report["nodes"]))
        planned = len([wave for wave in plan["waves"] if wave])
        if started == planned:
            note = f"in {plural(planned, 'wave')}"
        else:
            note = f"{started} of {plural(planned, 'wave')} started"
    return Tile(_action(report).capitalize(), f"{len(done)} of {report['totals']['nodes']}", note)


def _downtime_tile(nodes: Sequence[NodeReport]) -> Tile:
    with_downtime = [node for node in nodes if node["downtime"] is not None]
    if not with_downtime:
        return Tile("Longest downtime", "–", "none recorded")
    longest = max(with_downtime, key=lambda node: node["downtime"] or 0)
    return Tile("Longest downtime", fmt.downtime(longest), longest["name"])


def _verified_tile(report: Report) -> Tile:
    """Count the fully verified nodes among those that were changed as planned, and say what the others lack."""
    unverified = "rollback_unverified" if is_rollback(report["plan"]) else "unverified"
    changed = [node for node in report["nodes"] if node["status"] in ("done", unverified)]
    if not changed:
        if any(node["status"] in ("unknown", "unreachable") for node in report["nodes"]):  # they may have changed
            return Tile("Data fully verified", "–", "none recorded")
        return Tile("Data fully verified", "–", f"no node was {_action(report)}")
    verified = [node for node in changed if node["status"] == "done" and is_fully_verified(node)]
    weaker_results = Counter(comparisons.data(node) for node in changed if not is_fully_verified(node))
    if weaker_results:
        note = "; ".join(f"{plural(count, 'node')}: {result}" for result, count in weaker_results.items())
    else:
        note = f"nodes {_action(report)}"
    return Tile("Data fully verified", f"{len(verified)} of {len(changed)}", note)

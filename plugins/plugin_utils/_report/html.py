# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Renders report.html, a self-contained page, from the template in the role fleet."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

import jinja2
from markupsafe import Markup

from ...module_utils._text import plural
from . import comparisons, fold, handback, out_of_service, overview
from . import formatting as fmt
from .banner import banner
from .normalize import PHASES
from .records import BackupReport, NodeReport, PlanEntryReport, PlanReport, PlanStepReport, Report
from .sections import Sections
from .status import (
    FAILURES,
    is_provisional,
    is_restart,
    is_rollback,
)
from .swap_chart import swap_steps
from .tiles import tiles
from .timeline import (
    NARROW,
    WIDE,
    outages,
    start_time,
    style,
    timed_phases,
    timeline,
)
from .wave_chart import failed_nodes, wave_chart

TEMPLATES = Path(__file__).resolve().parents[3] / "roles/fleet/templates"

_SEVERITY_TONES = {"error": "bad", "blocker": "bad", "warning": "warn"}
_PHASE_TONES = {"ok": "good", "failed": "bad", "skipped": "wait", "unfinished": "bad"}
_MAIN_COUNTS = ("databases", "measurements", "series", "values", "documents")
_SOURCES = {
    "given": "fleet_rollback_package",
    "cache": "found in the node's package cache",
    "image": "saved from the running container",
    "rebuilt": "rebuilt from the files on the node",
}
_ACTIONS: dict[str | None, str] = {"nothing": "verify only", "refused": "refused", "later": "postponed"}

# The maximum number of failed nodes whose details start expanded.
_MAX_EXPANDED = 5


class _Mark(NamedTuple):
    """A marker in the timeline's legend."""

    style: str
    label: str


class _PlanRow(NamedTuple):
    waves: str
    entry: PlanEntryReport


class _DiffLine(NamedTuple):
    css_class: str
    text: str


@cache
def _template() -> jinja2.Template:
    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader(TEMPLATES),
        autoescape=True,
        trim_blocks=True,
        lstrip_blocks=True,
        undefined=jinja2.StrictUndefined,
        optimized=False,  # a process renders the page once
    )
    environment.filters.update(_FILTERS)
    return environment.get_template("report.html.j2")


def page(report: Report) -> str:
    """Return report.html."""
    sections = Sections(report)
    report = sections.report
    plan = report["plan"]
    nodes = report["nodes"]
    draw = wave_chart if sections.is_large else timeline
    if sections.is_large:
        drawn_nodes = failed_nodes(nodes)
        expanded = []
    else:
        drawn_nodes = nodes
        expanded = _expanded_positions(nodes)
    return _template().render(
        **vars(sections),
        banner=banner(report),
        out_of_service=out_of_service,
        eyebrow=_eyebrow(report),
        tiles=tiles(report),
        drawings=[draw(report, WIDE), draw(report, NARROW)],
        phases=_legend_phases(drawn_nodes),
        provisional=is_provisional(plan, nodes),
        beginning=fmt.timestamp(_first_start(nodes)),
        marks=_legend_marks(drawn_nodes),
        expanded=expanded,
        plan=plan,
        handback=handback,
        accepted=_accepted_findings(nodes),
        queue=_plan_rows(plan),
        step_groups=_step_groups(plan),
    )


# The template's variables.


def _eyebrow(report: Report) -> list[str]:
    """Return the parts of the line above the banner: the target, the start time and the run's id."""
    run = report["run"]
    parts = []
    target = fmt.targets(report["plan"]) or fmt.product(run["path"])
    if target:
        parts.append(target)
    if run["started"] is not None:
        parts.append(fmt.timestamp(run["started"]))
    if run["id"]:
        parts.append(run["id"])
    return parts


def _first_start(nodes: Sequence[NodeReport]) -> float | None:
    starts = []
    for node in nodes:
        starts += [start_time(entry) for entry in timed_phases(node)]
    return min(starts, default=None)


def _legend_phases(nodes: Sequence[NodeReport]) -> list[str]:
    """Return the phase colors that occur in the timeline."""
    used: set[str] = set()
    for node in nodes:
        used.update(style(entry["phase"]) for entry in node["timeline"])
    return [phase for phase in (*PHASES, "hook") if phase in used]


def _legend_marks(nodes: Sequence[NodeReport]) -> list[_Mark]:
    """Return the markers that occur in the timeline."""
    phase_statuses: set[str] = set()
    for node in nodes:
        phase_statuses.update(entry["status"] for entry in node["timeline"])
    marks = []
    if any(outages(node) for node in nodes):
        marks.append(_Mark("down", "downtime"))
    if "failed" in phase_statuses:
        marks.append(_Mark("failed", "failed"))
    if "unfinished" in phase_statuses:
        marks.append(_Mark("open", "unfinished"))
    return marks


def _expanded_positions(nodes: Sequence[NodeReport]) -> list[int]:
    """Return the 1-based positions of the nodes whose details start expanded."""
    failed = [position for position, node in enumerate(nodes, 1) if node["status"] in FAILURES]
    return failed[:_MAX_EXPANDED]


def _plan_rows(plan: PlanReport | None) -> list[_PlanRow]:
    """Return the plan's nodes in wave order, those without a wave last. A large fleet is folded instead."""
    if not plan:
        return []
    if fold.is_large(plan["nodes"]):
        return [_folded_plan_row(group) for group in fold.plan_entries(plan["nodes"])]
    with_wave = [node for node in plan["nodes"] if node["wave"] is not None]
    without_wave = [node for node in plan["nodes"] if node["wave"] is None]
    with_wave.sort(key=lambda node: node["wave"] or 0)
    return [_PlanRow(fmt.wave_span([node]), node) for node in with_wave + without_wave]


def _folded_plan_row(group: fold.Group[PlanEntryReport]) -> _PlanRow:
    together: PlanEntryReport = {
        **group.first,
        "name": fmt.names(group.nodes, 1),
        "reason": group.example(group.first["reason"]),
        "disk_needed": max(entry["disk_needed"] or 0 for entry in group.items),
    }
    return _PlanRow(fmt.wave_span(group.items), together)


def _accepted_findings(nodes: Sequence[NodeReport]) -> dict[str | None, list[str]]:
    """Return the accepted findings by id, each with the nodes it was accepted for."""
    names_by_id: dict[str | None, list[str]] = {}
    for node in nodes:
        for finding in node["findings"]:
            if finding["accepted"]:
                names_by_id.setdefault(finding["id"], []).append(node["name"])
    return names_by_id


def _step_groups(plan: PlanReport | None) -> list[tuple[str, list[PlanStepReport]]]:
    """Return each distinct list of steps, after the names of its nodes."""
    if not plan:
        return []
    nodes_by_steps: dict[str, list[PlanEntryReport]] = {}
    for node in plan["nodes"]:
        if node["steps"]:
            nodes_by_steps.setdefault(repr(node["steps"]), []).append(node)
    groups = []
    for nodes in nodes_by_steps.values():
        names = [node["name"] or "?" for node in nodes]
        groups.append((fmt.hosts(names), nodes[0]["steps"]))
    return groups


# The template's filters.


def _version_change(versions: Sequence[str | None]) -> str:
    """Format a node's version change, or its unchanged version."""
    before, after = versions
    if after and before == after:
        return after
    return f"{before or '?'} → {after or '?'}"


def _summary(node: NodeReport) -> str:
    """Return the summary line of a node's details."""
    parts = []
    if node["cluster"] and node["cluster"] != node["name"]:
        parts.append(node["cluster"])
    if node["from"] or node["to"]:
        parts.append(_version_change(fmt.versions(node)))
    if node["downtime"] is not None:
        parts.append(f"{fmt.downtime(node)} down")
    if node["data"] != "not_compared":
        parts.append(f"data {comparisons.data(node)}")
    return " · ".join(parts)


def _particulars(node: NodeReport, row: overview.Row) -> str:
    """Return what a folded row does not say of one of its nodes."""
    parts = []
    if node["cluster"] and node["cluster"] != node["name"]:
        parts.append(node["cluster"])
    if node["wave"]:
        parts.append(f"wave {node['wave']}")
    if node["downtime"] is not None:
        parts.append(f"{fmt.downtime(node)} down")
    for finding in node["findings"]:
        if finding["id"] and finding["severity"] != "info" and finding["id"] not in parts:
            parts.append(finding["id"])
    if node["reason"] and node["reason"] != row.reason:
        parts.append(node["reason"])
    return " · ".join(parts)


def _action(node: PlanEntryReport, plan: PlanReport) -> str:
    """Return a node's planned action."""
    if node["state"] != "upgrade":
        return _ACTIONS.get(node["state"], node["state"] or "–")
    if is_rollback(plan):
        return "finish" if node["one_way"] else "roll back"
    if is_restart(plan):
        return "restart"
    return "move" if node["moves"] else "upgrade"


def _breakable(name: str) -> Markup:
    """Return a host name that a narrow column may break after its dots."""
    return Markup(".<wbr>").join(name.split("."))


def _main_counts(node: NodeReport) -> str:
    """Return a node's main counts: those that changed, otherwise the last two."""
    rows = [row for row in comparisons.count_rows(node) if row.what in _MAIN_COUNTS]
    changed = [row for row in rows if not row.is_equal]
    if changed:
        return ", ".join(f"{row.before} → {_counted(row.after, row.what)}" for row in changed)
    return ", ".join(_counted(row.after, row.what) for row in rows[-2:])


def _counted(count: str, what: str) -> str:
    """Return "2 values", "1 value" or "1 series"."""
    if count == "1" and what != "series":
        return f"{count} {what.removesuffix('s')}"
    return f"{count} {what}"


def _backup_size(backup: BackupReport) -> str:
    parts = []
    if backup["bytes"] is not None:
        parts.append(fmt.size(backup["bytes"]))
    if backup["files"] is not None:
        parts.append(plural(backup["files"], "file"))
    return ", ".join(parts)


def _diff_lines(text: str) -> list[_DiffLine]:
    """Return the lines of a unified diff with the class of each."""
    return [_DiffLine(_diff_class(line), line) for line in text.splitlines()]


def _diff_class(line: str) -> str:
    if line.startswith(("+++", "---", "@")):
        return "at"
    if line.startswith("+"):
        return "add"
    if line.startswith("-"):
        return "del"
    return ""


def _is_in_reason(text: str | None, node: NodeReport) -> bool:
    """Return whether the node's reason, which the page shows anyway, contains a text."""
    if not text:
        return False
    return fmt.clause(text) in (node["reason"] or "")


_FILTERS: dict[str, Callable[..., Any]] = {
    "action": _action,
    "backup_size": _backup_size,
    "breakable": _breakable,
    "clock": fmt.clock,
    "client_details": comparisons.client_details,
    "cluster": fmt.cluster,
    "compared": comparisons.count_rows,
    "comparison": comparisons.data_details,
    "config_lists": fmt.config_lists,
    "data": comparisons.data,
    "diff_lines": _diff_lines,
    "has_window": lambda node: bool(outages(node)),
    "icon": fmt.STATUS_ICONS.get,
    "is_in_reason": _is_in_reason,
    "main_counts": _main_counts,
    "names": fmt.hosts,
    "packages": fmt.packages,
    "particulars": _particulars,
    "phase": fmt.phase,
    "phase_duration": fmt.phase_duration,
    "phase_tone": _PHASE_TONES.get,
    "planned_snapshots": fmt.planned_snapshots,
    "plural": plural,
    "seconds": fmt.seconds,
    "service": comparisons.service_details,
    "service_summary": comparisons.service,
    "severity_tone": lambda severity: _SEVERITY_TONES.get(severity, "wait"),
    "size": fmt.size,
    "snapshot": fmt.snapshot,
    "source": lambda source: _SOURCES.get(source, source),
    "spaced": lambda name: name.replace("_", " "),
    "staged_kind": fmt.staged_kind,
    "status": fmt.STATUS_LABELS.get,
    "summary": _summary,
    "swap_steps": swap_steps,
    "swap_title": fmt.swap_title,
    "targets": fmt.targets,
    "tone": fmt.tone,
    "version_change": _version_change,
    "versions": fmt.versions,
    "wave_sizes": fmt.wave_sizes,
    "wave_span": fmt.wave_span,
}

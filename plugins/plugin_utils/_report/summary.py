# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats the terminal summary: the verdict, a table of nodes, the hand-back, the report's path and the next steps."""

from __future__ import annotations

import textwrap
from collections.abc import Container, Iterable, Iterator, Sequence

from ...module_utils._errors import split_remedy
from ...module_utils._text import plural
from . import (
    clients,
    comparisons,
    fold,
    full_backup,
    handback,
    next_steps,
    not_checked,
    out_of_service,
    overview,
    release_notes,
    scheduled_work,
)
from . import formatting as fmt
from .records import ClientProblem, HandbackSteps, Line, NodeReport, PlanReport, Report
from .status import BAD, GOOD, is_dry, is_refused, stops
from .verdict import PARTIAL_PREFIX

_HEAD = ("node", "from", "to", "status", "downtime", "data")

# Only successful nodes are ever omitted.
_MAX_ROWS = 30
_MAX_ENTRIES = 10
_WRAPPER = textwrap.TextWrapper(
    120, initial_indent="  ", subsequent_indent="    ", break_long_words=False, break_on_hyphens=False
)


def summary(
    report: Report, page: str | None, plan_shown: bool = False, is_compact: bool = False, decisions: Iterable[str] = ()
) -> str:
    """Return the summary.

    page is the path of report.html, or None in check mode. plan_shown: the plan's table was printed before.
    is_compact: no task output has followed it. decisions: the lines on what must be fixed or accepted.
    """
    report = release_notes.removed_from(report)
    if plan_shown:
        report = _with_new_gaps(report)
    report = overview.with_folded_lists(report)
    printed: dict[str, str] = {}
    if plan_shown:
        printed = _stopping_findings(report["plan"])
    verdict = report["verdict"]
    for description, finding_id in printed.items():
        verdict = verdict.replace(f": {description}", f": see {finding_id} above")

    nodes = report["nodes"]
    lines = ["", verdict]
    lines += _error_lines(report, printed)
    lines += _client_lines(report["clients"])
    if not (plan_shown and _ended_with_plan(report)):
        lines += _node_table(nodes)
    lines += _section(full_backup.TITLE, full_backup.lines(nodes), has_report=bool(page))
    lines += _section(scheduled_work.TITLE, overview.scheduled(nodes), has_report=bool(page))
    lines += _section(not_checked.TITLE, report["not_checked"], has_report=bool(page))
    lines += _handback_lines(report["handback"])
    lines += decisions
    lines.append("")
    lines.append(f"Report: {page}" if page else "No report was written (check mode).")
    if steps := next_steps.next_steps(report, follows_plan=plan_shown and is_compact):
        # Not wrapped, because a step can hold a command to copy.
        lines += ["", f"{next_steps.TITLE}:", *(f"  {step}" for step in steps)]
    if absent := report["run"]["out_of_service"]:
        lines += ["", *out_of_service.lines(absent)]
    return "\n".join(lines)


def _ended_with_plan(report: Report) -> bool:
    """Return whether the table of nodes would only repeat that of the plan."""
    plan = report["plan"]
    return plan is not None and (is_refused(plan) or is_dry(report["run"]))


def _with_new_gaps(report: Report) -> Report:
    """Return the report without the gaps that the plan has printed, and without those of refused nodes."""
    if not report["plan"]:
        return report
    printed = {(finding["node"], finding["message"]) for finding in report["plan"]["findings"]}
    refused = {node["name"] for node in report["nodes"] if node["status"] == "refused"}
    gaps: list[Line] = []
    for entry in report["not_checked"]:
        nodes = [name for name in entry["nodes"] if name not in refused and (name, entry["text"]) not in printed]
        if nodes:
            gaps.append({**entry, "nodes": nodes})
    return {**report, "not_checked": gaps}


def _stopping_findings(plan: PlanReport | None) -> dict[str, str]:
    """Return the ids of the plan's findings that stop the run, by their message without its remedy."""
    if not plan:
        return {}
    ids = {}
    for finding in plan["findings"]:
        if stops(finding) and finding["id"] and finding["message"]:
            description, _remedy = split_remedy(finding["message"])
            ids[description] = finding["id"]
    return ids


def _error_lines(report: Report, printed: Container[str]) -> Iterator[str]:
    """Yield each error and remedy that is in neither the verdict nor the printed plan."""
    errors = {}
    for error, names in _nodes_by_error(report).items():
        description, _remedy = split_remedy(error)
        if description not in printed:
            errors[error] = names
    if fold.is_large(report["nodes"]):
        errors = fold.texts(errors)

    for error, names in errors.items():
        description, remedy = split_remedy(error)
        is_in_verdict = PARTIAL_PREFIX.sub("", description) in report["verdict"]
        if names and not is_in_verdict:
            yield f"  {fmt.hosts(names)}: {error}"
        elif remedy:
            yield f"  What to do: {remedy}."


def _nodes_by_error(report: Report) -> dict[str, list[str]]:
    """Return the reason of a refused plan, which has no nodes, and the reasons of the nodes with a bad status."""
    errors: dict[str, list[str]] = {}
    plan = report["plan"]
    if plan and is_refused(plan):
        errors[plan["verdict_reason"] or ""] = []
    for node in report["nodes"]:
        if node["status"] == "held" and not node["outcome"]:
            # The report itself supplied this reason.
            continue
        if node["status"] in BAD and node["reason"]:
            errors.setdefault(node["reason"], []).append(node["name"])
    return errors


def _client_lines(problems: Sequence[ClientProblem]) -> list[str]:
    if not problems:
        return []
    lines = ["", f"WARNING: {clients.TITLE}"]
    for entry in clients.lines(problems):
        lines += _WRAPPER.wrap(fmt.node_line(entry))
    lines.append(f"  {clients.LEAD}")
    return lines


def _node_table(nodes: Sequence[NodeReport]) -> list[str]:
    """Return the table of nodes, which are sorted worst first."""
    if not nodes:
        return []
    rows = overview.rows(nodes)
    unsuccessful = [row for row in rows if row.node["status"] not in GOOD]
    shown = rows[: max(_MAX_ROWS, len(unsuccessful))]
    has_service = any(row.node["service"] for row in shown)
    head = (*_HEAD, "service") if has_service else _HEAD
    cells = [_cells(row, has_service) for row in shown]
    lines = ["", *fmt.columns([head, *cells])]
    omitted = len(nodes) - sum(len(row.members) for row in shown)
    if omitted:
        lines.append(f"and {plural(omitted, 'node')} more, done or with nothing to do")
    return lines


def _cells(row: overview.Row, with_service: bool) -> list[str]:
    node = row.node
    cells = [row.name]
    cells += [version or "–" for version in fmt.versions(node)]
    cells += [fmt.STATUS_LABELS[node["status"]], row.downtime, comparisons.data(node)]
    if with_service:
        cells.append(comparisons.service(node))
    return cells


def _section(title: str, entries: Sequence[Line], has_report: bool) -> list[str]:
    if not entries:
        return []
    lines = ["", f"{title}:"]
    shown = entries[:_MAX_ENTRIES] if has_report else entries
    for entry in shown:
        lines += _WRAPPER.wrap(fmt.node_line(entry))
    if len(entries) > len(shown):
        lines.append(f"  and {len(entries) - len(shown)} more in the report")
    return lines


def _handback_lines(entries: Sequence[HandbackSteps]) -> list[str]:
    if not entries:
        return []
    lines = ["", handback.TITLE, handback.LEAD]
    for entry in entries:
        lines.append(f"  {handback.heading(entry)}")
        lines += [f"    - {step}" for step in entry["steps"]]
    return lines

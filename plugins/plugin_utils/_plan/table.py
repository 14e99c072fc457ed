# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats a plan for a terminal of 110 columns."""

from __future__ import annotations

import textwrap
from collections.abc import Sequence

from .._report.formatting import image_label, snapshot_space
from .model import (
    FORWARD,
    NOTHING,
    REFUSED,
    SEVERITIES,
    UPGRADE,
    Finding,
    Plan,
    PlannedNode,
)
from .routine import without_routine
from .verdict import names, target_versions

WIDTH = 110
BACK = "roll back"
_HOLD = "Holds the package at the version that the run leaves (fleet_hold)"
_GAP = "  "
_HEADER = ("node", "cluster", "from", "to", "path", "wave", "state")
_SHRINKABLE = (0, 1)  # host and cluster names have no limit of their own
_MIN_WIDTH = 12
_NODES_SHOWN = 8

_SEVERITY_TITLES = {
    "error": "Errors: each stops the run",
    "blocker": "Blockers: each stops the run unless its id is in fleet_accept",
    "warning": "Warnings",
    "info": "Information",
}


def table(plan: Plan, with_reason: bool = True, is_compact: bool = False) -> str:
    """Return the plan as text: a row for each node, then the findings by severity, the notes and the verdict."""
    plan, omitted = without_routine(plan) if is_compact else (plan, "")
    lines = [_title(plan), "", *_nodes(plan.nodes, "upgrade" if plan.direction == FORWARD else BACK)]
    space = snapshot_space({node.name: node.snapshot_bytes for node in plan.nodes})
    if space:
        lines += ["", *_wrapped(f"Snapshot space: {space}.", "", "  ")]
    for severity in SEVERITIES:
        lines += _findings(severity, [finding for finding in plan.findings if finding.severity == severity])
    lines += _footprint(plan.nodes)
    if plan.notes:
        lines += ["", "Notes"]
        lines += [line for note in plan.notes for line in _wrapped(note, "  - ", "    ")]
    if omitted:
        lines += ["", f"As in every such plan: {omitted}. See the report, or use -v."]
    lines += ["", *_wrapped(f"Verdict: {plan.verdict}. {plan.verdict_reason if with_reason else ''}", "", "  ")]
    return "\n".join(lines)


def _footprint(nodes: Sequence[PlannedNode]) -> list[str]:
    """List each item once, under the nodes that have it."""
    owners: dict[str, list[str]] = {}
    for node in nodes:
        holds = (node.state == UPGRADE and node.hold) or (node.state == NOTHING and node.hold == "due")
        for item in [*(node.footprint if node.state == UPGRADE else ()), *([_HOLD] if holds else ())]:
            owners.setdefault(item, []).append(node.name)
    lines = []
    for group in dict.fromkeys(map(tuple, owners.values())):
        lines += ["", *_wrapped(f"Side effects on {names(group, _NODES_SHOWN)}", "", "  ")]
        lines += [line for item in owners if tuple(owners[item]) == group for line in _wrapped(item, "  - ", "    ")]
    return lines


def _title(plan: Plan) -> str:
    back = "recovery" if any(node.one_way for node in plan.nodes) else "rollback"
    forward = "move" if any(node.moves for node in plan.nodes) else "upgrade"
    what = forward if plan.direction == FORWARD else back
    # In a rollback, a node with nothing to undo has its current version as its target.
    targeted = [node for node in plan.nodes if plan.direction == FORWARD or node.backup_id]
    target = f" to {target_versions(targeted)}" if targeted else ""
    found = [node.package for node in plan.nodes if node.package and node.package.name]
    packages = dict.fromkeys(image_label(one.name) or f"{one.name} {one.version}".rstrip() for one in found)
    kind = "image" if all(one.image for one in found) else "package"
    given = f", {kind} {' and '.join(packages)}" if packages else ""
    return textwrap.shorten(f"Plan: {what}{target}{given}", WIDTH)


def _nodes(nodes: Sequence[PlannedNode], change: str) -> list[str]:
    rows = [_HEADER, *(_row(node, change) for node in nodes)]
    widths = _widths(rows)
    lines = [_line(_HEADER, widths), _line(["-" * width for width in widths], widths)]
    for node, row in zip(nodes, rows[1:], strict=True):
        lines.append(_line(row, widths))
        if node.reason and node.state != REFUSED:  # a finding explains every refusal
            lines += _wrapped(node.reason, "    ", "    ")
    if any(node.one_way for node in nodes):
        lines.append("* has a step that cannot be undone")
    return lines


def _row(node: PlannedNode, change: str) -> tuple[str, ...]:
    return (
        node.name,
        "-" if node.cluster == node.name else node.cluster,
        node.from_version or "?",
        node.to_version,
        node.path or "-",
        str(node.wave) if node.wave else "-",
        _action(node, change) + ("*" if node.one_way else ""),
    )


def _action(node: PlannedNode, change: str) -> str:
    if node.state != UPGRADE:
        return node.state
    if change == BACK:
        return "finish" if node.one_way else change
    return "move" if node.moves else change


def _widths(rows: Sequence[Sequence[str]]) -> list[int]:
    """Return the column widths, shrinking the name columns to fit."""
    widths = [max(len(row[column]) for row in rows) for column in range(len(_HEADER))]
    while sum(widths) + len(_GAP) * (len(widths) - 1) > WIDTH:
        widest = max(_SHRINKABLE, key=lambda column: widths[column])
        if widths[widest] <= _MIN_WIDTH:
            break
        widths[widest] -= 1
    return widths


def _line(cells: Sequence[str], widths: Sequence[int]) -> str:
    return _GAP.join(_fit(cell, width) for cell, width in zip(cells, widths, strict=True)).rstrip()


def _fit(cell: str, width: int) -> str:
    return cell.ljust(width) if len(cell) <= width else cell[: width - 1] + "~"


def _findings(severity: str, findings: Sequence[Finding]) -> list[str]:
    """List each distinct finding once, with its nodes."""
    lines = ["", _SEVERITY_TITLES[severity]] if findings else []
    groups: dict[tuple[str, str, str, bool], list[str]] = {}
    for finding in findings:
        groups.setdefault((finding.id, finding.message, finding.remedy, finding.accepted), []).append(finding.node)
    for (name, message, remedy, accepted), nodes in groups.items():
        where = f" ({names(nodes, _NODES_SHOWN)})" if any(nodes) else ""
        lines += _wrapped(f"{name}{where}: {message}{' - accepted' if accepted else ''}", "  ", "    ")
        if remedy and not accepted:
            lines += _wrapped(f"What to do: {remedy}", "    ", "    ")
    return lines


def _wrapped(text: str, first: str, rest: str) -> list[str]:
    return textwrap.wrap(text, WIDTH, initial_indent=first, subsequent_indent=rest, break_on_hyphens=False)

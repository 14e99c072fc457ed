# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats a plan for a terminal of 110 columns."""

from __future__ import annotations

import textwrap
from collections.abc import Sequence
from dataclasses import replace

from .._report.formatting import image_label, snapshot_space
from .model import (
    FORWARD,
    HOLD_DUE,
    NOTHING,
    REFUSED,
    SEVERITIES,
    UPGRADE,
    Finding,
    Package,
    Plan,
    PlannedNode,
)
from .routine import without_routine
from .verdict import names, target_versions

WIDTH = 110
_HOLD = "Holds the package at the version that the run leaves (fleet_hold)"
_GAP = "  "
_HEADER = ("node", "cluster", "from", "to", "path", "wave", "state")
# Host and cluster names have no limit of their own.
_SHRINKABLE_COLUMNS = (_HEADER.index("node"), _HEADER.index("cluster"))
_MIN_NAME_WIDTH = 12
_NODES_SHOWN = 8

_SEVERITY_TITLES = {
    "error": "Errors: each stops the run",
    "blocker": "Blockers: each stops the run unless its id is in fleet_accept",
    "warning": "Warnings",
    "info": "Information",
}
# In a plan that goes on without its refused nodes.
_LEFT_OUT_TITLES = {
    **_SEVERITY_TITLES,
    "error": "Errors: each keeps its node out of the run",
    "blocker": "Blockers: each keeps its node out of the run unless its id is in fleet_accept",
}


def table(plan: Plan, with_reason: bool = True, is_compact: bool = False) -> str:
    """Return the plan as text: a row for each node, then the findings by severity, the notes and the verdict."""
    omitted = ""
    if is_compact:
        plan, omitted = without_routine(plan)

    lines = [_title(plan), "", *_node_table(plan)]
    space = snapshot_space({node.name: node.snapshot_bytes for node in plan.nodes})
    if space:
        lines += _paragraph(f"Snapshot space: {space}.")
    titles = _SEVERITY_TITLES
    if plan.verdict != REFUSED and any(finding.stops for finding in plan.findings):
        titles = _LEFT_OUT_TITLES
    for severity in SEVERITIES:
        findings = [finding for finding in plan.findings if finding.severity == severity]
        if findings:
            lines += ["", titles[severity], *_finding_lines(findings)]
    lines += _side_effect_lines(plan.nodes)
    if plan.notes:
        lines += ["", "Notes", *_bullets(plan.notes)]
    if omitted:
        lines += ["", f"As in every such plan: {omitted}. See the report, or use -v."]
    reason = plan.verdict_reason if with_reason else ""
    lines += _paragraph(f"Verdict: {plan.verdict}. {reason}")
    return "\n".join(lines)


def _title(plan: Plan) -> str:
    """Return a line such as "Plan: upgrade to 1.4.3, package influxdb 1.4.3"."""
    if plan.direction == FORWARD:
        operation = "move" if any(node.moves for node in plan.nodes) else "upgrade"
        nodes_with_target = list(plan.nodes)
    else:
        operation = "recovery" if any(node.one_way for node in plan.nodes) else "rollback"
        # A node with nothing to undo has its current version as its target.
        nodes_with_target = [node for node in plan.nodes if node.backup_id]

    title = f"Plan: {operation}"
    if nodes_with_target:
        title += f" to {target_versions(nodes_with_target)}"
    packages = [node.package for node in plan.nodes if node.package and node.package.name]
    if packages:
        kind = "image" if all(package.image for package in packages) else "package"
        labels = dict.fromkeys(_package_label(package) for package in packages)
        title += f", {kind} {' and '.join(labels)}"
    return textwrap.shorten(title, WIDTH)


def _package_label(package: Package) -> str:
    if package.image:
        return image_label(package.name)
    return f"{package.name} {package.version}".rstrip()


def _node_table(plan: Plan) -> list[str]:
    rows = [_row(node, plan.direction) for node in plan.nodes]
    widths = _column_widths([_HEADER, *rows])
    rule = ["-" * width for width in widths]
    lines = [_line(_HEADER, widths), _line(rule, widths)]
    explained = {finding.node for finding in plan.findings if finding.severity in ("error", "blocker")}
    for node, row in zip(plan.nodes, rows, strict=True):
        lines.append(_line(row, widths))
        if node.reason and not (node.state == REFUSED and node.name in explained):
            lines += _wrapped(node.reason, "    ", "    ")
    if any(node.one_way for node in plan.nodes):
        lines.append("* has a step that cannot be undone")
    return lines


def _row(node: PlannedNode, direction: str) -> tuple[str, ...]:
    """Return the cells below _HEADER."""
    state = _state_label(node, direction)
    if node.one_way:
        state += "*"
    cluster = "-" if node.cluster == node.name else node.cluster
    wave = str(node.wave) if node.wave else "-"
    return (node.name, cluster, node.from_version or "?", node.to_version, node.path or "-", wave, state)


def _state_label(node: PlannedNode, direction: str) -> str:
    if node.state != UPGRADE:
        return node.state
    if direction == FORWARD:
        return "move" if node.moves else "upgrade"
    return "finish" if node.one_way else "roll back"


def _column_widths(rows: Sequence[Sequence[str]]) -> list[int]:
    """Return the column widths, shrinking the name columns to fit."""
    widths = []
    for column in zip(*rows, strict=True):
        widths.append(max(len(cell) for cell in column))
    gaps = len(_GAP) * (len(widths) - 1)
    while sum(widths) + gaps > WIDTH:
        widest = max(_SHRINKABLE_COLUMNS, key=lambda column: widths[column])
        if widths[widest] <= _MIN_NAME_WIDTH:
            break
        widths[widest] -= 1
    return widths


def _line(cells: Sequence[str], widths: Sequence[int]) -> str:
    return _GAP.join(_fit(cell, width) for cell, width in zip(cells, widths, strict=True)).rstrip()


def _fit(cell: str, width: int) -> str:
    """Pad a cell to the width, or cut it and mark the cut with a tilde."""
    if len(cell) <= width:
        return cell.ljust(width)
    return cell[: width - 1] + "~"


def _finding_lines(findings: Sequence[Finding]) -> list[str]:
    """List each distinct finding once, with its nodes."""
    nodes_by_finding: dict[Finding, list[str]] = {}
    for finding in findings:
        nodes_by_finding.setdefault(replace(finding, node=""), []).append(finding.node)

    lines = []
    for finding, nodes in nodes_by_finding.items():
        # A finding about the whole run has no node.
        where = f" ({names(nodes, _NODES_SHOWN)})" if any(nodes) else ""
        accepted = " - accepted" if finding.accepted else ""
        lines += _wrapped(f"{finding.id}{where}: {finding.message}{accepted}", "  ", "    ")
        if finding.remedy and not finding.accepted:
            lines += _wrapped(f"What to do: {finding.remedy}", "    ", "    ")
    return lines


def _side_effect_lines(nodes: Sequence[PlannedNode]) -> list[str]:
    """List each side effect once, under the nodes that have it."""
    hosts_by_effect: dict[str, list[str]] = {}
    for node in nodes:
        for effect in _side_effects(node):
            hosts_by_effect.setdefault(effect, []).append(node.name)
    effects_by_hosts: dict[tuple[str, ...], list[str]] = {}
    for effect, hosts in hosts_by_effect.items():
        effects_by_hosts.setdefault(tuple(hosts), []).append(effect)

    lines = []
    for group, effects in effects_by_hosts.items():
        lines += _paragraph(f"Side effects on {names(group, _NODES_SHOWN)}")
        lines += _bullets(effects)
    return lines


def _side_effects(node: PlannedNode) -> list[str]:
    effects: list[str] = []
    if node.state == UPGRADE:
        effects += node.footprint
        if node.hold:
            effects.append(_HOLD)
    elif node.state == NOTHING:
        effects += node.footprint
        if node.hold == HOLD_DUE:
            effects.append(_HOLD)
    return effects


def _paragraph(text: str) -> list[str]:
    """Return an empty line and the wrapped text."""
    return ["", *_wrapped(text, "", "  ")]


def _bullets(texts: Sequence[str]) -> list[str]:
    lines = []
    for text in texts:
        lines += _wrapped(text, "  - ", "    ")
    return lines


def _wrapped(text: str, first_indent: str, later_indent: str) -> list[str]:
    return textwrap.wrap(
        text, WIDTH, initial_indent=first_indent, subsequent_indent=later_indent, break_on_hyphens=False
    )

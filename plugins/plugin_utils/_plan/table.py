# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats a plan for a terminal."""

from __future__ import annotations

import textwrap
from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from ...module_utils._evidence import RELEASE_NOTE, is_gap
from ...module_utils._text import plural
from .._report import fold, not_checked, release_notes
from .._report.formatting import cluster, image_label, snapshot_space, wave_sizes, wave_span
from .._report.wrapping import WIDTH, wrapped
from .finding_list import SEVERITY_TITLES, distinct_findings, finding_lines, some_names
from .model import (
    FORWARD,
    HOLD_DUE,
    NOTHING,
    REFUSED,
    RESTART,
    UPGRADE,
    Finding,
    Package,
    Plan,
    PlannedNode,
)
from .routine import without_routine
from .verdict import target_versions

_HOLD = "Holds the package at the version that the run leaves (fleet_hold)"
_GAP = "  "
_HEADER = ("node", "cluster", "from", "to", "path", "wave", "state")
# Host and cluster names have no limit of their own.
_SHRINKABLE_COLUMNS = (_HEADER.index("node"), _HEADER.index("cluster"))
_MIN_NAME_WIDTH = 12
_ESTIMATE = "estimate"

# In a plan that goes on without its refused nodes.
_LEFT_OUT_TITLES = {
    **SEVERITY_TITLES,
    "error": "Errors: each keeps its node out of the run",
    "blocker": "Blockers: each that is not accepted keeps its node out of the run",
}


class _Row(NamedTuple):
    """One node, or several that are planned alike."""

    cells: tuple[str, ...]
    remarks: list[str]


def table(
    plan: Plan, with_reason: bool = True, is_compact: bool = False, may_fold: bool = True, has_report: bool = True
) -> str:
    """Return the plan as text: the nodes, then the findings by severity, the notes and the verdict.

    The findings that refuse a plan come last, where the reader of a terminal starts.
    """
    is_folded = may_fold and fold.is_large(plan.nodes)
    differences = release_notes.texts([finding.to_dict() for finding in plan.findings], plan.release_notes)
    omitted = []
    if differences and may_fold:
        omitted.append(plural(len(differences), "release note"))
    if is_compact:
        compact = without_routine(plan)
        if compact != plan:
            omitted.append("the plan's routine details")
        plan = compact

    lines = [_title(plan), "", *_node_table(plan, is_folded)]
    if is_folded:
        lines.append("Similar nodes and findings are folded. Use -v to list each.")
        if plan.waves:
            lines += _paragraph(f"Order: {wave_sizes(plan.waves)}.")
    space = snapshot_space({node.name: node.snapshot_bytes for node in plan.nodes})
    if space:
        lines += _paragraph(f"Snapshot space: {space}.")
    refusal = []
    for title, findings in _findings_by_title(plan).items():
        if not findings:
            continue
        estimates, others = _split_estimates(findings, plan.nodes)
        # Every node has an estimate, so a small fleet's are folded too.
        distinct = distinct_findings(estimates, may_fold, sorts_names=True) + distinct_findings(others, is_folded)
        section = ["", title, *finding_lines(distinct)]
        if plan.verdict == REFUSED and findings[0].stops:
            refusal += section
        else:
            lines += section
    lines += _side_effect_lines(plan.nodes, is_folded)
    if notes := release_notes.other_notes(plan.notes, plan.release_notes):
        lines += ["", "Notes", *_bullets(notes)]
    if differences and not may_fold:
        lines += ["", release_notes.TITLE, *_bullets(differences)]
    if omitted:
        hint = "see the report or add -v" if has_report else "add -v"
        lines += ["", f"For {' and '.join(omitted)}, {hint}."]
    lines += refusal
    reason = plan.verdict_reason if with_reason else ""
    if with_reason or not is_compact:  # otherwise the summary's verdict is the next line
        lines += _paragraph(f"Verdict: {plan.verdict}. {reason}")
    return "\n".join(lines)


def _findings_by_title(plan: Plan) -> dict[str, list[Finding]]:
    """Return the sections of findings in their order, without the release notes."""
    titles = SEVERITY_TITLES
    if plan.verdict != REFUSED and any(finding.stops for finding in plan.findings):
        titles = _LEFT_OUT_TITLES
    sections: dict[str, list[Finding]] = {title: [] for title in titles.values()}
    sections[not_checked.TITLE] = []
    for finding in plan.findings:
        if finding.kind == RELEASE_NOTE:
            continue
        if finding.severity == "info" and is_gap(finding.to_dict()):
            sections[not_checked.TITLE].append(finding)
        elif finding.severity == "blocker" and not finding.stops:
            sections[titles["accepted"]].append(finding)
        else:
            sections[titles[finding.severity]].append(finding)
    return sections


def _title(plan: Plan) -> str:
    """Return a line such as "Plan: upgrade to 1.4.3, package influxdb 1.4.3"."""
    if plan.direction == RESTART:
        return "Plan: restart"
    if plan.direction == FORWARD:
        operation = "move" if any(node.moves for node in plan.nodes) else "upgrade"
        # An unreachable node has not selected a package.
        nodes_with_target = [node for node in plan.nodes if node.to_version]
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


def _node_table(plan: Plan, is_folded: bool) -> list[str]:
    nodes = _without_repeated_reasons(plan)
    if is_folded:
        rows = _folded_rows(nodes, plan.direction)
    else:
        rows = [_Row(_cells(node, plan.direction), [node.reason]) for node in nodes]
    widths = _column_widths([_HEADER, *(row.cells for row in rows)])
    rule = ["-" * width for width in widths]
    lines = [_line(_HEADER, widths), _line(rule, widths)]
    for row in rows:
        lines.append(_line(row.cells, widths))
        for remark in row.remarks:
            lines += wrapped(remark, "    ", "    ")
    if any(node.one_way for node in plan.nodes):
        lines.append("* has a step that cannot be undone")
    return lines


def _without_repeated_reasons(plan: Plan) -> list[PlannedNode]:
    """Return the nodes, without the reason of a refusal that a finding explains."""
    explained = {finding.node for finding in plan.findings if finding.severity in ("error", "blocker")}
    nodes = []
    for node in plan.nodes:
        if node.state == REFUSED and node.name in explained:
            node = replace(node, reason="")
        nodes.append(node)
    return nodes


def _folded_rows(nodes: Sequence[PlannedNode], direction: str) -> list[_Row]:
    by_name = {node.name: node for node in nodes}
    rows = []
    for group in fold.plan_entries(node.to_dict() for node in nodes):
        first = by_name[group.nodes[0]]
        if len(group.nodes) == 1:
            rows.append(_Row(_cells(first, direction), [first.reason]))
            continue
        together = replace(first, name=f"{len(group.nodes)} nodes", cluster=cluster(group.items) or "-")
        cells = _cells(together, direction, wave_span(group.items))
        rows.append(_Row(cells, [some_names(group.nodes), group.example(first.reason)]))
    return rows


def _cells(node: PlannedNode, direction: str, waves: str = "") -> tuple[str, ...]:
    """Return the cells below _HEADER. waves replaces the node's own wave."""
    state = _state_label(node, direction)
    if node.one_way:
        state += "*"
    cluster_name = "-" if node.cluster == node.name else node.cluster
    wave = waves or str(node.wave or "-")
    return (node.name, cluster_name, node.from_version or "?", node.to_version, node.path or "-", wave, state)


def _state_label(node: PlannedNode, direction: str) -> str:
    if node.state != UPGRADE:
        return node.state
    if direction == RESTART:
        return "restart"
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


def _split_estimates(findings: Sequence[Finding], nodes: Sequence[PlannedNode]) -> tuple[list[Finding], list[Finding]]:
    """Return the estimates and the other findings. The node with the most data comes first, as the example of a fold."""
    sizes = {node.name: node.snapshot_bytes or 0 for node in nodes}
    estimates = [finding for finding in findings if finding.id == _ESTIMATE]
    estimates.sort(key=lambda finding: -sizes.get(finding.node, 0))
    return estimates, [finding for finding in findings if finding.id != _ESTIMATE]


def _side_effect_lines(nodes: Sequence[PlannedNode], is_folded: bool) -> list[str]:
    """List each side effect once, under the nodes that have it."""
    hosts_by_effect: dict[str, list[str]] = {}
    for node in nodes:
        for effect in _side_effects(node):
            hosts_by_effect.setdefault(effect, []).append(node.name)
    if is_folded:
        hosts_by_effect = fold.texts(hosts_by_effect)
    effects_by_hosts: dict[tuple[str, ...], list[str]] = {}
    for effect, hosts in hosts_by_effect.items():
        effects_by_hosts.setdefault(tuple(hosts), []).append(effect)

    lines = []
    for group, effects in effects_by_hosts.items():
        lines += _paragraph(f"Side effects on {some_names(group)}")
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
    return ["", *wrapped(text, "", "  ")]


def _bullets(texts: Sequence[str]) -> list[str]:
    lines = []
    for text in texts:
        lines += wrapped(text, "  - ", "    ")
    return lines

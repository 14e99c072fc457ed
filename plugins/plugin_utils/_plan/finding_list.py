# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists findings on a terminal, each once with its nodes and its remedy."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from .._report import fold
from .._report.wrapping import with_commands, wrapped
from .model import Finding
from .verdict import names

_NODES_SHOWN = 8
SEVERITY_TITLES = {
    "error": "Errors: each stops the run",
    "blocker": "Blockers: each stops the run unless its id is in fleet_accept",
    "accepted": "Accepted blockers",
    "warning": "Warnings",
    "info": "Information",
}


def distinct_findings(
    findings: Sequence[Finding], is_folded: bool, sorts_names: bool = False
) -> list[tuple[Finding, str]]:
    """Return each finding once, with the names of its nodes."""
    if is_folded:
        folded = []
        for group in fold.findings(finding.to_dict() for finding in findings):
            first = group.first
            message = group.example(first["message"])
            example = Finding("", first["id"], first["severity"], message, first["remedy"], first["accepted"])
            names_in_order = sorted(group.nodes) if sorts_names else group.nodes
            folded.append((example, some_names(names_in_order)))
        return folded
    nodes_by_finding: dict[Finding, list[str]] = {}
    for finding in findings:
        nodes_by_finding.setdefault(replace(finding, node="", subjects=None), []).append(finding.node)
    return [(finding, names(nodes, _NODES_SHOWN)) for finding, nodes in nodes_by_finding.items()]


def finding_lines(distinct: Sequence[tuple[Finding, str]]) -> list[str]:
    """List the findings. Those with the same id and remedy stand together, with the remedy once."""
    messages: dict[tuple[str, str], list[str]] = {}
    for finding, nodes in distinct:
        # A finding about the whole run has no node.
        where = f" ({nodes})" if nodes else ""
        remedy = "" if finding.accepted else finding.remedy
        messages.setdefault((finding.id, remedy), []).append(f"{finding.id}{where}: {finding.message}")

    lines = []
    for (_id, remedy), texts in messages.items():
        for text in texts:
            lines += wrapped(text, "  ", "    ")
        if remedy:
            lines += with_commands(f"What to do: {remedy}", "    ", "    ")
    return lines


def some_names(nodes: Sequence[str]) -> str:
    """Name the nodes of an exception, but only the first of a large group."""
    return names(nodes, 1 if fold.is_large(nodes) else _NODES_SHOWN)

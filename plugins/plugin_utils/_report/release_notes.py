# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps what holds for every server between two versions apart from what was found on one.

In report.json, these stay among the findings and under not_checked, because nobody has checked whom they affect.
"""

from __future__ import annotations

from collections.abc import Container, Iterable

from ...module_utils._evidence import noted_difference
from .records import AnyFinding, NodeFinding, NodeReport, Report

TITLE = "Release notes"
LEAD = "These hold for every server between the two versions. No log shows whether your clients depend on them."


def texts(findings: Iterable[AnyFinding], plan_notes: Iterable[str] = ()) -> list[str]:
    """Return each release note among some findings and a plan's release_notes once."""
    notes = list(plan_notes)
    for finding in findings:
        if difference := noted_difference(finding):
            advice = f" If that affects you, {finding['remedy']}." if finding["remedy"] else ""
            notes.append(f"{difference}.{advice}")
    return list(dict.fromkeys(notes))


def other_notes(plan_notes: Iterable[str], release_notes: Container[str]) -> list[str]:
    return [note for note in plan_notes if note not in release_notes]


def of_report(report: Report) -> list[str]:
    findings: list[NodeFinding] = []
    for node in report["nodes"]:
        findings += node["findings"]
    if not report["plan"]:
        return texts(findings)
    return texts(findings, report["plan"]["release_notes"])


def removed_from(report: Report) -> Report:
    """Return a report with only the notes, findings and gaps of its own servers."""
    nodes: list[NodeReport] = []
    removed = set()
    for node in report["nodes"]:
        removed |= {finding["message"] for finding in node["findings"] if noted_difference(finding)}
        findings = [finding for finding in node["findings"] if not noted_difference(finding)]
        nodes.append({**node, "findings": findings})
    gaps = [entry for entry in report["not_checked"] if entry["text"] not in removed]
    plan = report["plan"]
    if plan:
        plan = {**plan, "notes": other_notes(plan["notes"], plan["release_notes"]), "release_notes": []}
    return {**report, "plan": plan, "nodes": nodes, "not_checked": gaps}

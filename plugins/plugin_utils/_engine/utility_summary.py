# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats the end of the playbooks backup and restore like that of an upgrade: findings, verdict and next steps."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence

from ...module_utils._errors import split_remedy
from ...module_utils._evidence import REPEATED
from ...module_utils._text import plural
from .._plan.finding_list import SEVERITY_TITLES, distinct_findings, finding_lines
from .._plan.model import Finding
from .._records import Result
from .._report import fold, next_steps
from .._report.decisions import offers
from .._report.formatting import hosts
from .._report.wrapping import with_commands, wrapped

SUCCEEDED = ("done", "nothing", "planned")
_REFUSED = "The {0} was refused, so nothing was changed."
_SECTIONS = ["warning", "accepted", "blocker", "error"]
"""What stops the run comes last, where the reader of a terminal starts."""


def verdict(nodes: Sequence[Result], operation: str, done: str, is_dry_run: bool) -> str:
    """Return the verdict. operation and done: such as "backup" and "backed up"."""
    statuses = Counter(node["status"] for node in nodes)
    if statuses["nothing"] == len(nodes):
        return "Nothing to do."
    if statuses["refused"] == len(nodes):
        return _REFUSED.format(operation)
    has_shared_host = len({node["name"] for node in nodes}) < len(nodes)
    total = plural(len(nodes), "server" if has_shared_host else "node")
    count = f"{statuses['done'] + statuses['planned']} of {total}"
    text = f"Dry run: {count} would be {done}" if is_dry_run else f"{count} {done}"
    if statuses["nothing"]:
        text += f", {statuses['nothing']} with nothing to do"
    for status in ("failed", "refused"):
        if statuses[status]:
            text += f", {statuses[status]} {status}"
    return f"{text}."


def refusal(operation: str, error: str) -> str:
    """Return the text for invalid input."""
    return "\n".join(["", _REFUSED.format(operation), *_explained(error)])


def summary(
    verdict_text: str, nodes: Sequence[Result], accept: Collection[str], report: str, closing: Sequence[str]
) -> str:
    """Return the whole text. accept: the entries of fleet_accept. report: the file, if any. closing: the run's steps."""
    findings = _findings(nodes)
    lines = _finding_sections(findings, is_folded=fold.is_large(nodes))
    lines += ["", verdict_text, *_explanations(nodes), *_decisions(nodes, accept), ""]
    lines.append(f"Report: {report}" if report else "No report was written (dry run).")
    if steps := [*_steps(nodes), *closing]:
        lines += ["", f"{next_steps.TITLE}:"]
        for step in steps:
            lines += with_commands(step, "  ", "    ")
    return "\n".join(lines)


def has_blockers(nodes: Sequence[Result]) -> bool:
    return any(_section_of(finding) == "blocker" for finding in _findings(nodes))


def _labelled(nodes: Sequence[Result]) -> list[tuple[str, Result]]:
    """Return each server with its host's name, and with its product if the host has several."""
    server_counts = Counter(node["name"] for node in nodes)
    labelled = []
    for node in nodes:
        label = node["name"]
        if server_counts[label] > 1 or node.get("notes"):
            label += f" ({node['product']})"
        labelled.append((label, node))
    return labelled


def _findings(nodes: Sequence[Result]) -> list[Finding]:
    findings = []
    for node in nodes:
        for found in node["findings"]:
            texts = (found["message"], found["remedy"])
            findings.append(Finding(node["name"], found["id"], found["severity"], *texts, found["accepted"]))
    return findings


def _finding_sections(findings: Sequence[Finding], is_folded: bool) -> list[str]:
    lines = []
    for section in _SECTIONS:
        if listed := [finding for finding in findings if _section_of(finding) == section]:
            lines += ["", SEVERITY_TITLES[section], *finding_lines(distinct_findings(listed, is_folded))]
    return lines


def _section_of(finding: Finding) -> str:
    return "accepted" if finding.accepted else finding.severity


def _explanations(nodes: Sequence[Result]) -> list[str]:
    """Return each distinct reason with its remedy, and then each note."""
    names_by_text: dict[str, list[str]] = {}
    for label, node in _labelled(nodes):
        names_by_text.setdefault(_without_findings(node), []).append(label)
    notes_by_host = {node["name"]: node.get("notes", ()) for node in nodes}
    for name, notes in notes_by_host.items():
        for note in notes:
            names_by_text.setdefault(note, []).append(name)

    lines = []
    for text, names in names_by_text.items():
        lines += _explained(f"{hosts(names)}: {text}")
    return lines


def _explained(text: str) -> list[str]:
    description, remedy = split_remedy(text)
    lines = wrapped(f"{description}.", "  ", "    ")
    if remedy:
        lines += with_commands(f"What to do: {remedy}", "    ", "    ")
    return lines


def _without_findings(node: Result) -> str:
    """Return a server's reason, which refers to the findings that are printed above it."""
    text = str(node["reason"])
    for found in node["findings"]:
        if found["severity"] in _SECTIONS:
            text = text.replace(f"{found['id']}: {found['message']}", f"{found['id']}, see above")
    return text


def _decisions(nodes: Sequence[Result], accept: Collection[str]) -> list[str]:
    blocked: dict[str, list[str]] = {}
    for node in nodes:
        for found in node["findings"]:
            if found["severity"] == "blocker" and not found["accepted"]:
                entry = found["subjects"][0] if found["id"] == REPEATED else found["id"]
                blocked.setdefault(entry, []).append(node["name"])
    if not blocked:
        return []
    return ["", *offers(blocked, set(accept))]


def _steps(nodes: Sequence[Result]) -> list[str]:
    """Return each step once, after the servers that have it."""
    names_by_step: dict[str, list[str]] = {}
    for label, node in _labelled(nodes):
        for step in node["next_steps"]:
            names_by_step.setdefault(step, []).append(label)
    return [f"{hosts(names)}: {step}" for step, names in names_by_step.items()]

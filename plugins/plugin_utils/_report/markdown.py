# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Renders report.md, for merge requests and tickets on GitHub and GitLab.

A function that renders a part returns "" if there is nothing to show, and _paragraphs() leaves that out.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from . import comparisons, fold, handback, next_steps, out_of_service, overview
from . import formatting as fmt
from .banner import banner
from .records import Advice, HandbackSteps, NodeFinding, NodeReport, PlanReport, Report, SwapStepReport
from .sections import Listing, Sections
from .status import is_dry, started_waves

# Markup characters. Backslash escapes also work in tables.
_MARKUP = re.compile(r"([\\`*_\[\]|~#])")
_MIN_BLOCK_FENCE = 3
# For the node details of a large fleet, in characters. Tickets and job summaries limit the size of a text.
_DETAILS_BUDGET = 30_000
_MARKS_BY_TONE = {"good": "✅", "wait": "⏸️", "warn": "⚠️"}
_NODE_COLUMNS = ("Node", "Cluster", "Wave", "From", "To", "Status", "Downtime", "Data", "Service")


def markdown(report: Report) -> str:
    """Return report.md."""
    sections = Sections(report)
    report = sections.report
    findings = [f"{finding['node']}: {fmt.finding(finding)}" for finding in sections.fleet_findings]
    parts = [
        f"# {sections.title}",
        _verdict(report),
        _section(out_of_service.TITLE, _recover_commands(report)),
        _listing(sections.clients, icon="⚠️ "),
        _section(next_steps.TITLE, _next_steps(report["next"])),
        _section("Nodes", _table(_NODE_COLUMNS, [_node_row(row) for row in sections.rows])),
        _section("Findings", _bullets(findings)),
        *(_listing(listing) for listing in sections.listings),
        _section("Node details", _node_details(sections.rows, sections.is_large)),
        _section("Plan", _plan(sections)),
        _section("Run", _bullets(f"{label}: {value}" for label, value in sections.run.items())),
        _handback(report["handback"]),
    ]
    return _paragraphs(parts) + "\n"


# Markdown's syntax.


def escaped(text: object) -> str:
    """Escape text for Markdown, on one line."""
    without_html = _one_line(text).replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")
    return _MARKUP.sub(r"\\\1", without_html)


def code(text: object) -> str:
    """Format inline code that is safe in a table cell."""
    line = _one_line(text).replace("|", "\\|")
    fence = "`" * (_longest_backtick_run(line) + 1)
    padding = " " if line.startswith("`") or line.endswith("`") else ""
    return f"{fence}{padding}{line}{padding}{fence}"


def block(text: str, language: str) -> str:
    """Format a code block with a fence that the text cannot close."""
    fence = "`" * max(_MIN_BLOCK_FENCE, _longest_backtick_run(text) + 1)
    return f"{fence}{language}\n{text.rstrip()}\n{fence}"


def _one_line(text: object) -> str:
    return " ".join(str(text).split())


def _longest_backtick_run(text: str) -> int:
    return max((len(run) for run in re.findall("`+", text)), default=0)


def _table(head: Sequence[str], rows: Sequence[Sequence[object]]) -> str:
    """Format a table, escaping the cells of its rows."""
    if not rows:
        return ""
    lines = [_table_line(head), _table_line(["---"] * len(head))]
    for row in rows:
        lines.append(_table_line([escaped(cell) for cell in row]))
    return "\n".join(lines)


def _table_line(cells: Sequence[str]) -> str:
    return f"| {' | '.join(cells)} |"


def _bullets(entries: Iterable[str]) -> str:
    """Format a list, escaping its entries."""
    return "\n".join(f"- {escaped(entry)}" for entry in entries)


def _titled_list(title: str, entries: Sequence[str]) -> str:
    if not entries:
        return ""
    return f"{title}:\n\n{_bullets(entries)}"


def _section(title: str, body: str, remark: str = "") -> str:
    if not body:
        return ""
    return _paragraphs([f"## {title}", body, remark])


def _paragraphs(parts: Iterable[str]) -> str:
    """Join the parts that are not empty."""
    return "\n\n".join(part for part in parts if part)


# The sections of the report.


def _verdict(report: Report) -> str:
    label = banner(report)
    mark = _MARKS_BY_TONE[label["tone"]] if report["ok"] else "❌"
    verdict = escaped(report["verdict"])
    if verdict.startswith(label["word"]):
        return f"{mark} **{verdict}**"
    return f"{mark} {label['word']}: **{verdict}**"


def _recover_commands(report: Report) -> str:
    parts = []
    for entry in report["run"]["out_of_service"]:
        parts += [escaped(out_of_service.lead(entry)), block(entry["command"], "sh")]
    return _paragraphs(parts)


def _listing(listing: Listing, icon: str = "") -> str:
    lines = _bullets(fmt.node_line(line) for line in listing.lines)
    return _section(icon + listing.title, lines, listing.remark)


def _next_steps(entries: Sequence[Advice]) -> str:
    lines = []
    for entry in entries:
        steps = escaped(" ".join(entry["steps"]))
        if entry["status"]:
            nodes = escaped(fmt.hosts(entry["nodes"], fmt.MANY))
            lines.append(f"- **{nodes}** ({fmt.STATUS_LABELS[entry['status']]}): {steps}")
        else:
            lines.append(f"- {steps}")
    return "\n".join(lines)


def _handback(entries: Sequence[HandbackSteps]) -> str:
    if not entries:
        return ""
    lists = [_titled_list(escaped(handback.heading(entry)), entry["steps"]) for entry in entries]
    return _paragraphs([f"## {handback.TITLE}", handback.LEAD, *lists])


def _node_row(row: overview.Row) -> list[object]:
    node = row.node
    status = fmt.STATUS_LABELS[node["status"]]
    if row.has_problem:
        status += f": {fmt.clause(row.reason)}"
    cells = [
        row.name,
        fmt.cluster(row.members),
        fmt.wave_span(row.members),
        *fmt.versions(node),
        status,
        row.downtime,
        comparisons.data(node),
        comparisons.service(node),
    ]
    return [cell or "–" for cell in cells]


def _node_details(rows: Sequence[overview.Row], is_large: bool) -> str:
    """Return a collapsed section for each row whose node has evidence."""
    sections = []
    size = 0
    for row in rows:
        evidence = _evidence(row.node)
        size += len(evidence)
        if is_large and size > _DETAILS_BUDGET:
            break
        title = f"{row.node['name']}: {fmt.STATUS_LABELS[row.node['status']]}"
        if row.is_folded:
            title += f" (one of {len(row.members)} nodes with this result)"
        if evidence:
            sections.append(f"<details><summary>{escaped(title)}</summary>\n\n{evidence}\n\n</details>")
    if is_large:
        sections.append("report.html lists every node, and report.json has the details of each.")
    return _paragraphs(sections)


def _evidence(node: NodeReport) -> str:
    counts = [(row.what, row.before, row.after) for row in comparisons.count_rows(node)]
    parts = [_table(["Data", "Before", "After"], counts)]
    parts += [_titled_list(heading, lines) for heading, lines in comparisons.data_details(node)]
    parts += [
        _titled_list(f"Service: {heading.lower()}", lines) for heading, lines in comparisons.service_details(node)
    ]
    parts += [_titled_list(heading, lines) for heading, lines in comparisons.client_details(node)]
    parts += [_phase_table(node), _swap(node), _backup(node), _config(node), _findings(node["findings"])]
    return _paragraphs(parts)


def _phase_table(node: NodeReport) -> str:
    rows = []
    for entry in node["timeline"]:
        rows.append((fmt.phase(entry["phase"]), entry["status"], fmt.phase_duration(entry), entry["detail"] or ""))
    return _table(["Phase", "Status", "Duration", "Detail"], rows)


def _findings(findings: Sequence[NodeFinding]) -> str:
    return _titled_list("Findings", [fmt.finding(finding) for finding in findings])


def _swap(node: NodeReport) -> str:
    swap = node["swap"]
    if not swap or not swap["steps"]:
        return ""
    steps = ", ".join(_swap_step(step) for step in swap["steps"])
    text = f"{fmt.swap_title(node)}, {fmt.seconds(swap['downtime'])} of downtime: {steps}."
    if swap["error"]:
        text += f" {swap['error']}"
    return _paragraphs([escaped(text), _titled_list("Notes", swap["notes"])])


def _swap_step(step: SwapStepReport) -> str:
    text = f"{fmt.swap_step(step['name'])} {fmt.seconds(step['seconds'])}"
    if step["status"] not in ("ok", None):
        text += f" ({step['status']})"
    return text


def _backup(node: NodeReport) -> str:
    """Describe a node's backup, snapshot and old package."""
    sentences = []
    if full := node["full_backup"]:
        sentences.append(f"Full backup: {code(full['path'] or '?')}.")
    backup = node["backup"]
    if backup:
        checks = "; ".join(backup["verified"]) or "NOT verified"
        sentences.append(f"Backup: {code(backup['path'] or '?')}, {fmt.size(backup['bytes'])}, {escaped(checks)}.")
        snapshot = backup["snapshot"]
        if snapshot:
            sentences.append(f"Snapshot: {code(snapshot['path'] or '?')}, {fmt.snapshot(snapshot)}.")
    package = node["rollback_package"]
    if package:
        sentences.append(f"Old {fmt.staged_kind(package)}: {code(package['path'] or '?')}.")
    if node["one_way"]:
        sentences.append("The upgrade is one-way.")
    return " ".join(sentences)


def _config(node: NodeReport) -> str:
    config = node["config"]
    if not config:
        return ""
    parts = [
        _titled_list(f"Configuration: {label.lower()}", lines) for label, lines in fmt.config_lists(config).items()
    ]
    if config["diff"]:
        parts.append(block(config["diff"], "diff"))
    return _paragraphs(parts)


def _plan(sections: Sections) -> str:
    plan = sections.report["plan"]
    if not plan:
        return ""
    verdict = f"Verdict: {escaped(plan['verdict'] or 'none')}"
    if plan["verdict_reason"]:
        verdict += f" ({escaped(fmt.clause(plan['verdict_reason']))})"
    parts = [f"{verdict}.", _targets(plan), _waves(plan["waves"], sections.report)]
    parts += [_titled_list(title, lines) for title, lines in sections.plan_lists.items()]
    parts.append(_findings(sections.plan_findings))
    return _paragraphs(parts)


def _targets(plan: PlanReport) -> str:
    """List the plan's targets, packages and snapshot space."""
    lines = []
    targets = fmt.targets(plan)
    if targets:
        lines.append(f"- Target: {escaped(targets)}")
    for package in fmt.packages(plan):
        lines.append(f"- {package['kind']}: {escaped(package['label'])} for {escaped(fmt.hosts(package['nodes']))}")
    snapshots = fmt.planned_snapshots(plan)
    if snapshots:
        lines.append(f"- Snapshot space: {escaped(snapshots)}")
    return "\n".join(lines)


def _waves(waves: Sequence[Sequence[str]], report: Report) -> str:
    if not waves:
        return ""
    started = started_waves(report["nodes"])
    if fold.is_large(report["nodes"]):
        return f"Planned: {escaped(fmt.wave_sizes(waves))}. Waves started: {len(started)}."
    lines = []
    for number, wave in enumerate(waves, 1):
        line = f"{number}. {escaped(', '.join(wave))}"
        if number not in started and not is_dry(report["run"]):
            line += " (not started)"
        lines.append(line)
    return "Waves:\n\n" + "\n".join(lines)

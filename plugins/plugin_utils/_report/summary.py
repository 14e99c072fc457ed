# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats the terminal summary: the verdict, a table of nodes, the report's path and the hand-back."""

from __future__ import annotations

import textwrap
from collections.abc import Container, Iterator, Sequence

from ...module_utils._errors import split_remedy
from ...module_utils._text import plural
from .._records import Facts
from . import clients, handback, not_checked, scheduled_work
from . import formatting as fmt
from .advice import disk_warning
from .records import NodeReport, Report
from .status import BAD, GOOD, is_dry, stops
from .verdict import PARTIAL_PREFIX

_HEAD = ("node", "from", "to", "status", "downtime", "data", "service")

# Only successful nodes are ever omitted.
_MAX_ROWS = 30
_MAX_LINES = 10
_WRAPPER = textwrap.TextWrapper(
    120, initial_indent="  ", subsequent_indent="    ", break_long_words=False, break_on_hyphens=False
)


def summary(report: Report, page: str | None, plan_shown: bool = False) -> str:
    """Return the summary. page is the path of report.html, or None in check mode."""
    nodes = report["nodes"]
    bad = [node for node in nodes if node["status"] not in GOOD]
    shown = nodes[: max(_MAX_ROWS, len(bad))]
    findings = list(filter(stops, report["plan"]["findings"])) if plan_shown and report["plan"] else []
    printed = {split_remedy(one["message"])[0]: one["id"] for one in findings}
    verdict = report["verdict"]
    for message, finding_id in printed.items():
        verdict = verdict.replace(f": {message}", f": see {finding_id} above")
    lines = ["", verdict, *_errors(report, printed), *_clients(report)]
    if shown:
        width = None if any(node.get("service") for node in shown) else -1
        lines += ["", *fmt.columns([row[:width] for row in (_HEAD, *map(_row, shown))])]
    if len(nodes) > len(shown):
        lines.append(f"and {plural(len(nodes) - len(shown), 'node')} more, done or with nothing to do")
    lines += _list(scheduled_work.TITLE, scheduled_work.entries(nodes))
    if not plan_shown or not is_dry(report["run"]):  # the plan has just listed them
        lines += _list(not_checked.TITLE, report["not_checked"])
    lines += ["", f"Report: {page}" if page else "No report was written (check mode)."]
    return "\n".join([*lines, *filter(None, [disk_warning(nodes)]), *_handback(report)])


def _list(title: str, entries: Sequence[Facts]) -> list[str]:
    if not entries:
        return []
    lines = ["", f"{title}:"]
    for entry in entries[:_MAX_LINES]:
        lines += _WRAPPER.wrap(fmt.node_line(entry))
    if len(entries) > _MAX_LINES:
        lines.append(f"  and {len(entries) - _MAX_LINES} more in the report")
    return lines


def _clients(report: Report) -> Iterator[str]:
    if report["clients"]:
        yield from ("", f"WARNING: {clients.TITLE}")
        for entry in report["clients"]:
            yield from _WRAPPER.wrap(fmt.client_problem(entry))
        yield f"  {clients.LEAD}"


def _handback(report: Report) -> Iterator[str]:
    if report["handback"]:
        yield from ("", handback.TITLE, handback.LEAD)
    for entry in report["handback"]:
        yield f"  {handback.heading(entry)}"
        yield from (f"    - {step}" for step in entry["steps"])


def _errors(report: Report, printed: Container[str]) -> Iterator[str]:
    """Yield each error and remedy that is in neither the verdict nor the printed plan."""
    plan = report["plan"]
    errors: dict[str, list[str]] = {plan["verdict_reason"] or "": []} if plan and plan["verdict"] == "refused" else {}
    for node in report["nodes"]:
        if node["reason"] and node["status"] in BAD and (node["status"] != "held" or node["outcome"]):
            errors.setdefault(node["reason"], []).append(node["name"])
    for error, names in errors.items():
        description, remedy = split_remedy(error)
        if description in printed:
            continue
        if names and PARTIAL_PREFIX.sub("", description) not in report["verdict"]:
            yield f"  {fmt.names(names)}: {error}"
        elif remedy:
            yield f"  What to do: {remedy}."


def _row(node: NodeReport) -> Sequence[str]:
    status = fmt.STATUS_LABELS[node["status"]]
    return (
        node["name"],
        *(version or "–" for version in fmt.versions(node)),
        status,
        fmt.downtime(node),
        fmt.data(node),
        fmt.service(node),
    )

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects what the formats for people show of a fleet: everything of a small one, and a large one folded (fold.py)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from . import clients, comparisons, fold, scheduled_work
from . import formatting as fmt
from .records import Advice, HandbackSteps, Line, NodeReport, PlanFindingReport, Report
from .status import FAILURES, GOOD, STATUSES

_SEVERITY_RANKS: dict[str | None, int] = {"error": 0, "blocker": 1, "warning": 2}


class Row(NamedTuple):
    """One node, or several with the same result."""

    node: NodeReport  # the one whose details are shown
    members: Sequence[NodeReport]
    reason: str | None

    @property
    def is_folded(self) -> bool:
        return len(self.members) > 1

    @property
    def name(self) -> str:
        return fmt.names([node["name"] for node in self.members], 1)

    @property
    def has_problem(self) -> bool:
        return bool(self.reason) and self.node["status"] not in GOOD

    @property
    def downtime(self) -> str:
        """Return the range of the members' downtimes."""
        measured = [node for node in self.members if node["downtime"] is not None]
        if not measured:
            return fmt.downtime(self.node)
        measured.sort(key=lambda node: node["downtime"] or 0)
        shortest = fmt.downtime(measured[0])
        longest = fmt.downtime(measured[-1])
        return longest if shortest == longest else f"{shortest} to {longest}"


def rows(nodes: Sequence[NodeReport]) -> list[Row]:
    """Return the rows of the table of nodes: the worst status first, and within it the smallest group."""
    if not fold.is_large(nodes):
        return [Row(node, [node], node["reason"]) for node in nodes]
    counts = Counter(node["status"] for node in nodes)
    found = []
    foldable = []
    for node in nodes:
        if node["status"] in FAILURES and counts[node["status"]] <= fmt.MANY:
            found.append(Row(node, [node], node["reason"]))
        else:
            foldable.append(node)
    for group in fold.groups(foldable, _node_trait):
        found.append(Row(group.first, group.items, group.example(group.first["reason"])))
    return sorted(found, key=lambda row: (STATUSES.index(row.node["status"]), len(row.members)))


def _node_trait(node: NodeReport) -> fold.Trait:
    results = (node["status"], comparisons.data(node), comparisons.service(node), bool(node["reason"]))
    return fold.Trait((node["path"], *fmt.versions(node), *results), node["reason"] or "", [node["name"]])


def with_folded_lists(report: Report) -> Report:
    """Return the report with its advice and its other lists folded."""
    if not fold.is_large(report["nodes"]):
        return report
    problems = fold.lines(clients.lines(report["clients"]))
    return {
        **report,
        "clients": [{"nodes": line["nodes"], "problem": line["text"]} for line in problems],
        "not_checked": fold.lines(report["not_checked"]),
        "next": [_joined_advice(group) for group in fold.groups(report["next"], _advice_trait)],
        "handback": [_joined_handback(group) for group in fold.groups(report["handback"], _handback_trait)],
    }


def _advice_trait(entry: Advice) -> fold.Trait:
    text = " ".join(entry["steps"])
    # Advice for the whole run has no status, and is not folded.
    return fold.Trait(entry["status"] or text, text, entry["nodes"])


def _handback_trait(entry: HandbackSteps) -> fold.Trait:
    return fold.line_trait(" ".join(entry["steps"]), entry["nodes"])


def _joined_steps(group: fold.Group[Advice] | fold.Group[HandbackSteps]) -> list[str]:
    steps = list(group.first["steps"])
    if group.varies:
        steps.append(f"These are the steps for {group.nodes[0]}. report.json has those for the others.")
    return steps


def _joined_advice(group: fold.Group[Advice]) -> Advice:
    return {"nodes": group.nodes, "status": group.first["status"], "steps": _joined_steps(group)}


def _joined_handback(group: fold.Group[HandbackSteps]) -> HandbackSteps:
    owners = set()
    for entry in group.items:
        owners.update(entry["owners"])
    return {"nodes": group.nodes, "owners": sorted(owners), "steps": _joined_steps(group)}


def scheduled(nodes: Sequence[NodeReport]) -> list[Line]:
    """Return the lines about scheduled work."""
    entries = scheduled_work.entries(nodes)
    return fold.lines(entries) if fold.is_large(nodes) else entries


def findings(nodes: Sequence[NodeReport]) -> list[PlanFindingReport]:
    """Return the findings of a large fleet, the most severe first. A small one has them in each node's details."""
    if not fold.is_large(nodes):
        return []
    entries: list[PlanFindingReport] = []
    for node in nodes:
        entries += [{**finding, "node": node["name"]} for finding in node["findings"]]
    folded: list[PlanFindingReport] = []
    for group in fold.findings(entries):
        message = group.example(group.first["message"])
        folded.append({**group.first, "node": fmt.hosts(group.nodes), "message": message})
    return sorted(folded, key=lambda finding: _SEVERITY_RANKS.get(finding["severity"], len(_SEVERITY_RANKS)))

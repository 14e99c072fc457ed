# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Limits fleet_accept to what a saved plan showed.

In preflight, a blocker is accepted only if the plan showed it as accepted, for that node and those subjects.

Other blockers appear only in staging or verification, where no plan can show them. ID@HOST accepts such a blocker.
A bare ID does so too, unless the plan showed that id: it was then given for the sake of those findings.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace

from .._records import Finding
from .._records.plan import PlanFinding, PlannerNode
from .model import HOLD_DUE, NOTHING, REFUSED, Node, Plan, PlannedNode, read_node
from .subjects import was_shown

Shown = dict[str, list[PlanFinding]]
"""A node's accepted blockers in a saved plan, by id."""

_NEVER_IN_ADVANCE = ("data-damaged", "peer-unhealthy")
"""A later check only repeats that of the preflight, so what it adds has happened since the review."""
_UNREACHABLE = "node-unreachable"
"""Accepting it only leaves the node out, and a part of a plan may run."""
_NEW_PLAN = "save and review a new plan, with fleet_plan_only and without fleet_plan"


def shown_blockers(saved: Plan) -> dict[str, Shown]:
    """Return the accepted blockers of each node that has any."""
    by_node: dict[str, Shown] = {}
    for finding in saved.findings:
        if finding.accepted and finding.id != _UNREACHABLE:
            shown = by_node.setdefault(finding.node, {})
            shown.setdefault(finding.id, []).append(finding.to_dict())
    return by_node


def bound_ids(saved: Plan) -> list[str]:
    """Return the ids that are accepted only where the plan showed them."""
    ids = set(_NEVER_IN_ADVANCE)
    for shown in shown_blockers(saved).values():
        ids.update(shown)
    return sorted(ids)


def refused_nodes(saved: Plan) -> set[str]:
    return {node.name for node in saved.nodes if node.state == REFUSED}


def is_accepted_in_advance(finding_id: str, host: str, entries: Collection[str]) -> bool:
    """Return whether fleet_accept accepts a bound id after preflight, whatever the plan showed."""
    return finding_id not in _NEVER_IN_ADVANCE and f"{finding_id}@{host}" in entries


def withheld(finding: Finding, host: str) -> Finding:
    """Return a blocker with a bound id that appeared after preflight, with the way to accept it."""
    if finding["id"] in _NEVER_IN_ADVANCE:
        return _unreviewed(finding)
    advice = f"With this saved plan, fleet_accept must name the node: {finding['id']}@{host}"
    return {**finding, "remedy": f"{finding['remedy'].rstrip('.')}. {advice}"}


def _unreviewed(finding: Finding) -> Finding:
    own_remedy = finding.get("remedy") or "Fix it"
    remedy = f"{own_remedy.rstrip('.')}. The saved plan did not show this: to accept it, {_NEW_PLAN}"
    return {**finding, "remedy": remedy, "needs_review": True}


def bind_nodes(nodes: Sequence[PlannerNode], saved: Plan) -> list[PlannerNode]:
    """Return the planner's input, in which nothing is accepted or changed that the saved plan did not show."""
    shown = shown_blockers(saved)
    refused = refused_nodes(saved)
    bound: list[PlannerNode] = []
    for node in nodes:
        name = read_node(node).name  # which validates the node
        if name in refused:
            bound.append({**node, "excluded": f"The saved plan left it out. To include it, {_NEW_PLAN}"})
        else:
            bound.append(_bind_node(node, shown.get(name, {})))
    return bound


def _bind_node(node: PlannerNode, shown: Shown) -> PlannerNode:
    findings = []
    new_ids = set()
    for finding in node.get("findings") or ():
        id_ = finding["id"]
        if finding["severity"] != "blocker" or was_shown(finding, shown.get(id_, ())):
            findings.append(finding)
        else:
            new_ids.add(id_)
            findings.append(_unreviewed(finding))
    accept = [id_ for id_ in node.get("accept") or () if id_ not in new_ids]
    return {**node, "findings": findings, "accept": accept}


def refuse_excluded(entry: PlannedNode, node: Node) -> PlannedNode:
    """Refuse a node that the saved plan left out, unless there is nothing left to review. That stops no other node."""
    if not node.excluded or entry.state == REFUSED:
        return entry
    has_accepted_blocker = any(finding.accepted for finding in node.findings)
    if entry.state == NOTHING and entry.hold != HOLD_DUE and not has_accepted_blocker:
        return entry
    return replace(entry, state=REFUSED, reason=node.excluded)

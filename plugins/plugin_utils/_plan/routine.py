# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the parts of a plan that follow from its path and versions, or that ask nothing of the operator.

The compact form of a plan leaves them out. It never leaves out a finding that stops the run.
"""

from __future__ import annotations

from dataclasses import replace

from ...module_utils._evidence import NOT_CHECKED
from .model import UPGRADE, Finding, Plan, PlannedNode

_ROUTINE_FINDINGS = ("clients-seen", "format-former")
# How the side effects start that name the run's own files and processes, or what only a failure leads to. What it edits,
# installs or converts is always shown.
_ROUTINE_SIDE_EFFECTS = ("Keeps ", "Rebuilds ", "Runs ", "Starts ", "A rollback ")
_LOSES_WRITES = "A rollback restores the data"


def without_routine(plan: Plan) -> Plan:
    """Return the plan without its routine findings, notes and side effects."""
    side_effects = _routine_side_effects(plan)

    kept_nodes = tuple(_without_side_effects(node, side_effects) for node in plan.nodes)
    refused = {finding.node for finding in plan.findings if finding.severity == "error"}
    kept_findings = tuple(finding for finding in plan.findings if not _is_routine(finding, refused))
    kept_notes = tuple(note for note in plan.notes if note not in plan.routine_notes)
    return replace(plan, nodes=kept_nodes, findings=kept_findings, notes=kept_notes)


def _is_routine(finding: Finding, refused: set[str]) -> bool:
    if finding.id == NOT_CHECKED:  # it usually follows from the error, which must be fixed first
        return finding.node in refused
    if finding.id == "trial-skipped":  # its cause is also under "Not checked"
        return finding.severity == "info"
    return finding.id in _ROUTINE_FINDINGS and not finding.stops


def _routine_side_effects(plan: Plan) -> set[str]:
    side_effects: set[str] = set()
    for node in plan.nodes:
        if node.state == UPGRADE:
            side_effects.update(effect for effect in node.footprint if effect.startswith(_ROUTINE_SIDE_EFFECTS))
    return {effect for effect in side_effects if not effect.startswith(_LOSES_WRITES)}


def _without_side_effects(node: PlannedNode, side_effects: set[str]) -> PlannedNode:
    remaining = tuple(effect for effect in node.footprint if effect not in side_effects)
    return replace(node, footprint=remaining)

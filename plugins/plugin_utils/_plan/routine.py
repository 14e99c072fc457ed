# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the parts of a plan that follow from its path and versions, or that ask nothing of the operator.

The compact form of a plan leaves them out. It never leaves out a finding that stops the run.
"""

from __future__ import annotations

from dataclasses import replace

from ...module_utils._evidence import NOT_CHECKED
from .model import Finding, Plan, PlannedNode

_ROUTINE_FINDINGS = ("clients-seen", "format-former")


def without_routine(plan: Plan) -> Plan:
    """Return the plan without its routine findings, notes and side effects."""
    kept_nodes = tuple(_without_routine_effects(node) for node in plan.nodes)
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


def _without_routine_effects(node: PlannedNode) -> PlannedNode:
    remaining = tuple(effect for effect in node.footprint if effect not in node.routine_footprint)
    return replace(node, footprint=remaining)

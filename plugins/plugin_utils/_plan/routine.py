# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the parts of a plan that follow from its path and versions, and say nothing about a node's condition."""

from __future__ import annotations

from dataclasses import replace

from ...module_utils._text import plural
from .model import UPGRADE, Plan
from .paths import PATHS

_FINDINGS = ("api-removed", "format-former", "node-alone")
_FOOTPRINT = ("Keeps ", "Rebuilds ", "Runs ", "Starts ", "A rollback can move ")
"""The run's own files and processes. What it edits, installs or converts is always shown."""
_NOTES = {note.text for path in PATHS for note in path.notes}


def without_routine(plan: Plan) -> tuple[Plan, str]:
    """Return the plan without those parts, and a short list of them."""
    findings = [one for one in plan.findings if one.id in _FINDINGS and not one.stops]
    changed = [node for node in plan.nodes if node.state == UPGRADE]
    items = {item for node in changed for item in node.footprint if item.startswith(_FOOTPRINT)}
    counts = {"note": len(_NOTES.intersection(plan.notes)), "side effect": len(items)}
    omitted = [*sorted({one.id for one in findings}), *(plural(count, name) for name, count in counts.items() if count)]
    nodes = (replace(node, footprint=tuple(one for one in node.footprint if one not in items)) for node in plan.nodes)
    rest = replace(
        plan,
        nodes=tuple(nodes),
        findings=tuple(one for one in plan.findings if one.id not in _FINDINGS or one.stops),
        notes=tuple(one for one in plan.notes if one not in _NOTES),
    )
    return rest, ", ".join(omitted)

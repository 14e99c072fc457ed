# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adds the next step that points to what a run leaves to the operator, such as a broken client."""

from __future__ import annotations

from . import advice, clients, not_checked, release_notes, scheduled_work, status, stopped_queries
from .records import Advice, NodeReport, Report


def with_reminder(report: Report) -> list[Advice]:
    """Return the report's next steps, with the reminder if it has any such part."""
    leftovers = _leftovers(report)
    if not leftovers:
        return report["next"]
    entries: list[Advice] = []
    for entry in report["next"]:
        entries.append({**entry, "steps": [step.removeprefix(advice.NOTHING) for step in entry["steps"]]})

    if not report["ok"]:  # a failed node is more urgent
        position = len(entries)
    elif stopped_queries.steps(report["nodes"]):  # they have the first entry
        position = 1
    else:
        position = 0
    step = f"Look into what is marked {' or '.join(leftovers)}."
    entries.insert(position, {"nodes": [], "status": None, "steps": [step]})
    return entries


def _leftovers(report: Report) -> list[str]:
    """Return the labels of what the run leaves to the operator. A rollback can also break a client or miss a task."""
    labels = []
    if report["clients"]:
        labels.append(f'"{clients.TITLE}"')
    if any(node["scheduled_work"] and node["scheduled_work"]["missed"] for node in report["nodes"]):
        labels.append(f'"{scheduled_work.MISSED}"')
    if _has_lasting_gaps(release_notes.removed_from(report)):  # no page shows those under this title
        labels.append(f'"{not_checked.TITLE}"')
    return labels


def _has_lasting_gaps(report: Report) -> bool:
    """Return whether a gap is on a node that stays as it is. The next run checks the other nodes again."""
    if report["outcome"] == "complete":
        return bool(report["not_checked"])
    changed = {node["name"] for node in report["nodes"] if _stays_changed(node)}
    return any(changed.intersection(entry["nodes"]) for entry in report["not_checked"])


def _stays_changed(node: NodeReport) -> bool:
    if node["status"] == "waiting":  # its clients are about to move, or it runs the new version
        return True
    return status.may_have_changed(node) and node["status"] not in ("nothing", "rolled_back")

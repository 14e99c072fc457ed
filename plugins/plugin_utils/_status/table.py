# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats the status of a fleet as text."""

from __future__ import annotations

import textwrap
from collections.abc import Sequence

from ...module_utils._errors import name_list
from ...module_utils._runtime.health import HEALTHY, STARTING
from .._report.formatting import columns, size
from .node import Status

_HEADER = ("NODE", "CLUSTER", "PRODUCT", "VERSION", "HEALTH", "RESTART", "UNFINISHED", "ROLLBACK", "SPACE", "ROUTE")
_NOTE_WIDTH = 120


def table(nodes: Sequence[Status]) -> str:
    """Return one row per node, followed by each distinct explanation."""
    lines = columns([_HEADER, *map(_row, nodes)])
    notes: dict[str, list[str]] = {}
    for node in nodes:
        for note in filter(None, _notes(node)):
            notes.setdefault(note, []).append(node["name"])
    wrapper = textwrap.TextWrapper(_NOTE_WIDTH, subsequent_indent="  ", break_on_hyphens=False)
    return "\n".join([*lines, "", *(wrapper.fill(f"{name_list(names)}: {note}") for note, names in notes.items())])


def _notes(node: Status) -> list[str]:
    drift = node.get("drift", ())
    notes = []
    if all(entry["message"] != node["health_detail"] for entry in drift):
        notes.append(node["health_detail"])
    if node.get("container_health") in (HEALTHY, STARTING):  # an unhealthy one has a finding
        notes.append(f"The engine reports the container as {node['container_health']}")
    notes += node["unfinished"]
    notes += [f"{entry['id']}: {entry['message']}. What to do: {entry['remedy']}" for entry in drift]
    notes += node.get("not_checked", ())
    if node.get("owners"):
        notes.append(f"Also managed by {', '.join(node['owners'])}")
    notes += [node["route_detail"], node.get("route_note", "")]
    if left := [item["name"] for item in node.get("footprint", ())]:
        notes.append(f"Still there: {', '.join(left)}")
    return notes


def _version(node: Status) -> str:
    installed, running = node.get("installed_version"), node.get("running_version")
    return (
        f"{running} ({installed} installed)"
        if running and installed and running != installed
        else node["version"] or "?"
    )


def _row(node: Status) -> tuple[str, ...]:
    unfinished = rollback = route = "?"
    if node["version"]:
        unfinished = "no"
        rollback = node["rollback_to"] or "no"
        route = _route(node)
    if node["unfinished"]:
        unfinished = "yes"
    return (
        node["name"],
        "-" if node["cluster"] == node["name"] else node["cluster"],
        node["product"] or "?",
        _version(node),
        node["health"],
        {True: "ok", False: "at risk", None: "?"}[node.get("survives_restart")],
        unfinished,
        rollback,
        size(node["space"]["exclusive_bytes"]) if node["space"] else "?",
        route,
    )


def _route(node: Status) -> str:
    if node["route"]:
        return " > ".join(hop["version"] for hop in node["route"])
    return "none" if node["route_detail"] else "up to date"

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats the status of a fleet as text."""

from __future__ import annotations

import textwrap
from collections import Counter
from collections.abc import Sequence

from ...module_utils._cleanup import former_formats_terms
from ...module_utils._errors import name_list
from ...module_utils._runtime.health import HEALTHY, STARTING
from ...module_utils._text import plural
from .._report.formatting import columns, seconds, size
from .backups import Backup, ServerBackups
from .node import Status

_HEADER = ("NODE", "CLUSTER", "PRODUCT", "VERSION", "HEALTH", "RESTART", "UNFINISHED", "ROLLBACK", "SPACE", "ROUTE")
_BACKUP_HEADER = ("NODE", "PRODUCT", "BACKUPS", "NEWEST WHOLE", "AGE", "VERSION", "SIZE", "WRITTEN BY")
_OTHERS_HEADER = ("NODE", "PRODUCT", "STATE", "OTHER BACKUP", "AGE", "VERSION", "SIZE", "WRITTEN BY")
_DAY = 24 * 3600
_NOTE_WIDTH = 120
# By survives_restart.
_RESTART_LABELS = {True: "ok", False: "at risk", None: "?"}


def table(nodes: Sequence[Status]) -> str:
    """Return one row per server, followed by each distinct explanation."""
    lines = columns([_HEADER, *(_row(node) for node in nodes)])
    lines.append("")
    names_by_note: dict[str, list[str]] = {}
    servers_by_host: dict[str, list[Status]] = {}
    for node in nodes:
        servers_by_host.setdefault(node["name"], []).append(node)
    for host, servers in servers_by_host.items():
        for note, products in _products_by_note(servers).items():
            name = host if len(products) == len(servers) else f"{host} ({', '.join(products)})"
            names_by_note.setdefault(note, []).append(name)
    return "\n".join(lines + _note_lines(names_by_note))


def _note_lines(names_by_note: dict[str, list[str]]) -> list[str]:
    wrapper = textwrap.TextWrapper(_NOTE_WIDTH, subsequent_indent="  ", break_on_hyphens=False)
    return [wrapper.fill(f"{name_list(names)}: {note}") for note, names in names_by_note.items()]


def _products_by_note(servers: Sequence[Status]) -> dict[str, list[str]]:
    """Return each note about the servers of one host, with the products that it applies to."""
    products_by_note: dict[str, list[str]] = {}
    for server in servers:
        for note in dict.fromkeys(_notes(server)):
            products_by_note.setdefault(note, []).append(server["product"])
    return products_by_note


def _notes(node: Status) -> list[str]:
    """Return what a node's row cannot show."""
    drift = node.get("drift", ())
    notes = []
    is_health_in_drift = any(finding["message"] == node["health_detail"] for finding in drift)
    if not is_health_in_drift:
        notes.append(node["health_detail"])
    if node.get("container_health") in (HEALTHY, STARTING):  # an unhealthy one has a finding
        notes.append(f"The engine reports the container as {node['container_health']}")
    if node.get("is_drill"):
        notes.append(
            "Its last restore was a drill, which holds subscriptions, replications and tasks. See docs/drill.md"
        )
    notes += node["unfinished"]
    notes += [f"{finding['id']}: {finding['message']}. What to do: {finding['remedy']}" for finding in drift]
    notes += node.get("not_checked", ())
    if node.get("owners"):
        notes.append(f"Also managed by {', '.join(node['owners'])}")
    notes.append(node["route_detail"])
    notes.append(node.get("route_note", ""))
    leftovers = []
    for leftover in node.get("footprint", ()):
        if leftover["name"].endswith(former_formats_terms.NAME):
            notes.append(f"Still there: {leftover['name']}. {former_formats_terms.ADVICE}")
        else:
            leftovers.append(leftover["name"])
    if leftovers:
        notes.append(f"Still there: {', '.join(leftovers)}")
    return [note for note in notes if note]


def _row(node: Status) -> tuple[str, ...]:
    """Return the cells below _HEADER."""
    return (
        node["name"],
        "-" if node["cluster"] == node["name"] else node["cluster"],
        node["product"] or "?",
        _version(node),
        node["health"],
        _RESTART_LABELS[node.get("survives_restart")],
        _unfinished(node),
        _rollback(node),
        size(node["space"]["exclusive_bytes"]) if node["space"] else "?",
        _route(node),
    )


def _version(node: Status) -> str:
    installed = node.get("installed_version")
    running = node.get("running_version")
    if running and installed and running != installed:
        return f"{running} ({installed} installed)"
    return node["version"] or "?"


def _unfinished(node: Status) -> str:
    if node["unfinished"]:
        return "yes"
    return "no" if node["version"] else "?"


def _rollback(node: Status) -> str:
    if not node["version"]:
        return "?"
    return node["rollback_to"] or "no"


def _route(node: Status) -> str:
    if not node["version"]:
        return "?"
    if node["route"]:
        return " > ".join(hop["version"] for hop in node["route"])
    return "none" if node["route_detail"] else "up to date"


def backup_table(servers: Sequence[ServerBackups], shows_all: bool) -> str:
    """Return each server's newest whole backup, the others if shows_all, and each distinct explanation."""
    rows = [_backup_row(server, server["verdict"], server["newest_whole"]) for server in servers]
    lines = [*columns([_BACKUP_HEADER, *rows]), ""]
    others = []
    for server in servers:
        others += [_backup_row(server, backup["state"], backup) for backup in server["others"]]
    if shows_all and others:
        lines += [*columns([_OTHERS_HEADER, *others]), ""]

    servers_per_host = Counter(server["name"] for server in servers)
    names_by_note: dict[str, list[str]] = {}
    for server in servers:
        name = server["name"]
        if servers_per_host[name] > 1:
            name += f" ({server['product']})"
        for note in _backup_notes(server, shows_all):
            names_by_note.setdefault(note, []).append(name)
    lines += _note_lines(names_by_note)
    if others and not shows_all:
        lines.append(f"Add -v to list {plural(len(others), 'other backup')}.")
    return "\n".join(lines)


def _backup_notes(server: ServerBackups, shows_all: bool) -> list[str]:
    notes = [server["detail"]] if server["detail"] else []
    if shows_all:
        for backup in server["others"]:
            if backup["detail"] and backup["name"] not in server["detail"]:
                notes.append(f"The backup {backup['name']} is {backup['state']}. {backup['detail']}")
    return notes


def _backup_row(server: ServerBackups, state: str, backup: Backup | None) -> tuple[str, ...]:
    """Return the cells below _BACKUP_HEADER or _OTHERS_HEADER."""
    subject = (server["name"], server["product"] or "?", state)
    if not backup:
        return (*subject, "-", "-", "-", "-", "-")
    return (
        *subject,
        backup["name"],
        _age(backup["age_seconds"]),
        backup["version"] or "-",
        "-" if backup["bytes"] is None else size(backup["bytes"]),
        _writer(backup),
    )


def _writer(backup: Backup) -> str:
    if backup["is_own"] is None:
        return "-"
    return "this machine" if backup["is_own"] else f"another machine ({backup['hostname']})"


def _age(age_seconds: int) -> str:
    if age_seconds < 60:
        return f"{age_seconds} s"
    if age_seconds < 2 * _DAY:
        return seconds(age_seconds - age_seconds % 60)
    return plural(age_seconds // _DAY, "day")

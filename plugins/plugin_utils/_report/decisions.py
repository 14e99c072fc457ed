# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats the end of a preview or a refused run: what must be fixed, and the fleet_accept for everything else."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence

from . import formatting as fmt
from .records import Report
from .status import is_dry, stops


def decisions(report: Report, accept: Sequence[str]) -> Iterator[str]:
    """Yield the lines. accept holds the ids in any node's fleet_accept."""
    errors = _stopping_findings(report, "error")
    blockers = _stopping_findings(report, "blocker")
    accepted = _accepted_ids(report).union(accept)
    if errors:
        yield ""
        yield f"Cannot be accepted, and must be fixed: {_with_nodes(errors)}."
    if blockers:
        subject = "these and what is already accepted" if accepted else "these"
        yield ""
        yield f"Fix or accept: {_with_nodes(blockers)}."
        yield f"To accept {subject} on every node, add:"
        # What is accepted must be repeated, because -e replaces it.
        yield _accept_option(accepted.union(blockers))
    elif accepted and is_dry(report["run"]):
        yield ""
        yield "Already accepted:"
        yield _accept_option(accepted)


def _stopping_findings(report: Report, severity: str) -> dict[str, list[str]]:
    """Return the ids of the findings of a severity that stop the run, each with its nodes."""
    nodes_by_id: dict[str, list[str]] = {}
    for node in report["nodes"]:
        if node["status"] == "done":
            continue
        for finding in node["findings"]:
            if finding["id"] and finding["severity"] == severity and stops(finding):
                nodes_by_id.setdefault(finding["id"], []).append(node["name"])
    return nodes_by_id


def _accepted_ids(report: Report) -> set[str]:
    ids = set()
    for node in report["nodes"]:
        for finding in node["findings"]:
            if finding["id"] and finding["accepted"]:
                ids.add(finding["id"])
    return ids


def _with_nodes(nodes_by_id: dict[str, list[str]]) -> str:
    """Return a list such as "disk-space (a and b), one-way (c)"."""
    parts = []
    for finding_id in sorted(nodes_by_id):
        distinct_nodes = list(dict.fromkeys(nodes_by_id[finding_id]))
        parts.append(f"{finding_id} ({fmt.names(distinct_nodes)})")
    return ", ".join(parts)


def _accept_option(ids: set[str]) -> str:
    assignment = "fleet_accept=" + ",".join(sorted(ids))
    return f"  -e {shlex.quote(assignment)}"

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats the end of a preview or a refused run: what must be fixed, and the fleet_accept for everything else."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence

from ...module_utils._evidence import RELAPSED, ROLLOUT_BLOCKERS, relapsed_until
from . import formatting as fmt
from . import interruptions
from .records import NodeReport, Report
from .status import is_dry, stops

_MAX_ENTRIES = 12
"""The number of ID@HOST entries that an option may have."""


def decisions(report: Report, accept: Sequence[str]) -> Iterator[str]:
    """Yield the lines. accept holds the entries of fleet_accept."""
    if interruptions.hosts(report["nodes"]):  # an option to copy would invite a run before the cause is known
        return
    errors = _stopping_findings(report, "error")
    accepted = _accepted_entries(report, set(accept))
    blockers = _stopping_findings(report, "blocker")
    for finding_id, name in _accepted_elsewhere(report, _ids(accepted)):
        blockers.setdefault(finding_id, []).append(name)
    if errors:
        yield ""
        yield f"Cannot be accepted, and must be fixed: {_with_nodes(errors)}."
    if blockers:
        yield ""
        yield f"Fix or accept: {_with_nodes(blockers)}."
        if _needs_new_plan(report):
            yield "Accepting needs a new review: replace fleet_plan with -e fleet_plan_only=true."
        yield from offers(_with_dated_crashes(report, blockers), accepted)
    elif accepted and is_dry(report["run"]):
        yield ""
        yield from _already_accepted(accepted)
    if count := _skippable_nodes(report):
        yield "To go on without the refused nodes and their clusters, add:"
        yield f"  -e fleet_skip_refused={count}"


def _accepted_elsewhere(report: Report, ids: set[str]) -> Iterator[tuple[str, str]]:
    """Yield the id and the node of each failure whose remedy is an id that fleet_accept has already.

    A saved plan keeps that id from the node, unless the entry names the node. The module that failed cannot know that.
    """
    for node in report["nodes"]:
        if node["outcome"]:
            for finding_id in ids.intersection(node["outcome"]["acceptable"]):
                yield finding_id, node["name"]


def _with_dated_crashes(report: Report, blockers: dict[str, list[str]]) -> dict[str, list[str]]:
    """Return the blockers, with an id for node-relapsed that does not accept later crashes."""
    started = report["run"]["started"]
    # A server that is still down has an error too. No time covers that.
    with_errors = set().union(*_stopping_findings(report, "error").values())
    dated: dict[str, list[str]] = {}
    for finding_id, nodes in blockers.items():
        for node in nodes:
            offered = finding_id
            if finding_id == RELAPSED and started and node not in with_errors:
                offered = relapsed_until(started)
            dated.setdefault(offered, []).append(node)
    return dated


def offers(blockers: dict[str, list[str]], accepted: set[str]) -> Iterator[str]:
    """Yield the options that accept the blockers. They repeat what is accepted, because -e replaces it."""
    new_entries: set[str] = set()
    for finding_id, nodes in blockers.items():
        new_entries.update(f"{finding_id}@{node}" for node in nodes)
    entries = accepted | new_entries
    if _is_short(entries):
        yield "To accept these on those nodes only, add:"
        yield _accept_option(entries)
        return
    subject = "these and what is already accepted" if accepted else "these"
    yield f"To accept these on some nodes only, list each in fleet_accept, as in {min(new_entries)}."
    yield f"To accept {subject} on every node, add:"
    yield _accept_option(_ids(entries))


def _already_accepted(entries: set[str]) -> Iterator[str]:
    if _is_short(entries):
        yield "Already accepted:"
        yield _accept_option(entries)
    else:
        yield f"Already accepted, on some or all nodes: {', '.join(sorted(_ids(entries)))}."


def _is_short(entries: set[str]) -> bool:
    return sum("@" in entry for entry in entries) <= _MAX_ENTRIES


def _ids(entries: set[str]) -> set[str]:
    return {entry.partition("@")[0] for entry in entries}


def _needs_new_plan(report: Report) -> bool:
    for node in report["nodes"]:
        if any(finding["needs_review"] for finding in node["findings"]):
            return True
    return False


def _skippable_nodes(report: Report) -> int:
    """Return the number of refused nodes if they hold up the upgrade of other clusters, and otherwise 0."""
    plan = report["plan"]
    if not plan or plan["direction"] not in ("upgrade", "restart"):
        return 0
    if set(ROLLOUT_BLOCKERS).intersection(_stopping_findings(report, "blocker")):  # never left out
        return 0
    unchanged = {node["name"] for node in plan["nodes"] if node["state"] == "nothing"}
    refused = [node for node in report["nodes"] if _is_refused_itself(node)]
    clusters = {node["cluster"] for node in refused}
    others = [node for node in report["nodes"] if node["cluster"] not in clusters and node["name"] not in unchanged]
    if others and all(node["status"] in ("refused", "held") for node in others):
        return len(refused)
    return 0


def _is_refused_itself(node: NodeReport) -> bool:
    if node["status"] == "refused" and node["phase"] == "stage":
        return True
    return any(stops(finding) and finding["id"] != "cluster-incomplete" for finding in node["findings"])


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


def _accepted_entries(report: Report, given: set[str]) -> set[str]:
    entries = set(given)
    for node in report["nodes"]:
        for finding in node["findings"]:
            if finding["id"] and finding["accepted"] and finding["id"] not in given:
                entries.add(f"{finding['id']}@{node['name']}")
    return entries


def _with_nodes(nodes_by_id: dict[str, list[str]]) -> str:
    """Return a list such as "disk-space (a and b), one-way (c)"."""
    parts = []
    for finding_id in sorted(nodes_by_id):
        distinct_nodes = list(dict.fromkeys(nodes_by_id[finding_id]))
        parts.append(f"{finding_id} ({fmt.names(distinct_nodes)})")
    return ", ".join(parts)


def _accept_option(entries: set[str]) -> str:
    assignment = "fleet_accept=" + ",".join(sorted(entries))
    return f"  -e {shlex.quote(assignment)}"

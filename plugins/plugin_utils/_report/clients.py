# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the clients that a change has left without service."""

from collections.abc import Sequence

from .records import ClientProblem, Line, NodeReport

TITLE = "Clients need attention"
LEAD = "No node is rolled back for this. Check these clients' logs for the server's error message."


def problems(nodes: Sequence[NodeReport]) -> list[ClientProblem]:
    """Return each problem with the nodes that have it."""
    names_by_problem: dict[str, list[str]] = {}
    for node in nodes:
        if not node["clients"]:
            continue
        for problem in node["clients"]["problems"]:
            names_by_problem.setdefault(problem, []).append(node["name"])
    return [{"nodes": names, "problem": problem} for problem, names in names_by_problem.items()]


def lines(entries: Sequence[ClientProblem]) -> list[Line]:
    """Return the problems in the form of the report's other lists."""
    return [{"nodes": entry["nodes"], "text": entry["problem"]} for entry in entries]

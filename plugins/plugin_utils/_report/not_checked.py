# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects what a run could not check, and did not stop for."""

from collections.abc import Sequence

from ...module_utils._evidence import is_gap
from .records import Line, NodeReport
from .status import stops

TITLE = "Not checked"


def entries(nodes: Sequence[NodeReport]) -> list[Line]:
    """Return each line with the nodes to which it applies."""
    names_by_text: dict[str, list[str]] = {}
    for node in nodes:
        for text in dict.fromkeys(_lines(node)):
            names_by_text.setdefault(text, []).append(node["name"])
    return [{"nodes": names, "text": text} for text, names in names_by_text.items()]


def _lines(node: NodeReport) -> list[str]:
    lines = []
    for finding in node["findings"]:
        # A finding that stops the run is shown as a decision instead.
        if finding["id"] and is_gap(finding) and not stops(finding):
            lines.append(finding["message"] or finding["id"])
    if node["fingerprint"]:
        lines += [f"Data not compared: {text}" for text in node["fingerprint"]["skipped"]]
    if node["service"]:
        lines += [f"Service not compared: {text}" for text in node["service"]["not_compared"]]
        lines += node["service"]["not_checked"]
    return lines

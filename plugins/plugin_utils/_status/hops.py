# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the nodes for each hop of a multi-hop upgrade."""

from __future__ import annotations

from collections.abc import Sequence

from ...module_utils._errors import FleetError
from .._versions import Version, parse
from .node import Status


def select_hops(nodes: Sequence[Status], hops: Sequence[str]) -> dict[str, list[str]]:
    """Return the hops whose run must include each node.

    A cluster takes a hop together, including members that have reached it: they are verified, and gate the others. It
    takes the hop if a member is older, or has unfinished work. A member that is past the hop is left out. A node of
    unknown version counts as older, so that preflight reports it.
    """
    selected: dict[str, list[str]] = {node["name"]: [] for node in nodes}
    for text in hops:
        hop = parse(text)
        if hop is None:
            raise FleetError(f"fleet_hops contains {text!r}", "full versions, such as 1.8.10")
        candidates = [node for node in nodes if not _is_past(node, hop)]
        clusters = {node["cluster"] for node in candidates if _is_before(node, hop) or node["unfinished"]}
        for node in candidates:
            if node["cluster"] in clusters and text not in selected[node["name"]]:  # a host may have several servers
                selected[node["name"]].append(text)
    return selected


def _is_before(node: Status, hop: Version) -> bool:
    version = parse(node["version"])
    return version is None or version.order < hop.order


def _is_past(node: Status, hop: Version) -> bool:
    """Return whether a node runs a later version, or was on its way to one."""
    # An interrupted run can only be resumed with its own target.
    for text in (node["version"], node["pending_target"]):
        version = parse(text)
        if version and version.order > hop.order:
            return True
    return False

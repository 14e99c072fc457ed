# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides which nodes simply keep a version that is later than their target, such as a host that was just set up.

The others are refused as downgrades: all nodes if all are ahead, because then the operator has asked for one; a node
with another major version; and a member of a cluster that would be left with two minor versions.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from .._versions import is_ahead, release
from .model import FORWARD, Finding, Node, Options
from .path import Path


def keep_later_versions(nodes: Sequence[Node], options: Options, paths: Sequence[Path]) -> list[Node]:
    """Return the nodes. Each that keeps its version has that as its target, and a warning."""
    if options.direction != FORWARD:
        return list(nodes)
    migrations = {path.role for path in paths if path.is_migration}
    ahead = set()
    for node in nodes:
        is_migrated = (node.role or options.path) in migrations
        if is_ahead(node.version, node.target_version) and not node.unfinished and not is_migrated:
            ahead.add(node.name)
    other_clusters = {node.cluster for node in nodes if node.version and node.name not in ahead}
    if not other_clusters:
        return list(nodes)

    adjusted = []
    for node in nodes:
        if node.name in ahead and (node.cluster not in other_clusters or _is_in_target_series(node)):
            adjusted.append(_keeping_its_version(node))
        else:
            adjusted.append(node)
    return adjusted


def _is_in_target_series(node: Node) -> bool:
    return release(node.version)[:2] == release(node.target_version)[:2]


def _keeping_its_version(node: Node) -> Node:
    message = f"It keeps {node.version}, which is later than the target {node.target_version}"
    warning = Finding(
        node.name, "version-path", "warning", message, "Raise the target if all nodes must have one version"
    )
    return replace(node, target_version=node.version, findings=(warning, *node.findings))

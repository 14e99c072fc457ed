# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Orders the nodes: serially within a cluster, clusters in parallel.

A wave holds one node of each cluster, or all nodes of a cluster that changes as a whole. `after` lists the nodes that must succeed
first, so a failure stops only its own cluster, unless the node is a canary.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import replace

from .model import (
    FORWARD,
    LATER,
    REFUSED,
    ROLLBACK,
    UPGRADE,
    Finding,
    Node,
    Options,
    PlannedNode,
    refuse,
)
from .path import Path
from .verdict import names
from .waves import cut_waves


def changed_together(planned: Sequence[PlannedNode], options: Options, paths: Sequence[Path]) -> set[str]:
    """Return the names of the nodes that change together with the rest of their cluster.

    A change id starts with its path id. On a whole_rollback path, an interrupted rollback leaves several unfinished nodes, which
    recover together. An interrupted upgrade leaves at most one, which recovers alone.
    """
    rows = {path.id: path for path in paths}
    found = [(node, rows.get(node.backup_id.rsplit("-", 2)[0])) for node in planned if node.state == UPGRADE]
    always = {node.name for node, path in found if path and path.whole_cluster}
    if options.direction == FORWARD:
        return always
    back = [node for node, path in found if path and path.whole_rollback]
    several = Counter(node.cluster for node in back)
    return always | {node.name for node in back if options.direction == ROLLBACK or several[node.cluster] > 1}


def refuse_incomplete_clusters(
    planned: Sequence[PlannedNode], simultaneous: Collection[str]
) -> tuple[list[PlannedNode], list[Finding]]:
    """Refuse a cluster that changes as a whole if one of its nodes is refused."""
    members: dict[str, list[PlannedNode]] = {}
    for node in planned:
        members.setdefault(node.cluster, []).append(node)
    missing = {
        cluster: names(node.name for node in nodes if node.state == REFUSED)
        for cluster, nodes in members.items()
        if any(node.name in simultaneous for node in nodes)
    }
    found = [
        Finding(
            node.name,
            "cluster-incomplete",
            "error",
            f"All nodes of its cluster change at once, and this is not possible without {missing[node.cluster]}",
            "Fix those nodes first",
        )
        for node in planned
        if node.state == UPGRADE and missing.get(node.cluster)
    ]
    return refuse(planned, found), found


def schedule(
    planned: Sequence[PlannedNode], found: Sequence[Node], options: Options, simultaneous: Collection[str]
) -> list[PlannedNode]:
    """Give every node to be upgraded its wave and the nodes it waits for."""
    clusters = _clusters(planned, found)
    todo = {node.name: node for node in planned if node.state == UPGRADE}
    queues = [_turns([todo[name] for name in names if name in todo], simultaneous) for names in clusters.values()]
    waves = cut_waves([queue for queue in queues if queue], options.wave_limit, options.canary)
    numbers = {name: number for number, wave in enumerate(waves, 1) for name in wave}
    canaries = waves[0] if options.canary and waves else []
    return [_with_wave(node, numbers, clusters[node.cluster], canaries, options.pause_after) for node in planned]


def _clusters(planned: Sequence[PlannedNode], found: Sequence[Node]) -> dict[str, list[str]]:
    """Return each cluster's node names in upgrade order, without refused nodes."""
    ranks = {node.name: node.rank for node in found}
    clusters: dict[str, list[str]] = {node.cluster: [] for node in planned}
    for node in sorted(planned, key=lambda one: ranks[one.name]):  # stable: equal ranks keep the inventory's order
        if node.state != REFUSED:
            clusters[node.cluster].append(node.name)
    return clusters


def _turns(nodes: Sequence[PlannedNode], simultaneous: Collection[str]) -> list[list[str]]:
    """Group a cluster's nodes into turns: those that change together, then each other node."""
    together = [node.name for node in nodes if node.name in simultaneous]
    alone = [[node.name] for node in nodes if node.name not in simultaneous]
    return [together, *alone] if together else alone


def _with_wave(
    node: PlannedNode, numbers: dict[str, int], cluster: Sequence[str], canaries: Sequence[str], pause_after: int
) -> PlannedNode:
    if node.name not in numbers:
        return node
    earlier = [name for name in cluster[: cluster.index(node.name)] if numbers.get(name) != numbers[node.name]]
    others = [] if node.name in canaries else [name for name in canaries if name not in earlier]
    placed = replace(node, wave=numbers[node.name], after=(*others, *earlier))
    if pause_after and placed.wave > pause_after:
        return replace(placed, state=LATER, reason=f"This run pauses after wave {pause_after}; run again to continue")
    return placed


def current_waves(planned: Sequence[PlannedNode]) -> tuple[tuple[str, ...], ...]:
    """Return the waves before the pause."""
    waves: dict[int, list[str]] = {}
    for node in planned:
        if node.state == UPGRADE:
            waves.setdefault(node.wave, []).append(node.name)
    return tuple(tuple(waves[wave]) for wave in sorted(waves))

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Orders the nodes: serially within a cluster, clusters in parallel.

Within a cluster, lower ranks go first, and equal ranks keep the inventory's order. A wave holds at most one node of
each cluster, or all nodes of a cluster that changes as a whole. Such a cluster is refused if one of its nodes is.

A node's `after` lists the nodes that must succeed first: the canaries, and the earlier members of its cluster, even
those that are only verified. _engine/rollout.py has the other reasons that stop a node.

A node counts as progress only if a run has upgraded it, and only for its own product and target version. A host that
was set up with that version says nothing about the upgrade.

A cluster is only the name that its nodes report: members that are not in this run are invisible here.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace

from .amounts import count_of, wave_counts
from .model import (
    DEFAULT_CANARIES,
    FORWARD,
    LATER,
    NOTHING,
    REFUSED,
    ROLLBACK,
    ROLLOUTS,
    UPGRADE,
    Finding,
    Node,
    Options,
    PlannedNode,
    refuse,
    release_of,
)
from .path import Path
from .verdict import names
from .waves import Pace, Progress, Turn, cut_waves


def changed_together(planned: Sequence[PlannedNode], options: Options, paths: Sequence[Path]) -> set[str]:
    """Return the names of the nodes that change together with the rest of their cluster."""
    paths_by_id = {path.id: path for path in paths}
    together = set()
    on_whole_rollback_path = []
    for node in planned:
        path = paths_by_id.get(_path_id_of(node.backup_id))
        if node.state != UPGRADE or path is None:
            continue
        if path.whole_cluster:
            together.add(node.name)
        if path.whole_rollback:
            on_whole_rollback_path.append(node)
    if options.direction == FORWARD:
        return together

    # In a recovery, several unfinished nodes of a cluster come from an interrupted rollback, and recover together. An
    # interrupted upgrade leaves at most one, which recovers alone.
    nodes_per_cluster = Counter(node.cluster for node in on_whole_rollback_path)
    for node in on_whole_rollback_path:
        if options.direction == ROLLBACK or nodes_per_cluster[node.cluster] > 1:
            together.add(node.name)
    return together


def _path_id_of(change_id: str) -> str:
    """Return the first part of PATH-FROM-TO."""
    return change_id.rsplit("-", 2)[0]


def refuse_incomplete_clusters(
    planned: Sequence[PlannedNode], together: Collection[str]
) -> tuple[list[PlannedNode], list[Finding]]:
    """Refuse a cluster that changes as a whole if one of its nodes is refused. Return all entries, and the errors."""
    whole_clusters = {node.cluster for node in planned if node.name in together}
    refused_members: dict[str, list[str]] = {}
    for node in planned:
        if node.state == REFUSED and node.cluster in whole_clusters:
            refused_members.setdefault(node.cluster, []).append(node.name)
    missing = {cluster: names(members) for cluster, members in refused_members.items()}

    errors = []
    for node in planned:
        if node.state == UPGRADE and node.cluster in missing:
            message = (
                f"All nodes of its cluster change at once, and this is not possible without {missing[node.cluster]}"
            )
            errors.append(Finding(node.name, "cluster-incomplete", "error", message, "Fix those nodes first"))
    return refuse(planned, errors), errors


def schedule(
    planned: Sequence[PlannedNode], nodes: Sequence[Node], options: Options, together: Collection[str]
) -> tuple[list[PlannedNode], list[str]]:
    """Give every node to be changed its wave and the nodes it waits for, and postpone the waves after the pause.

    Return all entries, and the canaries.
    """
    clusters = _members_in_order(planned, nodes)
    changing = {node.name: _release(node, options) for node in planned if node.state == UPGRADE}
    interrupted = {node.name for node in nodes if node.is_interrupted and options.direction in ROLLOUTS}
    queues = [_turns(members, changing, together, interrupted, options.saved_canaries) for members in clusters.values()]
    finished = _finished(planned, nodes, options)
    progress = None
    if options.wave_sizes or options.deadline or count_of(options.skip_refused, len(planned)):
        progress = _progress(finished, nodes, options, list(clusters))
    waves, canaries = cut_waves(queues, _pace(planned, finished, options), progress)

    wave_of = {}
    for number, wave in enumerate(waves, 1):
        for name in wave:
            wave_of[name] = number

    scheduled = []
    for node in planned:
        if node.name in wave_of:
            after = _predecessors(node.name, clusters[node.cluster], canaries, wave_of)
            scheduled.append(_placed(node, wave_of[node.name], after, options.pause_after))
        else:
            scheduled.append(node)
    return scheduled, canaries


def _release(node: PlannedNode, options: Options) -> str:
    if options.direction not in ROLLOUTS or options.pools_progress:
        return ""
    return release_of(node.product, node.to_version)


def _finished(planned: Sequence[PlannedNode], nodes: Sequence[Node], options: Options) -> list[PlannedNode]:
    """Return the nodes that earlier runs have upgraded to a version that others are still to get."""
    if options.direction != FORWARD:  # a node without a change to undo is no progress
        return []
    pending = {node.to_version for node in planned if node.state == UPGRADE}
    upgraded = {node.name for node in nodes if node.upgraded or node.moved or options.pools_progress}
    at_target = [node for node in planned if node.state == NOTHING and node.to_version in pending]
    return [node for node in at_target if node.name in upgraded]


def _pace(planned: Sequence[PlannedNode], finished: Sequence[PlannedNode], options: Options) -> Pace:
    sizes = wave_counts(options.wave_sizes, len(planned))
    finished_counts = Counter(_release(node, options) for node in finished)
    canaries = {}
    for node in planned:
        if node.state != UPGRADE:
            continue
        release = _release(node, options)
        if options.canary is None:
            canaries[release] = _default_canaries(node, sizes) - finished_counts[release]
        elif sizes:
            canaries[release] = options.canary - finished_counts[release]
        else:  # fleet_canary by itself applies to every run
            canaries[release] = options.canary
    return Pace(options.wave_limit, sizes, canaries, finished_counts)


def _default_canaries(node: PlannedNode, sizes: Sequence[int]) -> int:
    """Return how many canaries a node's release has without fleet_canary."""
    if node.moves:  # a migration waits for its operator, which would hold the others
        return 0
    if not sizes:
        return DEFAULT_CANARIES
    is_trial = sizes[0] == 1 or sizes[0] < max(sizes)
    return sizes[0] if is_trial else 0


def _progress(
    finished: Sequence[PlannedNode], nodes: Sequence[Node], options: Options, clusters: Sequence[str]
) -> Progress:
    """Return the clusters that go first and last in a rollout that spans runs."""
    if options.direction not in ROLLOUTS:
        return Progress(begun=(), deferred=())
    positions = {cluster: position for position, cluster in enumerate(clusters)}
    proven = {node.to_version for node in finished}
    interrupted = {positions[node.cluster] for node in nodes if node.is_interrupted}
    deferred = set()
    for node in nodes:
        # A node that fails in every run must not use up every run. But until the release has worked somewhere, the
        # node that it has failed on is tried again, and no other is put at risk.
        if node.failed_phase == "stage" or (node.failed_phase and node.target_version in proven):
            deferred.add(positions[node.cluster])
    begun = {positions[node.cluster] for node in finished}
    return Progress(begun | interrupted, deferred - interrupted)


def _members_in_order(planned: Sequence[PlannedNode], nodes: Sequence[Node]) -> dict[str, list[str]]:
    """Return each cluster's node names in upgrade order, without refused nodes."""
    ranks = {node.name: node.rank for node in nodes}
    clusters: dict[str, list[str]] = {node.cluster: [] for node in planned}
    # The sort is stable: equal ranks keep the inventory's order.
    for node in sorted(planned, key=lambda entry: ranks[entry.name]):
        if node.state != REFUSED:
            clusters[node.cluster].append(node.name)
    return clusters


def _turns(
    members: Sequence[str],
    changing: Mapping[str, str],
    together: Collection[str],
    interrupted: Collection[str],
    saved_canaries: Collection[str],
) -> list[Turn]:
    """Group a cluster's nodes into turns: those that change together, then each other. changing has their releases."""
    names_to_change = [name for name in members if name in changing]
    groups = [[name for name in names_to_change if name in together]]
    groups += [[name] for name in names_to_change if name not in together]
    turns = []
    for group in groups:
        if group:
            is_interrupted = any(name in interrupted for name in group)
            turns.append(Turn(group, changing[group[0]], is_interrupted, group[0] in saved_canaries))
    return turns


def _predecessors(
    name: str, members: Sequence[str], canaries: Sequence[str], wave_of: Mapping[str, int]
) -> tuple[str, ...]:
    """Return the nodes that must succeed before a node starts. members is its cluster, in upgrade order."""
    earlier_members = members[: members.index(name)]
    # Nodes that change together do not wait for each other.
    own_cluster = [member for member in earlier_members if wave_of.get(member) != wave_of[name]]
    earlier_canaries = [canary for canary in canaries if wave_of[canary] < wave_of[name]]
    other_canaries = [canary for canary in earlier_canaries if canary not in own_cluster]
    return (*other_canaries, *own_cluster)


def _placed(node: PlannedNode, wave: int, after: tuple[str, ...], pause_after: int) -> PlannedNode:
    """Return a node's entry with its wave, postponed if that comes after the pause."""
    placed = replace(node, wave=wave, after=after)
    if pause_after and wave > pause_after:
        return replace(placed, state=LATER, reason=f"This run pauses after wave {pause_after}; run again to continue")
    return placed


def current_waves(planned: Sequence[PlannedNode]) -> tuple[tuple[str, ...], ...]:
    """Return the waves before the pause."""
    waves: dict[int, list[str]] = {}
    for node in planned:
        if node.state == UPGRADE:
            waves.setdefault(node.wave, []).append(node.name)
    return tuple(tuple(waves[wave]) for wave in sorted(waves))

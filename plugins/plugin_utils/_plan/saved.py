# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares a saved plan with the current one, so that a run does only what was reviewed.

The plans must agree in their settings, their nodes and their order, and for each node in its cluster, versions, path,
package, hooks and hold. A saved plan that was refused always differs. Progress is no difference: a node may have
reached its target since, and the others may then move to earlier waves.

Findings, notes and side effects are not compared. Hooks are compared by file name, not by content.
"""

from __future__ import annotations

from collections.abc import Iterable

from .._versions import same
from .model import (
    LATER,
    NOTHING,
    REFUSED,
    UPGRADE,
    Plan,
    PlannedNode,
)
from .verdict import names


def plan_differences(saved: Plan, current: Plan) -> list[str]:
    """List the differences between the plans, ignoring nodes that have since reached their target."""
    before = {node.name: node for node in saved.nodes}
    now = {node.name: node for node in current.nodes}
    differences = list(_different_settings(saved, current))
    for name in before:
        if name not in now:
            differences.append(f"{name} was in the saved plan and is not in the fleet any more")
    for name in now:
        if name not in before:
            differences.append(f"{name} is in the fleet and was not in the saved plan")

    in_both = [name for name in before if name in now]
    finished = {name for name in in_both if _has_reached_target(before[name], now[name])}
    for name in in_both:
        differences += _different_goal(before[name], now[name])
        if name not in finished:
            differences += _different_work(before[name], now[name])
    if differences:
        return differences

    # From here on, both plans have the same nodes.
    if finished:
        return _different_order(saved, current, finished)
    return _different_waves(saved, current)


def _has_reached_target(before: PlannedNode, now: PlannedNode) -> bool:
    was_to_change = before.state in (UPGRADE, LATER)
    return was_to_change and now.state == NOTHING and same(now.to_version, before.to_version)


def _different_settings(saved: Plan, current: Plan) -> Iterable[str]:
    if saved.verdict == REFUSED:
        yield f"The saved plan was refused: {saved.verdict_reason}"
    settings = {
        "direction": (saved.direction, current.direction),
        "pinned path": (saved.path or "automatic", current.path or "automatic"),
        "number of canaries": (saved.canary, current.canary),
        "wave limit": (saved.wave_limit, current.wave_limit),
        "wave to pause after": (saved.pause_after, current.pause_after),
    }
    for setting, (before, now) in settings.items():
        if before != now:
            yield f"The {setting} was {before} and is {now}"


def _different_goal(before: PlannedNode, now: PlannedNode) -> Iterable[str]:
    """Yield the differences that matter even for a node that has reached its target."""
    if before.cluster != now.cluster:
        yield f"{now.name} was in the cluster {before.cluster} and is in {now.cluster}"
    if before.to_version != now.to_version:
        yield f"The target of {now.name} changed from {before.to_version} to {now.to_version}"
    # Only whether fleet_hold applies: a hold that was due may have been set since.
    if bool(before.hold) != bool(now.hold):
        yield f"fleet_hold changed for {now.name}"


def _different_work(before: PlannedNode, now: PlannedNode) -> Iterable[str]:
    """Yield the differences in what the run would do to a node."""
    if before.hooks != now.hooks:
        yield f"The hooks of {now.name} changed"
    if before.image and before.image != now.image:
        yield f"The image of {now.name} changed from {before.image} to {now.image or 'a package'}"
    elif _digest(before) != _digest(now):
        yield f"The package sha256 of {now.name} changed from {_digest(before)} to {_digest(now)}"
    if before.from_version != now.from_version:
        version_before = before.from_version or "an unknown version"
        version_now = now.from_version or "an unknown version"
        yield f"{now.name} ran {version_before} and runs {version_now}"
    if _path_label(before) != _path_label(now):
        yield f"{now.name} changed from {_path_label(before)} to {_path_label(now)}"


def _digest(node: PlannedNode) -> str:
    if node.package and node.package.sha256:
        return node.package.sha256
    return "unknown"


def _path_label(node: PlannedNode) -> str:
    if node.state in (UPGRADE, LATER):
        return f"the path {node.path}"
    return f"no path ({node.state})"


def _different_waves(saved: Plan, current: Plan) -> list[str]:
    """Compare the waves of plans in which no node has finished."""
    current_waves = {node.name: node.wave for node in current.nodes}
    moved = [node.name for node in saved.nodes if current_waves[node.name] != node.wave]
    if not moved:
        return []
    return [f"The waves changed for {names(moved)}"]


def _different_order(saved: Plan, current: Plan, finished: set[str]) -> list[str]:
    """Compare the order within each cluster. The waves may differ, because nodes have finished."""
    before = _predecessors(saved, finished)
    now = _predecessors(current, finished)
    reordered = [node.name for node in current.nodes if node.wave and before[node.name] != now[node.name]]
    if not reordered:
        return []
    return [f"The order of the nodes changed for {names(reordered)}"]


def _predecessors(plan: Plan, finished: set[str]) -> dict[str, set[str]]:
    """Return, for each node, the unfinished nodes of its own cluster that it waits for."""
    cluster_of = {node.name: node.cluster for node in plan.nodes}
    predecessors = {}
    for node in plan.nodes:
        in_own_cluster = {name for name in node.after if cluster_of.get(name) == node.cluster}
        predecessors[node.name] = in_own_cluster - finished
    return predecessors

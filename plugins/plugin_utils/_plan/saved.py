# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares a saved plan with the current one."""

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
    differences = [*_different_settings(saved, current)]
    before = {node.name: node for node in saved.nodes}
    now = {node.name: node for node in current.nodes}
    differences += [
        f"{name} was in the saved plan and is not in the fleet any more" for name in before if name not in now
    ]
    differences += [f"{name} is in the fleet and was not in the saved plan" for name in now if name not in before]
    both = [name for name in before if name in now]
    done = {name for name in both if _reached_target(before[name], now[name])}
    for name in both:
        differences += _different_node(before[name], now[name], name in done)
    return differences or _different_order(saved, current, done)


def _reached_target(before: PlannedNode, now: PlannedNode) -> bool:
    return now.state == NOTHING and before.state in (UPGRADE, LATER) and same(now.to_version, before.to_version)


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
    for what, (before, now) in settings.items():
        if before != now:
            yield f"The {what} was {before} and is {now}"


def _digest(node: PlannedNode) -> str:
    return node.package.sha256 if node.package and node.package.sha256 else "unknown"


def _different_node(before: PlannedNode, now: PlannedNode, done: bool) -> Iterable[str]:
    if before.cluster != now.cluster:
        yield f"{now.name} was in the cluster {before.cluster} and is in {now.cluster}"
    if before.to_version != now.to_version:
        yield f"The target of {now.name} changed from {before.to_version} to {now.to_version}"
    if bool(before.hold) != bool(now.hold):
        yield f"fleet_hold changed for {now.name}"
    if done:
        return
    if before.hooks != now.hooks:
        yield f"The hooks of {now.name} changed"
    if before.image and before.image != now.image:
        yield f"The image of {now.name} changed from {before.image} to {now.image or 'a package'}"
    elif _digest(before) != _digest(now):
        yield f"The package sha256 of {now.name} changed from {_digest(before)} to {_digest(now)}"
    if before.from_version != now.from_version:
        yield f"{now.name} ran {before.from_version or 'an unknown version'} and runs {now.from_version or 'an unknown version'}"
    if _intent(before) != _intent(now):
        yield f"{now.name} changed from {_intent(before)} to {_intent(now)}"


def _intent(node: PlannedNode) -> str:
    return f"the path {node.path}" if node.state in (UPGRADE, LATER) else f"no path ({node.state})"


def _different_order(saved: Plan, current: Plan, done: set[str]) -> list[str]:
    """Compare the order. Once nodes are done, others may move to earlier waves, but keep their order within the cluster."""
    if not done:
        waves = {node.name: node.wave for node in current.nodes}
        moved = [node.name for node in saved.nodes if waves[node.name] != node.wave]
        return [f"The waves changed for {names(moved)}"] if moved else []
    before, now = _predecessors(saved, done), _predecessors(current, done)
    changed = [node.name for node in current.nodes if node.wave and before[node.name] != now[node.name]]
    return [f"The order of the nodes changed for {names(changed)}"] if changed else []


def _predecessors(plan: Plan, done: set[str]) -> dict[str, set[str]]:
    """Return, for each node, the unfinished nodes of its own cluster that it waits for."""
    clusters = {node.name: node.cluster for node in plan.nodes}
    return {
        node.name: {name for name in node.after if clusters.get(name) == node.cluster and name not in done}
        for node in plan.nodes
    }

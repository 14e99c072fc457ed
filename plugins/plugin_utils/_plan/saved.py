# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares a saved plan with the current one, so that a run does only what was reviewed.

The plans must agree in their settings, their canaries and the order within each cluster, and for each node in its
cluster, versions, path, package, hooks and hold. A saved plan that was refused always differs, and so does a new node.
A full backup may be added, but not moved or left out.

Progress is no difference, and a part of the plan may run: a node may have reached its target, be refused, or be absent.
The others may then move to other waves.

review.py compares the findings. Notes and side effects are not compared.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable

from .._records.plan import PlannerOptions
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


def bind_options(options: PlannerOptions, saved: Plan) -> PlannerOptions:
    """Return the options with which a saved plan keeps its waves, although defaults and rules have changed since."""
    bound = options.copy()
    if options.get("canary") is None and not saved.canary:
        bound["canary"] = 0
    if saved.canaries is None:
        bound["pools_progress"] = True
    else:  # a dynamic inventory may have another order by now
        bound["saved_canaries"] = list(saved.canaries)
    return bound


def plan_differences(saved: Plan, current: Plan) -> list[str]:
    """List what the current plan would do differently from the saved one."""
    before = {node.name: node for node in saved.nodes}
    differences = list(_different_settings(saved, current))
    has_progress = False
    for node in current.nodes:
        if node.name not in before:
            differences.append(f"{node.name} is in the fleet and was not in the saved plan")
            continue
        saved_node = before[node.name]
        if _is_left_out(saved_node, node):
            continue
        differences += _different_goal(saved_node, node)
        if _has_reached_target(saved_node, node):
            has_progress = True
        else:
            differences += _different_work(saved_node, node)
    if differences:
        return differences

    pending = {node.name for node in current.nodes if node.state in (UPGRADE, LATER)}
    differences += _different_order(saved, current, pending)
    differences += _absent_predecessors(saved, current, pending)
    if not has_progress:
        differences += _different_canaries(saved, current, pending)
    return differences


def _is_left_out(before: PlannedNode, now: PlannedNode) -> bool:
    if now.state == REFUSED:
        return True
    return before.state == REFUSED and now.state == NOTHING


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
        "list of wave sizes": (list(saved.wave_sizes), list(current.wave_sizes)),
        "failure budget": (saved.max_failures or "the default", current.max_failures or "the default"),
        "run to undo": (", ".join(saved.rollback_run) or "any", ", ".join(current.rollback_run) or "any"),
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
    yield from _different_hooks(before, now)
    if before.full_backup and before.full_backup != now.full_backup:
        yield f"The full backup of {now.name} changed from {before.full_backup} to {now.full_backup or 'none'}"
    if before.image and before.image != now.image:
        yield f"The image of {now.name} changed from {before.image} to {now.image or 'a package'}"
    elif not _is_approved_package(before, now):
        yield f"The package sha256 of {now.name} changed from {_digest(before)} to {_digest(now)}"
    if before.from_version != now.from_version:
        version_before = before.from_version or "an unknown version"
        version_now = now.from_version or "an unknown version"
        yield f"{now.name} ran {version_before} and runs {version_now}"
    if _path_label(before) != _path_label(now):
        yield f"{now.name} changed from {_path_label(before)} to {_path_label(now)}"


def _different_hooks(before: PlannedNode, now: PlannedNode) -> Iterable[str]:
    if before.hook_files != now.hook_files:
        yield f"The hooks of {now.name} changed"
        return
    for approved, hook in zip(before.hooks, now.hooks, strict=True):
        if approved.sha256 and approved.sha256 != hook.sha256:
            yield f"The {hook.name} hook of {now.name} was edited ({hook.file}), or a file that it includes has changed"


def _is_approved_package(before: PlannedNode, now: PlannedNode) -> bool:
    # For some products, a plan of 0.5.0 has no package if that comes from a repository.
    if not before.package and now.package and now.package.source == "repository":
        return True
    return _digest(before) == _digest(now)


def _digest(node: PlannedNode) -> str:
    if node.package and node.package.sha256:
        return node.package.sha256
    return "unknown"


def _path_label(node: PlannedNode) -> str:
    if node.state in (UPGRADE, LATER):
        return f"the path {node.path}"
    return f"no path ({node.state})"


def _different_canaries(saved: Plan, current: Plan, pending: set[str]) -> Iterable[str]:
    """Compare the canaries, unless one is left out or has failed: another node then takes its place."""
    before = saved.canaries
    now = current.canaries or ()
    if before is None:
        if not now:  # they have finished
            return
        before = tuple(node.name for node in saved.nodes if node.wave == 1)
    failed = {finding.node for finding in current.findings if finding.id == "failed-before"}
    if not before or not (pending - failed).issuperset(before):
        return
    # A percentage gives fewer canaries if only a part of the plan runs.
    if not now or not set(now).issubset(before):
        yield f"The canaries changed from {names(before)} to {names(now) if now else 'none'}"


def _different_order(saved: Plan, current: Plan, pending: set[str]) -> Iterable[str]:
    before = _positions(saved, pending)
    now = _positions(current, pending)
    if reordered := [name for name in now if before[name] != now[name]]:
        yield f"The order of the nodes changed for {names(reordered)}"


def _positions(plan: Plan, pending: set[str]) -> dict[str, int]:
    """Return, for each pending node, how many pending members of its cluster go before it."""
    nodes = [node for node in plan.nodes if node.name in pending]
    waves_by_cluster: dict[str, list[int]] = {}
    for node in sorted(nodes, key=lambda entry: entry.wave):
        waves_by_cluster.setdefault(node.cluster, []).append(node.wave)
    return {node.name: bisect_left(waves_by_cluster[node.cluster], node.wave) for node in nodes}


def _absent_predecessors(saved: Plan, current: Plan, pending: set[str]) -> Iterable[str]:
    """Yield the absent nodes that a pending member of their cluster would overtake. Nothing shows that they are done."""
    present = {node.name for node in current.nodes}
    in_order = sorted(saved.nodes, key=lambda entry: entry.wave)
    last_by_cluster = {node.cluster: node for node in in_order if node.name in pending}
    for node in in_order:
        if node.name in present or node.state not in (UPGRADE, LATER):
            continue
        last = last_by_cluster.get(node.cluster)
        if last and node.wave <= last.wave:
            yield f"{last.name} must not go before {node.name}, so select {node.name} too, even if it is done"

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the plan from the detected nodes and the settings, without contacting any node.

Each node is planned by itself first: it gets a path, has nothing to do, or is refused. The rules that concern whole
clusters follow (rollback.py, schedule.py), and then one verdict on everything (verdict.py).

Every node has exactly one entry, in inventory order. The plan has waves only if its verdict is "go". Invalid input
raises FleetError; a problem with a node is a finding. The planner knows only what detection and preflight reported,
so staging can still refuse the run.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from datetime import datetime, timezone
from typing import Any, NamedTuple

from ...module_utils._container.reference import NOT_PULLED
from ...module_utils._host import restart_record
from ...module_utils._product_names import product_of
from ...module_utils._release import number, revision_tag
from .._versions import revisions_of
from .ahead import keep_later_versions
from .checks import (
    check_names,
    flag_duplicate_machines,
    node_findings,
    package_findings,
    path_findings,
    unknown_accepts,
)
from .model import (
    DEFAULT_CANARIES,
    FORWARD,
    GO,
    NOTHING,
    RECOVER,
    REFUSED,
    RESTART,
    ROLLBACK,
    ROLLOUTS,
    UPGRADE,
    Finding,
    Hook,
    Node,
    Options,
    Plan,
    PlannedNode,
    mark_accepted,
    plan_entry,
    read_node,
    read_options,
)
from .path import Path
from .paths import PATHS
from .resolve import (
    Nothing,
    Refusal,
    playbook_of,
    resolve,
    revision_path,
)
from .review import refuse_excluded
from .rollback import (
    plan_rollback,
    refuse_outside_downgrades,
    refuse_outside_upgrades,
    refuse_partial_downgrades,
    refuse_split_clusters,
    refuse_without_backup,
    skip_rolled_back,
)
from .rollback_goal import keep_to_one_rollout, require_version
from .schedule import (
    changed_together,
    current_waves,
    refuse_incomplete_clusters,
    schedule,
)
from .skipping import skip_refused, weigh_relapses
from .unknowns import staging_notes, unknowns
from .verdict import decide, names


class _NodePlan(NamedTuple):
    """A node's entry, and the findings that the planner adds to the node's own."""

    entry: PlannedNode
    new_findings: Sequence[Finding] = ()


def make_plan(nodes: Sequence[Any], options: Any, paths: Sequence[Path] = PATHS) -> Plan:
    """Plan the run. The module fleet_plan documents nodes and options."""
    settings = read_options(options)
    fleet = flag_duplicate_machines([read_node(node) for node in nodes])
    check_names(fleet)
    fleet = keep_later_versions(fleet, settings, paths)
    if settings.rollback_version:
        fleet = require_version(fleet, settings)

    planned: list[PlannedNode] = []
    findings: list[Finding] = []
    for node in fleet:
        node_plan = _plan_node(node, settings, paths)
        planned.append(refuse_excluded(node_plan.entry, node))
        findings += node.findings
        findings += node_plan.new_findings

    if settings.direction == ROLLBACK:
        planned = skip_rolled_back(planned, fleet, settings)
        planned, backup_errors = refuse_without_backup(planned, fleet)
        findings += backup_errors
        if not settings.rollback_version:
            planned, findings = refuse_outside_upgrades(planned, fleet, findings)
        planned, findings = refuse_outside_downgrades(planned, findings)
        planned, downgrade_errors = refuse_partial_downgrades(planned)
        findings += downgrade_errors
        if not settings.rollback_run and not settings.rollback_version:
            planned, rollout_errors = keep_to_one_rollout(planned, fleet, settings)
            findings += rollout_errors

    findings = weigh_relapses(planned, fleet, findings)
    planned = skip_refused(planned, findings, settings)
    together = changed_together(planned, settings, paths)
    if settings.rollback_run:
        planned, split_errors = refuse_split_clusters(planned, together)
        findings += split_errors
    planned, cluster_errors = refuse_incomplete_clusters(planned, together)
    findings += cluster_errors
    planned, canaries = schedule(planned, fleet, settings, together)

    findings += unknown_accepts(fleet, findings)
    decision = decide(planned, findings, settings)
    waves: tuple[tuple[str, ...], ...] = ()
    if decision.verdict == GO:
        waves = current_waves(planned)
    return Plan(
        direction=settings.direction,
        path=settings.path,
        canary=DEFAULT_CANARIES if settings.canary is None else settings.canary,
        canaries=tuple(canaries),
        wave_limit=settings.wave_limit,
        pause_after=settings.pause_after,
        nodes=tuple(planned),
        waves=waves,
        verify_only=tuple(node.name for node in planned if node.state == NOTHING),
        findings=tuple(findings),
        notes=_notes(planned, fleet, findings, settings, paths),
        release_notes=_release_notes(planned, settings, paths),
        routine_notes=tuple(staging_notes(planned, paths)),
        verdict=decision.verdict,
        verdict_reason=decision.reason,
        wave_sizes=settings.wave_sizes,
        max_failures=settings.max_failures,
        skip_refused=settings.skip_refused,
        rollback_run=settings.rollback_run,
    )


def _plan_node(node: Node, options: Options, paths: Sequence[Path]) -> _NodePlan:
    """Plan a node without regard to the others."""
    if not node.reachable:
        return _plan_unreachable(node, options)
    if options.direction == RESTART:
        return _NodePlan(_plan_restart(node, options))
    if options.direction != FORWARD:
        return _NodePlan(plan_rollback(node, options))
    if node.moved:
        entry = plan_entry(node, options, NOTHING, "Its data was already migrated")
        return _NodePlan(replace(entry, moves=True))

    resolved = _resolve(node, options, paths)
    if isinstance(resolved, Refusal):
        return _plan_refusal(node, options, resolved)
    if isinstance(resolved, Path):
        return _plan_upgrade(node, options, resolved)
    # The node has the target version.
    if node.revision:
        return _plan_revision(node, options, paths)
    return _NodePlan(plan_entry(node, options, NOTHING, f"It already runs {node.target_version}"))


def _plan_restart(node: Node, options: Options) -> PlannedNode:
    if node.restart_reasons:
        return replace(
            plan_entry(node, options, UPGRADE, ". ".join(node.restart_reasons)),
            backup_id=restart_record.change_id(product_of(node.role)),
            footprint=node.footprint,
            routine_footprint=node.routine_footprint,
        )
    for finding in node.findings:
        if finding.stops:  # so it is not known that the node needs no restart
            return plan_entry(node, options, REFUSED, finding.message)
    if options.restart_all:  # a new name would be among its reasons
        return plan_entry(node, options, NOTHING, f"It was already restarted for {options.restart_all}")
    return plan_entry(node, options, NOTHING, "It needs no restart")


def _resolve(node: Node, options: Options, paths: Sequence[Path]) -> Path | Nothing | Refusal:
    """Look up a node's path, within the path to which the run is pinned."""
    if node.role and options.path and options.path not in (node.role, playbook_of(node.role)):
        return Refusal(
            f"The node needs the path {node.role}, and this run is pinned to {options.path}",
            "Exclude the node, or run dbfleet.upgrade.fleet, which selects each node's path",
        )
    return resolve(node.product, node.version, node.target_version, _selected_path(node, options), paths)


def _selected_path(node: Node, options: Options) -> str:
    """Return the most specific path id or role name that is known for a node, or ""."""
    if node.path:
        return node.path
    return node.role or options.path


def _plan_unreachable(node: Node, options: Options) -> _NodePlan:
    cause = node.reason.rstrip(".") or "no reason was given"
    remedy = "Restore the connection, or exclude the node with --limit"
    if options.direction in ROLLOUTS and options.skip_refused == "0":
        remedy += ". To continue without it, even in its own cluster, add node-unreachable to fleet_accept"
    blocker = Finding(
        node.name, "node-unreachable", "blocker", f"The node cannot be reached: {cause}", remedy, subjects=()
    )
    entry = plan_entry(node, options, REFUSED, blocker.message)
    return _NodePlan(entry, [mark_accepted(blocker, node.accept)])


def _plan_refusal(node: Node, options: Options, refusal: Refusal) -> _NodePlan:
    errors = [finding for finding in node.findings if finding.severity == "error"]
    if errors and not node.version:
        # Detection has already reported why the version is unknown.
        return _NodePlan(plan_entry(node, options, REFUSED, errors[0].message))
    error = Finding(node.name, "version-path", "error", refusal.reason, refusal.remedy)
    return _NodePlan(plan_entry(node, options, REFUSED, refusal.reason), [error])


def _plan_upgrade(node: Node, options: Options, path: Path) -> _NodePlan:
    entry = replace(
        plan_entry(node, options, UPGRADE),
        path=path.id,
        role=path.role,
        steps=path.steps,
        one_way=bool(path.one_way),
        moves=path.is_migration,
        disk_needed=node.disk_needed,
        snapshot_bytes=node.snapshot_bytes,
        backup_id=f"{path.id}-{number(node.version)}-{number(node.target_version)}",
        package=node.package,
        footprint=node.footprint,
        routine_footprint=node.routine_footprint,
    )
    findings = [*path_findings(node, path), *node_findings(node, path), *package_findings(node, path)]
    return _NodePlan(entry, [mark_accepted(finding, node.accept) for finding in findings])


def _plan_revision(node: Node, options: Options, paths: Sequence[Path]) -> _NodePlan:
    """Plan the change to another package or image of the same version, on a path that covers that version."""
    installed, available = node.revision
    path = revision_path(node.product, node.version, paths)
    if path is None:
        return _plan_refusal(node, options, Refusal(f"No path stays on {node.version}", "Choose a later version"))

    if node.unfinished:
        change_id = node.unfinished.id
        if _is_other_package(available, change_id):
            remedy = "Finish it with the same package, or undo it with the playbook dbfleet.upgrade.recover"
            return _plan_refusal(node, options, Refusal(f"The change {change_id} is unfinished", remedy))
        reason = "It finishes an interrupted change of the package revision"
    else:
        version = number(node.version)
        change_id = f"{path.id}-{version}_{revision_tag(installed)}-{version}_{revision_tag(available)}"
        reason = _revision_reason(node, installed, available)

    upgrade = _plan_upgrade(node, options, path)
    return _NodePlan(replace(upgrade.entry, backup_id=change_id, reason=reason), upgrade.new_findings)


def _is_other_package(available: str, change_id: str) -> bool:
    """Return whether the available package is known to differ from the one that an interrupted change installs."""
    if available in ("", NOT_PULLED):
        return False
    _old_revision, new_revision = revisions_of(change_id)
    return new_revision != revision_tag(available)


def _revision_reason(node: Node, installed: str, available: str) -> str:
    if not node.package or not node.package.image:
        return f"New package revision: {installed} to {available}"
    reason = f"Another image of {number(node.version)}"
    if available == NOT_PULLED:
        reason += ", unless the pull shows that it is the running one"
    return reason


def _notes(
    planned: Sequence[PlannedNode],
    nodes: Sequence[Node],
    findings: Sequence[Finding],
    options: Options,
    paths: Sequence[Path],
) -> tuple[str, ...]:
    notes: list[str] = []
    if options.direction in ROLLOUTS:
        notes += _path_notes(planned, paths)
        if unfinished := [node.name for node in nodes if node.has_work_left]:
            notes.append(f"An earlier run has left work to finish on {names(unfinished)}.")
    if options.direction not in (RECOVER, RESTART):
        notes += unknowns(planned, findings, paths)
    notes += _hook_notes(planned, {node.name for node in nodes if node.has_pending_hooks})
    if options.direction == RESTART and options.max_failures == "0":
        notes.append("The first failure holds the remaining nodes.")
    elif options.max_failures:
        notes.append(f"No further wave starts once more than {options.max_failures} of this run's nodes have failed.")
    if options.rollback_run:
        notes.append(
            f"Only the changes of run {names(options.rollback_run)} are undone. Other nodes keep their versions."
        )
    if not options.rollback_version and any(node.is_rolled_back for node in nodes):
        notes.append("A rollback undoes only the latest upgrade. To go back further, set fleet_rollback_version.")
    if options.soak_time:
        notes.append(f"Soak time between waves: {options.soak_time} s.")
    if options.deadline:
        deadline = datetime.fromtimestamp(options.deadline, timezone.utc)
        notes.append(f"No wave starts after {deadline:%Y-%m-%d %H:%M:%S} UTC.")
    return tuple(notes)


def _path_notes(planned: Sequence[PlannedNode], paths: Sequence[Path]) -> list[str]:
    """Return the notes of the nodes' paths, each once."""
    paths_by_id = {path.id: path for path in paths}
    notes: list[str] = []
    for node in planned:
        if not node.path:
            continue
        path = paths_by_id[node.path]
        notes += path.notes_for(node.from_version, node.to_version, is_image=bool(node.image))
    return list(dict.fromkeys(notes))


def _release_notes(planned: Sequence[PlannedNode], options: Options, paths: Sequence[Path]) -> tuple[str, ...]:
    """Return the notes of the nodes' paths that are no cautions."""
    if options.direction != FORWARD:
        return ()
    cautions: set[str] = set()
    for path in paths:
        cautions.update(note.text for note in path.notes if note.is_caution)
    return tuple(text for text in _path_notes(planned, paths) if text not in cautions)


def _hook_notes(planned: Sequence[PlannedNode], with_pending_hooks: set[str]) -> Iterable[str]:
    """Yield a note for each hook of the nodes that this run changes, and for each that it repeats."""
    hosts_by_hook: dict[Hook, list[str]] = {}
    for node in planned:
        repeats_hooks = node.state == NOTHING and node.name in with_pending_hooks
        for hook in node.hooks:
            if node.state == UPGRADE or (repeats_hooks and hook.name != "before_node"):
                hosts_by_hook.setdefault(hook, []).append(node.name)
    for hook, hosts in hosts_by_hook.items():
        yield f"Hook {hook.name} on {names(hosts)}: {hook.file}"

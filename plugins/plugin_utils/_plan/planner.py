# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the plan from the detected nodes and the settings, without any I/O."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from datetime import datetime, timezone
from typing import Any

from ...module_utils._container.reference import NOT_PULLED
from ...module_utils._release import number
from .._versions import revision_tag, revisions_of
from .checks import (
    check_names,
    flag_duplicate_machines,
    node_findings,
    package_findings,
    path_findings,
    unknown_accepts,
)
from .model import (
    FORWARD,
    GO,
    NOTHING,
    REFUSED,
    ROLLBACK,
    UPGRADE,
    Finding,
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
from .rollback import (
    plan_rollback,
    refuse_without_backup,
    skip_rolled_back,
)
from .schedule import (
    changed_together,
    current_waves,
    refuse_incomplete_clusters,
    schedule,
)
from .unknowns import unknowns
from .verdict import decide, names


def make_plan(nodes: Sequence[Any], options: Any, paths: Sequence[Path] = PATHS) -> Plan:
    """Plan the run. The module fleet_plan documents nodes and options."""
    settings = read_options(options)
    found = flag_duplicate_machines([read_node(node) for node in nodes])
    check_names(found)
    entries = [_plan_node(node, settings, paths) for node in found]
    findings = [finding for entry in entries for finding in entry[1]]
    own = [entry[0] for entry in entries]
    if settings.direction == ROLLBACK:
        own = skip_rolled_back(own, found, settings)
        own, removed = refuse_without_backup(own, found)
        findings += removed
    together = changed_together(own, settings, paths)
    complete, missing = refuse_incomplete_clusters(own, together)
    findings += missing
    planned = schedule(complete, found, settings, together)
    findings += unknown_accepts(found, findings)
    verdict, reason = decide(planned, findings, settings)
    return Plan(
        direction=settings.direction,
        path=settings.path,
        canary=settings.canary,
        wave_limit=settings.wave_limit,
        pause_after=settings.pause_after,
        nodes=tuple(planned),
        waves=current_waves(planned) if verdict == GO else (),
        verify_only=tuple(node.name for node in planned if node.state == NOTHING),
        findings=tuple(findings),
        notes=(
            *(_notes(planned, paths) if settings.direction == FORWARD else ()),
            *(unknowns(planned, findings, paths) if settings.direction != "recover" else ()),
            *_schedule_notes(planned, settings),
        ),
        verdict=verdict,
        verdict_reason=reason,
    )


def _plan_node(node: Node, options: Options, paths: Sequence[Path]) -> tuple[PlannedNode, list[Finding]]:
    if not node.reachable:
        return _unreachable(node, options)
    if options.direction != FORWARD:
        return plan_rollback(node, options), list(node.findings)
    if node.moved:
        return replace(plan_entry(node, options, NOTHING, "Its data was already migrated"), moves=True), list(
            node.findings
        )
    resolved = _resolve(node, options, paths)
    if isinstance(resolved, Refusal):
        return _refused(node, options, resolved)
    if isinstance(resolved, Nothing) and node.revision:
        return _revised(node, options, paths)
    if isinstance(resolved, Nothing):
        reason = f"It already runs {node.target_version}"
        return plan_entry(node, options, NOTHING, reason), list(node.findings)
    return _upgraded(node, options, resolved)


def _resolve(node: Node, options: Options, paths: Sequence[Path]) -> Path | Nothing | Refusal:
    if node.role and options.path and options.path not in (node.role, playbook_of(node.role)):
        return Refusal(
            f"The node needs the path {node.role}, and this run is pinned to {options.path}",
            "Exclude the node, or run dbfleet.upgrade.fleet, which selects each node's path",
        )
    return resolve(node.product, node.version, node.target_version, node.path or node.role or options.path, paths)


def _unreachable(node: Node, options: Options) -> tuple[PlannedNode, list[Finding]]:
    why = node.reason.rstrip(".") or "no reason was given"
    finding = Finding(
        node.name,
        "node-unreachable",
        "blocker",
        f"The node cannot be reached: {why}",
        "Restore the connection, exclude the node, or add node-unreachable to fleet_accept to continue without it",
    )
    planned = plan_entry(node, options, REFUSED, finding.message)
    return planned, [*node.findings, mark_accepted(finding, node.accept)]


def _refused(node: Node, options: Options, refusal: Refusal) -> tuple[PlannedNode, list[Finding]]:
    errors = [finding for finding in node.findings if finding.severity == "error"]
    if errors and not node.version:  # detection has already reported why
        return plan_entry(node, options, REFUSED, errors[0].message), list(node.findings)
    finding = Finding(node.name, "version-path", "error", refusal.reason, refusal.remedy)
    return plan_entry(node, options, REFUSED, refusal.reason), [*node.findings, finding]


def _upgraded(node: Node, options: Options, path: Path) -> tuple[PlannedNode, list[Finding]]:
    planned = replace(
        plan_entry(node, options, UPGRADE),
        path=path.id,
        role=path.role,
        steps=path.steps,
        one_way=bool(path.one_way),
        moves=bool(path.to_product),
        disk_needed=node.disk_needed,
        snapshot_bytes=node.snapshot_bytes,
        backup_id=f"{path.id}-{number(node.version)}-{number(node.target_version)}",
        package=node.package,
        footprint=node.footprint,
    )
    found = [*path_findings(node, path), *node_findings(node, path), *package_findings(node, path)]
    return planned, [*node.findings, *(mark_accepted(finding, node.accept) for finding in found)]


def _revised(node: Node, options: Options, paths: Sequence[Path]) -> tuple[PlannedNode, list[Finding]]:
    """Plan the change to another package of the same version, on the path that upgrades within that version's range."""
    installed, available = node.revision
    path = revision_path(node.product, node.version, paths)
    if path is None:
        return _refused(node, options, Refusal(f"No path stays on {node.version}", "Choose a later version"))
    version = number(node.version)
    change = f"{path.id}-{version}_{revision_tag(installed)}-{version}_{revision_tag(available)}"
    reason = f"New package revision: {installed} to {available}"
    if node.package and node.package.image:
        reason = f"Another image of {version}"
        if available == NOT_PULLED:
            reason += ", unless the pull shows that it is the running one"
    if node.unfinished:
        change, reason = node.unfinished.id, "It finishes an interrupted change of the package revision"
        if available not in ("", NOT_PULLED) and revisions_of(change)[1] != revision_tag(available):
            remedy = "Finish it with the same package, or undo it with the playbook dbfleet.upgrade.recover"
            return _refused(node, options, Refusal(f"The change {change} is unfinished", remedy))
    planned, findings = _upgraded(node, options, path)
    return replace(planned, backup_id=change, reason=reason), findings


def _notes(planned: Sequence[PlannedNode], paths: Sequence[Path]) -> tuple[str, ...]:
    rows = {path.id: path for path in paths}
    notes = (
        note
        for node in planned
        if node.path
        for note in rows[node.path].notes_for(node.from_version, node.to_version, bool(node.image))
    )
    return tuple(dict.fromkeys(notes))


def _schedule_notes(planned: Sequence[PlannedNode], options: Options) -> Iterable[str]:
    hooks: dict[tuple[str, str], list[str]] = {}
    for node in planned:
        for hook in node.hooks if node.state == UPGRADE else ():
            hooks.setdefault(hook, []).append(node.name)
    for (name, file), hosts in hooks.items():
        yield f"Hook {name} on {names(hosts)}: {file}"
    if options.soak_time:
        yield f"Soak time between waves: {options.soak_time} s."
    if options.deadline:
        yield f"No node starts after {datetime.fromtimestamp(options.deadline, timezone.utc):%Y-%m-%d %H:%M:%S} UTC."

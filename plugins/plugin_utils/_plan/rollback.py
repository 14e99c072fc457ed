# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans rollbacks and recoveries, from the changes that are recorded on each node.

A recovery undoes only an interrupted change. A rollback undoes that, or else the last finished one. A one-way change is
finished instead of undone. A finding that stops a node refuses that node, and not the plan: the others may be urgent.

A rollback leaves a node alone that already runs the version to which another member of its cluster returns. After a
partial upgrade, that node's last change is an earlier upgrade, which must stay. rollback_goal.py has the rules that
keep the other earlier upgrades.

Nothing here checks that a backup is usable. It only knows whether the cleanup playbook has removed one.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import NamedTuple

from ...module_utils._node_state import FINDINGS
from ...module_utils._release import number
from .._versions import revisions_of, same
from .model import (
    NOTHING,
    REFUSED,
    ROLLBACK,
    UPGRADE,
    Change,
    Finding,
    Node,
    Options,
    PlannedNode,
    plan_entry,
    refuse,
)
from .path import Step


class _Target(NamedTuple):
    """What a member of a cluster rolls back to."""

    cluster: str
    version: str
    revision: str  # of the package; "" if the rollback changes the version


def plan_rollback(node: Node, options: Options) -> PlannedNode:
    """Return a node's entry in a rollback or a recovery."""
    change = _change_to_undo(node, options)
    stopping = [finding for finding in node.findings if finding.stops]
    if stopping:
        entry = plan_entry(node, options, REFUSED, stopping[0].message)
    elif change:
        entry = replace(
            plan_entry(node, options, UPGRADE), footprint=node.footprint, routine_footprint=node.routine_footprint
        )
    elif node.is_rolled_back:
        entry = plan_entry(node, options, NOTHING, f"It already runs {node.version}, and has no later upgrade to undo")
    else:
        entry = plan_entry(node, options, NOTHING, nothing_to_undo(options))

    if change is None:
        return entry
    if change.one_way:
        return _finishing(entry, change)
    if node.needs_downgrade:
        return _downgrading(_undoing(entry, change), node)
    return _undoing(entry, change)


def nothing_to_undo(options: Options) -> str:
    """Return why a node is left alone. A recovery ignores the finished changes, which a rollback could still undo."""
    if options.direction == ROLLBACK:
        return "There is no change to roll back"
    return "There is no half-finished change to roll back"


def _change_to_undo(node: Node, options: Options) -> Change | None:
    if node.unfinished:
        return node.unfinished
    if options.direction == ROLLBACK:
        return node.last
    return None


def _finishing(entry: PlannedNode, change: Change) -> PlannedNode:
    """Return the entry with the versions and steps that finish a one-way change."""
    return replace(
        entry,
        from_version=change.source,
        to_version=change.target,
        path=entry.role,
        backup_id=change.id,
        one_way=True,
        steps=(Step("finish the change", reversible=False), Step("compare the data")),
    )


def _undoing(entry: PlannedNode, change: Change) -> PlannedNode:
    """Return the entry with the versions and steps that undo a change."""
    old_revision, new_revision = revisions_of(change.id)
    reason = entry.reason
    if old_revision and not reason:
        reason = f"Package revision {new_revision} to {old_revision}"
    return replace(
        entry,
        reason=reason,
        from_version=change.target,
        to_version=change.source,
        path=entry.role,
        backup_id=change.id,
        steps=(Step("restore and start the old version"), Step("compare the data")),
    )


def _downgrading(entry: PlannedNode, node: Node) -> PlannedNode:
    """Return the entry of a rollback as that of a downgrade. Only such an entry has a package."""
    return replace(
        entry,
        reason=entry.reason or "Downgrade with fleet_rollback_package",
        package=node.package,
        steps=(Step("try the old version on a clone"), Step("install and start it"), Step("compare the data")),
    )


def refuse_partial_downgrades(planned: Sequence[PlannedNode]) -> tuple[list[PlannedNode], list[Finding]]:
    """Refuse the downgrades in a cluster that has a refused member. Return all entries, and the errors."""
    refused = {entry.cluster: entry.name for entry in planned if entry.state == REFUSED}
    errors = []
    for entry in planned:
        if entry.state == UPGRADE and entry.package and entry.cluster in refused:
            message = f"Its cluster would keep two versions, because {refused[entry.cluster]} is refused"
            errors.append(Finding(entry.name, "cluster-incomplete", "error", message, "Fix that node first"))
    return refuse(planned, errors), errors


def skip_rolled_back(planned: Sequence[PlannedNode], nodes: Sequence[Node], options: Options) -> list[PlannedNode]:
    """Skip nodes that already run their cluster's rollback target, as after a partial upgrade."""
    targets = _rollback_targets(planned)
    entries = []
    for entry, node in zip(planned, nodes, strict=True):
        undoes_finished_change = entry.state == UPGRADE and not node.unfinished
        _old_revision, installed_revision = revisions_of(entry.backup_id)
        if undoes_finished_change and _runs_target(node, targets, installed_revision):
            entries.append(plan_entry(node, options, NOTHING, "It already runs its cluster's rollback target"))
        else:
            entries.append(entry)
    return entries


def refuse_without_backup(
    planned: Sequence[PlannedNode], nodes: Sequence[Node]
) -> tuple[list[PlannedNode], list[Finding]]:
    """Refuse the nodes that would roll back if the cleanup playbook had not removed their backup.

    Return all entries, and the errors.
    """
    targets = _rollback_targets(planned)
    errors = []
    for entry, node in zip(planned, nodes, strict=True):
        if entry.state != NOTHING or not node.rollback_removed:
            continue
        if not _runs_target(node, targets) and not _missed_later_upgrade(node, nodes):
            errors.append(_backup_removed(node))
    return refuse(planned, errors), errors


def refuse_outside_upgrades(
    planned: Sequence[PlannedNode], nodes: Sequence[Node], findings: Sequence[Finding]
) -> tuple[list[PlannedNode], list[Finding]]:
    """Refuse the nodes that would roll back if their latest upgrade had not been made from outside.

    Return all entries, and all findings. The warning about such an upgrade has become an error.
    """
    targets = _rollback_targets(planned)
    names = set()
    for entry, node in zip(planned, nodes, strict=True):
        if entry.state != NOTHING or node.is_rolled_back:
            continue
        if not _runs_target(node, targets) and not _missed_later_upgrade(node, nodes):
            names.add(node.name)
    return _refuse_state("bypassed", names, planned, findings)


def refuse_outside_downgrades(
    planned: Sequence[PlannedNode], findings: Sequence[Finding]
) -> tuple[list[PlannedNode], list[Finding]]:
    """Refuse the nodes that the rollback would leave on an older version from outside, which nothing has verified.

    Return all entries, and all findings. The warning about such a version has become an error.
    """
    names = {entry.name for entry in planned if entry.state == NOTHING}
    return _refuse_state("downgraded", names, planned, findings)


def _refuse_state(
    state: str, names: Collection[str], planned: Sequence[PlannedNode], findings: Sequence[Finding]
) -> tuple[list[PlannedNode], list[Finding]]:
    """Refuse those of the named nodes that are in a state. Return all entries, and all findings."""
    errors = []
    others = []
    for finding in findings:
        if finding.id == FINDINGS[state] and finding.node in names:
            errors.append(replace(finding, severity="error", accepted=False))
        else:
            others.append(finding)
    return refuse(planned, errors), [*others, *errors]


def _missed_later_upgrade(node: Node, nodes: Sequence[Node]) -> bool:
    """Return whether another node has since been upgraded from this one's version. A rollback then means that upgrade."""
    own = node.latest_upgrade
    for other in nodes:
        later = other.latest_upgrade
        if not later or other.product != node.product or other.rollback_removed:
            continue
        if own and (later.began < own.began or later.change.id == own.change.id):
            continue
        if same(later.change.source, node.version):
            return True
    return False


def refuse_split_clusters(
    planned: Sequence[PlannedNode], together: Collection[str]
) -> tuple[list[PlannedNode], list[Finding]]:
    """Refuse to undo one run in a cluster that rolls back only as a whole, if another run upgraded a part of it.

    Return all entries, and the errors.
    """
    staying = {(node.cluster, number(node.from_version)): node.name for node in planned if node.state == NOTHING}
    errors = []
    for node in planned:
        member = staying.get((node.cluster, number(node.from_version)))
        if member and node.name in together:
            message = f"All nodes of its cluster roll back at once, but another run upgraded {member}"
            remedy = "Add that run to fleet_rollback_run, or select the cluster with --limit instead"
            errors.append(Finding(node.name, "cluster-incomplete", "error", message, remedy))
    return refuse(planned, errors), errors


def _backup_removed(node: Node) -> Finding:
    return Finding(
        node.name,
        "rollback-removed",
        "error",
        f"Rollback is unavailable: dbfleet.upgrade.cleanup removed the backup of the upgrade to {node.version}",
        "Downgrade with fleet_rollback_version and fleet_rollback_package,"
        " or return to a full backup, with dbfleet.upgrade.restore if it is in fleet_backup_dir",
    )


def _rollback_targets(planned: Sequence[PlannedNode]) -> set[_Target]:
    targets = set()
    for entry in planned:
        if entry.backup_id:  # also of a refused node, which is still to roll back
            old_revision, _new_revision = revisions_of(entry.backup_id)
            targets.add(_Target(entry.cluster, number(entry.to_version), old_revision))
    return targets


def _runs_target(node: Node, targets: set[_Target], installed_revision: str = "") -> bool:
    """Return whether a node runs what a member of its cluster rolls back to.

    installed_revision is known only if the node's last change was one of the package revision.
    """
    version = number(node.version)
    for target in targets:
        if target.cluster != node.cluster or target.version != version:
            continue
        # A node whose last change was not one of revision has the first revision of its version.
        if not installed_revision:
            return True
        if target.revision in ("", installed_revision):
            return True
    return False

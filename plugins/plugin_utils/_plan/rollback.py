# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans rollbacks and recoveries."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ...module_utils._release import number
from .._versions import revisions_of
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


def plan_rollback(node: Node, options: Options) -> PlannedNode:
    """Plan a node's rollback. Its blockers do not stop other nodes, whose rollback may be urgent."""
    change = node.unfinished or (node.last if options.direction == ROLLBACK else None)
    stops = [finding for finding in node.findings if finding.stops]
    if stops:
        planned = plan_entry(node, options, REFUSED, stops[0].message)
    elif change:
        planned = plan_entry(node, options, UPGRADE)
    else:
        planned = plan_entry(node, options, NOTHING, "There is no change to roll back")
    return _with_change(planned, change) if change else planned


def skip_rolled_back(planned: Sequence[PlannedNode], nodes: Sequence[Node], options: Options) -> list[PlannedNode]:
    """Skip nodes that already run their cluster's rollback target, as after a partial upgrade."""
    reached = _rollback_targets(planned)
    reason = "It already runs its cluster's rollback target"
    return [
        plan_entry(node, options, NOTHING, reason)
        if plan.state == UPGRADE and not node.unfinished and _has_reached(node, plan.backup_id, reached)
        else plan
        for plan, node in zip(planned, nodes, strict=True)
    ]


def _rollback_targets(planned: Sequence[PlannedNode]) -> set[tuple[str, str]]:
    changing = [node for node in planned if node.state == UPGRADE]
    return {(node.cluster, _name(node.to_version, revisions_of(node.backup_id)[0])) for node in changing}


def _name(version: str, revision: str) -> str:
    return f"{number(version)} {revision}".rstrip()


def _has_reached(node: Node, change: str, targets: set[tuple[str, str]]) -> bool:
    """A node whose last change was not one of revision has the first revision of its version."""
    revision = revisions_of(change)[1]
    names = {name for cluster, name in targets if cluster == node.cluster}
    if revision:
        return bool(names & {_name(node.version, ""), _name(node.version, revision)})
    return number(node.version) in {name.partition(" ")[0] for name in names}


def refuse_without_backup(
    planned: Sequence[PlannedNode], nodes: Sequence[Node]
) -> tuple[list[PlannedNode], list[Finding]]:
    """Refuse the nodes that would roll back if the cleanup playbook had not removed their backup."""
    reached = _rollback_targets(planned)
    found = [
        Finding(
            node.name,
            "rollback-removed",
            "error",
            f"Rollback is unavailable: dbfleet.upgrade.cleanup removed the backup of the upgrade to {node.version}",
            "Stay on this version, or restore the node from your own backup",
        )
        for plan, node in zip(planned, nodes, strict=True)
        if plan.state == NOTHING and node.rollback_removed and not _has_reached(node, "", reached)
    ]
    return refuse(planned, found), found


def _with_change(planned: PlannedNode, change: Change) -> PlannedNode:
    if change.one_way:
        return replace(
            planned,
            from_version=change.source,
            to_version=change.target,
            path=planned.role,
            backup_id=change.id,
            one_way=True,
            steps=(Step("finish the change", False), Step("compare the data")),
        )
    source, target = revisions_of(change.id)
    return replace(
        planned,
        reason=planned.reason or (f"Package revision {target} to {source}" if source else ""),
        from_version=change.target,
        to_version=change.source,
        path=planned.role,
        backup_id=change.id,
        steps=(Step("restore and start the old version"), Step("compare the data")),
    )

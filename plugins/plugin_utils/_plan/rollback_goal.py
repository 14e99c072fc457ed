# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides which upgrades a rollback may undo, so that it never undoes one that the operator did not mean.

With fleet_rollback_version, each node must get to that version by undoing one upgrade, or be there already.

Without it or fleet_rollback_run, a rollback undoes one rollout. Two nodes belong to the same rollout if their latest
upgrades have the same product and target, or share a run. So a rollout can span several runs, and several products.
If the latest rollout is already undone, the nodes that it never reached are left alone. If the nodes would undo
different rollouts, the whole plan is refused, with a command for each.

A later rollout that has changed none of the inspected nodes is known only from its notes (_engine/awaited.py). It may
have been refused, or have changed other nodes. The operator must then say that the earlier upgrade is meant.
"""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from ...module_utils._errors import name_list
from ...module_utils._release import number
from .._report.advice import ROLLOUTS_DIFFER
from .._versions import is_later, revisions_of, same
from .model import NOTHING, REFUSED, UPGRADE, Change, Finding, Node, Options, PlannedNode, plan_entry

_NAMES_SHOWN = 5


class _Upgrade(NamedTuple):
    """A node's part in a rollout."""

    node: Node
    change: Change
    is_undone: bool

    @property
    def began(self) -> int:
        """When it began, or 0 if that is unknown."""
        return self.node.latest_upgrade.began if self.node.latest_upgrade else 0

    @property
    def runs(self) -> tuple[str, ...]:
        if not self.node.latest_upgrade:
            return ()
        return self.node.latest_upgrade.runs

    @property
    def marks(self) -> set[str]:
        """What it can share with the other upgrades of its rollout: its target, and its runs."""
        target = f"{self.node.product} {number(self.change.target)} {revisions_of(self.change.id).target}"
        return {target, *self.runs}


_Rollout = list[_Upgrade]


def require_version(nodes: Sequence[Node], options: Options) -> list[Node]:
    """Add an error to each node that one rollback does not bring to fleet_rollback_version."""
    wanted = options.rollback_version
    is_known = any(same(_version_after_rollback(node), wanted) for node in nodes)
    checked = []
    for node in nodes:
        error = _version_error(node, options, is_known)
        if error:
            checked.append(replace(node, findings=(error, *node.findings)))
        else:
            checked.append(node)
    return checked


def _version_after_rollback(node: Node) -> str:
    change = node.unfinished or node.last
    return change.source if change else node.version


def _version_error(node: Node, options: Options, is_known: bool) -> Finding | None:
    """Return why a node cannot return to the version. is_known: some selected node can, or runs it."""
    wanted = options.rollback_version
    change = node.unfinished or node.last
    if not node.version or node.needs_downgrade:  # the latter has findings of its own
        return None
    if node.rollback_removed and not change:  # that is an error of its own
        return None
    reached = _version_after_rollback(node)
    if change and change.one_way:
        message = f"Its unfinished change to {change.target} cannot be undone"
        remedy = "Finish it with the playbook dbfleet.upgrade.recover"
    elif same(reached, wanted):
        return None
    elif change and is_later(reached, wanted):
        message = f"A rollback undoes one upgrade, which returns it to {reached} and not to {wanted}"
        remedy = f"Roll back to {reached} first, with fleet_rollback_version={reached}. Then repeat this command"
        if same(change.source, change.target):
            remedy = "Undo its change of the package revision first, with fleet_rollback_run set to that run's id"
    elif change:
        message = f"It was upgraded from {reached} to {change.target}, so it cannot return to {wanted}"
        remedy = f"Set fleet_rollback_version={reached}, or exclude the node"
    elif is_later(reached, wanted):
        message = f"It runs {reached}, and has no upgrade to undo that leads back to {wanted}"
        remedy = f"To downgrade it, set fleet_rollback_package to the package of {wanted}. Or exclude the node"
    elif is_known:  # the upgrades have not reached it
        return None
    else:
        message = f"It runs {reached}, which is older than {wanted}"
        remedy = "Correct fleet_rollback_version. A rollback never installs a newer version"
    return Finding(node.name, "rollback-version", "error", message, remedy)


def keep_to_one_rollout(
    planned: Sequence[PlannedNode], nodes: Sequence[Node], options: Options
) -> tuple[list[PlannedNode], list[Finding]]:
    """Leave the nodes alone that an undone rollout never reached, and refuse all if several rollouts remain.

    Return all entries, and the errors.
    """
    rollouts = _rollouts(_upgrades(planned, nodes))
    unreached = _unreached(rollouts)
    entries = []
    for entry, node in zip(planned, nodes, strict=True):
        if node.name in unreached:
            entries.append(plan_entry(node, options, NOTHING, "The latest rollout has not changed it"))
        else:
            entries.append(entry)

    choices = []
    for rollout in rollouts:
        if pending := [upgrade for upgrade in rollout if not upgrade.is_undone and upgrade.node.name not in unreached]:
            choices.append(pending)
    if not choices:
        return entries, []
    is_latest = any(not upgrade.is_undone and upgrade.node.name not in unreached for upgrade in rollouts[0])
    if len(choices) > 1 or not is_latest:
        errors = [_choice(choice, options, "The selected nodes belong to different rollouts") for choice in choices]
    else:
        errors = _hidden_rollout_errors(choices[0], nodes, options)
    if not errors:
        return entries, []
    return [_refused(entry) if entry.state == UPGRADE else entry for entry in entries], errors


def _refused(entry: PlannedNode) -> PlannedNode:
    return replace(entry, state=REFUSED, reason="It is not clear which rollout to undo")


def _upgrades(planned: Sequence[PlannedNode], nodes: Sequence[Node]) -> list[_Upgrade]:
    """Return the upgrades that the plan would undo, also on refused nodes, and those that are undone already."""
    upgrades = []
    for entry, node in zip(planned, nodes, strict=True):
        change = node.unfinished or node.last
        if change and entry.backup_id:
            upgrades.append(_Upgrade(node, change, is_undone=False))
        elif node.is_rolled_back and node.latest_upgrade:
            upgrades.append(_Upgrade(node, node.latest_upgrade.change, is_undone=True))
    return upgrades


def _rollouts(upgrades: Sequence[_Upgrade]) -> list[_Rollout]:
    """Group upgrades by rollout, the latest first."""
    groups: list[tuple[set[str], _Rollout]] = []
    for upgrade in upgrades:
        marks = upgrade.marks
        members = []
        others = []
        for group_marks, group in groups:
            if group_marks.isdisjoint(upgrade.marks):
                others.append((group_marks, group))
            else:
                marks |= group_marks
                members += group
        groups = [*others, (marks, [*members, upgrade])]
    return sorted((group for _marks, group in groups), key=_began, reverse=True)


def _began(rollout: _Rollout) -> int:
    """Return when the last node of a rollout began its upgrade."""
    return max(upgrade.began for upgrade in rollout)


def _unreached(rollouts: Sequence[_Rollout]) -> set[str]:
    """Return the nodes that still run the version to which the nodes of a later rollout have returned."""
    names = set()
    returned_to: set[tuple[str, str]] = set()
    for rollout in rollouts:
        for node, _change, is_undone in rollout:
            if not is_undone and not node.unfinished and (node.product, number(node.version)) in returned_to:
                names.add(node.name)
        for node, change, is_undone in rollout:
            if is_undone:
                returned_to.add((node.product, number(change.source)))
    return names


def _hidden_rollout_errors(rollout: _Rollout, nodes: Sequence[Node], options: Options) -> list[Finding]:
    """Return the choices if a later rollout has begun, but has changed none of the nodes that this run sees."""
    unknown = [node.name for node in nodes if not node.reachable or not node.version]
    for upgrade in rollout:
        node = upgrade.node
        awaited = _awaited_target(upgrade)
        if not awaited:
            continue
        if unknown:
            problem = f"A later rollout, to {awaited}, may have changed {name_list(unknown, _NAMES_SHOWN)}"
            purpose = "Make them reachable. Then, to undo that rollout"
            command = _command(purpose, unknown, f"fleet_rollback_version={upgrade.change.target}", options)
            return [Finding("", ROLLOUTS_DIFFER, "error", problem, command), _choice(rollout, options, problem)]
        if node.has_outside_peers:
            problem = f"A later rollout, to {awaited}, may have changed other members of the cluster {node.cluster}"
            remedy = "To undo that rollout, select the whole cluster."
            return [Finding("", ROLLOUTS_DIFFER, "error", problem, remedy), _choice(rollout, options, problem)]
        problem = f"The latest upgrade of {node.name}, to {awaited}, was refused or postponed, and has not changed it"
        return [_choice(rollout, options, problem)]
    return []


def _awaited_target(upgrade: _Upgrade) -> str:
    """Return the target of a later rollout that has not reached the node, or ""."""
    latest = upgrade.node.latest_upgrade
    if not latest or not latest.awaited or upgrade.node.unfinished:
        return ""
    return latest.awaited if is_later(latest.awaited, upgrade.change.target) else ""


def _choice(rollout: _Rollout, options: Options, problem: str) -> Finding:
    """Return the error whose remedy undoes one rollout."""
    hosts = [upgrade.node.name for upgrade in rollout]
    targets = " and ".join(dict.fromkeys(upgrade.change.target for upgrade in rollout))
    first = rollout[0].change
    changes = [upgrade.change for upgrade in rollout]
    # A version names neither several sources, nor a package revision, nor a change that can only be finished.
    has_one_source = all(same(change.source, first.source) for change in changes)
    needs_no_version = any(change.one_way or same(change.source, change.target) for change in changes)
    goal = ""
    if has_one_source and not needs_no_version:
        goal = f"fleet_rollback_version={first.source}"
    elif any(_awaited_target(upgrade) for upgrade in rollout):  # selecting the hosts would be refused again
        run_ids = sorted({run_id for upgrade in rollout for run_id in upgrade.runs})
        goal = f"fleet_rollback_run={','.join(run_ids)}"

    upgrade = f"the upgrade of {name_list(hosts, _NAMES_SHOWN)} to {targets}"
    remedy = _command(f"To undo {upgrade}", hosts, goal, options)
    return Finding(
        "", ROLLOUTS_DIFFER, "error", f"{problem}. This run would undo {upgrade}", remedy, subjects=tuple(hosts)
    )


def _command(purpose: str, hosts: Sequence[str], goal: str, options: Options) -> str:
    """Return a next step that ends with the command of a rollback. goal: a further variable with its value, or ""."""
    words = ["-e", f"fleet_hosts={','.join(hosts)}"]
    if goal:
        words += ["-e", goal]
    if omitted := list(options.omitted_options):
        purpose += f" (add {name_list(omitted, len(omitted))} as in this run)"
    return f"{purpose}:\n{options.rollback_command} {shlex.join(words)}"

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Leaves refused nodes out of an upgrade, with their clusters, as far as fleet_skip_refused allows.

A cluster counts once, because one member that is down gets the others refused too.
A node that has relapsed or rejects clients is never left out: the cause may be the release, and not only its host.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ...module_utils._evidence import RELAPSED, ROLLOUT_BLOCKERS
from .._records.change import CLUSTER_REFUSED
from .._versions import same
from .amounts import count_of
from .model import REFUSED, ROLLOUTS, UPGRADE, Finding, Node, Options, PlannedNode

CRASHED = "crashed"
"""The kind of a relapse after which the server runs again."""


def left_out_with(refused: str) -> str:
    """Return the reason of a node whose cluster has a refused member."""
    return f"Left out with its cluster: {refused} was refused"


def weigh_relapses(planned: Sequence[PlannedNode], nodes: Sequence[Node], findings: Sequence[Finding]) -> list[Finding]:
    """Turn a relapse into a warning if nothing is left to decide.

    The operator decides whether further nodes get that version, and whether a node that has crashed is rolled back.
    A server that is down needs no such blocker, because its verification fails the run.
    """
    pending = {node.to_version for node in planned if node.state == UPGRADE}
    version_of = {node.name: node.to_version for node in planned}
    with_rollback = {node.name for node in nodes if node.last}
    weighed = []
    for finding in findings:
        if finding.id != RELAPSED or finding.severity != "blocker":
            weighed.append(finding)
            continue
        is_rolled_out = any(same(version_of[finding.node], version) for version in pending)
        may_need_rollback = finding.kind == CRASHED and finding.node in with_rollback
        if is_rolled_out or may_need_rollback:
            weighed.append(finding)
        else:
            weighed.append(replace(finding, severity="warning", accepted=False, remedy="Look at the service's log"))
    return weighed


def can_skip(planned: Sequence[PlannedNode], findings: Sequence[Finding], options: Options) -> bool:
    """Return whether an upgrade may go on without the nodes that the findings stop."""
    stopping = [finding for finding in findings if finding.stops]
    if any(finding.id in ROLLOUT_BLOCKERS or not finding.node for finding in stopping):
        return False
    refused = {finding.node for finding in stopping}
    clusters = {node.cluster for node in planned if node.name in refused}
    return len(clusters) <= count_of(options.skip_refused, len(planned))


def skip_refused(planned: Sequence[PlannedNode], findings: Sequence[Finding], options: Options) -> list[PlannedNode]:
    """Mark the stopped nodes and the rest of their clusters as refused, if the upgrade may go on without them."""
    if options.direction not in ROLLOUTS or not can_skip(planned, findings, options):
        return list(planned)
    reasons = {finding.node: finding.message for finding in reversed(findings) if finding.stops}
    refused_member = {node.cluster: node.name for node in planned if node.name in reasons}
    entries = []
    for node in planned:
        if node.name in reasons:
            entries.append(replace(node, state=REFUSED, reason=reasons[node.name]))
        elif node.state == UPGRADE and node.cluster in refused_member:
            reason = left_out_with(refused_member[node.cluster])
            entries.append(replace(node, state=REFUSED, reason=reason, reason_kind=CLUSTER_REFUSED))
        else:
            entries.append(node)
    return entries

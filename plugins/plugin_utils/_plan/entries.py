# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates and refuses the plan entries of nodes."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.model import (
    FORWARD,
    REFUSED,
    Finding,
    Node,
    Options,
    PlannedNode,
)


def plan_entry(node: Node, options: Options, state: str, reason: str = "") -> PlannedNode:
    """Return a node's entry, without a path or a wave."""
    return PlannedNode(
        name=node.name,
        cluster=node.cluster,
        product=node.product,
        from_version=node.version,
        to_version=node.target_version if options.direction == FORWARD else node.version,
        path="",
        role=node.role or options.path,
        state=state,
        reason=reason,
        hooks=node.hooks,
    )


def refuse(planned: Sequence[PlannedNode], findings: Sequence[Finding]) -> list[PlannedNode]:
    """Mark the nodes that have one of these findings as refused."""
    reasons = {finding.node: finding.message for finding in findings}
    return [
        replace(node, state=REFUSED, reason=reasons[node.name]) if node.name in reasons else node for node in planned
    ]

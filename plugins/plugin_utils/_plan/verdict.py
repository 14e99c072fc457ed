# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether a plan may proceed, and explains why."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence

from ...module_utils._errors import name_list
from ...module_utils._text import plural
from .model import (
    FORWARD,
    GO,
    LATER,
    NOTHING,
    REFUSED,
    UPGRADE,
    Finding,
    Options,
    PlannedNode,
)


def decide(planned: Sequence[PlannedNode], findings: Sequence[Finding], options: Options) -> tuple[str, str]:
    """Return the verdict and its reason."""
    if not planned:
        return REFUSED, "The fleet has no nodes: fleet_hosts matches no host of the inventory."
    stops = [finding for finding in findings if finding.stops]
    if stops and options.direction == FORWARD:
        ids = ", ".join(sorted({finding.id for finding in stops}))
        return (REFUSED, f"Preflight failed on {names(finding.node for finding in stops)} ({ids}).")
    if all(node.state == REFUSED for node in planned):
        return REFUSED, _all_refused(planned, stops)
    upgrades = [node for node in planned if node.state == UPGRADE]
    if not upgrades:
        return NOTHING, _nothing_to_do(planned, options)
    last = max(node.wave for node in upgrades)
    left = sum(node.state in (LATER, REFUSED) for node in planned)
    rest = f"; {left} left for another run" if left else ""
    return GO, f"{plural(len(upgrades), 'node')} {_operation(upgrades, options)} in {plural(last, 'wave')}{rest}."


def _all_refused(planned: Sequence[PlannedNode], stops: Sequence[Finding]) -> str:
    if all(finding.id == "node-unreachable" for finding in stops):
        return "None of the nodes can be reached."
    return f"None of the nodes can be rolled back: {planned[0].reason.rstrip('.')} ({planned[0].name})."


def _nothing_to_do(planned: Sequence[PlannedNode], options: Options) -> str:
    unchanged = [node for node in planned if node.state == NOTHING]
    if any(node.moves for node in unchanged):
        return f"The data of {names(node.name for node in unchanged)} was already migrated."
    if options.direction == FORWARD:
        return f"Every reachable node already runs {target_versions(unchanged)}."
    return f"There is no change to roll back on {names(node.name for node in unchanged)}."


def _operation(upgrades: Sequence[PlannedNode], options: Options) -> str:
    back = "be recovered" if any(node.one_way for node in upgrades) else "roll back"
    forward = "move" if any(node.moves for node in upgrades) else "be upgraded"
    return f"to {forward if options.direction == FORWARD else back} to {target_versions(upgrades)}"


def target_versions(nodes: Iterable[PlannedNode]) -> str:
    """Return the target versions of nodes: "1.4.3", or "1.4.3 (2 nodes) and 3.3.3 (1 node)"."""
    targets = Counter(node.to_version or "?" for node in nodes)
    if len(targets) == 1:
        return next(iter(targets))
    return " and ".join(f"{version} ({plural(count, 'node')})" for version, count in targets.items())


def names(found: Iterable[str], most: int = 5) -> str:
    """List the first distinct names, and count the rest."""
    return name_list(list(dict.fromkeys(found)), most)

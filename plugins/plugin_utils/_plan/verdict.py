# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether a plan may proceed, and explains why.

An upgrade is refused as a whole if any node has an error, or a blocker that is not accepted, unless it may be skipped
(skipping.py). A rollback or a recovery goes on without its refused nodes, because the others may be urgent.
Only a rollback that could mean different rollouts is refused as a whole (rollback_goal.py).
In every direction, a plan is refused if it has no nodes or only refused ones.
Otherwise the verdict is "go" if this run changes a node, and "nothing" if it does not.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from ...module_utils._errors import name_list
from ...module_utils._text import plural
from .._report.advice import ROLLOUTS_DIFFER
from .amounts import count_of
from .model import (
    FORWARD,
    GO,
    LATER,
    NOTHING,
    REFUSED,
    RESTART,
    ROLLOUTS,
    UPGRADE,
    Finding,
    Options,
    PlannedNode,
)
from .rollback import nothing_to_undo
from .skipping import can_skip


class Decision(NamedTuple):
    """One of VERDICTS, and a sentence that explains it."""

    verdict: str
    reason: str


def decide(planned: Sequence[PlannedNode], findings: Sequence[Finding], options: Options) -> Decision:
    """Return the verdict and its reason."""
    if not planned:
        return Decision(REFUSED, "The fleet has no nodes: fleet_hosts matches no host of the inventory.")
    stopping = [finding for finding in findings if finding.stops]
    are_all_refused = all(node.state == REFUSED for node in planned)
    can_go_on = not are_all_refused and can_skip(planned, findings, options)
    if stopping and options.direction in ROLLOUTS and not can_go_on:
        hosts = names(finding.node for finding in stopping)
        ids = ", ".join(sorted({finding.id for finding in stopping}))
        return Decision(REFUSED, f"Preflight failed on {hosts} ({ids}).")
    if any(finding.id == ROLLOUTS_DIFFER for finding in stopping):
        return Decision(REFUSED, f"It is not clear which rollout to undo ({ROLLOUTS_DIFFER}).")
    if are_all_refused:
        return Decision(REFUSED, _why_all_refused(planned, findings, options))
    if not any(node.state == UPGRADE for node in planned):
        return Decision(NOTHING, _why_nothing_to_do(planned, options))
    return Decision(GO, _describe_run(planned, options))


def _why_all_refused(planned: Sequence[PlannedNode], findings: Sequence[Finding], options: Options) -> str:
    unreachable = {finding.node for finding in findings if finding.id == "node-unreachable"}
    if len(unreachable) == len(planned):
        return "None of the nodes can be reached."
    first = planned[0]
    operation = {FORWARD: "upgraded", RESTART: "restarted"}.get(options.direction, "rolled back")
    return f"None of the nodes can be {operation}: {first.reason.rstrip('.')} ({first.name})."


def _why_nothing_to_do(planned: Sequence[PlannedNode], options: Options) -> str:
    unchanged = [node for node in planned if node.state == NOTHING]
    if any(node.moves for node in unchanged):
        return f"The data of {names(node.name for node in unchanged)} was already migrated."
    if options.direction == RESTART:
        return f"No restart is needed on {names(node.name for node in unchanged)}."
    if options.direction == FORWARD:
        if count_of(options.skip_refused, len(planned)) and len(unchanged) < len(planned):
            return f"Every node that is not left out already runs {target_versions(unchanged)}."
        return f"Every reachable node already runs {target_versions(unchanged)}."
    return f"{nothing_to_undo(options)} on {names(node.name for node in unchanged)}."


def _describe_run(planned: Sequence[PlannedNode], options: Options) -> str:
    """Return a sentence such as "6 nodes to be upgraded to 1.4.3 in 3 waves"."""
    changing = [node for node in planned if node.state == UPGRADE]
    nodes = plural(len(changing), "node")
    waves = plural(max(node.wave for node in changing), "wave")
    if options.direction == RESTART:
        sentence = f"{nodes} to be restarted in {waves}"
    else:
        sentence = f"{nodes} to {_operation(changing, options)} to {target_versions(changing)} in {waves}"
    left_out = [node for node in planned if node.state in (LATER, REFUSED)]
    if left_out:
        sentence += f"; {len(left_out)} left for another run"
    return f"{sentence}."


def _operation(changing: Sequence[PlannedNode], options: Options) -> str:
    if options.direction == FORWARD:
        return "move" if any(node.moves for node in changing) else "be upgraded"
    return "be recovered" if any(node.one_way for node in changing) else "roll back"


def target_versions(nodes: Iterable[PlannedNode]) -> str:
    """Return the target versions of nodes: "1.4.3", or "1.4.3 (2 nodes) and 3.3.3 (1 node)"."""
    targets = Counter(node.to_version or "?" for node in nodes)
    if len(targets) == 1:
        return next(iter(targets))
    return " and ".join(f"{version} ({plural(count, 'node')})" for version, count in targets.items())


def names(all_names: Iterable[str], most: int = 5) -> str:
    """List the first distinct names, and count the rest."""
    return name_list(list(dict.fromkeys(all_names)), most)

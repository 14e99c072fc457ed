# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Conditions that a step requires or waits for, before it continues."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from typing import TypeVar

from ...module_utils._errors import FleetError, abridged, error_in
from ...module_utils._verdict import ACCEPT_PARTIAL, objection
from .._ansible import console
from .._records import Facts, Finding, HostVars
from .._records.change import Swap
from .._records.plan import PlanEntry, PlanRecord
from .._steps.host import Host
from .checks import blocker_messages, blocking_findings
from .fleet import Fleet
from .inventory import UNREADABLE_REMEDY, unreadable_problem

T = TypeVar("T")

_FIRST_SHOWN_RETRY = 2
_SHOW_EVERY = 10
"""poll() stays silent during a short wait, and then shows the error before every tenth retry."""


def require_readable_peers(fleet: Fleet) -> None:
    """Fail if the inventory may hide a member of the node's cluster."""
    for peer in fleet.run.start.get("peers", {}).get(fleet.host.name, ()):
        if error := peer.get("unreadable"):
            raise FleetError(unreadable_problem(peer["name"], error), remedy=UNREADABLE_REMEDY)


def fail_on(problem: str | None) -> None:
    """Fail with a problem's text, unless it is empty."""
    if problem:
        raise FleetError(problem)


def poll(host: Host, query: Callable[[], T], error_of: Callable[[T], str], retries: int) -> T:
    """Repeat a query every second while its result has an error. Return the last result, even if it still has one."""
    result = query()
    # Queries that time out must not multiply the wait.
    deadline = time.monotonic() + 2 * retries
    for retry in range(retries):
        error = error_of(result)
        if not error or time.monotonic() > deadline:
            break
        if retry % _SHOW_EVERY == _FIRST_SHOWN_RETRY:
            console.show(f"{host.name}  waiting: {abridged(error)}")
        time.sleep(1)
        result = query()
    return result


def require_no_blockers(fleet: Fleet, findings: Sequence[Finding]) -> None:
    """Require that the findings have no error, and no blocker that is not accepted."""
    for finding in blocking_findings(findings, fleet.accept):
        if finding["severity"] == "blocker":
            fleet.acceptable += [finding["id"]]
    fail_on("; ".join(blocker_messages(findings, fleet.accept)))


def require_complete(fleet: Fleet, fingerprint: Facts) -> None:
    """Require that a baseline left nothing out, unless that is accepted."""
    if fingerprint["skipped"] and ACCEPT_PARTIAL not in fleet.accept:
        fleet.acceptable += [ACCEPT_PARTIAL]
        fail_on(objection({"skipped": fingerprint["skipped"]}, fleet.accept))


def require_swapped(swap: Swap) -> None:
    """Require that the new version runs, given a result of node_swap."""
    if swap["outcome"] not in ("swapped", "unchanged"):
        raise error_in(swap, key="error")


def require_together(fleet: Fleet, step: str) -> None:
    """Require that an earlier task added a step to fleet_steps on every node that changes together with this one."""
    together = turn(fleet.run.plan, fleet.host.name)
    if late := behind(together, fleet.host.hostvars, step):
        raise FleetError(
            f"The nodes of the cluster change together, and {', '.join(late)} did not reach this step ({step})"
        )


def plan_node(plan: PlanRecord, name: str) -> PlanEntry:
    """Return the plan's entry of one node."""
    return next(node.copy() for node in plan["nodes"] if node["name"] == name)


def turn(plan: PlanRecord, name: str) -> list[str]:
    """Return the nodes of a cluster that change together with name, including name, in the plan's order."""
    own = plan_node(plan, name)
    together = []
    for node in plan["nodes"]:
        if node["cluster"] == own["cluster"] and node["state"] == own["state"] and node["wave"] == own["wave"]:
            together.append(node["name"])
    return together


def behind(hosts: Sequence[str], hostvars: HostVars, step: str) -> list[str]:
    """Return the hosts that have not reached a step of a joint change."""
    return [host for host in hosts if step not in hostvars[host]["fleet_steps"]]

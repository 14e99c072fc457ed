# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the cluster members that are outside a run.

A run locks its own nodes first, and reads the locks of these peers before each change. Of two runs on one cluster, at least one
therefore sees the other.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ...module_utils._errors import FleetError
from .._inputs.values import as_list
from .._node.changes import is_over
from .._node.checks import blocking_findings, finding
from .._node.inventory import clusters
from .._records import Facts, Finding, HostVars, Outcome, Severity
from .._steps.errors import reason
from .settings import requested


def outside_peers(hosts: Sequence[str], hostvars: HostVars, selection: Facts) -> dict[str, list[dict[str, Any]]]:
    """Return the peers of each host as {name, required}. A peer that fleet_hosts excludes is not required to be healthy."""
    in_run, matched, group = set(hosts), set(selection["matched"]), set(selection["group"])
    others = clusters([host for host in selection["group"] if host not in in_run], hostvars)
    found = {}
    for cluster, own in clusters(hosts, hostvars).items():
        declared = [name for host in own for name in as_list(requested(host, hostvars)["cluster_members"])]
        if selection["awx_sliced"] and own != [cluster] and not declared:
            raise FleetError(
                f"AWX job slicing may hide members of the cluster {cluster} from this job",
                remedy="set Job Slicing to 1 and split the fleet with fleet_slice, or list the members in fleet_cluster_members",
            )
        names = [name for name in dict.fromkeys([*others.get(cluster, ()), *declared]) if name not in in_run]
        peers = [{"name": name, "required": name in matched or name not in group} for name in names]
        found.update({host: peers for host in own if peers})
    return found


def peers_to_check(outside: Sequence[Facts], soaked: Sequence[str]) -> list[Facts]:
    """Return the outside peers, and the earlier nodes that must have survived the soak time."""
    return [*outside, *({"name": name, "required": True} for name in soaked)]


def peer_findings(locks: Sequence[Facts], states: Sequence[Facts], direction: str) -> list[Finding]:
    """Return findings from the results of node_lock and node_info on the peers. An unhealthy peer does not block a rollback."""
    found = []
    for lock, state in zip(locks, states, strict=True):
        name = lock["item"]["name"]
        if lock.get("reason") == "lock-held":
            message = f"{name}, a member of the same cluster, is locked by run {lock['held_by']['run_id']}"
            remedy = (
                f"Wait for that run to end. If it is dead, include {name} in this run, or set fleet_break_lock=true"
            )
            found.append(finding("cluster-busy", "error", message, remedy))
        elif problem := _problem(lock, state):
            severity: Severity = "blocker" if lock["item"]["required"] and direction == "upgrade" else "warning"
            found.append(
                finding("peer-unhealthy", severity, f"{name} {problem}", f"Repair {name} before another node goes down")
            )
    return found


def _problem(lock: Facts, state: Facts) -> str:
    if "lock" not in lock or "node" not in state:
        return f"could not be checked: {reason(state if 'lock' in lock else lock).rstrip('.')}"
    changes = [state["node"]["state"].get(kind) for kind in ("swap", "installation")]
    if any(change and not is_over(change) for change in changes):
        return "has an unfinished change"
    products = [state["node"], *state["others"]]
    databases = [one for one in products if one["service"]["exists"] and one["service"]["name"] != "haproxy"]
    return (
        ""
        if any(one["processes"] for one in databases or products) or _has_container(state, databases)
        else "is not running its server"
    )


def _has_container(state: Facts, databases: Sequence[Facts]) -> bool:
    names = {name for one in (state["node"], *state["others"]) for name in one.get("containers", ())}
    bound = state["node"]["state"].get("container")
    return bound in names if bound else bool(names) and not databases


def peer_gate(findings: Sequence[Finding], accept: Any) -> Outcome:
    """Return the outcome of a node that its peers hold back, or {}."""
    blocking = blocking_findings(findings, accept)
    why = " ".join(f"{one['message']} ({one['id']}). {one['remedy']}." for one in blocking)
    return {"status": "held", "phase": "gate", "reason": f"Not started: {why}"} if blocking else {}

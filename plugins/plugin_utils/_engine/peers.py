# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the cluster members that are outside a run.

A run locks its own nodes first, and reads the locks of these peers before each change. Of two runs on one cluster, at
least one therefore sees the other. A peer that another run has locked is an error. A peer that cannot be checked, has
an unfinished change or runs no server blocks an upgrade if it is required, and is otherwise a warning.

Only the inventory and fleet_cluster_members name the peers. Their processes are inspected, but not their APIs.
A host whose variables cannot be read counts as a peer that cannot be checked, if its groups suggest that it is one.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple

from ...module_utils._errors import FleetError, name_list
from ...module_utils._host.lock import TTL
from ...module_utils._node_state import APPLIED, CHANGE
from ...module_utils._product_names import concerns
from ...module_utils._release import number
from .._inputs.values import as_list
from .._node.changes import is_over
from .._node.checks import blocking_findings, finding
from .._node.inventory import UNREADABLE_REMEDY, clusters, read_error, unreadable_peers, unreadable_problem
from .._records import Facts, Finding, HostVars, Severity
from .._records.change import Outcome
from .._records.run import CheckedPeer, HostSelection, Peer, PeerLock
from .._report.advice import CLUSTER_MIXED
from .._steps.errors import reason
from .._versions import is_later
from .products import part_of
from .settings import requested


def outside_peers(hosts: Sequence[str], hostvars: HostVars, selection: HostSelection) -> dict[str, list[Peer]]:
    """Return the peers of each host that has any."""
    in_run = set(hosts)
    # A peer that fleet_hosts excludes is not required to be healthy.
    excluded = set(selection["group"]) - set(selection["matched"])
    outside = [host for host in selection["group"] if host not in in_run]
    outside_by_cluster = clusters(outside, hostvars)

    peers_by_host = {}
    for cluster, members in clusters(hosts, hostvars).items():
        declared = _declared_members(members, hostvars)
        is_single_host = members == [cluster]  # a host without fleet_cluster
        if selection["awx_sliced"] and not is_single_host and not declared:
            raise FleetError(
                f"AWX job slicing may hide members of the cluster {cluster} from this job",
                remedy="set Job Slicing to 1 and split the fleet with fleet_slice, or list the members in fleet_cluster_members",
            )
        known = [*members, *outside_by_cluster.get(cluster, ())]
        errors = {name: read_error(name, hostvars) for name in declared if name in hostvars}
        if not declared and not is_single_host:
            errors = unreadable_peers(known, outside, hostvars, selection.get("groups", {}))
        names = [name for name in dict.fromkeys([*known, *declared, *errors]) if name not in in_run]
        peers = [_peer(name, name not in excluded, errors.get(name, "")) for name in names]
        if peers:
            for host in members:
                peers_by_host[host] = peers
    return peers_by_host


def _peer(name: str, is_required: bool, error: str) -> Peer:
    peer: Peer = {"name": name, "required": is_required}
    if error:
        peer["unreadable"] = error
    return peer


def _declared_members(hosts: Sequence[str], hostvars: HostVars) -> list[str]:
    """Return the names that these hosts list in fleet_cluster_members."""
    names = []
    for host in hosts:
        names += as_list(requested(host, hostvars)["cluster_members"])
    return names


def peers_to_check(outside: Sequence[Peer], soaked: Sequence[str]) -> list[Peer]:
    """Return the outside peers, and the earlier nodes that must have survived the soak time."""
    soaked_peers: list[Peer] = [{"name": name, "required": True} for name in soaked]
    return [*outside, *soaked_peers]


def unreadable_findings(peers: Sequence[Peer], direction: str) -> list[Finding]:
    """Return the findings about the peers whose variables cannot be read."""
    findings = []
    for peer in peers:
        if error := peer.get("unreadable"):
            problem = unreadable_problem(peer["name"], error)
            findings.append(_unhealthy(peer, direction, problem, UNREADABLE_REMEDY, "unchecked"))
    return findings


def peer_findings(locks: Sequence[PeerLock], infos: Sequence[Facts], direction: str) -> list[Finding]:
    """Return the findings from the results of node_lock and node_info on the peers."""
    findings = []
    for lock, info in zip(locks, infos, strict=True):
        peer = lock["item"]
        name = peer["name"]
        if _is_busy(lock):
            message = f"{name}, a member of the same cluster, is locked by run {lock['held_by']['run_id']}"
            remedy = (
                f"Wait for that run to end. If it is dead, include {name} in this run, or set fleet_break_lock=true"
            )
            findings.append(finding("cluster-busy", "error", message, remedy))
        elif problem := _problem(lock, info):
            remedy = f"Repair {name} before another node goes down"
            findings.append(_unhealthy(peer, direction, f"{name} {problem.text}", remedy, problem.kind))
    return findings


def lagging_findings(infos: Sequence[Facts], outside: Sequence[Peer], target: str) -> list[Finding]:
    """Return the finding for the members outside the run that are not known to have the target version."""
    versions = {info["item"]["name"]: _installed_version(info) for info in infos}
    lagging = {}
    for peer in outside:
        version = versions.get(peer["name"], "")
        if not version or is_later(target, version):
            lagging[peer["name"]] = version or "version unknown"
    if not lagging:
        return []
    members = name_list([f"{name} ({version})" for name, version in lagging.items()])
    message = f"This run does not upgrade these members of the cluster to {target}: {members}"
    return [finding(CLUSTER_MIXED, "info", message, "Run the same playbook for them too", subjects=list(lagging))]


def _installed_version(info: Facts) -> str:
    """Return a peer's version, or "" if it is unknown. Only the record of its changes has that of a container."""
    if "node" not in info:
        return ""
    part = _own_part(info, info["item"])
    state = part["node"]["state"]
    if not state.get("container"):
        for product in (part["node"], *part["others"]):
            if product["package"]["installed"]:
                return number(product["package"].get("upstream") or "")
    changes = [change for change in state.get("changes", ()) if concerns(change["id"], info["item"]["server"])]
    match = CHANGE.match(changes[-1]["id"]) if changes else None
    if not match:
        return ""
    return match["target"] if changes[-1]["phase"] == APPLIED else match["source"]


def _unhealthy(peer: Peer, direction: str, message: str, remedy: str, kind: str) -> Finding:
    # An unhealthy peer does not block a rollback.
    severity: Severity = "blocker" if peer["required"] and direction in ("upgrade", "restart") else "warning"
    return finding("peer-unhealthy", severity, message, remedy, subjects=[peer["name"]], kind=kind)


def _is_busy(lock: PeerLock) -> bool:
    """Return whether another run may take a peer down, or has done so."""
    if lock.get("reason") != "lock-held":
        return False
    if not concerns(lock["held_by"].get("path"), lock["item"].get("server", "")):  # it changes another product there
        return False
    # Nobody takes over a peer's lock, so a silent run that still lives would continue a change that it has begun.
    # Before it begins one, it sees our locks.
    return bool(lock["unfinished"] or lock["age"] < TTL)


class _Problem(NamedTuple):
    kind: str
    text: str  # the end of a sentence


def _problem(lock: PeerLock, info: Facts) -> _Problem | None:
    """Return why a peer is unhealthy, if it is."""
    if "lock" not in lock and "held_by" not in lock:
        return _Problem("unchecked", f"could not be checked: {reason(lock).rstrip('.')}")
    if "node" not in info:
        return _Problem("unchecked", f"could not be checked: {reason(info).rstrip('.')}")
    info = _own_part(info, lock["item"])
    for kind in ("swap", "installation"):
        change = info["node"]["state"].get(kind)
        if change and not is_over(change):
            return _Problem("unfinished", "has an unfinished change")
    if not _runs_server(info):
        return _Problem("stopped", "is not running its server")
    return None


def _own_part(info: Facts, peer: CheckedPeer) -> Facts:
    """Leave out a peer's other products, which must not hide that its server has stopped."""
    if not peer.get("server"):
        return info
    part = part_of(info, peer["server"])
    entries = [part["node"], *part["others"]]
    has_product = any(entry["service"]["exists"] or entry["containers"] for entry in entries)
    if peer["is_listed"] or has_product or part["node"]["state"]["container"]:
        return part
    return info  # it only shares the cluster's name


def _runs_server(info: Facts) -> bool:
    """Return whether a peer runs its server, as a process of the host or in a container."""
    products = [info["node"], *info["others"]]
    databases = [product for product in products if _is_database(product["service"])]
    # A running HAProxy must not hide that the database beside it has stopped.
    servers = databases or products
    if any(server["processes"] for server in servers):
        return True

    containers = set()
    for product in products:
        containers.update(product.get("containers", ()))
    if own_container := info["node"]["state"].get("container"):
        return own_container in containers
    return bool(containers) and not databases


def _is_database(service: Facts) -> bool:
    return service["exists"] and service["name"] != "haproxy"


def peer_gate(findings: Sequence[Finding], accept: Any) -> Outcome:
    """Return the outcome of a node that its peers hold back, or {}."""
    blockers = blocking_findings(findings, accept)
    if not blockers:
        return {}
    causes = " ".join(f"{blocker['message']} ({blocker['id']}). {blocker['remedy']}." for blocker in blockers)
    acceptable = [blocker["id"] for blocker in blockers if blocker["severity"] == "blocker"]
    return {"status": "held", "phase": "gate", "reason": f"Not started: {causes}", "acceptable": acceptable}

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Interprets what was detected on a host: which role handles it, and what the planner is told about it.

role_of() prefers the role that an earlier run left at work on the host to that of an installed package, because an
interrupted change may have uninstalled or replaced its product. servers.py calls it once for each product.

plan_nodes() leaves out no host. One with neither a summary nor findings counts as unreachable, because Ansible runs no
rescue for a lost connection. Nothing here calls a module.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from ...module_utils._node_state import APPLIED, UNDONE
from ...module_utils._product_names import concerns, product_of
from ...module_utils._release import number as release_number
from ...module_utils._verdict import accepted_ids
from .._inputs.values import target_version
from .._node.changes import is_over, path_of, read_note
from .._node.inventory import cluster_of
from .._node.product import RUNS_DETACHED, Routine, recorded_change, role_record
from .._plan.paths import PATHS
from .._products.registry import BY_ROLE
from .._records import Facts, Finding, HostVars
from .._records.change import EarlierUpgrade
from .._records.container import Container
from .._records.node import Lock, NodeSummary, Recovery
from .._records.plan import PlannerNode
from .._records.run import HostSettings
from .._versions import parse
from .hooks import configured, hook_digests
from .packages import moves

LOST = "the connection was lost while the node was inspected"

_MACHINE = re.compile(r"machine=([0-9a-f-]{36}:\d+:\d+)")
"""The boot id, and the device and inode of the root directory."""


def machine(probe: Facts) -> str:
    """Return the machine's identity from the result of the connection probe, or "" if unknown."""
    match = _MACHINE.search(str(probe.get("stdout") or ""))
    return match[1] if match else ""


def plan_nodes(hosts: Sequence[str], hostvars: HostVars, direction: str = "upgrade") -> list[PlannerNode]:
    """Return the nodes for the planner. A host without facts counts as unreachable."""
    return [_plan_node(host, hostvars[host], direction) for host in hosts]


def _was_lost_in_preflight(facts: Facts, findings: Sequence[Finding]) -> bool:
    """Return whether the checks have not ended, and no error says so. Ansible runs no rescue for a lost connection."""
    timeline = facts.get("fleet_timeline") or ()
    statuses = [phase["status"] for phase in timeline if phase["phase"] == "preflight"]
    if not statuses or statuses[-1] != "started":
        return False
    return not any(finding["severity"] == "error" for finding in findings)


def _plan_node(host: str, facts: Facts, direction: str) -> PlannerNode:
    node: NodeSummary = facts.get("fleet_node") or {}
    recovery: Recovery = facts.get("fleet_recovery") or {}
    earlier: EarlierUpgrade = facts.get("fleet_earlier_upgrade") or {}
    findings = list(facts.get("fleet_findings") or [])
    version = node.get("version") or ""

    settings: HostSettings = facts["fleet_request"]
    container: Container = facts.get("fleet_runtime") or {}
    disk_needed = node.get("disk_needed") or 0
    disk_needed += container.get("unsaved_bytes", 0)  # the running image is saved for a rollback
    machine_id = ""
    if facts.get("fleet_machine"):
        machine_id = facts["fleet_machine"] + node.get("instance", "")
    is_reachable = bool(node or findings) and not _was_lost_in_preflight(facts, findings)
    unreachable_reason = ""
    if not is_reachable:
        unreachable_reason = str(facts.get("fleet_unreachable") or LOST)
    is_rolled_back = bool(facts.get("fleet_is_rolled_back")) and not recorded_change(facts)  # a join sets that later
    needs_package = bool(facts.get("fleet_is_downgrade") or facts.get("fleet_downgrade_errors"))
    side_effects = []
    if node:
        side_effects = footprint(facts, direction)

    return {
        # A path that moves data takes the version of the destination cluster.
        "target_version": str(node.get("target_version") or target_version(facts)),
        "accept": accepted_ids(settings["accept"]),
        "package": node.get("package"),
        "hooks": configured(settings),
        "hook_sha256": hook_digests(facts),
        "role": facts.get("fleet_role") or "",
        "path": node.get("path") or "",
        "unfinished": recovery.get("unfinished"),
        "last": recovery.get("last"),
        "rollback_removed": not is_rolled_back and not needs_package and _rollback_removed(facts, version),
        "needs_downgrade": needs_package,
        "rolled_back": is_rolled_back,
        "latest_upgrade": facts.get("fleet_latest_upgrade") or {},
        "has_outside_peers": bool(facts.get("fleet_peers")),
        "snapshot_bytes": node.get("snapshot_bytes") or 0,
        "revision": list(node.get("revision") or ()),
        "footprint": [str(effect) for effect in side_effects],
        "routine_footprint": [str(effect) for effect in side_effects if isinstance(effect, Routine)],
        "idle_footprint": idle_footprint(facts) if node else [],
        "hold": facts.get("fleet_hold_state") or "",
        "failed_phase": facts.get("fleet_failed_phase") or "",
        "upgraded": bool(earlier.get("has_succeeded")),
        "interrupted": bool(facts.get("fleet_is_interrupted")),
        "hooks_pending": bool(facts.get("fleet_hooks_pending")),
        "unverified": _awaits_verification(facts),
        "restart_reasons": list(node.get("restart_reasons") or ()),
        "moved": bool(node.get("moved")),
        "name": host,
        "machine": machine_id,
        "cluster": str(node.get("cluster") or cluster_of(host, facts)),
        "rank": int(node.get("rank") or 0),
        "product": node.get("product") or "",
        "version": version,
        "arch": node.get("arch") or "",
        "package_manager": node.get("package_manager") or "",
        "disk": {"state_dir_free": node.get("state_dir_free") or 0, "needed": disk_needed},
        "findings": findings,
        "reachable": is_reachable,
        "reason": unreachable_reason,
    }


def _awaits_verification(facts: Facts) -> bool:
    """Return whether an earlier run has brought the node to its target, but has not verified its data."""
    if not facts.get("fleet_earlier_upgrade"):
        return False
    state: Facts = role_record(facts).get("state", {})
    return bool(state.get("unproved"))


def footprint(facts: Facts, direction: str = "upgrade") -> list[str]:
    """List what a run installs, edits, starts or leaves besides the package. docs/security.md has the reasons."""
    lines: list[str] = [Routine("Keeps its state, backups and packages in the state directory (fleet_state_dir)")]
    product = BY_ROLE.get(facts.get("fleet_role") or "")
    if not product:
        return lines
    if direction == "restart":
        return [*lines, RUNS_DETACHED, *product.restart_footprint(facts)]
    change = recorded_change(facts)
    # A change that cannot be undone is finished instead.
    if direction == "upgrade" or (change and change.get("one_way")):
        lines += product.footprint(facts)
    elif change:
        rollback_footprint = product.rollback_footprint or product.footprint
        lines += rollback_footprint(facts)
        if facts.get("fleet_is_downgrade"):
            lines.append(Routine("Rebuilds the installed package, unless it is cached, in case the downgrade fails"))
    return lines


def idle_footprint(facts: Facts) -> list[str]:
    """List what a run writes even if the node keeps its version."""
    product = BY_ROLE.get(facts.get("fleet_role") or "")
    if not product:
        return []
    return list(product.idle_footprint(facts))


def _rollback_removed(facts: Facts, version: str) -> bool:
    """Return whether the cleanup playbook removed the backup of the change that led to this version."""
    if facts.get("fleet_state", {}).get("name") == "bypassed":  # no change of ours led to it
        return False
    changes = role_record(facts).get("state", {}).get("changes", ())
    undone = [change["id"] for change in changes if change["phase"] == UNDONE]
    cleanup_record = read_note(facts.get("fleet_cleanup_record") or {})
    for change_id in cleanup_record.get("changes", ()):
        if change_id.count("-") != 2 or change_id in undone:
            continue
        path, _source, target = change_id.split("-")
        if not concerns(path, product_of(facts.get("fleet_role"))):
            continue
        without_revision = target.partition("_")[0]
        if without_revision == release_number(version):
            return True
    return False


def detected(node: NodeSummary, findings: Sequence[Finding]) -> str:
    """Return the product, version and blockers of a node as one line."""
    line = f"{node.get('product', 'unknown')} {node.get('version') or '?'}"
    blockers = [str(finding["id"]) for finding in findings if finding["severity"] in ("error", "blocker")]
    if blockers:
        line += f": {', '.join(dict.fromkeys(blockers))}"
    return line


def role_of(info: Facts, products: Sequence[Facts], direction: str = "", groups: Sequence[str] = ()) -> str:
    """Return the role that handles a host, or "". info is the result of node_info for the products, in their order."""
    state = info["node"]["state"]
    installed_roles = []
    for product, inspected in zip(products, _inspected_products(info), strict=True):
        if _is_installed(product, inspected["package"]):
            installed_roles.append(str(product["role"]))

    by_priority = [
        _role_of_lock(state["lock"]),
        _role_of_change(state),
        _role_of_join(state.get("join") or {}, direction, groups),
        _role_of_unverified(state, installed_roles),
        _role_of_record(state, installed_roles),
        *installed_roles,
    ]
    roles = [role for role in by_priority if role]
    if direction in ("status", "backup"):  # these concern the server, not a migration
        roles = [role for role in roles if not moves(role)]
    return roles[0] if roles else ""


def is_in_container(info: Facts, role: str) -> bool:
    """Return whether to look for a product's server in a container. role is that of its packages, or ""."""
    products = _inspected_products(info)
    state = info["node"]["state"]
    if not state.get("container"):
        return not role and any(product["containers"] for product in products)

    # The state directory belongs to a container. A package whose server is stopped may be a leftover.
    return not any(product["processes"] and product["package"]["installed"] for product in products)


def _inspected_products(info: Facts) -> list[Facts]:
    return [info["node"], *info["others"]]


def _role_of_lock(lock: Lock | None) -> str:
    """Return the role of the run that has locked the node, or ""."""
    if lock and lock.get("path") in BY_ROLE:  # a rehearsal locks the node too
        return str(lock["path"])
    return ""


def _role_of_change(state: Facts) -> str:
    """Return the role of an unfinished change, or ""."""
    unfinished_paths = set()
    for kind in ("swap", "installation"):
        change = state.get(kind) or {}
        if change.get("id") and not is_over(change):
            unfinished_paths.add(path_of(str(change["id"])))
    for path in PATHS:
        if path.id in unfinished_paths:
            return path.role
    return ""


def _role_of_join(join: Facts, direction: str, groups: Sequence[str]) -> str:
    """Return the role that joins a server to a cluster, if that is unfinished or is to be rolled back; otherwise ""."""
    # A server that has joined rolls back to InfluxDB OSS, unless the inventory now lists it as a cluster node.
    if join.get("phase") == "joined" and direction == "rollback" and "influxdb_enterprise" not in groups:
        return "influxdb_to_enterprise"
    if join and not join["finished"]:
        return "influxdb_to_enterprise"
    return ""


def _role_of_unverified(state: Facts, installed_roles: Sequence[str]) -> str:
    """Return the role of an unverified change that has returned the node to the product of another role, or ""."""
    unverified_paths = {path_of(str(change["id"])) for change in state.get("unproved", ())}
    for path in PATHS:
        if path.id in unverified_paths and path.playbook in installed_roles:
            return path.role
    return ""


def _role_of_record(state: Facts, installed_roles: Sequence[str]) -> str:
    """Return the role of the last upgrade if its package was since removed or replaced, or "".

    Replaced means by the package of the earlier major version. A version that a run has adopted does not count.
    """
    applied = [change for change in state.get("changes", ()) if change["phase"] == APPLIED]
    if not applied or applied[-1].get("adopted"):
        return ""
    last_path = path_of(applied[-1]["id"])
    for path in PATHS:
        if path.id == last_path and (not installed_roles or path.playbook in installed_roles):
            return path.role
    return ""


def _is_installed(product: Facts, package: Facts) -> bool:
    """Return whether the package is installed, and older than the product's "before" version if it has one."""
    if not package["installed"]:
        return False
    limit = parse(product.get("before") or "")
    if limit is None:
        return True
    version = parse(package.get("upstream") or "")
    return version is not None and version.release < limit.release

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns what was detected on each node into the planner's input."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from ...module_utils._node_state import APPLIED
from ...module_utils._release import number as release_number
from ...module_utils._verdict import accepted_ids
from .._inputs.values import target_version
from .._node.changes import is_over, read_note
from .._node.inventory import cluster_of
from .._plan.paths import PATHS
from .._products.registry import BY_ROLE
from .._records import Facts, Finding, HostVars, NodeSummary, Recovery
from .._versions import parse
from .hooks import configured
from .packages import moves

LOST = "the connection was lost while the node was inspected"

_MACHINE = re.compile(r"machine=([0-9a-f-]{36}:\d+:\d+)")
"""The boot id, and the device and inode of the root directory."""


def machine(reached: Facts) -> str:
    """Return the machine's identity from the connection probe, whose output may start with a login banner; "" if unknown."""
    found = _MACHINE.search(str(reached.get("stdout") or ""))
    return found[1] if found else ""


def plan_nodes(hosts: Sequence[str], hostvars: HostVars) -> list[dict[str, Any]]:
    """Return the nodes for the planner. A host without facts counts as unreachable."""
    return [_plan_node(host, hostvars[host]) for host in hosts]


def _plan_node(host: str, facts: Facts) -> dict[str, Any]:
    node: NodeSummary = facts.get("fleet_node") or {}
    kept: Recovery = facts.get("fleet_kept") or {}
    findings = list(facts.get("fleet_findings") or [])
    seen = bool(node or findings)
    needed = (node.get("disk_needed") or 0) + (facts.get("fleet_runtime") or {}).get("unsaved_bytes", 0)
    return {
        # A path that moves data takes the version of the destination cluster.
        "target_version": str(node.get("target_version") or target_version(facts)),
        "accept": accepted_ids(facts["fleet_wish"]["accept"]),
        "package": node.get("package"),
        "hooks": configured(facts["fleet_wish"]),
        "role": facts.get("fleet_role") or "",
        "path": node.get("path") or "",
        "unfinished": kept.get("unfinished"),
        "last": kept.get("last"),
        "rollback_removed": _rollback_removed(facts, node.get("version") or ""),
        "snapshot_bytes": node.get("snapshot_bytes") or 0,
        "revision": list(node.get("revision") or ()),
        "footprint": footprint(facts) if node else [],
        "hold": facts.get("fleet_hold_state") or "",
        "moved": bool(node.get("moved")),
        "name": host,
        "machine": facts["fleet_machine"] + node.get("instance", "") if facts.get("fleet_machine") else "",
        "cluster": str(node.get("cluster") or cluster_of(host, facts)),
        "rank": int(node.get("rank") or 0),
        "product": node.get("product") or "",
        "version": node.get("version") or "",
        "arch": node.get("arch") or "",
        "package_manager": node.get("package_manager") or "",
        "disk": {"state_dir_free": node.get("state_dir_free") or 0, "needed": needed},
        "findings": findings,
        "reachable": seen,
        "reason": "" if seen else str(facts.get("fleet_unreachable") or LOST),
    }


def footprint(facts: Facts) -> list[str]:
    """List what an upgrade installs, edits, starts or leaves besides the package. docs/security.md has the reasons."""
    product = BY_ROLE.get(facts.get("fleet_role") or "")
    return [
        "Keeps its state, backups and packages in the state directory (fleet_state_dir)",
        *(product.footprint(facts) if product else ()),
    ]


def _rollback_removed(facts: Facts, version: str) -> bool:
    """Return whether the cleanup playbook removed the backup of the change that led to this version."""
    removed = read_note(facts.get("fleet_cleanup_record") or {}).get("changes", ())
    return any(
        change.count("-") == 2 and change.split("-")[2].partition("_")[0] == release_number(version)
        for change in removed
    )


def role_of(seen: Facts, products: Sequence[Facts], direction: str = "", groups: Sequence[str] = ()) -> str:
    """Return the role of an interrupted change, which may have uninstalled its product, else of the first installed product."""
    state = seen["node"]["state"]
    lock = state["lock"] or {}
    packages = [one["package"] for one in (seen["node"], *seen["others"])]
    installed = [
        str(one["role"]) for one, package in zip(products, packages, strict=True) if _is_installed(one, package)
    ]
    joining = _role_of_join(state.get("join") or {}, direction, groups)
    locker = lock.get("path") if lock.get("path") in BY_ROLE else ""  # a rehearsal locks the node too
    roles = [locker, _role_of_change(state), joining, _role_of_unverified(state, installed)]
    roles += [_role_of_record(state, installed), *installed]
    return next((str(role) for role in roles if role and not (direction == "status" and moves(role))), "")


def is_in_container(seen: Facts, role: str) -> bool:
    """Return whether to look for a container. role is that of the host's packages: one that is stopped may be a leftover."""
    products, state = [seen["node"], *seen["others"]], seen["node"]["state"]
    if not state.get("container"):
        return not role and any(one["containers"] for one in products)
    serving = [one["service"]["name"] for one in products if one["processes"] and one["package"]["installed"]]
    return set(serving) <= {"haproxy"} and _role_of_change(state) != "cloudant_lb"


def _role_of_change(state: Facts) -> str:
    """Return the role of an unfinished change, or "". A change is named PATH-FROM-TO."""
    changes = [state.get("swap") or {}, state.get("installation") or {}]
    begun = {str(one["id"]).partition("-")[0] for one in changes if one.get("id") and not is_over(one)}
    return next((path.role for path in PATHS if path.id in begun), "")


def _role_of_unverified(state: Facts, installed: Sequence[str]) -> str:
    """Return the role of an unverified change that has returned the node to the product of another role."""
    unverified = {str(one["id"]).partition("-")[0] for one in state.get("unproved", ())}
    return next((path.role for path in PATHS if path.id in unverified and path.playbook in installed), "")


def _role_of_record(state: Facts, installed: Sequence[str]) -> str:
    """Return the role of the last upgrade if its package was since removed, or replaced by that of the earlier major version."""
    applied = [one for one in state.get("changes", ()) if one["phase"] == APPLIED][-1:]
    names = {one["id"].partition("-")[0] for one in applied if not one.get("adopted")}
    return next((path.role for path in PATHS if path.id in names and (not installed or path.playbook in installed)), "")


def _is_installed(product: Facts, package: Facts) -> bool:
    """Return whether the package is installed, and older than the product's "before" version if it has one."""
    end, found = parse(product.get("before") or ""), parse(package.get("upstream") or "")
    return bool(package["installed"]) and (end is None or (found is not None and found.release < end.release))


def detected(node: NodeSummary, findings: Sequence[Finding]) -> str:
    """Return the product, version and blockers of a node as one line."""
    what = f"{node.get('product', 'unknown')} {node.get('version') or '?'}"
    blockers = [str(finding["id"]) for finding in findings if finding["severity"] in ("error", "blocker")]
    return f"{what}: {', '.join(blockers)}" if blockers else what


def _role_of_join(join: Facts, direction: str, groups: Sequence[str]) -> str:
    """A server that joined a cluster rolls back to InfluxDB OSS, unless the inventory now lists it as a cluster node."""
    is_undone = join.get("phase") == "joined" and direction == "rollback" and "influxdb_enterprise" not in groups
    return "influxdb_to_enterprise" if is_undone or (join and not join["finished"]) else ""

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a node's version changes from its state directory."""

from __future__ import annotations

import base64
import json
import re
from typing import Any, Literal

from ...module_utils._packages.order import is_newer
from .._records import Change, Facts, Node, NodeInfo, NodeSummary, Recovery
from .._versions import revision_tag, revisions_of, same

PACKAGE = ("name", "version", "arch", "sha256", "size", "image")
"""The package fields in plans and reports."""


def read_note(result: Facts) -> dict[str, Any]:
    """Return the JSON document in a slurp result, or {} if the file is missing."""
    if "content" not in result:
        return {}
    found: dict[str, Any] = json.loads(base64.b64decode(result["content"]))
    return found


def open_entry(node: NodeInfo, role: str, slurped: Facts | None = None) -> dict[str, Any]:
    """Return what Fleet.record_open has stored for a role, or {}. The released filters pass it as a slurp result."""
    return read_note(slurped or {}) or dict(node["state"].get("open", {}).get(role, {}))


def swap_id(*paths: str) -> re.Pattern[str]:
    """Return the pattern of these paths' swap ids: PATH-FROM-TO, where both versions can have a revision (VERSION_REVISION)."""
    return re.compile(rf"^(?:{'|'.join(paths)})-(?P<source>[^-_]+)(?:_[^-]+)?-(?P<target>[^-_]+)(?:_[^-]+)?$")


def _installed_build(node: Facts) -> str:
    """Return the installed package's full version, or the revision of a container's image."""
    return str(node["package"].get("revision") or node["package"].get("version") or "")


def revision(node: Facts, candidate: Facts) -> list[str]:
    """Return the installed and the offered package version if the run changes only the revision, or else []."""
    manager = node["package"].get("manager")
    installed = _installed_build(node)
    available = node["package"].get("target_revision") or candidate.get("package_version") or ""
    if node.get("resume"):
        return [installed, available] if any(revisions_of(node["resume"].get("id", ""))) else []
    if manager == "image" and available not in ("", installed):  # images have no order
        return [installed, available]
    is_update = (
        manager in ("dpkg", "rpm") and candidate.get("manager", manager) == manager and same(installed, available)
    )
    return (
        [installed, available]
        if is_update and same(node["version"], available) and is_newer(available, installed, manager)
        else []
    )


def revision_facts(node: Facts, candidate: Facts) -> NodeSummary:
    """Return the key revision of a node's summary, if it has one."""
    found = revision(node, candidate)
    return {"revision": found} if found else {}


def is_current(node: Facts, target: str, candidate: Facts) -> bool:
    """Return whether a node has nothing to upgrade."""
    return same(node["version"], target) and not revision(node, candidate)


def is_at(node: Facts, change: Facts, side: Literal["source", "target"], version: str) -> bool:
    """Return whether a node that runs a version is on one side of a change."""
    tag = revisions_of(change["id"])[side == "target"]
    return same(change[side], version) and (not tag or tag == revision_tag(_installed_build(node)))


def last_change(node: Facts, pattern: re.Pattern[str], version: str) -> Change | None:
    """Return the finished change that led to the installed package. A new revision came after the upgrade to its version."""
    changes = [_change(match) for match in map(pattern.match, node["state"]["backups"]) if match]
    found = [one for one in changes if is_at(node, one, "target", version)]
    return max(reversed(found), key=lambda one: any(revisions_of(one["id"])), default=None)


def _change(match: re.Match[str]) -> Change:
    return {"id": match[0], "source": match["source"], "target": match["target"]}


def is_over(change: Facts) -> bool:
    """Return whether a change finished. One whose rollback failed did not."""
    return bool(change.get("finished")) and change.get("outcome") != "failed"


def unfinished(node: NodeInfo, pattern: re.Pattern[str]) -> Change | None:
    """Return the change of an unfinished swap, or None."""
    swap = node["state"].get("swap") or {}
    match = pattern.match(swap.get("id") or "")
    if not match or is_over(swap):
        return None
    return _change(match)


def unverified(node: NodeInfo, pattern: re.Pattern[str]) -> Change | None:
    """Return the change of a swap that is unfinished, or whose service comparison has not passed; otherwise None."""
    match = node["state"].get("service_unverified") and pattern.match(node["state"]["swap"]["id"])
    return _change(match) if match else unfinished(node, pattern)


def recovery(node: Node, pattern: re.Pattern[str]) -> Recovery:
    """Return the unfinished change, the last finished one, and whether the node is locked."""
    return {
        "unfinished": node["resume"],
        "last": last_change(node, pattern, node["version"]),
        "locked": node["state"]["lock"] is not None,
    }


def package_facts(package: Facts) -> dict[str, Any] | None:
    """Return the planner's fields of a fleet_package result, or None without a package."""
    return {key: package[key] for key in PACKAGE if key in package} if package.get("version") else None


def downtime(swap: Facts) -> str:
    """Return the downtime as text. It is unknown if the swap was killed."""
    return "an unknown time" if swap["downtime"] is None else f"{swap['downtime']:.2f} s"


def swaps(first: Facts, second: Facts) -> dict[str, Any]:
    """Merge an upgrade with the rollback or retry that followed it."""
    if not first or second.get("outcome") == "unchanged":
        return dict(first or second)
    times = [first["downtime"], second["downtime"]]
    return {
        **second,
        "steps": [*first["steps"], *second["steps"]],
        "notes": [*first["notes"], *second["notes"]],
        "downtime": None if None in times else sum(times),
        "error": "" if second["outcome"] == "swapped" else first["error"] or second["error"],
    }

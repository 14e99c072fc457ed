# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a node's version changes from what node_info reports of its state directory.

A change has the id PATH-FROM-TO, which also names its backup directory. A change of only the package's revision has
VERSION_REVISION on both sides. The swap's own record says whether a change is unfinished or unverified. The last
finished change is inferred from the names of the backups, so it is unknown once a cleanup has removed its backup.
"""

from __future__ import annotations

import base64
import json
import re
from typing import Any, Literal

from ...module_utils._packages.builds import replaces
from ...module_utils._release import revision_tag
from .._records import Facts
from .._records.change import LatestUpgrade, Swap
from .._records.node import Change, Node, NodeInfo, NodeSummary, Recovery, Slurped
from .._records.packages import PackageInfo, PlanPackage
from .._versions import is_later, revisions_of, same


def read_note(result: Slurped) -> dict[str, Any]:
    """Return the JSON document in a slurp result, or {} if the file is missing."""
    if "content" not in result:
        return {}
    return json.loads(base64.b64decode(result["content"]))


def open_entry(node: NodeInfo, role: str) -> dict[str, Any]:
    """Return what Fleet.record_open has stored for a role, or {}."""
    entries = node["state"].get("open", {})
    return dict(entries.get(role, {}))


def swap_id(*paths: str) -> re.Pattern[str]:
    """Return the pattern of the ids of these paths' changes. Its groups source and target omit the revisions."""
    return re.compile(rf"^(?:{'|'.join(paths)})-(?P<source>[^-_]+)(?:_[^-]+)?-(?P<target>[^-_]+)(?:_[^-]+)?$")


def path_of(change_id: str) -> str:
    """Return the id of a change's path."""
    return change_id.partition("-")[0]


def _installed_build(node: Facts) -> str:
    """Return the installed package's full version, or the revision of a container's image."""
    package = node["package"]
    if package.get("revision"):
        return str(package["revision"])
    return str(package.get("version") or "")


def _available_build(node: Facts, candidate: PackageInfo) -> str:
    """Return the revision of a container's target image, or the full version of the package that would be installed."""
    if target_revision := node["package"].get("target_revision"):
        return target_revision
    return candidate.get("package_version") or ""


def revision(node: Facts, candidate: PackageInfo) -> list[str]:
    """Return the installed and the offered package version if the run changes only the revision, or else []."""
    if not _changes_only_revision(node, candidate):
        return []
    return [_installed_build(node), _available_build(node, candidate)]


def _changes_only_revision(node: Facts, candidate: PackageInfo) -> bool:
    """Return whether the run installs another build of the node's version."""
    if node.get("resume"):  # the interrupted change may already have installed it
        return _is_revision_change(node["resume"].get("id", ""))

    manager = node["package"].get("manager")
    installed = _installed_build(node)
    available = _available_build(node, candidate)
    if manager == "image":  # images have no order
        return available not in ("", installed)
    if manager not in ("dpkg", "rpm") or candidate.get("manager", manager) != manager:
        return False
    is_same_version = same(installed, available) and same(node["version"], available)
    host = node.get("machine", {}).get("distribution", [])
    return is_same_version and replaces(available, installed, manager, host)


def _is_revision_change(change_id: str) -> bool:
    return any(revisions_of(change_id))


def revision_facts(node: Facts, candidate: PackageInfo) -> NodeSummary:
    """Return the key revision of a node's summary, if it has one."""
    if builds := revision(node, candidate):
        return {"revision": builds}
    return {}


def is_current(node: Facts, target: str, candidate: PackageInfo) -> bool:
    """Return whether a node has nothing to upgrade."""
    return same(node["version"], target) and not revision(node, candidate)


def is_at(node: Facts, change: Facts, side: Literal["source", "target"], version: str) -> bool:
    """Return whether a node that runs a version is on one side of a change."""
    tags = revisions_of(change["id"])
    tag = tags.target if side == "target" else tags.source
    if not same(change[side], version):
        return False
    return not tag or tag == revision_tag(_installed_build(node))


def upgrade_backups(node: Facts) -> list[str]:
    """Return the ids of the backups that a rollback can use unasked, which excludes those of downgrades."""
    state = node["state"]
    return [backup for backup in state["backups"] if backup not in state.get("downgrades", ())]


def last_change(node: Facts, pattern: re.Pattern[str], version: str) -> Change | None:
    """Return the change that led to the installed package and still has its backup, or None."""
    changes = []
    for backup in upgrade_backups(node):
        match = pattern.match(backup)
        if match and is_at(node, _change(match), "target", version):
            changes.append(_change(match))
    # A new revision came after the upgrade to its version.
    revision_changes = [change for change in changes if _is_revision_change(change["id"])]
    if revision_changes:
        return revision_changes[-1]
    return changes[-1] if changes else None


def is_undone(latest: LatestUpgrade, last: Change | None, version: str) -> bool:
    """Return whether a node is back where it was before its latest upgrade, or never got further.

    last is the change that led to the installed package, if it still has its backup.
    """
    if last and last["id"] == latest["id"]:
        return False
    if _is_revision_change(latest["id"]) and latest["stands"]:  # its versions do not show that
        return False
    return not is_later(version, latest["source"])


def _change(match: re.Match[str]) -> Change:
    return {"id": match.group(), "source": match["source"], "target": match["target"]}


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
    state = node["state"]
    if state.get("service_unverified"):
        if match := pattern.match(state["swap"]["id"]):
            return _change(match)
    return unfinished(node, pattern)


def recovery(node: Node, pattern: re.Pattern[str]) -> Recovery:
    """Return the unfinished change, the last finished one, and whether the node is locked."""
    return {
        "unfinished": node["resume"],
        "last": last_change(node, pattern, node["version"]),
        "locked": node["state"]["lock"] is not None,
    }


def package_facts(package: PackageInfo) -> PlanPackage | None:
    """Return the planner's fields of a fleet_package result, or None without a package."""
    if not package.get("version"):
        return None
    fields: PlanPackage = {}
    for key in ("name", "version", "arch", "sha256", "image"):
        if key in package:
            fields[key] = package[key]
    if "size" in package:
        fields["size"] = package["size"]
    if package.get("source") == "repository":
        fields["source"] = "repository"
    return fields


def downtime(swap: Swap) -> str:
    """Return the downtime as text. It is unknown if the swap was killed."""
    return "an unknown time" if swap["downtime"] is None else f"{swap['downtime']:.2f} s"


def total_downtime(first: Swap, second: Swap) -> float | None:
    """Return the downtime of two swaps. If either is unknown, so is their sum."""
    if first["downtime"] is None or second["downtime"] is None:
        return None
    return first["downtime"] + second["downtime"]


def swaps(first: Swap, second: Swap) -> Swap:
    """Merge the result of an upgrade's swap with that of the rollback or retry that followed it."""
    if not first:
        return second.copy()
    if second.get("outcome") == "unchanged":
        return first.copy()

    if second["outcome"] == "swapped":
        error = ""
    else:
        error = first["error"] or second["error"]
    return {
        **second,
        "steps": [*first["steps"], *second["steps"]],
        "notes": [*first["notes"], *second["notes"]],
        "downtime": total_downtime(first, second),
        "error": error,
    }

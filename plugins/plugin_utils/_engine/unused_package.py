# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a rollback that has an older fleet_rollback_package for a node, but no fleet_rollback_version.

A package alone never downgrades, so such a run would succeed and leave the node on its version.

An upgrade's inventory often has that setting too. So only nodes without an upgrade of ours count, whether that stands or
is undone. The package is read only if there is such a node: an ordinary rollback must not wait for a download.
A repository's package has no version here, and is never older.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from ...module_utils._errors import FleetError, error_in
from ...module_utils._evidence import not_checked
from ...module_utils._release import number
from .._node import downgrade
from .._node.checks import finding
from .._node.product import role_record
from .._records import Facts, Finding, HostVars
from .._records.packages import PackageRequest, RequestedPackage
from .._records.plan import PlannerNode
from .._versions import is_later, parse
from .packages import running_packages


def add_findings(
    nodes: Sequence[PlannerNode], hostvars: HostVars, read: Callable[[PackageRequest], RequestedPackage]
) -> None:
    """Add the findings to the nodes of a rollback that names neither a version nor a run."""
    results: list[RequestedPackage] = []
    for node in nodes:
        facts = hostvars[node["name"]]
        if not _has_no_upgrade_of_ours(node, facts):
            continue
        try:
            requests = running_packages([node["name"]], hostvars)
        except FleetError as error:
            node["findings"].append(_unreadable(error))
            continue
        already_read = [result["item"] for result in results]
        results += [read(request) for request in requests if request not in already_read]
        packages = [result for result in results if result["item"] in requests]
        node["findings"] += _findings(node["version"], facts, packages)


def _has_no_upgrade_of_ours(node: PlannerNode, facts: Facts) -> bool:
    if not parse(node["version"]):
        return False
    if node["unfinished"] or node["last"] or node["rollback_removed"]:
        return False
    # A downgrade had fleet_rollback_version, so this run does not repeat its command.
    is_after_downgrade = facts.get("fleet_state", {}).get("is_after_downgrade", False)
    return is_after_downgrade or not node["rolled_back"]


def _findings(running: str, facts: Facts, packages: Sequence[RequestedPackage]) -> list[Finding]:
    """Judge a node's packages, of which the setting can have one for each platform."""
    installed_name = role_record(facts).get("package", {}).get("name")
    versions = []
    for package in packages:
        if "source" not in package:
            return [_unreadable(error_in(package))]
        if package["name"] == installed_name and parse(package.get("version") or ""):
            versions.append(number(package["version"]))
    if versions and all(is_later(number(running), version) for version in versions):
        return [_refusal(running, versions[0], facts.get("fleet_downgrade_path") or "")]
    return []


def _unreadable(error: FleetError) -> Finding:
    """Return only a note: an ordinary rollback is documented to need no package, so the file may well be gone."""
    return not_checked("whether fleet_rollback_package asks for a downgrade", error.problem)


def _refusal(running: str, older: str, path: str) -> Finding:
    message = (
        f"The node runs {running} and has no upgrade of this collection to undo. fleet_rollback_package holds {older}"
    )
    keep = f"to keep {running}, exclude the node or unset fleet_rollback_package"
    if path:
        obstacle = downgrade.version_obstacle(path, running, older)
    else:
        obstacle = "Only a deb or rpm installation of InfluxDB OSS or Apache CouchDB can be downgraded"
    if obstacle:
        return finding(downgrade.UNSUPPORTED, "error", f"{message}. {obstacle}", f"{downgrade.OTHER_WAYS}; {keep}")
    return finding("rollback-version", "error", message, f"to downgrade it, add fleet_rollback_version={older}; {keep}")

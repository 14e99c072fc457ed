# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets fleet_package take the place of a backup's package that does not install, as on a newer system.

An inventory usually has the target of an upgrade there. So the variable is read only after the backup's package has been
refused, and is used only if it has the backup's version.
"""

from __future__ import annotations

import posixpath

from ....module_utils._errors import FleetError, error_in
from ..._node import packages
from ..._node.sources import PLATFORM_PROBE, package_sources, packages_of
from ..._records.packages import PackageInfo, RequestedPackage
from ..._steps.modules import NODE_PACKAGE
from ..._versions import same
from .. import package_files
from .scope import Restore


def check(node: Restore) -> None:
    """Run the checks that need no copy, with the backup's package or else with the given one. This changes nothing."""
    try:
        node.check()
    except FleetError as error:
        if error.facts.get("reason") != "package" or node.server.get("container") or node.server.get("binary"):
            raise
        package = _substitute(node, error)
        packages.check_installation(node, package, succeeds=_rival(node))
        file_name = posixpath.basename(package.get("path") or package["name"])
        node.given_package = {**package, "staged_path": f"{node.stage_dir}/{file_name}"}
        node.notes += [f"The package is {package['name']} {package['package_version']}, from fleet_package"]
        node.check()


def _rival(node: Restore) -> str:
    """Return the installed package that the restore removes, or ""."""
    installed = node.found["current"]["package"]
    return "" if installed == node.server["package"]["name"] else str(installed)


def _substitute(node: Restore, refusal: FleetError) -> PackageInfo:
    """Return fleet_package. Raises FleetError, with the refusal of the backup's package, if it is no substitute."""
    name = node.server["package"]["name"]
    version = node.found["manifest"]["version"]
    problem = refusal.problem
    try:
        package = _read(node, version)
    except FleetError as error:
        package = {}
        problem += f". fleet_package cannot take its place: {error.problem}"
    if package and package["name"] == name and same(package["version"], version):
        return package
    if package:
        problem += f". fleet_package cannot take its place, because it is {package['name']} {package['version']}"
    remedy = f"{refusal.remedy}; or, on a newer system, pass -e fleet_package=FILE with its package of {name} {version}"
    raise FleetError(problem, remedy=remedy, reason="package")


def _read(node: Restore, version: str) -> PackageInfo:
    """Return the node's fleet_package, or {} if it is not set."""
    settings = node.request.copy()
    settings["rollback_package"] = {}
    results: list[RequestedPackage] = []
    for source in package_sources(settings, "package"):
        result = package_files.read(node.host, source.options, node.run.settings["cache_dir"])
        results.append({**result, "item": {"package": source.options, "version": ""}})
    if not results:
        return {}
    node.packages = packages_of(results, settings, node.host.shell(PLATFORM_PROBE)["stdout"])
    package = packages.describe_target(node, version=version)
    if "relations" not in package:
        raise FleetError(package.get("why") or error_in(package, "it is not a package").problem)
    return package


def stage(node: Restore) -> None:
    """Put the given package on the node, if there is one."""
    package = node.given_package
    if not package:
        return
    staged = node.host.call(
        NODE_PACKAGE,
        name=package["name"],
        version=package["package_version"],
        dest=node.stage_dir,
        src=package.get("path"),
        sha256=package.get("sha256"),
        sources=["repository"],
    )
    node.given_package = {**package, "staged_path": staged["path"]}

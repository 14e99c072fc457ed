# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Matches the requested packages to nodes."""

from __future__ import annotations

from collections.abc import Sequence

from ...module_utils._errors import FleetError
from .._inputs.values import FROM_PACKAGE, require_quoted_version, version_text
from .._node.sources import Source, package_sources
from .._plan.paths import PATHS
from .._platforms import runs_on
from .._records import Facts, HostVars
from .._records.packages import PackageRequest, RequestedPackage
from .._records.run import HostSettings
from .settings import requested


def moves(path: str) -> bool:
    """Return whether a path migrates data into another cluster, whose version is then the target."""
    return any(row.to_product for row in PATHS if row.role == path)


def packages(hosts: Sequence[str], hostvars: HostVars, path: str) -> list[PackageRequest]:
    """Return each distinct package that the hosts request."""
    distinct = []
    for host in hosts:
        for request in _requests_of(host, requested(host, hostvars), path):
            if request not in distinct:
                distinct.append(request)
    return distinct


def running_packages(hosts: Sequence[str], hostvars: HostVars) -> list[PackageRequest]:
    """Return each distinct fleet_rollback_package."""
    distinct = []
    for host in hosts:
        for source in package_sources(requested(host, hostvars), "rollback_package"):
            request = _request(source, "")
            if request not in distinct:
                distinct.append(request)
    return distinct


def _requests_of(host: str, settings: HostSettings, path: str) -> list[PackageRequest]:
    """Return a host's target packages, and then its rollback packages."""
    is_migration = moves(path)
    joins_with_package = settings.get("joins") and settings["package"]
    if is_migration and not joins_with_package:
        return []
    targets = package_sources(settings, "package")
    rollback_packages = package_sources(settings, "rollback_package")
    if not targets:
        raise FleetError(f"fleet_package is not set for {host}", remedy="pass -e fleet_package=PATH_OR_URL")

    requests = []
    for source in targets:
        version = "" if is_migration else _expected_version(host, settings, source.options)
        requests.append(_request(source, version))
    for source in rollback_packages:
        requests.append(_request(source, ""))
    return requests


def _request(source: Source, version: str) -> PackageRequest:
    request: PackageRequest = {"package": source.options, "version": version}
    if source.arch:
        request["arch"] = source.arch
    return request


def architecture_errors(results: Sequence[RequestedPackage]) -> list[str]:
    """Return an error for each result of fleet_package that was given under another architecture than its own."""
    errors = []
    for result in results:
        expected = result["item"].get("arch")
        actual = result.get("arch")
        if expected and actual and not runs_on(actual, expected):
            errors.append(
                f"The package {result['name']} {result['version']} under {expected} is built for {actual}."
                " What to do: correct fleet_package or fleet_rollback_package."
            )
    return errors


def _expected_version(host: str, settings: HostSettings, source: Facts) -> str:
    """Return the version that a target package must have, or "" if the package decides it."""
    require_quoted_version(f"fleet_target_version of {host}", settings["target_version"])
    target = version_text(settings["target_version"])
    remedy = "pass -e fleet_target_version=VERSION, or leave it undefined to use the version of a package file or URL"
    if not target:
        raise FleetError(f"fleet_target_version is empty for {host}", remedy=remedy)
    if target != FROM_PACKAGE:
        return target
    if source.get("repository"):
        raise FleetError(f"fleet_target_version is not set for {host}", remedy=remedy)
    return ""

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Matches the requested packages to nodes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ...module_utils._errors import FleetError
from .._inputs.values import FROM_PACKAGE
from .._node.sources import package_sources
from .._plan.paths import PATHS
from .._records import Facts, HostVars
from .settings import requested


def moves(path: str) -> bool:
    """Return whether a path migrates data into another cluster, whose version is then the target."""
    return any(row.to_product for row in PATHS if row.role == path)


def packages(hosts: Sequence[str], hostvars: HostVars, path: str) -> list[dict[str, Any]]:
    """Return each distinct {package, version} that the hosts request. A rollback package has no expected version."""
    found: list[dict[str, Any]] = []
    for host in hosts:
        settings = requested(host, hostvars)
        if moves(path) and not (settings.get("joins") and settings["package"]):
            continue
        new, old = package_sources(settings, "package").values(), package_sources(settings, "rollback_package").values()
        if not new:
            raise FleetError(f"fleet_package is not set for {host}", remedy="pass -e fleet_package=PATH_OR_URL")
        found += [
            {"package": one, "version": "" if moves(path) else _expected_version(host, settings, one)} for one in new
        ]
        found += [{"package": one, "version": ""} for one in old]
    return [one for number, one in enumerate(found) if one not in found[:number]]


def _expected_version(host: str, settings: Facts, source: Facts) -> str:
    target = str(settings["target_version"] or "")
    if not target or (target == FROM_PACKAGE and source.get("repository")):
        raise FleetError(
            f"fleet_target_version is {'not set' if target else 'empty'} for {host}",
            remedy="pass -e fleet_target_version=VERSION, or leave it undefined to use the version of a package file or URL",
        )
    return "" if target == FROM_PACKAGE else target

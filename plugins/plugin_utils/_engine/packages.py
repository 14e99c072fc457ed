# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Matches the requested packages to nodes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._inputs.values import FROM_PACKAGE, package_source
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.paths import PATHS
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Facts, HostVars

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
        new, old = _sources(settings, "package").values(), _sources(settings, "rollback_package").values()
        if not new:
            raise FleetError(f"fleet_package is not set for {host}", remedy="pass -e fleet_package=PATH_OR_URL")
        found += [
            {"package": one, "version": "" if moves(path) else _expected_version(host, settings, one)} for one in new
        ]
        found += [{"package": one, "version": ""} for one in old]
    return [one for number, one in enumerate(found) if one not in found[:number]]


def _sources(settings: Facts, name: str) -> Facts:
    """Return the packages by format (deb, rpm), or the single package under the key ""."""
    package = package_source(settings[name], settings.get(f"{name}_checksum", ""))
    return package if set(package) <= {"deb", "rpm"} else {"": package}


def _expected_version(host: str, settings: Facts, source: Facts) -> str:
    target = str(settings["target_version"] or "")
    if not target or (target == FROM_PACKAGE and source.get("repository")):
        raise FleetError(
            f"fleet_target_version is {'not set' if target else 'empty'} for {host}",
            remedy="pass -e fleet_target_version=VERSION, or leave it undefined to use the version of a package file or URL",
        )
    return "" if target == FROM_PACKAGE else target


def packages_of(results: Sequence[Facts], settings: Facts, probe: str) -> dict[str, dict[str, Any]]:
    """Return the node's packages as {new, old}, each {} if unknown. probe is the output of the connection probe."""
    if "machine=" not in probe:
        return {"new": {}, "old": {}}
    kind = "rpm" if "packages=rpm" in probe else "deb"
    return {
        name: _package_of(results, _sources(settings, given), kind, given)
        for name, given in (("new", "package"), ("old", "rollback_package"))
    }


def _package_of(results: Sequence[Facts], kinds: Facts, kind: str, name: str) -> dict[str, Any]:
    if results and kinds and kind not in kinds and "" not in kinds:
        raise FleetError(
            f"fleet_{name} has no {kind} package, which this node needs",
            "a package for each kind of node: {deb: {file: ...}, rpm: {file: ...}}",
            f"add {kind} to it",
        )
    wanted = kinds.get(kind, kinds.get(""))
    found = next((result for result in results if result["item"]["package"] == wanted), {})
    return {key: value for key, value in found.items() if key not in ("item", "invocation")}  # these hold the URL


def swap_package(staged: Facts) -> dict[str, str]:
    """Return a result of node_package as an argument of node_swap."""
    return {key: staged[key] for key in ("path", "name", "version", "sha256")}


def way_back(staged: Facts, given: Facts) -> dict[str, str]:
    """Return the rollback package as the report shows it."""
    return {"path": staged["path"], "version": staged["version"], "source": "given" if given else staged["source"]}

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Matches the requested packages to nodes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.inventory import Facts
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.settings import requested
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.paths import PATHS

SAID = {
    "package": '-e \'{"fleet_package": {"file": "influxdb_1.4.3_amd64.deb"}}\'',
    "target_version": "-e fleet_target_version=1.4.3",
}


def moves(path: str) -> bool:
    """Return whether a path migrates data into another cluster, whose version is then the target."""
    return any(row.to_product for row in PATHS if row.role == path)


def packages(hosts: Sequence[str], hostvars: Facts, path: str) -> list[dict[str, Any]]:
    """Return each distinct {package, version} that the hosts request. A rollback package has no expected version."""
    asked: list[dict[str, Any]] = []
    for host in hosts:
        wish = requested(host, hostvars)
        if moves(path) and not (wish.get("joins") and wish["package"]):
            continue
        target = "" if moves(path) else str(_required(host, wish, "target_version"))
        asked += [{"package": one, "version": target} for one in _kinds(_required(host, wish, "package")).values()]
        if wish["rollback_package"]:
            asked += [{"package": one, "version": ""} for one in _kinds(wish["rollback_package"]).values()]
    return [one for number, one in enumerate(asked) if one not in asked[:number]]


def _kinds(package: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the packages by format (deb, rpm), or the single package under the key ""."""
    return package if set(package) <= {"deb", "rpm"} else {"": package}


def _required(host: str, wish: Mapping[str, Any], name: str) -> Any:
    if not wish[name]:
        raise FleetError(
            f"fleet_{name} is not set for {host}",
            "the release to upgrade to, and its package",
            f"pass it, for example {SAID[name]}",
        )
    return wish[name]


def packages_of(results: Sequence[Facts], wish: Facts, told: str) -> dict[str, dict[str, Any]]:
    """Return the node's packages as {new, old}, each {} if unknown. told is the output of the connection probe."""
    if "machine=" not in told:
        return {"new": {}, "old": {}}
    kind = "rpm" if "packages=rpm" in told else "deb"
    return {
        name: _package_of(results, wish[given], kind, given)
        for name, given in (("new", "package"), ("old", "rollback_package"))
    }


def _package_of(results: Sequence[Facts], given: Facts, kind: str, name: str) -> dict[str, Any]:
    kinds = _kinds(given)
    if results and kinds and kind not in kinds and "" not in kinds:
        raise FleetError(
            f"fleet_{name} has no {kind} package, which this node needs",
            "a package for each kind of node: {deb: {file: ...}, rpm: {file: ...}}",
            f"add {kind} to it",
        )
    wanted = kinds.get(kind, kinds.get(""))
    return next((dict(result) for result in results if result["item"]["package"] == wanted), {})


def swap_package(staged: Mapping[str, Any]) -> dict[str, str]:
    """Return a result of node_package as an argument of node_swap."""
    return {key: staged[key] for key in ("path", "name", "version", "sha256")}


def way_back(staged: Mapping[str, Any], given: Mapping[str, Any]) -> dict[str, str]:
    """Return the rollback package as the report shows it."""
    return {"path": staged["path"], "version": staged["version"], "source": "given" if given else staged["source"]}

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects a node's packages from those that the controller has read."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ...module_utils._errors import FleetError
from .._inputs.values import package_source
from .._records import Facts


def package_sources(settings: Facts, name: str) -> Facts:
    """Return the packages by format (deb, rpm), or the single package under the key ""."""
    package = package_source(settings[name], settings.get(f"{name}_checksum", ""))
    return package if set(package) <= {"deb", "rpm"} else {"": package}


def packages_of(results: Sequence[Facts], settings: Facts, probe: str) -> dict[str, dict[str, Any]]:
    """Return the node's packages as {new, old}, each {} if unknown. probe is the output of the connection probe."""
    if "machine=" not in probe:
        return {"new": {}, "old": {}}
    kind = "rpm" if "packages=rpm" in probe else "deb"
    return {
        name: _package_of(results, package_sources(settings, given), kind, given)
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

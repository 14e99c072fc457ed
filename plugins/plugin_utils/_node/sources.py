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

_ANY_FORMAT = ""


def package_sources(settings: Facts, name: str) -> Facts:
    """Return the packages of one setting by format (deb, rpm), or its single package under the key _ANY_FORMAT."""
    package = package_source(settings[name], settings.get(f"{name}_checksum", ""))
    if set(package) <= {"deb", "rpm"}:  # also if there is no package
        return package
    return {_ANY_FORMAT: package}


def packages_of(results: Sequence[Facts], settings: Facts, probe: str) -> dict[str, dict[str, Any]]:
    """Return the node's packages as {new, old}, each {} if unknown.

    results are those of fleet_package for the whole run. probe is the output of the connection probe.
    """
    if "machine=" not in probe:  # the node was not reached
        return {"new": {}, "old": {}}
    node_format = "rpm" if "packages=rpm" in probe else "deb"
    return {
        "new": _package_of(results, settings, "package", node_format),
        "old": _package_of(results, settings, "rollback_package", node_format),
    }


def _package_of(results: Sequence[Facts], settings: Facts, name: str, node_format: str) -> dict[str, Any]:
    """Return the result of fleet_package for one setting, or {}. Raises FleetError if it lacks the node's format."""
    sources = package_sources(settings, name)
    fits_node = node_format in sources or _ANY_FORMAT in sources
    if results and sources and not fits_node:
        raise FleetError(
            f"fleet_{name} has no {node_format} package, which this node needs",
            "a package for each kind of node: {deb: {file: ...}, rpm: {file: ...}}",
            f"add {node_format} to it",
        )
    source = sources.get(node_format, sources.get(_ANY_FORMAT))
    for result in results:
        if result["item"]["package"] == source:
            # These two keys hold the URL.
            return {key: value for key, value in result.items() if key not in ("item", "invocation")}
    return {}

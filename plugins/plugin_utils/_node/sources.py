# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects a node's packages from those that the controller has read."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Literal, NamedTuple, cast

from ...module_utils._errors import FleetError
from .._inputs.values import package_source
from .._platforms import ARCHITECTURES, FORMATS, NO_32_BIT_BUILD, dpkg_arch, is_platform, lacks_32_bit_build
from .._records import Facts
from .._records.packages import NodePackages, PackageInfo, RequestedPackage
from .._records.run import HostSettings

PLATFORM_PROBE = (
    # dpkg comes first, because a 64-bit kernel can run a 32-bit system.
    'echo "arch=$(dpkg --print-architecture 2>/dev/null || uname -m)"; '
    "! rpm -q --whatprovides rpm >/dev/null 2>&1 || echo packages=rpm"
)
"""Prints the node's architecture, and whether rpm manages its packages."""
_ARCH = re.compile(r"^arch=(\w+)", re.MULTILINE)


PackageSetting = Literal["package", "rollback_package"]


class Source(NamedTuple):
    """The options of one package, and the nodes that it is for. An empty format or arch stands for any."""

    options: Facts
    format: str = ""
    arch: str = ""


def package_sources(settings: HostSettings, name: PackageSetting) -> list[Source]:
    """Return the packages of one setting."""
    if name == "package":
        checksum = settings.get("package_checksum", "")
    else:
        checksum = settings.get("rollback_package_checksum", "")
    package = package_source(settings[name], checksum)
    if not package:
        return []
    return list(_single_packages(Source(package)))


def _single_packages(source: Source) -> Iterator[Source]:
    if not any(is_platform(key) for key in source.options):
        yield source
    for key, options in source.options.items():
        if key in FORMATS:
            yield from _single_packages(Source(options, key, source.arch))
        elif key in ARCHITECTURES:
            yield from _single_packages(Source(options, source.format, dpkg_arch(key)))


def packages_of(results: Sequence[RequestedPackage], settings: HostSettings, probe: str) -> NodePackages:
    """Return the node's packages, each {} if unknown.

    results are those of fleet_package for the whole run. probe is the output of PLATFORM_PROBE, or "" without a login.
    """
    if not probe or not results:
        return {"new": {}, "old": {}}
    return {
        "new": _package_of(results, settings, "package", probe),
        "old": _package_of(results, settings, "rollback_package", probe),
    }


def downgrade_package_of(results: Sequence[RequestedPackage], settings: HostSettings, probe: str) -> PackageInfo:
    """Return the node's fleet_rollback_package in a rollback, or {}. An error is returned: the node may not need it."""
    if not probe or not results:
        return {}
    try:
        return _package_of(results, settings, "rollback_package", probe)
    except FleetError as error:
        return cast(PackageInfo, {"failed": True, **error.fields()})


def _package_of(
    results: Sequence[RequestedPackage], settings: HostSettings, name: PackageSetting, probe: str
) -> PackageInfo:
    """Return the result of fleet_package for one setting, or {}."""
    sources = package_sources(settings, name)
    if not sources:
        return {}
    return _result_of(results, _select(results, sources, name, probe))


def _result_of(results: Sequence[RequestedPackage], source: Source) -> PackageInfo:
    for result in results:
        if result["item"]["package"] == source.options:
            # These two keys hold the URL.
            package = result.copy()
            del package["item"]
            package.pop("invocation", None)
            return package
    return {}


def _select(results: Sequence[RequestedPackage], sources: Sequence[Source], name: PackageSetting, probe: str) -> Source:
    """Return the package for the node's format and architecture. Raises FleetError if there is none."""
    node_format = "rpm" if "packages=rpm" in probe else "deb"
    of_format = [source for source in sources if source.format in ("", node_format)]
    if not of_format:
        raise FleetError(
            f"fleet_{name} has no {node_format} package, which this node needs",
            "a package for each kind of node: {deb: {file: ...}, rpm: {file: ...}}",
            f"add {node_format} to it",
        )
    match = _ARCH.search(probe)
    arch = dpkg_arch(match[1]) if match else "an unknown architecture"
    for source in of_format:
        if source.arch in ("", arch):
            return source
    remedy = f"add one to fleet_{name}, or exclude the node"
    other = _result_of(results, of_format[0])
    if lacks_32_bit_build(other.get("name") or "", other.get("version") or "", arch):
        remedy = NO_32_BIT_BUILD
    raise FleetError(
        f"fleet_{name} has no package for {arch} ({node_format}), which this node needs",
        remedy=remedy,
        reason="package-arch",
    )

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Package metadata, common to all formats."""

from __future__ import annotations

from dataclasses import dataclass, field

from ...module_utils._errors import FleetError

DOWNLOAD_AGAIN = "Download the package again and compare its checksum with the vendor's"


@dataclass(frozen=True)
class Package:
    """The metadata of a package file.

    version is the upstream part of package_version: 1.4.3 for 1.4.3-1. Sizes are bytes, and files are absolute paths.
    manager is dpkg, rpm, archive, or installer for a self-installing file, whose platform is system.
    """

    path: str
    sha256: str
    size: int
    manager: str
    name: str
    package_version: str
    version: str
    arch: str
    installed_size: int
    relations: dict[str, str]
    """Dependency and conflict fields."""
    files: tuple[str, ...]
    conffiles: dict[str, str]
    """Text of each configuration file, by its path."""
    system: str = ""
    deb_members: str = ""
    """Names of the control and data members of a .deb, whose suffixes give their compression."""
    rpm_traits: list[str] = field(default_factory=list)
    """What a node's rules may refuse an rpm for: unsigned, md5."""
    defaults: str = ""
    """Text of CouchDB's default.ini."""
    scripts: list[str] = field(default_factory=list)
    """Text of the config and postinst scripts of a .deb that has defaults."""


def damaged(path: str, what: str) -> FleetError:
    """Return the error for a damaged file."""
    return FleetError(f"{path} is damaged or truncated: {what}", "a complete package", DOWNLOAD_AGAIN)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Vendor packages supplied by the user. Each replaces the lab's package of the same version."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from dbfleet_lab.shell import LabError, run

VARIABLE = "DBFLEET_LAB_PACKAGES"
PACKAGES, ARCHITECTURES = ("influxdb", "influxdb2", "influxdb-meta", "influxdb-data", "couchdb"), ("amd64", "all")
FIELDS = ("Package", "Version", "Architecture", "Depends")
DEBIAN_13 = "debian13"
"""The subdirectory with other builds of the same versions, which only a restore on that system uses."""


@dataclass(frozen=True)
class VendorPackage:
    """A vendor package, identified by its control fields because files get renamed."""

    file: Path
    package: str
    version: str
    depends: str = ""
    """The dependencies from its control file."""

    @property
    def product(self) -> str:
        """The lab's product name, which differs for InfluxDB before 0.9."""
        return "influxdb_legacy" if self.package == "influxdb" and self.release < (0, 9) else self.package

    @property
    def release(self) -> tuple[int, ...]:
        """The version as a sort key."""
        return tuple(int(number) for number in self.version.split("."))

    def __str__(self) -> str:
        """Return a string that changes when the file does."""
        status = self.file.stat()
        return f"{self.file} {status.st_size} {status.st_mtime_ns}"


@cache
def packages() -> tuple[VendorPackage, ...]:
    """Return the packages in the user's directory, if one is set, oldest version first."""
    named = os.environ.get(VARIABLE)
    if not named:
        return ()
    files = [file for file in sorted(Path(named).absolute().rglob("*.deb")) if file.parent.name != DEBIAN_13]
    found = choose({file: fields(file) for file in files})
    if not found:
        raise LabError(f"{VARIABLE}: {named} contains no amd64 .deb of {' or '.join(PACKAGES)}")
    return found


def for_debian_13(product: str) -> list[VendorPackage]:
    """Return the builds for Debian 13 of the versions that are also available for Debian 12, oldest first."""
    if not versions(product):
        return []
    files = sorted((Path(os.environ[VARIABLE]).absolute() / DEBIAN_13).glob("*.deb"))
    found = choose({file: fields(file) for file in files})
    return [one for one in found if one.product == product and one.version in versions(product)]


def choose(files: Mapping[Path, Sequence[str]]) -> tuple[VendorPackage, ...]:
    """Return the supported packages, given files and their FIELDS."""
    found: dict[tuple[str, str], VendorPackage] = {}
    for file, (package, version, architecture, depends) in files.items():
        # Strip the epoch and the Debian revision or suite. In a version like 1.8.10-c1.1.2, use the second number.
        release = re.match(r"(?:.*-c|(?:\d+:)?)(\d+(?:\.\d+)+)", version)
        if package in PACKAGES and architecture in ARCHITECTURES and release:
            known = found.setdefault((package, release[1]), VendorPackage(file, package, release[1], depends))
            if known.file != file:
                raise LabError(f"{known.file} and {file} are both {package} {release[1]}: remove one of them")
    return tuple(sorted(found.values(), key=lambda one: (one.package, one.release)))


def versions(product: str) -> tuple[str, ...]:
    """Return a product's available versions."""
    return tuple(one.version for one in packages() if one.product == product)


def dependencies(product: str) -> list[str]:
    """Return the dependencies of a product's packages."""
    return sorted({one.depends for one in packages() if one.product == product and one.depends})


def fields(file: Path) -> list[str]:
    """Return a package's control fields in the order of FIELDS."""
    wanted = "\\n".join(f"${{{name}}}" for name in FIELDS)
    return run(["dpkg-deb", "--show", f"--showformat={wanted}", str(file)]).stdout.split("\n")

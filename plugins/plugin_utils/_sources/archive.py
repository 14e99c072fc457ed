# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes an InfluxDB .tar.gz archive as a package."""

from __future__ import annotations

from typing import BinaryIO

from ...module_utils._packages.archive import tar_file
from .model import Package

MAGIC = b"\x1f\x8b"


def read(path: str, _file: BinaryIO, digest: str, size: int) -> Package:
    """Read an archive. Its files get the paths that they have in the vendor's packages."""
    description = tar_file.describe(path)
    # Without a sample configuration, the user's settings are merged into an empty file.
    samples = {"influxdb.conf": "", **description["configurations"]}
    return Package(
        path=path,
        sha256=digest,
        size=size,
        manager="archive",
        name=description["name"],
        package_version=description["version"],
        version=description["version"],
        arch=description["arch"],
        installed_size=sum(description["binaries"].values()),
        relations={},
        files=tuple(f"/usr/bin/{name}" for name in sorted(description["binaries"])),
        conffiles={f"/etc/influxdb/{name}": text for name, text in samples.items()},
    )

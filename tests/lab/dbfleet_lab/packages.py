# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The packages folder: what is installed on nodes, of all products."""

from __future__ import annotations

import hashlib
import os
import shutil
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from dbfleet_lab import (
    cloudant_packages,
    couch_packages,
    enterprise_packages,
    genuine,
    haproxy_packages,
    influx_packages,
    influxdb_legacy_packages,
)
from dbfleet_lab.cache import Cache, digest, staged
from dbfleet_lab.deb import write


@dataclass(frozen=True)
class Shelf:
    """The packages of one product, which are built anew only when something of that product has changed."""

    product: str
    sources: Callable[[], str]
    fill: Callable[[Cache, Path], None]
    file_name: Callable[[str], str]
    is_rare: bool = False
    """Few tests need it: it is made only where it is asked for by its name."""

    @property
    def name(self) -> str:
        return f"{self.product}-{self.sources()}"

    def build(self, cache: Cache) -> Path:
        """The folder with these packages; filled only where it is missing."""
        final = cache.part("shelves") / self.name
        if not final.exists():
            with staged(final) as packages:
                self.fill(cache, packages)
        return final


SHELVES = (
    Shelf("influxdb", influx_packages.sources, influx_packages.fill, influx_packages.file_name),
    Shelf("influxdb-rpm", influx_packages.sources, influx_packages.fill_rpms, influx_packages.rpm_name),
    Shelf(
        "influxdb_legacy",
        influxdb_legacy_packages.sources,
        influxdb_legacy_packages.fill,
        influxdb_legacy_packages.file_name,
    ),
    Shelf(
        "influxdb_legacy-rpm",
        influxdb_legacy_packages.sources,
        influxdb_legacy_packages.fill_rpms,
        influxdb_legacy_packages.rpm_name,
        is_rare=True,
    ),
    *(
        Shelf(
            name,
            enterprise_packages.sources,
            partial(enterprise_packages.fill, name),
            partial(enterprise_packages.file_name, name),
        )
        for name in enterprise_packages.KINDS
    ),
    *(
        Shelf(
            f"{name}-rpm",
            enterprise_packages.sources,
            partial(enterprise_packages.fill_rpms, name),
            partial(enterprise_packages.rpm_name, name),
            is_rare=True,
        )
        for name in enterprise_packages.KINDS
    ),
    Shelf("couchdb", couch_packages.sources, couch_packages.fill, couch_packages.file_name),
    Shelf("couchdb-rpm", couch_packages.sources, couch_packages.fill_rpms, couch_packages.rpm_name, is_rare=True),
    Shelf("cloudant", cloudant_packages.sources, cloudant_packages.fill, cloudant_packages.file_name),
    Shelf(
        "cloudant-rpm",
        cloudant_packages.sources,
        partial(cloudant_packages.fill, system="el8"),
        partial(cloudant_packages.file_name, system="el8"),
        is_rare=True,
    ),
    Shelf("haproxy", haproxy_packages.sources, haproxy_packages.fill, haproxy_packages.file_name),
    Shelf("haproxy-rpm", haproxy_packages.sources, haproxy_packages.fill_rpms, haproxy_packages.rpm_name, is_rare=True),
)
FILE_NAMES = {shelf.product: shelf.file_name for shelf in SHELVES}
PRODUCTS = tuple(shelf.product for shelf in SHELVES if not shelf.is_rare)


def shelf(product: str, kind: str) -> str:
    """The name of what holds a product's packages of a kind, deb or rpm."""
    return product if kind == "deb" else f"{product}-{kind}"


def build(cache: Cache, products: Sequence[str] = PRODUCTS) -> Path:
    """The folder with the packages of these products; made only where it is missing."""
    final = folder(cache, products)
    if not final.exists():
        with staged(final) as packages:
            for shelf in _shelves(products):
                shutil.copytree(shelf.build(cache), packages, copy_function=os.link, dirs_exist_ok=True)
            for package in _genuine(products):
                _replace(packages / FILE_NAMES[package.product](package.version), package.file)
            write(packages / "SHA256SUMS", _checksums(packages))
    return final


def find(cache: Cache, product: str, version: str, kind: str = "deb") -> Path:
    """The package of a release, which is made where it is missing."""
    name = shelf(product, kind)
    return build(cache, [name]) / FILE_NAMES[name](version)


def folder(cache: Cache, products: Sequence[str] = PRODUCTS) -> Path:
    """Where the packages of these recipes lie, built or not."""
    shelves = [shelf.name for shelf in _shelves(products)]
    return cache.part("packages") / digest([Path(__file__)], *shelves, *map(str, _genuine(products)))


def _shelves(products: Sequence[str]) -> list[Shelf]:
    return [shelf for shelf in SHELVES if shelf.product in products]


def _genuine(products: Sequence[str]) -> list[genuine.Genuine]:
    return [package for package in genuine.packages() if package.product in products]


def _replace(own: Path, genuine_file: Path) -> None:
    """Lay a genuine package where the lab's own of that release is, which the shelf keeps."""
    own.unlink(missing_ok=True)
    shutil.copyfile(genuine_file, own)


def _checksums(packages: Path) -> str:
    found = sorted(path for path in packages.rglob("*") if path.is_file())
    return "".join(f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.relative_to(packages)}\n" for file in found)

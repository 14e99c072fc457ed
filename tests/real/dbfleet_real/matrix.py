# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derives the possible upgrades from the available packages."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import combinations, pairwise

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.path import Path
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.resolve import resolve
from dbfleet_lab import influxdb_0_11
from dbfleet_lab.containers.node import RECORDED, SMALL
from dbfleet_lab.packaging.vendor_packages import VendorPackage
from dbfleet_lab.shell import LabError

PRODUCTS = {"influxdb": "influxdb", "influxdb-data": "influxdb_cluster", "couchdb": "couchdb"}
"""Maps packages to products in the path table. Meta node packages accompany data node packages."""


@dataclass(frozen=True)
class Setting:
    """The cluster size and data for an upgrade."""

    nodes: int = 1
    data: str = SMALL

    def __str__(self) -> str:
        return f"{self.nodes} node{'s' if self.nodes > 1 else ''}{'' if self.data == SMALL else f', {self.data} data'}"


@dataclass(frozen=True)
class Upgrade:
    """From one version to another, by a path of the collection."""

    path: str
    start: VendorPackage
    target: VendorPackage
    setting: Setting = Setting()

    @property
    def label(self) -> str:
        """Identifies the starting point. Unique among the upgrades to one version."""
        kind = "" if self.setting == Setting() else f"-{self.setting.data if self.setting.nodes == 1 else 'cluster'}"
        return self.start.version.replace(".", "-") + kind

    def __str__(self) -> str:
        return f"{self.path} {self.start.version} to {self.target.version}, {self.setting}"


def possible(packages: Sequence[VendorPackage]) -> Iterator[Upgrade]:
    """Yield every upgrade that the collection's table allows; the packages come from the oldest version to the newest."""
    for start, target in combinations(packages, 2):
        if start.package == target.package and start.package in PRODUCTS:
            path = resolve(PRODUCTS[start.package], start.version, target.version)
            if isinstance(path, Path):
                yield from (Upgrade(path.id, start, target, setting) for setting in settings(start, target))


def settings(start: VendorPackage, target: VendorPackage) -> list[Setting]:
    """Return the setups on which to test an upgrade."""
    if start.product == "couchdb":
        return [Setting(1), Setting(3)]
    if start.product == "influxdb-data":
        # Enough nodes that a query needs remote shards.
        return [Setting(3)]
    # The recorded 0.10.3 has old shards, and 1.8.6 was the last version with a converter for them.
    recorded = start.version in influxdb_0_11.RECORDED and (start.version != "0.10.3" or target.release < (1, 8, 7))
    return [Setting(), *([Setting(data=RECORDED)] if recorded else [])]


def neighbours(upgrades: Iterable[Upgrade]) -> list[Upgrade]:
    """Return only the upgrades from each version to the next."""
    nearest: dict[VendorPackage, VendorPackage] = {}
    return [one for one in upgrades if nearest.setdefault(one.start, one.target) == one.target]


def chosen(
    upgrades: Iterable[Upgrade], paths: Container[str], starts: Container[str], targets: Container[str]
) -> list[Upgrade]:
    """Return the upgrades on these paths from and to these versions."""
    return [
        one for one in upgrades if one.path in paths and one.start.version in starts and one.target.version in targets
    ]


def chain_packages(packages: Iterable[VendorPackage], versions: Sequence[str]) -> list[VendorPackage]:
    """Return the InfluxDB package of each version in a chain of upgrades."""
    available = {one.version: one for one in packages if one.product == "influxdb"}
    if missing := [version for version in versions if version not in available]:
        raise LabError(f"PACKAGES has no influxdb {', '.join(missing)}; it has: {', '.join(available) or 'none'}")
    chain = [available[version] for version in versions]
    if len(chain) < 2 or any(old.release >= new.release for old, new in pairwise(chain)):
        raise LabError("CHAIN needs at least two versions, in ascending order")
    return chain

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fleet specifications, and the interface that each product implements."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any, ClassVar, TypeVar

from dbfleet_lab.cache import Cache
from dbfleet_lab.containers.node import BARE, PRODUCTION, SMALL, Node
from dbfleet_lab.containers.podman import Podman
from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.shell import LabError

Work = TypeVar("Work")
Result = TypeVar("Result")

WARNINGS, LOGINS, HOSTS, PRODUCTS = "warnings", "logins", "hosts", "products"
UNTIDINESS = (WARNINGS, LOGINS, HOSTS, PRODUCTS)


@dataclass(frozen=True)
class FleetSpec:
    """A requested fleet: node counts by image, and common settings."""

    name: str
    mix: tuple[tuple[str, int], ...]
    version: str
    prefix: str
    clusters: tuple[str, ...] = ()
    data: str = SMALL
    auth: bool = False
    https: bool = False
    balancers: int = 0
    quick: bool = False
    restartable: bool = False
    net_admin: bool = False
    hardened: str = ""
    """The umask of hardened nodes, or nothing."""
    size: str = "tiny"
    """The size of production data."""
    indexes: tuple[str, ...] = ()
    """InfluxDB index types, assigned to the nodes in rotation."""
    extra_packages: tuple[str, ...] = ()
    """Debian packages to add to the image of every node."""
    beside: tuple[tuple[str, str], ...] = ()
    """Further products on each database node, with their versions."""
    untidy: tuple[str, ...] = ()
    """The kinds of UNTIDINESS that the fleet has."""

    @property
    def images(self) -> list[str]:
        """The image of each node, in order."""
        return [image for image, number in self.mix for _each in range(number)]

    def cluster(self, index: int) -> str:
        """Return the cluster of the node at this index. The last name repeats."""
        return self.clusters[min(index, len(self.clusters) - 1)] if self.clusters else ""


@dataclass(frozen=True)
class Fleet:
    """A running fleet and its directories."""

    spec: FleetSpec
    nodes: Sequence[Node]
    cache: Cache
    podman: Podman
    folder: Path

    def of(self, product: Product) -> list[Node]:
        return [node for node in self.nodes if node.product == product.name]

    def clusters(self, product: Product) -> dict[str, list[Node]]:
        """The nodes of a product by the name of their cluster."""
        found: dict[str, list[Node]] = {}
        for node in self.of(product):
            found.setdefault(node.cluster, []).append(node)
        return found


class Product(ABC):
    """Defines a product's nodes, their provisioning and their inventory variables."""

    name: ClassVar[str]
    group: ClassVar[str]
    """Its group in the inventory."""
    prefix: ClassVar[str]
    """The prefix of its node names."""
    needs_hostname: ClassVar[bool] = True
    """Whether it fails on a node that cannot resolve its own short name."""

    @abstractmethod
    def nodes(self, spec: FleetSpec) -> list[Node]:
        """Return this product's nodes for a fleet, in order."""

    @abstractmethod
    def provision(self, fleet: Fleet) -> None:
        """Install, configure and start the product on its nodes, and print one line for each."""

    def host_variables(self, _fleet: Fleet, node: Node) -> dict[str, Any]:
        """Return a node's host variables."""
        return {"fleet_cluster": node.cluster} if node.cluster else {}

    @abstractmethod
    def variables(self, fleet: Fleet) -> dict[str, Any]:
        """Return the product's group variables."""


class Database(Product):
    """A database, the main product of a fleet."""

    versions: ClassVar[tuple[str, ...]]
    default: ClassVar[str]
    """The default version."""

    def check(self, spec: FleetSpec) -> None:
        """Reject an unsupported specification."""
        there = sorted({*self.versions, *vendor_packages.versions(self.name), BARE})
        if spec.version not in there:
            raise LabError(f"unknown {self.name} version {spec.version}; available: {', '.join(there)}")
        if (spec.data == PRODUCTION or spec.indexes) and (self.name != "influxdb" or not spec.version.startswith("1.")):
            raise LabError(f"--data {PRODUCTION} and --index need the product influxdb in a 1.x version")

    def products(self, _spec: FleetSpec) -> list[Product]:
        """Return the fleet's products in provisioning order."""
        return [self]

    @abstractmethod
    def load(self, node: Node, cache: Cache) -> str:
        """Load the fixture data through one node, idempotently, and return its size."""


def in_parallel(work: Callable[[Work], Result], things: Iterable[Work]) -> list[Result]:
    """Apply a function to all items in parallel. Raise the first error after all have finished."""
    with ThreadPoolExecutor(max_workers=16) as pool:
        return list(pool.map(work, things))

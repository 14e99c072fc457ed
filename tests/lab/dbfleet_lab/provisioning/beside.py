# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Further products on the nodes of CouchDB, each in its own group of the inventory."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from dbfleet_lab.containers.node import BARE, Node
from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.provisioning.couchdb import BALANCING, CouchDB
from dbfleet_lab.provisioning.haproxy import INSPECT, HAProxy
from dbfleet_lab.provisioning.influxdb import InfluxDB
from dbfleet_lab.provisioning.influxdb2 import InfluxDB2
from dbfleet_lab.provisioning.interface import Database, Fleet, FleetSpec, Product
from dbfleet_lab.shell import LabError

INFLUXDBS = {product.name: product for product in (InfluxDB(), InfluxDB2())}
BALANCER = HAProxy(CouchDB(), BALANCING, port_offset=10000)


class BalancedCouchDB(CouchDB):
    """CouchDB with its load balancer on the same node."""

    @property
    def balancers(self) -> HAProxy:
        return BALANCER


def check(database: Database, spec: FleetSpec) -> None:
    """Reject an unsupported specification."""
    if not spec.beside:
        return
    if database.name != CouchDB.name or spec.version == BARE or spec.balancers or set(spec.images) != {"debian12"}:
        raise LabError("--beside needs an installed couchdb on the image debian12, without --balancers")
    for name, version in spec.beside:
        if name in INFLUXDBS:
            INFLUXDBS[name].check(_spec(INFLUXDBS[name], spec, version))
        elif name != BALANCER.name or version:
            raise LabError("--beside takes influxdb[=VERSION], influxdb2[=VERSION] and haproxy")
    if set(INFLUXDBS) <= set(dict(spec.beside)):
        raise LabError("--beside takes either influxdb or influxdb2, because they use the same port")
    if _has_balancer(spec) and len(spec.images) > 1:
        raise LabError("--beside haproxy needs a fleet of one node")


def equip(node: Node, spec: FleetSpec) -> Node:
    """Return the node with the image and the packages that its further products need."""
    if _has_balancer(spec):
        node = replace(node, image="cluster", capabilities=(*node.capabilities, INSPECT))
    needs = [need for name, _version in spec.beside for need in vendor_packages.dependencies(name)]
    return replace(node, needs=(*node.needs, *needs))


def parts(fleet: Fleet, products: Sequence[Product]) -> list[tuple[Product, Fleet]]:
    """Return all products in provisioning order, each with the fleet as that product sees it."""
    found = [(product, fleet) for product in products]
    if _has_balancer(fleet.spec):
        [node] = fleet.nodes
        nodes = [node, replace(node, product=BALANCER.name)]
        balanced = replace(fleet, spec=replace(fleet.spec, balancers=1), nodes=nodes)
        found = [(BalancedCouchDB(), balanced), (BALANCER, balanced)]
    for name, version in fleet.spec.beside:
        if name in INFLUXDBS:
            found.append((INFLUXDBS[name], _influxdb_fleet(INFLUXDBS[name], fleet, version)))
    return found


def _has_balancer(spec: FleetSpec) -> bool:
    return BALANCER.name in dict(spec.beside)


def _spec(product: Database, spec: FleetSpec, version: str) -> FleetSpec:
    return replace(spec, version=version or product.default)


def _influxdb_fleet(product: Database, fleet: Fleet, version: str) -> Fleet:
    spec = _spec(product, fleet.spec, version)
    nodes = [replace(node, product=product.name, version=spec.version) for node in fleet.nodes]
    return replace(fleet, spec=spec, nodes=nodes)

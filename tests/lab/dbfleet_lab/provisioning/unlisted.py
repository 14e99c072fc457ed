# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A second product that the inventory does not mention: InfluxDB beside CouchDB, and HAProxy beside InfluxDB."""

from __future__ import annotations

from dataclasses import replace

from dbfleet_lab.containers.node import BARE, NODATA, Node
from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.provisioning.couchdb import CouchDB
from dbfleet_lab.provisioning.influxdb import InfluxDB
from dbfleet_lab.provisioning.interface import PRODUCTS, Database, Fleet, FleetSpec, Product

INFLUXDB = InfluxDB()


def equip(product: Product, spec: FleetSpec, nodes: list[Node]) -> list[Node]:
    """Return a product's nodes with the images that their second products need."""
    if not _is_wanted(spec) or not isinstance(product, Database):
        return nodes
    if isinstance(product, CouchDB):
        return [replace(node, needs=(*node.needs, *vendor_packages.dependencies(INFLUXDB.name))) for node in nodes]
    first, *others = nodes
    if first.image == "debian12":
        first = replace(first, image="cluster")  # it has HAProxy, which does not start
    return [first, *others]


def provision(database: Database, fleet: Fleet) -> None:
    """Install InfluxDB on the first node of CouchDB, where it runs, and on the third, where it is disabled."""
    if not _is_wanted(fleet.spec) or not isinstance(database, CouchDB):
        return
    nodes = [
        replace(node, product=INFLUXDB.name, version=INFLUXDB.default, data=NODATA)
        for node in fleet.of(database)[:3:2]
        if node.image == "debian12"
    ]
    INFLUXDB.provision(replace(fleet, nodes=nodes))
    for node in nodes[1:]:
        node.run(fleet.podman, "systemctl", "disable", "--now", "influxdb")


def _is_wanted(spec: FleetSpec) -> bool:
    return PRODUCTS in spec.untidy and spec.version != BARE and not spec.beside

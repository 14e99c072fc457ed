# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The products that the role restores, by the manifest's field product."""

from __future__ import annotations

from ..scope import Restore
from .couchdb import CouchDB
from .influxdb import Enterprise, InfluxDB1, InfluxDB2
from .product import Product

PRODUCTS: dict[str, type[Product]] = {
    "influxdb": InfluxDB1,
    "influxdb2": InfluxDB2,
    "influxdb_enterprise": Enterprise,
    "couchdb": CouchDB,
}


def product_of_backup(node: Restore) -> Product:
    return PRODUCTS[node.found["manifest"]["product"]](node)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every role that has steps, except the engine's."""

from __future__ import annotations

from typing import Any

from .._cleanup import CLEANUP
from .._node.product import Product
from .._steps.scope import Role
from .cloudant_db.product import PRODUCT as CLOUDANT_DB
from .cloudant_lb.product import PRODUCT as CLOUDANT_LB
from .cloudant_to_new_cluster.product import PRODUCT as CLOUDANT_TO_NEW_CLUSTER
from .influxdb.product import PRODUCT as INFLUXDB
from .influxdb.steps.rehearse import REHEARSE
from .influxdb2.product import PRODUCT as INFLUXDB2
from .influxdb_enterprise.product import PRODUCT as INFLUXDB_ENTERPRISE
from .influxdb_enterprise.steps.rebalance import REBALANCE
from .influxdb_legacy.product import PRODUCT as INFLUXDB_LEGACY
from .influxdb_to_enterprise.product import PRODUCT as INFLUXDB_TO_ENTERPRISE

PRODUCTS: tuple[Product[Any], ...] = (
    INFLUXDB_LEGACY,
    INFLUXDB,
    INFLUXDB2,
    INFLUXDB_ENTERPRISE,
    INFLUXDB_TO_ENTERPRISE,
    CLOUDANT_DB,
    CLOUDANT_LB,
    CLOUDANT_TO_NEW_CLUSTER,
)
"""A server gets the first role whose package is installed."""

UTILITIES: tuple[Role[Any], ...] = (CLEANUP, REHEARSE, REBALANCE)
"""The roles of playbooks that do not run on the engine."""

BY_ROLE = {product.name: product for product in PRODUCTS}

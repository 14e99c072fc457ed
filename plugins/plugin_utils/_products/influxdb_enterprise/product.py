# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of InfluxDB Enterprise and InfluxDB Cluster."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import ProductScope
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.product import (
    Health,
    Installation,
    Product,
    degraded_by,
    package_footprint,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Facts

from ..influxdb.product import storage_footprint
from .instances import entry_error


def footprint(facts: Facts) -> Iterator[str]:
    node = facts.get("influxdb_enterprise_node") or {}
    yield from package_footprint(facts)
    if node.get("kind") == "data":
        yield "Drains the node in the load balancers, if any are given"
        yield from storage_footprint(
            facts, node, facts.get("__influxdb_enterprise_indexes") or {}, "influxdb_enterprise_compaction_guard"
        )


def health(node: Facts) -> Health:
    problem = " ".join(node["problems"])
    return (
        degraded_by(problem) if node["member"] else Health("unknown", problem or "The cluster does not list this node")
    )


def inventory_error(facts: Facts) -> str:
    error = entry_error(facts["influxdb_enterprise_node"], facts)
    return f"{error['message']}. What to do: {error['remedy']}" if error else ""


PRODUCT = Product(
    name="influxdb_enterprise",
    scope=ProductScope,
    steps=(),
    footprint=footprint,
    installations=[
        Installation("influxdb enterprise (meta node)", "influxdb-meta", "influxd-meta", "influxdb-meta"),
        Installation("influxdb enterprise (data node)", "influxdb-data", "influxd", "influxdb"),
    ],
    health=health,
    inventory_error=inventory_error,
)

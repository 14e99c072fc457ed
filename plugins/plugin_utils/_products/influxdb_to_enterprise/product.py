# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of the migration of an InfluxDB OSS server into a cluster."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import ProductScope
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.product import (
    Product,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Facts


def footprint(facts: Facts) -> Iterator[str]:
    yield "Starts a detached process that transfers and compares the data"
    yield "Creates the databases, policies, users, grants and continuous queries in the cluster"
    if facts["fleet_node"].get("path") == "influxdb_to_enterprise_join":
        yield "Removes the OSS package, replaces the configuration, and moves the directories to DIRECTORY.dbfleet-oss"
    else:
        yield "Stops and disables the service, if influxdb_to_enterprise_finish is set"


PRODUCT = Product(
    name="influxdb_to_enterprise",
    scope=ProductScope,
    steps=(),
    footprint=footprint,
)

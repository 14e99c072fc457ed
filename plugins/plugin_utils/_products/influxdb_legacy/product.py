# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of InfluxDB 0.7 and 0.8."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import ProductScope
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.product import (
    Installation,
    Product,
    crosses,
    package_footprint,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Facts


def footprint(facts: Facts) -> Iterator[str]:
    yield from package_footprint(facts)
    if not crosses(facts, (0, 8))[0]:
        yield "Replaces the configuration while clients are turned away, and puts it back"
        yield "Creates shard spaces, and leaves the shards of 0.7 with a marker in each"
    yield "A rollback moves the new version's directories to DIRECTORY.dbfleet-aside-N"


PRODUCT = Product(
    name="influxdb_legacy",
    scope=ProductScope,
    steps=(),
    footprint=footprint,
    installations=[Installation("influxdb (0.7 and 0.8)", "influxdb", "influxdb", "influxdb", before="0.9.0")],
)

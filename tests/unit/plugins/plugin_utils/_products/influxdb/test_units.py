# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sizes and durations keep their value in an earlier version."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.server.settings import same
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb import units
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_to_enterprise import (
    join_config,
    join_rollback,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb_to_enterprise.test_join_preflight import (
    FILE,
    NODE,
    OPTIONS,
)

CACHE = "[Data]\n  Cache-Max-Memory-Size = {}  # mine\n"


@pytest.mark.parametrize(
    ("version", "template", "value", "expected"),
    [
        ("1.3.9", CACHE, '"2G"', 2 << 30),
        ("1.3.9", CACHE, '"100"', 100),
        ("1.4.3", CACHE, '"2G"', '"2G"'),
        ("1.12.4", CACHE, '"1.5g"', 3 << 29),
        ("1.12.4", CACHE, '"2 GiB"', 2 << 30),
        ("1.12.4", CACHE, '"1,500MB"', 1_500_000_000),
        ("1.12.4", CACHE, '"1t"', 10**12),
        ("1.12.4", CACHE, '"much"', '"much"'),
        ("1.13.0", CACHE, '"2GiB"', '"2GiB"'),
        ("1.12.4", "[http]\nmax-body-size = {}\n", '"1m"', 1 << 20),
        ("1.3.9", "[http]\nmax-body-size = {}\n", '"1m"', '"1m"'),
        ("1.12.4", "[http]\nenqueued-write-timeout = {}\n", '"1m"', 60 * 10**9),
        ("1.12.4", "[retention]\ncheck-interval = {}\n", '"1m"', '"1m"'),
        ("1.12.4", "[[udp]]\n[[udp]]\nread-buffer = {}\n", '"8m"', 8 << 20),
        ("1.12.4", "[http]\nmax-body-size = {}\n[data]\n[http.headers]\na = 'b'\n", '"1k"', 1024),
    ],
)
def test_only_a_unit_that_the_version_cannot_read_is_rewritten(version, template, value, expected):
    assert units.readable_by(version, template.format(value)) == template.format(expected)


@pytest.mark.parametrize(
    ("name", "refusing", "reading"),
    [("INFLUXDB_DATA_CACHE_MAX_MEMORY_SIZE", "1.4.3", "1.5.5"), ("INFLUXDB_UDP_0_READ_BUFFER", "1.12.4", "1.13.0")],
)
def test_an_unreadable_variable_is_named_with_its_number(name, refusing, reading):
    with pytest.raises(FleetError, match=f"set {name}=2048"):
        units.require_readable_variables(refusing, {name: "2k"})
    units.require_readable_variables(refusing, {name: "2048"})
    units.require_readable_variables(reading, {name: "2k"})


@pytest.mark.parametrize(
    ("one", "other", "is_same"), [("1GiB", "1g", True), ("1GB", "1g", False), ("0.5", "0.9", False)]
)
def test_sizes_are_compared_by_their_value(one, other, is_same):
    assert same(one, other) is is_same


def test_a_join_and_its_rollback_keep_a_size():
    options = {**OPTIONS, "config": {"http": {"max-body-size": "1k"}}}
    assert "max-body-size = 1024" in join_config.node_config(FILE, NODE, options)
    saved = CACHE.format(1).lower()
    current = CACHE.format('"1k"').lower()
    assert "size = 1024" in join_rollback.carry(saved, saved, current, "1.3.9").text

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from importlib import import_module

import pytest

HOSTS = {
    "a": {"fleet_cluster": "x", "fleet_outcome": {"status": "done"}, "influxdb_legacy_steps": ["up"]},
    "b": {"fleet_cluster": "x", "fleet_outcome": {"status": "failed"}, "fleet_steps": ["up"]},
    "c": {},
}
PLAN = {"nodes": [{"name": name, "cluster": name[0], "state": "upgrade"} for name in ("x1", "y1", "x2")]}
INI = ["/etc/default.ini", "/etc/default.d/a.ini", "/etc/local.ini", "/etc/local.d/a.ini"]
READ = [{"item": {"package": {"file": name}}, "name": name} for name in "ab"]
CLUSTER = {"members": [{"kind": "data", "address": "d1:8088", "http_address": "d1:8086", "https": True}]}
BEFORE = {"level": "points", "totals": {"values": 2, "databases": 1}}
RESULTS = [
    {"item": {"host": host}, "differences": lost, "difference_count": len(lost), "additions": [], "fingerprint": BEFORE}
    for host, lost in (("a", []), ("b", ["cpu"]))
]


def apply(name, *arguments):
    return (
        import_module(f"ansible_collections.dbfleet.upgrade.plugins.filter.{name}")
        .FilterModule()
        .filters()[name](*arguments)
    )


@pytest.mark.parametrize(
    ("call", "expected"),
    [
        (("cloudant_db", "b", "members", HOSTS, list(HOSTS)), ["b", "a"]),
        (("cloudant_db", ["/etc/other.ini", "/etc/local.d/x", *reversed(INI)], "chain", "/etc/"), INI),
        (("fleet", READ, "package_of", {"file": "b"}), READ[1]),
        (("fleet", list(HOSTS), "unproved", HOSTS), ["b", "c"]),
        (("influxdb", {}, "copies_id", {"state": "upgrade", "backup_id": "id"}), "id"),
        (("influxdb_legacy", PLAN, "turn", "x2"), ["x1", "x2"]),
        (("influxdb_legacy", list(HOSTS), "behind", HOSTS, "up"), ["c"]),
        (("influxdb_rebalance", RESULTS, "differences"), ["b: cpu"]),
        (("influxdb_rebalance", CLUSTER, "speaks_https"), True),
        (("influxdb_rebalance", CLUSTER, "data_nodes", [], {}), [{"host": "d1", "port": 8086}]),
    ],
)
def test_function(call, expected):
    assert apply(*call) == expected


def test_compared_with_reports_the_data_node_that_differs():
    record = apply("influxdb_to_enterprise", BEFORE, "compared_with", RESULTS)
    assert (record["differences"], record["sentence"]) == (["b: cpu"], "1 difference")

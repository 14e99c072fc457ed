# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The arguments and output of a rebalance."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise import (
    inventory,
    rebalancing,
)

CLUSTER = {
    "members": [
        {"kind": "meta", "address": "meta1:8091", "https": False},
        {"kind": "data", "address": "data1:8088", "https": True},
    ],
    "meta_nodes": [
        {"host": "10.0.0.1", "port": 8091, "reached": True},
        {"host": "10.0.0.2", "port": 8091, "reached": False},
    ],
}
DF = """\
Filesystem     1024-blocks    Used Available Capacity Mounted on
/dev/mapper/a long name 103081248 3081248 100000000      4% /var/lib/influxdb"""
STEP = {
    "action": "copy",
    "shard": 7,
    "database": "metrics",
    "retention_policy": "autogen",
    "start": "2026-12-14T00:00:00Z",
    "bytes": 4_100_000_000,
    "source": "data1:8088",
    "destination": "data2:8088",
}
RESULT: dict[str, Any] = {
    "truncated": [],
    "plan": [],
    "left": [],
    "without_room": [],
    "unread": [],
    "data_nodes": {"data2:8088": 0, "data1:8088": 4_100_000_000},
}
HELD = ["data1:8088: 4.1 GB", "data2:8088: 0 bytes"]


def usable_space(**disk: Any) -> dict[str, int]:
    hostvars = {"m": {"ansible_host": "meta1"}, "d": {"ansible_host": "data1", **disk}}
    return rebalancing.usable_space(CLUSTER, ["m", "d"], hostvars)


def test_the_meta_nodes_are_those_that_responded() -> None:
    assert rebalancing.meta_nodes(CLUSTER) == [{"host": "10.0.0.1", "port": 8091}]
    assert inventory.speaks_https(CLUSTER)


def test_a_tenth_of_the_free_space_is_left() -> None:
    assert usable_space(influxdb_rebalance_disk={"rc": 0, "stdout_lines": DF.splitlines()}) == {
        "data1:8088": 92_160_000_000
    }


@pytest.mark.parametrize(
    ("disk", "words"),
    [
        (
            {"influxdb_rebalance_disk": {"rc": 1, "stderr": "df: /data: No such file"}},
            "data1:8088 is unknown: df: /data: No such",
        ),
        ({}, "could not be queried"),
        ({"ansible_host": "elsewhere"}, "no host of the inventory has its name"),
    ],
)
def test_unknown_disk_space_is_refused(disk: dict[str, Any], words: str) -> None:
    with pytest.raises(FleetError, match=words):
        usable_space(**disk)


def test_the_plan_has_a_line_for_each_shard() -> None:
    assert rebalancing.planned(RESULT) == ["nothing to do", *HELD]
    steps = [STEP, {**STEP, "action": "remove", "destination": None}]
    assert rebalancing.planned({**RESULT, "truncated": [9], "plan": steps}) == [
        "truncate 1 current shard, so that new points go to all data nodes",
        "copy shard 7 of metrics.autogen, from 2026-12-14, 4.1 GB: data1:8088 to data2:8088",
        "remove shard 7 of metrics.autogen, from 2026-12-14, 4.1 GB: data1:8088",
        *HELD,
    ]


def test_the_end_says_what_is_left() -> None:
    assert rebalancing.outcome(RESULT) == [
        "Every readable shard has the replication factor of its retention policy.",
        *HELD,
    ]
    [left, unread, *_held] = rebalancing.outcome({**RESULT, "left": [STEP], "unread": [3, 4]})
    assert left.startswith("1 step left (4.1 GB), as these shards are not cold yet.")
    assert "no shard at all: 3, 4." in unread
    assert rebalancing.outcome({**RESULT, "without_room": [7]}) == HELD


def test_shards_that_were_not_inspected_do_not_count_as_replicated() -> None:
    result = {**RESULT, "truncated": [], "plan": [], "unread": [3, 4]}
    [unread, *held] = rebalancing.outcome(result)
    assert (unread.startswith("Not inspected"), held) == (True, HELD)
    assert unread in rebalancing.planned(result)


def test_only_the_ids_of_a_rebalance_are_passed_on() -> None:
    assert rebalancing.accepted("rollback-none, future-points") == ["future-points"]
    assert rebalancing.accepted(["replica-differs", "verification-partial"]) == ["verification-partial"]


def test_a_partial_comparison_is_shown_as_such() -> None:
    record = {"sentence": "Compared 2 values", "skipped": ["data1 is down."]}
    lines = rebalancing.outcome({**RESULT, "comparison": record})
    assert "Compared 2 values: no differences. Not compared: data1 is down." in lines

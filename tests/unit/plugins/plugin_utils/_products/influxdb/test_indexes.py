# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb import indexes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.checks import check


def node(version, configured, types, compacted=()):
    shards = {"shards": [{"database": "app", "index": one} for one in types], "compacted": compacted}
    return {"version": version, "settings": {"index_version": configured}, "shards": shards}


@pytest.mark.parametrize(
    "known,target,expected",
    [
        (node("1.6.7rc0", "inmem", ["inmem"]), "1.12.4", []),
        (node("1.6.7rc0", "tsi1", ["tsi1"]), "1.8.10", ["index-rebuild"]),
        (node("1.7.11", "tsi1", ["tsi1"]), "1.8.10", []),
        (node("1.7.11", "tsi1", ["tsi1", "inmem"]), "1.8.10", ["index-mixed"]),
        (node("1.7.11", "tsi1", ["inmem"]), "1.8.10", ["index-mixed"]),
        (node("1.3.9", "tsi1", ["tsi1"]), "1.8.10", ["index-rollback-inmem"]),
        (node("1.12.4", "tsi1", ["tsi1"], ["app"]), "1.12.4", ["series-compacted"]),
        (node("1.12.4", "inmem", ["inmem"], ["app"]), "1.12.4", []),
    ],
)
def test_upgrade_findings(known, target, expected):
    assert [one["id"] for one in indexes.index_findings(known, target)] == expected


def test_the_rollback_plan_names_what_is_rebuilt():
    known = node("1.12.4", "inmem", ["inmem"], ["app"])
    kept = {"unfinished": None, "last": {"source": "1.8.10", "target": "1.12.4"}}
    (found,) = indexes.rollback_index_findings(known, kept, "rollback")
    assert "to 1.8.10 rebuilds the compacted series files and the indexes of app" in found["message"]
    assert indexes.rollback_index_findings(known, kept, "recover") == []


@pytest.mark.parametrize(
    "configured,used,target,expected",
    [
        ("tsi1", [], "1.12.2", ["blocker"]),
        ("inmem", ["tsi1"], "1.12.3", ["blocker"]),
        ("inmem", ["inmem"], "1.12.3", []),
        ("tsi1", ["tsi1"], "1.12.4", []),
    ],
)
def test_a_target_whose_tsi1_index_crashes_blocks_the_nodes_that_use_it(configured, used, target, expected):
    assert [one["severity"] for one in check(node("1.8.10", configured, used), target, ["target"])] == expected


@pytest.mark.parametrize(
    "version,used,severity",
    [
        ("1.6.7", ["tsi1", "inmem"], "blocker"),
        ("1.6.7", ["inmem"], "warning"),
        ("1.7.11", ["tsi1", "inmem"], "warning"),
    ],
)
def test_a_mixed_database_blocks_only_the_upgrade_that_ends_its_deletes(version, used, severity):
    assert indexes.index_findings(node(version, "tsi1", used), "1.8.10")[0]["severity"] == severity


@pytest.mark.parametrize(
    "old,compacted,blocks", [("1.8.10", [], False), ("1.8.10", ["app"], True), ("1.6.7", [], True)]
)
def test_a_field_in_two_types_blocks_only_a_rollback_that_rebuilds_its_index(old, compacted, blocks):
    kept = {"unfinished": None, "last": {"source": old, "target": "1.12.4"}}
    known, data = node("1.12.4", "tsi1", ["tsi1"], compacted), {"conflicts": {"app/rp/7": "two types"}}
    found = indexes.rollback_index_findings(known, kept, "rollback", data)
    assert ["app/rp/7" in one["message"] for one in found if one["severity"] == "blocker"] == [True] * blocks

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What is known of a server whose data moves into a cluster, and what speaks against that."""

from __future__ import annotations

import base64
import json
from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb_enterprise import moving

HOSTS = ["meta1", "data1.example.com", "data2"]
HOSTVARS: dict[str, dict[str, Any]] = {
    "meta1": {"ansible_host": "10.0.0.1"},
    "data1.example.com": {},
    "data2": {"ansible_host": "10.0.0.3", "influxdb_enterprise_host": "10.1.0.3"},
}


def member(kind: str, address: str, **more: Any) -> dict[str, Any]:
    return {"kind": kind, "address": address, "http_address": address.replace("8088", "8086"), "https": False, **more}


CLUSTER = {
    "members": [member("meta", "meta1:8091"), member("data", "data1:8088"), member("data", "data2:8088")],
    "meta_nodes": [
        {"host": "10.0.0.1", "port": 8091, "reached": True},
        {"host": "data1.example.com", "port": 8091, "reached": False},
    ],
    "versions": {"1.8.11-c1.2.0": ["meta1:8091"]},
    "problems": [{"id": "meta-unreached", "message": "No answer", "members": ["data1.example.com:8091"]}],
}
NODE = {
    "server": {
        "metadata": {
            "databases": [{"name": name, "subscriptions": []} for name in ("_internal", "metrics", "app")],
            "users": [
                {"name": "idle", "admin": False, "grants": {}},
                {"name": "root", "admin": True, "grants": {}},
                {"name": "reader", "admin": False, "grants": {"metrics": "READ"}},
                {"name": "other", "admin": False, "grants": {"app": "READ"}},
            ],
        }
    },
    "config_error": None,
    "api": {"message": "it is down"},
}
NOTHING: dict[str, Any] = {"made": [], "databases": [], "without_password": [], "different": []}


def move(node: Any = None, cluster: Any = None, note: Any = None, **wishes: Any) -> dict[str, Any]:
    content = {"content": base64.b64encode(json.dumps(note).encode()).decode()} if note else {"msg": "no such file"}
    api = {"host": "10.0.0.9", "port": 8086, "ssl": False}
    wanted = {"databases": [], "replication": 0, **wishes}
    return moving.moving(node or NODE, api, cluster or CLUSTER, HOSTS, HOSTVARS, content, wanted)


def against(trial: Any = None, cluster: Any = None, **of_move: Any) -> list[tuple[str, str]]:
    found = moving.against_the_move(move(cluster=cluster, **of_move), cluster or CLUSTER, trial or NOTHING)
    return [(one["id"], one["severity"]) for one in found]


def test_data_nodes_are_asked_where_the_inventory_has_them() -> None:
    found = move()
    assert found["data_nodes"] == [{"host": "data1.example.com", "port": 8086}, {"host": "10.1.0.3", "port": 8086}]
    assert (found["release"], found["copies"], found["ssl"], found["note"]) == ("1.8.11-c1.2.0", 2, False, {})
    strange = {**CLUSTER, "members": [member("data", "elsewhere:8088", https=True)]}
    assert move(cluster=strange)["data_nodes"] == [{"host": "elsewhere", "port": 8086}]
    assert move(cluster=strange)["ssl"] is True


def test_more_copies_than_three_have_to_be_asked_for() -> None:
    large = {**CLUSTER, "members": [member("data", f"d{number}:8088") for number in range(5)]}
    assert [move(cluster=large, replication=wanted)["copies"] for wanted in (0, "5")] == [3, 5]


def test_databases_are_chosen_by_patterns_and_users_by_their_rights() -> None:
    assert moving.databases(move()) == ["metrics", "app"]
    assert len(move()["metadata"]["users"]) == 4
    found = move(databases=["met*"])
    assert moving.databases(found) == ["metrics"]
    assert [user["name"] for user in found["metadata"]["users"]] == ["root", "reader"]


@pytest.mark.parametrize(
    ("clusters", "wanted", "expected"),
    [
        (["", ""], "", ["a", "b"]),
        (["east", "east"], "", ["a", "b"]),
        (["east", "west"], "west", ["b"]),
        (["east", "west"], "", "several clusters"),
        (["east", "east"], "north", "no cluster north"),
        ([], "", "no hosts"),
    ],
)
def test_one_cluster_takes_the_data(clusters: list[str], wanted: str, expected: list[str] | str) -> None:
    hosts = dict(zip("ab", ({"fleet_cluster": cluster} for cluster in clusters), strict=False))
    if isinstance(expected, str):
        with pytest.raises(FleetError, match=expected):
            moving.hosts_of(list(hosts), hosts, wanted)
    else:
        assert moving.hosts_of(list(hosts), hosts, wanted) == expected


def test_a_data_node_that_was_taken_for_a_meta_node_is_no_finding() -> None:
    assert against() == []


def test_a_meta_node_that_is_away_is_one() -> None:
    away = {**CLUSTER, "members": [*CLUSTER["members"], member("meta", "meta2:8091")]}
    assert against(cluster=away) == [("meta-unreached", "error")]


@pytest.mark.parametrize(
    ("trial", "of_move", "expected"),
    [
        ({"databases": ["app", "x"]}, {}, ("database-exists", "blocker")),
        ({"without_password": ["reader"]}, {}, ("password-missing", "blocker")),
        ({"different": ["a policy"]}, {}, ("metadata-differs", "warning")),
        ({}, {"databases": ["nosuch"]}, ("databases-none", "error")),
    ],
)
def test_what_speaks_against_it_is_told(
    trial: dict[str, Any], of_move: dict[str, Any], expected: tuple[str, str]
) -> None:
    assert against({**NOTHING, **trial}, **of_move) == [expected]


def test_databases_that_an_earlier_run_has_made_are_no_strangers() -> None:
    assert against({**NOTHING, "databases": ["app"]}, note={"made": ["app"]}) == []
    trial = {**NOTHING, "databases": ["x", "app"]}
    assert moving.to_note(move(note={"made": ["app"]}), trial) == {"made": ["app", "metrics"]}


def test_subscriptions_are_named() -> None:
    databases = [{"name": "app", "subscriptions": [{"name": "sub0"}]}]
    node = {**NODE, "server": {"metadata": {"databases": databases, "users": []}}}
    assert against(node=node) == [("subscriptions", "warning")]


def test_a_side_that_cannot_be_asked_is_an_error() -> None:
    silent = {"msg": "No leader. What to do: start one."}
    assert against(node={**NODE, "server": None}) == [("api-unreachable", "error")]
    assert against(cluster=silent) == [("cluster-unchecked", "error")]
    assert against(trial=silent) == [("cluster-unchecked", "error")]
    mixed = {**CLUSTER, "versions": {"1.8.10-c1.1.2": [], "1.8.11-c1.2.0": []}}
    assert against(cluster=mixed) == [("cluster-mixed", "error")]


def test_clients_count_as_missing_until_they_write_to_both_sides() -> None:
    old = {
        "writers": [{"address": "10.0.0.7", "user": "telegraf"}, {"address": "10.0.0.8", "user": None}],
        "inputs": {"udp": 4, "graphite": 0},
    }
    new = {"writers": [{"address": "10.0.0.8", "user": "x"}], "inputs": {}}
    assert moving.missing_writers(old, new) == ["10.0.0.7 (telegraf)", "udp clients"]
    assert moving.missing_writers(old, {**old, "inputs": {"udp": 1}}) == []
    assert moving.writers(old) == ["10.0.0.7 (telegraf)", "10.0.0.8", "udp clients"]


def test_point_counters_reveal_unlisted_and_slow_clients() -> None:
    quiet = {"writers": [], "inputs": {}, "http_points": 0, "total_points": 5}
    assert moving.writers(quiet, quiet) == []
    assert moving.writers({**quiet, "http_points": 1}) == [moving.UNLISTED]
    assert moving.writers({**quiet, "total_points": 6}, quiet) == [moving.UNLISTED]


def test_the_summary_of_a_transfer() -> None:
    counts = {"stored_values": 1200, "expired_values": 7, "conflicting_values": 2, "refused_values": 0}
    copied = {"changed": True, "progress": {"shards_total": 3}, **counts}
    assert moving.sent(copied) == "1200 values of 3 shards copied, 7 expired, 2 in conflict"
    assert moving.sent({**copied, "changed": False}).startswith("nothing new to copy")


def test_a_failed_comparison_names_only_the_remedies_that_apply() -> None:
    counts = {"missing_values": 0, "different_values": 1, "extra_values": 0, "unsent_values": 0}
    message = moving.comparison_failure({"comparison": {"differences": ["paid"]}, "unsent_dir": "", **counts}, [])
    assert ["paid" in message, "values-different" in message, "values-extra" in message] == [True, True, False]


def test_users_whose_hashes_can_be_copied_need_no_password() -> None:
    trial = {**NOTHING, "without_password": ["reader"]}
    assert moving.against_the_move(move(), CLUSTER, trial, {"created": ["reader"]}) == []
    assert "firewall" in moving.against_the_move(move(), CLUSTER, trial, {"msg": "firewall"})[0]["message"]


def test_a_database_that_was_dropped_after_its_copy_is_reported() -> None:
    assert against({**NOTHING, "databases": ["gone"]}, note={"made": ["gone"]}) == [("database-dropped", "warning")]


def test_only_a_server_that_the_migration_stopped_is_resumed_from_its_files() -> None:
    down, note = {**NODE, "server": None}, {"stopping": True}
    assert [one["stopped"] for one in (move(down), move(note=note), move(down, note=note))] == [False, False, True]
    assert moving.to_note(move(down, note=note), NOTHING)["stopping"]


def test_a_database_that_was_created_during_the_run_is_noticed() -> None:
    old, new = ({"databases": [{"name": name, "continuous_queries": []}], "users": []} for name in ("old", "new"))
    began = moving.with_metadata(move(), old, [])
    assert [moving.added(began, new, patterns) for patterns in ([], ["old"])] == [["database new"], []]

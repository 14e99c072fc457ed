# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record and the preflight findings of a migration into a cluster."""

from __future__ import annotations

import base64
import json
from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.query import credentials_error
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.server.settings import QUERY
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise import inventory
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_to_enterprise import checks, migration
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence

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


def move(node: Any = None, cluster: Any = None, note: Any = None, **options: Any) -> dict[str, Any]:
    content = {"content": base64.b64encode(json.dumps(note).encode()).decode()} if note else {"msg": "no such file"}
    api = {"host": "10.0.0.9", "port": 8086, "ssl": False}
    wanted = {"databases": [], "replication": 0, **options}
    return migration.describe_migration(node or NODE, api, cluster or CLUSTER, HOSTS, HOSTVARS, content, wanted)


def findings(trial: Any = None, cluster: Any = None, **options: Any) -> list[tuple[str, str]]:
    found = checks.migration_findings(move(cluster=cluster, **options), cluster or CLUSTER, trial or NOTHING)
    return [(one["id"], one["severity"]) for one in found]


def test_data_nodes_use_their_inventory_addresses() -> None:
    found = move()
    assert found["data_nodes"] == [{"host": "data1.example.com", "port": 8086}, {"host": "10.1.0.3", "port": 8086}]
    assert (found["release"], found["copies"], found["ssl"], found["note"]) == ("1.8.11-c1.2.0", 2, False, {})
    strange = {**CLUSTER, "members": [member("data", "elsewhere:8088", https=True)]}
    assert move(cluster=strange)["data_nodes"] == [{"host": "elsewhere", "port": 8086}]
    assert move(cluster=strange)["ssl"] is True


def test_the_default_replication_factor_is_at_most_three() -> None:
    large = {**CLUSTER, "members": [member("data", f"d{number}:8088") for number in range(5)]}
    assert [move(cluster=large, replication=wanted)["copies"] for wanted in (0, "5")] == [3, 5]


def test_databases_are_chosen_by_patterns_and_users_by_their_privileges() -> None:
    assert migration.databases(move()) == ["metrics", "app"]
    assert len(move()["metadata"]["users"]) == 4
    found = move(databases=["met*"])
    assert migration.databases(found) == ["metrics"]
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
def test_the_target_cluster_must_be_unambiguous(clusters: list[str], wanted: str, expected: list[str] | str) -> None:
    hosts = dict(zip("ab", ({"fleet_cluster": cluster} for cluster in clusters), strict=False))
    if isinstance(expected, str):
        with pytest.raises(FleetError, match=expected):
            inventory.hosts_of(list(hosts), hosts, wanted)
    else:
        assert inventory.hosts_of(list(hosts), hosts, wanted) == expected


def test_a_data_node_queried_as_a_meta_node_is_no_finding() -> None:
    assert findings() == []


def test_an_unreachable_meta_node_is_an_error() -> None:
    down = {**CLUSTER, "members": [*CLUSTER["members"], member("meta", "meta2:8091")]}
    assert findings(cluster=down) == [("meta-unreached", "error")]


@pytest.mark.parametrize(
    ("trial", "options", "expected"),
    [
        ({"databases": ["app", "x"]}, {}, ("database-exists", "blocker")),
        ({"without_password": ["reader"]}, {}, ("password-missing", "blocker")),
        ({"different": ["a policy"]}, {}, ("metadata-differs", "warning")),
        ({}, {"databases": ["nosuch"]}, ("databases-none", "error")),
    ],
)
def test_metadata_findings(trial: dict[str, Any], options: dict[str, Any], expected: tuple[str, str]) -> None:
    assert findings({**NOTHING, **trial}, **options) == [expected]


def test_databases_created_by_an_earlier_run_are_no_blocker() -> None:
    assert findings({**NOTHING, "databases": ["app"]}, note={"made": ["app"]}) == []
    trial = {**NOTHING, "databases": ["x", "app"]}
    assert migration.state_content(move(note={"made": ["app"]}), trial) == {"made": ["app", "metrics"]}


def test_subscriptions_are_named() -> None:
    databases = [{"name": "app", "subscriptions": [{"name": "sub0"}]}]
    node = {**NODE, "server": {"metadata": {"databases": databases, "users": []}}}
    assert findings(node=node) == [("subscriptions", "warning")]


SUBSCRIBED = {"databases": [{"name": "app", "subscriptions": [{"name": "sub0"}]}], "users": []}
LOST_QUERY = {**NOTHING, "different": ["query q is not copied"], "incompatible": {"query q": "query q is not copied"}}


@pytest.mark.parametrize(
    ("finishes", "in_cluster", "trial", "expected"),
    [
        (True, {}, LOST_QUERY, [("subscriptions", "blocker"), ("metadata-differs", "blocker")]),
        (False, {}, LOST_QUERY, [("subscriptions", "warning"), ("metadata-differs", "warning")]),
        (True, None, LOST_QUERY, [("subscriptions", "warning"), ("metadata-differs", "warning")]),
        (True, SUBSCRIBED, {**LOST_QUERY, "incompatible": {}}, [("metadata-differs", "warning")]),
    ],
    ids=["finish", "copy", "already-stopped", "harmless"],
)
def test_a_server_is_not_retired_with_work_that_the_cluster_lacks(monkeypatch, finishes, in_cluster, trial, expected):
    monkeypatch.setattr(checks.service, "cluster_findings", lambda *_arguments: [])
    observed = None if in_cluster is None else {"data_nodes": [{"metadata": in_cluster}]}
    record = move({**NODE, "server": {"metadata": SUBSCRIBED}})
    found = checks.migration_findings(record, CLUSTER, trial, observed=observed, finishes=finishes)
    assert [(one["id"], one["severity"]) for one in found] == expected


def test_an_unreachable_side_is_an_error() -> None:
    silent = FleetError("No leader", remedy="start one").fields()
    assert findings(node={**NODE, "server": None}) == [("api-unreachable", "error")]
    assert findings(cluster=silent) == [("cluster-unchecked", "error")]
    assert findings(trial=silent) == [("cluster-unchecked", "error")]
    mixed = {**CLUSTER, "versions": {"1.8.10-c1.1.2": [], "1.8.11-c1.2.0": []}}
    assert findings(cluster=mixed) == [("cluster-mixed", "error")]


def test_clients_count_as_missing_until_they_write_to_both_sides() -> None:
    old = {
        "writers": [{"address": "10.0.0.7", "user": "telegraf"}, {"address": "10.0.0.8", "user": None}],
        "inputs": {"udp": 4, "graphite": 0},
    }
    new = {"writers": [{"address": "10.0.0.8", "user": "x"}], "inputs": {}}
    assert migration.missing_writers(old, new) == ["10.0.0.7 (telegraf)", "udp clients"]
    assert migration.missing_writers(old, {**old, "inputs": {"udp": 1}}) == []
    assert migration.writers(old) == ["10.0.0.7 (telegraf)", "10.0.0.8", "udp clients"]


def test_point_counters_reveal_unlisted_and_slow_clients() -> None:
    quiet = {"writers": [], "inputs": {}, "http_points": 0, "total_points": 5}
    assert migration.writers(quiet, quiet) == []
    assert migration.writers({**quiet, "http_points": 1}) == [migration.UNLISTED]
    assert migration.writers({**quiet, "total_points": 6}, quiet) == [migration.UNLISTED]


def test_the_summary_of_a_transfer() -> None:
    counts = {"stored_values": 1200, "expired_values": 7, "conflicting_values": 2, "refused_values": 0}
    copied = {"changed": True, "progress": {"shards_total": 3}, **counts}
    assert migration.transfer_summary(copied) == "1,200 values of 3 shards copied, 7 expired, 2 in conflict"
    assert migration.transfer_summary({**copied, "changed": False}).startswith("nothing new to copy")


def test_a_failed_comparison_names_only_the_remedies_that_apply() -> None:
    counts = {"missing_values": 0, "different_values": 1, "extra_values": 0, "unsent_values": 0}
    message = migration.comparison_failure({"comparison": {"differences": ["paid"]}, "unsent_dir": "", **counts}, [])
    assert ["paid" in message, "values-different" in message, "values-extra" in message] == [True, True, False]


def test_users_whose_hashes_can_be_copied_need_no_password() -> None:
    trial = {**NOTHING, "without_password": ["reader"]}
    assert checks.migration_findings(move(), CLUSTER, trial, {"created": ["reader"]}) == []
    assert "firewall" in checks.migration_findings(move(), CLUSTER, trial, {"msg": "firewall"})[0]["message"]


def test_a_database_that_was_dropped_after_its_copy_is_reported() -> None:
    assert findings({**NOTHING, "databases": ["gone"]}, note={"made": ["gone"]}) == [("database-dropped", "warning")]


def test_only_a_server_that_the_migration_stopped_is_resumed_from_its_files() -> None:
    down, note = {**NODE, "server": None}, {"stopping": True}
    assert [one["stopped"] for one in (move(down), move(note=note), move(down, note=note))] == [False, False, True]
    assert migration.state_content(move(down, note=note), NOTHING)["stopping"]


def test_a_database_that_was_created_during_the_run_is_noticed() -> None:
    old, new = ({"databases": [{"name": name, "continuous_queries": []}], "users": []} for name in ("old", "new"))
    began = migration.with_metadata(move(), old, [])
    assert [migration.added_metadata(began, new, patterns) for patterns in ([], ["old"])] == [["database new"], []]


@pytest.mark.parametrize(("access", "severity"), [("refused", "blocker"), ("allowed", "warning")])
def test_namesakes_with_another_password_are_listed_with_their_gains(access: str, severity: str) -> None:
    side = {"service": {"anonymous": {QUERY: access}, "jobs": {}, "administrators": {}}}
    observed = {"server": side, "data_nodes": [side], "user": "root", "joins": True, "shared_login": "root"}
    trial = {**NOTHING, "namesakes": {"root": [], "copied": [], "reader": ["READ on metrics"]}}
    [found] = checks.migration_findings(move(), CLUSTER, trial, {"identical": ["copied"]}, (), observed)
    assert (found["id"], found["severity"]) == ("user-exists", severity)
    assert found["message"].endswith("server's: reader (gains READ on metrics)")


def test_only_selected_databases_with_shards_get_a_backup() -> None:
    shards = [{"database": name, "bytes": 100, "wal_bytes": 5} for name in ("_internal", "app", "app")]
    node = {**NODE, "shards": {"shards": shards}}
    assert (move(node)["backup_bytes"], move(node, databases=["metrics"])["backup_bytes"]) == ({"app": 210}, {})


@pytest.mark.parametrize(
    ("target", "changes", "severity", "words"),
    [
        ("1.11.9-c1.11.9", {}, "warning", "will restore app. This is not tested on InfluxDB Enterprise"),
        ("1.11.9-c1.11.9", {"databases": []}, None, ""),
        ("1.11.9-c1.11.9", {"joins": True}, "error", "join"),
        ("1.11.9-c1.11.9", {"version": "1.4.3"}, "error", "not 1.4.3"),
        ("1.11.9-c1.11.9", {"dry_run": FleetError("No such file", remedy="x").fields()}, "error", "No such file"),
        ("1.3.9-c1.3.9", {}, "error", "not 1.3.9-c1.3.9"),
        ("1.8.11-c1.2.0", {"databases": []}, "error", "InfluxDB Cluster"),
    ],
)
def test_restore_findings(target: str, changes: dict[str, Any], severity: str | None, words: str) -> None:
    cluster = {**CLUSTER, "versions": {target: []}}
    restore = {"databases": ["app"], "version": "1.8.10", "joins": False, "dry_run": {"changed": True}, **changes}
    found = checks.migration_findings(move(cluster=cluster), cluster, NOTHING, restore=restore)
    assert [(one["severity"], words in one["message"]) for one in found] == ([(severity, True)] if severity else [])


@pytest.mark.parametrize(
    ("target", "expected"),
    [
        ("1.8.11-c1.2.0", ["estimate", "files-unavailable", "data-set-aside"]),
        ("1.11.9-c1.11.9", ["estimate", "data-set-aside"]),
    ],
)
def test_the_plan_says_how_shards_travel_and_which_files_stay_behind(target: str, expected: list[str]) -> None:
    cluster = {**CLUSTER, "versions": {target: []}}
    due = {"files": 0, "values": 5}
    transfer = {"due_bytes": due, "files_obstacle": "refused", "set_aside": ["1.tsm.bad"], "joins": False}
    transfer["shards_with_deleted_files"] = []
    found = checks.migration_findings(move(cluster=cluster), cluster, NOTHING, transfer=transfer)
    assert [one["id"] for one in found] == expected
    [gap] = checks.migration_findings(move(cluster=cluster), cluster, NOTHING, transfer={"msg": "failed"})
    assert gap["id"] == "not-checked"


@pytest.mark.parametrize(
    ("reason", "expected"),
    [
        ("anti-entropy-enabled", ("anti-entropy-enabled", "error")),
        ("anti-entropy-unchecked", ("anti-entropy-unchecked", "blocker")),
        ("cluster-port", ("restore-unavailable", "error")),
    ],
)
def test_data_nodes_that_are_not_ready_stop_a_restore(reason: str, expected: tuple[str, str]) -> None:
    cluster = {**CLUSTER, "versions": {"1.11.9-c1.11.9": []}}
    dry_run = {**FleetError("Not ready", remedy="wait").fields(), "reason": reason}
    restore = {"databases": ["app"], "version": "1.8.10", "joins": False, "dry_run": dry_run}
    first = checks.migration_findings(move(cluster=cluster), cluster, NOTHING, restore=restore)[0]
    assert (first["id"], first["severity"]) == expected


def test_values_that_the_server_has_only_in_deleted_files_need_a_decision() -> None:
    transfer = {"due_bytes": {}, "files_obstacle": "", "set_aside": [], "shards_with_deleted_files": ["app/rp/1"]}
    [blocker] = checks.migration_findings(move(), CLUSTER, NOTHING, transfer=transfer)
    assert (blocker["id"], blocker["severity"]) == ("data-damaged", "blocker")
    assert "app/rp/1" in blocker["message"]


SERVER: Any = {
    "version": "1.8.10",
    "server": {"shards": [{"database": "app"}]},
    "shards": {"elsewhere": [], "shards": [{"database": "app", "policy": "rp"}]},
}


def test_the_configured_directories_must_be_those_that_the_server_uses() -> None:
    assert checks.directory_findings(SERVER) == []
    moved = {**SERVER, "shards": {**SERVER["shards"], "elsewhere": ["/old/app/rp/1"]}}
    [error] = checks.directory_findings(moved)
    assert (error["id"], error["severity"]) == ("shards-elsewhere", "error")


@pytest.mark.parametrize("variant", evidence.spoiled(SERVER, ["shards"]), ids=str)
def test_directories_that_were_not_inspected_need_a_decision(variant: Any) -> None:
    [gap] = checks.directory_findings(variant.sources)
    assert (gap["id"], gap["severity"]) == ("shards-unchecked", "blocker")


def test_a_refused_login_names_the_variables_of_the_role() -> None:
    api = {"reason": "credentials", "message": str(credentials_error("authorization failed"))}
    (found,) = checks.migration_findings(move(node={**NODE, "server": None, "api": api}), CLUSTER, NOTHING)
    assert found["remedy"].startswith("set influxdb_admin_user and influxdb_admin_password")

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of a meta or data node."""

from __future__ import annotations

import base64
from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise import indexes, node

KINDS = {"meta": ("influxdb-meta", "influxd-meta"), "data": ("influxdb-data", "influxd")}
MEMBERS = [
    {"id": 1, "kind": "meta", "address": "meta1:8091", "tcp_address": "meta1:8089", "version": "1.8.10-c1.1.2"},
    {"id": 2, "kind": "meta", "address": "Meta2.example.com:8091", "tcp_address": "meta2:8089", "version": None},
    {"id": 3, "kind": "data", "address": "10.0.0.1:8088", "tcp_address": "10.0.0.1:8088", "version": "1.8.10-c1.1.2"},
]
CLUSTER: dict[str, Any] = {"members": MEMBERS, "leader": "meta1:8089", "problems": []}
STATE: dict[str, Any] = {"swap": None, "lock": None, "journal": None, "backups": [], "unproved": []}


def look(
    kind: str, installed: bool = True, service: bool = True, serves: bool = True, **changes: Any
) -> dict[str, Any]:
    """Return what node_info sees of one kind of node."""
    package, program = KINDS[kind]
    process = {"service": serves, "args": [f"/usr/bin/{program}"]}
    return {
        "machine": {"hostname": "host"},
        "package": {
            "installed": installed,
            "name": package,
            "upstream": "1.8.10-c1.1.2",
            "arch": "amd64",
            "manager": "dpkg",
        },
        "service": {"exists": service, "active": serves, "exec": f"/usr/bin/{program}", "name": package},
        "processes": [process] if serves else [],
        "environment": {},
        "state": STATE,
        "disk": {"state_dir": {"free": 9}},
        **changes,
    }


def absent(kind: str) -> dict[str, Any]:
    return look(kind, installed=False, service=False, serves=False)


def seen(meta: dict[str, Any], data: dict[str, Any]) -> dict[str, Any]:
    """Return the result of node_info for both kinds."""
    names = ("package", "service", "processes", "environment")
    return {"node": meta, "others": [{name: data[name] for name in names}]}


def known(kind: str, config: str = "", **changes: Any) -> dict[str, Any]:
    """Return a node as the role knows it once its configuration was read."""
    found = {**look(kind, **changes), "kind": kind}
    return node.configured(found, {"content": base64.b64encode(config.encode())}, "/etc/it.conf", "10.0.0.9")


def test_the_second_number_names_the_version() -> None:
    found = known("data")
    assert (found["version"], found["installed"]) == ("1.1.2", "1.8.10-c1.1.2")


def test_the_drain_marker_is_read() -> None:
    places = [{"stats_url": "http://lb1/stats", "backend": "influxdb"}]
    found = {**look("data"), "kind": "data"}
    found["state"] = {**found["state"], "open": {"influxdb_enterprise": {"balancers": places}}}
    assert node.configured(found, {"content": ""}, "/etc/it.conf", "10.0.0.9")["out"] == places
    assert known("data")["out"] == []


def test_a_change_that_was_interrupted_began_with_the_former_version() -> None:
    swap = {"id": "influxdb_cluster-1.1.2-1.2.0", "finished": False, "outcome": None}
    found = known("data", state={**STATE, "swap": swap})
    assert found["version"] == "1.1.2"
    assert found["resume"] == {"id": swap["id"], "source": "1.1.2", "target": "1.2.0"}


@pytest.mark.parametrize(
    ("phase", "status", "serves", "unfinished"),
    [
        ("rollback", None, False, True),
        ("rollback", "failed", False, True),
        ("rollback", "ok", False, False),
        ("rollback", None, True, False),
        ("upgrade", None, False, False),
    ],
)
def test_a_node_stopped_for_a_rollback_is_unfinished(
    phase: str, status: str | None, serves: bool, unfinished: bool
) -> None:
    """The service was stopped with all others of the cluster, and the change of the release had not begun."""
    journal = {"entries": 9, "last": {"phase": phase, "status": status}}
    state = {**STATE, "journal": journal, "backups": ["influxdb_enterprise_1_2-1.1.5-1.2.5"]}
    package = {"upstream": "1.2.4-c1.2.5", "installed": True, "name": "influxdb-meta"}
    found = known("meta", serves=serves, state=state, package=package)
    change = {"id": "influxdb_enterprise_1_2-1.1.5-1.2.5", "source": "1.1.5", "target": "1.2.5"}
    assert found["resume"] == (change if unfinished else None)


@pytest.mark.parametrize(
    ("kind", "config", "port", "https"),
    [
        ("meta", "", 8091, False),
        ("meta", '[meta]\nhttp-bind-address = ":9091"\nhttps-enabled = true\n', 9091, True),
        ("data", "", 8086, False),
        ("data", '[http]\nbind-address = ":9086"\nhttps-enabled = true\n', 9086, True),
    ],
)
def test_the_api_address_comes_from_its_configuration(kind: str, config: str, port: int, https: bool) -> None:
    found = known(kind, config)
    assert found["address"] == {"host": "10.0.0.9", "port": port}
    assert node.uses_https([found], kind) is https
    assert node.addresses([found, known("meta" if kind == "data" else "data")], kind) == [found["address"]]


@pytest.mark.parametrize(
    ("installed", "product"),
    [
        ("1.8.10-c1.1.2", "influxdb_cluster"),
        ("1.8.11-c1.2.0", "influxdb_cluster"),
        ("1.8.10-c1.8.10", "influxdb_enterprise"),
        ("1.2.4-c1.2.5", "influxdb_enterprise"),
        ("1.1.1-c1.1.1", "influxdb_enterprise"),
    ],
)
def test_the_product_is_found_by_its_version(installed: str, product: str) -> None:
    assert node.product({"installed": installed}) == product


@pytest.mark.parametrize(
    ("kind", "names", "member", "leads"),
    [
        ("meta", ["meta1.example.com"], 1, True),
        ("meta", ["meta2"], 2, False),
        ("data", ["data1", "10.0.0.1"], 3, False),
        ("data", ["meta1"], None, False),
        ("meta", ["meta1", "meta2.example.com"], None, False),
    ],
)
def test_hosts_and_members_are_matched_by_name(kind: str, names: list[str], member: int | None, leads: bool) -> None:
    found = node.in_cluster(known(kind), CLUSTER, names)
    assert (found["member"].get("id"), found["leads"]) == (member, leads)


def test_a_cluster_that_cannot_be_queried_has_no_members() -> None:
    assert node.in_cluster(known("meta"), {"msg": "no leader"}, ["meta1"])["member"] == {}


def test_the_order_is_followers_leader_data_and_a_rollback_reverses_it() -> None:
    hosts = [("meta", "meta1"), ("meta", "meta2"), ("data", "10.0.0.1")]
    nodes = [node.in_cluster(known(kind), CLUSTER, [name]) for kind, name in hosts]
    there = [node.summary(one, {}, "c", 0, "upgrade")["rank"] for one in nodes]
    back = [node.summary(one, {}, "c", 0, "rollback")["rank"] for one in nodes]
    assert there[1] < there[0] < there[2]
    assert back[2] < back[0] < back[1]


def test_a_meta_node_verifies_the_member_list() -> None:
    found = node.in_cluster(known("meta"), CLUSTER, ["meta1"])
    assert node.compare_members(found, CLUSTER)["differences"] == []
    assert node.compare_members(found, {"members": MEMBERS[:2]})["differences"] == [
        "data node 10.0.0.1:8088 is no longer a member"
    ]


def test_only_a_data_node_of_enterprise_has_files_that_an_older_version_misreads() -> None:
    enterprise = {"upstream": "1.8.10-c1.8.10", "installed": True, "name": "influxdb-data"}
    assert node.left_by_new(known("data", package=enterprise), "1.3.9", "1.8.10") != []
    assert node.left_by_new(known("data"), "1.1.2", "1.2.0") == []
    assert node.left_by_new(known("meta", package=enterprise), "1.3.9", "1.8.10") == []


@pytest.mark.parametrize(
    ("installed", "old", "new", "rewritten"),
    [
        ("1.2.4-c1.2.5", "1.1.5", "1.2.5", True),
        ("1.2.4-c1.2.5", "1.2.2", "1.2.5", False),
        ("1.3.9-c1.3.9", "1.2.5", "1.3.9", False),
        ("1.8.11-c1.2.0", "1.1.2", "1.2.0", False),
    ],
)
def test_only_enterprise_1_1_does_not_read_the_metadata_of_later_versions(
    installed: str, old: str, new: str, rewritten: bool
) -> None:
    assert node.rewrites_metadata({"installed": installed}, old, new) is rewritten


@pytest.mark.parametrize(("field", "rewritten"), [("new_metadata_format", True), ("new_handoff_format", False)])
def test_a_new_format_of_influxdb_cluster_goes_by_its_own_version(monkeypatch, field, rewritten):
    row = next(row for row in node.CLUSTER.rows if row.series == (1, 2))
    monkeypatch.setitem(row.fields, field, True)
    cluster_node = {"installed": "1.8.11-c1.2.0"}
    assert node.rewrites_metadata(cluster_node, "1.8.10-c1.1.2", "1.8.11-c1.2.0") is rewritten
    assert node.needs_joint_rollback(cluster_node, "1.8.10-c1.1.2", "1.8.11-c1.2.0")
    assert not node.needs_joint_rollback(cluster_node, "1.8.11-c1.2.0", "1.8.11-c1.2.1")


def test_shards_that_the_meta_nodes_do_not_know_are_moved_away() -> None:
    cluster = {"shards": [{"database": "a", "retention_policy": "autogen", "id": 3}]}
    places = [("a", "autogen", 3), ("a", "autogen", 4), ("odd [x]", "autogen", 3)]
    shards = [{"database": database, "policy": policy, "id": number} for database, policy, number in places]
    found = node.unknown_shards(known("data"), {"shards": shards}, cluster)
    assert [(one["folder"].rpartition("/")[2], one["pattern"]) for one in found] == [
        ("data", "a/autogen/4"),
        ("wal", "a/autogen/4"),
        ("data", "odd [[]x]/autogen/3"),
        ("wal", "odd [[]x]/autogen/3"),
    ]


def test_the_last_data_node_verifies_all_unverified_nodes() -> None:
    open_change = {"id": "influxdb_cluster-1.1.2-1.2.0", "since": 1}
    earlier = known("data", state={**STATE, "unproved": [open_change]})
    hostvars = {"a": {"influxdb_enterprise_node": known("data")}, "b": {"influxdb_enterprise_node": earlier}}
    hostvars |= {"m": {"influxdb_enterprise_node": known("meta")}, "away": {}}
    plan = {
        "nodes": [
            {"name": "a", "backup_id": "A", "state": "upgrade"},
            {"name": "b", "backup_id": "", "state": "nothing"},
        ]
    }
    assert node.changes_to_verify(["a", "b", "m", "away"], hostvars, plan) == [
        {"host": "a", "id": "A"},
        {"host": "b", "id": open_change["id"]},
    ]


def test_only_data_nodes_whose_engine_changes_get_index_handling() -> None:
    enterprise = known("data", package={**known("data")["package"], "upstream": "1.6.6-c1.6.6"})
    assert indexes.storage(enterprise, "1.6.6", "1.12.4")["to_version"] == "1.12.4"
    assert indexes.storage(known("data"), "1.1.2", "1.2.0") == indexes.storage(known("meta"), "1.6.6", "1.12.4") == {}
    shards = {"shards": [{"database": "app", "index": one} for one in ("inmem", "tsi1")]}
    for one, seen, target, expected in (
        (enterprise, shards, "1.12.4", ["index-mixed", "index-rebuild"]),
        (known("data"), shards, "1.8.11-c1.2.0", ["index-mixed"]),
        (enterprise, {"msg": "denied"}, "1.12.4", ["index-unchecked"]),
    ):
        assert [found["id"] for found in indexes.index_findings(one, seen, target, "upgrade")] == expected


def test_uniformity_at_the_start_comes_from_the_hosts() -> None:
    data = known("data")
    assert node.started_uniform([data, data, {**known("meta"), "installed": "1.8.11-c1.2.0"}])
    assert not node.started_uniform([data, {**data, "installed": "1.8.11-c1.2.0"}])
    assert not node.started_uniform([data, {**data, "resume": {"source": "1.1.0"}}])


def test_data_nodes_are_queried_at_their_inventory_address() -> None:
    found = [known("data"), {**known("data"), "member": MEMBERS[2]}, {**known("meta"), "member": MEMBERS[0]}]
    assert node.endpoints(found) == [{"address": "10.0.0.1:8088", "host": "10.0.0.9", "port": 8086, "ssl": False}]


def test_an_enterprise_meta_node_is_probed_at_a_documented_page() -> None:
    assert node.ready({**known("meta"), "installed": "1.1.5-c1.1.5"}, "1.2.5", 9)["url"].endswith(":8091/status")

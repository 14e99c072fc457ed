# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The decisions in the steps of a migration into a cluster, and of a join's rollback."""

from __future__ import annotations

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_to_enterprise.scope import ToEnterprise
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_to_enterprise.steps import (
    copy,
    detection,
    join,
    preflight,
    rollback,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

DIRECTORIES = {"meta_dir": "/m", "data_dir": "/d", "wal_dir": "/w"}
HTTP = {"https": False, "address": "127.0.0.1:8086", "host": "127.0.0.1", "port": 8086}
API = {"host": "a", "port": 8086, "ssl": False}
SERVER = {"settings": DIRECTORIES, "service": {"name": "influxdb"}, "environment": {}, "config_path": "/c"}
CONTEXT = {"address": "a:8088", "http": HTTP, "oss_http": HTTP, "api": API, "announced": []}
JOIN = {"id": "j", "phase": "joined", "began": 1578355200.0, "context": CONTEXT}
CLUSTER = {
    "members": [{"kind": "data", "address": "a:8088", "http_address": "a:8086", "https": False}],
    "meta_nodes": [{"host": "m", "port": 8091, "reached": True}],
}
FACTS = {
    "hosts": ["m"],
    "target": {
        "delegate": "jump",
        "validate_certs": True,
        "ca_path": "",
        "username": "root",
        "timeout": 9,
        "method": "auto",
    },
    "cluster_info": CLUSTER,
    "data_node": CONTEXT,
    "move": {
        "api": API,
        "ssl": False,
        "note": {},
        "data_nodes": [{"host": "d"}],
        "data_hosts": [],
        "metadata": {"databases": []},
    },
}
SAME = {"before": {"values": 1}, "after": {"values": 1}, "sentence": "1 value"}
FAILED = {"failed": True, "msg": "It broke."}
IDLE = {"writers": [], "inputs": {}, "total_points": 5}
WRITING = {**IDLE, "writers": [{"address": "10.0.0.7", "user": ""}]}


def scope(results, facts=None, secret="", **variables):
    own = {f"influxdb_to_enterprise_{name}": value for name, value in {**FACTS, **(facts or {})}.items()}
    first = {"influxdb_enterprise_admin_password": "the password", "influxdb_enterprise_shared_secret": secret}
    first["influxdb_enterprise_admin_user"] = "admin"
    return scripted(ToEnterprise, results, others={"m": first}, **{"influxdb_node": SERVER, **own, **variables})


def test_an_unreadable_configuration_is_a_finding_and_no_secret_becomes_a_fact():
    node = {"settings": None, "server": None, "config_error": "Bad TOML", "state": {"join": None}}
    results = {"influxdb_cluster_info": FAILED, "slurp": FAILED}
    db, _modules = scope(results, secret="the secret", influxdb_node=node, groups={"influxdb_enterprise": ["m"]})
    detection.detect(db)
    preflight.preflight(db)
    assert [one["id"] for one in db.fleet.findings] == ["api-unreachable"]
    assert "the password" not in str(db.host.facts) and "the secret" not in str(db.host.facts)


def test_a_shared_secret_replaces_the_password_for_the_meta_nodes_only():
    db, modules = scope({"influxdb_cluster_member": {}, "influxdb_join": {}, "node_hold": {}}, secret="the secret")
    rollback.remove_data_node(db)
    [call] = modules.arguments("influxdb_cluster_member")
    assert (call.get("password"), call["shared_secret"], call["data_password"]) == (None, "the secret", "the password")
    assert (modules.names[0], call["delegate"]) == ("influxdb_join", "jump")


def test_nothing_can_start_a_data_node_while_it_is_removed():
    db, modules = scope({"influxdb_cluster_member": FAILED, "influxdb_join": {}, "node_hold": {}})
    with pytest.raises(FleetError):
        rollback.remove_data_node(db)
    assert [call["state"] for _name, call in modules.calls[1:]] == ["stopped", "absent", "released"]


def test_the_comparison_copies_late_writes_once():
    late = {"behind": True, "comparison": SAME}
    db, modules = scope({"influxdb_cluster_info": FAILED, "influxdb_compare": late, "influxdb_transfer": {}})
    copy.compare(db)
    assert [name[9:] for name in modules.names] == ["cluster_info", "compare", "transfer", "cluster_info", "compare"]


def test_a_server_is_not_stopped_without_a_comparison_or_after_a_write():
    with pytest.raises(FleetError, match="not compared"):
        copy.require_idle(scope({"influxdb_writers_info": IDLE})[0])
    db, _modules = scope({"influxdb_writers_info": IDLE}, {"watched": {"total_points": 4}}, fleet_fingerprint=SAME)
    with pytest.raises(FleetError, match="clients write to it"):
        copy.require_idle(db)


def test_a_failed_final_verification_starts_the_server():
    db, modules = scope({"service": {}, "node_note": {}}, ansible_failed_result=FAILED)
    with pytest.raises(FleetError, match=r"started again\. It broke"):
        copy.restart_server(db)
    assert modules.arguments("service")[0]["state"] == "started"
    assert json.loads(modules.arguments("node_note")[0]["content"]) == {"stopping": False}


@pytest.mark.parametrize(("writers", "service"), [(WRITING, {}), (IDLE, FAILED)])
def test_a_join_that_is_refused_before_the_change_needs_no_rollback(writers, service):
    db, _modules = scope({"influxdb_writers_info": writers, "node_service": service})
    with pytest.raises(FleetError):
        join.begin_join(db)
    assert not db.fleet.swap


def test_a_resumed_join_keeps_its_baseline():
    db, modules = scope({}, {"join": JOIN})
    join.begin_join(db)
    assert (modules.names, db.fleet.swap) == ([], {"outcome": "failed"})


@pytest.mark.parametrize(("record", "observes"), [({}, False), ({**JOIN, "phase": "started"}, False), (JOIN, True)])
def test_only_a_finished_join_gets_a_new_baseline_and_its_failure_is_tolerated(record, observes):
    db, modules = scope({"influxdb_join_info": {"join": record}, "node_service": FAILED})
    rollback.prepare_rollback(db)
    assert (db.fleet.untouched, "node_service" in modules.names) == (not record, observes)


def test_a_data_node_does_not_leave_without_the_meta_nodes():
    with pytest.raises(FleetError, match=r"cannot leave the cluster\. It broke"):
        rollback.require_quorum(scope({"influxdb_cluster_info": FAILED})[0])


@pytest.mark.parametrize(
    ("waived", "force"), [([], False), (["replica-differs"], False), (["verification-partial"], True)]
)
def test_the_replicas_are_compared_even_if_the_data_node_does_not_start(waived, force):
    results = {"influxdb_join": FAILED, "influxdb_cluster_member": {"failed": True, "msg": "Shard 3 differs."}}
    db, modules = scope(results, fleet_accept=["last-copy", *waived])
    with pytest.raises(FleetError, match="Shard 3"):
        rollback.compare_replicas(db)
    [call] = modules.arguments("influxdb_cluster_member")
    assert (call["dry_run"], call["force"], call["accept"]) == (True, force, waived)


def test_an_automatic_rollback_removes_an_unreadable_data_node_and_says_so():
    results = {"influxdb_join": FAILED, "influxdb_cluster_member": [FAILED, {}]}
    db, modules = scope(results, fleet_failure={"status": "failed"})
    rollback.compare_replicas(db)
    assert [one["accept"] for one in modules.arguments("influxdb_cluster_member")] == [[], ["verification-partial"]]
    assert db.notes == [rollback.UNREAD]


def test_a_refused_removal_starts_the_data_node():
    db, modules = scope({"influxdb_join": {}}, ansible_failed_result=FAILED)
    with pytest.raises(FleetError, match=r"still a data node\. It broke"):
        rollback.keep_data_node(db)
    assert modules.arguments("influxdb_join")[0]["state"] == "data_node"


@pytest.mark.parametrize(
    ("data", "service", "completes"), [(SAME, "", True), (SAME, "A port", False), ({"differences": ["x"]}, "", False)]
)
def test_a_rollback_is_complete_only_if_data_and_service_are_verified(data, service, completes):
    db, modules = scope({"node_service": {"objection": service}, "influxdb_join": {}}, fleet_fingerprint=data)
    rollback.verify_restored_service(db)
    assert ("influxdb_join" in modules.names) == completes
    assert modules.arguments("node_service")[0]["restarted"]


@pytest.mark.parametrize(
    ("seconds", "cluster", "waits"), [(20, [IDLE, WRITING], False), (20, [IDLE, IDLE, IDLE], True), (-20, [IDLE], True)]
)
def test_the_wait_for_dual_writes_ends_without_a_failure(seconds, cluster, waits):
    counts = dict.fromkeys(("stored_values", "expired_values", "conflicting_values", "refused_values"), 0)
    transfer = {**counts, "changed": False, "progress": {"shards_total": 1}}
    responses = [WRITING, *cluster]
    db, _modules = scope(
        {"influxdb_writers_info": responses, "influxdb_transfer": transfer}, {"wait": seconds, "watch": 10}
    )
    copy.transfer(db)
    copy.await_dual_writes(db)
    assert db.fleet.phase_detail == "nothing new to copy"
    assert (responses, "10.0.0.7" in db.fleet.waiting) == ([], waits)


def test_metadata_that_differs_only_after_preflight_is_reported_once():
    results = {"influxdb_metadata": {"different": ["seen", "query cq is not copied"], "incompatible": {}}}
    db, _modules = scope(results, {"metadata_check": {"different": ["seen"]}, "move": {**FACTS["move"], "copies": 2}})
    for _call in range(2):
        copy.create_queries(db)
    [warning] = db.fleet.findings
    assert warning["message"].endswith("differ: query cq is not copied")


def test_a_query_that_turns_out_not_to_be_copied_stops_the_finish():
    results = {"influxdb_metadata": {"different": ["cq is not copied"], "incompatible": {"cq": "cq is not copied"}}}
    db, _modules = scope(results, {"move": {**FACTS["move"], "copies": 2}}, influxdb_to_enterprise_finish=True)
    with pytest.raises(FleetError, match="cq is not copied"):
        copy.create_queries(db)
    assert db.fleet.acceptable == ["metadata-differs"]


def counted(recent, old=5):
    buckets = [
        {"database": "db", "end": "2020-01-06T00:00:00Z", "counts": {"cpu": {"value": old}}},
        {"database": "db", "end": "2020-01-13T00:00:00Z", "counts": {"cpu": {"value": recent}}},
    ]
    return {"fingerprint": {"until": "2020-01-07T00:00:00Z", "buckets": buckets, "skipped": []}}


@pytest.mark.parametrize(
    ("shard_end", "counts", "expected"),
    [
        ("2020-01-13T00:00:00Z", [counted(3), counted(10)], [("counted", 7)]),
        ("2020-01-13T00:00:00Z", [counted(3), FAILED], [("uncounted", None)]),
        ("2020-01-13T00:00:00Z", [counted(3), counted(3, old=6)], []),
        ("2020-01-06T00:00:00Z", [], []),
    ],
)
def test_only_newer_points_stop_the_rollback_of_a_join(shard_end, counts, expected):
    record = {**JOIN, "damaged": []}
    results = {"influxdb_info": FAILED, "influxdb_join_info": {"join": record}, "influxdb_fingerprint": counts}
    cluster = {**CLUSTER, "shards": [{"id": 1, "database": "db", "end": shard_end, "owners": []}]}
    move = {**FACTS["move"], "metadata": {"databases": [{"name": "db"}]}}
    db, _modules = scope(results, {"cluster_info": cluster, "move": move}, fleet_node={"moved": True})
    rollback.check_rollback(db)
    assert [(one["kind"], one.get("amount")) for one in db.fleet.findings] == expected


@pytest.mark.parametrize(
    ("counts", "set_aside", "is_recorded"),
    [({"extra_values": 2}, [], False), ({"different_values": 2}, [], True), ({}, ["1.tsm.bad"], True)],
)
def test_a_join_records_what_only_the_saved_directories_hold(counts, set_aside, is_recorded):
    results = {
        "influxdb_cluster_info": FAILED,
        "influxdb_compare": {"behind": False, "comparison": SAME, **counts},
        "influxdb_metadata": {},
        "node_service": {"objection": ""},
        "node_note": {},
        "influxdb_join": {"seconds": 1.0},
    }
    facts = {"set_aside": set_aside, "move": {**FACTS["move"], "copies": 2}}
    db, modules = scope(results, facts, fleet_plan_node={"backup_id": "j"})
    copy.compare(db)
    join.finish_join(db)
    paths = [call["path"] for call in modules.arguments("node_note")]
    assert paths == [f"{db.fleet.backup_dir}/accepted.json"] * is_recorded


def test_a_resumed_join_becomes_a_data_node_without_a_plan():
    db, modules = scope({"influxdb_join": {}})
    join.become_data_node(db)
    assert [(call["state"], "plan" in call) for call in modules.arguments("influxdb_join")] == [("data_node", False)]

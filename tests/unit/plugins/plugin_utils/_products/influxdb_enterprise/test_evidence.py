# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Missing evidence is no pass: the files that a restart needs, the cluster's reports, and the return to the load balancers."""

from __future__ import annotations

import base64
from contextlib import suppress

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import is_gap
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise import checks, product
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise.steps import (
    cluster,
    preflight,
    stage,
    traffic,
    upgrade,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb_enterprise import (
    test_checks,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb_enterprise.test_steps import (
    BALANCERS,
    FAILED,
    HEALTHY,
    MEMBER,
    SAME,
    node,
    record,
)

CLUSTER = {**HEALTHY, "members": [test_checks.META, MEMBER]}
CLIENT_FILE = {"client.json": b'{"MetaServers":["Meta1:8091","gone:8091"]}\n'}
MISSING = {"failed": True, "msg": "file not found: client.json"}


def slurped(content):
    return MISSING if content is None else {"content": base64.b64encode(content).decode()}


def file_findings(result, kind="data", **own):
    db, _modules = node(
        {"slurp": result, "stat": result}, record(kind, **own), influxdb_enterprise_cluster_info=CLUSTER
    )
    return cluster.membership_findings(db)


def test_a_client_file_with_one_current_meta_node_is_enough():
    assert file_findings(slurped(CLIENT_FILE["client.json"])) == []


@pytest.mark.parametrize(
    "content",
    [
        *(variant.sources.get("client.json") for variant in evidence.spoiled(CLIENT_FILE)),
        b'{"MetaServers":null}',
        b'{"MetaServers":"meta1:8091"}',
        b'{"MetaServers":[1]}',
        b'{"MetaServers":["meta1:8091"',
        b"[]",
        b"\xff",
    ],
)
def test_a_spoiled_client_file_is_named_with_its_content(content):
    [finding] = file_findings(slurped(content))
    assert (finding["id"], finding["severity"]) == ("membership-lost", "error")
    assert "/var/lib/influxdb/meta/client.json" in finding["message"]
    assert '{"MetaServers":["meta1:8091"]}' in finding["remedy"]


@pytest.mark.parametrize("result", [FAILED, slurped(b'{"MetaServers":["other:8091"]}')])
def test_an_unreadable_or_foreign_client_file_needs_a_decision(result):
    assert [(gap["id"], gap["severity"]) for gap in file_findings(result)] == [("membership-unchecked", "blocker")]


@pytest.mark.parametrize(
    ("stat", "expected"),
    [
        ({"isreg": True, "size": 32768}, []),
        ({"isreg": True, "size": 0}, ["membership-lost"]),
        ({}, ["membership-lost"]),
    ],
)
def test_a_meta_node_needs_its_raft_log(stat, expected):
    assert [finding["id"] for finding in file_findings({"stat": stat}, "meta")] == expected


@pytest.mark.parametrize("direction", ["upgrade", "rollback"])
def test_preflight_names_the_client_file(monkeypatch, direction):
    for name in ("health_findings", "_check_upgrade"):
        monkeypatch.setattr(preflight, name, lambda *_arguments: [])
    results = {"slurp": MISSING, "influxdb_shard_info": {"shards": []}}
    variables = {"fleet_node": {}, "influxdb_enterprise_cluster_info": CLUSTER}
    db, _modules = node(results, record(version="1.1.5"), direction=direction, **variables)
    preflight.preflight(db)
    assert [finding["id"] for finding in db.fleet.findings] == ["membership-lost"]


def test_a_data_node_is_not_restarted_while_its_data_is_outside_its_directories(monkeypatch):
    for name in ("health_findings", "membership_findings", "index_findings", "_check_upgrade"):
        monkeypatch.setattr(preflight, name, lambda *_arguments: [])
    own = record(version="1.1.5")
    own["service"] = {**own["service"], "pid": 42}
    results = {"influxdb_shard_info": {"shards": [], "elsewhere": ["/moved/app/rp/1"]}}
    db, modules = node(results, own, fleet_node={}, influxdb_enterprise_cluster_info=CLUSTER)
    preflight.preflight(db)
    assert modules.arguments("influxdb_shard_info")[0]["process"] == 42
    assert [finding["id"] for finding in db.fleet.findings] == ["shards-elsewhere"]


def test_the_client_file_is_read_again_before_the_restart(monkeypatch):
    monkeypatch.setattr(upgrade, "health_findings", lambda *_arguments: [])
    db, _modules = node({"slurp": MISSING, "influxdb_cluster_info": CLUSTER})
    with pytest.raises(FleetError, match="membership-lost"):
        upgrade.require_healthy_cluster(db)


def test_the_service_must_be_able_to_read_the_client_file():
    assert "/var/lib/influxdb/meta/client.json" in product.needs_at_start(node()[0])["read"]


SHARD = {"database": "metrics", "owners": [{"error": None}, {"error": None}]}
REPORTS = {
    "problems": [],
    "members": [test_checks.META, test_checks.DATA],
    "shards": [SHARD],
    "license_expiry": "2100-01-01T00:00:00Z",
}
QUEUES = {"drained": True, "enabled": True}


def gate(reports, queues):
    """Return the findings about restarting a data node of InfluxDB Enterprise."""
    own = test_checks.node(test_checks.DATA, installed="1.8.10-c1.8.10", machine={"hostname": "data1", "time": 0})
    data_node = {"host": "data1", "queues": {}, "enabled": queues.get("enabled")}
    handoff = {**queues, "bytes": 0, "data_nodes": [data_node]}
    hosts = [own, test_checks.node(test_checks.META)]
    on_disk = {"shards": [{"database": "metrics", "bytes": 100}]}
    return checks.preflight(own, "1.12.4", reports, handoff, hosts, {}) + checks.shard_list_findings(on_disk, reports)


def test_complete_reports_pass():
    assert gate(REPORTS, QUEUES) == []


@pytest.mark.parametrize(
    "variant",
    [
        variant
        for variant in evidence.spoiled(REPORTS, ["problems", "shards", "license_expiry"])
        if variant.way != evidence.GARBLED
    ],
    ids=str,
)
def test_a_missing_report_of_the_cluster_is_a_gap(variant):
    """The module itself fails on a response that it cannot understand."""
    assert any(map(is_gap, gate(variant.sources, QUEUES)))


@pytest.mark.parametrize("name", QUEUES)
def test_a_missing_report_of_the_queues_is_a_gap(name):
    assert any(map(is_gap, gate(REPORTS, {key: True for key in QUEUES if key != name})))


def test_shards_that_no_owner_reports_are_not_taken_for_unwritten():
    silent = {**SHARD, "owners": [{"error": "not found"}] * 2}
    assert [finding["id"] for finding in gate({**REPORTS, "shards": [silent]}, QUEUES)] == ["shards-unchecked"]


def test_a_leader_without_members_has_not_loaded_the_metadata():
    assert checks.not_settled({"problems": [], "members": [], "shards": []}, record(), "")


@pytest.mark.parametrize("accept", [[], ["baseline-unchecked"]])
def test_a_resumed_run_does_not_silently_replace_a_lost_baseline(monkeypatch, accept):
    saved = []
    monkeypatch.setattr(stage.data, "save_baseline", saved.append)
    db, _modules = node({"stat": {"stat": {"exists": False}}}, record(resume={"id": "id"}), fleet_accept=accept)
    with suppress(FleetError):
        stage.save_baseline(db)
    assert (len(saved), db.fleet.findings[0]["id"]) == (len(accept), "baseline-unchecked")


CHANGES = {"from": "1.1.5", "to": "1.2.5", "backup_id": "id", "state": "upgrade"}
STAYS = {**CHANGES, "backup_id": "", "state": "nothing"}
ROUTES = {
    "after a change": (traffic.return_to_balancers, CHANGES, "id"),
    "with nothing to change": (traffic.return_to_balancers, STAYS, "earlier"),
    "before a later change": (traffic.undo_drain, CHANGES, "earlier"),
    "after a swap that did not begin": (traffic.undrain_unchanged, CHANGES, "id"),
}


def returned(route, comparison, change="earlier", balancers=BALANCERS, **variables):
    """Take a drained node along a route back to its load balancers."""
    step, entry, _baseline = ROUTES[route]
    state = {**record()["state"], "open": {"influxdb_enterprise": {"balancers": BALANCERS, "change": change}}}
    db, modules = node(
        {"node_service": comparison, "haproxy_server": {}, "node_record": {}},
        record(out=BALANCERS, state=state),
        influxdb_enterprise_balancers=balancers,
        fleet_plan_node=entry,
        ansible_failed_result=FAILED,
        **variables,
    )
    with suppress(FleetError):
        step(db)
    return db, modules


@pytest.mark.parametrize("route", ROUTES)
def test_the_service_is_compared_before_the_node_is_enabled(route):
    db, modules = returned(route, SAME)
    assert modules.names == ["node_service", "haproxy_server", "haproxy_server", "node_record"]
    [comparison] = modules.arguments("node_service")
    assert (comparison["backup_dir"], comparison["dry_run"]) == (f"/state/backup/{ROUTES[route][2]}", True)
    assert db.node["out"] == []


@pytest.mark.parametrize("route", ROUTES)
@pytest.mark.parametrize("comparison", [{**SAME, "objection": "No database"}, {**SAME, "compared": []}, {}, FAILED])
def test_a_node_stays_drained_unless_the_comparison_holds(route, comparison):
    db, modules = returned(route, comparison)
    assert (modules.names, db.node["out"]) == (["node_service"], BALANCERS)


def test_the_marker_of_an_older_release_needs_a_planned_change_or_a_decision():
    assert returned("before a later change", SAME, change=None)[0].node["out"] == []
    assert returned("with nothing to change", SAME, change=None)[0].node["out"] == BALANCERS
    db, _modules = returned("with nothing to change", SAME, change=None, fleet_accept=["verification-partial"])
    assert (db.node["out"], len(db.fleet.findings)) == ([], 1)


def test_a_balancer_that_the_inventory_no_longer_lists_is_reported():
    db, _modules = returned("after a change", SAME, balancers=BALANCERS[:1])
    [gap] = db.fleet.findings
    assert "http://lb2/stats" in gap["message"]


OLDER = {**MEMBER, "address": "b:8088", "version": "1.1.4-c1.1.5"}


@pytest.mark.parametrize("route", ROUTES)
@pytest.mark.parametrize(
    ("info", "is_mixed"), [({"members": [MEMBER, OLDER]}, True), (HEALTHY, False), (FAILED, False)]
)
def test_failed_reads_of_other_nodes_are_excused_only_between_versions(route, info, is_mixed):
    _db, modules = returned(route, SAME, influxdb_enterprise_cluster_info=info)
    assert modules.arguments("node_service")[0]["mixed_versions"] is is_mixed


def test_policies_with_fewer_replicas_than_data_nodes_are_named():
    shards = [
        {"database": name, "retention_policy": "rp", "owners": [{}] * replicas}
        for name, replicas in (("single", 1), ("full", 2), ("_internal", 1))
    ]
    [warning] = checks.remote_read_findings({"members": [MEMBER, OLDER], "shards": shards})
    assert warning["message"].startswith("Queries of single.rp can fail")
    assert checks.remote_read_findings({"members": [MEMBER, OLDER], "shards": shards[1:]}) == []


@pytest.mark.parametrize(
    ("installed", "members", "warns"),
    [
        ("1.8.10-c1.1.2", [MEMBER, OLDER], True),
        ("1.8.10-c1.1.2", [MEMBER], False),
        ("1.8.10-c1.8.10", [MEMBER, OLDER], False),
    ],
)
def test_the_plan_warns_of_deletes_between_versions_of_influxdb_cluster(monkeypatch, installed, members, warns):
    for name in ("health_findings", "membership_findings", "_check_upgrade"):
        monkeypatch.setattr(preflight, name, lambda *_arguments: [])
    variables = {"fleet_node": {}, "influxdb_enterprise_cluster_info": {"members": members}}
    db, _modules = node({"influxdb_shard_info": FAILED}, record(version="1.1.2", installed=installed), **variables)
    preflight.preflight(db)
    assert db.fleet.has_finding("deletes-interrupted") == warns

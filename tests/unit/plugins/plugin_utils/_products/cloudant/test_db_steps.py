# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The decisions in the steps of the role cloudant_db."""

import base64
import json
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.scope import CloudantDb
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.steps import (
    maintenance,
    preflight,
    rejoin,
    remote,
    rollback,
    upgrade,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

NODES = [{"host": "a", "port": 5984}, {"host": "b", "port": 5984}]
NODE = {"name": "couchdb@a", "nodes": NODES, "resume": {}, "running": "3.2.2"}
CHANGE = {"from": "3.2.2", "to": "3.3.1", "backup_id": "c1", "one_way": False}
PACKAGE = {"path": "/p.deb", "name": "couchdb", "version": "3.2.2", "sha256": "0"}
BALANCER = {"stats_url": "http://lb/stats", "backend": "couchdbs"}
NO_RESPONSE = {"failed": True, "msg": "refused"}


@pytest.fixture(autouse=True)
def no_sleep(monkeypatch):
    monkeypatch.setattr(time, "sleep", lambda _seconds: None)


def node(results, **variables):
    usual = {
        "cloudant_db_package": "couchdb",
        "cloudant_db_service": "couchdb",
        "cloudant_db_etc_dir": "/opt/couchdb/etc",
        "cloudant_db_node": NODE,
        "cloudant_db_endpoint": NODES[0],
        "cloudant_db_local_address": {"host": "127.0.0.1", "port": 5984, "ssl": False},
        "fleet_plan_node": CHANGE,
    }
    return scripted(
        CloudantDb, {"file": {}, "node_note": {}, "cloudant_config": {}, **results}, **{**usual, **variables}
    )


def server(status, version="3.2.2"):
    return {"version": version, "name": "couchdb@a", "up": {"status": status}}


def document(content):
    return {"content": base64.b64encode(json.dumps(content).encode())}


def test_recovery_is_not_blocked_by_the_state_of_other_nodes():
    db, _modules = node({"cloudant_cluster_info": {"versions": {"3.2.2": []}, "problems": [{}]}}, direction="recover")
    preflight.preflight(db)
    assert (db.fleet.findings, db.versions) == ([], ["3.2.2"])


@pytest.mark.parametrize(
    ("outcome", "nodes", "before", "after"),
    [
        ("swapped", NODES, "", maintenance.IN_MAINTENANCE),
        ("swapped", NODES[:1], "", ""),
        ("failed", NODES, "", ""),
        ("failed", NODES, maintenance.IN_MAINTENANCE, maintenance.DOWN),
    ],
)
def test_a_member_that_started_the_new_version_is_not_rolled_back(outcome, nodes, before, after):
    variables = {"cloudant_db_node": {**NODE, "nodes": nodes}, "fleet_new_package": PACKAGE, "fleet_standing": before}
    db, _modules = node({"node_swap": {"outcome": outcome}}, **variables)
    upgrade.install(db)
    assert (db.fleet.swap["outcome"], db.fleet.safe_state) == (outcome, after)


@pytest.mark.parametrize(
    ("begun", "unverified", "status", "untouched"),
    [(False, False, "ok", True), (True, False, "ok", False), (False, True, "ok", False), (False, False, "nolb", False)],
)
def test_only_an_unchanged_node_in_service_has_nothing_to_undo(begun, unverified, status, untouched):
    results = {
        "slurp": document({}),
        "cloudant_config_info": {"files": [{"content": "[admins]\nadmin = secret\n"}]},
        "stat": {"stat": {"exists": begun}},
        "cloudant_node_info": server(status),
    }
    db, _modules = node(results, fleet_serving="3.2.2", cloudant_db_unverified=unverified)
    rollback.prepare_rollback(db)
    assert db.fleet.untouched is untouched
    assert "secret" not in str(db.host.facts)


def test_a_newer_disk_format_stops_the_rollback_before_the_swap():
    copies = {"maps": {"shop": {"00-ff": ["s", []]}}, "shards": {"s": {"disk_format": 8}}}
    variables = {"cloudant_db_swap_begun": True, "cloudant_db_record": {"formats": {"shop": 7}}}
    db, modules = node({"cloudant_copies_info": {"copies": copies}}, **variables)
    with pytest.raises(FleetError, match=r"data-format: shop .*; or finish the upgrade"):
        rollback.undo(db)
    assert modules.names == ["cloudant_copies_info"]


@pytest.mark.parametrize(("direction", "roll_forward"), [("rollback", True), ("upgrade", False), ("recover", False)])
def test_a_node_that_is_down_gets_the_old_package(direction, roll_forward):
    results = {"cloudant_copies_info": NO_RESPONSE, "node_package": PACKAGE, "node_swap": {"outcome": "restored"}}
    results["cloudant_config"] = {"preserve": ["/vm.args"]}
    db, modules = node(results, direction=direction, cloudant_db_swap_begun=True, fleet_swap={"outcome": "begun"})
    rollback.undo(db)
    [swap] = modules.arguments("node_swap")
    assert (swap["roll_forward"], swap["preserve"]) == (roll_forward, ["/vm.args", "/etc/default/couchdb"])
    assert db.fleet.swap == {"outcome": "restored"}


@pytest.mark.parametrize(
    ("flavour", "response", "state"),
    [
        ("couchdb", server("ok"), ""),
        ("couchdb", server("maintenance_mode"), maintenance.IN_MAINTENANCE),
        ("couchdb", NO_RESPONSE, maintenance.DOWN),
        ("cloudant", NO_RESPONSE, maintenance.NO_ROLLBACK),
    ],
)
def test_a_failed_rollback_reports_the_state_of_the_node(flavour, response, state):
    failed = {"msg": "No start", "outcome": "swapped"}
    db, modules = node({"cloudant_node_info": response}, cloudant_db_flavour=flavour, ansible_failed_result=failed)
    rollback.record_failure(db)
    assert (db.rolled_forward, db.next_version) == (True, "3.3.1")
    with pytest.raises(FleetError) as error:
        rollback.report_failure(db)
    assert str(error.value) == f"No start. {state}".strip()
    assert (db.fleet.out_of_service, "file" in modules.names) == (bool(state), not state)


@pytest.mark.parametrize(
    ("upgrading", "data", "service", "fails"),
    [
        (True, "views-changed", "", True),
        (False, "views-changed", "", False),
        (False, "data-missing", "", True),
        (True, "", "service-changed", True),
        (False, "", "service-changed", False),
        (False, "", "access-anonymous", True),
    ],
)
def test_differences_that_keep_a_node_out_of_service(upgrading, data, service, fails):
    results = {
        "cloudant_baseline": {"differences": [{"id": data, "message": "x"}] if data else []},
        "node_service": {"objection": service, "findings": [{"id": service}]},
        "slurp": document({"id": "c1"}),
    }
    db, modules = node(results, cloudant_db_upgrading=upgrading)
    if fails:
        with pytest.raises(FleetError, match=data or service):
            rejoin.compare_node(db)
        assert json.loads(modules.arguments("node_note")[0]["content"]) == {"id": "c1", "unverified": True}
    else:
        rejoin.compare_node(db)
    maintenance.clear_records(db)
    assert ("file" in modules.names) is not fails


def test_a_node_that_does_not_rejoin_is_reported_with_the_reason():
    cluster = {"nodes": [server("maintenance_mode")]}
    db, modules = node(
        {"cloudant_cluster_info": cluster}, cloudant_db_record={"names": []}, cloudant_db_next_version="3.3.1"
    )
    with pytest.raises(FleetError, match=r"runs 3\.2\.2 after the change"):
        rejoin.await_cluster(db)
    assert len(modules.calls) == 31


def test_cloudant_returns_to_service_if_a_balancer_keeps_sending_requests():
    page = {
        "backends": [{"servers": [{"name": "a", "address": None, "out": False, "status": "UP", "check_code": 200}]}]
    }
    results = {"haproxy_info": page, "cloudant_maintenance": {}}
    db, modules = node(results, cloudant_db_balancers=[BALANCER], cloudant_db_maintenance_wait=2)
    with pytest.raises(FleetError, match="http://lb/stats shows a as UP"):
        maintenance.await_drain(db)
    assert modules.names == [*["haproxy_info"] * 3, "cloudant_maintenance"]
    assert modules.arguments("cloudant_maintenance")[0].items() >= {"state": "disabled", "delegate": None}.items()


@pytest.mark.parametrize(("accept", "syncs"), [([], 1), (["sync-unproved"], 0)])
def test_a_node_without_ssh_catches_up_before_it_returns(accept, syncs):
    results = {"cloudant_node_info": server("maintenance_mode"), "cloudant_cluster_info": {}, "cloudant_sync": {}}
    db, modules = node(
        results,
        others={"b": {}},
        cloudant_db_cluster_hosts=["a", "b"],
        fleet_accept=accept,
        fleet_unreachable="No route.",
    )
    remote.find_stranded(db)
    remote.await_sync(db)
    remote.report_recovery(db)
    assert [one["node"] for one in modules.arguments("cloudant_sync")] == ["couchdb@a"] * syncs
    assert {arguments["delegate"] for _name, arguments in modules.calls} == {"localhost"}
    assert db.fleet.unreachable == "No route. It was returned to service through b"

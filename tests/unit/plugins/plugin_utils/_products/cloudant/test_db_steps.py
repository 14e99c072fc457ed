# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The decisions in the steps of the role cloudant_db."""

import base64
import json
import time
from contextlib import nullcontext
from unittest.mock import Mock

import pytest
import yaml

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.transport import (
    LOCKOUT_REMEDY,
    Response,
    http_error,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import outage
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db import (
    balancers,
    formats,
    weatherreport,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.scope import CloudantDb
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.steps import (
    couchdb,
    detection,
    maintenance,
    preflight,
    rejoin,
    remote,
    rollback,
    upgrade,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import ROLES, scripted

NODES = [{"host": "a", "port": 5984}, {"host": "b", "port": 5984}]
NODE = {"name": "couchdb@a", "nodes": NODES, "resume": {}, "running": "3.2.2"}
SINGLE = {**NODE, "nodes": NODES[:1]}
CHANGE = {"from": "3.2.2", "to": "3.3.1", "backup_id": "c1", "one_way": False}
PACKAGE = {"path": "/p.deb", "name": "couchdb", "version": "3.2.2", "sha256": "0"}
BALANCER = {"stats_url": "http://lb/stats", "backend": "couchdbs"}
NO_RESPONSE = {"failed": True, "msg": "refused"}
LOCKED_BODY = '{"error":"forbidden","reason":"Account is temporarily locked due to multiple authentication failures"}'
LOCKED = {"failed": True, "msg": str(http_error("http://a:5984", "GET /_node/_local", Response(403, LOCKED_BODY)))}
FAILURE = {"status": "failed"}
RESUME = {"id": "c1"}
SHARDS = {"copies": {"maps": {"shop": {"00-ff": ["s", []]}}, "shards": {"s": {"disk_format": 7}}}}
HEALTHY = {"problems": [], "names": ["couchdb@a"], "databases": []}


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
        "fleet_target_version": "3.3.1",
    }
    return scripted(
        CloudantDb,
        {"shell": {"rc": 0, "stdout": ""}, "node_note": {}, "node_record": {}, "cloudant_config": {}, **results},
        **{**usual, "cloudant_db_maintenance": {"id": "c1"}, **variables},
    )


def server(status, version="3.2.2"):
    return {"version": version, "name": "couchdb@a", "up": {"status": status}}


def document(content):
    return {"content": base64.b64encode(json.dumps(content).encode())}


def written(modules):
    entries = [entry for one in modules.arguments("node_record") if (entry := one["open"]["cloudant_db"])]
    return entries + [json.loads(one["content"]) for one in modules.arguments("node_note")]


def test_recovery_is_not_blocked_by_the_state_of_other_nodes():
    db, _modules = node({"cloudant_cluster_info": {"versions": {"3.2.2": []}, "problems": [{}]}}, direction="recover")
    preflight.preflight(db)
    assert (db.fleet.findings, db.versions) == ([], ["3.2.2"])


@pytest.mark.parametrize(
    ("outcome", "nodes", "before", "after"),
    [
        ("swapped", NODES, "", maintenance.IN_MAINTENANCE.with_advice),
        ("swapped", NODES[:1], "", ""),
        ("failed", NODES, "", ""),
        ("failed", NODES, maintenance.IN_MAINTENANCE.with_advice, maintenance.DOWN.with_advice),
    ],
)
def test_a_member_that_started_the_new_version_is_not_rolled_back(outcome, nodes, before, after):
    variables = {"cloudant_db_node": {**NODE, "nodes": nodes}, "fleet_new_package": PACKAGE, "fleet_safe_state": before}
    db, _modules = node({"node_swap": {"outcome": outcome, "error": "no start"}}, **variables)
    with pytest.raises(FleetError, match="no start") if outcome == "failed" else nullcontext():
        upgrade.install(db)
    assert (db.fleet.swap["outcome"], db.fleet.safe_state) == (outcome, after)


@pytest.mark.parametrize(
    ("begun", "unverified", "status", "untouched"),
    [(False, False, "ok", True), (True, False, "ok", False), (False, True, "ok", False), (False, False, "nolb", False)],
)
def test_only_an_unchanged_node_in_service_has_nothing_to_undo(begun, unverified, status, untouched):
    results = {
        "slurp": document({}),
        "cloudant_config_info": {"files": [{"path": "a.ini", "content": "[admins]\nadmin = secret\n"}]},
        "stat": {"stat": {"exists": begun}},
        "cloudant_node_info": server(status),
    }
    db, _modules = node(results, fleet_serving="3.2.2", cloudant_db_unverified=unverified)
    db.fleet.failure = FAILURE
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
        ("couchdb", server("maintenance_mode"), maintenance.IN_MAINTENANCE.with_advice),
        ("couchdb", NO_RESPONSE, maintenance.DOWN.with_advice),
        ("cloudant", NO_RESPONSE, maintenance.NO_ROLLBACK.with_advice),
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
    assert (db.fleet.out_of_service, "shell" in modules.names) == (bool(state), not state)


@pytest.mark.parametrize("last_step", [rollback.report_failure, upgrade.fail_upgrade])
@pytest.mark.parametrize(("status", "downtime"), [("maintenance_mode", 600), ("ok", None)])
def test_the_next_run_counts_the_time_that_a_node_was_left_out_of_service(monkeypatch, last_step, status, downtime):
    variables = {"ansible_failed_result": {"msg": "Lost"}, "fleet_safe_state": maintenance.IN_MAINTENANCE.with_advice}
    first, modules = node({"cloudant_node_info": server("maintenance_mode")}, fleet_swap={"outcome": ""}, **variables)
    first.unverified = True
    monkeypatch.setattr(time, "time", lambda: 1000.0)
    outage.begin(first.fleet)
    with pytest.raises(FleetError):
        last_step(first)
    [record] = written(modules)
    assert record["unverified"]

    monkeypatch.setattr(time, "time", lambda: 1600.0)
    second, _modules = node({"cloudant_node_info": server(status)}, cloudant_db_node={**NODE, "resume": record})
    maintenance.write_record(second)
    assert outage.total(second.fleet)["downtime"] == downtime


@pytest.mark.parametrize(
    ("upgrading", "data", "fails"),
    [(True, "views-changed", True), (False, "views-changed", False), (False, "data-missing", True)],
)
def test_differences_that_keep_a_node_out_of_service(upgrading, data, fails):
    results = {"cloudant_baseline": {"differences": [{"id": data, "message": "x"}]}}
    db, modules = node(results, cloudant_db_upgrading=upgrading)
    if fails:
        with pytest.raises(FleetError, match=data):
            rejoin.compare_node(db)
        assert modules.arguments("node_record")[0]["open"]["cloudant_db"] == {"id": "c1", "unverified": True}
    else:
        rejoin.compare_node(db)
    maintenance.clear_records(db)
    assert ("shell" in modules.names) is not fails


@pytest.mark.parametrize(("difference", "is_recorded"), [("data-missing", True), ("views-changed", False)])
def test_an_accepted_loss_is_recorded_for_the_cleanup(difference, is_recorded):
    db, modules = node({}, cloudant_db_baseline={"differences": [{"id": difference, "message": "x"}]})
    rejoin.record_accepted_loss(db)
    expected = [f"{db.fleet.backup_dir}/accepted.json"] if is_recorded else []
    assert [arguments["path"] for arguments in modules.arguments("node_note")] == expected


def objecting(id_):
    """Return a result of node_service."""
    if not id_:
        return {"objection": "", "findings": []}
    return {"objection": id_, "findings": [{"id": id_}]}


def modes_and_comparisons(modules):
    return [call["state"] for name, call in modules.calls if name in ("cloudant_maintenance", "node_service")]


@pytest.mark.parametrize("upgrading", [True, False])
@pytest.mark.parametrize(
    ("service", "calls"),
    [
        (objecting(""), ["nolb", "compared"]),
        (objecting("service-changed"), ["nolb", "compared", "enabled"]),
        (NO_RESPONSE, ["nolb", "compared", "enabled"]),
    ],
)
def test_a_member_is_compared_while_it_answers_outside_the_balancers(upgrading, service, calls):
    results = {"cloudant_baseline": {"replicated": False}, "cloudant_maintenance": {}, "node_service": service}
    db, modules = node(
        results, cloudant_db_upgrading=upgrading, fleet_safe_state=maintenance.IN_MAINTENANCE.with_advice
    )
    is_rejected = "enabled" in calls
    rejoin.compare_node(db)
    with pytest.raises(FleetError) if is_rejected else nullcontext():
        rejoin.compare_service(db)
    assert (modes_and_comparisons(modules), db.unverified) == (calls, is_rejected)
    assert (db.fleet.safe_state == maintenance.IN_MAINTENANCE.with_advice) is is_rejected


@pytest.mark.parametrize(
    ("finding", "is_stopped"),
    [("service-changed", False), ("jobs-stopped", False), ("access-anonymous", True), ("answers-differ", True)],
)
def test_a_rejected_single_node_serves_if_that_is_safe_and_is_stopped_otherwise(finding, is_stopped):
    db, modules = node({"node_hold": {}, "node_service": objecting(finding)}, cloudant_db_node=SINGLE)
    db.admitted = True
    with pytest.raises(FleetError, match=finding):
        rejoin.compare_service(db)
    assert db.unverified
    assert ("node_hold" in modules.names) is is_stopped


@pytest.mark.parametrize("status", ["ok", "maintenance_mode"])
def test_a_resumed_single_node_keeps_its_baseline_and_starts_in_service(status):
    db, modules = node({"node_hold": {}}, cloudant_db_node={**SINGLE, "resume": RESUME}, cloudant_db_swap_begun=True)
    db.next_version = "3.3.1"
    db.response = server(status, "3.3.1")
    maintenance.prepare_restart(db)
    assert modules.arguments("cloudant_config")[0]["maintenance"] is False
    assert ("node_hold" in modules.names) is (status == "maintenance_mode")


@pytest.mark.parametrize(("connected", "is_stopped"), [(["couchdb@a"], True), (["couchdb@a", "couchdb@b"], False)])
def test_a_member_that_reaches_no_peer_is_stopped(connected, is_stopped):
    cluster = {"nodes": [{**server("maintenance_mode"), "all_nodes": connected}]}
    db, modules = node({"cloudant_cluster_info": cluster, "node_hold": {}}, cloudant_db_record=HEALTHY)
    db.next_version = "3.3.1"
    with pytest.raises(FleetError):
        rejoin.await_cluster(db)
    assert ("node_hold" in modules.names) is is_stopped


@pytest.mark.parametrize(("swap", "restarted"), [({}, False), ({"outcome": "swapped"}, True)])
def test_cloudant_needs_its_baseline_once_the_installer_has_run(swap, restarted):
    results = {"cloudant_baseline": {}, "node_service": objecting("")}
    db, modules = node(results, cloudant_db_flavour="cloudant", fleet_swap=swap)
    rejoin.compare_node(db)
    assert modules.arguments("node_service")[0]["restarted"] is restarted


def test_cloudant_goes_back_into_maintenance_mode_if_its_service_differs():
    results = {"cloudant_cluster_info": HEALTHY, "cloudant_maintenance": {}, "node_service": objecting("any")}
    db, modules = node(results, cloudant_db_flavour="cloudant", cloudant_db_record=HEALTHY)
    db.baseline = {"replicated": False}
    with pytest.raises(FleetError, match="any"):
        rejoin.verify_cluster(db)
    assert [(call["state"], call["via"]) for call in modules.arguments("cloudant_maintenance")] == [("enabled", "cast")]


def test_the_service_is_compared_before_maintenance_mode_ends():
    tasks = yaml.safe_load((ROLES / "cloudant_db/tasks/rejoin.yml").read_bytes())
    comparison = {"step": "cloudant_db.compare_service"}
    (position,) = [number for number, task in enumerate(tasks) if task.get("dbfleet.upgrade.fleet_step") == comparison]
    assert "when" not in tasks[position]
    assert not [task for task in tasks[:position] if "dbfleet.upgrade.cloudant_maintenance" in task]


def test_a_node_that_does_not_rejoin_is_reported_with_the_reason():
    cluster = {"nodes": [server("maintenance_mode")]}
    db, modules = node(
        {"cloudant_cluster_info": cluster}, cloudant_db_record={"names": []}, cloudant_db_next_version="3.3.1"
    )
    with pytest.raises(FleetError, match=r"runs 3\.2\.2 after the change"):
        rejoin.await_cluster(db)
    assert len(modules.calls) == 31


@pytest.mark.parametrize("status", ["ok", "nolb"])
@pytest.mark.parametrize("is_single", [True, False])
def test_only_a_single_node_may_serve_before_it_has_rejoined(is_single, status):
    results = {"cloudant_cluster_info": {**HEALTHY, "nodes": [server(status)]}, "cloudant_maintenance": {}}
    db, modules = node(results, cloudant_db_record=HEALTHY)
    db.next_version = "3.2.2"
    db.node = SINGLE if is_single else NODE
    with nullcontext() if is_single else pytest.raises(FleetError, match="stale data"):
        rejoin.await_cluster(db)
    single_modes = [] if status == "ok" else ["disabled"]
    assert modes_and_comparisons(modules) == (single_modes if is_single else ["enabled"])
    assert (db.admitted or db.is_nolb) is is_single


def test_cloudant_returns_to_service_if_a_balancer_keeps_sending_requests():
    page = {
        "backends": [{"servers": [{"name": "a", "address": None, "out": False, "status": "UP", "check_code": 200}]}]
    }
    results = {"haproxy_info": page, "cloudant_maintenance": {}}
    db, modules = node(
        results, cloudant_db_balancers=[BALANCER], cloudant_db_maintenance_wait=2, cloudant_db_flavour="cloudant"
    )
    with pytest.raises(FleetError, match="http://lb/stats shows a as UP"):
        maintenance.await_drain(db)
    assert modules.names == [*["haproxy_info"] * 3, "cloudant_maintenance"]
    assert modules.arguments("cloudant_maintenance")[0].items() >= {"state": "disabled", "delegate": None}.items()


def stranded_node(accept, security=()):
    results = {"cloudant_node_info": server("maintenance_mode"), "cloudant_cluster_info": {}, "cloudant_sync": {}}
    results["cloudant_security_sync"] = {"differences": list(security)}
    variables = {"cloudant_db_cluster_hosts": ["a", "b"], "fleet_accept": accept, "fleet_unreachable": "No route."}
    db, modules = node({**results, "cloudant_maintenance": {}}, others={"b": {}}, **variables)
    remote.find_stranded(db)
    return db, modules


@pytest.mark.parametrize(("accept", "syncs"), [([], 2), (["sync-unproved"], 0)])
def test_a_node_without_ssh_catches_up_before_it_returns(accept, syncs):
    db, modules = stranded_node([*accept, "verification-partial"])
    remote.await_sync(db)
    remote.release_stranded(db)
    remote.report_recovery(db)
    released = modules.arguments("cloudant_maintenance")[-1]
    assert (released["state"], released["node"], released["host"]) == ("disabled", "couchdb@a", "b")
    assert [one["node"] for one in modules.arguments("cloudant_sync")] == ["couchdb@a"] * syncs
    assert {arguments["delegate"] for _name, arguments in modules.calls} == {"localhost"}
    assert db.fleet.unreachable == "No route. It was returned to service through b"


def test_a_node_without_ssh_returns_uncompared_only_with_consent():
    with pytest.raises(FleetError, match="add verification-partial"):
        remote.await_sync(stranded_node(["sync-unproved"])[0])


def test_a_node_without_ssh_does_not_return_with_outdated_security():
    difference = {"id": "security-changed", "database": "shop", "message": "the replicas of shop disagree"}
    db, modules = stranded_node(["verification-partial"], [difference])
    with pytest.raises(FleetError, match="shop disagree"):
        remote.await_sync(db)
    assert modules.arguments("cloudant_security_sync")[-1]["disputed"] == ["shop"]


@pytest.mark.parametrize(
    ("direction", "state", "checks"),
    [
        ("upgrade", {}, ["check_maintenance", "check_upgrade"]),
        ("upgrade", {"server": None}, ["check_upgrade"]),
        ("upgrade", {"resume": RESUME}, []),
        ("upgrade", {"running": "3.3.1"}, []),
        ("rollback", {"running": "3.3.1"}, ["check_maintenance", "check_rollback"]),
    ],
)
def test_preflight_skips_the_checks_of_a_resumed_or_upgraded_node(monkeypatch, direction, state, checks):
    flavour = Mock()
    monkeypatch.setitem(preflight.FLAVOURS, "couchdb", flavour)
    monkeypatch.setattr(preflight.checks, "preflight", Mock(return_value=[]))
    config = {"files": [], "findings": [{"id": "ini"}]}
    results = {"cloudant_cluster_info": {}, "cloudant_config_info": config}
    results["command"] = {"stdout": "No diagnostic messages to report."}
    variables = {"cloudant_db_weatherreport": "/weatherreport", "fleet_recovery": {"unfinished": None, "last": None}}
    db, _modules = node(results, direction=direction, **variables)
    db.node = {**NODE, "hosts": [], "server": server("ok"), **state}
    preflight.preflight(db)
    assert ([call[0] for call in flavour.mock_calls], db.fleet.findings) == (checks, config["findings"])


@pytest.mark.parametrize(
    ("source", "target", "first"),
    [("3.2.2", "3.3.1", "verification-partial"), ("3.3.1", "3.5.2", "data-format"), ("2.3.1", "3.3.1", "data-format")],
)
def test_a_stopped_single_node_can_roll_back_if_the_old_version_reads_its_files(source, target, first):
    kept = {"unfinished": None, "last": {"id": "c1", "source": source, "target": target}}
    results = {"cloudant_cluster_info": NO_RESPONSE, "cloudant_config_info": {"files": []}}
    db, _modules = node(results, direction="rollback", fleet_recovery=kept)
    db.node = {**NODE, "nodes": NODES[:1], "server": None, "api": {"reason": "unreachable"}, "machine": {"time": 99}}
    assert not preflight.is_down({**db.node, "processes": [{"service": True, "started": 1}]})
    db.node = {**db.node, "processes": [{"service": True, "started": 97}]}
    preflight.preflight(db)
    assert db.fleet.findings[0]["id"] == first


@pytest.mark.parametrize(("last", "refusals"), [(None, 0), ({"id": "c1", "source": "3.2.2", "target": "3.2.3"}, 1)])
def test_a_rollback_is_refused_without_recorded_disk_formats(last, refusals):
    db, _modules = node({"slurp": document({}), "cloudant_copies_info": SHARDS}, fleet_recovery={"last": last})
    db.config = {"files": []}
    couchdb.check_rollback(db)
    assert [one["id"] for one in db.fleet.findings] == ["data-format"] * refusals


@pytest.mark.parametrize(("resume", "dry_runs"), [({}, [True]), (RESUME, [])])
def test_staging_tries_the_swap_unless_it_was_interrupted(resume, dry_runs):
    db, modules = node({"node_package": {**PACKAGE, "source": "cache"}, "node_swap": {}})
    db.node = {**NODE, "version": "3.2.2", "resume": resume}
    upgrade.stage(db)
    assert [one["dry_run"] for one in modules.arguments("node_swap")] == dry_runs


@pytest.mark.parametrize(("resume", "attempt", "records"), [({}, "r1", [["couchdb@a"]]), (RESUME, None, [])])
def test_a_resumed_backup_preserves_the_files_and_the_cluster_record(resume, attempt, records):
    results = {"cloudant_cluster_info": HEALTHY, "node_copies": {"bytes": 1, "files": [{"path": "local.ini"}]}}
    db, modules = node(results, cloudant_db_node={**NODE, "resume": resume, "service": {"unit_files": []}})
    upgrade.back_up(db)
    assert modules.arguments("cloudant_cluster_info")[0]["security"]
    assert modules.arguments("node_copies")[0].get("attempt") == attempt
    assert [one["names"] for one in written(modules)] == records


def test_cloudant_refuses_the_backup_if_traffic_began_after_preflight():
    before, now = ({"backends": [{"servers": [{"requests": count}]}]} for count in (1, 3))
    db, _modules = node({"cloudant_cluster_info": HEALTHY, "haproxy_info": now}, cloudant_db_flavour="cloudant")
    db.host.set(cloudant_db_balancers=[BALANCER], cloudant_db_balancer_pages=[before])
    with pytest.raises(FleetError, match="shows 2 requests from clients"):
        upgrade.back_up(db)


@pytest.mark.parametrize(("ini", "log_file"), [("[log]\nfile = /log/couch.log\n", "/log/couch.log"), ("", None)])
def test_the_swap_gets_the_configured_log_file(ini, log_file):
    results = {"slurp": document({}), "cloudant_config_info": {"files": [{"path": "a.ini", "content": ini}]}}
    results |= {"stat": {"stat": {"exists": False}}, "node_swap": {"outcome": "swapped"}}
    db, modules = node(results, fleet_new_package=PACKAGE)
    upgrade.prepare_upgrade(db)
    assert db.fleet.swap == {"outcome": "begun"}
    upgrade.install(db)
    assert modules.arguments("node_swap")[0].get("log_file") == log_file


@pytest.mark.parametrize(
    ("resume", "unverified", "disputed"), [({}, False, [["shop"]]), (RESUME, False, []), ({}, True, [])]
)
def test_only_a_new_change_writes_the_maintenance_record(resume, unverified, disputed):
    results = {"cloudant_node_info": server("ok"), "cloudant_security_sync": {"differences": [{"database": "shop"}]}}
    db, modules = node(results, cloudant_db_node={**NODE, "resume": resume}, cloudant_db_unverified=unverified)
    maintenance.write_record(db)
    assert [one["disputed"] for one in written(modules)] == disputed


@pytest.mark.parametrize(
    ("response", "unverified", "service", "data"),
    [
        (server("ok"), False, ["predicted", "recorded"], 1),
        (server("maintenance_mode"), False, [], 1),
        (server("ok", "3.3.1"), True, [], 0),
        (server("maintenance_mode", "3.3.1"), False, [], 0),
        (server("nolb", "3.3.1"), False, [], 0),
        (NO_RESPONSE, False, [], 0),
    ],
)
def test_a_changed_or_stopped_node_retains_its_baselines(response, unverified, service, data):
    db, modules = node({"node_service": {}, "cloudant_baseline": {}}, cloudant_db_next_version="3.3.1")
    db.response, db.unverified = response, unverified
    maintenance.prepare_restart(db)
    assert [one["state"] for one in modules.arguments("node_service")] == service
    assert (modules.names.count("cloudant_baseline"), modules.names[-1]) == (data, "cloudant_config")


@pytest.mark.parametrize(
    ("manager", "previous", "values"),
    [
        ("dpkg", {"couchdb/mode": "clustered"}, ["none", "clustered"]),
        ("dpkg", None, ["none"]),
        ("rpm", None, []),
        ("image", None, []),
    ],
)
def test_debconf_is_disabled_and_gets_its_previous_mode_back(manager, previous, values):
    db, modules = node({"debconf": {"previous": previous}}, fleet_node={"package_manager": manager})
    maintenance.disable_debconf(db)
    maintenance.restore_debconf(db)
    assert [one["value"] for one in modules.arguments("debconf")] == values


@pytest.mark.parametrize(
    ("flavour", "mode", "complete", "state"),
    [
        ("couchdb", "auto", False, ""),
        ("couchdb", "manual", True, maintenance.IN_MAINTENANCE.with_advice),
        ("cloudant", "auto", True, maintenance.NO_ROLLBACK.with_advice),
    ],
)
def test_a_drained_node_completes_its_baseline_and_states_where_a_failure_leaves_it(flavour, mode, complete, state):
    db, modules = node({"cloudant_baseline": {}}, cloudant_db_flavour=flavour, fleet_rollback=mode)
    db.upgrading, db.response, db.baseline = True, server("ok"), {"complete": complete}
    maintenance.complete_baseline(db)
    assert (db.fleet.safe_state, bool(modules.calls)) == (state, not complete)


@pytest.mark.parametrize(("one_way", "installers"), [(True, ["/x.bin"]), (False, [])])
def test_recovery_of_cloudant_finishes_only_a_begun_installation(one_way, installers):
    results = {"slurp": document({}), "cloudant_node_info": server("ok")}
    results["cloudant_install"] = {"downtime": 1.0, "notes": []}
    db, modules = node(results, cloudant_db_flavour="cloudant", fleet_plan_node={**CHANGE, "one_way": one_way})
    db.node, db.fleet.serving = {**NODE, "resume": {"installer": "/x.bin"}}, "3.2.2"
    rollback.prepare_rollback(db)
    rollback.undo(db)
    assert [one["installer"] for one in modules.arguments("cloudant_install")] == installers
    assert db.fleet.untouched is not one_way


@pytest.mark.parametrize(
    ("replicated", "version", "polls", "calls"),
    [
        (True, "3.3.1", False, ["cloudant_sync", "cloudant_security_sync"]),
        (True, "2.3.1", True, []),
        (False, "3.3.1", False, []),
    ],
)
def test_replicas_catch_up_over_http_from_version_3(replicated, version, polls, calls):
    db, modules = node({name: {} for name in calls}, cloudant_db_baseline={"replicated": replicated})
    db.members = [{"name": "couchdb@a", "reached": True, "api_version": version}]
    rejoin.catch_up(db)
    rejoin.apply_missed_security(db)
    assert (db.polls, modules.names) == (polls, calls)


@pytest.mark.parametrize(("skipped", "unverified"), [([], False), (["the views of shop"], True)])
def test_a_partial_comparison_stays_open_for_the_next_run(skipped, unverified):
    results = {"cloudant_cluster_info": HEALTHY, "node_service": {"objection": ""}}
    db, modules = node(results, cloudant_db_record=HEALTHY, fleet_safe_state=maintenance.IN_MAINTENANCE.with_advice)
    db.maintenance = RESUME
    db.baseline = {"replicated": False, "before": {}, "after": {"views": 0}, "not_compared": skipped, "notes": []}
    rejoin.verify_cluster(db)
    assert (db.unverified, written(modules)[-1]["unverified"]) == (unverified, unverified)
    assert db.fleet.safe_state.startswith("The node is back in service")
    assert [one["state"] for one in modules.arguments("cloudant_config")] == ["settled"]


@pytest.mark.parametrize(
    ("state", "polls", "error"),
    [
        ({"in_sync": True, "stalled": 60}, False, ""),
        ({"in_sync": False, "stalled": 59}, True, ""),
        ({"in_sync": False, "stalled": 60}, False, "After 60 s without progress, 1 of 2 replica pairs"),
        ({"msg": "b does not respond"}, False, "b does not respond"),
    ],
)
def test_checkpoints_are_polled_until_they_arrive_or_stall(monkeypatch, state, polls, error):
    sync = {"pairs": {"done": 1, "total": 2}, "behind": [], "differing_maps": [], "jobs": 0, **state}
    monkeypatch.setattr(rejoin, "compared", Mock(return_value=sync))
    db, _modules = node({}, cloudant_db_sync_limit=60, __cloudant_db_checkpoints={"results": []})
    db.members, db.polling_since = [NODE], time.time()
    with pytest.raises(FleetError, match=error) if error else nullcontext():
        rejoin.compare_checkpoints(db)
    assert db.polls is polls


@pytest.mark.parametrize(
    ("variables", "continues"),
    [
        ({"fleet_failure": FAILURE}, True),
        ({"cloudant_db_node": {**NODE, "resume": RESUME}}, True),
        ({"cloudant_db_node": {**NODE, "resume": RESUME}, "cloudant_db_upgrading": True}, False),
        ({}, False),
    ],
)
def test_the_rollback_of_a_failed_or_unfinished_change_needs_no_api(variables, continues):
    results = dict.fromkeys(("cloudant_security_sync", "node_service", "cloudant_baseline"), LOCKED)
    db, modules = node({**results, "cloudant_node_info": server("ok", "3.3.1")}, **variables)
    with nullcontext() if continues else pytest.raises(FleetError, match="lockout"):
        for step in (maintenance.write_record, maintenance.prepare_restart, maintenance.complete_baseline):
            step(db)
    assert ("cloudant_config" in modules.names) is continues


@pytest.mark.parametrize(("failure", "begun"), [(FAILURE, True), (FAILURE, False), ({}, True)])
def test_only_a_failed_version_is_stopped_undrained(failure, begun):
    db, _modules = node({}, fleet_failure=failure, cloudant_db_swap_begun=begun, ansible_failed_result=NO_RESPONSE)
    with nullcontext() if failure and begun else pytest.raises(FleetError, match="refused"):
        maintenance.continue_undrained(db)


@pytest.mark.parametrize(
    ("remote_result", "local_result", "variables", "rolls_back"),
    [
        (NO_RESPONSE, {}, {}, True),
        ({}, LOCKED, {}, True),
        ({}, {}, {}, False),
        (LOCKED, {}, {"cloudant_db_returned_at": 1.0}, False),
        (NO_RESPONSE, {}, {"cloudant_db_returned_at": 1.0}, True),
        (NO_RESPONSE, {}, {"fleet_rollback": "manual"}, False),
        (NO_RESPONSE, {}, {"fleet_plan_node": {**CHANGE, "from": "2.3.1"}}, False),
    ],
)
def test_a_member_that_does_not_answer_is_rolled_back(remote_result, local_result, variables, rolls_back):
    results = {"cloudant_node_info": remote_result, "cloudant_copies_info": local_result}
    db, _modules = node(results, fleet_swap={"outcome": "swapped"}, ansible_failed_result={"msg": "No"}, **variables)
    db.fleet.safe_state = maintenance.IN_MAINTENANCE.with_advice
    with pytest.raises(FleetError, match=r"^No\.$"):
        upgrade.fail_upgrade(db)
    assert bool(db.fleet.safe_state) is not rolls_back


def test_converted_data_stops_the_rollback_also_without_an_api():
    variables = {"fleet_plan_node": {**CHANGE, "from": "2.3.1"}, "fleet_swap": {"outcome": "swapped"}}
    db, _modules = node({"cloudant_copies_info": NO_RESPONSE}, cloudant_db_swap_begun=True, **variables)
    with pytest.raises(FleetError, match="data-format"):
        rollback.undo(db)


@pytest.mark.parametrize(
    ("nodes", "api", "calls", "status"),
    [
        (NODES[:1], LOCKED, [], "ok"),
        (
            NODES,
            {},
            [
                "cloudant_sync",
                "cloudant_security_sync",
                "cloudant_maintenance",
                "cloudant_sync",
                "cloudant_maintenance",
            ],
            "ok",
        ),
        (NODES, LOCKED, ["cloudant_sync"], "maintenance_mode"),
    ],
)
def test_an_old_version_that_locks_serves_unverified_once_it_has_caught_up(nodes, api, calls, status):
    results = {"service": {}, **dict.fromkeys(("cloudant_sync", "cloudant_security_sync", "cloudant_maintenance"), api)}
    health = [server("maintenance_mode"), server(status), server(status)]
    db, modules = node({**results, "cloudant_node_info": health, "slurp": document(RESUME)})
    db.node, db.next_version, db.restored, db.rollback_error = {**NODE, "nodes": nodes}, "3.2.2", True, LOCKED["msg"]
    if len(nodes) > 1:
        db.host.set(fleet_accept=["verification-partial"])
    with pytest.raises(FleetError, match="lockout"):
        rollback.report_failure(db)
    assert [name for name in modules.names if name in results] == calls
    assert written(modules) == [{**RESUME, "unverified": True}] and "file" not in modules.names
    assert db.fleet.out_of_service is (status != "ok")


@pytest.mark.parametrize(("nodes", "configured"), [(NODES, []), (NODES, [BALANCER])])
def test_a_lockout_is_no_reason_to_return_a_node_to_its_balancer(nodes, configured):
    db, _modules = node({"cloudant_node_info": server("maintenance_mode")}, cloudant_db_balancers=configured)
    db.node, db.restored, db.rollback_error = {**NODE, "nodes": nodes}, True, LOCKED["msg"]
    with pytest.raises(FleetError, match="verification-partial is not in fleet_accept"):
        rollback.report_failure(db)
    assert db.fleet.out_of_service


def test_preflight_reports_a_lockout_once_and_with_its_own_remedy():
    locked = {**NODE, "server": None, "product": "couchdb", "api": {"reason": "credentials", "message": LOCKED["msg"]}}
    found = preflight.checks.preflight({**locked, "service": {"exists": False, "name": "x"}}, "3.5.2", LOCKED, [], [])
    assert [one["id"] for one in found] == ["api-locked", "service-unknown", "balancer-none"]
    assert found[0]["remedy"] == LOCKOUT_REMEDY


def test_a_single_node_that_lost_data_is_stopped():
    results = {"node_swap": {"outcome": "swapped", "downtime": 1.0}, "cloudant_node_info": server("ok")}
    results |= {
        "node_hold": {},
        "cloudant_baseline": {"differences": [{"id": "data-missing", "message": "x"}]},
    }
    db, modules = node(results, fleet_new_package=PACKAGE, fleet_rollback="manual", cloudant_db_admin_password="s3cret")
    db.node = {**NODE, "nodes": NODES[:1]}
    maintenance.write_record(db)
    upgrade.install(db)
    assert (db.fleet.safe_state, str(modules.arguments("node_swap")).count("s3cret")) == (
        maintenance.IN_SERVICE.with_advice,
        1,
    )
    db.admitted = True
    with pytest.raises(FleetError, match="lost data"):
        rejoin.compare_node(db)
    assert db.fleet.safe_state == maintenance.STOPPED.with_advice and db.fleet.outage["since"]
    assert modules.arguments("node_hold")[0]["state"] == "down"


@pytest.mark.parametrize(
    ("name", "installed", "warns"),
    [("downgraded", "3.3.1", True), ("downgraded", "3.4.3", False), ("consistent", "3.3.1", False)],
)
def test_a_downgrade_from_outside_can_lock_administrators_out(name, installed, warns):
    state = {"name": name, "installed": installed, "latest": "couchdb-3.3.1-3.5.2", "message": ""}
    assert ("[admins] in /etc/local.ini" in formats.with_lost_passwords(state, "/etc")["message"]) == warns


def test_peers_are_found_if_the_inventory_lacks_the_group_of_the_playbook():
    others = {"b": {"fleet_cluster": "one"}, "c": {"fleet_cluster": "two"}}
    db, _modules = node({}, fleet_group="couchdb", fleet_cluster="one", groups={"all": ["a", "b", "c"]}, others=others)
    detection.resolve_address(db)
    assert db.cluster_hosts == ["a", "b"]


@pytest.mark.parametrize(
    ("gaps", "result", "source"),
    [
        (weatherreport.weatherreport_gaps, {"rc": 0, "stdout": "No diagnostic messages to report."}, "stdout"),
        (weatherreport.weatherreport_gaps, {"rc": 1, "stdout": "['a@b'] [notice] No noatime"}, "stdout"),
        (
            lambda result: couchdb._package_check_gaps(result, "rpm"),
            {"rc": 1, "stdout": "S.5....T.  c /a.ini"},
            "stdout",
        ),
    ],
)
def test_a_command_without_output_is_listed_as_not_checked(gaps, result, source):
    assert gaps(result) == []
    for variant in evidence.spoiled(result, [source]):
        assert [gap["id"] for gap in gaps(variant.sources)] == ["not-checked"], variant


@pytest.mark.parametrize(
    ("result", "gaps"), [({"seen": {"node": "ok"}}, 0), ({"reason": "check"}, 0), (NO_RESPONSE, 1)]
)
def test_a_failed_dry_run_of_the_drain_is_listed_as_not_checked(result, gaps):
    assert len(balancers.drain_gaps(result)) == gaps


@pytest.mark.parametrize(
    "shards", [{}, {"s": {"disk_format": None}}, {"s": {"disk_format": 7}, "t": {"disk_format": None}}]
)
@pytest.mark.parametrize(("source", "gap"), [("2.3.1", "data-format-unchecked"), ("3.2.2", "not-checked")])
def test_unreported_disk_formats_do_not_show_that_a_rollback_is_safe(shards, source, gap):
    results = {"slurp": document({"formats": {"shop": 7}})}
    results["cloudant_copies_info"] = {"copies": {**SHARDS["copies"], "shards": shards}}
    db, _modules = node(results, fleet_recovery={"last": {"id": "c1", "source": source, "target": "3.3.1"}})
    db.config = {"files": []}
    couchdb.check_rollback(db)
    assert [finding["id"] for finding in db.fleet.findings] == [gap]


def test_the_stop_of_a_withdrawn_node_counts_as_downtime(monkeypatch):
    monkeypatch.setattr(time, "time", lambda: 100.0)

    def slow_stop(_arguments):
        monkeypatch.setattr(time, "time", lambda: 120.0)
        return {}

    db, _modules = node({"node_hold": slow_stop}, cloudant_db_node=SINGLE, cloudant_db_admitted=True)
    maintenance.withdraw(db)
    assert outage.total(db.fleet)["downtime"] == 20


@pytest.mark.parametrize(("check", "plan_only"), [(False, False), (True, False), (False, True)])
def test_only_a_dry_run_reads_security_in_preflight(monkeypatch, check, plan_only):
    monkeypatch.setattr(preflight.checks, "preflight", Mock(return_value=[]))
    run = {"fleet_run": {"direction": "upgrade", "check": check}, "fleet_settings": {"plan_only": plan_only}}
    db, modules = node({"cloudant_cluster_info": {}, "cloudant_config_info": {"files": []}}, run=run)
    db.node = {**NODE, "hosts": [], "resume": RESUME}
    preflight.preflight(db)
    assert modules.arguments("cloudant_cluster_info")[0]["security"] == (check or plan_only)


@pytest.mark.parametrize(
    ("step", "variables", "calls"),
    [
        (upgrade.prepare_upgrade, {}, ["node_swap"]),
        (upgrade.prepare_upgrade, {"cloudant_db_node": SINGLE}, []),
        (upgrade.prepare_upgrade, {"cloudant_db_node": {**NODE, "resume": RESUME}}, []),
        (rollback.prepare_rollback, {"direction": "rollback"}, ["cloudant_copies_info", "node_package", "node_swap"]),
        (rollback.prepare_rollback, {"fleet_failure": FAILURE}, []),
    ],
)
def test_a_planned_swap_of_a_member_is_prepared_before_its_drain(monkeypatch, step, variables, calls):
    monkeypatch.setattr(upgrade, "load_state", Mock())
    monkeypatch.setattr(rollback, "load_state", Mock())
    results = {"cloudant_copies_info": NO_RESPONSE, "node_package": PACKAGE, "node_swap": {}}
    db, modules = node({**results, "cloudant_node_info": server("ok")}, fleet_new_package=PACKAGE, **variables)
    db.swap_begun = True
    step(db)
    assert [name for name in modules.names if name in results] == calls
    assert all(call["state"] == "prepared" for call in modules.arguments("node_swap"))


@pytest.mark.parametrize(("has_returned", "downtime"), [(False, 180), (True, None)])
def test_the_next_run_counts_the_outage_of_a_run_that_was_killed(monkeypatch, has_returned, downtime):
    results = {"cloudant_cluster_info": HEALTHY, "node_service": {"objection": ""}}
    killed, modules = node(results, cloudant_db_record=HEALTHY, fleet_node={"package_manager": "rpm"})
    killed.maintenance = RESUME
    killed.baseline = {"replicated": False, "before": {}, "after": {"views": 0}, "not_compared": [], "notes": []}
    monkeypatch.setattr(time, "time", lambda: 1000.0)
    maintenance.disable_debconf(killed)
    if has_returned:
        rejoin.verify_cluster(killed)

    monkeypatch.setattr(time, "time", lambda: 1180.0)
    found = {**NODE, "resume": written(modules)[-1]}
    following, _modules = node({"cloudant_node_info": server("maintenance_mode")}, cloudant_db_node=found)
    maintenance.write_record(following)
    assert outage.total(following.fleet)["downtime"] == downtime


@pytest.mark.parametrize(
    ("listens_at", "ssl", "host"), [("127.0.0.1", False, None), ("127.0.0.1", True, "b"), ("10.0.0.1", False, "b")]
)
def test_a_members_checkpoints_are_read_on_loopback_only_if_that_can_work(listens_at, ssl, host):
    variables = {"cloudant_db_local_address": {"host": listens_at}, "cloudant_db_ssl": ssl}
    db, modules = node({"cloudant_copies_info": NO_RESPONSE}, item=["b", {"host": "b", "port": 6984}], **variables)
    assert rejoin.read_checkpoints(db) == NO_RESPONSE
    (call,) = modules.arguments("cloudant_copies_info")
    assert (call.get("host"), call["port"], call["ssl"]) == (host, 6984, ssl)


@pytest.mark.parametrize(("direction", "names_recover"), [("upgrade", True), ("restart", False)])
def test_only_a_version_change_is_told_to_recover(direction, names_recover):
    db, _modules = scripted(CloudantDb, {}, direction=direction)
    maintenance.set_safe_state(db, maintenance.IN_MAINTENANCE)
    assert db.fleet.safe_state.startswith("The node stays in maintenance mode")
    assert ("recover" in db.fleet.safe_state) is names_recover

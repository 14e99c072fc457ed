# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The decisions in the steps of the roles influxdb_enterprise and influxdb_rebalance."""

import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import utility
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import outage
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise.scope import ClusterNode
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise.steps import (
    cluster,
    plain_restart,
    preflight,
    rebalance,
    rollback,
    traffic,
    upgrade,
    verification,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb_enterprise.test_node import (
    known,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

MEMBER = {"id": 4, "kind": "data", "address": "a:8088", "tcp_address": "a:8088", "version": "1.2.4-c1.2.5"}
HEALTHY = {"members": [MEMBER], "problems": [], "shards": []}
PACKAGE = {"path": "/old.deb", "name": "influxdb-data", "version": "1.1.5", "sha256": "00"}
BALANCERS = [{"stats_url": f"http://lb{number}/stats", "backend": "influxdb"} for number in (1, 2)]
ENABLED = {"server": {"out": False}, "others_up": ["b"]}
SAME = {"objection": "", "compared": ["settings"]}
FAILED = {"failed": True, "msg": "It failed"}


def record(kind="data", **changes):
    own = {"names": ["a"], "member": MEMBER, "installed": "1.2.4-c1.2.5", "processes": [], "state_dir": "/state"}
    return {**known(kind), **own, **changes}


def node(results=None, own=None, together=False, **variables):
    """Return the host a of a cluster with b, in a change from 1.1.5 to 1.2.5."""
    waves = {"a": 1, "b": 1 if together else 2}
    plan = [{"name": name, "cluster": "a", "state": "upgrade", "wave": wave} for name, wave in waves.items()]
    defaults = {
        "run": {"fleet_selected_hosts": ["a", "b"], "fleet_planning": {"plan": {"nodes": plan}}},
        "others": {"b": {"fleet_cluster": "a"}},
        "groups": {"all": ["a", "b"]},
        "influxdb_enterprise_node": own or record(),
        "fleet_state_dir": "/state",
        "fleet_target_version": "1.2.5",
        "fleet_plan_node": {"from": "1.1.5", "to": "1.2.5", "backup_id": "id", "state": "upgrade"},
        "fleet_old_package": PACKAGE,
        "fleet_new_package": PACKAGE,
    }
    return scripted(ClusterNode, results, **{**defaults, **variables})


@pytest.mark.parametrize(
    ("kind", "info", "seconds"),
    [
        ("data", HEALTHY, 120),
        ("data", {**HEALTHY, "problems": [{"id": "member-silent", "message": "b is down", "members": ["b"]}]}, 0),
        ("data", FAILED, 0),
        ("meta", HEALTHY, 0),
    ],
)
def test_queues_are_awaited_only_if_they_can_drain(monkeypatch, kind, info, seconds):
    monkeypatch.setattr(cluster.checks, "preflight", lambda *_arguments: [])
    db, modules = node({"influxdb_hinted_handoff_info": {}}, record(kind), influxdb_enterprise_cluster_info=info)
    cluster.health_findings(db, "1.2.5")
    [query] = modules.arguments("influxdb_hinted_handoff_info")
    assert (query["stall_timeout"], query["looks"], query["delegate"]) == (seconds, 1, "localhost")


@pytest.mark.parametrize(("gossip", "queries"), [(MEMBER["version"], 1), (None, 0)])
def test_an_interrupted_data_node_is_not_judged_by_gossip(gossip, queries):
    silent = {**HEALTHY, "problems": [{"id": "member-silent", "message": "a is down", "members": ["a:8088"]}]}
    lost = {**HEALTHY, "problems": [{"id": "shard-copy-lost", "message": "a lacks shards", "members": ["a:8088"]}]}
    own = record(member={**MEMBER, "version": gossip}, resume={"id": "id", "source": "1.1.5", "target": "1.2.5"})
    db, modules = node(
        {"influxdb_cluster_info": silent, "influxdb_hinted_handoff_info": FAILED},
        own,
        influxdb_enterprise_cluster_info=lost if gossip else silent,
        fleet_packages={"new": {}},
    )
    assert cluster.health_findings(db, "1.2.5") == []
    asked = [query["data_nodes"][0]["address"] for query in modules.arguments("influxdb_cluster_info")]
    assert asked == ["a:8088"] * queries


def test_the_queues_for_a_restarted_node_must_drain():
    db, modules = node({"influxdb_hinted_handoff_info": FAILED}, influxdb_enterprise_cluster_info=HEALTHY)
    with pytest.raises(FleetError, match="It failed"):
        cluster.wait_for_handoff(db)
    [query] = modules.arguments("influxdb_hinted_handoff_info")
    assert (query["stall_timeout"], query["node_id"]) == (3600, 4)


def test_the_wait_for_a_version_ends_with_its_reason(monkeypatch):
    monkeypatch.setattr(cluster.time, "sleep", lambda _seconds: None)
    db, modules = node({"influxdb_cluster_info": HEALTHY}, influxdb_enterprise_settle_limit=5, fleet_serving="1.1.5")
    with pytest.raises(FleetError, match=r"a:8088 runs 1\.2\.5\. Expected: 1\.1\.5"):
        cluster.wait_for_version(db)
    assert len(modules.calls) == 3


def test_a_shared_secret_replaces_the_password_only_for_the_meta_nodes():
    secrets = {"influxdb_enterprise_shared_secret": "s", "influxdb_enterprise_admin_password": "p"}
    db, modules = node({"influxdb_cluster_info": HEALTHY}, influxdb_enterprise_admin_user="admin", **secrets)
    cluster.query_cluster(db)
    [query] = modules.arguments("influxdb_cluster_info")
    assert (query.get("password"), query["shared_secret"], query["data_password"]) == (None, "s", "p")


def test_recovery_does_not_depend_on_the_cluster():
    db, modules = node({}, record("meta"), direction="recover")
    preflight.preflight(db)
    assert modules.calls == []


def test_the_preparation_and_the_marker_precede_the_drain():
    db, modules = node(
        {"node_swap": {}, "haproxy_server": ENABLED, "node_record": {}}, influxdb_enterprise_balancers=BALANCERS[:1]
    )
    traffic.drain(db)
    assert [(name, one["dry_run"]) for name, one in modules.calls] == [
        ("node_swap", False),
        ("haproxy_server", True),
        ("node_record", False),
        ("haproxy_server", False),
    ]
    assert modules.arguments("node_record")[0]["open"]["influxdb_enterprise"]["change"] == "id"


@pytest.mark.parametrize(
    "case",
    [
        {"together": True},
        {"direction": "recover"},
        {"fleet_failure": {"status": "failed"}, "own": record(out=BALANCERS)},
        {"own": record("meta")},
    ],
)
def test_no_drain(case):
    db, modules = node(influxdb_enterprise_balancers=BALANCERS, **case)
    traffic.drain(db)
    assert modules.calls == []


@pytest.mark.parametrize(("response", "out"), [(ENABLED, 1), (FAILED, 0)])
def test_an_automatic_rollback_drains_a_node_that_has_rejoined_if_it_can(response, out):
    variables = {"influxdb_enterprise_balancers": BALANCERS[:1], "fleet_failure": {"status": "failed"}}
    db, modules = node({"haproxy_server": response, "node_record": {}}, **variables)
    traffic.drain(db)
    assert (len(db.node["out"]), modules.names.count("haproxy_server")) == (out, 1 + out)


def test_a_balancer_that_fails_leaves_the_marker_and_does_not_affect_the_others():
    results = {"node_service": SAME, "haproxy_server": [FAILED, {}]}
    db, modules = node(results, record(out=BALANCERS), influxdb_enterprise_balancers=BALANCERS)
    with pytest.raises(FleetError, match="It failed"):
        traffic.undo_drain(db)
    assert modules.names == ["node_service", "haproxy_server", "haproxy_server"]
    assert db.node["out"] == BALANCERS


@pytest.mark.parametrize(
    ("failure", "resume", "out"),
    [
        ({}, None, []),
        ({"outcome": "failed"}, None, BALANCERS),
        ({"finished": False}, None, BALANCERS),
        ({}, {"id": "id"}, BALANCERS),
    ],
)
def test_only_an_unchanged_node_is_undrained_after_a_failure(failure, resume, out):
    variables = {"influxdb_enterprise_balancers": BALANCERS, "ansible_failed_result": {**FAILED, **failure}}
    results = {"node_service": SAME, "haproxy_server": {}, "node_record": {}}
    db, _modules = node(results, record(out=BALANCERS, resume=resume), **variables)
    with pytest.raises(FleetError, match="It failed"):
        traffic.undrain_unchanged(db)
    assert db.node["out"] == out


def test_only_a_running_new_version_disables_the_rollback():
    db, _modules = node(fleet_swap={"outcome": "restored", "error": "It did not start"})
    with pytest.raises(FleetError, match="It did not start"):
        upgrade.require_new_version(db)
    assert not db.fleet.safe_state
    db, _modules = node(own=record(out=BALANCERS), fleet_swap={"outcome": "swapped"})
    upgrade.require_new_version(db)
    assert db.fleet.safe_state.endswith("rollback. Until then, the node stays drained.")


@pytest.mark.parametrize(("kind", "put_back"), [("meta", "always"), ("data", "if_needed")])
def test_a_meta_node_keeps_metadata_that_the_new_version_rewrites(kind, put_back):
    db, modules = node({"node_swap": {}}, record(kind))
    upgrade.swap(db)
    [swap] = modules.arguments("node_swap")
    assert (swap["put_back"], swap["stop_first"]) == (put_back, kind == "meta")
    assert (swap["rollback"] == "manual") is (kind == "meta")


UNFINISHED = {"id": "id", "source": "1.1.5", "target": "1.2.5"}


@pytest.mark.parametrize(
    ("kind", "served", "resume", "rolls_back"),
    [
        ("meta", False, None, True),
        ("meta", True, None, False),
        ("meta", False, UNFINISHED, False),
        ("data", True, None, True),
    ],
)
def test_metadata_of_a_version_that_has_served_is_not_replaced_automatically(kind, served, resume, rolls_back):
    failed = {"outcome": "failed", "error": "It crashed", "served_by_new": served}
    db, _modules = node(own=record(kind, resume=resume), fleet_swap=failed)
    with pytest.raises(FleetError, match="It crashed"):
        upgrade.require_new_version(db)
    assert (not db.fleet.safe_state) is rolls_back


@pytest.mark.parametrize(
    ("served", "phase", "expected"),
    [(True, "upgrade", ["metadata-since"]), (False, "upgrade", []), (True, "rollback", [])],
)
def test_a_recovery_replaces_such_metadata_only_by_a_decision(monkeypatch, served, phase, expected):
    monkeypatch.setattr(preflight, "compare_edited_config", lambda *_arguments: None)
    own = record("meta", resume=UNFINISHED, state={"journal": {"last": {"phase": phase, "status": "failed"}}})
    db, _modules = node({"stat": {"stat": {"exists": served}}}, own, direction="recover")
    preflight.preflight(db)
    assert [one["id"] for one in db.fleet.findings] == expected


@pytest.mark.parametrize(("old", "rewritten"), [("1.1.5", True), ("1.2.0", False)])
def test_a_rollback_to_earlier_metadata_takes_no_new_fingerprint(monkeypatch, old, rewritten):
    calls = []
    monkeypatch.setattr(rollback.data, "save_rollback_baseline", lambda _db, may_query: calls.append(may_query))
    db, _modules = node({"node_package": PACKAGE}, fleet_plan_node={"from": old, "to": "1.2.5", "backup_id": "id"})
    rollback.prepare_rollback(db)
    assert (calls, db.awaits_metadata) == ([not rewritten], rewritten)


def test_a_rollback_moves_the_shards_that_the_restored_metadata_lacks():
    shards = {"shards": [{"database": "since", "policy": "autogen", "id": 9}]}
    db, modules = node({"influxdb_cluster_info": HEALTHY, "influxdb_shard_info": shards, "node_swap": {}})
    rollback.find_unknown_shards(db)
    rollback.restore(db)
    [swap] = modules.arguments("node_swap")
    assert [one["pattern"] for one in swap["left_by_new"]][-2:] == ["since/autogen/9"] * 2
    assert swap["stop_first"]


def test_a_cluster_that_did_not_stop_is_started_again():
    db, modules = node({"service": {}, "node_hold": {}}, ansible_failed_result=FAILED)
    with pytest.raises(FleetError, match=r"^It failed\. 1\.2\.5 was started again\.$"):
        rollback.restart_new_version(db)
    assert modules.arguments("service")[0]["state"] == "started"


def test_another_data_node_is_compared_by_its_own_record_and_gets_only_the_result(monkeypatch):
    other = record(state_dir="/other", address={"host": "b", "port": 9086})
    seen = []

    def compare(db, directory):
        seen.append((db.api["host"], directory, db.fleet.verify_level))
        return {"differences": ["cpu"]}

    monkeypatch.setattr(verification.data, "compare", compare)
    others = {"b": {"influxdb_enterprise_node": other, "fleet_verify_level": "metadata"}}
    db, _modules = node(others=others, influxdb_enterprise_change={"host": "b", "id": "old"})
    verification.compare_data_node(db)
    assert seen == [("b", "/other/backup/old", "points")]
    assert db.host.facts == {"fleet_fingerprint": {"differences": ["cpu"]}}


def test_another_data_node_is_marked_by_its_own_comparison():
    others = {"b": {"influxdb_enterprise_node": record(), "fleet_fingerprint": {"differences": ["cpu"]}}}
    own = {"level": "points", "differences": []}
    db, modules = node(others=others, influxdb_enterprise_change={"host": "b", "id": "id"}, fleet_fingerprint=own)
    verification.mark_data_node(db)
    assert modules.calls == []


def test_replicas_are_compared_since_the_oldest_baseline_unless_a_node_lost_data():
    differs = {**FAILED, "comparison": {"differences": ["shard 1"]}}
    results = {"stat": {"stat": {"mtime": -5}}, "influxdb_cluster_info": differs, "node_service": {}}
    db, modules = node(results, influxdb_enterprise_cluster_info=HEALTHY)
    with pytest.raises(FleetError, match="It failed"):
        verification.compare_replicas_and_service(db)
    assert modules.arguments("influxdb_cluster_info")[0]["compare_since"] == -5
    assert db.fleet.fingerprint == differs["comparison"]

    others = {"b": {"fleet_cluster": "a", "fleet_fingerprint": {"differences": ["cpu"]}}}
    db, modules = node(results, others=others, influxdb_enterprise_cluster_info=HEALTHY)
    verification.compare_replicas_and_service(db)
    assert modules.names == ["node_service"]


@pytest.mark.parametrize("check_mode", [False, True])
def test_a_rebalance_plan_is_a_change_only_in_check_mode(check_mode):
    planned = {"truncated": [], "plan": [], "data_nodes": {}, "without_room": [7], "unread": []}
    results = {"influxdb_cluster_info": {"members": [], "meta_nodes": []}, "influxdb_cluster_rebalance": planned}
    db, modules = rebalanced(results, check_mode=check_mode, influxdb_rebalance_is_ready=True)
    rebalance.plan(db)
    assert modules.arguments("influxdb_cluster_rebalance")[0]["dry_run"] is not check_mode
    with pytest.raises(FleetError, match="these shards: 7"):
        rebalance.require_disk_space(db)


def test_only_the_first_host_of_a_cluster_rebalances():
    db, modules = scripted(rebalance.Rebalance, others={"b": {}}, ansible_play_hosts_all=["b", "a"], fleet_cluster="")
    rebalance.plan(db)
    assert (modules.calls, db.summary) == ([], [])


def rebalanced(results=None, outside=(), **variables):
    """Return the host a of a rebalance. outside holds the results of node_lock on members that are not in the run."""
    usual = {
        "ansible_play_hosts_all": ["a"],
        "groups": {},
        "fleet_cluster": "",
        "__influxdb_rebalance_run": {"id": "r2"},
        "__influxdb_rebalance_outside_locks": {"results": [{**one, "item": {"name": "b"}} for one in outside]},
    }
    return scripted(rebalance.Rebalance, results, **{**usual, **variables})


FREE = {"lock": {"run_id": "r2"}, "former": None}
INTERRUPTED = {"lock": {"run_id": "r2", "resumes": True}, "former": {"run_id": "r1"}}


@pytest.mark.parametrize(("check_mode", "dry_runs"), [(False, [True, False, False]), (True, [True])])
def test_a_rebalance_holds_the_lock_until_it_is_unlocked(check_mode, dry_runs):
    db, modules = rebalanced({"node_lock": FREE}, check_mode=check_mode)
    rebalance.lock(db)
    utility.unlock(Fleet(db.host))
    assert [(call["run_id"], call["dry_run"]) for call in modules.arguments("node_lock")] == [
        ("r2", dry_run) for dry_run in dry_runs
    ]
    assert db.is_ready


def test_a_rebalance_leaves_the_lock_of_an_interrupted_change():
    db, modules = rebalanced({"node_lock": INTERRUPTED})
    with pytest.raises(FleetError, match="left unfinished by run r1"):
        rebalance.lock(db)
    utility.unlock(Fleet(db.host))
    assert [call["dry_run"] for call in modules.arguments("node_lock")] == [True]


def test_a_rebalance_reads_the_locks_of_its_own_cluster_outside_the_run():
    others = {"b": {"fleet_state_dir": "/b"}, "c": {"fleet_cluster": "another"}}
    groups = {"influxdb_enterprise": ["a", "b", "c", "unreadable"]}
    db, _modules = rebalanced({"node_lock": FREE}, others=others, groups=groups)
    assert rebalance.lock(db)["outside"] == [{"name": "b", "state_dir": "/b"}]


@pytest.mark.parametrize(
    ("case", "error"),
    [
        ({"ansible_play_hosts_all": ["a", "b"], "others": {"b": {}}}, "b could not be locked"),
        ({"outside": [{"held_by": {"run_id": "r1"}}]}, "b, a member of the same cluster, is locked by run r1"),
        ({"outside": [INTERRUPTED]}, "b was left unfinished"),
    ],
)
def test_no_rebalance_while_another_run_has_a_member(case, error):
    db, modules = rebalanced(influxdb_rebalance_is_ready=True, **case)
    with pytest.raises(FleetError, match=error):
        rebalance.plan(db)
    assert modules.calls == []


def test_the_next_run_counts_the_drain_of_a_run_that_was_killed(monkeypatch):
    results = {"node_swap": {}, "haproxy_server": ENABLED, "node_record": {}}
    killed, modules = node(results, influxdb_enterprise_balancers=BALANCERS[:1])
    monkeypatch.setattr(time, "time", lambda: 1000.0)
    traffic.drain(killed)

    monkeypatch.setattr(time, "time", lambda: 1180.0)
    found = record(out=BALANCERS[:1], state={"open": modules.arguments("node_record")[0]["open"]})
    recovery, _modules = node(own=found, direction="recover")
    traffic.drain(recovery)
    assert outage.total(recovery.fleet)["downtime"] == 180


@pytest.mark.parametrize(("group", "expected"), [([], ["a", "b"]), (["c"], ["a", "b"]), (["a"], ["a"])])
def test_a_host_outside_the_group_of_the_playbook_finds_its_cluster(group, expected):
    db, _modules = node(fleet_group="influxdb_enterprise", groups={"all": ["a", "b"], "influxdb_enterprise": group})
    assert db.inventory == expected


def test_a_rebalance_only_tests_the_lock_of_a_member_outside_the_run():
    variables = {"item": {"state_dir": "/own"}, "__influxdb_rebalance_run": {"id": "r2"}}
    db, modules = scripted(rebalance.Rebalance, {"node_lock": FAILED}, **variables)
    assert rebalance.read_outside_lock(db) == FAILED
    (call,) = modules.arguments("node_lock")
    assert (call["state_dir"], call["run_id"], call["break_lock"], call["dry_run"]) == ("/own", "r2", False, True)


def restarting(kind, results, own=None, state="upgrade", **variables):
    """Return a node of InfluxDB Cluster whose restart is to apply an edit."""
    planned = {"from": "1.2.0", "to": "1.2.0", "backup_id": "influxdb_restart", "state": state}
    decided = {"is_unfinished": False, "is_stale": True, "hides_data": False, "hook": "", "announced": [{"name": "a"}]}
    facts = {"fleet_role": "influxdb_enterprise", "fleet_node": {"version": "1.2.0"}, "fleet_restart": decided}
    own = record(kind, version="1.2.0", **(own or {}))
    return node(results, own, direction="restart", fleet_plan_node=planned, **facts, **variables)


@pytest.mark.parametrize("kind", ["meta", "data"])
def test_a_restart_records_its_edits_and_only_a_data_nodes_data(monkeypatch, kind):
    monkeypatch.setattr(plain_restart, "require_healthy_cluster", lambda _db: None)
    results = {
        "node_service": {"problem": ""},
        "node_note": {},
        "influxdb_fingerprint": {"fingerprint": {"skipped": []}},
    }
    db, modules = restarting(kind, results)
    plain_restart.record_restart_baseline(db)
    tested, recorded = modules.arguments("node_service")
    assert (tested["state"], recorded["announced"], recorded["was_edited"]) == ("tested", [{"name": "a"}], True)
    assert bool(modules.arguments("influxdb_fingerprint")) is (kind == "data")


@pytest.mark.parametrize("kind", ["meta", "data"])
def test_the_version_after_the_hook_is_the_clusters_number(kind):
    swap = {"outcome": "restarted", "downtime": 1.0, "notes": [], "steps": [], "error": ""}
    results = {"node_swap": swap, "node_info": {"node": {"package": {"upstream": "1.8.11-c1.2.0"}}}}
    db, modules = restarting(kind, results, fleet_runs_stop_hook=True)
    plain_restart.stop_for_hook(db)
    plain_restart.restart_server(db)
    plain_restart.summarize_restart(db)
    assert [call["state"] for call in modules.arguments("node_swap")] == ["stopped", "restarted"]
    assert db.fleet.findings == []


def test_a_restart_is_drained_without_a_package():
    db, modules = restarting(
        "data", {"haproxy_server": ENABLED, "node_record": {}}, influxdb_enterprise_balancers=BALANCERS
    )
    traffic.drain(db)
    assert modules.arguments("node_record")[0]["open"]["influxdb_enterprise"]["change"] == "influxdb_restart"


def test_an_idle_member_does_not_wait_for_the_one_whose_restart_is_resumed():
    down = {**HEALTHY, "problems": [{"id": "member-silent", "message": "b is down", "members": ["b"]}]}
    interrupted = {"fleet_cluster": "a", "influxdb_enterprise_node": record(resume={"id": "influxdb_restart"})}
    db, _modules = restarting("data", {"influxdb_cluster_info": down}, state="nothing", others={"b": interrupted})
    verification.check_version(db)
    assert db.has_rejoined

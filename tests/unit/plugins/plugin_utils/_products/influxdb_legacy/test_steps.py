# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import json
import time
from contextlib import nullcontext

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import outage
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_legacy.node import TEMPORARY
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_legacy.scope import InfluxLegacy
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_legacy.steps import (
    backup,
    inspection,
    rollback,
    server,
    upgrade,
    verify,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb_legacy.test_node import (
    ANSWER,
    CONFIG,
    DF,
    LATER,
    NOTE,
    known,
    later,
    slurped,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

OPEN = {"host": "127.0.0.1", "port": 8086, "ssl": False}
CLOSED = {**OPEN, "port": 18086, "temporary": True}
PACKAGE = {"path": "/p", "name": "influxdb", "version": "0.7.3", "sha256": "0"}
SWAPPED = {"outcome": "swapped", "downtime": 1.0, "steps": [], "notes": [], "error": ""}
FILE = {"exists": True, "uid": 5, "gid": 6, "mode": "0640"}
SAME = {"level": "points", "before": {"values": 1}, "after": {"values": 1}, "differences": [], "sentence": "intact"}
DIFFERS = {**SAME, "differences": ["cpu"], "sentence": "1 difference"}
RESULTS = {
    **{name: {} for name in ("node_note", "node_record", "node_service", "copy", "command", "file")},
    "slurp": slurped(CONFIG),
    "stat": {"stat": FILE},
    "node_package": PACKAGE,
    "node_swap": SWAPPED,
    "node_info": {"node": {"processes": []}},
}


def member(results=None, members="a", peer=None, change=None, **variables):
    """Return the node "a" of a planned change, and its modules. peer holds the facts of "b"."""
    change = change or NOTE
    planned = {"from": change["source"], "to": change["target"], "backup_id": change["id"], "state": "upgrade"}
    planned.update(path=change["id"].partition("-")[0], cluster="one", wave=1)
    facts = {
        "influxdb_legacy_node": known(hosts=members),
        "fleet_steps": ["backed up", "package manager idle", "stopped"],
    }
    own = {
        "fleet_plan_node": planned,
        "fleet_new_package": PACKAGE,
        "influxdb_legacy_address": OPEN,
        "influxdb_legacy_own_address": OPEN,
        "fleet_copies": {"files": [], "bytes": 0},
    }
    return scripted(
        InfluxLegacy,
        {**RESULTS, **(results or {})},
        run={"fleet_planning": {"plan": {"nodes": [{**planned, "name": name} for name in members]}}},
        others={"b": {**facts, **(peer or {})}},
        **{**facts, **own, **variables},
    )


@pytest.mark.parametrize(
    "step",
    [
        upgrade.begin,
        upgrade.swap,
        upgrade.disable_rollback,
        verify.record_verified,
        rollback.restore,
        rollback.verify_old_version,
    ],
)
def test_a_member_does_nothing_while_another_is_behind(step):
    db, modules = member(members="ab", peer={"fleet_steps": []})
    with pytest.raises(FleetError, match="b did not reach this step"):
        step(db)
    assert (modules.calls, db.host.facts) == ([], {})


@pytest.mark.parametrize(
    ("change", "may_have_served", "applies"), [(NOTE, True, True), (NOTE, False, False), (LATER, True, False)]
)
def test_the_wal_is_applied_only_while_every_member_has_0_7(change, may_have_served, applies):
    peer = {"influxdb_legacy_node": {**known(), "may_have_served": may_have_served}}
    own = known(hosts="ab", service={"active": may_have_served})
    db, _modules = member(members="ab", peer=peer, change=change, influxdb_legacy_node=own)
    upgrade.begin(db)
    assert (db.procedure["applies_wal"], db.fleet.swap["outcome"]) == (applies, "begun")


def steps_after(*steps, **variables):
    """Return the fleet_steps of a cluster's member after these steps."""
    db, _modules = member(members="ab", **{"fleet_steps": ["backed up", "package manager idle"], **variables})
    for step in steps:
        step(db)
    return db.fleet.steps


@pytest.mark.parametrize(
    ("finished", "active", "swaps"), [(True, True, True), (True, False, False), (False, True, False)]
)
def test_a_resumed_swap_needs_no_stop_of_a_member_that_runs_the_new_version(finished, active, swaps):
    swap = {"id": NOTE["id"], "outcome": "swapped" if finished else "", "finished": finished}
    node = later(note=NOTE, state={"swap": swap}, service={"active": active})
    peer = {"influxdb_legacy_node": node, "fleet_steps": steps_after(upgrade.begin, influxdb_legacy_node=node)}
    db, modules = member(members="ab", peer=peer)
    with nullcontext() if swaps else pytest.raises(FleetError, match="b did not reach this step"):
        upgrade.swap(db)
    assert ("node_swap" in modules.names) is swaps


@pytest.mark.parametrize("active", [True, False])
def test_0_7_that_runs_again_beside_a_swapped_member_is_rolled_back_with_its_wal(active):
    own = known(note=NOTE, hosts="ab", service={"active": active})
    db, _modules = member(members="ab", peer={"influxdb_legacy_node": later(note=NOTE)}, influxdb_legacy_node=own)
    with pytest.raises(FleetError, match="writes in its WAL") if active else nullcontext():
        upgrade.begin(db)
    assert db.fleet.swap["outcome"] == "begun"


def test_a_member_announces_its_rollback_before_it_stops():
    assert steps_after(rollback.prepare_rollback) == ["backed up", "package manager idle", "rollback begun"]


@pytest.mark.parametrize("reached", [0, 1, 2], ids=["unreachable", "still-running", "stopped-again"])
def test_the_stop_of_the_upgrade_does_not_count_for_its_rollback(reached):
    upgrading = [upgrade.begin, server.require_stopped, upgrade.swap]
    rolling_back = [rollback.prepare_rollback, server.require_stopped][:reached]
    db, modules = member(members="ab", peer={"fleet_steps": steps_after(*upgrading, *rolling_back)})
    rollback.prepare_rollback(db)
    server.require_stopped(db)
    with nullcontext() if reached == 2 else pytest.raises(FleetError, match="b did not reach this step"):
        rollback.restore(db)
    assert ("node_swap" in modules.names) is (reached == 2)


@pytest.mark.parametrize(
    ("members", "node", "refused"), [("a", later(), True), ("a", known(), False), ("ab", later(), False)]
)
def test_no_member_rolls_back_beside_one_that_stays_on_the_new_version(members, node, refused):
    own = later(note=NOTE, hosts="ab")
    db, modules = member(members=members, peer={"influxdb_legacy_node": node}, influxdb_legacy_node=own)
    with pytest.raises(FleetError, match="b has finished the upgrade") if refused else nullcontext():
        rollback.prepare_rollback(db)
    assert (modules.calls == []) is refused


def test_a_resumed_change_takes_the_client_port_from_the_backup():
    temporary = slurped(TEMPORARY + CONFIG.replace("8086", "18086"))
    db, modules = member({"slurp": [temporary, slurped(CONFIG)]}, influxdb_legacy_node=known(note=NOTE))
    upgrade.begin(db)
    assert (db.address["port"], db.own_address["port"], db.fleet.outage["at_least"]) == (18086, 8086, True)
    assert modules.arguments("slurp")[1]["src"] == db.own_config


def test_a_marker_on_any_member_preserves_the_first_backup():
    peer = {"influxdb_legacy_node": known(note=NOTE)}
    node = known(service={"active": True, "unit_files": [], "environment_files": []})
    db, modules = member({"node_copies": {"files": [], "bytes": 0}}, "ab", peer, influxdb_legacy_node=node)
    for step in (backup.back_up_files, backup.take_baseline, backup.store_baseline):
        step(db)
    assert modules.names == ["node_copies"] and "attempt" not in modules.calls[0][1]


@pytest.mark.parametrize(
    ("baseline", "error"), [({}, "b could not take"), ({"skipped": ["x"]}, "only partly compared")]
)
def test_a_missing_or_partial_baseline_is_not_stored(baseline, error):
    db, modules = member(members="ba", peer={"influxdb_legacy_baseline": baseline})
    with pytest.raises(FleetError, match=error):
        backup.store_baseline(db)
    assert modules.calls == []


@pytest.mark.parametrize(
    ("members", "change", "expected"),
    [("a", NOTE, ("auto", False, 18086)), ("a", LATER, ("manual", True, 8086)), ("ab", LATER, ("manual", False, 8086))],
)
def test_only_a_single_node_without_clients_rolls_back_within_its_swap(members, change, expected):
    db, modules = member(members=members, change=change)
    upgrade.swap(db)
    [swap] = modules.arguments("node_swap")
    assert (swap["rollback"], swap["serving"]) == expected[:2] and f":{expected[2]}/" in swap["ready"]["url"]


def test_the_temporary_port_of_a_server_without_plain_http_is_probed_with_https():
    secure = {**OPEN, "ssl": True, "certificate": "/etc/influxdb.pem"}
    db, modules = member(members="a", influxdb_legacy_address=secure)
    upgrade.swap(db)
    [swap] = modules.arguments("node_swap")
    assert swap["ready"]["url"].startswith("https://") and swap["ready"]["certificate"] == "/etc/influxdb.pem"


def test_a_failed_swap_is_recorded_but_is_no_completed_step():
    failed = {**SWAPPED, "outcome": "failed", "error": "It does not start"}
    db, _modules = member({"node_swap": failed}, fleet_swap={**SWAPPED, "outcome": "begun", "downtime": None})
    upgrade.swap(db)
    with pytest.raises(FleetError, match="does not start"):
        upgrade.require_new_version(db)
    assert db.fleet.swap["downtime"] == 1.0 and "changed" not in db.fleet.steps


@pytest.mark.parametrize("served", [True, False])
def test_a_member_that_crashed_after_it_had_served_ends_the_automatic_rollback(served):
    peer = {"fleet_steps": [], "fleet_swap": {"outcome": "failed", "served_by_new": served}}
    db, _modules = member(members="ab", peer=peer, change=LATER)
    upgrade.disable_rollback_if_served(db)
    assert bool(db.fleet.safe_state) is served


def test_a_link_to_another_users_file_is_not_written_through():
    db, modules = member({"stat": [{"stat": FILE}, {"stat": {"uid": 7}}]})
    with pytest.raises(FleetError, match="symbolic link"):
        server.restore_config(db)
    assert "copy" not in modules.names


def test_a_process_that_outlives_the_init_script_fails_the_stop():
    running = {"node": {"processes": [{"pid": 9}], "service": {"scripts": ["/etc/init.d/influxdb"]}}}
    db, _modules = member({"node_info": running})
    with pytest.raises(FleetError, match="process 9 is still running"):
        server.require_stopped(db)


def test_a_difference_is_published_before_it_fails_the_first_node():
    totals = {"totals": {"values": 1, "databases": 1}, "level": "points"}
    result = {"fingerprint": totals, "differences": ["cpu"], "difference_count": 1, "additions": []}
    db, _modules = member({"slurp": slurped(json.dumps(totals)), "influxdb_legacy_fingerprint": result}, "ab")
    verify.compare_data(db)
    with pytest.raises(FleetError, match="1 difference: cpu"):
        verify.require_same_data(db)


@pytest.mark.parametrize(
    ("record", "error"),
    [({}, "on b: none"), (DIFFERS, "on b: 1 difference"), ({**SAME, "skipped": ["x"]}, "only partly")],
)
def test_a_member_takes_the_verdict_of_the_first_node(record, error):
    db, _modules = member(members="ba", peer={"fleet_fingerprint": record})
    with pytest.raises(FleetError, match=error):
        verify.require_same_data(db)
    assert db.fleet.fingerprint == record


@pytest.mark.parametrize(
    ("node", "failure", "expected"),
    [
        (later(), {}, ["node_service", "node_record"]),
        ({**later(), "server": None}, {}, ["node_record"]),
        (later(note=NOTE), {}, []),
        (known(), {"status": "failed"}, []),
    ],
)
def test_only_the_rollback_of_a_finished_upgrade_records_the_service_again(node, failure, expected):
    db, modules = member(influxdb_legacy_node={**node, "hosts": ["a"]}, fleet_failure=failure)
    rollback.prepare_rollback(db)
    assert modules.names[1:] == expected


@pytest.mark.parametrize(("address", "copies"), [(OPEN, 0), (CLOSED, 1)])
def test_a_node_whose_swap_never_began_restarts_with_its_own_configuration(address, copies):
    stats = [{"stat": one} for one in ({"exists": False}, FILE, FILE)]
    db, modules = member({"stat": stats, "node_hold": {}}, influxdb_legacy_address=address)
    rollback.restore(db)
    assert db.restarts and "node_swap" not in modules.names and db.address["port"] == 8086
    assert [(one["src"], one["mode"]) for one in modules.arguments("copy")] == [(db.own_config, "0640")] * copies


@pytest.mark.parametrize(("change", "address"), [(NOTE, CLOSED), (NOTE, OPEN), (LATER, OPEN)])
def test_a_rollback_preserves_todays_configuration_but_not_the_temporary_one(change, address):
    db, modules = member(change=change, influxdb_legacy_address=address, direction="rollback")
    rollback.restore(db)
    [swap] = modules.arguments("node_swap")
    assert swap["preserve"] == [db.config_path] * (address is OPEN) and "roll_forward" not in swap
    assert ("command" in modules.names, db.restarts) == (change is NOTE, False)


def test_the_free_space_is_read_despite_a_login_message():
    shell = {"stdout": f"{DF}\n"}
    node = {**known(ANSWER, state={"exists": False}), "processes": []}
    results = {"shell": shell, "influxdb_legacy_info": {}, "node_package": {"source": "cache", "version": "0.7.3"}}
    facts = {"fleet_recovery": {"unfinished": None}, "fleet_target_version": "0.8.3", "ansible_forks": 5}
    db, _modules = member(results, influxdb_legacy_node=node, **facts)
    inspection.preflight(db)
    assert [one["id"] for one in db.fleet.findings] == ["migration-unchecked"]


@pytest.mark.parametrize("fails", [True, False])
def test_no_failure_rolls_back_once_clients_are_admitted(fails):
    results = {"find": {"files": [{"path": "x"}]}, "influxdb_migrated_shards": {"failed": fails, "msg": "Refused"}}
    results["slurp"] = {**slurped(json.dumps(SAME)), "source": f"/backup/{NOTE['id']}/proved.json"}
    node = later(state={"exists": True})
    db, _modules = member(
        results, influxdb_legacy_node=node, influxdb_legacy_cleanup=True, fleet_steps=["shard spaces"]
    )
    upgrade.disable_rollback(db)
    verify.compare_service(db)
    verify.record_verified(db)
    with pytest.raises(FleetError, match="Refused") if fails else nullcontext():
        verify.clean_up(db)
    assert "0.8.3 may have acknowledged writes" in db.fleet.safe_state
    assert "old shards" not in db.fleet.safe_state, "this run removes them"


@pytest.mark.parametrize(("own", "peer"), [(["changed"], []), ([], ["changed"]), ([], [])])
def test_within_0_8_the_first_member_that_serves_ends_the_rollback_of_all(own, peer):
    db, _modules = member(change=LATER, members="ab", peer={"fleet_steps": peer}, fleet_steps=own)
    db.host.hostvars["a"]["fleet_steps"] = own
    upgrade.disable_rollback_if_served(db)
    assert bool(db.fleet.safe_state) == bool(own or peer)


@pytest.mark.parametrize(("change", "has_served"), [(LATER, True), (NOTE, False)])
def test_a_resumed_run_does_not_roll_back_a_member_that_has_served(change, has_served):
    node = known(hosts="ab")
    swap = {"id": change["id"], "outcome": "swapped", "finished": True}
    swapped = {**node, "installed": change["target"], "state": {**node["state"], "swap": swap}}
    db, _modules = member(change=change, members="ab", peer={"influxdb_legacy_node": swapped})
    upgrade.begin(db)
    assert bool(db.fleet.safe_state) == has_served


def test_detection_leaves_the_readiness_probe_for_the_engine(monkeypatch):
    monkeypatch.setattr(inspection, "configured", lambda *_arguments: known())
    monkeypatch.setattr(inspection, "node_state", lambda *_arguments: {})
    monkeypatch.setattr(inspection, "record_state", lambda *_arguments: None)
    info = {"node": {"unprotected_conffiles": {}}, "files": {"/conf": {}}}
    variables = {
        "influxdb_legacy_config_path": "/conf",
        "ansible_play_hosts_all": ["a"],
        "fleet_packages": {"new": PACKAGE},
    }
    db, _modules = member({"node_info": info, "influxdb_legacy_info": ANSWER}, **variables)
    inspection.detect(db)
    assert db.ready_probe["url"] == "http://127.0.0.1:8086/ping"


@pytest.mark.parametrize(
    ("address", "is_active", "installed", "downtime"),
    [
        (CLOSED, True, "0.8.3", 180),
        (OPEN, False, "0.7.3", 180),
        (OPEN, False, "0.8.3", None),
        (OPEN, True, "0.7.3", None),
    ],
    ids=["closed", "stopped", "crashed in the migration", "serves"],
)
def test_the_next_run_counts_the_outage_of_a_run_that_was_killed(monkeypatch, address, is_active, installed, downtime):
    monkeypatch.setattr(server, "place_config", lambda *_arguments: None)
    killed, modules = member()
    monkeypatch.setattr(time, "time", lambda: 1000.0)
    upgrade.turn_clients_away(killed)

    monkeypatch.setattr(time, "time", lambda: 1180.0)
    state = {"open": modules.arguments("node_record")[-1]["open"]}
    found = {**known(), "state": state, "service": {"active": is_active}, "installed": installed}
    following, _modules = member(influxdb_legacy_node=found, influxdb_legacy_address=address)
    upgrade.note_earlier_outage(following)
    assert outage.total(following.fleet)["downtime"] == downtime


def test_a_service_that_cannot_be_held_stopped_fails_the_step():
    db, modules = member({"node_hold": {"failed": True, "msg": "It still runs"}}, influxdb_legacy_service="own")
    with pytest.raises(FleetError, match="It still runs"):
        server.hold_stopped(db)
    assert [(call["state"], call["service"]) for call in modules.arguments("node_hold")] == [("stopped", "own")]

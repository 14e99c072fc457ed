# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import json
from contextlib import nullcontext

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_legacy.steps import (
    backup,
    inspection,
    server,
    upgrade,
    verify,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb_legacy.test_node import (
    ANSWER,
    CONFIG,
    FINGERPRINT,
    LATER,
    NOTE,
    REFUSED,
    known,
    later,
    slurped,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb_legacy.test_steps import (
    CLOSED,
    OPEN,
    PACKAGE,
    SWAPPED,
    member,
)


@pytest.mark.parametrize(("node", "begins"), [(known(), True), (known(note=NOTE), False), (later(), False)])
def test_only_an_upgrade_that_begins_checks_its_packages(node, begins):
    new = {**PACKAGE, "package_version": "0.8.3", "arch": "amd64", "relations": {}, "files": [], "conffiles": {}}
    results = {"shell": {"stdout": ""}, "influxdb_legacy_info": {}, "node_install_info": {"msg": "Broken"}}
    facts = {"fleet_recovery": {"unfinished": None}, "fleet_target_version": "0.8.3", "ansible_forks": 5}
    node = {**node, "processes": [], "state": {**node["state"], "exists": False}}
    db, modules = member(results, influxdb_legacy_node=node, fleet_packages={"new": new, "old": {}}, **facts)
    inspection.preflight(db)
    checks = {"influxdb_legacy_info", "node_package", "node_install_info"}
    assert checks & set(modules.names) == (checks if begins else set())


@pytest.mark.parametrize(
    ("direction", "hosts", "findings"),
    [
        ("rollback", "ab", ["writes-since"]),
        ("rollback", "ba", []),
        ("rollback", "a", ["writes-since", "cluster-members"]),
        ("recover", "a", []),
    ],
)
def test_a_rollback_needs_every_member_and_the_first_counts_the_lost_writes(direction, hosts, findings):
    notes = {"before.json": '{"keep": []}', "cluster.json": '{"nodes": ["a", "b"]}'}
    notes.update({"config.toml": CONFIG, "fingerprint.json": json.dumps(FINGERPRINT)})

    def slurp(arguments):
        name = arguments["src"].rpartition("/")[2]
        return slurped(notes[name]) if name in notes else {"msg": "not found"}

    counted = {"fingerprint": {"totals": {"rows": 3}}}
    results = {"slurp": slurp, "find": {"matched": 2}, "influxdb_legacy_fingerprint": counted}
    results["shell"] = {"stdout": f"Filesystem\n/dev/sda 9 1 8 11% /\n{inspection.SEPARATOR}\n8\t/keep\n"}
    facts = {"influxdb_legacy_node": later(hosts=hosts), "fleet_recovery": {"unfinished": None, "last": NOTE}}
    db, modules = member(results, direction=direction, **facts)
    inspection.preflight(db)
    assert [one["id"] for one in db.fleet.findings if one["id"] != "users-restored"] == findings
    assert ("influxdb_legacy_fingerprint" in modules.names) is bool(findings)


@pytest.mark.parametrize(
    ("info", "error"), [(REFUSED, "cannot be queried"), ({**ANSWER, "version": "0.8.3"}, "reports version 0.8.3")]
)
def test_a_server_that_changed_since_detection_is_not_backed_up(info, error):
    node = known(service={"active": True, "unit_files": [], "environment_files": []})
    db, modules = member({"influxdb_legacy_info": info}, influxdb_legacy_node=node)
    with pytest.raises(FleetError, match=error):
        backup.back_up_files(db)
    assert "node_copies" not in modules.names


@pytest.mark.parametrize(("change", "modes"), [(NOTE, ["0600"]), (LATER, [])])
def test_only_a_migration_stages_a_configuration_that_keeps_clients_out(change, modes):
    db, modules = member(change=change)
    backup.stage_config(db)
    assert [one["mode"] for one in modules.arguments("copy") if "18086" in one["content"]] == modes


@pytest.mark.parametrize(("members", "note", "states"), [("a", None, ["prepared"]), ("a", NOTE, []), ("ab", None, [])])
def test_data_is_copied_in_advance_only_in_the_first_attempt_of_a_single_node(members, note, states):
    db, modules = member(members=members, influxdb_legacy_node=known(note=note))
    upgrade.precopy(db)
    assert [one["state"] for one in modules.arguments("node_swap")] == states


@pytest.mark.parametrize(("members", "states"), [("a", []), ("ab", ["started"])])
def test_a_member_that_an_interrupted_run_stopped_is_started_to_apply_its_wal(members, states):
    db, modules = member({"service": {}, "node_hold": {}}, members)
    upgrade.turn_clients_away(db)
    assert [one["state"] for one in modules.arguments("service")] == states


@pytest.mark.parametrize(
    ("members", "address", "creates"), [("ab", CLOSED, True), ("ba", CLOSED, False), ("ab", OPEN, False)]
)
def test_the_first_node_creates_and_requires_the_shard_spaces_before_clients_return(members, address, creates):
    results = {"influxdb_legacy_info": {**ANSWER, "version": "0.8.3"}, "influxdb_shard_space_info": {"spaces": []}}
    results["slurp"] = slurped(CONFIG.replace("8086", str(address["port"])))
    db, _modules = member(results, members, influxdb_legacy_node=later(note=NOTE))
    upgrade.plan_spaces(db)
    with pytest.raises(FleetError, match="No point was migrated") if creates else nullcontext():
        upgrade.verify_spaces(db)
    assert (bool(db.spaces_to_create), "shard spaces" in db.fleet.steps) == (creates, not creates)


@pytest.mark.parametrize(("address", "info", "restarts"), [(CLOSED, {"msg": "Down"}, True), (OPEN, ANSWER, False)])
def test_a_server_that_already_admits_clients_is_neither_reconfigured_nor_restarted(address, info, restarts):
    db, modules = member({"influxdb_legacy_info": info}, influxdb_legacy_address=address)
    upgrade.admit_clients(db)
    assert ([one["src"] for one in modules.arguments("copy")], db.restarts) == ([db.own_config] * restarts, restarts)


@pytest.mark.parametrize(("change", "reported"), [(NOTE, True), (LATER, False)])
def test_only_a_migration_reports_its_shards(change, reported):
    db, _modules = member(
        change=change, fleet_swap=SWAPPED, __influxdb_legacy_migration={"progress": {"shards_done": 2}}
    )
    upgrade.record_upgraded(db)
    assert db.fleet.phase_detail.endswith(", 2 shards migrated") is reported


def test_a_changed_service_fails_the_verification():
    db, _modules = member({"node_service": {"objection": "A port is closed"}})
    with pytest.raises(FleetError, match="A port is closed"):
        server.observe_service(db, "compared")


@pytest.mark.parametrize(("cleanup", "states"), [(True, []), (False, ["present"])])
def test_old_shards_are_not_removed_without_a_verified_migration(cleanup, states):
    results = {"find": {"files": []}, "influxdb_migrated_shards": {}}
    db, modules = member(results, influxdb_legacy_node=later(state={"exists": True}), influxdb_legacy_cleanup=cleanup)
    with pytest.raises(FleetError, match="no record of a complete verification") if cleanup else nullcontext():
        verify.clean_up(db)
    assert [one["state"] for one in modules.arguments("influxdb_migrated_shards")] == states


@pytest.mark.parametrize(("timeout", "responds"), [(1, False), (2, True)])
def test_a_restart_waits_for_the_server_until_the_timeout(monkeypatch, timeout, responds):
    monkeypatch.setattr("time.sleep", lambda _seconds: None)
    down = {"failed": True, "msg": "connection refused"}
    db, _modules = member({"influxdb_legacy_info": [down, down, {}]}, influxdb_legacy_ready_timeout=timeout)
    with nullcontext() if responds else pytest.raises(FleetError, match="connection refused"):
        server.await_response(db)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the steps of a migration or a join check, skip and refuse in a fresh run, a resumed run and a rollback."""

import base64
from contextlib import nullcontext
from unittest.mock import Mock

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_to_enterprise import join_rollback
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb_to_enterprise.test_migration_steps import (
    CLUSTER,
    CONTEXT,
    DIRECTORIES,
    FACTS,
    FAILED,
    IDLE,
    JOIN,
    SERVER,
    WRITING,
    copy,
    detection,
    join,
    preflight,
    rollback,
    scope,
)

EMPTY = {"databases": [], "users": []}
STORED = {**EMPTY, "users": [{"name": "ann"}]}
MOVE = {**FACTS["move"], "metadata": EMPTY, "release": "1.2.0", "copies": 2, "error": None}
VERSIONS = {"source": "1.8.10", "target": "1.2.0", "manager": "dpkg"}
RECORD = {**JOIN, "context": {**CONTEXT, **VERSIONS}, "metadata": STORED, "source": DIRECTORIES, "damaged": []}
PACKAGE = {"name": "influxdb", "arch": "amd64", "relations": {}, "files": [], "package_version": "1", "manager": "dpkg"}
ROLLBACK = {"ready": {"url": "http://a/ping"}, "rollback_ready": {"url": "http://a/ping"}, "context": {"port": 9086}}


def joined(monkeypatch, record, **planned):
    """Return the results with which a rollback reads a join, and plans this."""
    monkeypatch.setattr(rollback, "plan", lambda *_arguments: join_rollback.RollbackPlan(rollback=ROLLBACK, **planned))
    return {
        "influxdb_join_info": {"join": {**record, "configs": {"saved": "/saved.conf"}}},
        "slurp": {"content": ""},
        "influxdb_join": {"config": "/staged"},
    }


def raises(message):
    return pytest.raises(FleetError, match=message) if message else nullcontext()


@pytest.mark.parametrize(
    ("method", "record", "note", "first_phase", "metadata"),
    [
        ("copy", None, b"{}", "copy", EMPTY),
        ("copy", None, b'{"stopping": true}', "finish", STORED),
        ("join", None, b"{}", "upgrade", EMPTY),
        ("copy", RECORD, b"{}", "upgrade", STORED),
    ],
)
def test_an_interrupted_run_continues_with_its_method_and_the_stored_metadata(
    method, record, note, first_phase, metadata
):
    node = {**SERVER, "server": None, "config_error": None, "api": {"message": "Down"}, "state": {"join": record}}
    node.update(settings={**DIRECTORIES, "http": CONTEXT["http"]}, address=CONTEXT["api"])
    results = {"influxdb_cluster_info": FAILED, "slurp": {"content": base64.b64encode(note)}}
    results.update(influxdb_join_info={"join": record}, influxdb_metastore_info={"metadata": STORED})
    variables = {"groups": {"influxdb_enterprise": ["m"]}, "fleet_packages": {"new": {}}}
    db, _modules = scope(results, {"method": method}, influxdb_node=node, **variables)
    detection.detect(db)
    assert (db.fleet.phases[0], db.move["metadata"]) == (first_phase, metadata)


@pytest.mark.parametrize(
    ("facts", "is_active", "error"),
    [
        ({}, False, ""),
        ({"join": JOIN}, True, ""),
        ({"move": {"release": ""}}, True, "do not run one version"),
        ({"move": {"release": ""}, "cluster_info": FAILED}, True, "It broke"),
        ({"join": JOIN}, False, "a:8088 is stopped or no longer a member"),
        ({"join": JOIN, "cluster_info": {"members": []}}, True, "a:8088 is stopped or no longer a member"),
    ],
)
def test_a_finished_migration_needs_one_cluster_version_and_a_joined_host_must_serve(facts, is_active, error):
    db, _modules = scope({}, {"move": MOVE, **facts}, influxdb_node={"service": {"active": is_active}})
    with raises(error):
        detection.verify(db)


@pytest.mark.parametrize(
    ("direction", "record", "moved", "called"),
    [
        ("upgrade", {}, False, ["influxdb_metadata", "influxdb_info", "influxdb_info", "influxdb_transfer"]),
        ("upgrade", RECORD, False, ["influxdb_metadata"]),
        ("upgrade", RECORD, True, []),
        ("rollback", {}, True, []),
        ("rollback", RECORD, True, ["influxdb_info", "influxdb_join_info", "slurp"]),
        ("recover", RECORD, False, ["influxdb_join_info", "slurp"]),
        ("recover", RECORD, True, []),
    ],
)
def test_preflight_checks_only_the_pending_change_and_changes_nothing(monkeypatch, direction, record, moved, called):
    results = dict.fromkeys(("influxdb_metadata", "influxdb_info", "influxdb_transfer"), FAILED)
    results.update(joined(monkeypatch, record, findings=[{"id": "setting"}]))
    facts = {"move": MOVE, "join": record, "cluster_info": FAILED}
    db, modules = scope(
        results, facts, direction=direction, fleet_node={"moved": moved}, influxdb_node={**SERVER, "server": {}}
    )
    preflight.preflight(db)
    assert modules.names == called
    readers = ("influxdb_info", "influxdb_join_info", "slurp")
    assert all(arguments["dry_run"] for name, arguments in modules.calls if name not in readers)
    assert db.fleet.has_finding("setting") == (direction == "rollback" and bool(record))
    assert db.fleet.has_finding("shards-unchecked") == ("influxdb_transfer" in called)
    assert db.fleet.has_finding("join-unfinished") == (called == ["influxdb_metadata"])


@pytest.mark.parametrize(
    ("check", "users", "copies"),
    [
        ({}, [], False),
        ({"without_password": ["ann"]}, [{"created": ["ann"]}], True),
        ({"namesakes": {"ann": {}}}, [FAILED], False),
    ],
)
def test_password_hashes_are_copied_only_if_needed_and_possible(check, users, copies):
    results = {"influxdb_metadata": check, "influxdb_cluster_users": list(users)}
    db, modules = scope(results, {"move": MOVE}, fleet_node={"moved": False}, influxdb_node={**SERVER, "server": None})
    preflight.preflight(db)
    assert (db.copies_users, len(modules.arguments("influxdb_cluster_users"))) == (copies, len(users))


@pytest.mark.parametrize(("existing", "restored"), [(["app"], ["logs"]), (["app", "logs"], [])])
def test_only_databases_that_the_cluster_lacks_are_restored(existing, restored):
    results = {"influxdb_metadata": {"databases": existing}, "influxdb_cluster_restore": {}}
    facts = {"move": {**MOVE, "backup_bytes": {"app": 9, "logs": 5}}, "influxd_ctl": "/ctl"}
    variables = {"fleet_node": {"moved": False, "version": "1.8.10"}, "influxdb_node": {**SERVER, "server": None}}
    db, modules = scope(results, facts, **variables)
    preflight.preflight(db)
    assert (db.restore["databases"], db.fleet.node.get("disk_needed")) == (restored, 5 if restored else None)
    assert [one["database"] for one in modules.arguments("influxdb_cluster_restore") if one["dry_run"]] == restored


@pytest.mark.parametrize(("old", "checked"), [({}, FAILED), ({"path": "/old.deb"}, {"path": "/old.deb"})])
def test_a_join_searches_for_the_rollback_package_unless_one_is_given(monkeypatch, old, checked):
    names = ("host", "port", "unknown_disk", "package", "cluster", "data")
    checks = Mock(**{f"{name}_findings.return_value": [] for name in names})
    monkeypatch.setattr(preflight, "join_checks", checks)
    results = {"node_package": FAILED, "influxdb_join_info": {"checks": {}}, "influxdb_writers_info": IDLE}
    results.update(node_install_info={}, influxdb_info={}, influxdb_cluster_member={})
    results["node_start_info"] = {"not_ready": "status 403"}
    node = {**SERVER, "package": PACKAGE, "version": "1.8.10", "directories": [], "server": {"metadata": EMPTY}}
    node["settings"] = {**DIRECTORIES, "http": CONTEXT["http"]}
    directories = {**DIRECTORIES, "handoff_dir": "/hh"}
    facts = {"data_node": {**CONTEXT, "directories": directories, "files": [], "diff": "", "findings": []}}
    variables = {"fleet_packages": {"new": PACKAGE, "old": old}, "__influxdb_to_enterprise_peers": {"results": []}}
    db, modules = scope(results, facts, influxdb_node=node, fleet_rollback_package=old.get("path", {}), **variables)
    preflight.check_join(db)
    assert db.fleet.has_finding("ready-probe")
    assert checks.package_findings.call_args.args[-1] == checked
    assert all(
        one["dry_run"] for one in modules.arguments("node_package") + modules.arguments("influxdb_cluster_member")
    )


def test_a_join_begins_despite_writes_that_are_accepted():
    db, modules = scope({"influxdb_writers_info": WRITING, "node_service": {}}, fleet_accept=["clients-writing"])
    join.begin_join(db)
    assert [one["state"] for one in modules.arguments("node_service")] == ["recorded"]


@pytest.mark.parametrize("copies_users", [False, True])
@pytest.mark.parametrize(
    ("missing", "accept", "error"),
    [([], [], ""), (["ann"], [], "not copied: ann"), (["ann"], ["password-missing"], "")],
)
def test_a_join_omits_users_only_if_that_is_accepted(copies_users, missing, accept, error):
    results = {"influxdb_cluster_users": {}, "influxdb_metadata": {"without_password": missing}}
    db, modules = scope(results, {"move": MOVE, "copies_users": copies_users}, fleet_accept=accept)
    with raises(error):
        join.import_metadata(db)
    assert modules.names[:-1] == (["influxdb_cluster_users"] if copies_users else [])


@pytest.mark.parametrize(("stored", "error"), [(EMPTY, ""), (STORED, "during this run: user ann")])
def test_a_server_is_not_retired_with_metadata_that_was_not_copied(stored, error):
    with raises(error):
        copy.require_same_metadata(scope({"influxdb_metastore_info": {"metadata": stored}}, {"move": MOVE})[0])


@pytest.mark.parametrize(("starts", "error"), [(True, ""), (False, r"1\.8\.10 does not start .*: Bad key")])
def test_a_rollback_is_refused_if_the_server_would_not_start(monkeypatch, starts, error):
    results = joined(monkeypatch, {**RECORD, "package": PACKAGE})
    results["influxdb_rehearsal"] = {"starts": starts, "problem": "Bad key"}
    node = {**SERVER, "service": {"name": "influxdb", "user": "influxdb", "environment_files": []}}
    db, modules = scope(results, influxdb_node=node)
    with raises(error):
        rollback.test_server_start(db)
    assert modules.arguments("influxdb_rehearsal")[0]["staged_config"] == "/staged"


@pytest.mark.parametrize("config", [None, "password = 'secret'"])
def test_the_servers_configuration_goes_only_to_the_node(monkeypatch, config):
    db, modules = scope(joined(monkeypatch, {**RECORD, "phase": "started"}, config=config))
    rollback.prepare_rollback(db)
    (call,) = modules.arguments("influxdb_join")
    assert (call["state"], call["rollback"]) == ("prepared", {**ROLLBACK, "config": config})
    assert db.data_node == {**RECORD["context"], "port": 9086}
    assert "secret" not in str(db.host.facts)


def test_a_rollback_is_not_prepared_without_the_configurations(monkeypatch):
    db, modules = scope({**joined(monkeypatch, RECORD), "slurp": FAILED})
    with raises(r"/saved\.conf cannot be read: It broke"):
        rollback.prepare_rollback(db)
    assert "influxdb_join" not in modules.names


@pytest.mark.parametrize(("cluster", "states"), [(CLUSTER, ["data_node"]), ({**CLUSTER, "members": []}, [])])
def test_a_resumed_rollback_does_not_start_a_data_node_that_has_left(cluster, states):
    db, modules = scope({"influxdb_join": {}, "influxdb_cluster_member": {}}, {"cluster_info": cluster})
    rollback.compare_replicas(db)
    assert [one["state"] for one in modules.arguments("influxdb_join")] == states

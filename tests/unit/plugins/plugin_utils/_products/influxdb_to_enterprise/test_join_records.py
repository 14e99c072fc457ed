# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records and module options of a join, and the findings about its packages."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_to_enterprise import (
    join_checks,
    join_facts,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_to_enterprise.steps import (
    copy,
    join,
    rollback,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb_to_enterprise.test_migration_conditions import (
    MOVE,
    RECORD,
    raises,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb_to_enterprise.test_migration_steps import (
    CONTEXT,
    DIRECTORIES,
    HTTP,
    SAME,
    SERVER,
    scope,
)

DEB = {"manager": "dpkg", "name": "influxdb-data", "package_version": "1.2.0-1"}
ARCHIVE = {"manager": "archive", "files": ["/usr/bin/influxd"]}
NEEDS = "A join of this server needs the data node as a file: "


@pytest.mark.parametrize(
    ("manager", "package", "messages"),
    [
        ("dpkg", DEB, []),
        ("dpkg", ARCHIVE, []),
        ("dpkg", {}, [NEEDS + "deb or tar archive"]),
        ("rpm", DEB, [NEEDS + "rpm or tar archive"]),
        ("archive", DEB, [NEEDS + "tar archive"]),
        ("rpm", {**ARCHIVE, "files": ["/usr/bin/influxd-meta"]}, ["The archive has no influxd"]),
    ],
)
def test_the_package_must_fit_the_host(monkeypatch, manager, package, messages):
    monkeypatch.setattr(join_checks, "check", lambda *_arguments: [])
    node = {"version": "1.8.10", "service": {"active": False}, "package": {"manager": manager}, "resume": None}
    assert [finding["message"] for finding in join_checks.input_findings(node, package, {})] == messages


def test_an_unfinished_upgrade_and_an_unusable_configuration_refuse_a_join(monkeypatch):
    monkeypatch.setattr(join_checks, "check", lambda *_arguments: [])
    node = {"version": "1.8.9", "service": {"active": False}, "package": DEB, "resume": {"target": "1.8.10"}}
    findings = join_checks.input_findings(node, DEB, {"error": "Bad TOML"})
    assert [finding["id"] for finding in findings] == ["swap-unfinished", "join-config"]


@pytest.mark.parametrize(("old_package", "ids"), [({"source": "cache"}, []), ({"msg": "None"}, ["join-package"])])
def test_only_the_conflicts_with_the_oss_package_are_ignored(monkeypatch, old_package, ids):
    checked = []
    monkeypatch.setattr(join_checks, "of_installation", lambda installation, _new: checked.append(installation) or [])
    relations = ["conflicts with influxdb", "breaks influxdb (<< 2)", "conflicts with influxdb-client"]
    installation = {
        "unmet": [{"relation": relation} for relation in relations],
        "displaced": [{"name": "influxdb"}, {"name": "influxdb-client"}],
    }
    findings = join_checks.package_findings(installation, DEB, "influxdb", old_package)
    assert checked == [{"unmet": [{"relation": relations[2]}], "displaced": [{"name": "influxdb-client"}]}]
    assert [finding["id"] for finding in findings] == ids


@pytest.mark.parametrize(
    ("phase", "damaged", "ids"),
    [
        ("started", [], ["member-silent"]),
        ("replacing", ["/d"], ["rollback-removed"]),
        ("leaving", [], ["join-unfinished"]),
    ],
)
def test_only_an_intact_join_is_resumed(phase, damaged, ids):
    earlier = [{"id": "shard-copies-missing"}, {"id": "shard-copy-single"}, {"id": "member-silent"}]
    findings = join_checks.resume_findings(earlier, {**RECORD, "phase": phase, "damaged": damaged}, MOVE, 2)
    assert [finding["id"] for finding in findings] == ids


@pytest.mark.parametrize(("free", "expected"), [(200, {"d1:8088": 180, "a:8088": 90}), (None, {})])
def test_a_rebalance_gets_the_free_space_of_all_data_nodes_or_of_none(free, expected):
    kinds = {"m:8091": "meta", "d1:8088": "data", "a:8088": "data"}
    cluster = {"members": [{"kind": kind, "address": address} for address, kind in kinds.items()]}
    peers = {"m": {"free": None}, "d1": {"free": free}, "old": {"free": 100}}
    assert join_facts.free_space(peers, cluster, {name: {} for name in peers}, "old", "a:8088") == expected


def test_the_new_package_and_those_that_it_replaces_are_staged():
    def stage(arguments):
        return {"path": f"/stage/{arguments['name']}.deb", "name": arguments["name"], "version": "1", "sha256": "0"}

    service = {"name": "influxdb", "group": 7}
    server = {**SERVER, "version": "1.8.10", "package": DEB, "service": service, "settings": {"http": HTTP}}
    https = {**HTTP, "https": True, "certificate": "/own.pem"}
    facts = {
        "move": MOVE,
        "data_node": {**CONTEXT, "hostname": "a", "directories": DIRECTORIES, "http": https},
        "replaced_packages": [{"name": "influxdb", "version": "1.8.10"}],
    }
    packages = {"new": {**DEB, "version": "1.2.0", "path": "/new.deb", "sha256": "0"}}
    variables = {"influxdb_node": server, "fleet_packages": packages, "fleet_plan_node": {"backup_id": "j"}}
    db, _modules = scope({"node_package": stage}, facts, **variables)
    join.stage_packages(db)
    assert db.fleet.staged_detail == "influxdb-data.deb, influxdb.deb"
    assert [package["name"] for package in (db.plan["package"], *db.plan["old_packages"])] == [DEB["name"], "influxdb"]
    assert db.plan["ready"] == {
        "url": "https://127.0.0.1:8086/ping",
        "version": "",
        "timeout": 600,
        "certificate": "/own.pem",
    }
    assert db.plan["rollback_ready"] == {"url": "http://127.0.0.1:8086/ping", "version": "1.8.10", "timeout": 600}


@pytest.mark.parametrize(("objection", "last_call"), [("", "influxdb_join"), ("A port closed", "node_service")])
def test_a_join_is_verified_only_with_the_same_service(objection, last_call):
    results = {"influxdb_metadata": {}, "node_service": {"objection": objection}, "influxdb_join": {"seconds": 2.0}}
    db, modules = scope(results, {"move": MOVE, "join": RECORD})
    with raises(objection):
        join.finish_join(db)
    assert modules.names[-1] == last_call


@pytest.mark.parametrize(("ssl", "host"), [(True, "a"), (False, "127.0.0.1")])
def test_the_restored_server_is_compared_with_its_own_directories(ssl, host):
    context = {**CONTEXT, "api": {"host": "a", "ssl": ssl}, "directories": {**DIRECTORIES, "handoff_dir": "/hh"}}
    db, modules = scope({"influxdb_compare": {"comparison": SAME}}, {"data_node": context, "join": RECORD})
    rollback.verify_restored_data(db)
    [call] = modules.arguments("influxdb_compare")
    assert (call["data_nodes"], call["data_dir"], call["accept"]) == ([{"host": host}], "/d", ["values-extra"])
    assert (db.fleet.fingerprint, db.fleet.swap["outcome"]) == (SAME, "rolled_back")


def test_the_size_of_the_transfer_is_known_after_staging():
    results = {"influxdb_metadata": {}, "influxdb_transfer": {"progress": {"shards_total": 3}}}
    db, modules = scope(results, {"move": MOVE})
    copy.prepare_cluster(db)
    assert db.fleet.staged_detail == "databases: 0, shards: 3"
    assert modules.arguments("influxdb_transfer")[0]["dry_run"]

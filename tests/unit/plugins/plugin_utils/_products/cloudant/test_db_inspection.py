# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the role cloudant_db detects on a node, and what its preflight asks and reports."""

from __future__ import annotations

import base64

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db import compatibility, product
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.product import (
    footprint,
    rollback_footprint,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.steps import (
    couchdb,
    detection,
    maintenance,
)

from .test_db_steps import NO_RESPONSE, NODE, NODES, node, server

INSTALLATION = {
    "package": {"upstream": "3.2.2", "manager": "dpkg"},
    "state": {"installation": None, "lock": None, "backups": [], "open": {}},
    "disk": {"state_dir": {"free": 1}},
    "unprotected_conffiles": {},
}


@pytest.mark.parametrize(
    ("installed", "writer", "has_rollback_ini", "accept", "misreads"),
    [
        ("3.2.2", "3.3.1", False, [], False),
        ("2.3.1", "3.3.1", True, [], True),
        ("3.3.1", "3.5.2", False, [], True),
        ("3.3.1", "3.5.2", True, [], False),
        ("2.3.1", "3.5.2", False, ["data-stranded"], False),
    ],
)
def test_an_older_version_misreads_newer_files(installed, writer, has_rollback_ini, accept, misreads):
    db, _modules = node({"stat": {"stat": {"exists": has_rollback_ini}}}, fleet_accept=accept)
    assert detection._misreads(db, installed, writer) is misreads


@pytest.mark.parametrize(("unnamed", "name"), [([], None), (["a"], "couchdb@configured")])
def test_the_erlang_name_comes_from_vm_args_only_where_the_api_hides_it(monkeypatch, unnamed, name):
    monkeypatch.setattr(detection, "node_state", lambda *_arguments: {"name": "sound", "latest": ""})
    monkeypatch.setattr(detection, "record_state", lambda *_arguments: None)
    vm_args = {"results": [{"content": base64.b64encode(b"-name couchdb@configured")}]}
    db, modules = node({"cloudant_node_info": server("ok")}, __cloudant_db_vm_args=vm_args)
    db.installation = {"node": INSTALLATION}
    db.cluster_hosts = ["a"]
    db.unnamed_hosts = unnamed
    detection.detect(db)
    assert modules.arguments("cloudant_node_info")[0].get("name") == name
    assert (db.fleet.node["version"], db.node["resume"]) == ("3.2.2", {})


@pytest.mark.parametrize(
    ("nodes", "pages", "called"),
    [
        (NODES, [], ["cloudant_copies_info", "cloudant_maintenance", "command"]),
        (NODES, [NO_RESPONSE], ["cloudant_copies_info", "command"]),
        (NODES[:1], [], ["cloudant_copies_info"]),
    ],
)
def test_preflight_tries_maintenance_mode_only_as_a_dry_run(nodes, pages, called):
    db, modules = node({"cloudant_copies_info": NO_RESPONSE, "cloudant_maintenance": NO_RESPONSE, "command": {}})
    db.node = {**NODE, "nodes": nodes, "server": server("ok")}
    db.config = {"files": [{"path": "local.ini", "content": "", "writable": True}]}
    db.balancer_pages = pages
    couchdb.check_maintenance(db)
    assert modules.names == called
    assert modules.arguments("cloudant_copies_info")[0]["sample"]
    assert all(arguments["dry_run"] for arguments in modules.arguments("cloudant_maintenance"))
    assert db.fleet.findings[0]["id"] == "copies-unread"


@pytest.mark.parametrize(("result", "is_admitted"), [({}, False), (NO_RESPONSE, True)])
def test_a_withdrawal_counts_only_if_maintenance_mode_was_set(result, is_admitted):
    db, _modules = node({"cloudant_maintenance": result})
    db.admitted = True
    maintenance.withdraw(db)
    assert db.admitted is is_admitted
    assert bool(db.fleet.outage) is not is_admitted


def test_a_rejected_node_is_stopped_if_a_frozen_peer_rules_out_maintenance_mode():
    db, modules = node({"cloudant_maintenance": {**NO_RESPONSE, "reason": "node-down"}, "node_hold": {}})
    db.admitted = True
    maintenance.withdraw(db)
    assert (modules.names[-1], db.admitted) == ("node_hold", False)


@pytest.mark.parametrize(("source", "ids"), [("3.2.2", ["configuration-repeated"]), ("3.3.0", [])])
def test_a_repeated_key_blocks_only_where_its_value_changes(source, ids):
    files = [{"path": "/etc/local.ini", "content": "[log]\nlevel = info\nlevel = debug\n"}]
    assert [finding["id"] for finding in compatibility.behavior_findings(files, source, "3.3.1")] == ids


@pytest.mark.parametrize(
    ("code", "connected", "expected"),
    [
        (200, ["a", "b"], ("ok", "")),
        (200, ["a"], ("degraded", "Not connected to b")),
        (404, ["a"], ("degraded", "/_up returns 404 nolb")),
    ],
)
def test_health(code, connected, expected):
    membership = {"cluster_nodes": ["a", "b"], "all_nodes": connected}
    assert product.health({"server": {"up": {"code": code, "status": "nolb"}, "membership": membership}}) == expected


@pytest.mark.parametrize("nodes", [NODES, NODES[:1]])
def test_the_plan_announces_maintenance_mode_only_for_a_member(nodes):
    facts = {"fleet_node": {"version": "3.3.1"}, "fleet_request": {"target_version": "3.5.2"}}
    announced = "\n".join(footprint({**facts, "cloudant_db_node": {"nodes": nodes}}))
    assert ("maintenance mode" in announced) is (len(nodes) > 1)
    assert "password hashes" in announced


@pytest.mark.parametrize(("source", "edits_hashes"), [("3.3.1", True), ("3.4.3", False)])
def test_the_plan_of_a_rollback_announces_its_edits(source, edits_hashes):
    facts = {"fleet_node": {}, "fleet_recovery": {"last": {"source": source, "target": "3.5.2"}}}
    announced = "\n".join(rollback_footprint(facts))
    assert "Ends the settings of 00-dbfleet-rollback.ini" in announced
    assert ("password hashes" in announced) is edits_hashes


@pytest.mark.parametrize("announce", [footprint, rollback_footprint])
@pytest.mark.parametrize(
    ("manager", "version", "restarts"), [("rpm", "3.4.3", True), ("rpm", "3.3.3", False), ("dpkg", "3.4.3", False)]
)
def test_the_plan_announces_the_restart_of_nouveau(announce, manager, version, restarts):
    node = {"version": version, "package_manager": manager}
    last = {"source": "3.3.1", "target": version}
    facts = {"fleet_node": node, "fleet_request": {"target_version": "3.5.2"}, "fleet_recovery": {"last": last}}
    assert ("couchdb-nouveau" in "\n".join(announce(facts))) is restarts

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight from the modules' results: a run passes, and no longer does when any one of them is removed, emptied or garbled."""

from __future__ import annotations

import base64
import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.metadata import read_info
from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import objection
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import blocking_findings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.installation import of_repositories
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb import node as nodes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb import verification
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.preflight import node_findings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.steps import (
    data,
    lost_metadata,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.responses import Transport, client_of
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb import test_node as known
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb.test_steps import server

CRASHES = (AttributeError, KeyError, TypeError, ValueError)
"""The engine reports an exception in preflight as the error detect-failed."""


def servers(data_nodes, meta_nodes):
    """Return the response of 0.11.1 to SHOW SERVERS."""
    series = []
    for name, hosts in (("data_nodes", data_nodes), ("meta_nodes", meta_nodes)):
        rows = [[number, f"{host}:8086", f"{host}:8088"] for number, host in enumerate(hosts, 1)]
        series.append({"name": name, "columns": ["id", "http_addr", "tcp_addr"], "values": rows})
    return json.dumps({"results": [{"series": series}]})


def members(response, version="0.11.1"):
    """Return what influxdb_info makes of a response to SHOW SERVERS."""
    transport = Transport({"|SHOW DATABASES": ['{"results":[{}]}'], "|SHOW SERVERS": [response]}, version)
    return {**known.ANSWER, **read_info(client_of(transport), ["members"], False)}


RESULTS = {
    "node_info": {**known.LOOK, "package": {**known.LOOK["package"], "version": "0.11.1-1", "upstream": "0.11.1"}},
    "config": known.slurped(known.CONFIG),
    "influxdb_info": members(servers("a", "a")),
    "shard_info": known.OF_RAFT,
    "merge": {"findings": []},
    "rollback_package": {"source": "cache", "version": "0.11.1-1"},
}


def stops(results):
    """Return the ids of the findings that stop an upgrade to 1.4.3."""
    node = nodes.configured(results["node_info"], results["config"], "/srv/influxdb.toml")
    node = nodes.add_server_info(node, results.get("influxdb_info"), results.get("shard_info"), "", known.WISHES)
    findings = node_findings(node, "1.4.3", {}, results.get("merge", {}), results.get("rollback_package", {}))
    return [item["id"] for item in blocking_findings(findings, [])]


def variants():
    """Spoil each result as a whole, and then each part that the checks read."""
    # An empty file is a valid configuration. If it names other directories than the server uses, their scan shows that.
    yield from (variant for variant in evidence.spoiled(RESULTS) if str(variant) != "config emptied")
    parts = {
        "node_info": ["package", "service"],
        "influxdb_info": ["version", "metadata", "members"],
        "shard_info": ["metastore", "shards", "owners", "disk"],
        "rollback_package": ["version"],
    }
    for result, names in parts.items():
        for variant in evidence.spoiled(RESULTS[result], names):
            yield evidence.Variant(f"{result}.{variant.name}", variant.way, {**RESULTS, result: variant.sources})


def test_the_complete_evidence_passes():
    assert stops(RESULTS) == []


@pytest.mark.parametrize("variant", list(variants()), ids=str)
def test_spoiled_evidence_stops_the_upgrade(variant):
    try:
        ids = stops(variant.sources)
    except CRASHES:
        ids = ["detect-failed"]
    assert ids


@pytest.mark.parametrize(
    ("response", "expected"),
    [
        pytest.param(servers("abc", "abc"), ["metastore-cluster"], id="three nodes"),
        pytest.param(servers("ab", "a"), ["metastore-cluster"], id="one meta node"),
        pytest.param(servers("a", "abc"), ["metastore-cluster"], id="one data node"),
        pytest.param(servers("a", "b"), [], id="standalone, with a new host name"),
        pytest.param(servers("", "a"), ["members-unchecked"], id="no data node"),
        pytest.param('{"results":[{}]}', ["members-unchecked"], id="no rows"),
        pytest.param("", ["members-unchecked"], id="no body"),
        pytest.param(evidence.NOISE, ["members-unchecked"], id="garbled"),
        pytest.param('{"results":[{"error":"timeout"}]}', ["members-unchecked"], id="error"),
    ],
)
def test_only_the_server_can_show_that_it_is_standalone(response, expected):
    assert stops({**RESULTS, "influxdb_info": members(response)}) == expected


def test_a_member_of_a_cluster_gets_no_other_finding():
    node = nodes.configured(RESULTS["node_info"], RESULTS["config"], "/srv/influxdb.toml")
    node = nodes.add_server_info(node, members(servers("abc", "abc")), known.OF_RAFT, "", known.WISHES)
    findings = node_findings(node, "1.4.3", {}, {"findings": []}, {"msg": "no rollback package"})
    assert [item["id"] for item in findings] == ["metastore-cluster"]


def test_later_versions_are_not_asked_for_members():
    assert not {"members", "members_error"} & set(members("", "0.12.2"))


def test_a_data_node_is_not_upgraded_as_a_single_server():
    info = {**known.ANSWER, "version": "1.3.9-c1.3.9"}
    assert "metastore-cluster" in stops({**RESULTS, "influxdb_info": info, "shard_info": known.SHARDS})


def test_a_failed_query_of_the_repositories_is_an_error():
    [error] = of_repositories({"failed": True, "msg": "MODULE FAILURE"})
    assert (error["id"], error["severity"]) == ("package-unchecked", "error")


USERS = {"users": [{"name": "root", "admin": True, "grants": {}}], "databases": [], "password_digests": {}}


@pytest.mark.parametrize(
    ("snapshots", "expected"),
    [
        ({"is_due": True, "users": {"snapshot": USERS, "current": USERS}}, []),
        ({"is_due": True, "users": {"snapshot": USERS}}, ["access-unchecked"]),
        ({"is_due": True, "users": {"current": USERS}}, ["access-unchecked"]),
        ({"is_due": False, "users": {}}, []),
    ],
)
def test_a_restore_needs_the_users_of_both_sides(snapshots, expected):
    node = {"settings": {"data_dir": "/d", "requires_login": True}}
    findings = verification.restore_findings({"restore_problem": "", "taken": "then", **snapshots}, node)
    assert [item["id"] for item in blocking_findings(findings, [])] == expected


def test_a_rollback_to_raft_db_needs_the_current_metadata():
    db, _modules = server({"stat": {"stat": {"exists": False}}})
    lost_metadata.check_finished(db, {"id": "id", "source": "0.11.1", "target": "1.4.3"})
    assert [(item["id"], item["severity"]) for item in db.fleet.findings] == [("metastore-unchecked", "blocker")]


@pytest.mark.parametrize(
    ("unseen", "expected"),
    [([], []), (["open_files"], [("data-unchecked", "blocker")]), (["wal_segments"], [("not-checked", "info")])],
)
def test_what_the_data_check_could_not_see_is_reported(unseen, expected):
    check = {"damage": [], "unserved": [], "not_compared": [], "snapshot": {"mode": "link"}, "unseen": unseen}
    assert [(item["id"], item["severity"]) for item in verification.data_findings(check, "")] == expected


def verify_without_snapshot(fingerprint, **variables):
    """Return the objection to a change whose backup has only this fingerprint.json."""
    totals = {"databases": 1, "values": 1}
    compared = {"fingerprint": {"totals": totals}, "differences": [], "difference_count": 0, "additions": []}
    stored = {"failed": True, "msg": "file not found"}
    if fingerprint is not None:
        stored = {"content": base64.b64encode(fingerprint.encode()).decode()}
    results = {
        "influxdb_data_verify": {"needs_fingerprint": True, "comparison": {}},
        "slurp": stored,
        "influxdb_fingerprint": compared,
    }
    db, _modules = server(results, **variables)
    return objection(data.compare(db, "/backup"))


def fingerprint_of(level):
    return json.dumps({"level": level, "totals": {"databases": 1, "values": 1}})


@pytest.mark.parametrize("level", ["points", "metadata"])
def test_a_fingerprint_of_the_requested_level_verifies_a_change(level):
    assert verify_without_snapshot(fingerprint_of(level), fleet_verify_level=level) == ""


@pytest.mark.parametrize("fingerprint", [None, "", "{}", evidence.NOISE, fingerprint_of("metadata")])
def test_a_lost_baseline_is_a_decision_for_the_operator(fingerprint):
    assert "verification-partial" in verify_without_snapshot(fingerprint)

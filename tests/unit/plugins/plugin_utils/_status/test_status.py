# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Node status, its table, and the selection of hops."""

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import not_checked, unknown
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._status.hops import select_hops
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._status.node import node_status, objections
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._status.table import table

HOPS = ["1.8.10", "1.12.4"]
CHANGE = {"id": "influxdb-1.3.9-1.8.10", "source": "1.3.9", "target": "1.8.10"}
STAGED = [{"name": "influxdb", "version": "1.3.9-1"}]
NODE = {"service": {"active": True, "name": "db"}, "server": {"version": "x"}, "package": {"name": "influxdb"}}
COUCHDB = {"up": {"code": 200}, "membership": {"cluster_nodes": ["a", "b"], "all_nodes": ["a"]}}


def status(version, name="a", role="influxdb", node=None, last=None, container=None, **state):
    facts = {
        "inventory_hostname": name,
        "fleet_role": role,
        "fleet_node": {"product": "influxdb", "version": version, "cluster": name[0]} if version else {},
        "fleet_recovery": {"last": last},
        "fleet_runtime": container,
        f"{role}_node": {**NODE, **(node or {})},
    }
    return node_status(facts, {"staged": [], **state}, {})


@pytest.mark.parametrize(
    ("role", "node", "health", "detail"),
    [
        ("influxdb", {"server": None, "api": {"message": "401"}}, "unknown", "401"),
        ("influxdb", {"server": None, "service": {"active": False, "name": "db"}}, "down", "db is not running"),
        ("influxdb_enterprise", {"member": {"id": 1}, "problems": ["b is down."]}, "degraded", "b is down"),
        ("cloudant_db", {"server": COUCHDB}, "degraded", "Not connected to b"),
        ("cloudant_db", {"server": {"up": {"code": 404, "status": "maintenance_mode"}}}, "degraded", "maintenance"),
        ("cloudant_lb", {"mark": {"keepalived": True}}, "degraded", "out of service"),
    ],
)
def test_health(role, node, health, detail):
    found = status("1.8.10", role=role, node=node)
    assert found["health"] == health
    assert detail in found["health_detail"]


@pytest.mark.parametrize(("verdict", "health"), [("healthy", "ok"), ("starting", "ok"), ("unhealthy", "degraded")])
def test_the_engines_health_is_shown(verdict, health):
    node = status("1.8.10", container={"health": verdict, "selection": {"name": "db"}})
    assert (node["health"], node["container_health"]) == (health, verdict)
    assert f"as {verdict}" in table([node])


def test_rollback_needs_a_backup_and_the_old_package():
    assert status("1.8.10", last=CHANGE, staged=STAGED)["rollback_to"] == "1.3.9"
    assert not status("1.8.10", node={"rollback_obstacle": "format"}, last=CHANGE, staged=STAGED)["rollback_to"]
    assert "not staged" in status("1.8.10", last=CHANGE)["rollback_detail"]
    assert "no backup" in status("1.8.10", staged=STAGED)["rollback_detail"]
    assert "cannot be" in status("1.1.0", last={"id": "cloudant_db-1.0.0.5-1.1.0"})["rollback_detail"]


def test_table():
    text = table([status("0.11.1"), *(status("", name, unreachable=True, msg="No route") for name in "bc")])
    rows = [" ".join(line.split()) for line in text.splitlines()]
    assert rows[1:3] == ["a - influxdb 0.11.1 ok ? no no ? 1.8.10 > 1.12.4", "b - ? ? unreachable ? ? ? ? ?"]
    assert rows[-1] == "b, c: No route."


@pytest.mark.parametrize(
    ("node", "expected"),
    [
        (status("0.11.1"), HOPS),
        (status(""), HOPS),
        (status("1.8.10"), HOPS[1:]),
        (status("1.8.10", unfinished=["not verified"]), HOPS),
        (status("1.8.10", unfinished=["locked"], lock_target="1.12.4"), HOPS[1:]),
        (status("1.12.4", unfinished=["not verified"]), HOPS[1:]),
        (status("1.12.4"), []),
    ],
)
def test_remaining_hops(node, expected):
    assert select_hops([node], HOPS) == {"a": expected}


def test_a_cluster_takes_a_hop_together():
    nodes = [status("0.11.1", "a1"), status("1.8.10", "a2"), status("1.12.4", "a3"), status("1.12.4", "b")]
    assert select_hops(nodes, HOPS) == {"a1": HOPS, "a2": HOPS, "a3": HOPS[1:], "b": []}


def test_a_hop_is_a_full_version():
    with pytest.raises(FleetError, match="full versions"):
        select_hops([], ["1.8"])


def test_a_converted_node_can_return_to_the_package_of_another_name():
    node = {"package": {"name": "influxdb2"}, "api": {"reason": None}}
    change = {"id": "influxdb_to_2-1.3.9-2.7.12", "source": "1.3.9"}
    found = status("2.7.12", role="influxdb2", node=node, last=change, staged=STAGED)
    assert (found["health"], found["rollback_to"]) == ("ok", "1.3.9")
    assert found["route"] == [{"version": "2.9.1", "path": "influxdb2", "playbook": "influxdb"}]


def test_an_empty_influxdb_2_is_down():
    found = status(
        "2.9.1", role="influxdb2", node={"server": None, "api": {"reason": "empty", "message": "It is empty"}}
    )
    assert (found["health"], found["health_detail"]) == ("down", "It is empty")


@pytest.mark.parametrize(
    ("findings", "failure", "survives", "expected"),
    [
        ([], {}, True, []),
        ([not_checked("a password", "no file")], {}, True, []),
        ([unknown("storage-unchecked", "the files", "no access", "look")], {}, None, ["storage-unchecked"]),
        ([], {"msg": "The module failed"}, None, ["restart-unchecked"]),
    ],
)
def test_a_check_without_evidence_is_shown_and_is_no_pass(monkeypatch, findings, failure, survives, expected):
    monkeypatch.setattr(
        "ansible_collections.dbfleet.upgrade.plugins.plugin_utils._status.drift._next_start", lambda _node: []
    )
    facts = {
        "inventory_hostname": "a",
        "fleet_role": "influxdb",
        "fleet_node": {"product": "influxdb", "version": "1.8.10"},
        "fleet_recovery": {},
        "fleet_state": {"name": "consistent", "installed": "1.8.10", "running": "1.8.10", "is_sound": True},
        "fleet_findings": findings,
        "influxdb_node": NODE,
    }
    node = node_status(facts, {"staged": []}, failure)
    assert (node["survives_restart"], objections(node)) == (survives, expected)
    assert ("Could not check" in table([node])) == bool(findings or failure)


@pytest.mark.parametrize(("name", "has_advice"), [("/x/00-dbfleet-rollback.ini", True), ("/x/influxdb.dbfleet", False)])
def test_weak_password_hashing_comes_with_its_remedy(name, has_advice):
    text = " ".join(table([status("1.8.10", footprint=[{"kind": "file", "name": name}])]).split())
    assert text.count(name) == 1
    assert ("run cleanup on all members" in text) is has_advice

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Node selection, and the inventory entries of hosts with both nodes."""

from __future__ import annotations

from types import MappingProxyType
from typing import Any

import pytest
import yaml

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise import instances, node
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._status.node import node_status
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb_enterprise.test_node import (
    STATE,
    absent,
    look,
    seen,
)

BOTH = MappingProxyType(seen(look("meta"), look("data")))
CUSTOM_SERVICE = seen(look("meta"), look("data", processes=[{"service": False}]))
META = {"ansible_host": "db", "fleet_instance": "meta", "fleet_state_dir": "/state/meta"}
DATA = {"ansible_host": "db", "fleet_instance": "data", "fleet_state_dir": "/state/data"}


def detect(variables, info=BOTH, data_host="host"):
    members = [
        {"kind": kind, "address": address, "tcp_address": address, "version": "1.8.10-c1.1.2"}
        for kind, address in (("meta", "host:8091"), ("data", f"{data_host}:8088"))
    ]
    found = instances.kind_of(info, variables.get("fleet_instance", ""), variables.get("fleet_state_dir", "/state"))
    return node.in_cluster({**found, "version": "1.1.2"}, {"members": members, "leader": ""}, [])


def findings(inventory, info=BOTH, target="1.2.0", direction="upgrade", selected=""):
    """Return the findings of the inventory's first host."""
    hostvars = {name: {**variables, "inventory_hostname": name} for name, variables in inventory.items()}
    found = detect(next(iter(inventory.values())), info)
    return instances.instance_findings(found, list(inventory), hostvars, target, direction, selected)


@pytest.mark.parametrize(
    ("both", "kind"),
    [
        (seen(look("meta"), absent("data")), "meta"),
        (seen(absent("meta"), look("data", serves=False)), "data"),
        # One package with the programs of both, as somebody may have made it.
        (seen(look("meta", service=False, serves=False), look("data")), "data"),
        (seen(look("meta"), look("data", serves=False)), "meta"),
    ],
)
def test_the_installed_or_running_node_is_selected(both: dict[str, Any], kind: str) -> None:
    found = instances.kind_of(both)
    assert (found["kind"], found["package"]["name"], found["state"]) == (kind, f"influxdb-{kind}", STATE)


def test_a_host_without_a_node_is_refused():
    with pytest.raises(FleetError, match="influxdb_enterprise_package"):
        instances.kind_of(seen(absent("meta"), absent("data")))


@pytest.mark.parametrize("info", [BOTH, CUSTOM_SERVICE])
@pytest.mark.parametrize("direction", ["upgrade", "rollback"])
@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({}, ("combined-host", "error")),
        ({"fleet_instance": "data", "ansible_host": "::1"}, ("combined-host", "error")),
        (META, ("node-unlisted", "blocker")),
    ],
)
def test_a_single_entry_is_refused_with_entries_that_pass(info, direction, variables, expected):
    [found] = findings({"db": variables}, info, direction=direction)
    assert (found["id"], found["severity"]) == expected
    entries = yaml.safe_load("\n".join(found["remedy"].split("`")[1::2]))
    assert [one["ansible_host"] for one in entries.values()] == [variables.get("ansible_host", "db")] * 2
    assert findings(entries, info) == findings(dict(reversed(entries.items())), info) == []


def test_an_entry_for_another_machine_does_not_count():
    assert findings({"a": META, "b": {**DATA, "ansible_host": "other"}})
    assert findings({"a": {**META, "fleet_machine": "1"}, "b": {**DATA, "fleet_machine": "2"}})


def test_a_run_may_select_one_node():
    assert [one["severity"] for one in findings({"db": META}, selected="meta")] == ["warning"]
    assert findings({"db": DATA}, target="1.1.2") == findings({"db": META}, direction="recover") == []


def test_an_unrelated_server_beside_a_meta_node_is_ignored():
    assert not detect({}, CUSTOM_SERVICE, "elsewhere")["combined"]


def test_two_nodes_cannot_share_a_package():
    info = seen(look("meta"), {**look("data"), "package": look("meta")["package"]})
    assert "both belong to the package" in findings({"a": META, "b": DATA}, info)[0]["message"]
    assert findings({"a": META, "b": {**DATA, "influxdb_enterprise_package": "custom-data"}}, info) == []


def test_the_status_does_not_show_one_node_for_both():
    facts = {"inventory_hostname": "db", "fleet_role": "influxdb_enterprise", "fleet_recovery": {}}
    status = node_status({**facts, "fleet_node": {"version": "1.1.2"}, "influxdb_enterprise_node": detect({})}, {}, {})
    assert (status["health"], status["version"]) == ("unknown", "")
    assert "db-data: {" in status["health_detail"]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a meta or data node is detected, and which version it is taken to run."""

import base64

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise import (
    instances,
    peers,
    product,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise.node import (
    changes_to_verify,
    running_version,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise.steps import detection
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb_enterprise.test_node import (
    absent,
    look,
    seen,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb_enterprise.test_steps import (
    HEALTHY,
    MEMBER,
    node,
    record,
)

CONFIG = {"content": base64.b64encode(b'[http]\nbind-address = ":9086"').decode()}
PROCESS = {"service": True, "deleted": False}


@pytest.mark.parametrize(
    ("files", "calls"), [({"/etc/influxdb/influxdb.conf": CONFIG}, ["node_info"]), ({}, ["node_info", "slurp"])]
)
def test_the_configuration_is_read_unless_node_info_has_returned_it(monkeypatch, files, calls):
    info = {**seen({**absent("meta"), "unprotected_conffiles": {}}, look("data")), "files": files}
    db, _modules = node()
    requests = {}

    def call(module, **arguments):
        name = getattr(module, "name", module).rpartition(".")[2]
        requests[name] = arguments
        return {"node_info": info, "slurp": CONFIG}[name]

    monkeypatch.setattr(db.host, "call", call)
    monkeypatch.setattr(db.host, "slurp", lambda path: call("slurp", src=path))
    detection.inspect_node(db)
    assert list(requests) == calls
    assert (db.node["kind"], db.node["address"]) == ("data", {"host": "a", "port": 9086})
    assert [requests["node_info"][key] for key in ("package", "program", "service", "others")] == [
        "influxdb-meta",
        "influxd-meta",
        "influxdb-meta",
        [{"package": "influxdb-data", "program": "influxd", "service": "influxdb"}],
    ]


def test_a_node_has_the_version_that_it_runs_although_another_is_installed():
    own = record(processes=[{**PROCESS, "deleted": True}], combined=False, runs_both=False)
    results = {"influxdb_cluster_info": {**HEALTHY, "leader": "m:8089"}}
    db, _modules = node(results, own, fleet_packages={"new": {}}, groups={"all": ["a"]})
    detection.inspect_cluster(db)
    assert (own["version"], db.node["version"], db.fleet.node["version"]) == ("1.1.2", "1.2.5", "1.2.5")


@pytest.mark.parametrize(
    ("processes", "member", "expected"),
    [
        ([PROCESS], MEMBER, "1.3.0-c1.3.0"),
        ([{**PROCESS, "deleted": True}], MEMBER, MEMBER["version"]),
        ([{**PROCESS, "service": False}], MEMBER, None),
        ([PROCESS], {}, None),
    ],
)
def test_the_reported_version_counts_only_if_the_binary_was_replaced(processes, member, expected):
    assert running_version({"processes": processes, "member": member, "installed": "1.3.0-c1.3.0"}) == expected


@pytest.mark.parametrize(("swap_of_b", "verified"), [({}, []), ({"outcome": "swapped"}, ["a", "b"])])
def test_a_change_of_revision_is_verified_after_the_last_data_node(swap_of_b, verified):
    change = "influxdb_cluster-1.2.0_1-1.2.0_2"
    plan = {"nodes": [{"name": name, "backup_id": change, "state": "upgrade"} for name in "mab"]}
    hostvars = {
        "m": {"influxdb_enterprise_node": {"kind": "meta"}},
        "a": {"influxdb_enterprise_node": {"kind": "data"}, "fleet_swap": {"outcome": "swapped"}},
        "b": {"influxdb_enterprise_node": {"kind": "data"}, "fleet_swap": swap_of_b},
    }
    assert changes_to_verify(["m", "a", "b"], hostvars, plan) == [{"host": name, "id": change} for name in verified]


def test_an_unknown_instance_is_refused():
    with pytest.raises(FleetError, match="fleet_instance is 'both'"):
        instances.kind_of(seen(look("meta"), look("data")), "both")


def test_the_candidates_stay_peers_if_the_cluster_does_not_respond():
    assert peers.peers({"msg": "no response"}, [], [{"kind": "meta"}]) == [{"kind": "meta"}]


@pytest.mark.parametrize(
    ("member", "problems", "expected"),
    [
        (MEMBER, [], ("ok", "")),
        (MEMBER, ["A.", "B."], ("degraded", "A. B.")),
        ({}, [], ("unknown", "The cluster does not list this node")),
        ({}, ["A."], ("unknown", "A.")),
    ],
)
def test_only_a_member_has_a_known_health(member, problems, expected):
    assert product.health({"member": member, "problems": problems}) == expected

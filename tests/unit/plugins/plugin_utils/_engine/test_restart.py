# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which runs check the next start, and with what."""

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps.restart import check_start
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.configuration import needs_of
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.scope import InfluxDB
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.steps.restart import predict_restart
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

NODE = {
    "version": "1.8.10",
    "package": {},
    "kind": "meta",
    "installed": "1.8.10-c1.8.10",
    "config_path": "/etc/a.conf",
    "service": {"name": "db", "user": "db", "pid": 7, "active": True, "environment_files": []},
    "settings": {
        "meta_dir": "/meta",
        "http": {"host": "10.0.0.1", "address": "10.0.0.1:1", "https": True, "certificate": "/c", "key": "/k"},
    },
}


@pytest.mark.parametrize(
    ("role", "direction", "target", "is_sound", "checks"),
    [
        ("influxdb", "status", "", True, True),
        ("influxdb", "rollback", "", True, True),
        ("influxdb", "upgrade", "1.12.4", True, False),
        ("influxdb2", "upgrade", "2.9.1", True, True),
        ("influxdb_enterprise", "upgrade", "1.12.4", True, True),
        ("influxdb_enterprise", "upgrade", "1.8.10", True, False),
        ("influxdb_enterprise", "upgrade", "1.12.4", False, False),
        ("influxdb_enterprise", "recover", "", True, False),
    ],
)
def test_an_unmet_need_is_a_blocker(role, direction, target, is_sound, checks):
    fleet, modules = scripted(
        Fleet,
        {"node_start_info": {"problems": ["/k does not exist"], "subjects": ["missing|/k"], "not_ready": ""}},
        direction=direction,
        fleet_role=role,
        fleet_target_version=target,
        fleet_node={"version": "1.8.10"},
        fleet_state={"is_sound": is_sound},
        fleet_recovery={"last": {"id": "x"}},
        **{f"{role}_node": NODE},
    )
    check_start(fleet)
    assert [(one["id"], one["severity"]) for one in fleet.findings] == [("start-needs", "blocker")] * checks
    given = [[one[key] for key in ("read", "write", "key", "hosts")] for one in modules.arguments("node_start_info")]
    assert given == [[["/etc/a.conf"], ["/meta"], "/k", ["10.0.0.1"]]] * checks


@pytest.mark.parametrize(("locked", "expected"), [(False, ["restart-fails"]), (True, [])])
def test_status_tries_a_start_of_1_x_unless_a_run_is_under_way(locked, expected):
    facts = {"influxdb_node": NODE, "fleet_state": {"is_sound": True}, "fleet_recovery": {"locked": locked}}
    db, _modules = scripted(InfluxDB, {"influxdb_rehearsal": {"problem": "no types.db"}}, direction="status", **facts)
    predict_restart(db)
    assert [one["id"] for one in db.fleet.findings] == expected


@pytest.mark.parametrize(("etc", "expected"), [("/opt/c/etc/", ["/opt/c/data", "/log"]), ("/etc/couchdb", ["/log"])])
def test_couchdbs_relative_paths_count_where_its_installation_is_known(etc, expected):
    files = [{"path": "a.ini", "content": "[couchdb]\ndatabase_dir = ./data\n[log]\nwriter = file\nfile = /log\n"}]
    assert needs_of(files, etc)["write"] == expected


def probed(role, direction="upgrade", node=None, **facts):
    """Return the ids of the findings and the probes that were sent, if the server fails any probe."""
    address = {"host": "10.0.0.1", "port": 1, "ssl": True}
    variables = {
        "fleet_role": role,
        "fleet_target_version": "1.12.4",
        "fleet_node": {"version": "1.8.10", "product": "any"},
        "fleet_state": {"is_sound": True},
        "fleet_recovery": {"last": {"id": "x"}},
        f"{role}_node": {**NODE, "server": {"version": "1.8.10"}, **(node or {})},
        "cloudant_db_local_address": address,
        "cloudant_lb_ready_probe": {"url": "https://10.0.0.1:1/_up"},
        "influxdb_legacy_ready_probe": {"url": "https://10.0.0.1:1/ping"},
        **facts,
    }
    results = {"node_start_info": {"problems": [], "not_ready": "status 403, version not given"}}
    fleet, modules = scripted(Fleet, results, direction=direction, **variables)
    check_start(fleet)
    probes = [call["ready"] for call in modules.arguments("node_start_info") if call.get("ready")]
    return [one["id"] for one in fleet.findings], probes


@pytest.mark.parametrize(
    ("role", "path", "header"),
    [
        ("influxdb", "/ping", None),
        ("influxdb2", "/ping", None),
        ("influxdb_enterprise", "/status", ""),
        ("influxdb_legacy", "/ping", None),
        ("cloudant_db", "/", "Server"),
        ("cloudant_lb", "/_up", None),
    ],
)
def test_preflight_tries_the_readiness_probe(role, path, header):
    ids, [probe] = probed(role)
    assert (ids, probe["url"], probe.get("header")) == (["ready-probe"], f"https://10.0.0.1:1{path}", header)


@pytest.mark.parametrize(
    "situation",
    [
        {"direction": "rollback"},
        {"node": {"resume": {"id": "x"}}},
        {"node": {"service": {**NODE["service"], "active": False}}},
        {"fleet_findings": [{"id": "api-tls", "severity": "error"}]},
        {"fleet_usage": {"uses": [], "sources": ["the counters"]}},
    ],
)
def test_no_probe_is_sent_if_the_server_may_be_down_or_has_passed_it(situation):
    _ids, probes = probed("influxdb", **situation)
    assert not probes

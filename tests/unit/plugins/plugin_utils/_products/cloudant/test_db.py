# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import json
from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.config import own_settings
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import changes as node_changes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import checks
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db import (
    balancers,
    compatibility,
    configuration,
    detection,
    formats,
    health,
    preflight,
    verification,
    weatherreport,
)

ETC = "/opt/couchdb/etc"
LOOK: dict[str, Any] = {
    "package": {"manager": "dpkg", "version": "3.3.3~bookworm", "upstream": "3.3.3", "arch": "amd64"},
    "service": {"name": "couchdb", "exists": True, "active": True, "restart": {"prevented": [], "differs": []}},
    "state": {"swap": None, "lock": None, "backups": []},
    "disk": {"state_dir": {"free": 10**9}},
}
ANSWER: dict[str, Any] = {"version": "3.3.3", "name": "couchdb@10.0.0.1", "up": {"status": "ok", "code": 200}}
NOTE = {"id": "couchdb-3.3.3-3.4.3", "from": "3.3.3", "to": "3.4.3", "node": "couchdb@10.0.0.1"}
NODES = [{"host": f"10.0.0.{number}", "port": 5984} for number in (1, 2, 3)]
HOSTS = ["db1", "db2", "db3"]
HEALTHY: dict[str, Any] = {
    "problems": [],
    "names": ["couchdb@10.0.0.1", "couchdb@10.0.0.2"],
    "nodes": [{"host": one["host"], "reached": True, "name": f"couchdb@{one['host']}"} for one in NODES],
    "databases": [
        {"name": "a", "security": {"admins": {"names": ["x"]}}, "disk_format": 8},
        {"name": "b", "security": {}, "disk_format": 8},
    ],
}


def node(answer: dict[str, Any] | None = None, note: dict[str, Any] | None = None, **look: Any) -> dict[str, Any]:
    answered = ANSWER if answer is None else answer
    return detection.node_record({**LOOK, **look}, answered, note or {}, HOSTS, NODES, "couchdb")


def ini(text: str, *, writable: bool = True) -> dict[str, Any]:
    return {"path": f"{ETC}/local.ini", "content": text, "writable": writable}


def slurped(text: str) -> dict[str, Any]:
    return {"content": base64.b64encode(text.encode()).decode()}


def ids(findings: list[dict[str, str]]) -> list[tuple[str, str]]:
    return [(one["id"], one["severity"]) for one in findings]


def found(one: dict[str, Any], cluster: dict[str, Any] | None = None, **changes: Any) -> list[tuple[str, str]]:
    values = {"target": "3.4.3", "excused": [], "balancers": [{"backends": []}], **changes}
    return ids(preflight.preflight(one, cluster=HEALTHY if cluster is None else cluster, **values))


def test_each_member_url_comes_from_its_own_variables() -> None:
    hostvars = {
        "db1": {"ansible_host": "10.0.0.1"},
        "db2": {"ansible_host": "10.0.0.2", "cloudant_db_host": "db2.lan", "cloudant_db_port": "6984"},
        "db3": {},
    }
    assert detection.addresses(["db1", "db2", "db3"], hostvars, 5984) == [
        {"host": "10.0.0.1", "port": 5984},
        {"host": "db2.lan", "port": 6984},
        {"host": "db3", "port": 5984},
    ]


def test_a_member_has_the_erlang_name_that_was_read_of_it() -> None:
    hostvars: dict[str, Any] = {"db1": {}, "db2": {}}
    found = detection.addresses(["db1", "db2"], hostvars, 5984, ["cloudant@db1.lan", ""])
    assert found == [{"host": "db1", "port": 5984, "name": "cloudant@db1.lan"}, {"host": "db2", "port": 5984}]


def test_a_node_whose_change_began_may_be_without_its_service() -> None:
    assert found(node(answer={"msg": "no"}, note=NOTE, service={**LOOK["service"], "exists": False})) == []


@pytest.mark.parametrize(
    ("way_back", "expected"),
    [
        ({"source": "file", "version": "3.3.3~bookworm"}, []),
        ({"msg": "no source has it"}, [("rollback-none", "blocker")]),
    ],
)
def test_unavailable_rollback_is_detected(way_back: dict[str, Any], expected: list[tuple[str, str]]) -> None:
    assert ids(checks.rollback_package_findings(way_back)) == expected


def test_custom_settings_in_packaged_files_are_detected_in_advance() -> None:
    said = """??5?????? c /opt/couchdb/etc/local.ini
missing     /opt/couchdb/etc/default.d/README
??5??????   /opt/couchdb/etc/default.ini
"""
    found = configuration.edited_default_findings({"stdout": said}, ETC)
    assert (
        ids(found) == [("default-changed", "warning")] and "/opt/couchdb/etc/default.ini is not" in found[0]["message"]
    )
    assert configuration.edited_default_findings({"stdout": said.replace("default.ini", "x.ini")}, ETC) == []
    assert configuration.edited_default_findings({"msg": "no dpkg"}, ETC) == []
    packaged, edit = "[chttpd]\nport = 5984\n", "[chttpd]\nauthentication_handlers = x\n"
    files = [{"path": f"{ETC}/default.ini", "content": packaged + edit}]
    [lost] = configuration.edited_default_findings({"stdout": said}, ETC, files, packaged)
    assert (lost["severity"], lost["message"].rpartition(": ")[2]) == ("blocker", "[chttpd] authentication_handlers")
    files.append({"path": f"{ETC}/local.ini", "content": edit})
    assert configuration.edited_default_findings({"stdout": said}, ETC, files, packaged) == found


@pytest.mark.parametrize("name", ["default.ini", "default.d/10-filelog.ini"])
def test_an_edited_file_whose_replacement_is_unknown_blocks_while_its_settings_count(name: str) -> None:
    verified = {"stdout": f"??5?????? c {ETC}/{name}"}
    files = [{"path": f"{ETC}/{name}", "content": "[log]\nlevel = debug\n"}]
    assert ids(configuration.edited_default_findings(verified, ETC, files)) == [("default-changed", "blocker")]
    files.append({**files[0], "path": f"{ETC}/local.ini"})
    assert ids(configuration.edited_default_findings(verified, ETC, files)) == [("default-changed", "warning")]


REPORT = """['couchdb@10.0.0.1'] [crit] Bad rpc call executing check weatherreport_check_disk: nodedown
['couchdb@10.0.0.1'] [error] Rebuilding this node will leave the following shards with only one live copy: metrics
['couchdb@10.0.0.1'] [warning] 2 live shards for Db metrics.
['couchdb@10.0.0.2'] [notice] Data directory is not mounted with 'noatime'.
"""


def test_weatherreport_is_judged_by_its_lines() -> None:
    found = weatherreport.weatherreport_findings({"rc": 1, "stdout": REPORT})
    assert ids(found) == [("weatherreport", "blocker"), ("weatherreport", "warning")]
    assert "[error] of couchdb@10.0.0.1: Rebuilding this node" in found[0]["message"]
    assert "Bad rpc call" in found[1]["message"]
    assert found[1]["message"].endswith("[warning] of couchdb@10.0.0.1: 2 live shards for Db metrics")


def test_a_long_list_of_weatherreport_is_cut() -> None:
    lines = "".join(f"['a@b'] [warning] {number} {'x' * 500}\n" for number in range(9))
    [found] = weatherreport.weatherreport_findings({"stdout": lines})
    assert len(found["message"]) < 700 and found["message"].endswith("and 6 more")


@pytest.mark.parametrize(
    "result",
    [
        {"rc": 0, "stdout": "No diagnostic messages to report."},
        {"rc": 1, "stdout": "['couchdb@10.0.0.2'] [notice] Data directory is not mounted with 'noatime'."},
        {"msg": "[Errno 2] No such file or directory: b'weatherreport'"},
    ],
)
def test_what_weatherreport_accepts_is_no_finding(result: dict[str, Any]) -> None:
    assert weatherreport.weatherreport_findings(result) == []


def test_node_record_reflects_the_reported_state() -> None:
    one = node()
    assert (one["version"], one["name"], one["resume"]) == ("3.3.3", "couchdb@10.0.0.1", {})
    assert detection.summary(one, {}, "east", 3)["rank"] == 3
    assert node(answer={"reason": "unreachable", "msg": "x"})["version"] == "3.3.3"


@pytest.mark.parametrize("running", ["3.3.3", "3.4.3"])
def test_a_change_under_way_resumes_from_where_it_began_and_comes_first(running: str) -> None:
    one = node(answer={**ANSWER, "version": running}, note=NOTE)
    assert (one["version"], one["running"]) == ("3.3.3", running)
    assert detection.summary(one, {}, "east", 3)["rank"] == -1
    change = {"id": NOTE["id"], "source": "3.3.3", "target": "3.4.3"}
    assert detection.recovery_state(one)["unfinished"] == {**change, "one_way": False}
    assert detection.recovery_state(node(note={**NOTE, "one_way": True}))["unfinished"]["one_way"]
    assert health.own_name(one) == ["couchdb@10.0.0.1"]


@pytest.mark.parametrize(
    ("swap", "under_way"),
    [
        (None, False),
        ({"id": "couchdb-3.3.3-3.4.3", "finished": False}, True),
        ({"id": "couchdb-3.3.3-3.4.3", "finished": True, "outcome": "failed"}, True),
        ({"id": "couchdb-3.3.3-3.4.3", "finished": True, "outcome": "swapped"}, False),
        ({"id": "influxdb-1.3.9-1.4.3", "finished": False}, False),
    ],
)
def test_a_swap_that_did_not_end_is_a_change_under_way(swap: dict[str, Any] | None, under_way: bool) -> None:
    one = node(state={**LOOK["state"], "swap": swap})
    assert bool(one["resume"]) is under_way


def test_the_last_change_is_the_one_that_brought_the_version() -> None:
    backups = ["couchdb-3.2.1-3.3.3", "couchdb-3.3.3-3.4.3", "influxdb-1.3.9-1.4.3"]
    one = node(state={**LOOK["state"], "backups": backups})
    assert detection.recovery_state(one)["last"] == {"id": "couchdb-3.2.1-3.3.3", "source": "3.2.1", "target": "3.3.3"}
    assert detection.recovery_state(node())["last"] is None


def test_healthy_node_of_a_complete_cluster_has_no_findings() -> None:
    assert found(node()) == []


def would_start(**changes: list[str]) -> dict[str, Any]:
    return {**LOOK["service"], "restart": {**LOOK["service"]["restart"], **changes}}


def problem(id_: str, *nodes: str) -> dict[str, Any]:
    return {**HEALTHY, "problems": [{"id": id_, "message": "m. What to do: w.", "nodes": list(nodes), "databases": []}]}


@pytest.mark.parametrize(
    ("one", "changes", "expected"),
    [
        (node(service={**LOOK["service"], "exists": False}), {}, ("service-unknown", "error")),
        (node(service={**LOOK["service"], "active": False}), {}, ("service-not-running", "error")),
        (node(service=would_start(prevented=["its unit is masked"])), {}, ("restart-prevented", "error")),
        (node(service=would_start(differs=["as another user"])), {}, ("restart-differs", "blocker")),
        (
            node(answer={"reason": "credentials", "msg": "no"}),
            {"cluster": {"msg": "401"}},
            ("api-credentials", "error"),
        ),
        (node(answer={"msg": "no"}), {}, ("api-unreachable", "error")),
        (node(), {"cluster": {"msg": "nobody answers"}}, ("cluster-unchecked", "error")),
        (node(), {"cluster": problem("member-down", "couchdb@10.0.0.3")}, ("member-down", "error")),
        (node(), {"cluster": problem("in-maintenance", "couchdb@10.0.0.1")}, ("in-maintenance", "error")),
        (node(), {"cluster": problem("shard-copy-single")}, ("shard-copy-single", "blocker")),
        (node(answer={**ANSWER, "product": "cloudant"}), {}, ("product-differs", "error")),
        (node(), {"balancers": []}, ("balancer-none", "warning")),
        (node(), {"balancers": [{"msg": "401"}]}, ("balancer-unreachable", "error")),
        (node(note={**NOTE, "to": "3.4.2"}), {}, ("swap-unfinished", "error")),
    ],
)
def test_blockers_are_found(one: dict[str, Any], changes: dict[str, Any], expected: tuple[str, str]) -> None:
    assert found(one, **changes) == [expected]


@pytest.mark.parametrize("target", ["", "3.4.2"])
def test_an_interrupted_change_is_rolled_back_whatever_the_target_version(target: str) -> None:
    assert found(node(note=NOTE), target=target, direction="rollback") == []


def test_only_a_node_being_resumed_may_be_down() -> None:
    excused = ["couchdb@10.0.0.1"]
    for id_ in ("in-maintenance", "member-down", "shard-copies-missing"):
        assert found(node(), problem(id_, "couchdb@10.0.0.1"), excused=excused) == []
        assert found(node(), problem(id_, "couchdb@10.0.0.1", "couchdb@10.0.0.2"), excused=excused) == [(id_, "error")]
    assert found(node(), problem("membership-differs", "couchdb@10.0.0.1"), excused=excused) != []


def test_unresponsive_node_is_identified_by_address() -> None:
    silent = problem("member-unreached", "10.0.0.1")
    silent["nodes"] = [{"host": "10.0.0.1", "reached": False}, *HEALTHY["nodes"][1:]]
    assert found(node(), silent, excused=["couchdb@10.0.0.1"]) == []
    two = problem("member-unreached", "10.0.0.1", "10.0.0.2")
    two["nodes"] = [{"host": f"10.0.0.{number}", "reached": False} for number in (1, 2)] + HEALTHY["nodes"][2:]
    assert found(node(), two, excused=["couchdb@10.0.0.1"]) == [("member-unreached", "error")]


def test_exempt_nodes_are_collected_from_all_cluster_hosts() -> None:
    hostvars = {"db1": {"cloudant_db_node": node(note=NOTE)}, "db2": {"cloudant_db_node": node()}, "db3": {}}
    assert health.excused(node(), hostvars) == ["couchdb@10.0.0.1"]


def test_settings_are_read_as_couchdb_reads_them() -> None:
    files = [
        ini("; a comment\n[couchdb]\nmaintenance_mode = true\n[chttpd]\nbind_address = any\n"),
        ini("[couchdb]\nuuid = x = y\n"),
        ini("[couchdb]\nmaintenance_mode = false\n"),
    ]
    assert configuration.setting(files, "couchdb", "maintenance_mode") == "false"
    assert configuration.setting(files[:2], "couchdb", "maintenance_mode") == "true"
    assert configuration.setting(files, "couchdb", "uuid") == "x = y"
    assert configuration.setting(files, "couchdb", "nothing") is None


@pytest.mark.parametrize(
    ("settings", "url"),
    [
        ("", "http://127.0.0.1:5984/"),
        ("bind_address = 0.0.0.0", "http://127.0.0.1:5984/"),
        ("bind_address = any\nport = 5985", "http://127.0.0.1:5985/"),
        ("bind_address = 10.0.0.1", "http://10.0.0.1:5984/"),
        ("bind_address = fd00::1", "http://[fd00::1]:5984/"),
    ],
)
def test_the_node_itself_is_queried_where_it_listens(settings: str, url: str) -> None:
    here = configuration.listens_at([ini(f"[chttpd]\n{settings}\n")])
    probe = configuration.ready_probe(here, "3.4.3", 600)
    assert (probe["url"], probe["version"], probe["field"], probe["header"]) == (url, "3.4.3", "version", "Server")


def test_a_single_node_needs_no_balancer_and_reports_downtime() -> None:
    one = {**node(), "nodes": NODES[:1]}
    assert found(one, balancers=[]) == found(one) == [("node-alone", "info")]


@pytest.mark.parametrize(
    ("result", "expected"),
    [
        ({"seen": {"balancers": [{"stats_url": "u", "server": "db1", "status": "UP"}]}}, []),
        ({"seen": {"balancers": [{"stats_url": "u", "server": None, "status": None}]}}, []),
        ({"seen": {"balancers": [{"stats_url": "u", "server": "db1", "status": "DOWN"}]}}, ["balancer-server-down"]),
        ({"seen": {"balancers": [{"stats_url": "u", "server": "db1", "status": "MAINT"}]}}, ["balancer-server-down"]),
        ({"reason": "match", **FleetError("None is", remedy="w").fields()}, ["balancer-server"]),
        ({"reason": "check", **FleetError("L4OK", remedy="w").fields()}, ["balancer-check"]),
        ({"reason": "no-effect", "msg": "x"}, ["maintenance-unsure"]),
        ({"reason": "unreachable", "msg": "x"}, []),
    ],
)
def test_maintenance_blockers_are_found_in_advance(result: dict[str, Any], expected: list[str]) -> None:
    findings = balancers.drain_findings(result)
    assert ids(findings) == [(id_, "error") for id_ in expected]
    assert "What to do" not in "".join(one["message"] + one["remedy"] for one in findings)


@pytest.mark.parametrize(
    ("settings", "vm_args", "target", "expected"),
    [
        ("[admins]\na = x\n", "-setcookie other\n", "3.4.3", []),
        ("[admins]\n; a = x\n", "", "3.4.3", ["administrator-none"]),
        ("", "", "2.3.1", []),
        ("[admins]\na = x\n", "-setcookie monster\n", "3.4.3", ["cookie-monster"]),
        ("[admins]\na = x\n", "-setcookie 'monster'\n", "3.2.0", ["cookie-monster"]),
        ("[admins]\na = x\n", "-setcookie monster\n", "3.1.2", []),
    ],
)
def test_startup_blockers_are_found(settings: str, vm_args: str, target: str, expected: list[str]) -> None:
    found = compatibility.start_findings({"files": [ini(settings)], "vm_args": vm_args}, target)
    assert ids(found) == [(id_, "error") for id_ in expected]


@pytest.mark.parametrize(
    ("former", "target", "kept"),
    [
        ("3.3.3", "3.5.0", True),
        ("2.3.1", "3.4.0", True),
        ("3.3.3", "3.3.4", False),
        ("3.4.3", "3.5.0", False),
        ("3.5.0", "3.5.1", False),
        ("3.5.0", "3.3.3", False),
    ],
)
def test_new_version_is_pinned_to_formats_the_old_one_reads(former: str, target: str, kept: bool) -> None:
    settings = own_settings.FORMATS_TEXT if kept else ""
    told = formats.conversion_findings(former, target)
    assert ids(told) == [("format-one-way", "warning")] * former.startswith("2")
    assert formats.is_unreadable(former, target) == kept
    # Written behind what was there, it counts, and the way back is open.
    files = [ini("[couchdb]\nwrite_xxhash_checksums = true\n" + settings)]
    assert ids(formats.written_format_findings(files, former, target)) == []


@pytest.mark.parametrize(
    ("settings", "refused"),
    [
        ("", "Without write_xxhash_checksums = false and upgrade_hash_on_auth = false, CouchDB"),
        ("[couchdb]\nwrite_xxhash_checksums = false\n", "Without upgrade_hash_on_auth = false, CouchDB"),
        (
            "[couchdb]\nwrite_xxhash_checksums = true\n[chttpd_auth]\nupgrade_hash_on_auth = false\n",
            "Without write_xxhash",
        ),
    ],
)
def test_no_rollback_where_the_former_version_could_not_read_what_was_written(settings: str, refused: str) -> None:
    (found,) = formats.written_format_findings([ini(settings)], "3.3.3", "3.5.0")
    assert (found["id"], found["severity"]) == ("data-format", "error")
    assert refused in found["message"]


ASKED = "[notice] 2026-12-17T19:51:33.706354Z couchdb@db2 <0.5783.0> 1dac62b657 {} 10.0.0.9 undefined GET {} 200 ok 5\n"


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ([("undefined", "/_up")], []),
        ([("undefined", "/")], [("balancer-check", "blocker")]),
        ([("undefined", "/"), ("undefined", "/_up")], []),
        ([("undefined", "/_up")] + [("undefined", "/")] * 10, [("balancer-check", "blocker")]),
        ([("db2:5984", "/")], []),
        ([], []),
    ],
)
def test_a_check_of_another_page_is_seen_in_the_log(
    lines: list[tuple[str, str]], expected: list[tuple[str, str]]
) -> None:
    """The lines come from a real 3.3.3 behind HAProxy 2.6."""
    log = "".join(ASKED.format(*line) for line in lines)
    assert ids(balancers.health_check_findings({"stdout": "cut off 200 ok\n" + log})) == expected
    assert balancers.health_check_findings({"rc": 1, "msg": "no such file"}) == []


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, []),
        ({"files": [ini("[couchdb]\nuuid = b\n")]}, ["configuration-elsewhere"]),
        ({"files": [ini("[couchdb]\nuuid = \n")]}, []),
        ({"files": []}, ["configuration-locked"]),
        ({"files": [ini("[couchdb]\nuuid = a\n", writable=False)]}, ["configuration-locked"]),
        ({"shards": FleetError("401", remedy="w").fields()}, ["copies-unread"]),
    ],
)
def test_a_configuration_that_would_fail_in_the_middle_is_found(changes: dict[str, Any], expected: list[str]) -> None:
    usual: dict[str, Any] = {
        "files": [ini("[couchdb]\nuuid = a\n")],
        "shards": {"copies": {}},
    }
    one = node(answer={**ANSWER, "uuid": "a"})
    assert ids(configuration.configuration_findings(one, etc=ETC, **{**usual, **changes})) == [
        (id_, "error") for id_ in expected
    ]


@pytest.mark.parametrize(
    ("releases", "tells"), [(["3.3.3", "3.4.3"], True), (["2.3.1", "3.4.3"], False), (["2.0.0"], False)]
)
def test_replicas_are_queried_locally_if_the_version_requires_it(releases: list[str], tells: bool) -> None:
    nodes = [{"reached": True, "api_version": release} for release in releases]
    assert health.exposes_shards({"nodes": [*nodes, {"reached": False}]}) is tells


def test_what_was_verified_is_reported() -> None:
    assert verification.verified_summary({"pairs": 0, "sole_copies": 0}) == "no databases to compare"
    assert verification.verified_summary({"pairs": 4, "sole_copies": 0}) == "verified 4 replica pairs"
    both = verification.verified_summary({"pairs": 4, "sole_copies": 2})
    assert both == "verified 4 replica pairs, 2 unreplicated shards"


@pytest.mark.parametrize(
    ("answer", "words"),
    [
        ({**ANSWER, "up": {"status": "maintenance_mode"}, "version": "3.4.3"}, ""),
        ({**ANSWER, "up": {"status": "maintenance_mode"}}, "The node runs 3.3.3 after the change"),
        ({**ANSWER, "version": "3.4.3"}, "/_up reports ok"),
        ({"msg": "refused"}, "does not respond: refused"),
    ],
)
def test_node_returns_to_service_only_in_the_expected_state(answer: dict[str, Any], words: str) -> None:
    told = health.restart_error(answer, "3.4.3")
    assert words in told
    assert bool(words) == bool(told)


@pytest.mark.parametrize(
    ("answer", "serves"),
    [
        ({**ANSWER, "version": "3.4.3"}, True),
        (ANSWER, False),
        ({**ANSWER, "version": "3.4.3", "up": {"status": "nolb"}}, False),
        ({"msg": "refused"}, False),
    ],
)
def test_node_is_in_service_when_all_balancers_route_to_it(answer: dict[str, Any], serves: bool) -> None:
    assert (health.not_serving(answer, "3.4.3") == "") is serves


def test_missing_marker_is_none() -> None:
    assert node_changes.read_note({"msg": "not found"}) == {}
    assert node_changes.read_note(slurped(json.dumps(NOTE))) == NOTE


@pytest.mark.parametrize(
    ("noted", "now", "refused"),
    [
        ({"a": 8, "b": 8}, {"a": 8, "b": 8}, ""),
        ({"a": 8, "b": 7}, {"a": 8, "b": 8}, "b has files of format 8"),
        ({"a": 8}, {"a": 8, "new": 8}, ""),
        ({"a": 8}, {"a": 8, "new": 9}, "new has files of format 9"),
        ({}, {"a": 8}, "were not recorded"),
        ({"a": None}, {"a": 8}, "were not recorded"),
    ],
)
def test_an_older_version_is_given_no_format_that_it_need_not_know(
    noted: dict[str, Any], now: dict[str, int], refused: str
) -> None:
    cluster = {
        **HEALTHY,
        "databases": [{"name": name, "security": {}, "disk_format": value} for name, value in now.items()],
    }
    told = formats.format_findings({"formats": noted}, cluster)
    assert [one["id"] for one in told] == (["data-format"] if refused else [])
    assert refused in "".join(one["message"] for one in told)


@pytest.mark.parametrize(
    ("answer", "reached", "name"),
    [
        ({**ANSWER, "up": {"status": "maintenance_mode"}}, [1, 2], "couchdb@10.0.0.1"),
        (ANSWER, [1, 2], ""),
        ({"msg": "refused"}, [2], "couchdb@10.0.0.1"),
        ({"msg": "refused"}, [], ""),
    ],
)
def test_a_node_that_nobody_reaches_is_known_by_its_response_or_by_being_left_over(
    answer: dict[str, Any], reached: list[int], name: str
) -> None:
    nodes = [{"host": f"10.0.0.{one}", "reached": one in reached, "name": f"couchdb@10.0.0.{one}"} for one in (1, 2)]
    assert health.stranded({**HEALTHY, "nodes": nodes}, answer) == name


def test_unreadable_format_is_unknown() -> None:
    assert ids(formats.format_findings({"formats": {"a": 8}}, {"msg": "nobody answers"})) == [
        ("cluster-unchecked", "error")
    ]


def test_server_without_a_uuid_is_accepted():
    """CouchDB 2.1 and 2.2 write a uuid to local.ini, but omit it from the clustered welcome response."""
    one = node(answer={**ANSWER, "version": "2.2.0", "uuid": None})
    assert configuration.configuration_findings(one, [ini("[couchdb]\nuuid = a\n")], {"copies": {}}, ETC) == []


@pytest.mark.parametrize(("version", "hidden"), [("2.1.2", True), ("2.2.0", False), (None, False)])
def test_erlang_names_are_read_from_vm_args_before_2_2(version, hidden):
    assert detection.hides_name({"package": {"upstream": version}}, "couchdb") is hidden


def test_changed_defaults_are_reported_unless_overridden():
    packaged = {"path": f"{ETC}/default.ini", "content": "[couchdb]\ndefault_security = admin_local\n"}
    defaults, *removed = compatibility.behavior_findings([packaged, ini("[cluster]\nq = 4\n")], "2.3.1", "3.1.2")
    assert "8 MB" in defaults["message"] and "administrators only" in defaults["message"]
    assert "shards" not in defaults["message"] and "1 GiB" not in defaults["message"]
    assert [(note["id"], note["severity"]) for note in removed] == [("api-removed", "info")] * 3
    assert compatibility.behavior_findings([], "3.2.2", "3.5.0") == []


@pytest.mark.parametrize(
    ("engine", "package", "settings", "expected"),
    [
        (
            "spidermonkey 1.8.5",
            {"relations": {"Depends": "curl, libmozjs-78-0"}},
            "",
            "changes from spidermonkey 1.8.5 to spidermonkey 78",
        ),
        ("spidermonkey 1.8.5", {"relations": {"Depends": "couch-libmozjs185-1.0"}}, "", ""),
        ("spidermonkey 60", {"relations": {"Requires": "mozjs60"}}, "", ""),
        ("spidermonkey 91", {"files": ["/opt/couchdb/lib/libmozjs-91.so"]}, "", ""),
        ("spidermonkey 91", {}, "js_engine = quickjs", "to quickjs"),
        (None, {}, "", "may change"),
    ],
)
def test_change_of_javascript_engine(engine, package, settings, expected):
    findings = compatibility.engine_findings(
        {"javascript_engine": engine}, [ini(f"[couchdb]\n{settings}")], package, "3.4.3"
    )
    assert [expected in one["message"] for one in findings] == [True] * bool(expected)


def test_peer_does_not_inherit_a_host_variable():
    hostvars = {"a": {"cloudant_db_port": 1}, "b": {}, "c": {"cloudant_db_endpoint": {"host": "x", "port": "3"}}}
    assert [one["port"] for one in detection.addresses(list(hostvars), hostvars, 1)] == [1, 5984, 3]


def test_data_loss_can_be_accepted_only_after_it_was_reported():
    loss, view = ({"id": id_, "message": "m"} for id_ in ("data-missing", "views-changed"))
    result, accept = {"differences": [loss, view]}, "data-missing,views-changed"
    assert verification.unaccepted(result, node(), []) == [loss, view]
    assert verification.unaccepted(result, node(), accept) == [loss]
    assert verification.unaccepted(result, node(note={**NOTE, "unverified": True}), accept) == []

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight checks and health gates."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.settings import Lookup
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise import checks
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise.node import (
    _settings,
    mode_limits,
)

VERSION = "1.8.10-c1.1.2"
META = {"id": 1, "kind": "meta", "address": "meta1:8091", "tcp_address": "meta1:8089", "version": VERSION}
DATA = {"id": 2, "kind": "data", "address": "data1:8088", "tcp_address": "data1:8088", "version": VERSION}
SERVICE = {"name": "influxdb", "exists": True, "active": True, "restart": {"prevented": [], "differs": []}}
DRAINED: dict[str, Any] = {"drained": True, "bytes": 0, "data_nodes": []}
KEPT: dict[str, Any] = {"drained": False, "bytes": 1200, "data_nodes": [{"host": "data2", "queues": {"2": 1200}}]}


def node(member: dict[str, Any], **changes: Any) -> dict[str, Any]:
    return {
        "kind": member.get("kind", "data"),
        "member": member,
        "names": [member.get("address", "data1:8088").partition(":")[0]],
        "address": {"host": "10.0.0.9", "port": 8086},
        "package": {"name": "influxdb-data"},
        "machine": {"hostname": "host"},
        "service": SERVICE,
        "settings": {},
        "installed": "1.8.10-c1.1.2",
        "version": "1.1.2",
        "resume": None,
        **changes,
    }


def cluster(*problems: str, members: Any = (META, DATA), of: str = "meta1:8091", metas: int = 3) -> dict[str, Any]:
    told = [{"id": one, "message": f"{one} is wrong. What to do: mend it.", "members": [of]} for one in problems]
    peers = [f"meta{number + 1}:8089" for number in range(metas)]
    statuses = [{"reached": True, "raft_address": peer, "leader": peers[0], "peers": peers} for peer in peers]
    return {"members": list(members), "problems": told, "meta_nodes": statuses, "leader": peers[0]}


def found(
    one: dict[str, Any],
    there: dict[str, Any],
    handoff: dict[str, Any] | None = None,
    target: str = "1.2.0",
    package: str = "influxdb-data",
    direction: str = "upgrade",
) -> list[tuple[str, str]]:
    hosts = [node(META), one] if one["member"] != META else [one, node(DATA)]
    told = checks.preflight(one, target, there, handoff or DRAINED, hosts, {"name": package}, direction)
    told = [finding for finding in told if finding["id"] != "not-checked"]  # see test_evidence.py
    assert all(finding["remedy"] for finding in told)
    return [(finding["id"], finding["severity"]) for finding in told]


def test_a_healthy_cluster_has_no_findings() -> None:
    assert found(node(DATA), cluster()) == []


@pytest.mark.parametrize(
    ("problem", "severity"),
    [
        ("meta-unreached", "error"),
        ("member-silent", "error"),
        ("shard-copies-missing", "blocker"),
        ("shard-copy-single", "blocker"),
        ("shard-copy-lost", "blocker"),
        ("shard-unowned", "warning"),
    ],
)
def test_cluster_problems_become_findings(problem: str, severity: str) -> None:
    assert found(node(DATA), cluster(problem)) == [(problem, severity)]


def test_fewer_than_three_meta_nodes_lose_their_majority_in_a_restart() -> None:
    assert [found(node(META), cluster(metas=count)) for count in (1, 2, 3)] == [[("meta-majority", "warning")]] * 2 + [
        []
    ]


@pytest.mark.parametrize(
    ("owners", "target", "direction", "is_refused"),
    [
        (2, "1.2.0", "upgrade", True),
        (2, "", "rollback", True),
        (1, "1.2.0", "upgrade", False),
        (2, "1.1.2", "upgrade", False),
    ],
)
def test_replicated_shards_need_hinted_handoff(owners: int, target: str, direction: str, is_refused: bool) -> None:
    handoff = {**DRAINED, "data_nodes": [{"host": "data2", "queues": {}, "enabled": False}]}
    there = {**cluster(), "shards": [{"owners": [{}] * owners}]}
    assert (
        found(node(DATA), there, handoff, target, direction=direction) == [("handoff-disabled", "blocker")] * is_refused
    )


def test_a_cluster_that_cannot_be_queried_is_an_error() -> None:
    silent = FleetError("No leader", remedy="start the others").fields()
    assert found(node(DATA), silent) == [("cluster-unchecked", "error")]
    change = {"id": "influxdb_enterprise_1_2-1.1.5-1.2.5", "source": "1.1.5", "target": "1.2.5"}
    told = checks.preflight(node(DATA), "1.2.5", silent, DRAINED, [node(DATA), node(META, resume=change)], {})
    assert [one["remedy"] for one in told] == ["undo the interrupted change with the playbook dbfleet.upgrade.recover"]


def test_writes_that_wait_for_another_node_are_an_error() -> None:
    assert found(node(DATA), cluster(), KEPT) == [("handoff-waiting", "error")]
    assert found(node(DATA), cluster(), {"msg": "refused"}) == [("handoff-unchecked", "error")]
    assert "1,200 bytes" in checks.not_drained(KEPT) and "data2" in checks.not_drained(KEPT)


@pytest.mark.parametrize(
    ("version", "target", "mode", "refused"),
    [
        ("1.11.9", "1.12.4", "0640", True),
        ("1.11.9", "1.12.4", "0600", False),
        ("1.11.9", "1.12.4", None, False),
        ("1.8.10", "1.11.9", "0644", False),
        ("1.12.2", "1.12.4", "0644", True),
    ],
)
def test_a_key_that_others_can_read_is_an_error_for_versions_that_check_it(
    version: str, target: str, mode: str | None, refused: bool
) -> None:
    secure = {"version": version, "settings": {"http": {"key": "/etc/ssl/own.pem"}}}
    found = checks.tls_file_findings(secure, target, {"stat": {"mode": mode}} if mode else {"skipped": True})
    assert [(one["id"], one["severity"]) for one in found] == [("key-readable", "error")] * refused


def test_a_backup_that_cannot_be_made_is_an_error() -> None:
    refusal = {"failed": False, **FleetError("There is no room", remedy="make some").fields()}
    [one] = checks.backup_findings(refusal)
    assert (one["id"], one["severity"], one["message"], one["remedy"]) == (
        "backup-refused", "error", "There is no room", "make some",
    )  # fmt: skip
    assert checks.backup_findings({"changed": True, "path": "/var/lib/dbfleet/backup/data"}) == []


def test_inventory_and_cluster_have_to_have_the_same_members() -> None:
    assert found(node({}), cluster()) == [("member-unknown", "error")]
    assert found(node(DATA), cluster(members=(META, DATA, {**DATA, "address": "data9:8088"}))) == [
        ("member-missing", "error")
    ]


def test_a_service_that_does_not_run_is_an_error() -> None:
    assert found(node(DATA, service={**SERVICE, "active": False}), cluster()) == [("service-not-running", "error")]
    assert found(node(DATA, service={**SERVICE, "exists": False}), cluster()) == [("service-unknown", "error")]


def test_a_change_that_was_interrupted_resumes_while_its_node_is_down() -> None:
    resume = {"id": "influxdb_cluster-1.1.2-1.2.0", "source": "1.1.2", "target": "1.2.0"}
    cut_off = node(DATA, resume=resume, service={**SERVICE, "active": False})
    away = cluster("member-silent", "shard-copy-single", of="data1:8088")
    assert found(cut_off, away, KEPT) == [("shard-copy-single", "blocker")]
    assert found(cut_off, cluster("meta-unreached"), KEPT) == [("meta-unreached", "error")]
    assert found(cut_off, cluster(), target="1.2.1") == [("swap-unfinished", "error")]


def test_a_rollback_needs_no_target_version_and_ignores_the_package() -> None:
    resume = {"id": "influxdb_cluster-1.1.2-1.2.0", "source": "1.1.2", "target": "1.2.0"}
    assert found(node(DATA, resume=resume), cluster(), target="", direction="rollback") == []
    assert found(node(DATA), cluster(), target="", package="influxdb-meta", direction="rollback") == []


def test_a_package_for_the_other_kind_of_node_is_refused() -> None:
    assert found(node(DATA), cluster(), package="influxdb-meta") == [("package-product", "error")]


def test_a_meta_node_of_enterprise_that_asks_for_a_password_needs_a_secret() -> None:
    asking = node(META, installed="1.3.9-c1.3.9", settings={"auth": True, "secret": False})
    assert found(asking, cluster(), target="1.6.4") == [("meta-secret", "error")]
    assert found(asking, cluster(), target="1.6.3") == []
    assert found({**asking, "settings": {"auth": True, "secret": True}}, cluster(), target="1.6.4") == []


@pytest.mark.parametrize(
    ("change", "installed", "expected"),
    [
        ("influxdb_enterprise_1_2-1.1.5-1.2.5", "1.2.4-c1.2.5", ["metadata-since"]),
        ("influxdb_enterprise_1_3-1.2.5-1.3.9", "1.3.9-c1.3.9", ["clients-write"]),
        ("influxdb_enterprise-1.3.9-1.8.10", "1.8.10-c1.8.10", []),
        ("influxdb_cluster-1.1.2-1.2.0", "1.8.11-c1.2.0", []),
        ("", "1.2.4-c1.2.5", []),
    ],
)
def test_a_joint_rollback_is_a_blocker(change: str, installed: str, expected: list[str]) -> None:
    state = {"backups": [change] if change else [], "lock": None}
    one = node(META, installed=installed, version=installed.partition("-c")[2], state=state)
    told = checks.joint_rollback_findings(one)
    assert [finding["id"] for finding in told] == expected
    assert all(finding["severity"] == "blocker" for finding in told)


@pytest.mark.parametrize(
    ("there", "words"),
    [
        ({"msg": "Nobody answers"}, "Nobody answers"),
        (cluster("member-silent"), "member-silent is wrong"),
        (cluster(members=(META,)), "no data node data1"),
        (cluster(), "runs 1.1.2. Expected: 1.2.0"),
        (cluster("shard-copy-single", members=(META, {**DATA, "version": "1.8.11-c1.2.0"})), ""),
    ],
)
def test_a_node_has_rejoined_when_the_cluster_reports_its_version(there: dict[str, Any], words: str) -> None:
    said = checks.not_settled(there, node(DATA), "1.2.0")
    assert words in said and bool(words) == bool(said)


def test_a_node_whose_cluster_could_not_be_queried_before_is_found_in_it() -> None:
    assert checks.not_settled(cluster(), node({}), "1.1.2") == ""


def test_meta_nodes_that_have_a_leader_are_enough_where_no_version_is_awaited() -> None:
    assert checks.not_settled(cluster("member-silent"), node(DATA), "") == ""
    assert checks.not_settled({"msg": "No leader"}, node(DATA), "") == "No leader"


def test_data_is_counted_when_all_data_nodes_have_one_version() -> None:
    assert checks.is_uniform(cluster())
    assert not checks.is_uniform(cluster(members=(DATA, {**DATA, "version": "1.8.11-c1.2.0"})))
    assert not checks.is_uniform(cluster(members=(DATA, {**DATA, "version": None})))
    assert not checks.is_uniform({"msg": "refused"})


@pytest.mark.parametrize(
    ("expiry", "expected"), [("2020-01-01T00:00:00Z", [("license-expired", "blocker")]), ("2040-01-01T00:00:00Z", [])]
)
def test_an_expired_license_blocks_a_restart(expiry, expected):
    assert found(node(DATA, machine={"time": 1.8e9}), {**cluster(), "license_expiry": expiry}) == expected


@pytest.mark.parametrize(("insecure", "expected"), [(False, ["/c.pem", "/cluster.key"]), (True, ["/c.pem"])])
def test_certificates_and_the_clusters_key_have_limits_too(insecure, expected):
    https = {"https-enabled": True, "https-certificate": "/c.pem", "https-private-key": "/http.key"}
    config = {
        "http": https,
        "cluster": {**https, "https-private-key": "/cluster.key", "https-insecure-certificate": insecure},
    }
    limits = mode_limits(Lookup(config, {}, (1, 11)), ("http", "cluster"))
    modes = {"/c.pem": "0664", "/http.key": "0400", "/cluster.key": "0640"}
    result = {"results": [{"item": path, "stat": {"mode": modes[path]}} for path in limits]}
    told = checks.tls_file_findings({"settings": {"tls_limits": limits}}, "1.12.4", result)
    assert [one["message"].split()[0] for one in told] == expected


@pytest.mark.parametrize(("member", "section"), [(META, "meta"), (DATA, "http")])
@pytest.mark.parametrize(
    ("mode", "target", "is_refused"),
    [
        ("RequireAndVerifyClientCert", "1.13.1", True),
        ("RequireAnyClientCert", "1.13.1-c1.13.1", True),
        ("VerifyClientCertIfGiven", "1.13.1", False),
        ("RequireAndVerifyClientCert", "1.12.4", False),
    ],
)
def test_a_target_that_would_require_a_client_certificate_is_refused(member, section, mode, target, is_refused):
    text = f'[{section}]\nhttps-enabled = true\nhttps-client-auth-type = "{mode}"\n'
    settings = _settings(node(member, environment={}), text, "1.11.9-c1.11.9", "/conf")
    assert found(node(member, settings=settings), cluster(), target=target) == [("api-tls", "error")] * is_refused


@pytest.mark.parametrize(
    ("source", "target", "data_nodes", "notes"),
    [("1.12.4", "1.13.1", 3, 1), ("1.12.4", "1.13.1", 2, 0), ("1.13.0", "1.13.1", 3, 0), ("1.9.8", "1.11.9", 3, 0)],
)
def test_the_lower_default_replication_factor_is_noted_for_larger_clusters(source, target, data_nodes, notes):
    member = node(DATA, version=source, installed=f"{source}-c{source}")
    assert len(checks.replication_findings(member, target, cluster(members=[DATA] * data_nodes))) == notes

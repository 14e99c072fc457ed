# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.settings import settings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_to_enterprise import (
    join_checks,
    join_config,
    join_facts,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._toml import parse

OSS = """\
bind-address = "127.0.0.1:9088"
[data]
  dir = "/srv/influx/data"  # fast disk
[coordinator]
  query-timeout = "9s"
[http]
  auth-enabled = true
"""
FILE = {"content": base64.b64encode(OSS.encode())}
NODE = {"config_path": "/etc/i.conf", "environment": {}, "version": "1.8.10", "settings": settings(OSS, {}, "1.8.10")}
KEY = 'hidden"\n[x]'
OPTIONS = {
    "version": "1.8.10-c1.8.10",
    "hostname": "old",
    "license_key": KEY,
    "license_path": "",
    "meta_ssl": False,
    "shared_secret": "hidden too",
    "config": {"http": {"max-row-limit": 5}},
}
CONFIG = join_config.config_facts(FILE, NODE, OPTIONS)
HOST = {
    "obstacles": [],
    "package_obstacle": "",
    "missing_files": [],
    "needed_bytes": 2000,
    "disks": [],
    "unresolved": [],
    "foreign_addresses": [],
}
PEER = "address: 10.0.0.1 STREAM old\r\ndisk: Filesystem 1024-blocks Used Available\r\ndisk: /dev/a 9 1 8 1% /\n"
CLUSTER = {"members": [{"kind": "data", "address": "d1:8088", "https": False}], "shards": []}
JOIN = {"phase": "joined", "damaged": [], "context": {"address": "old:9088"}}


def ids(findings):
    return [one["id"] for one in findings]


def test_the_configuration_is_kept_and_completed():
    text = join_config.node_config(FILE, NODE, OPTIONS)
    found = parse(text, "")
    assert "# fast disk" in text
    assert (found["hostname"], found["bind-address"], CONFIG["address"]) == ("old", ":9088", "old:9088")
    assert found["enterprise"] == {"license-key": KEY, "license-path": ""}
    assert (found["cluster"], found["hinted-handoff"]) == ({"query-timeout": "9s"}, {"dir": "/srv/influx/hh"})
    assert found["http"] == {"auth-enabled": True, "max-row-limit": 5}
    assert "license-key" in CONFIG["diff"]
    assert "hidden" not in str(CONFIG)


@pytest.mark.parametrize(
    ("options", "environment", "error"),
    [
        ({"license_key": ""}, {}, "needs a license"),
        ({"license_path": "/l"}, {}, "both set"),
        ({"hostname": "localhost"}, {}, "cannot reach the host name"),
        ({"hostname": "a b"}, {}, "cannot reach the host name"),
        ({"config": {"data": {"dir": "/x"}}}, {}, "must not change"),
        ({"config": {"data": {"x": None}}}, {}, "no usable value"),
        ({}, {"INFLUXDB_BIND_ADDRESS": "127.0.0.1:8088"}, "would listen on"),
    ],
)
def test_unusable_settings(options, environment, error):
    assert error in join_config.config_facts(FILE, NODE | {"environment": environment}, OPTIONS | options)["error"]


@pytest.mark.parametrize(
    ("host", "output", "expected"),
    [
        ({}, PEER, []),
        ({}, None, ["peer-unchecked"]),
        ({}, "", ["name-unresolved"]),
        ({"unresolved": ["meta1"]}, PEER, ["name-unresolved"]),
        ({"foreign_addresses": ["10.0.0.1"]}, PEER, ["name-mismatch"]),
        ({"package_obstacle": "needed by backup"}, PEER, ["join-package"]),
        ({"needed_bytes": 9000}, PEER, ["join-disk-space"]),
        ({"disks": [{"path": "/d", "free": 1, "needed": 2}]}, PEER, ["join-disk-space"]),
        ({"obstacles": ["a mount"], "missing_files": ["/l"]}, PEER, ["join-directories", "join-config"]),
    ],
)
def test_host_findings(host, output, expected):
    result = {"unreachable": True} if output is None else {"rc": 0, "stdout": output}
    peers = join_facts.peers([{"item": "d1", **result}])
    assert ids(join_checks.host_findings(HOST | host, CONFIG, ["d1"], peers)) == expected


@pytest.mark.parametrize(
    ("changes", "reason", "expected"),
    [
        ({}, "node-not-empty", []),
        ({}, "no-command", ["cluster-unchecked"]),
        ({"address": "D1:8088"}, None, ["join-config"]),
        ({"http": {"https": True}}, None, ["join-config"]),
        ({"auth": False}, None, ["auth-differs"]),
    ],
)
def test_cluster_findings(changes, reason, expected):
    assert (
        ids(join_checks.cluster_findings(CLUSTER, CONFIG | changes, {"auth_enabled": True}, {"reason": reason}))
        == expected
    )


def test_data_findings():
    found = join_checks.data_findings({"metadata": {"databases": []}}, {"databases": [{"name": "a"}]}, 1, ["10.0.0.7"])
    assert ids(found) == ["clients-writing", "databases-left", "single-replica"]


def test_rollback_findings():
    single = CLUSTER | {"shards": [{"id": 3, "database": "a", "owners": [{"address": "old:9088"}]}]}
    found = [ids(join_checks.rollback_findings(JOIN, cluster)) for cluster in (CLUSTER, single, {"msg": "down"})]
    assert found == [[], ["last-copy"], ["cluster-unchecked"]]
    assert join_checks.rollback_findings(JOIN | {"phase": "replacing"}, {"msg": "down"}) == []
    assert ids(join_checks.rollback_findings(JOIN | {"damaged": ["/d"]}, CLUSTER)) == ["rollback-removed"]
    assert ids(join_checks.resume_findings([], JOIN | {"phase": "restoring"}, {}, 0)) == ["join-unfinished"]


MEMBER = """
[meta]
  meta-tls-enabled = true
  meta-auth-enabled = true
  meta-internal-shared-secret = "hidden too"
[coordinator]
  https-enabled = true
  https-insecure-tls = true
"""
TLS = {"https-enabled": True, "https-certificate": "/c.pem", "https-insecure-tls": False}
SECURED = OPTIONS | {"version": "1.8.11-c1.2.0", "meta_ssl": True, "config": {"coordinator": TLS}}


def peering(options, text=MEMBER, environment=None):
    file = {"content": base64.b64encode(text.encode())} if text else {"unreachable": True}
    found = join_config.config_facts(
        FILE, NODE, options, {"host": "d1", "environment": environment or {}, "file": file}
    )
    assert "hidden" not in str(found)
    return join_checks.cluster_findings(CLUSTER, found, {"auth_enabled": True}, {})


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"meta_ssl": False}, ["meta-tls-enabled = true (influxdb_to_enterprise_ssl)"]),
        ({"shared_secret": ""}, ["meta-auth-enabled = true", "influxdb_enterprise_internal_shared_secret"]),
        ({"shared_secret": "hidden other"}, ["the same [meta] meta-internal-shared-secret"]),
        ({"config": {}}, ["[coordinator] https-enabled = true", "https-insecure-tls", "https-certificate"]),
    ],
)
def test_each_missing_setting_for_talking_to_the_cluster_is_named(options, words):
    [found] = peering(SECURED | options)
    assert (found["id"], [one for one in words if one not in found["message"]]) == ("join-config", [])


def test_the_members_effective_settings_count():
    assert peering(SECURED) == []
    assert (
        peering(SECURED | {"shared_secret": "x"}, environment={"INFLUXDB_META_META_INTERNAL_SHARED_SECRET": "***"})
        == []
    )
    assert (
        "https-enabled = false"
        in peering(SECURED, environment={"INFLUXDB_COORDINATOR_HTTPS_ENABLED": "0"})[0]["message"]
    )
    assert ids(peering(SECURED, text="")) == ["peer-unchecked"]
    assert "/c.pem" in join_config.config_facts(FILE, NODE, SECURED)["files"]


@pytest.mark.parametrize(
    ("unreachable", "output", "expected"),
    [
        ([], "bash: connect: Connection refused\nport: 1", []),
        ([], "port: open", []),
        (["d1:8088 (timed out)"], "port: open", ["port-blocked"]),
        ([], "port: 124", ["port-blocked"]),
        ([], "bash: connect: No route to host\nport: 1", ["port-blocked"]),
        ([], "sh: timeout: not found\nport: 127", ["port-unchecked"]),
        ([], "", ["port-unchecked"]),
    ],
)
def test_the_cluster_port_is_checked_in_both_directions(unreachable, output, expected):
    peers = join_facts.peers([{"item": "d1", "rc": 0, "stdout": f"{output}\n{PEER}"}])
    assert ids(join_checks.port_findings({"unreachable": unreachable}, CONFIG, peers)) == expected


@pytest.mark.parametrize(
    ("output", "data_hosts", "expected"),
    [(PEER, ["d1"], []), ("", ["d1"], ["join-disk-unchecked"]), ("", [], [])],
)
def test_a_data_node_without_a_known_disk_needs_a_decision(output, data_hosts, expected):
    peers = join_facts.peers([{"item": "d1", "rc": 0, "stdout": output}])
    assert ids(join_checks.unknown_disk_findings(data_hosts, peers)) == expected

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.settings import settings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_to_enterprise import (
    join_config,
    join_rollback,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._toml import parse

OSS = """\
[data]
  dir = "/srv/data"  # fast disk
[coordinator]
  query-timeout = "9s"
[http]
  max-row-limit = 5
  # more
[[udp]]
  enabled = false
"""
NODE = {"config_path": "/etc/i.conf", "environment": {}, "version": "1.7.0", "settings": settings(OSS, {}, "1.7.0")}
OPTIONS = {
    "version": "1.8.10-c1.8.10",
    "hostname": "old",
    "license_key": "hidden",
    "license_path": "",
    "meta_ssl": False,
}
FILE = {"content": base64.b64encode(OSS.encode())}
ROOT = {"name": "root", "admin": True, "grants": {}}
AUTH = ("# more", "auth-enabled = true")


def options(config):
    return OPTIONS | {"shared_secret": "", "config": config}


def planned(*edits, config=None, environment=None, saved=(ROOT,), users=(ROOT,), username="root"):
    current = joined = join_config.node_config(FILE, NODE, options(config or {}))
    for old, new in edits:
        assert old in current
        current = new.join(current.rsplit(old, 1))
    metadata = {"databases": [{"name": "db"}], "users": list(saved)}
    join = {"context": {"source": "1.7.0", "api": {}}, "timeout": 9, "metadata": metadata}
    texts = {"saved": OSS, "joined": joined, "current": current}
    result = join_rollback.plan(join, texts, environment or {}, users, username)
    assert "hidden" not in str(result)
    return result.config or OSS, {one["id"]: one["message"] for one in result.findings}, result


def test_a_join_opens_the_cluster_port():
    (found,) = join_config.config_facts(FILE, NODE, options({}))["findings"]
    assert found["id"] == "access-network" and "8088: 127.0.0.1 -> ::" in found["message"]


def test_without_edits_the_saved_file_returns():
    assert planned(config={"http": {"max-row-limit": 7}})[:2] == (OSS, {})


def test_edits_are_carried_back_and_the_join_is_undone():
    edits = [
        AUTH,
        ("max-row-limit = 5", 'bind-address = ":9086"'),
        ('"9s"', '"1s"'),
        ("enabled = false", "enabled = true"),
    ]
    text, findings, result = planned(*edits, ("[data]", '[logging]\nlevel = "warn"\n[data]'))
    assert parse(text, "").unwrap() == {
        "logging": {"level": "warn"},
        "data": {"dir": "/srv/data"},
        "coordinator": {"query-timeout": "1s"},
        "http": {"auth-enabled": True, "bind-address": ":9086"},
        "udp": [{"enabled": True}],
    }
    assert "# fast disk" in text and findings == {}
    assert result.rollback["rollback_ready"]["url"] == "http://127.0.0.1:9086/ping"


@pytest.mark.parametrize(
    ("edit", "id_", "name"),
    [
        (("# more", "ping-auth-enabled = true"), "config-rollback", "[http] ping-auth-enabled"),
        (("/srv/data", "/srv/cluster"), "settings-left", "[data] dir"),
        (('"hidden"', '"hidden2"'), "settings-left", "[enterprise] license-key"),
    ],
)
def test_what_the_server_cannot_take_is_named(edit, id_, name):
    text, findings, _result = planned(edit)
    assert list(findings) == [id_] and name in findings[id_] and parse(text, "") == parse(OSS, "")


def test_authentication_that_the_join_enabled_or_the_version_ignores_is_a_blocker():
    assert "querying" in planned(config={"http": {"auth-enabled": True}})[1]["access-anonymous"]
    assert "GET /ping" in planned(AUTH, environment={"INFLUXDB_HTTP_PING_AUTH_ENABLED": "true"})[1]["access-anonymous"]


def test_a_variable_that_the_version_ignores_is_named():
    assert "FLUX_LOG" in planned(environment={"INFLUXDB_HTTP_FLUX_LOG_ENABLED": "true"})[1]["config-rollback"]


@pytest.mark.parametrize(
    ("user", "severities"),
    [
        ({"admin": False, "grants": {"db": "WRITE"}}, ["blocker"]),
        ({"admin": True, "grants": {}}, ["warning"]),
        ({"admin": False, "grants": {"db": "NO PRIVILEGES", "other": "READ"}}, []),
    ],
)
def test_only_a_user_of_the_servers_databases_stops_the_rollback(user, severities):
    saved = {"users": [ROOT], "databases": [{"name": "db"}]}
    found = join_rollback._user_findings(saved, [ROOT, {"name": "eve", **user}], "root")
    assert [one["severity"] for one in found] == severities


def test_users_that_changed_in_the_cluster_are_named():
    ann, bob, eve = ({"name": name, "admin": False, "grants": {"db": "READ"}} for name in ("ann", "bob", "eve"))
    found = planned(AUTH, saved=[ROOT, ann, bob], users=[ROOT | {"admin": False}, ann, eve])[1]
    assert {id_: text.partition(": ")[2] for id_, text in found.items()} == {
        "access-administrators": "root",
        "access-privileges": "bob (READ on db)",
        "users-since-join": "eve",
    }
    assert list(planned(AUTH, saved=[], users=[], username="")[1]) == ["admin-missing"]
    assert list(planned(AUTH, users=None)[1]) == ["users-unchecked"]
    assert planned(AUTH, saved=[], users=[ROOT])[1] == {}
    assert "refuse every request" in planned(AUTH, saved=[ann])[1]["admin-missing"]


def test_only_a_configuration_that_differs_from_the_saved_one_is_sent():
    assert planned()[2].config is None
    assert "warn" in planned(("[data]", '[logging]\nlevel = "warn"\n[data]'))[2].config

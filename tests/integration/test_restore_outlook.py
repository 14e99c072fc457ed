# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The forecast of retention and logins, and the lengthening of durations, judged by servers that start on the files."""

from __future__ import annotations

import getpass
import os
import shutil
import time
from contextlib import closing
from pathlib import Path
from unittest import mock

import pytest
from real_binaries import needs

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore import logins, retention
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products.influxdb import temporary_server
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products.registry import PRODUCTS
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.server_files import ServerFiles
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.host import Launcher
from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.datasets import influxdb2_fixture
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.loopback.influxd2 import Influxd2
from dbfleet_lab.shell import wait_until

DAY = 86400
ODD_NAME = 'it\'s "ü"; x'
VERSIONS = ["lab", *(pytest.param(version, marks=needs(version)) for version in ("1.12.4", "2.7.12", "2.9.1"))]


class Server1:
    """A server whose policy has one point that is 30 days old, and one that is new."""

    def __init__(self, directory, version):
        binary = None if version == "lab" else Path(os.environ["DBFLEET_BINARIES"], version, "influxd")
        self.server = Influxd(directory, binary)
        self.data = {"meta": str(self.server.meta_dir), "data": str(self.server.data_dir)}
        self.target = '"rp" ON "' + ODD_NAME.replace('"', '\\"') + '"'

    def fill(self, lines):
        self.query("CREATE DATABASE " + self.target.partition(" ON ")[2])
        self.query(f"CREATE RETENTION POLICY {self.target} DURATION INF REPLICATION 1 SHARD DURATION 1h DEFAULT")
        with closing(self.server.client()) as client:
            client.write(ODD_NAME, "rp", lines)

    def query(self, text):
        with closing(self.server.client()) as client:
            return client.query(text)

    def set_duration(self, seconds):
        self.query(f"ALTER RETENTION POLICY {self.target} DURATION {seconds}s")

    def check_often(self):
        self.server.config["retention"] = {"check-interval": "200ms"}

    def count(self):
        [series] = self.query(f"SELECT count(v) FROM {self.target.partition(' ON ')[2]}.rp.m")
        return series["values"][0][1]


class Server2(Server1):
    def __init__(self, directory, version):
        self.server = Influxd2(directory, version)
        self.data = {"bolt": str(self.server.bolt_file), "data": str(self.server.data_dir)}

    def call(self, method, path, body=None):
        with closing(self.server.client()) as client:
            return influxdb2_api.call(client, method, path, body)

    def fill(self, lines):
        with closing(self.server.client()) as client:
            self.org = influxdb2_fixture.set_up(client)
            self.bucket = influxdb2_api.create_policy(client, self.org, "db", "rp")
            self.set_duration(0)
            client.write("db", "rp", lines)

    def set_duration(self, seconds):
        rule = {"type": "expire", "everySeconds": seconds, "shardGroupDurationSeconds": 3600}
        self.call("PATCH", f"buckets/{self.bucket}", {"retentionRules": [rule]})

    def check_often(self):
        self.server.config["storage-retention-check-interval"] = "200ms"

    def count(self):
        return self.query("SELECT count(v) FROM db.rp.m")[0]["values"][0][1]


def files_of(one):
    manifest = {"data": one.data, "server": {}, "configuration": [str(one.server.config_file)]}
    return ServerFiles(manifest, [])


def product_of(one):
    return PRODUCTS["influxdb2" if "bolt" in one.data else "influxdb"](files_of(one).manifest, None, "")


def state_of(one):
    return product_of(one).read_state(files_of(one))


def await_check(one):
    def checks():
        return one.server.log_file.read_text(encoding="utf-8").count("Retention policy deletion check (end)")

    earlier = checks()
    wait_until("retention has run", lambda: checks() > earlier)


@pytest.fixture
def one(tmp_path, version):
    server = (Server2 if version.startswith("2.") else Server1)(tmp_path / "server", version)
    now = int(time.time())
    with server.server:
        server.fill([f"m v=1 {now - 30 * DAY}000000000", f"m v=2 {now}000000000"])
        yield server


def lengthen(one, forecasts, tmp_path):
    launcher = Launcher(str(one.server.binary), getpass.getuser(), None)
    with mock.patch.object(temporary_server, "_launcher_for", return_value=launcher):
        product_of(one).lengthen_offline(files_of(one), forecasts, str(tmp_path))


@pytest.mark.parametrize("version", VERSIONS)
def test_the_forecast_is_true_and_the_longer_duration_prevents_it(one, tmp_path):
    assert retention.forecasts(state_of(one), None, time.time(), keeps_expired=True) == []
    one.set_duration(60 * DAY)
    former = state_of(one)
    one.set_duration(7 * DAY)
    one.server.stop()
    shutil.copytree(one.server.directory, tmp_path / "backup")

    one.check_often()
    one.server.start()
    await_check(one)
    assert one.count() == 1
    after_check = state_of(one)
    assert after_check["check_interval"] == 0.2
    one.server.stop()
    shutil.rmtree(one.server.directory)
    shutil.copytree(tmp_path / "backup", one.server.directory)

    restored = state_of(one)
    [loss] = retention.forecasts(restored, None, time.time(), keeps_expired=False)
    [shard] = loss["policy"]["shards"]
    assert shard["end"] - shard["start"] == 3600
    assert shard["start"] < time.time() - 30 * DAY < shard["end"] + 3600

    [forecast] = retention.forecasts(restored, former, time.time(), keeps_expired=False)
    lengthen(one, [forecast], tmp_path)
    one.server.start()
    await_check(one)
    assert one.count() == 2
    assert [policy["duration"] for policy in state_of(one)["policies"] if policy["shards"]] == [60 * DAY]
    assert state_of(one)["logins"] == restored["logins"]


@pytest.mark.parametrize("version", VERSIONS[:3])
def test_a_change_that_fails_leaves_the_metadata_as_it_was(one, tmp_path):
    one.set_duration(7 * DAY)
    one.server.stop()
    [forecast] = retention.forecasts(state_of(one), None, time.time(), keeps_expired=True)
    metadata = Path(product_of(one).metadata_file())
    content = metadata.read_bytes()
    with pytest.raises(FleetError, match=r"rejected|refused"):
        lengthen(
            one, [forecast, {**forecast, "policy": {**forecast["policy"], "database": "0123456789abcdef"}}], tmp_path
        )
    assert metadata.read_bytes() == content


@pytest.mark.parametrize("version", VERSIONS[2:])
def test_tokens_are_compared_by_name(one):
    def create(description):
        permissions = [{"action": "read", "resource": {"type": "buckets"}}]
        return one.call(
            "POST", "authorizations", {"orgID": one.org, "description": description, "permissions": permissions}
        )

    anonymous = product_of(one).own_login({})
    leaked, paused = create("leaked"), create("paused")
    restored = state_of(one)
    assert not any(logins.differences(restored, state_of(one), anonymous).values())
    one.call("DELETE", f"authorizations/{leaked['id']}")
    one.call("PATCH", f"authorizations/{paused['id']}", {"status": "inactive"})
    later = create("later")

    found = logins.differences(restored, state_of(one), anonymous)
    assert found["returning"] == [f'token "leaked" ({leaked["id"]})', f'token "paused" ({paused["id"]})']
    assert found["lost"] == [f'token "later" ({later["id"]})']
    assert leaked["token"] not in repr(restored)
    own = [product_of(one).own_login({"token": token}) for token in (one.server.token, later["token"])]
    verdicts = [logins.will_be_rejected(restored, login) for login in own]
    assert verdicts == [False, True]

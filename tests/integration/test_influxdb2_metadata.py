# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What real servers of 2.x do with converted settings, edited metadata and the remedies for them."""

import getpass
import os
from contextlib import closing

import pytest
from change import Change2

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.account import Account
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import Probe
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import losses, snapshots
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import settings, startup, store, translation
from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import influxdb2_fixture as fixture
from dbfleet_lab.loopback.influxd2 import VARIABLE, Influxd2
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD
from dbfleet_lab.shell import LabError

pytestmark = pytest.mark.skipif(not os.environ.get(VARIABLE), reason="needs real servers in DBFLEET_BINARIES")
ROOT = ("root", "root-password")


def status(server, login, path="/query"):
    with closing(Influx(server.host, login, port=server.port)) as client:
        return client.request("GET", path, {"q": "SHOW DATABASES"}).status


def test_each_edit_under_2_x_is_carried_back_or_named(server, change, tmp_path):
    for statement in (
        "CREATE DATABASE a",
        "CREATE DATABASE b",
        "CREATE RETENTION POLICY p ON a DURATION INF REPLICATION 1",
        "CREATE USER root WITH PASSWORD 'root-password' WITH ALL PRIVILEGES",
        *(f"CREATE USER {name} WITH PASSWORD 'password'; GRANT READ ON a TO {name}" for name in "uvw"),
    ):
        server.query(statement)
    server2, backup = Influxd2(tmp_path / "v2", NEW), str(change.backup_dir)
    setup = {"org": fixture.ORG, "username": ROOT[0], "password": ROOT[1], "user": getpass.getuser()}
    options = {"conversion": {**change.dirs, **setup, "program": str(server2.binary), "index_version": "inmem"}}
    options |= Change2(server2, change.backup_dir).swap_options()
    [conversion], _taken = snapshots.from_options(options, backup, Probe(f"{server2.url}/ping"))
    server.stop()
    conversion.perform(print)
    found = store.Store(str(server2.bolt_file))
    ids = {
        one["name"]: key for kind in (store.USERS, store.BUCKETS, store.ORGANIZATIONS) for key, one in found.each(kind)
    }
    logins = {one["token"]: f"{api.V1_AUTHORIZATIONS}/{key}" for key, one in found.each(store.V1_USERS)}
    [mapping] = [key for key, one in found.each(store.MAPPINGS) if one["retention_policy"] == "p"]

    def named(discards=False):
        result = losses.of_rollback(conversion.record, conversion.new, backup, discards)
        return {name.split(" (")[0]: name in result["regain_access"] for name in result["lost"]}

    def effect(*request, **parameters):
        before = named()
        with closing(server2.client()) as client:
            api.call(client, *request, **parameters)
        return {name: admits for name, admits in named().items() if name not in before}

    with server2:
        assert named() == named(discards=True) == {}
        password = {"password": "replaced-password"}
        assert effect("POST", f"users/{ids['root']}/password", password) == {'The password of user "root"': True}
        assert (status(server2, ROOT), losses.stale_passwords(found.path, backup)) == (200, ["root"])
        assert effect("POST", f"{logins['root']}/password", password) == {'The login of user "root"': True}
        assert (status(server2, ROOT), losses.stale_passwords(found.path, backup)) == (401, [])
        assert effect("PATCH", logins["u"], {"status": "inactive"}) == {'The login of user "u"': True}
        assert effect("DELETE", logins["v"]) == {'The login of user "v"': True}
        rule = {"type": "expire", "everySeconds": 86400, "shardGroupDurationSeconds": 7200}
        assert effect("PATCH", f"buckets/{ids['a/p']}", {"retentionRules": [rule]}) == {}
        assert 'Retention policy "p" of database "a"' in named(discards=True)
        assert effect("PATCH", f"buckets/{ids['a/p']}", {"name": "renamed"}) == {'Bucket "renamed"': False}
        org = {"orgID": ids[fixture.ORG]}
        assert effect("PATCH", f"dbrps/{mapping}", {"default": True}, **org) == {
            'The default policy of database "a"': False
        }
        assert effect("DELETE", f"buckets/{ids['b/autogen']}") == {
            'Retention policy "autogen" of database "b", which returns with its data': False
        }
        added = {**org, "bucketID": ids["default"], "database": "a", "retention_policy": "new"}
        assert effect("POST", "dbrps", added) == {'DBRP mapping "a"': False}
        assert effect("PATCH", f"users/{ids['root']}", {"status": "inactive"}) == {
            'The account of user "root"': True,
            'The login of user "w"': True,
        }
        assert status(server2, ("w", "password")) in (401, 403)
    conversion.undo(print)
    server.start()
    assert ["p", "24h0m0s", "2h0m0s"] in [row[:3] for row in server.query("SHOW RETENTION POLICIES ON a")[0]["values"]]


@pytest.mark.parametrize("version", [OLD, NEW])
def test_2_x_has_every_translated_setting_and_hides_protected_metrics(tmp_path, version):
    server = Influxd2(tmp_path, version)
    old = {"[http] bind-address": f"{server.host}:{server.port}", "[tls] min-version": "tls1.0"}
    old |= dict.fromkeys(("[http] auth-enabled", "[http] ping-auth-enabled"), "true")
    old |= {"[flux-controller] query-concurrency": "2", "[flux-controller] query-queue-size": "3"}
    server.config = translation.translate(old, {})
    assert {*server.config, *translation.COUNTERPARTS.values()} <= set(
        settings.defaults(str(server.binary), Account(0, 0, []))
    )
    with server:
        assert status(server, None, "/metrics") == 403


def test_a_task_of_a_deleted_organization_is_found_and_can_be_deleted(tmp_path):
    """A build without Flux does not look up the runs of tasks, so the failed start is not asserted."""
    with Influxd2(tmp_path, OLD) as server, closing(server.client()) as client:
        fixture.set_up(client)
        org = api.call(client, "POST", "orgs", {"name": "gone"})["id"]
        task = api.call(client, "POST", "tasks", {"orgID": org, "flux": fixture.TASK, "status": "inactive"})["id"]
        api.call(client, "DELETE", f"orgs/{org}")
        paths = str(server.bolt_file), str(server.engine_dir)
        assert startup.obstacles(*paths) == {"tasks": [f'Task "hourly" ({task})'], "buckets": [], "directories": []}
        api.call(client, "DELETE", f"tasks/{task}")
        assert not any(startup.obstacles(*paths).values())
        server.restart(NEW)


def test_a_directory_of_the_beta_layout_prevents_the_start_until_it_is_moved(tmp_path):
    with Influxd2(tmp_path, OLD) as server:
        (server.engine_dir / "index").mkdir()
        [path] = startup.obstacles(str(server.bolt_file), str(server.engine_dir))["directories"]
        with pytest.raises(LabError, match="incompatible"):
            server.restart(NEW)
        os.rename(path, tmp_path / "moved")
        server.start()

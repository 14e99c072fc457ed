# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Retention and credentials after a restore. Only the servers' APIs and the shell judge."""

from __future__ import annotations

import time

import pytest
from backups import ACCEPTED, DIRECTORY, RESTORE, accepting, back_up, blockers, causes, column
from couchdb_fleet import Cluster, package
from influxdb2_fleet import NODE, SETUP, Fleet2, needs_real_servers
from restore_outlook import DAY, NEW_PASSWORD, Server1, Server2, play
from runs import phrase
from vendor_versions import needs

from dbfleet_lab.datasets import couch_fixture
from dbfleet_lab.datasets.influxdb_fixture import ADMIN

pytestmark = pytest.mark.vendor


@needs_real_servers
def test_influxdb(fleet):
    one = fleet("--version", "1.12.4", "--auth", kind=Fleet2, **SETUP)
    play(Server1(one, "/etc/influxdb/influxdb.conf"))


@needs_real_servers
def test_influxdb2(fleet):
    one = fleet("--product", "influxdb2", "--version", "2.7.12", kind=Fleet2)
    play(Server2(one, "/etc/influxdb/config.toml"))


@needs_real_servers
def test_authentication_that_was_enabled_since_and_a_late_decision_to_keep(fleet):
    one = fleet("--version", "1.12.4", "--data", "none", kind=Fleet2, fleet_backup_dir=DIRECTORY)
    server = Server1(one, "/etc/influxdb/influxdb.conf")
    server.prepare()
    with server.client() as client:
        client.write("old", "aged", [f"m v=1 {(int(time.time()) - 30 * DAY) * 10**9}"])
    server.set_duration("aged", 7)
    back_up(one)
    create_admin = f"CREATE USER {ADMIN[0]} WITH PASSWORD '{ADMIN[1]}' WITH ALL PRIVILEGES"
    enable = f"sed -i '/^ *auth-enabled/d; /^\\[http\\]/a auth-enabled = true' {server.config}"
    anonymous = "curl -s -o /dev/null -w '%{http_code}' http://127.0.0.1:8086/query?q=SHOW+DATABASES"
    server.query(create_admin)
    one.restart(enable)

    assert causes(one.run(**ACCEPTED)) == ["access-anonymous"]
    assert one.sh(NODE, anonymous) == "401"
    run = one.run(**accepting("access-anonymous"))
    assert run.code == 0, run.text
    assert one.sh(NODE, anonymous) == "200"

    assert column(one.run(**RESTORE, fleet_restore_keep="restored"), "status") == ["done"]
    server.query(create_admin)
    server.check_often()
    one.restart(enable)
    server.await_checks()
    assert server.counts() == [0, 1]
    assert one.sh(NODE, anonymous) == "401"


@needs_real_servers
def test_a_failed_restore_loses_no_point_to_the_backups_retention(fleet):
    one = fleet(
        "--version", "1.12.4", "--data", "none", kind=Fleet2, fleet_backup_dir=DIRECTORY, influxdb_ready_timeout=8
    )
    server = Server1(one, "/etc/influxdb/influxdb.conf")
    server.prepare()
    with server.client() as client:
        client.write("old", "lengthened", [f"m v=1 {(int(time.time()) - 30 * DAY) * 10**9}"])
    server.set_duration("lengthened", 7)
    server.check_often()
    # The restored server runs, but not where the restore waits for it.
    one.sh(NODE, "echo INFLUXDB_HTTP_BIND_ADDRESS=127.0.0.1:8087 > /etc/default/influxdb")
    back_up(one)
    one.sh(NODE, ": > /etc/default/influxdb")
    server.set_duration("lengthened", 60)

    run = one.run(**ACCEPTED)
    assert column(run, "cause") == ["start"], run.text
    server.await_checks()
    assert server.counts() == [1, 0]
    one.sh(NODE, f"cd {DIRECTORY}/*/*/ && sha256sum --quiet -c SHA256SUMS")


@needs("3.5.2")
def test_couchdb(fleet):
    variables = {"fleet_rollback_package": package("3.5.2"), "fleet_backup_dir": DIRECTORY}
    one = fleet("--product", "couchdb", "--version", "3.5.2", kind=Cluster, **variables)
    admin, password = couch_fixture.ADMIN
    session = f"curl -s -o /dev/null -w '%{{http_code}}' -u {admin}:{NEW_PASSWORD} http://127.0.0.1:5984/_session"
    one.set("db1", "admins", "leaked", "leaked-password")
    back_up(one)
    assert list(blockers(one.run(**RESTORE))) == ["restore-replaces"]
    one.sh("db1", f"curl -sf -u {admin}:{password} -X DELETE http://127.0.0.1:5984/_node/_local/_config/admins/leaked")
    one.set("db1", "admins", admin, NEW_PASSWORD)

    assert causes(one.run(**ACCEPTED, cloudant_db_admin_password=NEW_PASSWORD)) == ["access-users"]
    assert one.sh("db1", session) == "200"
    run = one.run(**accepting("access-users"), cloudant_db_admin_password=NEW_PASSWORD)
    assert run.code == 0, run.text
    assert 'admin "leaked"' in blockers(run)["access-users"]
    assert phrase("will not accept the inventory") in blockers(run)["credentials"]
    assert not run.exposed(NEW_PASSWORD)
    assert one.sh("db1", session) == "401"

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Retention and credentials after a restore. Only the servers' APIs and the shell judge, and printed commands are run."""

from __future__ import annotations

import json
import re
import shlex
import time
from contextlib import closing

import pytest
from influxdb2_fleet import NODE, SETUP, Fleet2, needs_real_servers
from runs import phrase
from test_cloudant_db import Cluster, package
from test_couchdb_lockout import needs
from test_restore import ACCEPTED, DIRECTORY, RESTORE, back_up, column, restore_again

from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import couch_fixture
from dbfleet_lab.datasets.influxdb2_fixture import TOKEN
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.shell import wait_until

pytestmark = pytest.mark.vendor

DAY = 86400
POLICIES = ("lengthened", "aged")
NEW_PASSWORD = "the-password-after-the-backup"


def blockers(run):
    return {finding.get("kind"): finding["message"] for finding in column(run, "findings")[0]}


def step_with(run, text):
    [step] = [step for step in column(run, "next_steps")[0] if text in step]
    return step


def commands_of(step):
    return "set -e\n" + step.partition("\n")[2]


class Server1:
    """InfluxDB 1.x with authentication. config: its file on the host. control: a command with {} for start or stop."""

    removed = 'user "leaked"'
    exports = f"export INFLUX_USERNAME={ADMIN[0]} INFLUX_PASSWORD={shlex.quote(ADMIN[1])}"

    def __init__(self, one, config, control="systemctl {} influxdb"):
        self.one = one
        self.config = config
        self.control = control

    def client(self):
        return closing(self.one.client())

    def query(self, text):
        with self.client() as client:
            return client.query(text)

    def prepare(self):
        self.query("CREATE DATABASE old")
        self.query("CREATE USER leaked WITH PASSWORD 'leaked-password'")
        for policy in POLICIES:
            self.query(f"CREATE RETENTION POLICY {policy} ON old DURATION INF REPLICATION 1 SHARD DURATION 1d")

    def set_duration(self, policy, days):
        self.query(f"ALTER RETENTION POLICY {policy} ON old DURATION {days}d")

    def check_often(self):
        script = f"sed -i '/^\\[retention\\]/d' {self.config}; printf '\\n[retention]\\ncheck-interval = \"1s\"\\n'"
        self.one.sh(NODE, f"{script} >> {self.config}")

    def change_credentials(self):
        self.query("DROP USER leaked")
        self.query(f"SET PASSWORD FOR {ADMIN[0]} = '{NEW_PASSWORD}'")
        self.one.variables["influxdb_admin_password"] = NEW_PASSWORD
        return NEW_PASSWORD

    def regain_access(self, step):
        settings = "\\n".join(re.search(r"set (auth-enabled.*) and (bind-address.*) under", step).groups())
        edit = f"sed -i '/^ *auth-enabled/d; /^\\[http\\]/a {settings}' {self.config}"
        self.one.sh(NODE, f"cp -p {self.config} /root/saved.conf; {edit}; systemctl restart influxdb")
        self.one.sh(NODE, f"influx -execute \"SET PASSWORD FOR {ADMIN[0]} = '{NEW_PASSWORD}'\"")
        self.one.sh(NODE, f"cp -p /root/saved.conf {self.config}; systemctl restart influxdb")
        self.require_new_password()

    def require_new_password(self):
        with closing(Influx(self.one.address(NODE), (ADMIN[0], NEW_PASSWORD))) as client:
            client.wait(120)
            assert client.query("SHOW USERS")

    def counts(self):
        answers = [self.query(f"SELECT count(v) FROM old.{policy}.m") for policy in POLICIES]
        return [answer[0]["values"][0][1] if answer else 0 for answer in answers]

    def restart(self):
        self.one.sh(NODE, f"{self.control.format('stop')}; {self.control.format('start')}")
        with self.client() as client:
            client.wait(120)

    def await_checks(self):
        log = "journalctl -u influxdb" if "systemctl" in self.control else self.control.format("logs")

        def checks():
            return int(self.one.sh(NODE, f"{log} 2>&1 | grep -c 'deletion check (end)' || true"))

        earlier = checks()
        wait_until("retention has run twice", lambda: checks() >= earlier + 2)


class Server2(Server1):
    removed = 'token "leaked"'
    exports = f"export INFLUX_TOKEN={TOKEN}"

    def client(self):
        return closing(Influx(self.one.address(NODE), token=TOKEN))

    def call(self, method, path, body=None):
        with self.client() as client:
            return influxdb2_api.call(client, method, path, body)

    def own_authorization(self):
        return next(one for one in self.call("GET", "authorizations")["authorizations"] if one["token"] == TOKEN)

    def copy_token(self, description):
        own = self.own_authorization()
        body = {"orgID": own["orgID"], "description": description, "permissions": own["permissions"]}
        return self.call("POST", "authorizations", body)

    def prepare(self):
        org = self.own_authorization()["orgID"]
        with self.client() as client:
            self.buckets = {name: influxdb2_api.create_policy(client, org, "old", name, 0, 24) for name in POLICIES}
        self.leaked = self.copy_token("leaked")

    def set_duration(self, policy, days):
        rule = {"type": "expire", "everySeconds": days * DAY}
        self.call("PATCH", f"buckets/{self.buckets[policy]}", {"retentionRules": [rule]})

    def check_often(self):
        self.one.sh(NODE, f"echo 'storage-retention-check-interval = \"1s\"' >> {self.config}")

    def change_credentials(self):
        token = self.copy_token("replacement")["token"]
        self.call("DELETE", f"authorizations/{self.leaked['id']}")
        self.call("DELETE", f"authorizations/{self.own_authorization()['id']}")
        self.one.variables["influxdb_token"] = token
        return token

    def regain_access(self, step):
        assert not [
            one for one in self.call("GET", "authorizations")["authorizations"] if "Recov" in one["description"]
        ]
        token = re.search(r"Recovery Token\s+(\S+)", self.one.sh(NODE, commands_of(step))).group(1)
        with closing(Influx(self.one.address(NODE), token=token)) as client:
            client.wait(120)
            assert influxdb2_api.call(client, "GET", "authorizations")["authorizations"]


def play(server):
    """Back up points that have outlived two policies, lengthen one, replace the credentials, and restore both ways."""
    one = server.one
    one.variables["fleet_backup_dir"] = DIRECTORY
    server.prepare()
    first = (int(time.time()) // DAY - 30) * DAY
    for policy in POLICIES:
        with server.client() as client:
            client.write("old", policy, [f"m v=1 {(first + second) * 10**9}" for second in range(100)])
        server.set_duration(policy, 7)
    server.check_often()  # for the backup's trial and the restored server; the running one has not read it
    back_up(one)
    assert json.loads(one.sh(NODE, f"cat {DIRECTORY}/*/*/manifest.json"))["proof"]["method"] == "started"
    server.set_duration("lengthened", 60)
    secret = server.change_credentials()

    blocked = one.run(**RESTORE)
    assert column(blocked, "cause") == ["restore-replaces"], blocked.text
    forecast = blockers(blocked)["retention"]
    assert re.search(r"\b7 d\b[^.]+\b60 d\b", forecast)
    assert forecast.count(time.strftime("from %Y-%m-%d 00:00:00 UTC", time.gmtime(first))) == 2
    assert re.search(r"\b1\.0 s\b", forecast)
    assert server.removed in blockers(blocked)["credentials"]

    kept = one.run(**ACCEPTED, fleet_restore_keep="restored")
    assert kept.code == 0, kept.text
    server.await_checks()
    assert server.counts() == [100, 100]
    server.restart()
    server.await_checks()
    assert server.counts() == [100, 100]
    one.sh(NODE, f"{server.exports}\n{commands_of(step_with(kept, 'may be deleted'))}")
    server.await_checks()
    assert server.counts() == [100, 0]
    assert server.removed in step_with(kept, phrase("Remove or disable again"))
    server.regain_access(step_with(kept, phrase("does not accept")))

    data = json.loads(one.sh(NODE, f"cat {DIRECTORY}/*/*/manifest.json"))["data"].values()
    one.sh(NODE, f"{server.control.format('stop')}; rm -rf {shlex.join(data)} /var/lib/dbfleet")
    expired = one.run(**ACCEPTED)
    assert expired.code == 0, expired.text
    assert "retention" in blockers(expired)
    server.await_checks()
    assert server.counts() == [0, 0]

    one.sh(NODE, server.control.format("stop"))
    restore = one.run(**ACCEPTED, fleet_restore_keep="restored")
    if restore.code:  # unless retention has left no shard
        restore = restore_again(one, fleet_restore_keep="restored")
    assert restore.code == 0, restore.text
    server.await_checks()
    assert server.counts() == [100, 100]
    assert not [run for run in (blocked, kept, expired) if run.exposed(secret)]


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

    run = one.run(**ACCEPTED)
    assert run.code == 0, run.text
    assert "authentication" in blockers(run)
    assert step_with(run, phrase("anonymous"))
    assert step_with(run, phrase("repeat this run"))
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
    # The restored server runs, and enforces its retention, but not where the restore waits for it.
    one.sh(NODE, "echo INFLUXDB_HTTP_BIND_ADDRESS=127.0.0.1:8087 > /etc/default/influxdb")
    back_up(one)
    one.sh(NODE, ": > /etc/default/influxdb")
    server.set_duration("lengthened", 60)

    run = one.run(**ACCEPTED)
    assert column(run, "cause") == ["start"], run.text
    one.sh(NODE, "journalctl -u influxdb | grep -q 'Deleted shard group'")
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
    assert not {"retention", "credentials", "authentication"} & set(blockers(one.run(**RESTORE)))
    one.sh("db1", f"curl -sf -u {admin}:{password} -X DELETE http://127.0.0.1:5984/_node/_local/_config/admins/leaked")
    one.set("db1", "admins", admin, NEW_PASSWORD)

    run = one.run(**ACCEPTED, cloudant_db_admin_password=NEW_PASSWORD)
    assert run.code == 0, run.text
    assert 'admin "leaked"' in blockers(run)["credentials"]
    assert phrase("will not be accepted") in blockers(run)["credentials"]
    assert not run.exposed(NEW_PASSWORD)
    assert one.sh("db1", session) == "401"

    wait_until("the admin is locked out", lambda: one.sh("db1", session) == "403")
    assert step_with(one.run(**RESTORE, cloudant_db_admin_password=NEW_PASSWORD), phrase("has locked out"))

    file = re.search(r"under \[admins\] in (\S+),", step_with(run, phrase("does not accept"))).group(1)
    one.sh("db1", f"sed -i 's/^{admin} *=.*/{admin} = {NEW_PASSWORD}/' {file}; systemctl restart couchdb")
    wait_until("the new password is accepted", lambda: one.sh("db1", f"{session} || true") == "200")

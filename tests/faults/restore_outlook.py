# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changes retention and credentials after a backup of InfluxDB 1.x or 2.x, and checks what a restore does about them."""

from __future__ import annotations

import json
import re
import shlex
import time
from contextlib import closing

from backups import ACCEPTED, DIRECTORY, accepting, back_up, blockers, causes, column
from influxdb2_fleet import NODE
from runs import phrase

from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets.influxdb2_fixture import TOKEN
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.shell import wait_until

DAY = 86400
POLICIES = ("lengthened", "aged")
NEW_PASSWORD = "the-password-after-the-backup"


class Server1:
    """InfluxDB 1.x with authentication. config: its file on the host. control: a command with {} for start or stop."""

    removed = 'user "leaked"'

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

    def admits_leaked(self):
        with closing(Influx(self.one.address(NODE), ("leaked", "leaked-password"))) as client:
            return client.request("GET", "/query", {"q": "SHOW DATABASES"}).status != 401

    def shorten(self, command):
        _influx, _execute, statement = shlex.split(command)
        self.query(statement)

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

    def admits_leaked(self):
        with closing(Influx(self.one.address(NODE), token=self.leaked["token"])) as client:
            return client.request("GET", "/api/v2/buckets", {}).status != 401

    def shorten(self, command):
        bucket, seconds = re.fullmatch(r"influx bucket update --id (\w+) --retention (\d+)s", command).groups()
        self.call("PATCH", f"buckets/{bucket}", {"retentionRules": [{"type": "expire", "everySeconds": int(seconds)}]})


def play(server):
    """Back up points that have outlived two policies, lengthen one, replace the credentials, and restore without and with keep."""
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

    blocked = one.run(**ACCEPTED)
    assert causes(blocked) == ["access-users"]
    assert server.removed in blockers(blocked)["access-users"]
    assert blockers(blocked)["retention"].count(time.strftime("from %Y-%m-%d 00:00:00 UTC", time.gmtime(first))) == 1
    assert not server.admits_leaked()

    restored = one.run(**accepting("access-users"))
    assert restored.code == 0, restored.text
    server.await_checks()
    assert server.counts() == [100, 0]
    assert server.admits_leaked()

    data = json.loads(one.sh(NODE, f"cat {DIRECTORY}/*/*/manifest.json"))["data"].values()
    one.sh(NODE, f"{server.control.format('stop')}; rm -rf {shlex.join(data)} /var/lib/dbfleet")
    kept = one.run(**ACCEPTED, fleet_restore_keep="restored")
    assert kept.code == 0, kept.text
    server.restart()
    server.await_checks()
    assert server.counts() == [100, 100]
    for step in column(kept, "next_steps")[0]:
        if phrase("may be deleted") in step:
            server.shorten(step.splitlines()[1])
    server.await_checks()
    assert server.counts() == [0, 0]
    assert not [run for run in (blocked, restored, kept) if run.exposed(secret)]

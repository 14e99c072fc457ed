# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A drill beside the running original. Its peers judge: they record the address of each client."""

from __future__ import annotations

import time
from contextlib import closing
from pathlib import Path

import engines
import pytest
from conftest import PODMAN
from histories.host import Host
from influxdb2_fleet import NODE, SETUP, V1, Fleet2
from new_machine import DIRECTORY, carry_backups, empty_machines
from runs import phrase
from test_after_restore import blockers, step_with
from test_cloudant_db import Cluster, package
from test_couchdb_lockout import needs
from test_new_machine import COUCH_LOGIN, NEW_NODE, succeeded
from test_restore import ACCEPTED, RESTORE, accepting, back_up, causes, column

from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.containers.node import container_name
from dbfleet_lab.datasets import couch_fixture
from dbfleet_lab.datasets.influxdb2_fixture import TOKEN
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.packaging.influxdb2_packages import OLD
from dbfleet_lab.shell import wait_until

pytestmark = pytest.mark.vendor

DRILL = {"fleet_restore_drill": True}
PORT = 9099
SECRET = "secret-of-a-peer"
KILL_JOB = """kill -9 $(grep -o '"pid": *[0-9]*' /var/lib/dbfleet/swap.lock | tr -dc 0-9)"""


class Original:
    """A server whose peers are one recorder on its node. paths: the beginning of each one's requests."""

    paths: tuple[str, ...]
    named: tuple[str, ...]
    quiet_seconds: int
    """Longer than any of its senders waits after a start."""

    def __init__(self, one, node=NODE):
        self.one = one
        self.node = node
        self.peer = f"{one.address(node)}:{PORT}"
        one.variables["fleet_backup_dir"] = DIRECTORY
        script = Path(__file__).with_name("request_recorder.py").read_text(encoding="utf-8")
        PODMAN.write(container_name(one.name, node), "/root/recorder.py", script)
        recorder = f"python3 /root/recorder.py {one.address(node)} {PORT}"
        outputs = "-p StandardOutput=append:/root/requests -p StandardError=journal"
        one.sh(node, f"touch /root/requests; systemd-run {outputs} {recorder}")

    def requests_from(self, address):
        lines = [line.split() for line in self.one.sh(self.node, "cat /root/requests").splitlines()]
        return [path for client, path in lines if client == address]

    def await_all(self, address, paths=()):
        """Write to the server at an address, until it has contacted every peer."""

        def has_all():
            self.write(address)
            time.sleep(1)
            seen = self.one.sh(self.node, "cat /root/requests").split()
            if address != self.one.address(self.node):  # a container has another address on its own host
                seen = self.requests_from(address)
            return all(any(request.startswith(path) for request in seen) for path in paths or self.paths)

        wait_until("every peer has had a request", has_all, 120)

    def require_silence(self, address):
        self.write(address)
        time.sleep(self.quiet_seconds)
        assert self.requests_from(address) == []


class Original1(Original):
    paths = ("/subscriber",)
    named = ('subscription "alerts"',)
    quiet_seconds = 2

    def client(self, address):
        client = Influx(address, ADMIN, token=TOKEN)
        client.wait(120)
        return closing(client)

    def prepare(self):
        with self.client(self.one.address(self.node)) as client:
            client.query("CREATE DATABASE sent")
            destination = f"http://user:{SECRET}@{self.peer}/subscriber"
            client.query(f"CREATE SUBSCRIPTION alerts ON sent.autogen DESTINATIONS ALL '{destination}'")

    def write(self, address):
        with self.client(address) as client:
            client.write("sent", "autogen", [f"m v=1 {time.time_ns()}"])


class Original2(Original1):
    paths = ("/api/v2/write", "/metrics", "/task", "/slow")
    named = ('replication "edge"', 'scraper "exporter"', 'task "task"', 'task "slow"', 'notification rule "pager"')
    quiet_seconds = 12

    def prepare(self):
        with self.client(self.one.address(self.node)) as client:

            def create(kind, **body):
                return influxdb2_api.call(client, "POST", kind, {"orgID": org, **body})["id"]

            org = influxdb2_api.listing(client, "orgs", org="lab")[0]["id"]
            bucket = influxdb2_api.create_policy(client, org, "sent", "autogen")
            url = f"http://{self.peer}"
            remote = create("remotes", name="hub", remoteURL=url, remoteAPIToken=SECRET, remoteOrgID=org)
            ends = {"remoteID": remote, "localBucketID": bucket, "remoteBucketID": bucket}
            create("replications", name="edge", maxQueueSizeBytes=67108860, **ends)
            create("scrapers", name="exporter", type="prometheus", url=f"{url}/metrics?key={SECRET}", bucketID=bucket)
            for name in ("task", "slow"):
                flux = f'import "array"\nimport "http"\noption task = {{name: "{name}", every: 2s}}\n'
                flux += f'array.from(rows: [{{status: http.post(url: "{url}/{name}/{SECRET}")}}])'
                create("tasks", flux=flux)
            endpoint = {"type": "http", "method": "POST", "authMethod": "none", "status": "active"}
            hook = create("notificationEndpoints", name="hook", url=f"{url}/rule/{SECRET}", **endpoint)
            rule = {"type": "http", "every": "2s", "status": "active", "statusRules": [{"currentLevel": "CRIT"}]}
            create("notificationRules", name="pager", endpointID=hook, **rule)


class OriginalCouch(Original):
    paths = ("/pushed", "/filtered", "/own")
    named = ('replication "_replicator/push"', 'replication "_replicator/pull"', "1 replication within one server")
    quiet_seconds = 20

    def prepare(self):
        couch = self.one.couch(self.node)
        couch.put("sent")
        own = f"http://{':'.join(COUCH_LOGIN.values())}@127.0.0.1:5984/sent"
        peer = f"http://user:{SECRET}@{self.peer}"
        jobs = {
            "push": {"source": own, "target": f"{peer}/pushed"},
            "pull": {"source": f"{peer}/filtered", "target": own, "filter": "only/some"},
            "within": {"source": f"{peer}/own", "target": f"{peer}/own-copy"},
        }
        for name, job in jobs.items():
            couch.put("_replicator", name, body={**job, "continuous": True})

    def write(self, address):
        couch = Couch(address, couch_fixture.ADMIN)
        wait_until("it takes a write", lambda: couch.post("sent", body={}), 120)


def with_backup(original, new):
    """Let the original send, back it up, and return the address of the spare, which has that backup."""
    original.prepare()
    original.await_all(original.one.address(original.node))
    back_up(original.one)
    carry_backups(original.one, original.node, new, NEW_NODE)
    new.variables["fleet_backup_host"] = original.node
    return new.address(NEW_NODE)


def play(original, new, restart):
    """Drill, restart the copy, and end the drill, after which the same peers do get its requests."""
    address = with_backup(original, new)
    blocked = new.run(**ACCEPTED)
    assert causes(blocked) == ["copy-sends"]
    assert [name for name in original.named if name not in blockers(blocked)["copy-sends"]] == []

    drilled = succeeded(new.run(**ACCEPTED, **DRILL))
    assert [name for name in original.named if name not in blockers(drilled)["drill"]] == []
    assert phrase("This is a drill") in column(drilled, "reason")[0]
    assert not {"peers-skipped", "copy-sends"} & set(blockers(drilled))
    original.require_silence(address)
    assert column(new.run(**RESTORE, **DRILL), "status") == ["nothing"]
    restart()
    original.require_silence(address)

    assert [entry["is_drill"] for entry in new.run(playbook="status").status_nodes] == [True]
    ending = step_with(drilled, phrase("real server"))
    assert "fleet_restore_drill=false" in ending
    assert "fleet_backup_name" not in ending  # the original may have newer backups by then
    assert causes(new.run(**ACCEPTED)) == ["drill"]
    ended = succeeded(new.run(**accepting("copy-sends", "peers-skipped"), fleet_restore_drill=False))
    original.await_all(address)
    assert [entry["is_drill"] for entry in new.run(playbook="status").status_nodes] == [False]
    assert not [run for run in (blocked, drilled, ended) if run.exposed(SECRET)]


def influxdb(fleet):
    old = fleet("--version", V1, "--auth", kind=Fleet2, **SETUP)
    old.restart("echo INFLUXDB_SUBSCRIBER_ENABLED=true >> /etc/default/influxdb")
    return Original1(old), empty_machines(fleet, "--restartable", kind=Fleet2, **SETUP)


def test_influxdb(fleet):
    original, new = influxdb(fleet)
    host = Host(NEW_NODE, container_name(new.name, NEW_NODE), new.address(NEW_NODE))
    host.pin_address()
    play(original, new, restart=host.crash)
    assert not new.sh(NEW_NODE, "find /etc -name '*drill*'")


def test_a_drill_after_a_real_restore_its_backup_and_its_undo(fleet):
    original, new = influxdb(fleet)
    address = with_backup(original, new)
    effects = original.one.effects(NODE)
    assert causes(original.one.run(**ACCEPTED, **DRILL)) == ["drill"]
    assert original.one.effects(NODE) == effects
    assert "copy-sends" not in blockers(original.one.run(**RESTORE))

    succeeded(new.run(**accepting("copy-sends")))
    run = new.start(**ACCEPTED, **DRILL)
    new.act_when(run, NEW_NODE, "test -e /etc/systemd/system/influxdb.service.d/zz-dbfleet-drill.env", KILL_JOB)
    run.kill()
    original.one.sh(NODE, ": > /root/requests")
    resumed = succeeded(new.run(**ACCEPTED))
    assert phrase("This is a drill") in column(resumed, "reason")[0]
    original.require_silence(address)

    back_up(new)
    assert "backup-held" in blockers(new.run(**RESTORE, fleet_backup_host=NEW_NODE, fleet_restore_drill=False))
    succeeded(new.run(**ACCEPTED, fleet_backup_name="undo"))
    original.await_all(address)
    assert not new.sh(NEW_NODE, "find /etc -name '*drill*'")


def test_a_start_script_that_defeats_the_hold_fails_the_drill(fleet):
    original, new = influxdb(fleet)
    start = "/usr/bin/env INFLUXDB_SUBSCRIBER_ENABLED=true /usr/bin/influxd -config /etc/influxdb/influxdb.conf"
    drop_in = f"[Service]\\nType=simple\\nPIDFile=\\nExecStart=\\nExecStart={start}\\n"
    directory = "/etc/systemd/system/influxdb.service.d"
    original.one.restart(f"mkdir -p {directory}; printf '{drop_in}' > {directory}/own.conf")
    with_backup(original, new)

    run = new.run(**ACCEPTED, **DRILL)
    assert causes(run) == ["drill"]
    assert 'subscription "alerts"' in column(run, "reason")[0]
    assert not new.sh(NEW_NODE, "systemctl start influxdb; pgrep -x influxd || true")


@pytest.mark.skipif(OLD not in vendor_packages.versions("influxdb2"), reason=f"needs {OLD} in DBFLEET_LAB_PACKAGES")
def test_influxdb2(fleet):
    old = fleet("--product", "influxdb2", "--version", OLD, "--data", "none", kind=Fleet2)
    new = empty_machines(fleet, kind=Fleet2, influxdb_token=TOKEN)
    play(Original2(old), new, lambda: new.sh(NEW_NODE, "systemctl restart influxdb"))


@needs("3.5.2")
def test_couchdb(fleet):
    variables = {"fleet_rollback_package": package("3.5.2")}
    old = fleet("--product", "couchdb", "--version", "3.5.2", kind=Cluster, **variables)
    new = empty_machines(fleet, "--product", "couchdb", kind=Cluster, **COUCH_LOGIN)
    play(OriginalCouch(old, "db1"), new, lambda: new.sh(NEW_NODE, "systemctl restart couchdb"))


@engines.needs_engines
@pytest.mark.parametrize(
    ("version", "kind", "define"),
    [(V1, Original1, engines.podman_run), (V1, Original1, engines.compose), (OLD, Original2, engines.compose)],
    ids=["plain", "compose", "compose-2"],
)
def test_container(fleet, version, kind, define):
    old = engines.influxdb(fleet, version, version, define)
    new = empty_machines(fleet, "--image", "engines", kind=Fleet2, **old.variables)
    restart = f"{old.definition.again}; {old.definition.engine} restart influxdb"
    play(kind(old), new, lambda: new.sh(NEW_NODE, restart))

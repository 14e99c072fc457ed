# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The running servers that a drill copies. Their peers record the address of each client."""

from __future__ import annotations

import time
from contextlib import closing
from pathlib import Path

from conftest import PODMAN
from influxdb2_fleet import NODE
from new_machine import DIRECTORY

from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.containers.node import container_name
from dbfleet_lab.datasets.influxdb2_fixture import TOKEN
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.shell import wait_until

PORT = 9099
SECRET = "secret-of-a-peer"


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

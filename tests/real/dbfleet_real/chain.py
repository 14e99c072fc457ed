# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrade InfluxDB through a chain of versions and roll back through all of them, with production data and clients."""

from __future__ import annotations

import os
import time
from collections.abc import Sequence
from contextlib import ExitStack
from functools import partial
from typing import Any

import common
import user
from common import ToolError

from dbfleet_lab.cache import Cache
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.production_clients import KINDS, Clients
from dbfleet_lab.containers.fleet import Fleets
from dbfleet_lab.containers.node import PRODUCTION, Node
from dbfleet_lab.containers.podman import Podman
from dbfleet_lab.datasets import production
from dbfleet_lab.datasets.production_model import Model
from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.provisioning import influxdb
from dbfleet_lab.provisioning.interface import in_parallel
from dbfleet_lab.shell import LabError
from dbfleet_real.fleet import LAB, LOGS
from dbfleet_real.matrix import chain_packages
from dbfleet_real.rehearsal import run_playbook, why

INDEXES = ("inmem", "tsi1")


class Server:
    """One node, checked from outside against the model of its data."""

    def __init__(self, podman: Podman, node: Node, index: str) -> None:
        self.podman, self.node, self.index = podman, node, index
        self.model_file = influxdb.model_file(node, podman.cache)
        self.model = Model.read(self.model_file)

    def __str__(self) -> str:
        return f"{self.node.name} ({self.index})"

    def client(self) -> Influx:
        return influxdb.client(self.node, self.podman.cache)

    def clients(self) -> Clients:
        """Return the clients for one run.

        1.6 with tsi1 can lose a series if it stops during a DELETE, in any restart, so it gets its deletes beforehand.
        """
        clients = Clients(self.client(), self.model, interval=0.5)
        if self.index == "tsi1" and self.client().wait().startswith("1.6."):
            for _kind in KINDS:
                clients.step()
            kinds = [kind for kind in KINDS if kind not in ("delete", "drop")]
            print(f"  {self}: clients delete before this run, not during it", flush=True)
            return Clients(self.client(), self.model, kinds, clients.interval)
        return clients

    def check(self, version: str) -> None:
        """Check the node now, and again after a restart and new series, which expose a damaged index."""
        self._expect(version, "before a restart")
        self.node.run(self.podman, "service", "influxdb", "restart")
        self.client().wait()
        production.add_series(self.client(), self.model)
        self._expect(version, "after a restart and new series")
        production.drop_series(self.client(), self.model)

    def _expect(self, version: str, when: str) -> None:
        # Debian's build reports 1.6.7~rc0.
        served = self.client().wait().removeprefix("v").partition("~")[0]
        problems = production.differences(self.client(), self.model, limit=5)
        if served != version:
            problems.append(f"version {served} is running, expected {version}")
        if Influx(self.node.address).query("SHOW DATABASES", tolerate="authentication"):
            problems.append("a query without credentials succeeded")
        if (found := self._index_types()) != {self.index}:
            problems.append(f"the shards' index types are {sorted(found)}")
        if problems:
            raise ToolError("\n  ".join([f"{self}, {when}:", *problems]))

    def _index_types(self) -> set[str]:
        shards = f"{influxdb.STORAGE}/data/*/autogen/*"
        script = f'for shard in {shards}; do [ -d "$shard/index" ] && echo tsi1 || echo inmem; done'
        return set(self.node.run(self.podman, "sh", "-c", script).split())


class Chain:
    """A fleet with one node per index type, and the playbook runs on it."""

    def __init__(self, installation: user.Installation, versions: Sequence[str]) -> None:
        self.installation = installation
        self.packages = chain_packages(vendor_packages.packages(), versions)
        self.name = f"chain-{common.WORK.name}"
        self.directory = common.empty_directory("chain")
        self.inventory = self.directory / "inventory.yml"
        self.podman = Podman(Cache.of_user())
        self.servers: list[Server] = []

    def run(self) -> None:
        """Run every hop and stop at the first failure. KEEP=1 leaves the fleet running."""
        try:
            self._start()
            for target in self.packages[1:]:
                settings = {"fleet_target_version": target.version, "fleet_package": {"file": str(target.file)}}
                self._hop("influxdb", target.version, settings)
            for target in reversed(self.packages[:-1]):
                settings = {"fleet_hosts": "influxdb", "fleet_rollback_version": target.version}
                self._hop("rollback", target.version, settings)
        finally:
            self._finish()

    def _start(self) -> None:
        version = self.packages[0].version
        options = ["--version", version, "--auth", "--nodes", str(len(INDEXES)), "--index", ",".join(INDEXES)]
        options += ["--data", PRODUCTION, "--size", os.environ.get("SIZE") or "full"]
        common.run(LAB, "up", self.name, "--tidy", *options, "--inventory", self.inventory)
        nodes = Fleets(self.podman.cache, self.podman).nodes(fleet=self.name)
        self.servers = [Server(self.podman, node, index) for node, index in zip(nodes, INDEXES, strict=True)]
        self._check(version)

    def _hop(self, playbook: str, version: str, settings: dict[str, Any]) -> None:
        print(f"\ndbfleet.upgrade.{playbook} to {version}", flush=True)
        started = time.monotonic()
        settings = {**settings, "fleet_accept": common.chosen("ACCEPT", [])}
        with ExitStack() as running:
            clients = [running.enter_context(one.clients()) for one in self.servers]
            report = run_playbook(
                self.installation, playbook, [self.inventory], settings, self.directory / f"{playbook}-{version}"
            )
            nodes = {node["name"]: node for node in report["nodes"]}
            if [node["status"] for node in nodes.values()] != ["done"] * len(self.servers):
                raise ToolError("\n  ".join([report["verdict"], *why(report["nodes"])]))
        print(f"  {report['verdict']} ({time.monotonic() - started:.0f} s)", flush=True)
        for server, client in zip(self.servers, clients, strict=True):
            if missing := set(client.kinds) - set(client.acknowledged):
                raise ToolError(f"{server} acknowledged no {', '.join(sorted(missing))} during the run")
            downtime = nodes[server.node.name]["downtime"]
            print(f"  {server}: downtime {downtime} s, {client.acknowledged.total()} client operations", flush=True)
        self._check(version)

    def _check(self, version: str) -> None:
        in_parallel(partial(Server.check, version=version), self.servers)
        print(f"  All nodes run {version} and match the model, before and after a restart.", flush=True)

    def _finish(self) -> None:
        for server in self.servers:
            server.model.save(server.model_file)
            logs = self.podman.run("exec", server.node.container, "sh", "-c", f"({LOGS}) 2>&1", check=False)
            (self.directory / f"{server.node.name}.txt").write_text(logs.stdout, encoding="utf-8")
        print(f"\nPlaybook output, reports and node logs: {self.directory}", flush=True)
        if os.environ.get("KEEP"):
            print(f"Remove the fleet with: {LAB} down {self.name}", flush=True)
        else:
            common.output(LAB, "down", self.name)


def run_chain(installation: user.Installation, versions: Sequence[str]) -> None:
    """Run a chain; any failure is a ToolError."""
    try:
        Chain(installation, versions).run()
    except (LabError, OSError) as error:
        raise ToolError(str(error)) from error

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Provisions InfluxDB before 0.9, standalone or clustered."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import partial
from typing import Any

from dbfleet_lab.cache import Cache
from dbfleet_lab.containers.node import RECORDED, SMALL, Node
from dbfleet_lab.datasets import influxdb_legacy_fixture
from dbfleet_lab.datasets.influxdb_legacy_fixture import LegacyInflux
from dbfleet_lab.packaging import influxdb_legacy_packages, packages
from dbfleet_lab.provisioning.influxdb import disable_reporting
from dbfleet_lab.provisioning.interface import Database, Fleet, FleetSpec, in_parallel
from dbfleet_lab.shell import LabError

SHARED = "/opt/influxdb/shared"
CONFIG = f"{SHARED}/config.toml"
RAFT_PORT = 8090


class InfluxDBLegacy(Database):
    """Simulated servers. Nodes with the same cluster name form a cluster, led by the first."""

    name = group = "influxdb_legacy"
    prefix = "influx"
    versions = tuple(influxdb_legacy_packages.RELEASES)
    default = "0.7.3"

    def check(self, spec: FleetSpec) -> None:
        super().check(spec)
        if spec.auth or spec.https or spec.balancers or spec.data == RECORDED:
            raise LabError(f"{self.name} does not support --auth, --https, --balancers or --data {RECORDED}")

    def nodes(self, spec: FleetSpec) -> list[Node]:
        return [
            Node(
                fleet=spec.name,
                name=f"{spec.prefix}{index + 1}",
                image=image,
                version=spec.version,
                cluster=spec.cluster(index),
                data=spec.data,
                product=self.name,
            )
            for index, image in enumerate(spec.images)
        ]

    def provision(self, fleet: Fleet) -> None:
        clusters = fleet.clusters(self)
        alone = [[node] for node in clusters.pop("", [])]
        in_parallel(partial(self._provision, fleet), [*alone, *clusters.values()])

    def variables(self, _fleet: Fleet) -> dict[str, Any]:
        user, password = influxdb_legacy_fixture.ADMIN
        return {"influxdb_legacy_admin_user": user, "influxdb_legacy_admin_password": password}

    def load(self, node: Node, _cache: Cache) -> str:
        return f"{influxdb_legacy_fixture.load(client(node), node.name)} points"

    def _provision(self, fleet: Fleet, nodes: Sequence[Node]) -> None:
        """Provision one cluster. Each server joins through a running one."""
        for node in nodes:
            node.install(fleet.podman, packages.find(fleet.cache, node.product, node.version, node.kind.packages))
            packaged = node.run(fleet.podman, "cat", CONFIG)
            fleet.podman.write(node.container, CONFIG, configured(packaged, node.name, nodes[0].name))
            node.run(fleet.podman, "service", "influxdb", "start")
            client(node).wait()
        data = self.load(nodes[0], fleet.cache) if fleet.spec.data == SMALL else f"data: {fleet.spec.data}"
        for node in nodes:
            print(f"{node.name}: {node.image} at {node.address}, influxdb {client(node).version()}, {data}", flush=True)


def client(node: Node) -> LegacyInflux:
    """Return a client for a node."""
    return LegacyInflux(node.address)


def configured(packaged: str, name: str, first: str) -> str:
    """Return the packaged configuration with the node's hostname and, except on the seed, the seed server."""
    seeds = f'seed-servers = ["{first}:{RAFT_PORT}"]' if name != first else "seed-servers = []"
    named, names = re.subn("^# hostname = .*$", f'hostname = "{name}"', disable_reporting(packaged), flags=re.MULTILINE)
    seeded, seedings = re.subn("^# seed-servers = .*$", seeds, named, flags=re.MULTILINE)
    if (names, seedings) != (1, 1):
        raise LabError("the packaged configuration lacks the samples of 'hostname' and 'seed-servers'")
    return seeded

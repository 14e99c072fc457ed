# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Provisions InfluxDB clusters of meta and data nodes."""

from __future__ import annotations

import re
from collections.abc import Sequence
from datetime import datetime, timezone
from functools import partial
from typing import Any

from dbfleet_lab.cache import Cache
from dbfleet_lab.clients.influxdb_api import PORT, Influx
from dbfleet_lab.clients.influxdb_meta_api import META_PORT, RPC_PORT, MetaNode
from dbfleet_lab.containers.node import BARE, SMALL, Node
from dbfleet_lab.datasets import influxdb_fixture
from dbfleet_lab.packaging import enterprise_packages, packages
from dbfleet_lab.provisioning.haproxy import Balancing, HAProxy
from dbfleet_lab.provisioning.influxdb import CONFIG, disable_reporting
from dbfleet_lab.provisioning.interface import Database, Fleet, FleetSpec, Product, in_parallel
from dbfleet_lab.shell import LabError, wait_until

META_CONFIG = "/etc/influxdb/influxdb-meta.conf"
IMAGES = ("debian12", "rhel8")
"""The supported images. Meta nodes use that of the first data node."""
META_NODES = 3
"""Enough to keep a quorum with one node down."""
COPIES = 2
"""The replication factor, which lets one data node be down."""
# A request to an unresponsive server fails as with HAProxy's defaults, but sooner.
BALANCING = Balancing(
    port=PORT,
    stats_uri="/_haproxy_stats",
    backend="influxdb",
    section="""
frontend http-in{suffix}
    bind *:{port}
    stats uri {uri}
    stats auth {user}:{password}
    stats admin if TRUE
    default_backend influxdb{suffix}

backend influxdb{suffix}
    option httpchk GET /ping
    no option redispatch
    retries 0
{servers}
""",
)


class MetaNodes(Product):
    """Three meta nodes per cluster, provisioned before the data nodes."""

    name = "influxdb-meta"
    group = "influxdb_enterprise"
    prefix = "meta"

    def nodes(self, spec: FleetSpec) -> list[Node]:
        clusters: dict[str, str] = {}
        for index, image in enumerate(spec.images):
            clusters.setdefault(spec.cluster(index) or spec.name, image)
        members = [cluster for cluster in clusters.items() for _number in range(META_NODES)]
        return [_node(spec, self, index, *cluster) for index, cluster in enumerate(members)]

    def provision(self, fleet: Fleet) -> None:
        in_parallel(partial(_install, fleet, META_CONFIG), fleet.of(self))
        for nodes in fleet.clusters(self).values():
            for node in nodes:
                MetaNode(nodes[0].address).join(f"{node.hostname}:{META_PORT}")

    def host_variables(self, fleet: Fleet, node: Node) -> dict[str, Any]:
        return super().host_variables(fleet, node) | {"influxdb_enterprise_package": self.name}

    def variables(self, _fleet: Fleet) -> dict[str, Any]:
        return {}


class Balancers(HAProxy):
    """Load balancers in front of the data nodes. They are not upgraded."""

    group = "balancers"

    def host_variables(self, _fleet: Fleet, _node: Node) -> dict[str, Any]:
        return {}

    def variables(self, _fleet: Fleet) -> dict[str, Any]:
        return {}


class DataNodes(Database):
    """Data nodes. With at most two, each has all the data."""

    name = "influxdb-data"
    group = "influxdb_enterprise"
    prefix = "data"
    versions = tuple(enterprise_packages.RELEASES)
    default = "1.1.2"

    def check(self, spec: FleetSpec) -> None:
        super().check(spec)
        if spec.auth or spec.https or spec.data not in (SMALL, "none") or spec.version == BARE:
            raise LabError(f"{self.name} does not support --auth, --https, --data recorded or --version none")
        if not set(IMAGES).issuperset(spec.images):
            raise LabError(f"{self.name} needs the image {' or '.join(IMAGES)}")

    @property
    def balancers(self) -> HAProxy:
        return Balancers(self, BALANCING)

    def products(self, spec: FleetSpec) -> list[Product]:
        return [MetaNodes(), self, *([self.balancers] if spec.balancers else [])]

    def nodes(self, spec: FleetSpec) -> list[Node]:
        return [
            _node(spec, self, index, spec.cluster(index) or spec.name, image) for index, image in enumerate(spec.images)
        ]

    def provision(self, fleet: Fleet) -> None:
        in_parallel(partial(_install, fleet, CONFIG), fleet.of(self))
        metas = fleet.clusters(MetaNodes())
        for cluster, nodes in fleet.clusters(self).items():
            self._join(MetaNode(metas[cluster][0].address), nodes)
            data = self.load(nodes[0], fleet.cache) if fleet.spec.data == SMALL else f"data: {fleet.spec.data}"
            # A client that overtakes the queued test data would make simulated nodes number their shards differently.
            wait_until("all data nodes have the test data", partial(_has_sent_all, fleet, nodes[0]))
            print(f"{cluster}: {len(metas[cluster])} meta and {len(nodes)} data nodes, {data}", flush=True)

    def host_variables(self, fleet: Fleet, node: Node) -> dict[str, Any]:
        variables = super().host_variables(fleet, node) | {"influxdb_enterprise_package": self.name}
        if fleet.spec.balancers:
            variables["influxdb_enterprise_balancers"] = self.balancers.inventory_entries(fleet, node.cluster)
        return variables

    def variables(self, _fleet: Fleet) -> dict[str, Any]:
        return {}

    def load(self, node: Node, _cache: Cache) -> str:
        server = Influx(node.address)
        server.wait()
        return f"{influxdb_fixture.load(server, node.name, datetime.now(timezone.utc), '1.8.10', COPIES, node.quick)} points"

    @staticmethod
    def _join(meta: MetaNode, nodes: Sequence[Node]) -> None:
        for node in nodes:
            meta.add_data(f"{node.hostname}:{RPC_PORT}")
        wait_until("all members report their version", meta.has_all_versions)


def _node(spec: FleetSpec, product: Product, index: int, cluster: str, image: str) -> Node:
    return Node(
        fleet=spec.name,
        name=f"{product.prefix}{index + 1}",
        image=image,
        version=spec.version,
        cluster=cluster,
        data=spec.data,
        product=product.name,
    )


def _has_sent_all(fleet: Fleet, node: Node) -> bool:
    """Return whether the simulator has no queued request. The segments of a real queue have shorter names, and stay."""
    files = node.run(fleet.podman, "find", "/var/lib/influxdb", "-path", "*/hh/*")
    return not re.search(r"\d{20}", files)


def _install(fleet: Fleet, config: str, node: Node) -> None:
    """Install the package and set the hostname that other nodes use."""
    podman = fleet.podman
    node.install(podman, packages.find(fleet.cache, node.product, node.version, node.kind.packages))
    packaged = disable_reporting(node.run(podman, "cat", config))
    named = re.sub(r"^(# )?hostname = .*$", f'hostname = "{node.hostname}"', packaged, count=1, flags=re.MULTILINE)
    podman.write(node.container, config, named)
    node.run(podman, "service", node.product.replace("influxdb-data", "influxdb"), "start")
    print(f"{node.name}: {node.image} at {node.address}, {node.product} {node.version}", flush=True)

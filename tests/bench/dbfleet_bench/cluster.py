# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Downtime per data node and controller cost of a rolling InfluxDB Cluster upgrade."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from typing import Any, ClassVar

from common import ToolError

from dbfleet_bench import cost
from dbfleet_bench.comparison import FLOOR, Method, Sample, interleaved, swap_steps
from dbfleet_bench.downtime import Downtime, evaluate
from dbfleet_bench.fleets import Bench, Fleet, fleet
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.influxdb_load import Prober

RELEASE = "1.1.2"
META_NODES = 3
STAGED_PACKAGE = "/root/influxdb-data.deb"
INSTALL = f"{Fleet.install} {STAGED_PACKAGE}"
INTERVAL = 0.02
"""Seconds between probes. Longer than for a single server, because all nodes and probes share one machine."""


@dataclass(frozen=True)
class Cluster(Fleet):
    """Three meta nodes, and data nodes."""

    product: ClassVar[str] = "influxdb-data"
    playbook_name: ClassVar[str] = "influxdb_enterprise"
    package_name: ClassVar[str] = "influxdb-data"
    new: ClassVar[str] = "1.2.0"
    releases: ClassVar[Mapping[str, Sequence[str]]] = {RELEASE: ()}

    def upgrade(self, **more: Any) -> list[str]:
        """Return the command that upgrades all nodes. The inventory assigns each node its package."""
        of_its_kind = f"{{{{ influxdb_enterprise_package }}}}_{self.new}_amd64.deb"
        return super().upgrade(fleet_package={"file": str(self.bench.packages / of_its_kind)}, **more)


@dataclass(frozen=True)
class DataNode:
    """One data node, upgraded while the others keep serving."""

    cluster: Cluster
    index: int

    @property
    def address(self) -> str:
        return self.cluster.addresses[self.index]

    def ssh(self, script: str, given: bytes = b"") -> str:
        return self.cluster.ssh(script, given, self.index)


def stage(node: DataNode) -> None:
    """Copy the package to the node."""
    node.ssh(f"cat > {STAGED_PACKAGE}", node.cluster.package(node.cluster.new).read_bytes())


def prepare_floor(node: DataNode) -> None:
    """Install the package while the old binary keeps running."""
    stage(node)
    node.ssh(f"{INSTALL} && systemctl daemon-reload")


def by_hand(node: DataNode) -> None:
    node.ssh(f"systemctl stop influxdb && {INSTALL} && systemctl start influxdb")


def floor(node: DataNode) -> None:
    node.ssh("systemctl restart influxdb")


def upgrade_all(node: DataNode) -> None:
    """Upgrade the whole cluster with the collection."""
    node.cluster.run(node.cluster.upgrade())


COLLECTION = Method("collection", "dbfleet.upgrade.influxdb_enterprise", lambda _node: None, upgrade_all)
ONE_BY_ONE = [
    Method("by_hand", "by hand: stop, install, start", stage, by_hand),
    Method(FLOOR, "installed before, then one restart (lower bound)", prepare_floor, floor),
]


def measure(bench: Bench, data_nodes: int) -> tuple[Downtime, cost.Size]:
    """Upgrade one cluster with alternating manual methods, and another with the collection."""
    samples = []
    with fleet(bench, Cluster, data_nodes, f"cluster-{data_nodes}-one-by-one", RELEASE) as cluster:
        for index in range(data_nodes):
            method = interleaved(ONE_BY_ONE, index)[0]
            node = DataNode(cluster, index)
            method.prepare(node)
            with Prober(node.address, interval=INTERVAL) as prober:
                method.change(node)
                Influx(node.address).wait()
            samples.append(sample(node, method, prober))
    with fleet(bench, Cluster, data_nodes, f"cluster-{data_nodes}", RELEASE) as cluster:
        with ExitStack() as stack:
            watched = [stack.enter_context(Prober(address, interval=INTERVAL)) for address in cluster.addresses]
            size = cost.measure_fleet(cluster, META_NODES + data_nodes)
        samples += [sample(DataNode(cluster, index), COLLECTION, prober) for index, prober in enumerate(watched)]
    return evaluate(samples, [*ONE_BY_ONE, COLLECTION], RELEASE, Cluster.new), size


def sample(node: DataNode, method: Method[DataNode], prober: Prober) -> Sample:
    """Check that a node runs the new version and return its downtime."""
    version = Influx(node.address).wait()
    if not version.endswith(node.cluster.new) or not prober.outages:
        raise ToolError(
            f"{method.name}: {version} serves after {len(prober.outages)} outages, expected {node.cluster.new} after one"
        )
    print(f"{RELEASE} {method.name}, data{node.index + 1}: down for {prober.downtime:.2f} s", flush=True)
    return Sample(method.name, prober.downtime, swap_steps(node.cluster, node.index) if method is COLLECTION else {})

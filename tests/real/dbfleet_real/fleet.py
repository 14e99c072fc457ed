# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes of one upgrade, inspected without the collection's code."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import cached_property, partial
from pathlib import Path
from typing import Any

import common
from common import ToolError

from dbfleet_lab.clients.influxdb_load import Prober
from dbfleet_lab.containers.fleet import Fleets
from dbfleet_lab.containers.node import Node
from dbfleet_lab.containers.podman import Podman
from dbfleet_lab.shell import LabError, wait_until
from dbfleet_real.comparison import losses
from dbfleet_real.matrix import Upgrade
from dbfleet_real.servers import PAUSE, SERVERS, Problems, Server, entry_node

LAB = common.REPOSITORY / "tests" / "lab" / "lab"
PASSED = "passed"
RESTARTS = 2
"""A version can start on another's data and lose it at the next restart (observed after a rollback from 1.8.10 to 1.3.9)."""
LOGS = """\
journalctl --no-pager -n 300; tail -n 300 /var/log/influxdb/influxd.log /opt/influxdb/shared/log.txt
cat /var/lib/dbfleet/journal.jsonl /var/lib/dbfleet/swap.json /var/lib/dbfleet/swap.log"""


@dataclass
class Fleet:
    """Nodes with data, and the progress of their upgrade."""

    podman: Podman
    upgrade: Upgrade
    folder: Path
    """Where the nodes' logs are saved."""
    steps: dict[str, str] = field(default_factory=dict)
    """The result of each step."""
    outages: list[float] = field(default_factory=list)
    """Downtime in seconds during the upgrade and the rollback."""
    clients: list[Problems] = field(default_factory=list)
    """The checks of all writers so far."""

    @property
    def name(self) -> str:
        """The fleet's name in the lab, which all checkouts share."""
        return f"real-{common.WORK.name}-{self.upgrade.label}"

    @property
    def passed(self) -> bool:
        return set(self.steps.values()) == {PASSED}

    @property
    def product(self) -> Server:
        return SERVERS[self.upgrade.start.product]

    @property
    def names(self) -> set[str]:
        """The node names used in reports."""
        return {node.name for node in self.servers}

    @property
    def inventory(self) -> Path:
        return self.folder / f"{self.name}.yml"

    @cached_property
    def nodes(self) -> list[Node]:
        return Fleets(self.podman.cache, self.podman).nodes(fleet=self.name)

    @cached_property
    def servers(self) -> list[Node]:
        return [node for node in self.nodes if node.product == self.upgrade.start.product]

    def attempt(self, step: str, work: Callable[[], None]) -> None:
        """Run a step and record its result, without overwriting an earlier failure."""
        if self.steps.get(step, PASSED) != PASSED:
            return
        try:
            work()
            self.steps[step] = PASSED
        except (ToolError, LabError, OSError) as error:
            self.steps[step] = str(error)

    def up(self) -> None:
        """Start the nodes and record their data.

        Like production servers, they are restarted after loading. InfluxDB before 0.13 then misreads measurement names
        with a comma or space (influxdata/influxdb#6496). It must show the same names after a rollback, and later
        versions the correct ones.
        """
        release, setting = self.upgrade.start, self.upgrade.setting
        options = ["--product", release.product, "--version", release.version, "--data", setting.data]
        options += ["--nodes", str(setting.nodes), "--prefix", f"v{self.upgrade.label}-"]
        options += ["--balancers", "1"] if setting.nodes > 1 else []
        common.output(LAB, "up", self.name, "--tidy", *options, "--inventory", self.inventory)
        self.before = {self.upgrade.target.version: self.read_all_data()}
        self.restart(release.version)
        self.before[release.version] = self.read_all_data()

    def down(self) -> None:
        """Remove the nodes, saving their logs after a failure."""
        if not self.passed:
            for node in self.nodes:
                found = self.podman.run("exec", node.container, "sh", "-c", f"({LOGS}) 2>&1", check=False)
                (self.folder / f"{node.name}.txt").write_text(found.stdout, encoding="utf-8")
        common.output(LAB, "down", self.name)

    @contextmanager
    def with_clients(self) -> Iterator[None]:
        """Run writers and availability probes for the duration of the block."""
        path, status = self.product.ping
        with (
            Prober(entry_node(self.nodes).address, self.product.port, path, status, interval=PAUSE) as prober,
            self.product.client(self.nodes) as complaints,
        ):
            yield
        self.clients.append(complaints)
        self.outages.append(prober.downtime)

    def verify(self, version: str) -> None:
        """Verify that every server has its original data and the clients' writes, now and after each restart."""
        self.wait(version)
        for restarts in range(RESTARTS + 1):
            if restarts:
                self.restart(version)
            for node in self.servers:
                if lost := list(losses(self.before[version][node.name], self.holdings(node))):
                    found = f"{len(lost)} things: {'; '.join(lost[:3])}"
                    raise ToolError(f"after {restarts} restarts, {node.name} lacks {found}")
        if complaints := [one for client in self.clients for one in client()]:
            raise ToolError("; ".join(complaints))

    def restart(self, version: str) -> None:
        for node in self.servers:
            node.run(self.podman, "service", self.product.service, "restart")
            self.wait(version)

    def wait(self, version: str) -> None:
        for node in self.servers:
            wait_until(f"{node.name} serves {version}", partial(self.serves, node, version), limit=300)

    def serves(self, node: Node, version: str) -> bool:
        return self.product.version(node.address) == version

    def read_all_data(self) -> dict[str, Any]:
        """Return each server's data."""
        return {node.name: self.holdings(node) for node in self.servers}

    def holdings(self, node: Node) -> dict[str, Any]:
        """Return a server's data."""
        program = common.REPOSITORY / "molecule" / self.product.holdings
        members = [str(len(self.servers))] if self.upgrade.start.product == "couchdb" else []
        found: dict[str, Any] = json.loads(common.output(sys.executable, "-B", program, node.address, *members))
        return found

    def assert_untouched(self, processes: Sequence[str]) -> None:
        if self.processes() != processes:
            raise ToolError("the second run restarted a server")

    def processes(self) -> list[str]:
        """Return the first process of the service user on each node."""
        return [node.run(self.podman, "pgrep", "-o", "-u", self.product.service) for node in self.servers]

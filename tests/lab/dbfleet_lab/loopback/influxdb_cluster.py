# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real InfluxDB Cluster on loopback."""

from __future__ import annotations

import json
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from dbfleet_lab.loopback import processes
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.shell import run, wait_until

VARIABLE = "DBFLEET_INFLUXDB_CLUSTER"
"""Names a directory with influxd, influxd-meta and influxd-ctl."""

META_CONFIG = """\
reporting-disabled = true
hostname = "{host}"
[meta]
dir = "{directory}"
bind-address = "{host}:{raft}"
http-bind-address = "{host}:{http}"
gossip-frequency = "250ms"
"""


def address(node: Influxd) -> str:
    """Return a data node's cluster address."""
    return f"{node.host}:{node.rpc_port}"


class LoopbackCluster:
    """Starts the first meta node. All processes end with the exit stack."""

    def __init__(self, binaries: Path, directory: Path, stack: ExitStack) -> None:
        self.binaries, self.directory, self._stack = binaries, directory, stack
        self.nodes: list[Influxd] = []
        self.metas: dict[int, ExitStack] = {}
        """By HTTP port. Closing one stops that meta node."""
        self.host = processes.HOST
        self.port = self.start_meta()
        self.ctl("add-meta", f"{self.host}:{self.port}")

    def start_meta(self) -> int:
        """Start a meta node that is not a member, and return its HTTP port."""
        port, raft = processes.ports(2)
        config = self.directory / f"meta{port}.conf"
        config.write_text(
            META_CONFIG.format(host=self.host, directory=self.directory / f"meta{port}", raft=raft, http=port)
        )
        command = [str(self.binaries / "influxd-meta"), "-config", str(config)]
        self.metas[port] = self._stack.enter_context(ExitStack())
        self.metas[port].enter_context(processes.running(command, self.host, port, config.with_suffix(".log")))
        return port

    def ctl(self, *arguments: object) -> None:
        """Run influxd-ctl."""
        run([str(self.binaries / "influxd-ctl"), "-bind", f"{self.host}:{self.port}", *map(str, arguments)])

    def get(self, path: str) -> Any:
        """Return a JSON response of the meta node."""
        return json.loads(processes.ask(self.port, "GET", path, None)[1])

    def start_node(self) -> Influxd:
        """Start a data node that is not a member. Its shards become cold within seconds."""
        directory = self.directory / f"data{len(self.nodes) + 1}"
        config = {
            "": {"hostname": self.host, "gossip-frequency": "250ms"},
            "data": {"cache-snapshot-write-cold-duration": "1s", "compact-full-write-cold-duration": "2s"},
            "hinted-handoff": {"dir": str(directory / "hh"), "purge-interval": "2s", "retry-max-interval": "1s"},
        }
        self.nodes.append(self._stack.enter_context(Influxd(directory, self.binaries / "influxd", config)))
        return self.nodes[-1]

    def add_nodes(self, count: int) -> list[Influxd]:
        """Start data nodes and add them."""
        for _number in range(count):
            self.ctl("add-data", address(self.start_node()))
        wait_until("all report a version", lambda: all(one["version"] for one in self.get("/show-cluster")["data"]))
        return self.nodes[-count:]

    def wait_until_cold(self) -> None:
        """Wait until no replica is being written or compacted."""

        def is_cold() -> bool:
            shards = self.get("/show-shards?verbose=true")
            return all(owner["state"] != "hot" for shard in shards for owner in shard["owners"])

        wait_until("all shards are cold", is_cold)

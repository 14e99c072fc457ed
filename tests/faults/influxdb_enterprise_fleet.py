# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lab fleets of InfluxDB Cluster and InfluxDB Enterprise."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from typing import ClassVar

from conftest import Fleet, packages
from runs import Run

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.influxdb_load import Writer
from dbfleet_lab.clients.influxdb_meta_api import MetaNode
from dbfleet_lab.shell import wait_until

OLD, NEW = "1.8.10-c1.1.2", "1.8.11-c1.2.0"
METAS, DATA = ("meta1", "meta2", "meta3"), ("data1", "data2")
PACKAGE = "{{ influxdb_enterprise_package }}_1.2.0_amd64.deb"
"""The lab's inventory says which package is a node's."""
BAD_DATA = {
    "file": f"{packages()}/{{{{ 'bad' if influxdb_enterprise_package == 'influxdb-data' else '.' }}}}/{PACKAGE}"
}
OPTIONS = ("--product", "influxdb-data", "--nodes", "2")
ROLLBACK = {"fleet_rollback_package": {"file": f"{packages()}/{PACKAGE}".replace("1.2.0", "1.1.2")}}


@dataclass
class Cluster(Fleet):
    """Three meta nodes and two data nodes."""

    playbook: ClassVar[str] = "influxdb_enterprise"
    release: ClassVar[tuple[str, str]] = ("1.2.0", PACKAGE)
    processes: ClassVar[str] = "pgrep -u influxdb"

    def releases(self) -> dict[str, str]:
        """Return the version that the cluster reports for each member."""
        members = MetaNode(self.address("meta1")).members()
        return {member["tcpAddr"].partition(":")[0]: member["version"] for member in members}

    def is_whole(self, version: str) -> bool:
        return self.releases() == dict.fromkeys([*METAS, *DATA], version)

    @contextmanager
    def clients(self) -> Iterator[list[Writer]]:
        """Write to each data node, then verify that every node has every acknowledged point."""
        hosts = [self.address(node) for node in DATA]
        with ExitStack() as stack:
            for node, host in zip(DATA, hosts, strict=True):
                server = Influx(host)
                server.query(f"CREATE DATABASE of_{node}", tolerate="already exists")
                # Sequentially, because each simulated data node numbers its own shards.
                server.write(f"of_{node}", "autogen", [f"first value=1i {time.time_ns()}"])
            writers = [
                stack.enter_context(Writer(host, database=f"of_{node}", interval=0.1))
                for node, host in zip(DATA, hosts, strict=True)
            ]
            yield writers
        for writer in writers:
            assert len(writer.acknowledged) > 50
            for host in hosts:
                wait_until(f"{host} has all of {writer.database}", lambda: not replace(writer, host=host).lost())  # noqa: B023


class Enterprise(Cluster):
    """InfluxDB Enterprise 1.1, simulated with documented behaviour only. It cannot read the metadata of 1.2."""

    release: ClassVar[tuple[str, str]] = ("1.2.5", PACKAGE.replace("1.2.0", "1.2.5"))


def require_equal_replicas(rebalance: Run) -> None:
    assert rebalance.code == 0, rebalance.text
    assert rebalance.fact("__influxdb_rebalance_result")["comparison"]["differences"] == []

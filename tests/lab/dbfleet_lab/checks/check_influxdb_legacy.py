# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks a simulated cluster's upgrade from InfluxDB 0.7.3 to 0.8.3, on both images."""

from __future__ import annotations

from dataclasses import dataclass

from dbfleet_lab.checks.helpers import NAME, Host, expect
from dbfleet_lab.containers.fleet import Fleets
from dbfleet_lab.datasets.influxdb_legacy_fixture import CPU_POINTS, LegacyInflux
from dbfleet_lab.packaging import packages
from dbfleet_lab.provisioning import influxdb_legacy
from dbfleet_lab.provisioning.influxdb_legacy import CONFIG, SHARED, InfluxDBLegacy
from dbfleet_lab.provisioning.interface import FleetSpec
from dbfleet_lab.shell import wait_until

OLD, NEW = "0.7.3", "0.8.3"
SPACE = {"name": "all", "regex": "/.*/", "retentionPolicy": "inf", "shardDuration": "7d"}
DATABASES = ["metrics", "app", "empty"]
UNMARKED = f"for shard in {SHARED}/data/db/shard_db/*; do [ -e $shard/MIGRATED ] || echo $shard; done"


@dataclass(frozen=True)
class LegacyHost(Host):
    """A node of the cluster."""

    @property
    def influx(self) -> LegacyInflux:
        return influxdb_legacy.client(self.node)

    def install(self, version: str) -> None:
        self.node.install(self.fleets.podman, packages.find(self.fleets.cache, self.node.product, version))

    def cpu(self) -> int:
        return self.influx.count("metrics", "cpu", "value")

    def kill(self) -> None:
        """Kill the server and start it again."""
        self.run(f"kill -9 $(cat {SHARED}/influxdb.pid)")
        self.run("/etc/init.d/influxdb start")
        self.influx.wait()

    def migrate(self) -> None:
        self.influx.post("/cluster/migrate_data", pause="0s")
        wait_until("every old shard is marked", lambda: not self.run(UNMARKED))


def check(fleets: Fleets) -> None:
    """Print each passed check and stop at the first failure."""
    spec = FleetSpec(NAME, (("debian12", 1), ("oldhost", 1)), OLD, prefix="influx", clusters=("c",))
    fleets.up(InfluxDBLegacy(), spec, None)
    hosts = [LegacyHost(fleets, fleets.node(NAME, name)) for name in ("influx1", "influx2")]
    for host in hosts:
        expect(f"{OLD} has all points on {host.node.image}", host.cpu() == CPU_POINTS, host.cpu())
    _check_installation(hosts)
    _check_migration(hosts)


def _check_installation(hosts: list[LegacyHost]) -> None:
    """Check that the package restarts a running server and does not start a stopped one."""
    first, second = hosts
    config = first.run(f"cat {CONFIG}")
    second.run("service influxdb stop")
    second.install(NEW)
    expect("the package does not start a server", second.shell("/etc/init.d/influxdb status")[0] == 3)
    first.install(NEW)
    first.influx.wait()
    expect("the package restarts a server with the new version", first.influx.version() == NEW, first.influx.version())
    expect("the configuration stays", first.run(f"cat {CONFIG}") == config)
    second.run("service influxdb start")
    second.influx.wait()
    for host in hosts:
        names = [found["name"] for found in host.influx.get("/db")]
        expect(f"{NEW} knows the databases on {host.node.image}", names == DATABASES, names)
        expect("it has no points yet", host.cpu() == 0, host.cpu())


def _check_migration(hosts: list[LegacyHost]) -> None:
    first, second = hosts
    second.influx.post("/cluster/shard_spaces/metrics", SPACE)
    spaces = [[space["name"] for space in host.influx.get("/cluster/shard_spaces")] for host in hosts]
    expect("shard spaces are cluster-wide", spaces == [["all"], ["all"]], spaces)
    first.influx.post("/cluster/migrate_data", pause="60s")
    wait_until("the migration pauses", lambda: first.cpu() > 0)
    first.kill()
    expect("a migration that was killed leaves shards without a mark", bool(first.run(UNMARKED)))
    first.migrate()
    expect("a server migrates its own shards only", 0 < first.cpu() < CPU_POINTS, first.cpu())
    second.migrate()
    for host in hosts:
        expect(f"{NEW} has all points on {host.node.image}", host.cpu() == CPU_POINTS, host.cpu())

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lab fleets of InfluxDB before 0.9, their data, and checks after an upgrade or a rollback."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, ClassVar

from conftest import Fleet
from runs import Run

from dbfleet_lab.clients.influxdb_legacy_clients import holdings
from dbfleet_lab.datasets.influxdb_legacy_fixture import END, LegacyInflux

OLD, NEW, LATER = "0.7.3", "0.8.3", "0.8.8"
SHARED = "/opt/influxdb/shared"
SHARDS = f"{SHARED}/data/db/shard_db"
STATE = "/var/lib/dbfleet"


@dataclass
class Legacy(Fleet):
    """Nodes of InfluxDB before 0.9."""

    playbook: ClassVar[str] = "influxdb_legacy"
    release: ClassVar[tuple[str, str]] = (NEW, f"influxdb_{NEW}_amd64.deb")
    processes: ClassVar[str] = "pgrep -u influxdb"

    def influx(self, node: str = "influx1") -> LegacyInflux:
        return LegacyInflux(self.address(node))

    def versions(self) -> list[str]:
        return [self.influx(node).version() for node in self.hosts]

    def holdings(self) -> dict[str, Any]:
        return {node: holdings(self.influx(node)) for node in self.hosts}

    def spaces(self, database: str) -> list[str]:
        """Return the names of the shard spaces in the order of their evaluation."""
        found = self.influx().get("/cluster/shard_spaces")
        return [space["name"] for space in found if space["database"] == database]

    def effects(self, node: str) -> set[str]:
        """List the state that a run could change, without the server's log, which records every query."""
        return {line for line in super().effects(node) if not line.startswith(f"{SHARED}/log.txt ")}

    def left_behind(self) -> str:
        """Return what should be there in the middle of a run only."""
        return "".join(
            self.sh(node, f"cd {STATE} && ls lock 2>/dev/null; grep -so influxdb_legacy.: change.json || true")
            for node in self.hosts
        )

    def shards(self, node: str = "influx1") -> list[str]:
        """Return the directories of the shards of both releases, and what was renamed."""
        return self.sh(node, f"ls -d {SHARDS}*").split()

    def marked(self, node: str = "influx1") -> int:
        """Return how many old shards are migrated."""
        return int(self.sh(node, f"ls {SHARDS}/*/MIGRATED 2>/dev/null | wc -l"))


def fill(influx: LegacyInflux) -> None:
    """Write four weeks of 2014 into shards of both kinds."""
    influx.post("/db", {"name": "metrics"})
    for series in ("cpu", "Longterm.temp"):
        points = [[END - n * 3600, n + 1, n] for n in range(4 * 7 * 24)]
        content = {"name": series, "columns": ["time", "sequence_number", "value"], "points": points}
        influx.post("/db/metrics/series", [content], time_precision="s")


def still(before: dict[str, Any], one: Legacy) -> bool:
    """Say whether every node holds every series of before, with the same points."""
    now = one.holdings()
    return all(now[node].items() >= series.items() for node, series in before.items())


def done(one: Legacy, run: Run, before: dict[str, Any]) -> None:
    assert run.code == 0, run.text
    assert one.versions() == [NEW] * len(one.hosts)
    assert still(before, one)
    assert one.spaces("metrics") == ["long_term", "short_term"]
    assert one.left_behind() == ""
    assert all(run.nodes[node]["fingerprint"]["differences"] == [] for node in one.hosts)


def back(one: Legacy, before: dict[str, Any]) -> None:
    """Prove that all nodes serve the old release with what they held, and that the data of the new one is put aside."""
    assert one.versions() == [OLD] * len(one.hosts)
    assert still(before, one)
    assert one.left_behind() == ""
    assert all(f"{SHARDS}_v2" not in one.shards(node) for node in one.hosts)


def rollback(one: Legacy, **extra: Any) -> Run:
    return one.run(playbook="rollback", fleet_hosts="influxdb_legacy", **extra)

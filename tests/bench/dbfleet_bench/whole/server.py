# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lab nodes with real InfluxDB 1.8.10 or 2.7.12, and their upgrades with default variables and without pipelining."""

import json
import re
import shutil
import subprocess
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import ClassVar

from common import ToolError

from dbfleet_bench import fleet_data
from dbfleet_bench.fleets import Bench, Fleet, fleet
from dbfleet_bench.whole.figure import DATA, Figure
from dbfleet_lab.cache import Cache
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.containers.podman import Podman
from dbfleet_lab.datasets import influxdb2_fixture
from dbfleet_lab.packaging import vendor_packages

OLD, NEW = "1.8.10", "1.12.4"
OLD2, NEW2 = "2.7.12", "2.9.1"
STORAGE = "/var/lib/influxdb"
START_TIMEOUT = 600
RUN_LIMIT = 3600
DURATION, UNITS = r"([\d.]+) (s|min|h)\b", {"s": 1, "min": 60, "h": 3600}
ESTIMATES = {"downtime": "{} of downtime", "verification": "{} of verification", "trial": "adds {}"}


@dataclass(frozen=True)
class Upgrade:
    """The seconds of a run, and of its parts as measured and as the plan estimated them."""

    seconds: float
    measured: dict[str, float]
    estimated: dict[str, float]

    def estimates(self) -> Iterator[Figure]:
        """The plan never states less than a second."""
        for name, estimated in self.estimated.items():
            label = f"Estimated {name} ({estimated:g} s) against measured ({self.measured[name]:.1f} s)"
            yield Figure(label, estimated / max(1, self.measured[name]), "times", at_most=2, at_least=0.5)


@dataclass(frozen=True)
class Server(Fleet):
    name: ClassVar[str] = "whole"
    new: ClassVar[str] = NEW
    releases: ClassVar[Mapping[str, Sequence[str]]] = {OLD: ("--data", "none"), NEW: ("--data", "none")}

    @property
    def client(self) -> Influx:
        return Influx(self.addresses[0])

    @property
    def pid(self) -> int:
        """The server's process, as this machine sees it."""
        listed = Podman(Cache.of_user()).run("top", self._nodes[0].container, "hpid", "comm").stdout
        return next(int(line.split()[0]) for line in listed.splitlines() if line.split()[1:] == ["influxd"])

    def write(self, database: str, lines: list[str]) -> None:
        self.client.write(database, "", lines)

    def load(self, shape: fleet_data.Shape) -> None:
        """Restart on a copy of the data. Its files count as just written, so the hot shard is not compacted as cold."""
        data = fleet_data.data_set(DATA, shape, self._binaries(OLD), self.bench.index)
        if self.bench.index != "inmem":
            self.ssh(f"""sed -i '/^\\[data\\]/a index-version = "{self.bench.index}"' /etc/influxdb/influxdb.conf""")
        self._restart_on(data, ["meta", "data", "wal"])

    def _binaries(self, version: str) -> Path:
        unpacked = DATA / f"influxdb-{version}"
        unpacked.mkdir(parents=True, exist_ok=True)
        subprocess.run(["dpkg-deb", "--extract", self.package(version), unpacked], check=True)
        return unpacked / "usr" / "bin"

    def _restart_on(self, data: Path, parts: Sequence[str]) -> None:
        storage = f"/proc/{self.init_pid}/root{STORAGE}"
        self.ssh(f"systemctl stop influxdb && cd {STORAGE} && rm -rf {' '.join(parts)}")
        subprocess.run(["cp", "-r", *(data / part for part in parts), storage], check=True)
        self.ssh(f"chown -R influxdb: {STORAGE} && find {STORAGE} -exec touch {{}} + && sync")
        self.ssh("systemctl start influxdb")
        self.client.wait(START_TIMEOUT)

    def check(self) -> float:
        """Return the seconds of a run with --check."""
        begun = time.monotonic()
        self.run([*self.upgrade(), "--check", "-e", "ansible_pipelining=false"], "check")
        return time.monotonic() - begun

    def play(self, command: list[str]) -> float:
        """Run a playbook that must install the new version, and return its seconds."""
        begun = time.monotonic()
        self.run([*command, "-e", "ansible_pipelining=false"], limit=RUN_LIMIT)
        seconds = time.monotonic() - begun
        if (version := self.client.wait().lstrip("v")) != self.new:
            raise ToolError(f"{self.label}: {version} serves, expected {self.new}")
        return seconds

    def measure_upgrade(self, *options: str) -> Upgrade:
        shutil.rmtree(self.bench.folder / "cache", ignore_errors=True)
        seconds = self.play([*self.upgrade(), *options])
        report = Path(self.bench.folder, "reports", self.label, "report.json")
        (node,) = json.loads(report.read_bytes())["nodes"]
        phases = {one["phase"]: one for one in node["timeline"]}
        measured = {
            "downtime": node["downtime"],
            "verification": phases["verify"]["ended"] - phases["verify"]["started"],
            "trial": _seconds(r"trial of \S+ in {}", phases["stage"]["detail"]),
        }
        estimate = " ".join(one["message"] for one in node["findings"] if one["id"] == "estimate")
        return Upgrade(seconds, measured, {name: _seconds(words, estimate) for name, words in ESTIMATES.items()})


@dataclass(frozen=True)
class Server2(Server):
    product: ClassVar[str] = "influxdb2"
    new: ClassVar[str] = NEW2
    releases: ClassVar[Mapping[str, Sequence[str]]] = {OLD2: ("--data", "none")}

    @property
    def client(self) -> Influx:
        return Influx(self.addresses[0], token=influxdb2_fixture.TOKEN)

    def package(self, version: str) -> Path:
        return self.bench.packages / f"influxdb2_{version}-1_amd64.deb"

    def load(self, shape: fleet_data.Shape) -> None:
        data = fleet_data.data_set2(DATA, shape, self._binaries(OLD2) / "influxd")
        self._restart_on(data, ["engine", "influxd.bolt", "influxd.sqlite"])


def _seconds(words: str, text: str) -> float:
    if not (found := re.search(words.format(DURATION), text)):
        raise ToolError(f"The report has no duration {words!r} in: {text}")
    return float(found[1]) * UNITS[found[2]]


@contextmanager
def server(bench: Bench, label: str, shape: fleet_data.Shape, version: str = OLD) -> Iterator[Server]:
    if missing := sorted({OLD, NEW} - set(vendor_packages.versions("influxdb"))):
        raise ToolError(f"{vendor_packages.VARIABLE} lacks InfluxDB {', '.join(missing)}")
    with fleet(bench, Server, 1, f"{label}-{bench.index}", version) as one:
        one.load(shape)
        yield one


@contextmanager
def server2(bench: Bench, label: str, shape: fleet_data.Shape) -> Iterator[Server2]:
    if missing := sorted({OLD2, NEW2} - set(vendor_packages.versions("influxdb2"))):
        raise ToolError(f"{vendor_packages.VARIABLE} lacks InfluxDB {', '.join(missing)}")
    with fleet(bench, Server2, 1, label, OLD2) as one:
        one.load(shape)
        yield one

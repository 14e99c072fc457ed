# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lab fleets for the benchmarks, and the controller processes that upgrade them."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any, ClassVar, TypeVar

import common
import user
from common import ToolError

from dbfleet_lab.cache import Cache
from dbfleet_lab.containers import keys
from dbfleet_lab.containers.fleet import Fleets
from dbfleet_lab.containers.inventory import SSH_OPTIONS
from dbfleet_lab.containers.node import Node
from dbfleet_lab.containers.podman import Podman
from dbfleet_lab.shell import PATIENCE

LAB = common.REPOSITORY / "tests" / "lab" / "lab"
NAME = "bench"
NEW = "1.4.3"
RELEASES: Mapping[str, Sequence[str]] = {"1.3.9": (), "0.11.1": ("--data", "recorded")}
"""The versions to upgrade from, and how the lab sets up their nodes."""


def lab(*arguments: str) -> str:
    """Run a lab command and return its output."""
    result = subprocess.run([LAB, *arguments], capture_output=True, text=True, check=False, timeout=PATIENCE)
    if result.returncode != 0:
        raise ToolError(f"lab {' '.join(arguments)}: {result.stdout}{result.stderr}")
    return result.stdout.strip()


@dataclass(frozen=True)
class Bench:
    """Settings shared by all benchmarks."""

    installation: user.Installation
    packages: Path
    folder: Path
    """Where results and the output of every run go."""
    index: str = "inmem"
    """The index of the servers in whole runs."""


@dataclass(frozen=True)
class Fleet:
    """Fresh lab nodes with the old version and data."""

    bench: Bench
    release: str
    inventory: Path
    label: str
    """Used in the names of output files."""
    name: ClassVar[str] = NAME
    product: ClassVar[str] = "influxdb"
    playbook_name: ClassVar[str] = "influxdb"
    """The playbook that upgrades this fleet."""
    package_name: ClassVar[str] = "influxdb"
    new: ClassVar[str] = NEW
    releases: ClassVar[Mapping[str, Sequence[str]]] = RELEASES
    install: ClassVar[str] = "dpkg -i --force-confold"
    """The command for a manual installation."""

    @contextmanager
    def pin_cores(self) -> Iterator[None]:
        """Pin the nodes to the last core and the controller to the others, to approximate separate machines."""
        cores = sorted(os.sched_getaffinity(0))
        if len(cores) < 2:
            yield
            return
        for node in self._nodes:
            Podman(Cache.of_user()).run("update", "--cpuset-cpus", str(cores[-1]), node.container)
        os.sched_setaffinity(0, cores[:-1])
        try:
            yield
        finally:
            os.sched_setaffinity(0, cores)

    @cached_property
    def _nodes(self) -> list[Node]:
        """Return the database nodes, without load balancers."""
        cache = Cache.of_user()
        nodes = Fleets(cache, Podman(cache)).nodes()
        return [node for node in nodes if (node.fleet, node.product) == (self.name, self.product)]

    @property
    def addresses(self) -> list[str]:
        return [node.address for node in self._nodes]

    @property
    def init_pid(self) -> int:
        """The first process of the first node, as this machine sees it."""
        state = Podman(Cache.of_user()).run("inspect", "--format", "{{.State.Pid}}", self._nodes[0].container)
        return int(state.stdout)

    def package(self, version: str) -> Path:
        return self.bench.packages / f"{self.package_name}_{version}_amd64.deb"

    def ssh(self, script: str, given: bytes = b"", node: int = 0) -> str:
        """Run a shell script on a node over SSH and return its output."""
        options = [f"-o{option}" for option in SSH_OPTIONS if not option.startswith("Control")]
        key = keys.ssh_key(Cache.of_user())
        command = ["ssh", "-i", str(key), *options, f"root@{self.addresses[node]}", script]
        result = subprocess.run(command, input=given, capture_output=True, check=False, timeout=PATIENCE)
        if result.returncode != 0:
            raise ToolError(f"exit code {result.returncode} from {script!r}: {result.stderr.decode(errors='replace')}")
        return result.stdout.decode()

    def upgrade(self, **more: Any) -> list[str]:
        """Return the command line that upgrades the fleet with the collection."""
        settings = {
            "fleet_canary": 0,
            "fleet_target_version": self.new,
            "fleet_package": {"file": str(self.package(self.new))},
            "fleet_report_dir": str(self.bench.folder / "reports" / self.label),
            "fleet_cache_dir": str(self.bench.folder / "cache"),
            **more,
        }
        return self.bench.installation.command(self.playbook_name, self.inventory, settings)

    def playbook(self, file: Path, **extra: Any) -> list[str]:
        """Return the command line that runs a playbook from outside the collection."""
        program = self.bench.installation.tools / "ansible-playbook"
        variables = json.dumps({name: str(value) for name, value in extra.items()})
        return [str(program), str(file), "-i", str(self.inventory), "-e", variables]

    def run(self, command: list[str], name: str = "run", limit: float = PATIENCE) -> Finished:
        """Run a command on the controller and require it to succeed."""
        output = self.bench.folder / "output" / f"{self.label}-{name}.txt"
        output.parent.mkdir(parents=True, exist_ok=True)
        return finish(self.bench.installation.start(command, output), output, limit)


@dataclass(frozen=True)
class RpmFleet(Fleet):
    """Nodes whose packages rpm manages."""

    releases: ClassVar[Mapping[str, Sequence[str]]] = {"1.3.9": ("--image", "rhel8")}
    install: ClassVar[str] = "rpm -U"

    def package(self, version: str) -> Path:
        return self.bench.packages / f"influxdb-{version}.x86_64.rpm"


@dataclass(frozen=True)
class Finished:
    """Resource usage of a finished process and its reaped children."""

    cpu_seconds: float
    largest_mib: float
    """Resident memory of the largest single process."""


def finish(process: subprocess.Popen[bytes], output: Path, limit: float = PATIENCE) -> Finished:
    """Wait for a process, at most limit seconds. Raise ToolError if it fails."""
    alarm = threading.Timer(limit, os.killpg, (process.pid, signal.SIGKILL))
    alarm.daemon = True
    alarm.start()
    try:
        _pid, status, usage = os.wait4(process.pid, 0)
    finally:
        alarm.cancel()
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode != 0:
        raise ToolError(f"exit code {process.returncode}, see {output}")
    return Finished(usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024)


Kind = TypeVar("Kind", bound=Fleet)


@contextmanager
def fleet(bench: Bench, kind: type[Kind], nodes: int, label: str, release: str) -> Iterator[Kind]:
    """Run a fleet for the duration of the block, replacing any previous one."""
    inventory = bench.folder / f"inventory-{kind.name}.yml"
    wanted = ["--product", kind.product, "--nodes", str(nodes), "--version", release, *kind.releases[release]]
    lab("up", kind.name, "--tidy", *wanted, "--inventory", str(inventory))
    try:
        yield kind(bench, release, inventory, label)
    finally:
        lab("down", kind.name)

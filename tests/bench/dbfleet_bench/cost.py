# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wall time, CPU time and memory of a run on the controller."""

from __future__ import annotations

import os
import threading
import time
from dataclasses import dataclass
from pathlib import Path

from dbfleet_bench.fleets import Bench, Fleet, fleet

PROC = Path("/proc")
PAUSE = 0.25
"""Seconds between memory samples. Sampling competes with the run for CPU."""


@dataclass(frozen=True)
class Cost:
    """One run of the playbook."""

    seconds: float
    cpu_seconds: float
    """Covers ansible-playbook and its reaped children, but not the SSH masters, which outlive the run."""
    peak_mib: float
    """Peak total PSS of the run's processes."""
    largest_mib: float
    """Resident memory of the largest single process."""


@dataclass(frozen=True)
class Size:
    """Costs for one fleet size: the upgrade, an idle second run, and Ansible's ping as a baseline."""

    playbook: str
    nodes: int
    upgrade: Cost
    again: Cost
    ping: Cost


def measure(bench: Bench, nodes: int) -> Size:
    """Upgrade a fresh fleet, twice, and ping it."""
    with fleet(bench, Fleet, nodes, f"cost-{nodes}", "1.3.9") as many:
        return measure_fleet(many, nodes)


def measure_fleet(many: Fleet, nodes: int) -> Size:
    """Upgrade an existing fleet twice, and ping it."""
    ping = [str(many.bench.installation.tools / "ansible"), "all", "-m", "ping", "-i", str(many.inventory)]
    commands = {"upgrade": many.upgrade(), "again": many.upgrade(), "ping": ping}
    runs = {name: measure_run(many, command, name) for name, command in commands.items()}
    size = Size(many.playbook_name, nodes, **runs)
    print(f"{size.playbook}, {nodes} nodes: {size.upgrade.seconds:.1f} s, again {size.again.seconds:.1f} s", flush=True)
    return size


def measure_run(many: Fleet, command: list[str], name: str) -> Cost:
    """Run a command line on the controller once."""
    started = time.monotonic()
    with Sampler(os.getpid()) as sampler:
        finished = many.run(command, name)
    return Cost(time.monotonic() - started, finished.cpu_seconds, sampler.peak_mib, finished.largest_mib)


class Sampler:
    """Samples the total memory of a process's descendants and keeps the peak."""

    def __init__(self, parent: int) -> None:
        self.peak_mib = 0.0
        self._parent = parent
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._watch, daemon=True)

    def __enter__(self) -> Sampler:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._thread.join(timeout=5)

    def _watch(self) -> None:
        while not self._stop.wait(PAUSE):
            self.peak_mib = max(self.peak_mib, sum(map(proportional_mib, descendants(self._parent))))


def descendants(parent: int) -> set[int]:
    """Return the children of a process, their children and so on. Ansible's workers leave its session and its group."""
    parents = {int(entry.name): parent_of(entry) for entry in PROC.iterdir() if entry.name.isdigit()}
    found: set[int] = set()
    generation = {parent}
    while generation:
        generation = {pid for pid, above in parents.items() if above in generation} - found
        found |= generation
    return found


def parent_of(process: Path) -> int:
    """Return the parent's PID, or 0 if the process has exited. The name in parentheses may contain any character."""
    try:
        return int((process / "stat").read_text(errors="replace").rpartition(")")[2].split()[1])
    except OSError:
        return 0


def proportional_mib(pid: int) -> float:
    """Return a process's PSS in MiB, or 0 if it has exited."""
    try:
        lines = (PROC / str(pid) / "smaps_rollup").read_text().splitlines()
    except OSError:
        return 0.0
    return sum(int(line.split()[1]) for line in lines if line.startswith("Pss:")) / 1024

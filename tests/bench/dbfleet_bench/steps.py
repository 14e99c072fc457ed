# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the collection's steps on a loopback server, each in a process of its own, and measures them."""

import json
import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from dbfleet_lab.datasets.production_model import TELEMETRY
from dbfleet_lab.loopback.influxd import Influxd

BATCHES = 10
"""Writes of 1,000 values before the snapshot is prepared, and again between that and the stop."""


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text("utf-8").rpartition(")")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


class Node:
    """A running server and the collection's steps on it. costs: the usage of each step."""

    def __init__(self, server: Influxd) -> None:
        self.server = server
        self.backup = server.directory / "backup"
        self.backup.mkdir()
        self.costs: dict[str, dict[str, float]] = {}

    @property
    def process(self) -> subprocess.Popen[bytes]:
        assert self.server.process
        return self.server.process

    @contextmanager
    def step(self, label: str, **options: Any) -> Iterator[Callable[[], Any]]:
        """Start the step named by the label's first word, and yield a function that runs its next stage."""
        options |= {
            name: str(getattr(self.server, name)) for name in ("meta_dir", "data_dir", "wal_dir", "url", "host")
        }
        options |= {"port": self.server.port, "backup_dir": str(self.backup)}
        command = [sys.executable, "-m", "dbfleet_bench.verification_step", label.partition(" ")[0]]
        self.costs[label] = {"collection": 0, "server": 0, "seconds": 0, "peak_mb": 0}
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as worker:

            def advance() -> Any:
                assert worker.stdout
                begun, cost = time.monotonic(), self.costs[label]
                print(json.dumps(options), file=worker.stdin, flush=True)
                line = worker.stdout.readline()
                if not line:
                    sys.exit(f"The step {label} failed.")
                result, cost["peak_mb"] = json.loads(line)
                cost.update(collection=cpu_seconds(worker.pid), seconds=cost["seconds"] + time.monotonic() - begun)
                return result

            yield advance

    def query(self, label: str, *others: Influxd, **options: Any) -> Any:
        """Run a step that queries servers, and charge it their CPU time."""
        pids = [server.process.pid for server in (self.server, *others) if server.process]
        before = sum(map(cpu_seconds, pids))
        with self.step(label, **options) as advance:
            result = advance()
        self.costs[label]["server"] = round(sum(map(cpu_seconds, pids)) - before, 2)
        return result

    def print_costs(self) -> None:
        line = "  {name:9} collection {collection:6.2f} s  servers {server:6.2f} s  elapsed {seconds:6.1f} s  {peak_mb:4.0f} MB"
        for name, cost in self.costs.items():
            print(line.format(name=name, **cost))

    def write(self, batches: int) -> None:
        for _batch in range(batches):
            fields = ",".join(f"f{number}={time.time() % 100}" for number in range(20))
            self.server.write(TELEMETRY, [f"load,host=h{host} {fields}" for host in range(50)])

    def restart(self, advance: Callable[[], Any] = lambda: None, batches: int = BATCHES) -> float:
        """Restart between writes, and return the seconds from SIGTERM to the next acknowledged write."""
        self.write(batches)
        advance()
        self.write(batches)
        begun = time.monotonic()
        self.process.terminate()
        self.process.wait()  # with a timeout it would poll, which blurs the measurement
        self.server.stop()
        advance()
        self.server.start()
        self.write(min(1, batches))
        seconds = time.monotonic() - begun
        advance()
        return seconds

    def restart_with_snapshot(self, checked: dict[str, Any], batches: int = BATCHES) -> float:
        (self.backup / "checked.json").write_text(json.dumps(checked["baseline"]), "utf-8")
        with self.step("snapshot") as advance:
            return self.restart(advance, batches)


def show(label: str, value: float, target: float) -> None:
    print(f"  {label}: {value:.2f} (target {target:.3g}: {'met' if value <= target else 'MISSED'})", flush=True)

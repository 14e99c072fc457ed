# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What verifying against a snapshot costs in CPU time, memory and downtime. See ../verification.md."""

from __future__ import annotations

import argparse
import getpass
import hashlib
import itertools
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from dbfleet_lab import production
from dbfleet_lab.influxd import Influxd, default_binary
from dbfleet_lab.production_model import TELEMETRY

CPU_TARGET, MEMORY_TARGET, DOWNTIME_TARGET = 1 / 3, 100, 1.25
INDEXES = ["inmem", "tsi1"]
PARTS = ["cost", "downtime", "trial"]
COUNT_BUDGET = 50000
"""The rows that each counting pass may read, which covers the sizes 2m and 20m completely."""
BATCHES = 10
"""Writes of 1,000 values before the snapshot is prepared, and again between that and the stop."""


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text("utf-8").rpartition(")")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def usage(pid: int) -> dict[str, float]:
    peak = int(Path(f"/proc/{pid}/status").read_text("utf-8").partition("VmHWM:")[2].split()[0])
    return {"collection": cpu_seconds(pid), "server": 0, "peak_mb": round(peak * 1024 / 1e6, 1)}


def data_set(directory: Path, size: str, index: str) -> Path:
    """Return the directory of a stopped server with this data, loading it unless an earlier run did."""
    build = hashlib.sha256(default_binary().read_bytes() + repr(production.SIZES[size]).encode()).hexdigest()[:8]
    path = directory / f"{size}-{index}-{build}"
    if not (path / "loaded").exists():
        print(f"Loading {path}", flush=True)
        shutil.rmtree(path, ignore_errors=True)
        with Influxd(path, config={"data": {"index-version": index}}) as server:
            production.load(server.client(), size, flush=server.flush)
        (path / "loaded").touch()
    return path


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
        options |= {"port": self.server.port, "backup_dir": str(self.backup), "interval": 0, "timeout": 600}
        command = [sys.executable, "-m", "dbfleet_bench.verification_step", label.partition(" ")[0]]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as worker:

            def advance() -> Any:
                assert worker.stdout
                print(json.dumps(options), file=worker.stdin, flush=True)
                return json.loads(worker.stdout.readline() or sys.exit(f"The step {label} failed."))

            yield advance
            self.costs[label] = usage(worker.pid)

    def query(self, label: str, **options: Any) -> Any:
        """Run a step that queries the server, and charge it the server's CPU time."""
        before = cpu_seconds(self.process.pid)
        with self.step(label, **options) as advance:
            result = advance()
        self.costs[label]["server"] = round(cpu_seconds(self.process.pid) - before, 2)
        return result

    def write(self, batches: int) -> None:
        for _batch in range(batches):
            fields = ",".join(f"f{number}={time.time() % 100}" for number in range(20))
            self.server.write(TELEMETRY, [f"load,host=h{host} {fields}" for host in range(50)])

    def restart(self, advance: Callable[[], Any] = lambda: None) -> float:
        """Restart between writes, and return the seconds from SIGTERM to the next acknowledged write."""
        self.write(BATCHES)
        advance()
        self.write(BATCHES)
        begun = time.monotonic()
        self.process.terminate()
        self.process.wait()  # with a timeout it would poll, which blurs the measurement
        self.server.stop()
        advance()
        self.server.start()
        self.write(1)
        seconds = time.monotonic() - begun
        advance()
        return seconds

    def restart_with_snapshot(self, checked: dict[str, Any]) -> float:
        (self.backup / "checked.json").write_text(json.dumps(checked["baseline"]), "utf-8")
        with self.step("snapshot") as advance:
            return self.restart(advance)


@contextmanager
def fresh_node(data: Path, index: str) -> Iterator[Node]:
    """Run a server on a copy of the data. Removing the copy ends the recorder."""
    with tempfile.TemporaryDirectory(prefix="copy-", dir=data.parent) as copy:
        subprocess.run(["cp", "-a", f"{data}/.", copy], check=True)
        with Influxd(Path(copy), config={"data": {"index-version": index}}) as server:
            yield Node(server)


def measure_cost(data: Path, index: str) -> dict[str, Any]:
    with fresh_node(data, index) as old:
        counted = old.query("count before", row_budget=COUNT_BUDGET)["fingerprint"]
        old.restart()
        old.query("count after", row_budget=COUNT_BUDGET, baseline=counted)
    with fresh_node(data, index) as new:
        new.restart_with_snapshot(new.query("check"))
        comparison = new.query("verify")["comparison"]
        new.costs["recorder"] = usage(json.loads((new.backup / "snapshots/1/activity/lock").read_bytes())["pid"])
    if comparison["differences"] or comparison["skipped"]:
        sys.exit(f"The verification did not pass in full: {comparison}")
    counting, verifying = (sum(one["collection"] + one["server"] for one in node.costs.values()) for node in (old, new))
    steps = {name: cost["peak_mb"] for name, cost in new.costs.items()}
    peak = max(steps["check"], steps["recorder"] + max(steps["snapshot"], steps["verify"]))
    print(f"  {counted['totals']['values']} values counted; {comparison['sentence']}")
    for name, cost in (old.costs | new.costs).items():
        print(
            "  {name:13} collection {collection:6.2f} s  server {server:6.2f} s  {peak_mb:4.0f} MB".format(
                name=name, **cost
            )
        )
    show(f"CPU {verifying:.1f} s / {counting:.1f} s", verifying / counting, CPU_TARGET)
    show("peak MB, recorder included", peak, MEMORY_TARGET)
    return {"steps": old.costs | new.costs, "ratio": verifying / counting, "peak_mb": peak}


def measure_downtime(data: Path, index: str, repeat: int) -> dict[str, Any]:
    with fresh_node(data, index) as node:
        checked = node.query("check")
    seconds: dict[str, list[float]] = {"bare": [], "snapshot": []}
    for method in itertools.islice(itertools.cycle(["bare", "snapshot", "snapshot", "bare"]), 2 * repeat):
        with fresh_node(data, index) as node:
            seconds[method].append(node.restart() if method == "bare" else node.restart_with_snapshot(checked))
    for method, samples in seconds.items():
        print(f"  {method:13}", *(f"{sample:.3f}" for sample in samples))
    bare, snapshot = map(statistics.median, seconds.values())
    show(f"downtime {snapshot:.3f} s / {bare:.3f} s", snapshot / bare, DOWNTIME_TARGET)
    return {"seconds": seconds, "ratio": snapshot / bare}


def measure_trial(data: Path, index: str) -> dict[str, Any]:
    with fresh_node(data, index) as node:
        server, begun = node.server, time.monotonic()
        node.query("check")
        checking = time.monotonic() - begun
        paths = {"program": str(server.binary), "config": str(server.config_file), "state_dir": str(node.backup)}
        trial = node.query("trial", user=getpass.getuser(), **paths)
    print(f"  {trial['problem'] or trial['served']['sentence']}; live server {node.costs['trial']['server']} CPU s")
    print(f"  trial {trial['seconds']} s / data check {checking:.1f} s: {trial['seconds'] / checking:.2f}")
    return {"seconds": trial["seconds"], "ratio": trial["seconds"] / checking}


def show(label: str, value: float, target: float) -> None:
    print(f"  {label}: {value:.2f} (target {target:.3g}: {'met' if value <= target else 'MISSED'})", flush=True)


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/bench/verification", description=__doc__)
    parser.add_argument("--parts", nargs="*", choices=PARTS, default=PARTS)
    parser.add_argument("--sizes", nargs="+", choices=list(production.SIZES), default=["2m", "20m"])
    parser.add_argument("--indexes", nargs="+", choices=INDEXES, default=INDEXES)
    parser.add_argument("--repeat", type=int, default=5, help="restarts by each method (default: 5)")
    parser.add_argument("--directory", type=Path, help="where the data and the results are kept")
    options = parser.parse_args()
    if options.repeat < 1:
        parser.error("--repeat must be at least 1")
    return options


def main() -> None:
    options = parse()
    measure = {
        "cost": measure_cost,
        "downtime": partial(measure_downtime, repeat=options.repeat),
        "trial": measure_trial,
    }
    for size, index in itertools.product(options.sizes, options.indexes):
        data = data_set(options.directory.absolute(), size, index)
        for part in options.parts:
            print(f"{size}, {index}: {part} (load average {os.getloadavg()[0]:.1f})", flush=True)
            result = measure[part](data, index)
            Path(f"{data}-{part}.json").write_text(json.dumps(result, indent=2) + "\n", "utf-8")
    print(f"The data and the results are in {options.directory}")


if __name__ == "__main__":
    main()

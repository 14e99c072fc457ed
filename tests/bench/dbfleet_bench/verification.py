# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the snapshot adds to the downtime. See ../verification.md."""

import argparse
import hashlib
import itertools
import json
import os
import shutil
import statistics
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from dbfleet_bench.steps import Node, show
from dbfleet_lab.datasets import production
from dbfleet_lab.loopback.influxd import Influxd, default_binary

DOWNTIME_TARGET = 1.25
INDEXES = ["inmem", "tsi1"]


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


@contextmanager
def fresh_node(data: Path, index: str) -> Iterator[Node]:
    """Run a server on a copy of the data."""
    with tempfile.TemporaryDirectory(prefix="copy-", dir=data.parent) as copy:
        subprocess.run(["cp", "-a", f"{data}/.", copy], check=True)
        with Influxd(Path(copy), config={"data": {"index-version": index}}) as server:
            yield Node(server)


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


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/bench/verification", description=__doc__)
    parser.add_argument("--sizes", nargs="+", choices=list(production.SIZES), default=["2m"])
    parser.add_argument("--indexes", nargs="+", choices=INDEXES, default=INDEXES)
    parser.add_argument("--repeat", type=int, default=5, help="restarts by each method (default: 5)")
    parser.add_argument("--directory", type=Path, help="where the data and the results are kept")
    options = parser.parse_args()
    if options.repeat < 1:
        parser.error("--repeat must be at least 1")
    return options


def main() -> None:
    options = parse()
    for size, index in itertools.product(options.sizes, options.indexes):
        data = data_set(options.directory.absolute(), size, index)
        print(f"{size}, {index} (load average {os.getloadavg()[0]:.1f})", flush=True)
        result = measure_downtime(data, index, options.repeat)
        Path(f"{data}-downtime.json").write_text(json.dumps(result, indent=2) + "\n", "utf-8")
    print(f"The data and the results are in {options.directory}")


if __name__ == "__main__":
    main()

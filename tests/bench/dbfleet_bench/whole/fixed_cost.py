# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Upgrades nearly empty servers with the checkout and with an earlier release in turn, and compares the medians."""

import json
import shutil
import statistics
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager
from dataclasses import replace
from pathlib import Path
from typing import Any

import user
from common import ToolError

from dbfleet_bench.fleets import Bench, Fleet
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.production import collection_megabytes, sampling
from dbfleet_bench.whole.server import RUN_LIMIT

RELEASE = "77db4ec4"
REPEATS = 3
MEMORY_PAUSE = 0.5

ELAPSED = "Elapsed time"
CPU = "Controller's CPU for each node"
DOWNTIME = "Longest downtime"
CONTROLLER_MEMORY = "Largest process on the controller"
NODE_MEMORY = "Largest process on the first node"
UNITS = {ELAPSED: "s", CPU: "s", DOWNTIME: "s", CONTROLLER_MEMORY: "MB", NODE_MEMORY: "MB"}
NO_WORSE = {DOWNTIME: 1.0, CONTROLLER_MEMORY: 1.0, NODE_MEMORY: 1.0}

Start = Callable[[Bench, str], AbstractContextManager[Fleet]]
"""Starts fresh nodes, given a label."""


def compare(
    bench: Bench,
    name: str,
    start: Start,
    targets: Mapping[str, float],
    small: bool,
    release: str = RELEASE,
    **settings: Any,
) -> Iterator[Figure]:
    """Yield each median and its ratio to the release's. targets are those of the ratios."""
    benches = {release: replace(bench, installation=user.release(bench.installation, release)), "checkout": bench}
    samples: dict[str, list[dict[str, float]]] = {version: [] for version in benches}
    for repeat in range(1 if small else REPEATS):
        for version in sorted(benches, reverse=repeat % 2 == 1):
            with start(benches[version], f"{name}-{version}-{repeat}") as nodes:
                samples[version].append(_upgrade(nodes, settings))
    for measure, unit in UNITS.items():
        before = statistics.median(sample[measure] for sample in samples[release])
        now = statistics.median(sample[measure] for sample in samples["checkout"])
        label = f"{measure}: {now:.3g} {unit} against {before:.3g} {unit}"
        yield Figure(label, now / before, "times", at_most={**NO_WORSE, **targets}.get(measure))


def _upgrade(nodes: Fleet, settings: Mapping[str, Any]) -> dict[str, float]:
    shutil.rmtree(nodes.bench.folder / "cache", ignore_errors=True)
    command = [*nodes.upgrade(**settings), "-e", "ansible_pipelining=false"]
    init_pid = nodes.init_pid
    with sampling(lambda: collection_megabytes(init_pid), MEMORY_PAUSE) as megabytes:
        begun = time.monotonic()
        finished = nodes.run(command, limit=RUN_LIMIT)
        seconds = time.monotonic() - begun
    report = json.loads(Path(nodes.bench.folder, "reports", nodes.label, "report.json").read_bytes())
    if any(node["status"] != "done" for node in report["nodes"]):
        raise ToolError(f"{nodes.label}: not every node was upgraded")
    return {
        ELAPSED: seconds,
        CPU: finished.cpu_seconds / len(report["nodes"]),
        DOWNTIME: max(node["downtime"] for node in report["nodes"]),
        CONTROLLER_MEMORY: finished.largest_mib * 2**20 / 1e6,
        NODE_MEMORY: max(megabytes),
    }

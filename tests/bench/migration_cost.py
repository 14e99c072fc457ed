# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure the transfer and the comparison by value on loopback against influx_inspect export and influx -import.

tests/tools/python tests/bench/migration_cost.py OSS_BINARIES CLUSTER_BINARIES
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from dataclasses import replace
from itertools import islice
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "tools"), str(TESTS / "lab")]

import common  # noqa: E402  (the path above is needed first)
import venvs  # noqa: E402

from dbfleet_lab.datasets.production_model import Model, Shape  # noqa: E402
from dbfleet_lab.loopback.influxd import Influxd  # noqa: E402
from dbfleet_lab.loopback.influxdb_cluster import LoopbackCluster  # noqa: E402

POINTS = Shape(measurements=5, fields=10, weeks=4, hosts=5, points=220)
SHARDS = Shape(measurements=2, fields=5, weeks=20, hosts=2, points=10)
SHAPES = {
    "points": POINTS,
    "points_x10": replace(POINTS, points=10 * POINTS.points),
    "shards": SHARDS,
    "shards_x10": replace(SHARDS, weeks=10 * SHARDS.weeks),
}
JOBS = ("transfer", "comparison")
WORKER = """
import json, re, sys, time
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer import call, compare, transfer
params = {name: spec.get("default") for name, spec in {**transfer.OPTIONS, **compare.OPTIONS}.items()}
kind = transfer.Transfer if sys.argv[1] == "transfer" else compare.Comparison
began = time.process_time()
result = call.Call(kind, {**params, **json.loads(sys.argv[2])}, False, lambda action, log: action()).perform()
peak = int(re.search("VmHWM:(.*)kB", open("/proc/self/status").read())[1])
print(json.dumps({**result, "cpu": time.process_time() - began, "megabytes": peak * 1024 / 1e6}))
"""


class Bench:
    """One source and two data nodes, each of which stores everything."""

    def __init__(self, oss, cluster, stack):
        self.oss, self.directory = oss, Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.source = stack.enter_context(Influxd(self.directory / "source", oss / "influxd"))
        self.nodes = LoopbackCluster(cluster, self.directory, stack).add_nodes(2)
        for node in self.nodes:
            del node.config["data"]  # the default compaction settings
            node.restart()
        self.python = venvs.environment("units") / "bin" / "python"
        self.environment = {"PYTHONPATH": str(common.collections_path(common.copy_tree("migration")))}

    def measure(self, database, shape):
        self.source.query(f"CREATE DATABASE {database}")
        model = Model(shape, 0, time.time_ns())
        for lines in map(model.lines, range(shape.weeks)):
            while batch := list(islice(lines, 5000)):
                self.source.write(database, batch)
        self.source.flush()
        self.nodes[0].query(f"CREATE DATABASE {database}")
        found = {job: self.run(job, database) for job in JOBS}
        if not found["comparison"]["equal"]:
            sys.exit(f"The transfer is not exact: {found['comparison']}")
        self.nodes[0].query(f"DROP DATABASE {database}")
        self.nodes[0].query(f"CREATE DATABASE {database}")
        found["by hand"] = self.by_hand(database)
        for server in (self.source, self.nodes[0]):
            server.query(f"DROP DATABASE {database}")
        return found

    def run(self, job, database):
        params = {name: str(getattr(self.source, name)) for name in ("meta_dir", "data_dir", "wal_dir")}
        nodes = [{"host": node.host, "port": node.port} for node in self.nodes]
        params.update(data_nodes=nodes, databases=[database], method="values", state_dir=str(self.directory / database))
        command = [self.python, "-c", WORKER, job, json.dumps(params)]
        return json.loads(subprocess.check_output(command, env=self.environment))

    def by_hand(self, database):
        """Return the seconds of both commands."""
        file, node, began = self.directory / "export.gz", self.nodes[0], time.monotonic()
        dirs = ["-datadir", self.source.data_dir, "-waldir", self.source.wal_dir]
        for command in (
            ["influx_inspect", "export", *dirs, "-database", database, "-compress", "-out", file],
            ["influx", "-host", node.host, "-port", str(node.port), "-import", "-compressed", "-path", file],
        ):
            subprocess.run([self.oss / command[0], *command[1:]], check=True, capture_output=True)
        return time.monotonic() - began


def targets(results):
    """Yield each target with the measured figure and its limit."""
    for name in ("points", "shards"):
        small, large = results[name], results[f"{name}_x10"]
        yield f"{name}_x10: transfer / by hand", large["transfer"]["seconds"] / large["by hand"], 1
        yield f"{name}_x10: comparison / transfer", large["comparison"]["seconds"] / large["transfer"]["seconds"], 1
        for job in JOBS:
            yield f"{job}: CPU for ten times the {name}", large[job]["cpu"] / small[job]["cpu"], 12
    yield "peak memory in MB", max(found[job]["megabytes"] for found in results.values() for job in JOBS), 100


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("oss", type=Path, help="directory with influxd, influx and influx_inspect of InfluxDB 1.8")
    parser.add_argument("cluster", type=Path, help="directory with the binaries of InfluxDB Cluster")
    options, results = parser.parse_args(), {}
    print("| Values | Shards | By hand | Transfer (CPU, memory) | Comparison (CPU, memory) |\n|---|---|---|---|---|")
    with ExitStack() as stack:
        bench = Bench(options.oss.absolute(), options.cluster.absolute(), stack)
        for name, shape in SHAPES.items():
            found = results[name] = bench.measure(f"bench_{name}", shape)
            jobs = " | ".join("{seconds:.1f} s ({cpu:.2f} s, {megabytes:.0f} MB)".format(**found[job]) for job in JOBS)
            print(
                f"| {found['transfer']['stored_values']:,} | {shape.weeks} | {found['by hand']:.1f} s | {jobs} |",
                flush=True,
            )
    for name, figure, limit in targets(results):
        print(f"{name}: {figure:.2f} (at most {limit}: {'met' if figure <= limit else 'MISSED'})")


if __name__ == "__main__":
    main()

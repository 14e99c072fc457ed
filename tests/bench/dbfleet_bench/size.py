# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What verification and migration cost on a fleet's data, relative to the vendor's tools. See ../verification.md."""

import argparse
import getpass
import json
import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

from dbfleet_bench import fleet_data
from dbfleet_bench.fleet_data import DATABASE, Shape
from dbfleet_bench.steps import Node, cpu_seconds, show
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.loopback.influxdb_cluster import LoopbackCluster
from dbfleet_lab.shell import wait_until

FLEET = Shape(hosts=2000, cold=(4,) * 6, hot=(51,) * 5)
TENFOLD = replace(FLEET, cold=(40,) * 6, hot=(510,) * 5)
MILLION = Shape(hosts=100000, cold=(), hot=(4,), fields=2)
MIGRATED = {Shape(hosts=2000, cold=(50,)): 10, Shape(hosts=2000, cold=(500,)): 3}
"""With the most CPU time, relative to the vendor's backup and restore."""
VERIFY_TARGET, TENFOLD_TARGET, MEMORY_TARGET = 25, 3, 150
Result = dict[str, Any]


def tool_seconds(*command: object) -> float:
    """Run a command, and return its CPU time."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    subprocess.run(list(map(str, command)), check=True, capture_output=True)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def server_seconds(*servers: Influxd) -> float:
    return sum(cpu_seconds(server.process.pid) for server in servers if server.process)


class Bench:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options

    @contextmanager
    def node(self, shape: Shape, index: str) -> Iterator[Node]:
        """Run the old version on a copy of the data, with its default logging of queries."""
        data = fleet_data.data_set(self.options.directory, shape, self.options.old, index)
        with tempfile.TemporaryDirectory(prefix="copy-", dir=data.parent) as copy:
            fleet_data.copy(data, Path(copy))
            config = fleet_data.config(index, **{"query-log-enabled": True})
            with Influxd(Path(copy), self.options.old / "influxd", config) as server:
                yield Node(server)

    def upgrade(self, label: str, shape: Shape, index: str, compact: bool = False) -> Result:
        """Check, snapshot, upgrade and verify while clients write."""
        with self.node(shape, index) as node:
            server = node.server
            reference = tool_seconds(self.options.old / "influx_inspect", "verify", "-dir", server.directory)
            with fleet_data.writing(server, shape):
                checked = node.query("check")
                server.binary = self.options.new / "influxd"
                if compact:
                    server.config["data"]["compact-full-write-cold-duration"] = "3s"
                downtime = node.restart_with_snapshot(checked, batches=0)
            if compact:
                hot = server.data_dir / DATABASE / "autogen" / str(len(shape.cold) + 1)
                files = set(hot.glob("*.tsm"))
                wait_until("the hot shard is compacted", lambda: not files & set(hot.glob("*.tsm")))
            with fleet_data.writing(server, shape, 100):
                comparison = node.query("verify")["comparison"]
            logged = sum(len(line) for line in server.log_file.read_bytes().splitlines() if b"Executing query" in line)
        if comparison["differences"] or comparison["skipped"] or checked["damage"] or checked["unserved"]:
            sys.exit(f"The verification did not pass in full: {comparison} {checked['damage']} {checked['unserved']}")
        result = _totals(node) | {
            "reference": reference,
            "downtime": downtime,
            "log_kb": logged / 1000,
            "size": checked["size"],
        }
        print(f"{label}, {index}: {comparison['sentence']}; {comparison['notes'][0]}")
        node.print_costs()
        print(
            f"  influx_inspect verify {reference:.2f} s; downtime {downtime:.1f} s; {logged / 1000:.0f} kB of queries logged"
        )
        show("peak MB", result["peak_mb"], MEMORY_TARGET)
        return result

    def verification(self) -> Result:
        results = {}
        for index in self.options.indexes:
            plain = results[index] = self.upgrade("fleet", FLEET, index)
            show("CPU / influx_inspect verify", plain["collection"] / plain["reference"], VERIFY_TARGET)
            for label, shape, target in (("compacted", FLEET, 1), ("tenfold", TENFOLD, TENFOLD_TARGET)):
                other = results[f"{index} {label}"] = self.upgrade(label, shape, index, label == "compacted")
                show("CPU / that for the fleet", other["collection"] / plain["collection"], target)
        return results

    def million(self) -> Result:
        return self.upgrade("a million series", MILLION, "tsi1")

    def trial(self) -> Result:
        with self.node(FLEET, self.options.indexes[0]) as node, fleet_data.writing(node.server, FLEET):
            paths = {
                "program": self.options.new / "influxd",
                "config": node.server.config_file,
                "state_dir": node.backup,
            }
            trial = node.query("trial", user=getpass.getuser(), **{name: str(path) for name, path in paths.items()})
        print(f"trial: {trial['seconds']} s; {trial['problem'] or trial['served']['sentence']}")
        return {"seconds": trial["seconds"], "live_server": node.costs["trial"]["server"]}

    def migration(self) -> Result:
        results = {}
        for index in self.options.indexes:
            for shape, target in MIGRATED.items():
                with self.node(shape, index) as node:
                    result = self.migrate(node, index) | {"reference": self.backup_and_restore(node.server, index)}
                results[f"{index} {shape.cold[0]}"] = result
                print(f"  influxd backup and restore {result['reference']:.2f} s")
                show(
                    "CPU / backup and restore", (result["collection"] + result["server"]) / result["reference"], target
                )
                show("peak MB", result["peak_mb"], MEMORY_TARGET)
        return results

    def migrate(self, node: Node, index: str) -> Result:
        """Into two data nodes, each of which stores everything."""
        with ExitStack() as stack:
            members = LoopbackCluster(self.options.cluster, node.server.directory, stack).add_nodes(2)
            for member in members:
                member.config.update(fleet_data.config(index))
                member.restart()
            members[0].query(f"CREATE DATABASE {DATABASE} WITH REPLICATION 2")
            options = {
                "data_nodes": [{"host": one.host, "port": one.port} for one in members],
                "state_dir": str(node.backup),
            }
            node.query("transfer", *members, **options)
            comparison = node.query("compare", *members, **options)
        if not comparison["equal"]:
            sys.exit(f"The migration is not exact: {comparison}")
        print(f"migration, {index}: {comparison['comparison']['sentence']}; {comparison['comparison']['notes']}")
        node.print_costs()
        return _totals(node)

    def backup_and_restore(self, source: Influxd, index: str) -> float:
        """Return the CPU time of both commands and both servers."""
        backup, binary = source.directory / "portable", self.options.old / "influxd"
        with Influxd(source.directory / "restored", binary, fleet_data.config(index)) as target:
            before = server_seconds(source, target)
            seconds = tool_seconds(binary, "backup", "-portable", "-host", f"{source.host}:{source.rpc_port}", backup)
            seconds += tool_seconds(binary, "restore", "-portable", "-host", f"{target.host}:{target.rpc_port}", backup)
            target.query("SHOW FIELD KEYS", DATABASE)  # the server works on after the command has ended
            return seconds + server_seconds(source, target) - before


def _totals(node: Node) -> Result:
    totals = {name: sum(cost[name] for cost in node.costs.values()) for name in ("collection", "server", "seconds")}
    return totals | {"peak_mb": max(cost["peak_mb"] for cost in node.costs.values()), "steps": node.costs}


def main() -> None:
    parts = ["verification", "million", "trial", "migration"]
    parser = argparse.ArgumentParser(prog="tests/bench/size", description=__doc__)
    for name, product in (("old", "InfluxDB 1.8"), ("new", "a later InfluxDB 1.x"), ("cluster", "InfluxDB Cluster")):
        parser.add_argument(
            name, type=lambda text: Path(text).absolute(), help=f"directory with the binaries of {product}"
        )
    parser.add_argument("--parts", nargs="+", choices=parts, default=parts)
    parser.add_argument("--indexes", nargs="+", choices=["inmem", "tsi1"], default=["inmem", "tsi1"])
    parser.add_argument("--directory", type=Path, help="where the data and the results are kept")
    options, begun = parser.parse_args(), time.monotonic()
    results = {part: getattr(Bench(options), part)() for part in options.parts}
    (options.directory / "size.json").write_text(json.dumps(results, indent=2) + "\n", "utf-8")
    print(f"The run took {time.monotonic() - begun:.0f} s. The data and the results are in {options.directory}")


if __name__ == "__main__":
    main()

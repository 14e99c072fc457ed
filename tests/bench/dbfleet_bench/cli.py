# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command line of the benchmark."""

from __future__ import annotations

import argparse
import dataclasses
import json
import os
import sys
from collections.abc import Callable, Iterable
from pathlib import Path

import common
import defaults
import user

from dbfleet_bench import cluster, cost, couchdb, downtime, influxdb2, legacy, machine, page, rotation, sync, transfer
from dbfleet_bench.fleets import RELEASES, Bench, RpmFleet, lab
from dbfleet_bench.result import Result
from dbfleet_lab.datasets.production import SIZES


def bench() -> bool:
    """Run the benchmarks, then save and print the results. A missed target is reported but is not a failure."""
    options = parse(sys.argv[1:])
    folder: Path = options.output.absolute()
    folder.mkdir(parents=True, exist_ok=True)
    there = Bench(user.install(options.core, "bench"), Path(lab("packages")), folder)
    save(measure(there, options), folder)
    return True


def measure(there: Bench, options: argparse.Namespace) -> Result:
    """Run the selected benchmarks, and record the load average before and after."""
    before, repeat = machine.load(), options.repeat
    down = [downtime.measure(there, repeat, release) for release in options.releases]
    rpm = [downtime.measure(there, repeat, release, RpmFleet) for release in options.rpm]
    copying = legacy.measure(there, repeat, options.data) if options.data else None
    costs = [cost.measure(there, nodes) for nodes in options.nodes]
    clusters = [cluster.measure(there, nodes) for nodes in options.data_nodes]
    costs += [size for _away, size in clusters]
    out = [rotation.measure(there, repeat, release) for release in options.couchdb]
    growth = sync.measure(there, repeat, options.copies) if options.copies else None
    moved = transfer.measure(there, repeat, options.transfer) if options.transfer else None
    second = influxdb2.measure(there, repeat, options.influxdb2) if options.influxdb2 else None
    loads = {"load before": before, "load after": machine.load()}
    facts = {**machine.facts(there.installation), **loads}
    return Result(
        6, repeat, facts, down, rpm, [away for away, _size in clusters], copying, costs, out, growth, moved, second
    )


def save(result: Result, folder: Path) -> None:
    """Write bench.json and bench.md, and print the latter."""
    text = page.render(result)
    (folder / "bench.json").write_text(json.dumps(dataclasses.asdict(result), indent=2) + "\n", encoding="utf-8")
    (folder / "bench.md").write_text(text, encoding="utf-8")
    print(f"\n{text}\nbench.json and bench.md are in {folder}", flush=True)


def parse(words: list[str]) -> argparse.Namespace:
    """Read the command line."""
    parser = argparse.ArgumentParser(prog="tests/bench/run", description="Measure downtime and controller cost.")
    add = parser.add_argument
    add("--repeat", type=positive, default=5, metavar="N", help="runs per method (default: 5)")
    for name, kind, default, metavar, what in (
        ("--releases", releases(RELEASES), list(RELEASES), "V,...", "InfluxDB versions to upgrade from"),
        ("--rpm", releases(RpmFleet.releases), list(RpmFleet.releases), "V,...", "the same on rpm nodes"),
        ("--data", counts, [1, 2048], "MIB,...", "data sizes for InfluxDB 0.7.3"),
        ("--nodes", counts, [1, 3, 10], "N,...", "fleet sizes for the controller cost"),
        ("--data-nodes", cluster_sizes, [6], "N,...", "InfluxDB cluster sizes"),
        (
            "--couchdb",
            releases(couchdb.RELEASES),
            list(couchdb.RELEASES),
            "V,...",
            "CouchDB versions to upgrade from",
        ),
        ("--copies", counts, [8, 64, 512], "N,...", "approximate replica counts for cloudant_sync"),
    ):
        shown = ",".join(map(str, default))
        add(name, type=kind, default=default, metavar=metavar, help=f'{what} (default: {shown}; "": none)')
    add("--transfer", type=positive, metavar="N", help="thousands of values to transfer; needs vendor packages")
    add("--influxdb2", choices=SIZES, help="size of the production data for InfluxDB 2; needs vendor packages")
    add(
        "--core",
        default=os.environ.get("CORE", defaults.CORE),
        help="ansible-core of the controller (default: %(default)s)",
    )
    add("--output", type=Path, default=common.CACHE / "bench", help="output directory (default: %(default)s)")
    return parser.parse_args(words)


def counts(text: str) -> list[int]:
    return [positive(word) for word in text.split(",") if word]


def cluster_sizes(text: str) -> list[int]:
    """Parse the cluster sizes. Each cluster needs two data nodes, one per manual method."""
    found = counts(text)
    if 1 in found:
        raise argparse.ArgumentTypeError(f"expected at least two data nodes, found {text!r}")
    return found


def releases(known: Iterable[str]) -> Callable[[str], list[str]]:
    """Return a parser for a list of known versions."""

    def read(text: str) -> list[str]:
        found = [word for word in text.split(",") if word]
        if not set(found) <= set(known):
            raise argparse.ArgumentTypeError(f"expected some of {', '.join(known)}, found {text!r}")
        return found

    return read


def positive(word: str) -> int:
    if not word.isdigit() or int(word) == 0:
        raise argparse.ArgumentTypeError(f"expected a positive integer, found {word!r}")
    return int(word)

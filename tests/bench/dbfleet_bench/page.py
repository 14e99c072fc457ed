# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Renders the results as Markdown that is also readable in a terminal."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from dbfleet_bench.comparison import Summary
from dbfleet_bench.cost import Cost, Size
from dbfleet_bench.couchdb import BY_HAND, Cluster
from dbfleet_bench.downtime import Downtime
from dbfleet_bench.influxdb2 import Influxdb2
from dbfleet_bench.legacy import Copying, Server
from dbfleet_bench.result import Result
from dbfleet_bench.rotation import Rotation
from dbfleet_bench.sync import Growth, relative
from dbfleet_bench.transfer import DATA_NODES, Transfer


def render(result: Result) -> str:
    """Return the whole page."""
    parts = ["# Upgrades"]
    for what, found in (("InfluxDB", result.downtime), ("InfluxDB (rpm)", result.rpm)):
        seen = f"One node, probed every 10 ms; {result.repeat} interleaved runs per method."
        parts += [part for one in found for part in downtime(one, what, seen)]
    for one in result.clusters:
        seen = "Data nodes upgraded one at a time, each probed every 20 ms."
        parts += downtime(one, "InfluxDB Cluster", seen)
    if result.copying:
        parts += copying(result.copying, result.repeat)
    if result.sizes:
        parts += costs(result.sizes)
    parts += [part for each in result.rotation for part in rotation(each, result.repeat)]
    if result.sync:
        parts += growth(result.sync)
    if result.transfer:
        parts += transfer(result.transfer, result.repeat)
    if result.influxdb2:
        parts += influxdb2(result.influxdb2, result.repeat)
    parts += ["## Machine", table(["property", "value"], list(result.machine.items()))]
    return "\n\n".join(parts) + "\n"


def downtime(found: Downtime, what: str, seen: str) -> list[str]:
    """Return the comparison of the methods, the verdict and where the collection's time went."""
    head = ["method", "median s", "min s", "max s", "× lower bound"]
    rows = [[each.title, *times(each), f"{each.ratio:.2f}"] for each in found.methods]
    return [
        f"## {what} downtime, from {found.release} to {found.new}",
        seen,
        table(head, rows),
        f"Target {met(found.met)}: the collection is down for {found.ratio:.2f} times the lower bound (at most {found.target}).",
        "Swap steps recorded on the node (the service is down from stop to ready):",
        steps(found.steps),
    ]


def influxdb2(found: Influxdb2, repeat: int) -> list[str]:
    """Render each comparison with its verdict."""
    parts = [
        "## InfluxDB 2",
        f"One node with production data of size {found.size}; {repeat} interleaved runs per method.",
    ]
    for one in found.ratios:
        rows = [[each.title, *times(each), f"{each.ratio:.2f}"] for each in one.methods]
        parts += [
            f"### {one.title}",
            table(["method", "median s", "min s", "max s", "ratio"], rows),
            f"Target {met(one.met)}: the ratio is {one.ratio:.2f} ({one.target}).",
            *([steps(one.steps)] if one.steps else []),
        ]
    return parts


def copying(found: Copying, repeat: int) -> list[str]:
    """Render downtime by data size and method."""
    head = ["MiB to copy", "method", "median s", "min s", "max s", "× smallest size"]
    rows = [
        [
            str(each.mebibytes),
            each.title,
            *[f"{value:.2f}" for value in (each.median, min(each.seconds), max(each.seconds))],
            f"{each.ratio:.2f}",
        ]
        for each in found.outages
    ]
    return [
        f"## InfluxDB downtime, from {found.release} to {Server.new}",
        f"One server, until it responds with its shard spaces in place, before the migration; {repeat} interleaved runs per method.",
        table(head, rows),
        f"Target {met(found.met)}: downtime at the largest size is {found.ratio:.2f} times that at the"
        f" smallest (at most {found.target}).",
    ]


def rotation(found: Rotation, repeat: int) -> list[str]:
    """Render the time out of rotation by method."""
    head = ["method", "median s", "min s", "max s", "× lower bound", "× by hand"]
    by_hand = next(each.ratio for each in found.methods if each.name == BY_HAND)
    rows = [[each.title, *times(each), f"{each.ratio:.2f}", f"{each.ratio / by_hand:.2f}"] for each in found.methods]
    return [
        f"## CouchDB out of rotation, from {found.release} to {Cluster.new}",
        f"One node of three, measured at /_up; {repeat} interleaved runs per method. No client writes.",
        table(head, rows),
        f"Target {met(found.met)}: the collection keeps a node out for {found.ratio:.2f} times as long as it takes by hand,"
        f" and {found.ratio_beside_slow:.2f} times beside a slow cluster (at most {found.target}).",
        "Swap steps recorded on the node (part of that time):",
        steps(found.steps),
    ]


def met(is_met: bool) -> str:
    return "met" if is_met else "missed"


def times(found: Summary) -> list[str]:
    return [f"{value:.3f}" for value in (found.median, found.min, found.max)]


def steps(found: Mapping[str, float]) -> str:
    return table(["step", "median ms"], [[name, f"{seconds * 1000:.1f}"] for name, seconds in found.items()])


def growth(found: Growth) -> list[str]:
    """Render the cost of cloudant_sync, in total and per replica."""
    head = ["replicas", "databases", "requests", "seconds", "cpu s", "requests/replica", "ms/replica", "cpu ms/replica"]
    ratios = ["× requests", "× seconds", "× cpu"]
    costs = ("requests", "seconds", "cpu_seconds")
    rows = [
        [
            *[
                f"{look.copies}",
                f"{look.databases}",
                f"{look.requests:.0f}",
                f"{look.seconds:.3f}",
                f"{look.cpu_seconds:.3f}",
            ],
            f"{look.requests / look.copies:.2f}",
            *[f"{seconds * 1000 / look.copies:.2f}" for seconds in (look.seconds, look.cpu_seconds)],
            *[f"{relative(look, found.looks[0], cost):.2f}" for cost in costs],
        ]
        for look in found.looks
    ]
    return [
        "## Cost of cloudant_sync",
        "One check of a three-node CouchDB cluster that is in sync; ratios are per replica, relative to the first row.",
        table([*head, *ratios], rows),
        f"Target {met(found.met)}: a replica costs up to {found.ratio:.2f} times what it costs in a smaller cluster, in requests and in"
        f" CPU time (at most {found.target}).",
    ]


def transfer(found: Transfer, repeat: int) -> list[str]:
    """Render the transfer time by method."""
    rows = [
        [each.title, *times(each), f"{found.values / each.median:.0f}", f"{each.ratio:.2f}"] for each in found.methods
    ]
    return [
        "## InfluxDB transfer into a cluster",
        f"{found.values} values, into {DATA_NODES} data nodes that all hold them; {repeat} interleaved runs per method.",
        table(["method", "median s", "min s", "max s", "values/s", "× by hand"], rows),
        f"Target {met(found.met)}: the collection takes {found.ratio:.2f} times as long as it takes by hand (at most {found.target}).",
    ]


def costs(sizes: Sequence[Size]) -> list[str]:
    """Render the controller cost, in total and per node."""
    head = [
        "playbook",
        "nodes",
        "run",
        "wall s",
        "cpu s",
        "memory MiB",
        "largest MiB",
        "wall s/node",
        "cpu s/node",
        "MiB/node",
        "× ping",
    ]
    rows = [
        [size.playbook, str(size.nodes), name, *numbers(cost, size.nodes), f"{cost.seconds / size.ping.seconds:.1f}"]
        for size in sizes
        for name, cost in (("upgrade", size.upgrade), ("again, idle", size.again), ("ping", size.ping))
    ]
    return [
        "## Controller cost",
        "memory: peak total of all processes (PSS); largest: the largest single process (RSS);"
        " × ping: wall time relative to ansible -m ping.",
        table(head, rows),
    ]


def numbers(cost: Cost, nodes: int) -> list[str]:
    whole = [cost.seconds, cost.cpu_seconds, cost.peak_mib, cost.largest_mib]
    each = [cost.seconds / nodes, cost.cpu_seconds / nodes, cost.peak_mib / nodes]
    return [f"{value:.1f}" for value in whole + each]


def table(head: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """Return a Markdown table with aligned columns."""
    widths = [max(map(len, column)) for column in zip(head, *rows, strict=True)]
    lines = [head, ["-" * width for width in widths], *rows]
    return "\n".join(f"| {' | '.join(map(str.ljust, line, widths))} |" for line in lines)

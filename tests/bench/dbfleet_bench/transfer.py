# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time to transfer an InfluxDB server's data into a cluster, with the collection and manually."""

from __future__ import annotations

import json
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import ClassVar

from common import ToolError

from dbfleet_bench.cluster import Cluster
from dbfleet_bench.comparison import Method, Sample, Summary, interleaved, ratio, summarize
from dbfleet_bench.fleets import Bench, Fleet, fleet
from dbfleet_lab.clients.influxdb_api import Influx

TARGET = 1.0
"""Maximum ratio of the collection's time to the manual time."""

PLAYBOOK = Path(__file__).resolve().parents[1] / "transfer.yml"
DATA_NODES = 3
BY_HAND = "by_hand"
DATABASE, EXPORT = "bench", "/var/tmp/bench.gz"
SERIES = 200
STEP = 120 * 10**9
"""Nanoseconds between two points of a series."""
BEGIN = 1_600_000_000 * 10**9
AT_ONCE = 50
"""Points per series in one write request."""
SETTLE = f"""\
echo INFLUXDB_DATA_CACHE_SNAPSHOT_WRITE_COLD_DURATION=1s >> /etc/default/influxdb
systemctl restart influxdb
until [ -z "$(find /var/lib/influxdb/wal/{DATABASE} -type f -size +0)" ]; do sleep 1; done"""
"""Moves the data from the WAL into TSM files, where most of a production server's data is."""


@dataclass(frozen=True)
class Source(Fleet):
    """A server without data."""

    name: ClassVar[str] = "bench-old"
    releases: ClassVar[Mapping[str, Sequence[str]]] = {"1.8.10": ("--data", "none")}


@dataclass(frozen=True)
class Target(Cluster):
    """A cluster without data."""

    releases: ClassVar[Mapping[str, Sequence[str]]] = {"1.2.0": ("--data", "none")}


@dataclass(frozen=True)
class Move:
    """The source and target of a transfer."""

    source: Source
    target: Target


@dataclass(frozen=True)
class Transfer:
    """The measurements. `ratio` is the collection's median divided by the manual one."""

    values: int
    target: float
    ratio: float
    met: bool
    methods: list[Summary]


def empty(move: Move) -> None:
    """Recreate the target database."""
    cluster = Influx(move.target.addresses[0])
    cluster.query(f"DROP DATABASE {DATABASE}")
    cluster.query(f"CREATE DATABASE {DATABASE}")


def by_hand(move: Move) -> None:
    """Run the vendor's documented steps."""
    folders = "-datadir /var/lib/influxdb/data -waldir /var/lib/influxdb/wal"
    move.source.ssh(
        f"influx_inspect export {folders} -database {DATABASE} -compress -out {EXPORT} &&"
        f" influx -host {move.target.addresses[0]} -import -compressed -path {EXPORT}"
    )


def collection(move: Move) -> None:
    """Transfer with a fresh state directory, because the module skips data that it has already sent."""
    state = f"/var/lib/bench-{time.time_ns()}"
    data_nodes = json.dumps([{"host": address} for address in move.target.addresses])
    move.source.run(move.source.playbook(PLAYBOOK, data_nodes=data_nodes, database=DATABASE, state=state))


COLLECTION = Method("collection", "dbfleet.upgrade.influxdb_transfer, including Ansible's startup", empty, collection)
METHODS = [Method(BY_HAND, "by hand: influx_inspect export, influx -import", empty, by_hand), COLLECTION]


def measure(bench: Bench, repeat: int, thousands: int) -> Transfer:
    """Measure both methods, interleaved."""
    samples = []
    with (
        fleet(bench, Source, 1, "transfer", "1.8.10") as source,
        fleet(bench, Target, DATA_NODES, "transfer", "1.2.0") as target,
    ):
        move = Move(source, target)
        values = fill(source, thousands * 1000)
        for turn in range(repeat):
            for method in interleaved(METHODS, turn):
                samples.append(measure_once(move, method, values))
                print(f"transfer {method.name} {turn + 1}/{repeat}: {samples[-1].seconds:.1f} s", flush=True)
    methods = summarize(samples, METHODS, BY_HAND)
    found = ratio(methods, COLLECTION.name, BY_HAND)
    return Transfer(values, TARGET, found, found <= TARGET, methods)


def measure_once(move: Move, method: Method[Move], values: int) -> Sample:
    """Transfer all data into the empty cluster and check each data node's count."""
    method.prepare(move)
    began = time.monotonic()
    method.change(move)
    seconds = time.monotonic() - began
    found = [count(address) for address in move.target.addresses]
    if found != [values] * DATA_NODES:
        raise ToolError(f"{method.name}: the data nodes have {found} values, expected {values} on each")
    return Sample(method.name, seconds, {})


def fill(source: Source, values: int) -> int:
    """Write about the requested number of values, two per point, and return the exact number."""
    server = Influx(source.addresses[0])
    server.query(f"CREATE DATABASE {DATABASE}")
    for first in range(0, values // 2 // SERIES, AT_ONCE):
        moments = range(first, first + AT_ONCE)
        points = (
            f"cpu,host=h{host} user={at % 97}.5,sys={at % 50}i {BEGIN + at * STEP}"
            for at in moments
            for host in range(SERIES)
        )
        server.write(DATABASE, "autogen", points)
    source.ssh(SETTLE)
    server.wait()
    return count(source.addresses[0])


def count(address: str) -> int:
    """Return how many values a server has."""
    found = Influx(address).query(f"SELECT count(*) FROM {DATABASE}..cpu")
    return sum(found[0]["values"][0][1:]) if found else 0

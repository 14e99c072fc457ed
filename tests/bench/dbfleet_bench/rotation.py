# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time that a CouchDB node is out of rotation, by upgrade method."""

from __future__ import annotations

import time
from dataclasses import dataclass

from common import ToolError

from dbfleet_bench.comparison import Method, Sample, Summary, interleaved, median_steps, ratio, summarize, swap_steps
from dbfleet_bench.couchdb import (
    BESIDE_SLOW,
    BY_HAND,
    BY_HAND_BESIDE_SLOW,
    COLLECTION,
    MEMBERS,
    METHODS,
    METHODS_BESIDE_SLOW,
    Cluster,
    Member,
    TwoClusters,
)
from dbfleet_bench.fleets import Bench, fleet
from dbfleet_bench.gate import Gate
from dbfleet_lab.clients.couchdb_api import PORT
from dbfleet_lab.clients.influxdb_load import Prober

TARGET = 2.0
"""Maximum ratio of the collection's time out of rotation to that of a manual upgrade."""

INTERVAL = 0.05
"""Seconds between requests to /_up: precise enough, without loading the node."""

PAUSE = 1.0
"""Idle seconds before and after the upgrade, so that the probe sees the node up."""


@dataclass(frozen=True)
class Rotation:
    """The measurements. `ratio` is the collection's median divided by the manual one."""

    release: str
    target: float
    ratio: float
    ratio_beside_slow: float
    met: bool
    methods: list[Summary]
    steps: dict[str, float]
    """Median seconds of each step of the swap."""


def measure(bench: Bench, repeat: int, release: str) -> Rotation:
    """In each round, start a cluster with one node per method, in rotating order, and then two for the slow start."""
    samples = []
    with Gate(bench.installation) as gate:
        for turn in range(repeat):
            with fleet(bench, Cluster, len(METHODS), f"{release}-{turn + 1}", release) as cluster:
                for index, method in enumerate(interleaved(METHODS, turn)):
                    samples.append(measure_once(Member(cluster, gate, index), method))
            with fleet(bench, TwoClusters, 2 * MEMBERS, f"{release}-slow-{turn + 1}", release) as clusters:
                for index, method in enumerate(interleaved(METHODS_BESIDE_SLOW, turn)):
                    samples.append(measure_once(Member(clusters, gate, index), method))
    return evaluate(samples, release)


def measure_once(member: Member, method: Method[Member]) -> Sample:
    """Upgrade one node, checking that the cluster is healthy before and after."""
    method.prepare(member)
    member.wait_until_healthy()
    with Prober(member.address, port=PORT, path="/_up", status=200, interval=INTERVAL) as prober:
        time.sleep(PAUSE)
        method.change(member)
        member.wait_until_healthy()
        time.sleep(PAUSE)
    version = member.couch.version()
    if version != member.cluster.new or not prober.outages:
        raise ToolError(
            f"{method.name}: {version} serves, {len(prober.outages)} times out; expected {member.cluster.new}, once out"
        )
    steps = swap_steps(member.cluster, member.index) if method is COLLECTION else {}
    print(f"{member.cluster.label} {method.name}: out for {prober.downtime:.2f} s", flush=True)
    return Sample(method.name, prober.downtime, steps)


def evaluate(samples: list[Sample], release: str) -> Rotation:
    """Compare the medians of all methods."""
    methods = summarize(samples, METHODS + METHODS_BESIDE_SLOW)
    alone = ratio(methods, COLLECTION.name, BY_HAND)
    beside_slow = ratio(methods, BESIDE_SLOW.name, BY_HAND_BESIDE_SLOW.name)
    is_met = max(alone, beside_slow) <= TARGET
    return Rotation(release, TARGET, alone, beside_slow, is_met, methods, median_steps(samples))

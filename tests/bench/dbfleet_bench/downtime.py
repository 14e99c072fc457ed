# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Client-visible downtime of each upgrade method."""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from common import ToolError

from dbfleet_bench.comparison import (
    FLOOR,
    Method,
    Sample,
    Summary,
    interleaved,
    median_steps,
    ratio,
    summarize,
    swap_steps,
)
from dbfleet_bench.fleets import NEW, Bench, Fleet, fleet
from dbfleet_bench.methods import COLLECTION, METHODS, customize_config
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.influxdb_load import Prober

TARGET = 1.25
"""Maximum ratio of the collection's downtime to the lower bound."""

PAUSE = 1.0
"""Idle seconds before and after the upgrade, so that the probe sees the node up."""


@dataclass(frozen=True)
class Downtime:
    """The measurements, and whether the collection meets the target."""

    release: str
    new: str
    target: float
    ratio: float
    met: bool
    methods: list[Summary]
    steps: dict[str, float]
    """Median seconds of each step of the swap."""


def measure(bench: Bench, repeat: int, release: str, kind: type[Fleet] = Fleet) -> Downtime:
    """Measure all methods, interleaved."""
    samples = []
    for turn in range(repeat):
        for method in interleaved(METHODS[release], turn):
            samples.append(measure_once(bench, method, turn + 1, release, kind))
            print(f"{release} {method.name} {turn + 1}/{repeat}: down for {samples[-1].seconds:.3f} s", flush=True)
    return evaluate(samples, METHODS[release], release, NEW)


def measure_once(bench: Bench, method: Method[Fleet], turn: int, release: str, kind: type[Fleet]) -> Sample:
    """Upgrade one fresh node while probing it every 10 ms."""
    with fleet(bench, kind, 1, f"{release}-{method.name}-{turn}", release) as one:
        customize_config(one)
        method.prepare(one)
        with one.pin_cores(), Prober(one.addresses[0]) as prober:
            time.sleep(PAUSE)
            method.change(one)
            version = Influx(one.addresses[0]).wait()
            time.sleep(PAUSE)
        if version != NEW or not prober.outages:
            raise ToolError(
                f"{method.name}: {version} serves after {len(prober.outages)} outages, expected {NEW} after one"
            )
        return Sample(method.name, prober.downtime, swap_steps(one) if method is COLLECTION else {})


def evaluate(samples: list[Sample], methods: Sequence[Method[Any]], release: str, new: str) -> Downtime:
    """Compare each method's median with the lower bound."""
    found = summarize(samples, methods)
    to_floor = ratio(found, COLLECTION.name, FLOOR)
    return Downtime(release, new, TARGET, to_floor, to_floor <= TARGET, found, median_steps(samples))

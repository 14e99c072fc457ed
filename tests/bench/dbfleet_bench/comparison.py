# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interleaves upgrade methods and compares their medians."""

from __future__ import annotations

import json
import statistics
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, Generic, TypeVar

from dbfleet_bench.fleets import Fleet

FLOOR = "floor"
"""The lower bound: the method that performs only the unavoidable steps."""

Changed = TypeVar("Changed")


@dataclass(frozen=True)
class Method(Generic[Changed]):
    """An upgrade method. Only `change` is timed."""

    name: str
    title: str
    prepare: Callable[[Changed], object]
    change: Callable[[Changed], object]


@dataclass(frozen=True)
class Sample:
    """One measured upgrade of one node."""

    method: str
    seconds: float
    steps: dict[str, float]
    """Seconds per swap step, as recorded on the node. Only the collection has these."""


@dataclass(frozen=True)
class Summary:
    """Statistics of one method in seconds. `ratio` is its median divided by the baseline's."""

    name: str
    title: str
    seconds: list[float]
    median: float
    min: float
    max: float
    ratio: float


def interleaved(methods: Sequence[Method[Changed]], turn: int) -> list[Method[Changed]]:
    """Return the methods in rotating order, so that machine drift affects all equally."""
    first = turn % len(methods)
    return [*methods[first:], *methods[:first]]


def swap_steps(fleet: Fleet, node: int = 0) -> dict[str, float]:
    """Read from a node how long each step of its swap took."""
    record = json.loads(fleet.ssh("cat /var/lib/dbfleet/swap.json", node=node))
    return {step["name"]: step["seconds"] for step in record["steps"]}


def summarize(samples: Sequence[Sample], methods: Sequence[Method[Any]], base: str = FLOOR) -> list[Summary]:
    """Compare the medians of all methods with that of one of them."""
    median = statistics.median(_seconds_of(samples, base))
    return [_summary(method, _seconds_of(samples, method.name), median) for method in methods]


def ratio(methods: Sequence[Summary], name: str, base: str) -> float:
    """Return the ratio of two methods' medians."""
    medians = {each.name: each.median for each in methods}
    return medians[name] / medians[base]


def median_steps(samples: Sequence[Sample]) -> dict[str, float]:
    """Return the median of every step, in the order of the steps."""
    taken = [sample.steps for sample in samples if sample.steps]
    names = dict.fromkeys(name for steps in taken for name in steps)
    return {name: statistics.median(steps[name] for steps in taken if name in steps) for name in names}


def _seconds_of(samples: Sequence[Sample], method: str) -> list[float]:
    return [sample.seconds for sample in samples if sample.method == method]


def _summary(method: Method[Any], seconds: list[float], base: float) -> Summary:
    median = statistics.median(seconds)
    return Summary(method.name, method.title, seconds, median, min(seconds), max(seconds), median / base)

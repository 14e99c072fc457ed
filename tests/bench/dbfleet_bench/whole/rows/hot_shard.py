# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Telegraf's data with a newest shard that the trial must count, against an earlier release."""

import os
import statistics
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

import user

from dbfleet_bench.cost import descendants
from dbfleet_bench.fleet_data import DATABASE, WAL_ROUNDS
from dbfleet_bench.fleets import Bench
from dbfleet_bench.steps import cpu_seconds
from dbfleet_bench.telegraf import Telegraf
from dbfleet_bench.whole import production
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.server import STORAGE, server

DEPENDS_ON_INDEX = True
RELEASE = "96a06ce9"
SHAPE = Telegraf(hosts=2000, cold=(38,) * 6, hot=(36,))
PAIRS = 2

WHOLE_RUN = "Whole run"
LIVE_CPU = "Live server's CPU"
TARGETS = {WHOLE_RUN: 0.65, LIVE_CPU: 0.5}


def _cpu_seconds(init_pid: int) -> float:
    """Return the CPU time of a node's processes and of the finished commands on the controller."""
    times = os.times()
    total = times.children_user + times.children_system
    for pid in {init_pid, *descendants(init_pid)}:
        with suppress(OSError):
            total += cpu_seconds(pid)
    return total


def run(bench: Bench, label: str, small: bool) -> dict[str, float]:
    """Upgrade a fresh node, and return the seconds by measure."""
    shape = production.sized(SHAPE, small)
    with server(bench, label, shape) as one:
        # The hosts then pause. Otherwise a flush would decide by its timing whether the shard fits the trial's budget.
        shape.write_round(one, WAL_ROUNDS, range(shape.hosts))
        hot_shard = len(shape.cold) + 1
        one.ssh(f"touch {STORAGE}/data/{DATABASE}/autogen/{hot_shard}")  # as any flush since the start does
        init_pid = one.init_pid
        cpu_before = _cpu_seconds(init_pid)
        measured = production.upgrade_when_idle(one)
        cpu = _cpu_seconds(init_pid) - cpu_before
    return {
        WHOLE_RUN: measured.upgrade.seconds,
        "CPU of the node and the controller": cpu,
        "Trial": measured.upgrade.measured["trial"],
        "Verification": measured.upgrade.measured["verification"],
        LIVE_CPU: measured.server_cpu,
    }


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    benches = {RELEASE: replace(bench, installation=user.release(bench.installation, RELEASE)), "checkout": bench}
    samples: dict[str, list[dict[str, float]]] = {version: [] for version in benches}
    for pair in range(1 if small else PAIRS):
        for version in sorted(benches, reverse=pair % 2 == 1):
            samples[version].append(run(benches[version], f"hot-shard-{version}-{pair}", small))
    for name in samples[RELEASE][0]:
        before = statistics.median(sample[name] for sample in samples[RELEASE])
        now = statistics.median(sample[name] for sample in samples["checkout"])
        yield Figure(f"{name}: {now:.1f} s against {before:.1f} s", now / before, "times", TARGETS.get(name))

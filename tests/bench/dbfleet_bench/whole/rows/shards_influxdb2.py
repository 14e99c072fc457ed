# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""InfluxDB 2 with a year of weekly shards, against an earlier release."""

import time
from collections.abc import Iterator
from dataclasses import replace

import user

from dbfleet_bench.fleet_data import Shape
from dbfleet_bench.fleets import Bench
from dbfleet_bench.whole import production
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.server import server2

RELEASE = "eaa418e9"
SHAPE = Shape(hosts=2000, cold=(1,) * 52)
FIRST_METRICS_SECONDS = 31


def _run(bench: Bench, label: str, shape: Shape) -> tuple[float, production.Measurement]:
    """Return the seconds of --check, and the upgrade."""
    with server2(bench, label, shape) as one:
        time.sleep(FIRST_METRICS_SECONDS)  # as a server that is in use, it reports the series of its shards
        check = one.check()
        # The heap that the first run has left would hide the growth in the second.
        one.ssh("systemctl restart influxdb")
        one.client.wait()
        time.sleep(FIRST_METRICS_SECONDS - production.BASELINE_SECONDS)
        return check, production.upgrade_in_use(one, shape)


def _ratio(label: str, now: float, before: float, at_most: float) -> Figure:
    return Figure(f"{label}: {now:.1f} s against {before:.1f} s in {RELEASE}", now / before, "times", at_most)


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    shape = production.sized(SHAPE, small)
    check, now = _run(bench, "shards-influxdb2", shape)
    yield Figure("--check", check, "s")
    yield from now.figures
    released = replace(bench, installation=user.release(bench.installation, RELEASE))
    check_before, before = _run(released, f"shards-influxdb2-{RELEASE}", shape)
    yield _ratio("Whole run", now.upgrade.seconds, before.upgrade.seconds, 0.4)
    yield _ratio("--check", check, check_before, 0.25)
    yield _ratio("Live server's CPU", now.server_cpu, before.server_cpu, 0.25)
    yield _ratio("Downtime", now.upgrade.measured["downtime"], before.upgrade.measured["downtime"], 1)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The fixed cost of upgrading one empty InfluxDB 2, against an earlier release."""

from collections.abc import Iterator
from contextlib import AbstractContextManager

from dbfleet_bench.fleets import Bench, Fleet, fleet
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.fixed_cost import CPU, ELAPSED, compare
from dbfleet_bench.whole.server import OLD2, Server2


def _server(bench: Bench, label: str) -> AbstractContextManager[Fleet]:
    return fleet(bench, Server2, 1, label, OLD2)


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    yield from compare(bench, "fixed-influxdb2", _server, {ELAPSED: 0.75, CPU: 0.75}, small)

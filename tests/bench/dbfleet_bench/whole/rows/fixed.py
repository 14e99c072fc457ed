# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The fixed cost of upgrading one nearly empty InfluxDB 1.x, against an earlier release."""

from collections.abc import Iterator
from functools import partial

from dbfleet_bench.fleets import Bench
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.fixed_cost import CPU, ELAPSED, compare
from dbfleet_bench.whole.rows.empty import SHAPE
from dbfleet_bench.whole.server import server


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    targets = {ELAPSED: 0.9, CPU: 0.9}
    yield from compare(bench, "fixed", partial(server, shape=SHAPE), targets, small, release="96a06ce9")

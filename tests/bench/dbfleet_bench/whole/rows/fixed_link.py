# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The row fixed, over a slow link."""

from collections.abc import Iterator
from contextlib import contextmanager

from dbfleet_bench.fleets import Bench, Fleet
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.fixed_cost import ELAPSED, compare
from dbfleet_bench.whole.link import delayed
from dbfleet_bench.whole.rows.empty import SHAPE
from dbfleet_bench.whole.server import START_TIMEOUT, server

ROUND_TRIP_MS = 100


@contextmanager
def _distant_server(bench: Bench, label: str) -> Iterator[Fleet]:
    with server(bench, label, SHAPE) as one, delayed(one.init_pid, ROUND_TRIP_MS):
        one.client.wait(START_TIMEOUT)
        yield one


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    yield from compare(bench, "fixed-link", _distant_server, {ELAPSED: 0.5}, small)

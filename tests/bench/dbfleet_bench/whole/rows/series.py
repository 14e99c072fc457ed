# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A server with 200,000 series in four cold shards, against counting all values before and after the upgrade."""

import time
from collections.abc import Iterator

from common import ToolError

from dbfleet_bench.fleet_data import DATABASE, MONDAY, WEEK, Shape
from dbfleet_bench.fleets import Bench
from dbfleet_bench.whole import production
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.server import Server, server

DEPENDS_ON_INDEX = True
SHAPE = Shape(hosts=20000, cold=(4,) * 4)
_by_index: dict[str, production.Measurement] = {}


def _count(one: Server, shape: Shape) -> float:
    """Count every value, with one query for each measurement and shard. Return the seconds."""
    begun = time.monotonic()
    for week, rounds in enumerate(shape.cold):
        start = MONDAY + week * WEEK
        for measurement in range(shape.measurements):
            query = f"SELECT count(*) FROM metric{measurement} WHERE time >= {start} AND time < {start + WEEK}"
            (result,) = one.client.query(query, db=DATABASE)
            _time, *counts = result["values"][0]
            counted = sum(counts)
            if counted != rounds * shape.hosts * shape.fields:
                raise ToolError(f"{query} counted {counted} values")
    return time.monotonic() - begun


def _upgrade(bench: Bench, shape: Shape) -> production.Measurement:
    with server(bench, "series", shape) as one:
        counts = _count(one, shape)
        check = one.check()
        measured = production.upgrade_in_use(one, shape)
        counts += _count(one, shape)
    against = f"against counting twice ({counts:.1f} s)"
    measured.figures.append(Figure(f"Whole run {against}", measured.upgrade.seconds / counts, "times", at_most=1))
    measured.figures.append(Figure(f"--check ({check:.1f} s) {against}", check / counts, "times", at_most=0.2))
    return measured


def measurement(bench: Bench, small: bool) -> production.Measurement:
    """Measure once, for this row and the one that compares with it."""
    if bench.index not in _by_index:
        _by_index[bench.index] = _upgrade(bench, production.sized(SHAPE, small))
    return _by_index[bench.index]


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    yield from measurement(bench, small).figures

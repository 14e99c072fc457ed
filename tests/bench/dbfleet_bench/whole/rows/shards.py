# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The server with 200,000 series in 40 cold shards, against the same series in four, and tsi1 against inmem."""

from collections.abc import Iterator
from dataclasses import replace

from dbfleet_bench.fleets import Bench
from dbfleet_bench.whole import production
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.rows import series
from dbfleet_bench.whole.server import server

DEPENDS_ON_INDEX = True
SHAPE = replace(series.SHAPE, cold=series.SHAPE.cold * 10)
_seconds_by_index: dict[str, float] = {}


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    base = series.measurement(bench, small).upgrade.seconds
    with server(bench, "shards", production.sized(SHAPE, small)) as one:
        measured = production.upgrade_when_idle(one)
    yield from measured.figures
    yield Figure(f"Whole run against four shards ({base:.1f} s)", measured.upgrade.seconds / base, "times", at_most=4)
    _seconds_by_index[bench.index] = measured.upgrade.seconds
    if len(_seconds_by_index) == 2:
        yield Figure("tsi1 against inmem", _seconds_by_index["tsi1"] / _seconds_by_index["inmem"], "times", at_most=2)

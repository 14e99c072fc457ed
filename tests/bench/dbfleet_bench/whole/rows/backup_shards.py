# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The whole backup of five years of weekly shards, against copying the files and checksumming both copies."""

from collections.abc import Iterator
from dataclasses import replace
from functools import partial

import user

from dbfleet_bench.fleet_data import Shape
from dbfleet_bench.fleets import Bench
from dbfleet_bench.whole import production
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.rows import backup
from dbfleet_bench.whole.rows.shards_influxdb2 import RELEASE
from dbfleet_bench.whole.server import NEW, server

DEPENDS_ON_INDEX = True
SHAPE = Shape(hosts=200, cold=(28,) * 260)


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    released = replace(bench, installation=user.release(bench.installation, RELEASE))
    with server(bench, "backup-shards", production.sized(SHAPE, small), NEW) as one:
        with production.sampling(partial(production.usage_of, one.pid), production.SAMPLE_PAUSE) as used:
            seconds = backup.play(one)
        by_hand = backup.by_hand_seconds(one)
    with server(released, f"backup-shards-{RELEASE}", production.sized(SHAPE, small), NEW) as one:
        before = backup.play(one)
    label = f"Whole run ({seconds:.1f} s) against"
    yield Figure(f"{label} cp and sha256sum ({by_hand:.1f} s)", seconds / by_hand, "times", at_most=2.5)
    yield Figure(f"{label} {RELEASE} ({before:.1f} s), which does not check the live server", seconds / before, "times")
    yield from production.memory_growth(used)

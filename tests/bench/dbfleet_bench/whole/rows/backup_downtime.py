# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The downtime of an upgrade with a full backup, against one without."""

import statistics
from collections.abc import Iterator

from dbfleet_bench.fleets import Bench
from dbfleet_bench.size import FLEET
from dbfleet_bench.whole import production
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.rows.backup import DIRECTORY, SETTING
from dbfleet_bench.whole.server import server

TARGET = 1.1
"""Equal, apart from the variation between starts."""


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    downtimes: dict[str, list[float]] = {"with": [], "without": []}
    for _round in range(1 if small else 3):
        for kind, options in (("with", SETTING), ("without", [])):
            with server(bench, f"{kind}-backup", production.sized(FLEET, small)) as one:
                one.ssh(f"mkdir {DIRECTORY}")
                downtime = one.measure_upgrade(*options).measured["downtime"]
            downtimes[kind].append(downtime)
            yield Figure(f"Downtime {kind} a backup", downtime, "s")
    ratio = statistics.median(downtimes["with"]) / statistics.median(downtimes["without"])
    yield Figure("Median with a backup, against without", ratio, "times", TARGET)

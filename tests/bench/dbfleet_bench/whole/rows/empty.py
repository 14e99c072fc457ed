# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The fixed cost of a run: a nearly empty server, against four plain tasks."""

from collections.abc import Iterator
from pathlib import Path

from dbfleet_bench.fleet_data import Shape
from dbfleet_bench.fleets import Bench
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.server import NEW, server

PLAYBOOK = Path(__file__).parents[3] / "four_tasks.yml"
SHAPE = Shape(hosts=1, cold=(4,), hot=(4,))


def measure(bench: Bench, _small: bool) -> Iterator[Figure]:
    with server(bench, "four-tasks", SHAPE) as one:
        plain = one.play(one.playbook(PLAYBOOK, new_package=one.package(NEW)))
    with server(bench, "empty", SHAPE) as one:
        upgrade = one.measure_upgrade()
    yield Figure("Whole run", upgrade.seconds, "s")
    yield Figure(f"Whole run against four tasks ({plain:.1f} s)", upgrade.seconds / plain, "times", at_most=4)
    yield from upgrade.estimates()

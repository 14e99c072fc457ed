# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The upgrade of the large server while its hosts write."""

from collections.abc import Iterator

from dbfleet_bench.fleets import Bench
from dbfleet_bench.size import FLEET
from dbfleet_bench.whole import production
from dbfleet_bench.whole.figure import Figure

DEPENDS_ON_INDEX = True


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    yield from production.measure(bench, "writers", production.sized(FLEET, small), writes=True).figures

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The upgrade of a large server."""

from collections.abc import Iterator

from dbfleet_bench.fleets import Bench
from dbfleet_bench.size import FLEET
from dbfleet_bench.whole import production
from dbfleet_bench.whole.figure import Figure

DEPENDS_ON_INDEX = True
_by_index: dict[str, production.Measurement] = {}


def measurement(bench: Bench, small: bool) -> production.Measurement:
    """Measure once, for this row and those that compare with it."""
    if bench.index not in _by_index:
        _by_index[bench.index] = production.measure(bench, "large", production.sized(FLEET, small))
    return _by_index[bench.index]


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    yield from measurement(bench, small).figures

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The controller's cost for each of ten empty servers, against an earlier release."""

from collections.abc import Iterator
from contextlib import AbstractContextManager

from dbfleet_bench.fleets import Bench, Fleet, fleet
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.fixed_cost import CPU, compare
from dbfleet_bench.whole.server import OLD, Server

NODES = 10


def _servers(bench: Bench, label: str) -> AbstractContextManager[Fleet]:
    return fleet(bench, Server, NODES, label, OLD)


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    yield from compare(bench, "fixed-fleet", _servers, {CPU: 0.7}, small)

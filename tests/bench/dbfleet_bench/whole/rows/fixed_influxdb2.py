# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The fixed cost of upgrading one empty InfluxDB 2, against an earlier release."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from pathlib import Path
from typing import ClassVar

from dbfleet_bench.fleets import Bench, Fleet, fleet
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.fixed_cost import CPU, ELAPSED, compare

OLD = "2.7.12"


@dataclass(frozen=True)
class Server2(Fleet):
    name: ClassVar[str] = "whole"
    product: ClassVar[str] = "influxdb2"
    new: ClassVar[str] = "2.9.1"
    releases: ClassVar[Mapping[str, Sequence[str]]] = {OLD: ("--data", "none")}

    def package(self, version: str) -> Path:
        return self.bench.packages / f"influxdb2_{version}-1_amd64.deb"


def _server(bench: Bench, label: str) -> AbstractContextManager[Fleet]:
    return fleet(bench, Server2, 1, label, OLD)


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    yield from compare(bench, "fixed-influxdb2", _server, {ELAPSED: 0.75, CPU: 0.75}, small)

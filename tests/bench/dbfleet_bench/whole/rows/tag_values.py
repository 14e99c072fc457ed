# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""InfluxDB 0.11.1 with 100,101 values of one tag, against counting them twice and a run on an empty server."""

import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import ClassVar

from common import ToolError

from dbfleet_bench.fleets import Bench, fleet
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.server import Server

OLD, DATABASE, BATCH = "0.11.1", "many", 5000


@dataclass(frozen=True)
class OldServer(Server):
    new: ClassVar[str] = "1.4.3"
    releases: ClassVar[Mapping[str, Sequence[str]]] = {OLD: ("--data", "none")}

    def fill(self, values: int) -> None:
        self.client.query(f"CREATE DATABASE {DATABASE}")
        lines = [f"requests,id={number} value=1 1" for number in range(values)]
        for start in range(0, values, BATCH):
            self.write(DATABASE, lines[start : start + BATCH])

    def count(self, expected: int) -> float:
        """Count every value, and return the seconds."""
        begun = time.monotonic()
        (result,) = self.client.query("SELECT count(value) FROM requests", db=DATABASE)
        if (counted := result["values"][0][1]) != expected:
            raise ToolError(f"The server counted {counted} values, expected {expected}")
        return time.monotonic() - begun


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    values = 1000 if small else 100101
    with fleet(bench, OldServer, 1, "one-tag-value", OLD) as one:
        one.fill(1)
        empty = one.play(one.upgrade())
    with fleet(bench, OldServer, 1, "tag-values", OLD) as one:
        one.fill(values)
        counts = one.count(values)
        seconds = one.play(one.upgrade())
        counts += one.count(values)
    yield Figure("Whole run", seconds, "s")
    label = f"Whole run against counting twice ({counts:.1f} s) plus a run on an empty server ({empty:.1f} s)"
    yield Figure(label, seconds / (counts + empty), "times", at_most=1)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The controller's CPU time for each node, in fleets of two sizes."""

from collections.abc import Iterator

from dbfleet_bench.fleets import Bench, fleet
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.server import OLD, Server

TARGETS = {4: 6.6, 40: 7.4}
"""CPU seconds for each node, by the number of nodes."""
RUN_LIMIT = 3600
"""Seconds. The nodes share the controller's cores."""


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    for size, target in TARGETS.items():
        nodes = size // 4 if small else size
        with fleet(bench, Server, nodes, f"controller-{nodes}", OLD) as many:
            finished = many.run([*many.upgrade(), "-e", "ansible_pipelining=false"], limit=RUN_LIMIT)
        yield Figure(f"CPU for each of {nodes} nodes", finished.cpu_seconds / nodes, "s", target)

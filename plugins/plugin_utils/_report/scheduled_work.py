# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the runs of tasks and continuous queries that a stop skipped, or that came before writers had resent."""

from collections.abc import Sequence

from .._records import Facts
from .records import NodeReport

TITLE = "Scheduled work around the restart"


def entries(nodes: Sequence[NodeReport]) -> list[Facts]:
    """Return one line for each job of each node. Those that still need the operator come first."""
    lines: list[Facts] = []
    for key, label in (("missed", "Not backfilled"), ("made_up", "Backfilled")):
        for node in nodes:
            if node["scheduled_work"]:
                lines += [{"nodes": [node["name"]], "text": f"{label}: {text}"} for text in node["scheduled_work"][key]]
    return lines

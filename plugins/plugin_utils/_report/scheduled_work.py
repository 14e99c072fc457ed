# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the runs of tasks and continuous queries that a stop skipped, or that came before writers had resent."""

from collections.abc import Sequence

from .records import Line, NodeReport

TITLE = "Scheduled work around the restart"
MISSED = "Not backfilled"


def entries(nodes: Sequence[NodeReport]) -> list[Line]:
    """Return one line for each job of each node. Those that still need the operator come first."""
    missed: list[Line] = []
    backfilled: list[Line] = []
    for node in nodes:
        if work := node["scheduled_work"]:
            missed += [{"nodes": [node["name"]], "text": f"{MISSED}: {text}"} for text in work["missed"]]
            backfilled += [{"nodes": [node["name"]], "text": f"Backfilled: {text}"} for text in work["made_up"]]
    return missed + backfilled

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Words for the continuous queries that have stopped with a conversion to InfluxDB 2, because they got no task."""

from __future__ import annotations

from collections.abc import Sequence

from . import formatting as fmt
from .records import NodeReport

ID = "continuous-queries"
STOPPED = "stopped"
"""The kind of the finding that has the text of one such query."""
ON_NEW_VERSION = ("done", "nothing", "unverified", "relapsed")
"""The statuses of a node that stays converted. "nothing" has these findings only if its run has finished a conversion."""


def steps(nodes: Sequence[NodeReport]) -> list[str]:
    """Return a next step for the nodes that have the same stopped queries."""
    hosts_by_names: dict[str, list[str]] = {}
    for node in nodes:
        stopped = [entry for entry in node["findings"] if entry["id"] == ID and entry["kind"] == STOPPED]
        names = sorted({name for entry in stopped for name in entry["subjects"]})
        if names and node["status"] in ON_NEW_VERSION:
            hosts_by_names.setdefault(", ".join(names), []).append(node["name"])
    return [
        f"Write Flux tasks for what no longer runs on {fmt.hosts(hosts)}: {names}. The report's findings have the texts."
        for names, hosts in hosts_by_names.items()
    ]

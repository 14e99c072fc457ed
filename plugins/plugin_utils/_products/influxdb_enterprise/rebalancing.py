# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the arguments and the output of a rebalance."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ....module_utils._errors import FleetError, name_list
from ....module_utils._influxdb.cluster.truncation import ACCEPT_FUTURE
from ....module_utils._text import plural
from ....module_utils._verdict import ACCEPT_PARTIAL
from ..._records import Facts
from ..._report.formatting import size
from .inventory import (
    data_nodes,
    members_of,
)
from .node import DATA

FILLED = 0.9
"""The usable fraction of free space. Compactions need the rest."""


def meta_nodes(cluster: Facts) -> list[dict[str, Any]]:
    """Return the addresses that responded as meta nodes."""
    return [{"host": node["host"], "port": node["port"]} for node in cluster["meta_nodes"] if node["reached"]]


def endpoints(cluster: Facts, hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> list[dict[str, Any]]:
    """Return the option data_nodes of the cluster modules."""
    members = [member for member in cluster["members"] if member["kind"] == DATA]
    reached = data_nodes(cluster, hosts, hostvars)
    return [
        {"address": member["address"], "host": one["host"], "port": one["port"]}
        for member, one in zip(members, reached, strict=True)
    ]


def accepted(accept: str | Sequence[str]) -> list[str]:
    """Return the ids in fleet_accept that apply to a rebalance."""
    names = [name.strip() for name in (accept.split(",") if isinstance(accept, str) else accept)]
    return [name for name in names if name in (ACCEPT_FUTURE, ACCEPT_PARTIAL)]


def usable_space(cluster: Facts, hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> dict[str, int]:
    """Return the usable bytes of each data node, from the output of df (influxdb_rebalance_disk)."""
    known = members_of(cluster, hosts, hostvars)
    found = {}
    for member in cluster["members"]:
        if member["kind"] != DATA:
            continue
        host = known.get(member["address"])
        df = (
            hostvars[host].get("influxdb_rebalance_disk", {})
            if host
            else {"stderr": "no host of the inventory has its name"}
        )
        if df.get("rc") != 0:
            raise FleetError(
                f"The free disk space of {member['address']} is unknown: {df.get('stderr') or 'it could not be queried'}",
                "every data node in the inventory, and its data in influxdb_rebalance_data_dir",
                "add the node to the inventory, or set that variable",
            )
        free = int(df["stdout_lines"][-1].split()[-3])
        found[member["address"]] = int(free * 1024 * FILLED)
    return found


def planned(result: Facts) -> list[str]:
    """Return the plan, one line per shard, and the resulting size of each data node."""
    steps = []
    if result["truncated"]:
        current = plural(len(result["truncated"]), "current shard")
        steps.append(f"truncate {current}, so that new points go to all data nodes")
    steps += [_line(step) for step in result["plan"]]
    return [*(steps or ["nothing to do"]), *_not_inspected(result), *_node_sizes(result)]


def _line(step: Facts) -> str:
    what = f"shard {step['shard']} of {step['database']}.{step['retention_policy']}, from {step['start'][:10]}, {size(step['bytes'])}"
    where = f"{step['source']} to {step['destination']}" if step["destination"] else step["source"]
    return f"{step['action']} {what}: {where}"


def outcome(result: Facts) -> list[str]:
    """Return the remaining steps, the comparison result and the size of each data node."""
    lines = []
    if result["left"]:
        weight = size(_bytes(result["left"]))
        lines.append(
            f"{plural(len(result['left']), 'step')} left ({weight}), as these shards are not cold yet. Data nodes need up to 4 hours after "
            "the last point. Run again then, or have the run wait (influxdb_rebalance_wait)."
        )
    elif not result["without_room"] and not result["unread"]:
        lines.append("Every readable shard has the replication factor of its retention policy.")
    lines += _not_inspected(result)
    if record := result.get("comparison"):
        gaps = "".join(f" Not compared: {gap}" for gap in record["skipped"])
        lines.append(f"{record['sentence']}: no differences.{gaps}")
    return [*lines, *_node_sizes(result)]


def _not_inspected(result: Facts) -> list[str]:
    if not result["unread"]:
        return []
    shards = name_list(result["unread"])
    return [f"Not inspected, as their data nodes show no shard at all: {shards}. Run again once these are up."]


def _node_sizes(result: Facts) -> list[str]:
    return [f"{node}: {size(held)}" for node, held in sorted(result["data_nodes"].items())]


def _bytes(steps: Iterable[Facts]) -> int:
    return sum(step["bytes"] for step in steps if step["destination"])

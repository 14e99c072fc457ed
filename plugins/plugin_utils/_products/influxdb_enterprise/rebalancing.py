# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the arguments and the output of a rebalance.

cluster is the result of influxdb_cluster_info, and result that of influxdb_cluster_rebalance.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._errors import FleetError, name_list
from ....module_utils._text import plural
from ....module_utils._verdict import ACCEPT_FUTURE, ACCEPT_PARTIAL
from ..._records import Facts
from ..._report.formatting import size
from .inventory import data_nodes, members_of
from .node import DATA

USABLE_FRACTION = 0.9
"""Of the free disk space. Compactions need the rest."""

DF_BLOCK_BYTES = 1024


def meta_nodes(cluster: Facts) -> list[dict[str, Any]]:
    """Return the addresses that responded as meta nodes."""
    return [{"host": node["host"], "port": node["port"]} for node in cluster["meta_nodes"] if node["reached"]]


def endpoints(cluster: Facts, hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> list[dict[str, Any]]:
    """Return the option data_nodes of the cluster modules."""
    members = [member for member in cluster["members"] if member["kind"] == DATA]
    http_endpoints = data_nodes(cluster, hosts, hostvars)
    return [
        {"address": member["address"], "host": endpoint["host"], "port": endpoint["port"]}
        for member, endpoint in zip(members, http_endpoints, strict=True)
    ]


def accepted(accept: str | Sequence[str]) -> list[str]:
    """Return the ids in fleet_accept that apply to a rebalance."""
    if isinstance(accept, str):
        accept = accept.split(",")
    ids = [id_.strip() for id_ in accept]
    return [id_ for id_ in ids if id_ in (ACCEPT_FUTURE, ACCEPT_PARTIAL)]


def usable_space(cluster: Facts, hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> dict[str, int]:
    """Return the usable bytes of each data node by its address, from the output of df (influxdb_rebalance_disk).

    Raises FleetError if they are unknown for any data node.
    """
    host_by_address = members_of(cluster, hosts, hostvars)
    usable_bytes = {}
    for member in cluster["members"]:
        if member["kind"] != DATA:
            continue
        address = member["address"]
        host = host_by_address.get(address)
        if not host:
            raise _unknown_space_error(address, "no host of the inventory has its name")
        df = hostvars[host].get("influxdb_rebalance_disk", {})
        if df.get("rc") != 0:
            raise _unknown_space_error(address, df.get("stderr") or "it could not be queried")
        # The last columns are Available, Capacity and Mounted on.
        columns = df["stdout_lines"][-1].split()
        free_bytes = int(columns[-3]) * DF_BLOCK_BYTES
        usable_bytes[address] = int(free_bytes * USABLE_FRACTION)
    return usable_bytes


def _unknown_space_error(address: str, cause: str) -> FleetError:
    return FleetError(
        f"The free disk space of {address} is unknown: {cause}",
        "every data node in the inventory, and its data in influxdb_rebalance_data_dir",
        "add the node to the inventory, or set that variable",
    )


def planned(result: Facts) -> list[str]:
    """Return the plan, one line per shard, and the resulting size of each data node."""
    lines = []
    if result["truncated"]:
        current_shards = plural(len(result["truncated"]), "current shard")
        lines.append(f"truncate {current_shards}, so that new points go to all data nodes")
    lines += [_describe_step(step) for step in result["plan"]]
    if not lines:
        lines.append("nothing to do")
    return [*lines, *_not_inspected(result), *_node_sizes(result)]


def _describe_step(step: Facts) -> str:
    policy = f"{step['database']}.{step['retention_policy']}"
    start_date = step["start"][:10]
    shard = f"shard {step['shard']} of {policy}, from {start_date}, {size(step['bytes'])}"
    nodes = f"{step['source']} to {step['destination']}" if step["destination"] else step["source"]
    return f"{step['action']} {shard}: {nodes}"


def outcome(result: Facts) -> list[str]:
    """Return the remaining steps, the comparison result and the size of each data node."""
    lines = []
    if steps_left := result["left"]:
        bytes_to_copy = sum(step["bytes"] for step in steps_left if step["destination"])
        lines.append(
            f"{plural(len(steps_left), 'step')} left ({size(bytes_to_copy)}), as these shards are not cold yet."
            " Data nodes need up to 4 hours after the last point."
            " Run again then, or have the run wait (influxdb_rebalance_wait)."
        )
    elif not result["without_room"] and not result["unread"]:
        lines.append("Every readable shard has the replication factor of its retention policy.")
    lines += _not_inspected(result)
    if comparison := result.get("comparison"):
        gaps = "".join(f" Not compared: {gap}" for gap in comparison["skipped"])
        lines.append(f"{comparison['sentence']}: no differences.{gaps}")
    return [*lines, *_node_sizes(result)]


def _not_inspected(result: Facts) -> list[str]:
    if not result["unread"]:
        return []
    shards = name_list(result["unread"])
    return [f"Not inspected, as their data nodes show no shard at all: {shards}. Run again once these are up."]


def _node_sizes(result: Facts) -> list[str]:
    return [f"{address}: {size(stored_bytes)}" for address, stored_bytes in sorted(result["data_nodes"].items())]

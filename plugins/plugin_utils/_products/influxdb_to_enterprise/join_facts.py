# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shapes the facts and module arguments of a join.

join is the record that influxdb_join_info returns, {} before the join begins. config has the data node's settings, from
join_config.config_facts(). cluster is the result of influxdb_cluster_info, and hosts are its inventory hosts.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ....module_utils._influxdb.join.record import JOINED
from ....module_utils._text import plural
from ..._node.changes import package_facts
from ..._node.packages import swap_package
from ..._records import Facts
from ..._records.node import Change, NodeSummary, Recovery
from ..._records.packages import PackageInfo, StagedPackage
from ..influxdb.records import InfluxNode
from ..influxdb_enterprise import inventory
from ..influxdb_enterprise.node import DATA
from ..influxdb_enterprise.rebalancing import DF_BLOCK_BYTES, USABLE_FRACTION, endpoints
from . import migration
from .migration import Migration

JOIN_PATH = "influxdb_to_enterprise_join"

TIMED_OUT = "124"
"""The exit code of timeout(1)."""

AVAILABLE_COLUMN = 4
"""In the line "disk: FILESYSTEM BLOCKS USED AVAILABLE ..." of peers.yml."""


def join_node(summary: NodeSummary, join: Facts, package: PackageInfo, hosts: Sequence[str]) -> NodeSummary:
    """Return fleet_node for a server that joins a cluster, or that has joined it."""
    common: NodeSummary = {
        **summary,
        "path": JOIN_PATH,
        "cluster": f"joining-{hosts[0]}",  # shared by all that join this cluster, so the planner takes one at a time
        "verified": False,
    }
    if not join:
        # Both packages are staged and copied to the backup, and the old one may have to be rebuilt.
        file_bytes = int(package.get("size") or 0)
        installed_bytes = int(package.get("installed_size") or 0)
        needed = 4 * file_bytes + 2 * installed_bytes
        return {**common, "moved": False, "package": package_facts(package), "disk_needed": needed}
    context = join["context"]
    is_finished = join["phase"] == JOINED
    return {
        **common,
        "version": context["target"] if is_finished else context["source"],
        "target_version": context["target"],
        "package_manager": context["manager"],
        "moved": is_finished,
        "stages_rollback": is_finished,
    }


def join_changes(recovery: Recovery, join: Facts) -> Recovery:
    """Return fleet_recovery: the change that recover (unfinished) or rollback (last) undoes."""
    if not join:
        return {**recovery, "unfinished": None, "last": None}
    change: Change = {"id": join["id"], "source": join["context"]["source"], "target": join["context"]["target"]}
    if join["phase"] == JOINED:
        return {**recovery, "unfinished": None, "last": change}
    return {**recovery, "unfinished": change, "last": None}


def join_plan(
    node: InfluxNode, config: Facts, move: Migration, staged: Sequence[StagedPackage], timeout: int
) -> dict[str, Any]:
    """Return most of the option plan of influxdb_join. staged: the results of node_package, the new package first."""
    new_package, *old_packages = [swap_package(result) for result in staged]
    return {
        **config["directories"],
        "service": node["service"]["name"],
        "group": str(node["service"]["group"]),
        "config_path": node["config_path"],
        "package": new_package,
        "old_packages": old_packages,
        "ready": probe(config["http"], "", timeout),  # any version: the cluster may be upgraded before a rollback
        "rollback_ready": probe(node["settings"]["http"], node["version"], timeout),
        "context": {
            "source": node["version"],
            "target": move["release"],
            "manager": node["package"]["manager"],
            "api": move["api"],
            "oss_http": node["settings"]["http"],
            "hostname": config["hostname"],
            "address": config["address"],
            "http": config["http"],
            "directories": config["directories"],
        },
    }


def base_url(http: Facts) -> str:
    """Return the URL of a server with these settings of [http], as seen from its own host."""
    scheme = "https" if http["https"] else "http"
    return f"{scheme}://{http['address']}"


def probe(http: Facts, version: str, timeout: int) -> dict[str, Any]:
    """Return how influxdb_join checks that a server with these settings is up."""
    options = {"url": f"{base_url(http)}/ping", "version": version, "timeout": timeout}
    if http["https"]:
        options["certificate"] = http["certificate"]
    return options


def join_endpoints(cluster: Facts, hosts: Sequence[str], hostvars: Facts, host: str, config: Facts) -> list[Facts]:
    """Return the option data_nodes of the cluster modules, with the joining host last."""
    members = endpoints(cluster, hosts, hostvars)
    others = [member for member in members if member["address"] != config["address"]]
    joining = {
        "address": config["address"],
        "port": config["http"]["port"],
        "host": inventory.api_host(host, hostvars[host]),
    }
    return [*others, joining]


def with_data_nodes(move: Migration, nodes: Sequence[Facts], replication: int) -> Migration:
    """Return the migration into the enlarged cluster."""
    data_nodes = [{"host": node["host"], "port": node["port"]} for node in nodes]
    return {**move, "data_nodes": data_nodes, "copies": migration.replication_factor(replication, len(nodes))}


def is_member(cluster: Facts, address: str) -> bool:
    """Return whether the cluster has a member at this address."""
    return any(member["address"].lower() == address.lower() for member in cluster.get("members") or ())


def peers(results: Sequence[Facts]) -> dict[str, dict[str, Any]]:
    """Parse the output of peers.yml, and return for each host that ran the whole command:

    addresses     those to which it resolves the joining host's name
    free          the free bytes in its data directory, or None if unknown
    reaches_port  whether it reaches the joining host's cluster port, or None if unknown
    """
    reports = {}
    for result in results:
        if "rc" not in result:
            continue
        rows = [line.split() for line in result["stdout"].splitlines() if line.strip()]
        reports[result["item"]] = {
            "addresses": sorted({row[1] for row in rows if row[0] == "address:"}),
            "free": _free_bytes(rows),
            "reaches_port": _reaches_port(rows),
        }
    return reports


def _free_bytes(rows: Sequence[list[str]]) -> int | None:
    for row in rows:
        if row[0] != "disk:" or len(row) <= AVAILABLE_COLUMN:
            continue
        if row[AVAILABLE_COLUMN].isdigit():  # unlike in the header
            return int(row[AVAILABLE_COLUMN]) * DF_BLOCK_BYTES
    return None


def _reaches_port(rows: Sequence[list[str]]) -> bool | None:
    text = " ".join(" ".join(row) for row in rows)
    # Nothing listens on the cluster port yet, so a refused connection shows that the host was reached.
    if ["port:", "open"] in rows or "Connection refused" in text:
        return True
    if ["port:", TIMED_OUT] in rows or "No route to host" in text or "unreachable" in text:
        return False
    return None


def free_space(reports: Facts, cluster: Facts, hostvars: Facts, host: str, address: str) -> dict[str, int]:
    """Return the option room of influxdb_cluster_rebalance, or {} unless it is known for every data node.

    reports is the result of peers(). host and address are the joining host's names in the inventory and the cluster.
    """
    host_by_address = inventory.members_of(cluster, list(reports), hostvars)
    host_by_address[address] = host
    usable_bytes = {}
    for member in cluster["members"]:
        if member["kind"] != DATA:
            continue
        member_host = host_by_address.get(member["address"])
        if member_host is None:
            return {}
        free_bytes = reports.get(member_host, {}).get("free")
        if free_bytes is None:
            return {}
        usable_bytes[member["address"]] = int(free_bytes * USABLE_FRACTION)
    return usable_bytes


def rebalance_notes(result: Facts) -> list[str]:
    """Return the report's note about replicas that influxdb_cluster_rebalance could not create yet."""
    shards = {step["shard"] for step in result["left"]}
    shards.update(result["without_room"])
    if not shards:
        return []
    return [f"Below the replication factor: {plural(len(shards), 'shard')}. Run dbfleet.upgrade.influxdb_rebalance."]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the record of an InfluxDB 0.7 or 0.8 node from module results, and derives module arguments from it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ....module_utils._errors import FleetError
from ....module_utils._release import canonical
from ..._node.changes import open_entry, package_facts, recovery, swap_id, unfinished
from ..._records import Facts, Node, NodeInfo, NodeSummary, Recovery
from ..._toml import slurp_text
from ..._versions import parse, same
from .config import inputs, quiet, settings

PATHS = ("influxdb_legacy", "influxdb_legacy_later")
SWAP_ID = swap_id(*PATHS)
MIGRATES = "influxdb_legacy"
"""The path that migrates data. The other one only changes the version."""
TEMPORARY = "# Temporary file of dbfleet.upgrade, which keeps clients out. Do not edit it.\n"


class LegacyNode(Node):
    """The fact influxdb_legacy_node."""

    config_path: str
    config_error: str | None
    settings: Any  # see config.settings(); None if the configuration is unusable
    inputs: list[dict[str, Any]]  # see config.inputs()
    hosts: list[str]  # the cluster members in this run
    installed: str  # the package's version; during an unfinished upgrade, version is the source version
    may_have_served: bool  # the source version is installed, and no swap has stopped it
    server: Any  # version, metadata, shards and storage from influxdb_legacy_info; None if the query failed
    api: Facts  # the reason and message of that failure


def configured(info: NodeInfo, config: Facts, path: str, note: Facts, hosts: Sequence[str]) -> LegacyNode:
    """Return node_info's result with the effective settings and any unfinished upgrade. config and note are slurp results."""
    resume = unfinished(info, SWAP_ID)
    if marker := open_entry(info, "influxdb_legacy", note):
        resume = {"id": marker["id"], "source": marker["source"], "target": marker["target"]}
    installed = canonical(info["package"].get("upstream") or "")
    node: LegacyNode = {
        **info,
        "config_path": path,
        "config_error": None,
        "settings": None,
        "inputs": [],
        "resume": resume,
        "hosts": list(hosts),
        "installed": installed,
        "version": resume["source"] if resume else installed,
        "may_have_served": not resume
        or (same(installed, resume["source"]) and (info["service"]["active"] or not unfinished(info, SWAP_ID))),
        "server": None,
        "api": {"reason": None, "message": None},
    }
    try:
        node["inputs"] = inputs(slurp_text(config, path), path)
        node["settings"] = settings(slurp_text(config, path), path)
    except FleetError as error:
        node["config_error"] = str(error)
    return node


def add_server_info(node: LegacyNode, result: Facts) -> LegacyNode:
    """Add the result of influxdb_legacy_info, which may have failed."""
    if "version" not in result or "metadata" not in result:
        return {**node, "server": None, "api": {"reason": result.get("reason"), "message": result.get("msg")}}
    version = node["version"] if node["resume"] else result["version"]
    parts = {part: result[part] for part in ("version", "metadata", "shards", "storage")}
    return {**node, "version": version, "server": parts}


def quiet_config(config: Facts, path: str, port: int) -> str:
    """Return the configuration that keeps clients out. config is a slurp result."""
    return TEMPORARY + quiet(slurp_text(config, path).replace(TEMPORARY, ""), port)


def address(config: Facts, path: str, host: str) -> dict[str, Any]:
    """Return the API's address as seen from the node. host overrides bind-address.

    HTTPS is used only if plain HTTP is disabled. certificate is then the server's own, if its path is absolute. The configuration
    that keeps clients out adds temporary.
    """
    text = slurp_text(config, path)
    found = settings(text, path)["api"]
    bound = found["bind_address"].strip("[]")
    own = "127.0.0.1" if bound in ("", "0.0.0.0", "::") else bound
    ssl = found["port"] is None and found["ssl_port"] is not None
    certificate = found["ssl_cert"] if ssl and found["ssl_cert"].startswith("/") else ""
    port = found["ssl_port" if ssl else "port"] or 8086
    api = {"host": host.strip("[]") or own, "port": port, "ssl": ssl, "certificate": certificate}
    return {**api, "temporary": True} if TEMPORARY in text else api


def ready(api: Facts, version: str, timeout: int, ca_path: str) -> dict[str, Any]:
    """Return node_swap's readiness probe for an address(). Without ca_path, HTTPS pins the server's own certificate."""
    scheme = "https" if api["ssl"] else "http"
    host = f"[{api['host']}]" if ":" in api["host"] else api["host"]
    probe = {"url": f"{scheme}://{host}:{api['port']}/ping", "version": version, "timeout": timeout}
    trust = {"ca_path": ca_path} if ca_path else {"certificate": api.get("certificate")}
    return {**probe, **trust} if api["ssl"] and any(trust.values()) else probe


def backup_paths(node: LegacyNode, path_id: str, kind: str) -> list[str]:
    """Return the directories that the swap copies and every rollback restores, smallest first.

    0.8 opens old shards for writing, so hard links would not protect them. none-acknowledged omits the shards.
    """
    found = node["settings"]
    old, new = (f"{found['storage_dir']}/{name}" for name in ("shard_db", "shard_db_v2"))
    logs = [found[key] for key in ("raft_dir", "wal_dir") if found[key]]
    if path_id == MIGRATES:  # shard_db_v2 does not exist yet; listing it makes a rollback move it away
        return [*logs, new, *([old] if kind == "copy" else [])]
    return [*logs, *([new] if kind == "copy" else [])]


def summary(node: LegacyNode, package: Facts, cluster: str, rank: int, kind: str) -> NodeSummary:
    """Return the node as the engine's planner reads it. package is the result of fleet_package."""
    packages = 2 * (int(package.get("size") or 0) + int(package.get("installed_size") or 0))
    return {
        "product": "influxdb",
        "version": node["version"],
        "arch": node["package"].get("arch") or node["machine"].get("arch") or "",
        "package_manager": node["package"].get("manager") or "",
        "package": package_facts(package),
        "cluster": cluster,
        "rank": rank,
        "state_dir_free": node["disk"]["state_dir"]["free"],
        "disk_needed": 0 if node["resume"] else packages + (_shard_bytes(node) if kind == "copy" else 0),
    }


def _shard_bytes(node: LegacyNode) -> int:
    if not node["server"]:
        return 0
    kind = "new_shards" if is_08(node["version"]) else "old_shards"
    return sum(shard["bytes"] for shard in node["server"]["storage"][kind])


def rollback_state(node: LegacyNode) -> Recovery:
    """Return the unfinished and the last finished change, for recover and rollback."""
    node = {**node, "version": node["installed"]}
    return recovery(node, SWAP_ID)


def swap_due(node: LegacyNode, planned: Facts) -> bool:
    """Return whether the package swap is still to be done."""
    swap = node["state"].get("swap") or {}
    ended = swap.get("id") == planned["backup_id"] and swap.get("outcome") == "swapped" and swap.get("finished")
    return not (ended and same(node["installed"], planned["to"]))


def cluster_of(name: str, hostvars: Facts, hosts: Sequence[str]) -> list[str]:
    """Return the members of a host's cluster among hosts, in inventory order."""
    clusters = {host: hostvars[host].get("fleet_cluster") or host for host in hosts}
    return [host for host in hosts if clusters[host] == clusters.get(name, name)] or [name]


def with_downtime(swap: Facts, stopped: float, now: float) -> dict[str, Any]:
    """Set the downtime from the stop until clients are admitted. stopped is 0 if unknown."""
    return {**swap, "downtime": round(now - stopped, 2) if stopped else None}


def is_08(version: str) -> bool:
    found = parse(version)
    return found is not None and found.release >= (0, 8)


def is_migration(change_id: str) -> bool:
    return change_id.startswith(f"{MIGRATES}-")

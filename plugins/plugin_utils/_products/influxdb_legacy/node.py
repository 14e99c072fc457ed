# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the record of an InfluxDB 0.7 or 0.8 node from module results, and derives module arguments from it.

configured() builds the record from the host and its configuration, and add_server_info() adds the server's response.
A failure of either is stored in the record, so that preflight can report it. A change is unfinished (resume) while the
role's marker exists or its swap has not ended, and the node's version then stays the source version.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ....module_utils._errors import FleetError
from ....module_utils._release import canonical
from ....module_utils._version_rules.influxdb import SHARD_SPACES
from ..._node.changes import open_entry, package_facts, recovery, swap_id, unfinished
from ..._records import Facts
from ..._records.node import Change, Node, NodeInfo, NodeSummary, Recovery, Slurped
from ..._records.packages import PackageInfo
from ..._records.plan import PlanEntry
from ..._toml import slurp_text
from ..._versions import parse, same
from .config import inputs, is_https_only, quiet, settings

PATHS = ("influxdb_legacy", "influxdb_legacy_later")
SWAP_ID = swap_id(*PATHS)
MIGRATES = "influxdb_legacy"
"""The path that migrates data. The other one only changes the version."""
TEMPORARY = "# Temporary file of dbfleet.upgrade, which keeps clients out. Do not edit it.\n"
"""The first line of the configuration that keeps clients out."""

DEFAULT_API_PORT = 8086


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


def configured(info: NodeInfo, config: Facts, path: str, hosts: Sequence[str]) -> LegacyNode:
    """Return node_info's result with the effective settings and any unfinished upgrade.

    config is the slurped configuration.
    """
    resume = unfinished(info, SWAP_ID)
    if marker := open_entry(info, "influxdb_legacy"):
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
        "may_have_served": _may_have_served(info, installed, resume),
        "server": None,
        "api": {"reason": None, "message": None},
    }
    try:
        text = slurp_text(config, path)
        node["inputs"] = inputs(text, path)
        node["settings"] = settings(text, path)
    except FleetError as error:
        node.update(error.fields("config_error"))
    return node


def _may_have_served(info: NodeInfo, installed: str, resume: Change | None) -> bool:
    """Return whether the source version is installed, and no swap has stopped it."""
    if not resume:
        return True
    if not same(installed, resume["source"]):
        return False
    return info["service"]["active"] or not unfinished(info, SWAP_ID)


def add_server_info(node: LegacyNode, result: Facts) -> LegacyNode:
    """Add the result of influxdb_legacy_info, which may have failed."""
    if "version" not in result or "metadata" not in result:
        return {
            **node,
            "server": None,
            "api": {
                "reason": result.get("reason"),
                "message": result.get("msg"),
                "message_parts": result.get("msg_parts"),
            },
        }
    version = node["version"] if node["resume"] else result["version"]
    server = {key: result[key] for key in ("version", "metadata", "shards", "storage")}
    return {**node, "version": version, "server": server}


def quiet_config(config: Slurped, path: str, port: int) -> str:
    """Return the configuration that keeps clients out. config is a slurp result."""
    text = slurp_text(config, path).replace(TEMPORARY, "")  # an interrupted run may have placed the temporary file
    return TEMPORARY + quiet(text, port)


def address(config: Slurped, path: str, host: str) -> dict[str, Any]:
    """Return the API's address as seen from the node. host overrides bind-address.

    HTTPS is used only if plain HTTP is disabled. certificate is then the server's own, if its path is absolute. For the
    configuration that keeps clients out, the address also has the key temporary.
    """
    text = slurp_text(config, path)
    api = settings(text, path)["api"]
    uses_https = is_https_only(api)
    port = api["ssl_port"] if uses_https else api["port"]
    certificate = ""
    if uses_https and api["ssl_cert"].startswith("/"):
        certificate = api["ssl_cert"]
    endpoint = {
        "host": host.strip("[]") or _local_host(api["bind_address"]),
        "port": port or DEFAULT_API_PORT,
        "ssl": uses_https,
        "certificate": certificate,
    }
    if TEMPORARY in text:
        endpoint["temporary"] = True
    return endpoint


def _local_host(bind_address: str) -> str:
    """Return the address at which the node itself reaches a server with this bind-address."""
    bound = bind_address.strip("[]")
    return "127.0.0.1" if bound in ("", "0.0.0.0", "::") else bound


def ready(api: Facts, version: str, timeout: int, ca_path: str) -> dict[str, Any]:
    """Return node_swap's readiness probe for an address(). Without ca_path, HTTPS pins the server's own certificate."""
    scheme = "https" if api["ssl"] else "http"
    host = f"[{api['host']}]" if ":" in api["host"] else api["host"]
    probe = {"url": f"{scheme}://{host}:{api['port']}/ping", "version": version, "timeout": timeout}
    if not api["ssl"]:
        return probe
    if ca_path:
        probe["ca_path"] = ca_path
    elif api.get("certificate"):
        probe["certificate"] = api["certificate"]
    return probe


def backup_paths(node: LegacyNode, path_id: str, backup_kind: str) -> list[str]:
    """Return the directories that the swap copies and every rollback restores, smallest first.

    Only the backup kind copy includes the current shards; none-acknowledged omits them.
    """
    directories = node["settings"]
    old_shards = f"{directories['storage_dir']}/shard_db"
    new_shards = f"{directories['storage_dir']}/shard_db_v2"
    paths = [directories[key] for key in ("raft_dir", "wal_dir") if directories[key]]
    if path_id == MIGRATES:
        paths.append(new_shards)  # it does not exist yet; listing it makes a rollback move it away
        current_shards = old_shards  # 0.8 opens them for writing, so hard links would not protect them
    else:
        current_shards = new_shards
    if backup_kind == "copy":
        paths.append(current_shards)
    return paths


def summary(node: LegacyNode, package: PackageInfo, cluster: str, rank: int, backup_kind: str) -> NodeSummary:
    """Return the node as the engine's planner reads it. package is the result of fleet_package."""
    return {
        "product": "influxdb",
        "version": node["version"],
        "arch": _architecture(node),
        "package_manager": node["package"].get("manager") or "",
        "package": package_facts(package),
        "cluster": cluster,
        "rank": rank,
        "state_dir_free": node["disk"]["state_dir"]["free"],
        "disk_needed": _disk_needed(node, package, backup_kind),
    }


def _architecture(node: LegacyNode) -> str:
    if node["package"].get("arch"):
        return node["package"]["arch"]
    return node["machine"].get("arch") or ""


def _disk_needed(node: LegacyNode, package: PackageInfo, backup_kind: str) -> int:
    """Return the bytes that both packages and the backup take in the state directory."""
    if node["resume"]:
        return 0
    package_bytes = int(package.get("size") or 0) + int(package.get("installed_size") or 0)
    needed = 2 * package_bytes
    if backup_kind == "copy":
        needed += _shard_bytes(node)
    return needed


def _shard_bytes(node: LegacyNode) -> int:
    if not node["server"]:
        return 0
    kind = "new_shards" if is_08(node["version"]) else "old_shards"
    return sum(shard["bytes"] for shard in node["server"]["storage"][kind])


def rollback_state(node: LegacyNode) -> Recovery:
    """Return the unfinished and the last finished change, for recover and rollback."""
    node = {**node, "version": node["installed"]}
    return recovery(node, SWAP_ID)


def swap_due(node: LegacyNode, planned: PlanEntry) -> bool:
    """Return whether the package swap is still to be done."""
    swap = node["state"].get("swap") or {}
    has_succeeded = swap.get("id") == planned["backup_id"] and swap.get("outcome") == "swapped" and swap.get("finished")
    if not has_succeeded:
        return True
    return not same(node["installed"], planned["to"])


def cluster_of(name: str, hostvars: Facts, hosts: Sequence[str]) -> list[str]:
    """Return the members of a host's cluster among hosts, in inventory order. Without any, it is its only member."""
    cluster_by_host = {host: hostvars[host].get("fleet_cluster") or host for host in hosts}
    own_cluster = cluster_by_host.get(name, name)
    members = [host for host in hosts if cluster_by_host[host] == own_cluster]
    return members or [name]


def is_08(version: str) -> bool:
    """Return whether a version is 0.8 or later. A text that is not a version is not."""
    parsed = parse(version)
    return parsed is not None and SHARD_SPACES.applies_to(parsed.release)


def is_migration(change_id: str) -> bool:
    return change_id.startswith(f"{MIGRATES}-")

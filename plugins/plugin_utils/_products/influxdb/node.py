# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the record of an InfluxDB node from module results."""

from __future__ import annotations

from collections.abc import Callable

from ....module_utils._errors import FleetError
from ....module_utils._version_rules.influxdb import ASSUMED_DEFAULTS_VERSION, META_DB, RESTART_HIDES_NAMES
from ..._node.changes import swap_id, unfinished
from ..._records import Facts
from ..._records.node import NodeInfo
from ..._toml import slurp_text
from ..._versions import parse, release
from . import settings as influxdb_settings
from .records import InfluxNode, Server
from .unit import keeps_unit

SHARDS = ("formats", "b1", "tsi1", "others", "elsewhere", "misread", "data_bytes", "wal_bytes", "meta_bytes", "shards")
"""The results of influxdb_shard_info that the checks and the backup use."""


SWAP_ID = swap_id("influxdb", "influxdb_metastore")
"""Matches the id of an upgrade: PATH-FROM-TO."""


OSS_PATHS = ("influxdb", "influxdb_metastore", "influxdb2", "influxdb_to_2")
"""The paths that change a standalone server."""

REVIVAL = "revive-"
"""Prefix of the id of a swap that reinstalls the old version over a failed manual upgrade."""


def config_path(info: NodeInfo, packaged: str = influxdb_settings.PACKAGED_PATH) -> str:
    """Return the path of the service's configuration, given the result of node_info and the default path."""
    args = []
    for process in info["processes"]:
        if process["service"]:
            args = process["args"]
            break
    unit_command = info["service"].get("exec") or ""
    return influxdb_settings.config_path(args, unit_command, info["environment"], packaged)


def configured(info: InfluxNode, config: Facts, path: str, on_host: Callable[[str], str] = str) -> InfluxNode:
    """Add the effective settings to the result of node_info. config is the slurp result of the file at path.

    If the file is unusable, settings is None and config_error has the reason. version is the package's, or the source
    version of an interrupted swap.
    """
    resume = unfinished(info, SWAP_ID)
    version = info["package"].get("upstream") or ""
    if resume:
        version = resume["source"]
    node: InfluxNode = {
        **info,
        "config_path": path,
        "config_error": None,
        "settings": None,
        "resume": resume,
        "version": version,
    }
    defaults_version = version if parse(version) else ASSUMED_DEFAULTS_VERSION
    try:
        text = slurp_text(config, path)
        node["settings"] = influxdb_settings.settings(text, info["environment"], defaults_version, path, on_host)
    except FleetError as error:
        node.update(error.fields("config_error"))
        return node
    return {**node, "directories": package_directories(node), "keeps_unit": keeps_unit(node)}


def package_directories(node: Server) -> list[str]:
    """Return the directories in which root writes."""
    # The package's script follows links in these two (chown -R -L).
    directories = ["/var/lib/influxdb", "/var/log/influxdb"]
    settings = node["settings"]
    directories += [settings[name] for name in ("meta_dir", "data_dir", "wal_dir") if name in settings]
    return directories


def served_from(node: InfluxNode, folders: Facts, info: Facts) -> bool:
    """Return whether folders, the directory scan of influxdb_node_info, can be reused. info is from influxdb_info.

    The scan must cover the configured directories, and must not predate the server's first shard.
    """
    configured_paths = {part: node["settings"][f"{part}_dir"] for part in ("meta", "data", "wal")}
    scanned_paths = {part: owner["path"] for part, owner in folders.get("owners", {}).items()}
    if scanned_paths != configured_paths:
        return False
    predates_first_shard = not folders["shards"] and info.get("shards")
    return not predates_first_shard


def add_server_info(node: InfluxNode, info: Facts | None, shards: Facts | None, old: str, options: Facts) -> InfluxNode:
    """Return the node with the results of influxdb_info and influxdb_shard_info. Either may be None or a failure.

    old is the version of fleet_rollback_package, or "". options holds backup_kind and convert_shards.
    """
    info = info or {}
    shards = shards or {}
    server = info if "version" in info else None
    api = {
        "reached": bool(server),
        "reason": info.get("reason"),
        "message": info.get("msg"),
        "message_parts": info.get("msg_parts"),
    }
    if info.get("running"):
        api["version"] = info["running"]
    metastore_files = shards.get("metastore") or {"raft": False, "meta": False, "peers": []}
    node = {
        **node,
        "backup_kind": options["backup_kind"],
        "convert_shards": options["convert_shards"],
        "server": server,
        "api": api,
        "raft_db": metastore_files["raft"],
        "meta_db": metastore_files["meta"],
        "peers": metastore_files["peers"],
    }

    if server:
        node["installed_over_raft"] = {}
        if not node["resume"]:  # an interrupted change is planned from its source
            node["version"] = server["version"]
    else:
        node["installed_over_raft"] = _installed_over_raft(node, old)
        if node["installed_over_raft"]:
            node["version"] = old

    if shards.get("formats"):
        node["shards"] = _shard_facts(shards, node["settings"]["data_dir"])
        node["owners"] = shards["owners"]
    elif "msg" in shards:
        node["folders_error"] = shards["msg"]
    return node


def _shard_facts(shard_info: Facts, data_dir: str) -> Facts:
    """Return the node's fact shards, from a result of influxdb_shard_info."""
    facts = {key: shard_info[key] for key in SHARDS}
    facts["data_free"] = shard_info["disk"][data_dir]["free"]
    facts["compacted"] = shard_info.get("compacted", [])
    return facts


def _installed_over_raft(node: InfluxNode, old: str) -> dict[str, str]:
    """Describe a newer version that was installed over raft.db, if the old package is available; otherwise return {}.

    An interrupted reinstallation of the old version counts too.
    """
    swap = node["state"].get("swap") or {}
    is_revival = str(swap.get("id") or "").startswith(REVIVAL)
    is_revival_unfinished = is_revival and swap.get("outcome") != "swapped"

    has_only_raft_db = node["raft_db"] and not node["meta_db"]
    if not has_only_raft_db or not node["version"]:
        return {}
    if not is_revival_unfinished and has_raft(node["version"]):  # the installed version reads raft.db
        return {}
    if not has_raft(old):
        return {}
    return {"installed": node["version"], "swap": f"{REVIVAL}{old}"}


def extra_queries(node: InfluxNode) -> list[str]:
    """Return the gather items of influxdb_info that only old versions need."""
    # The module skips the members by the version that runs, which need not be the package's.
    queries = ["members"]
    hides_measurements = bool(node["version"]) and RESTART_HIDES_NAMES.applies_to(release(node["version"]))
    runs_replaced_binary = any(process.get("deleted") for process in node.get("processes", ()))
    if hides_measurements or runs_replaced_binary:
        queries.append("measurements")
    return queries


def version_mismatch(info: Facts, wanted: str) -> str:
    """Return an error unless the result of influxdb_info reports the wanted version; otherwise ""."""
    if "version" not in info:
        return f"The server does not respond correctly: {info.get('msg') or 'no reason was given'}"
    if info["version"] != wanted:
        return f"The server reports version {info['version']}. Expected: {wanted}."
    return ""


def has_raft(version: str) -> bool:
    """Return whether a version keeps its metastore in raft.db."""
    return bool(version) and not META_DB.applies_to(release(version))

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the record of a node that runs InfluxDB 2, or whose change to it was interrupted."""

from __future__ import annotations

from typing import cast

from ..._node.changes import swap_id, unfinished
from ..._records import Facts, Result
from ..._records.influxdb import Influx2Inspection
from ..._records.node import Change
from ..influxdb.node import add_server_info
from ..influxdb.records import InfluxNode

SWAP_ID = swap_id("influxdb2", "influxdb_to_2")
TOKEN_HASHING = {"kind": "settings", "name": "use-hashed-tokens"}
"""Announced for every upgrade, because versions before 2.8 ignore this setting."""


class Node2(InfluxNode, total=False):
    """The fact influxdb2_node. Its settings are those of the installed major version."""

    changes: dict[str, Facts]  # servers.json by the id of its change
    custom_start_files: list[str]
    has_config: bool
    use_hashed_tokens: bool | None  # None unless the configuration has that setting
    other_bolt: bool  # the server has another bolt file open than its configuration names
    lost_bolt: bool  # that is because the configured one was deleted
    storage_error: str  # why it is unknown which files the server has open
    wrote: list[str] | None  # the version that last wrote the data and its place, if the server does not serve it
    pending: list[str]  # the settings that a restart would change
    pending_subjects: list[str]


def node_record(node_info: Facts, backup_kind: str) -> Node2:
    """Return the record for a result of influxdb2_node_info."""
    info: InfluxNode = node_info["node"]
    v2 = node_info["v2"]
    server = v2.get("server", {})
    resume = unfinished(info, SWAP_ID)
    if resume:
        # An interrupted installation may have changed the configuration, so the saved description comes first.
        saved = _saved_server(node_info["changes"], resume["id"], "new" if v2 else "old")
        version = resume["source"]
        shards = None
    else:
        saved = None
        version = server.get("running") or info["package"]["upstream"]
        shards = v2.get("shards")

    description = saved or v2
    node: InfluxNode = {
        **info,
        "config_path": description.get("config_path", "of InfluxDB 2"),  # messages say "The configuration PATH"
        "config_error": None if saved else v2.get("msg"),
        "config_error_parts": v2.get("msg_parts"),
        "settings": description.get("settings"),
        "running_http": v2.get("running_http", {}),
        "resume": resume,
        "version": version,
    }
    node = add_server_info(node, server, shards, old="", options={"backup_kind": backup_kind, "convert_shards": False})
    return {
        **cast(Node2, node),
        "wrote": v2.get("wrote"),
        "has_config": v2.get("has_config", True),
        "use_hashed_tokens": v2.get("use_hashed_tokens"),
        "other_bolt": v2.get("other_bolt", False),
        "lost_bolt": v2.get("lost_bolt", False),
        "storage_error": v2.get("storage_error", ""),
        "pending": server.get("pending", []),
        "pending_subjects": server.get("pending_subjects", []),
    }


def servers_within_v2(node: InfluxNode) -> Result:
    """Return both sides of a change that keeps the configuration and the directories."""
    server = {"package": node["package"]["name"], "config_path": node["config_path"], "settings": node["settings"]}
    return {"old": server, "new": server, "announced": [TOKEN_HASHING]}


def _saved_server(changes: list[Facts], change_id: str, side: str) -> Facts | None:
    """Return the old or the new server of a change, as servers.json describes it."""
    for change in changes:
        if change["id"] == change_id:
            return change[side]
    return None


def with_changes(node: InfluxNode, node_info: Influx2Inspection) -> Node2:
    """Add the node's changes to 2.x, and its customized start files, from a result of influxdb2_node_info."""
    changes: dict[str, Facts] = {}
    for change in node_info["changes"]:
        changes[change["id"]] = {"old": change["old"], "new": change["new"], "announced": change["announced"]}
    # Two changes may have the same target, so their backups are put in the order in which they happened.
    other_backups = [name for name in node["state"]["backups"] if name not in changes]
    return {
        **cast(Node2, node),
        "state": {**node["state"], "backups": other_backups + list(changes)},
        "changes": changes,
        "custom_start_files": node_info["custom_start_files"],
    }


def displaced_by_1x(node: Node2, change: Change) -> Node2:
    """Describe the converted server, as one that does not respond, on a node where 1.x was installed again."""
    saved = node["changes"][change["id"]]["new"]
    restart = {**node["service"]["restart"], "differs": [], "subjects": []}
    return {
        **node,
        "config_path": saved["config_path"],
        "config_error": None,
        "settings": saved["settings"],
        "version": change["target"],
        "server": None,
        "api": {"reached": False, "reason": "unreachable", "message": "The package influxdb2 is not installed"},
        "service": {**node["service"], "restart": restart},
        "shards": {},
        "other_bolt": False,
    }

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects a standalone server, without changing it."""

from __future__ import annotations

import posixpath

from ...._node import downgrade, live_process
from ...._node.packages import describe_target
from ...._node.state import api_answer, node_state, record_state
from ...._records import Facts, Result
from ...._steps.modules import INFLUXDB_NODE_INFO
from ..node import OSS_PATHS, add_server_info, config_path, configured, served_from
from ..records import InfluxNode
from ..rollback import rollback_state, unverified_change
from ..scope import InfluxDB
from ..settings import PACKAGED_PATH
from ..summaries import summary
from .catch_up import require_valid_bounds
from .restart import predict_restart


def detect(db: InfluxDB) -> None:
    """Describe the node's package, configuration, server and shards, and report its state to the engine."""
    require_valid_bounds(db)
    fleet = db.fleet
    db.reset()
    info = db.host.call(
        INFLUXDB_NODE_INFO,
        package=db.package,
        program=posixpath.basename(db.program),
        service=db.service,
        files=[fleet.layout.host_path(db.config_path or PACKAGED_PATH)],
        state_dir=fleet.state_dir,
        wait=fleet.swap_timeout,
    )
    live_process.watch(fleet, info["node"])
    db.node = _with_settings(db, info)
    db.locate_api()

    server: Facts = {}
    shards: Facts = {}
    if db.node["settings"] is not None:
        server = db.query_server()
        shards = info["folders"] if served_from(db.node, info["folders"], server) else _inspect_shards(db)

    db.candidate = fleet.packages["new"]
    is_migration = fleet.role == "influxdb_to_enterprise"  # its target is the cluster's version, which is not known yet
    if not db.node["resume"] and not is_migration:
        has_raft_db = shards.get("metastore", {}).get("raft")
        installed = "" if has_raft_db else server.get("version", db.node["version"])
        db.candidate = describe_target(fleet, installed)

    rollback_version = fleet.packages["old"].get("version", "")
    options = {"backup_kind": db.backup, "convert_shards": db.convert_shards}
    node = add_server_info(db.node, server, shards, rollback_version, options)
    db.node = node
    db.unverified = unverified_change(node, fleet.direction, db.restores)
    fleet.recovery = rollback_state(node, db.restores)
    fleet.unprotected_conffiles = node["unprotected_conffiles"]
    fleet.node = summary(node, db.candidate, fleet.cluster, fleet.rank)
    record_state(fleet, node_state(node, OSS_PATHS, api_answer(node)))
    if fleet.role == "influxdb":
        select_downgrade(db, "influxdb")
    if fleet.direction == "status":  # which has no preflight
        predict_restart(db)


def select_downgrade(db: InfluxDB, path: str) -> None:
    """Let a rollback undo an upgrade from outside, if the node needs that."""
    downgrade.note_support(db.fleet, path)
    if not db.fleet.downgrade_package:
        return
    obstacle = None
    if not db.node["settings"]:
        obstacle = (f"The configuration cannot be read: {db.node['config_error']}", "correct it")
    elif db.restores:
        obstacle = ("An upgrade from outside has no snapshot", "set influxdb_rollback_data to keep")
    downgrade.select(db.fleet, db.node, path, obstacle)
    if db.fleet.is_downgrade:
        db.candidate = db.fleet.packages["old"]


def _with_settings(db: InfluxDB, info: Facts) -> InfluxNode:
    """Return the node of a result of influxdb_node_info, with the settings from the file that its service reads."""
    host_path = db.fleet.layout.host_path
    path = host_path(db.config_path or config_path(info["node"]))
    config = info["files"].get(path, {})
    if "content" not in config:  # the module has read only the expected file
        config = db.host.slurp(path)
    return configured(info["node"], config, path, host_path)


def _inspect_shards(db: InfluxDB) -> Result:
    """Scan the configured directories. Return the result of influxdb_shard_info, or its error."""
    service = db.node["service"]
    return db.host.attempt(
        "influxdb_shard_info",
        **db.directories,
        state_dir=db.fleet.state_dir,
        user=service["user"] or None,
        process=service["pid"] or None,
    )

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects a server of 2.x, or one of 1.x that is to become one, without changing it."""

from __future__ import annotations

from ...._node import live_process
from ...._node.changes import unfinished
from ...._node.packages import describe_target
from ...._node.state import api_answer, node_state, record_state
from ...._steps.modules import INFLUXDB2_NODE_INFO
from ...influxdb.node import OSS_PATHS
from ...influxdb.rollback import rollback_state, unverified_change
from ...influxdb.steps import detection as v1
from ...influxdb.steps.catch_up import require_valid_bounds
from ...influxdb.steps.restart import predict_restart
from ...influxdb.summaries import summary
from ..checks import api_findings, metadata_findings, storage_gaps, task_findings
from ..node import SWAP_ID, Node2, displaced_by_1x, node_record, servers_within_v2, with_changes
from ..scope import InfluxDB2


def detect(db: InfluxDB2) -> None:
    """Describe the installed version and the node's changes to 2.x, and report its state to the engine."""
    fleet = db.fleet
    require_valid_bounds(db)
    info = db.host.call(
        INFLUXDB2_NODE_INFO,
        previous_package=db.package,
        program=db.program,
        service=db.service,
        token=db.token or None,
        timeout=db.timeout,
        locates_api=fleet.direction == "restart",
        state_dir=fleet.state_dir,
        wait=fleet.swap_timeout,
    )
    live_process.watch(fleet, info["node"])
    is_v2_installed = bool(info["v2"])
    if is_v2_installed or unfinished(info["node"], SWAP_ID):
        db.reset()
        db.node = node_record(info, db.backup)
        db.candidate = fleet.packages["new"]
        if not db.node["resume"]:
            db.candidate = describe_target(fleet, db.node["version"])
    else:
        v1.detect(db)

    node = with_changes(db.node, info)
    state = node_state(node, OSS_PATHS, api_answer(node))
    if fleet.direction == "rollback" and state["undo"] and not is_v2_installed:
        node = displaced_by_1x(node, state["undo"])
    db.node = node
    # The detection of 1.x may have found an unverified change of its own.
    db.unverified = db.unverified or unverified_change(node, fleet.direction, db.restores, SWAP_ID)
    fleet.recovery = rollback_state(node, db.restores, SWAP_ID)
    fleet.unprotected_conffiles = node["unprotected_conffiles"]
    fleet.node = summary(node, db.candidate, fleet.cluster, fleet.rank)
    record_state(fleet, state, db.restores)
    if is_v2_installed:
        v1.select_downgrade(db, "influxdb2")
    if fleet.direction == "status" and is_v2_installed:
        _add_status_findings(db, node)
    _load_saved_servers(db, node)


def _add_status_findings(db: InfluxDB2, node: Node2) -> None:
    """Give the playbook status, which has no preflight, the findings about the server and its next start."""
    fleet = db.fleet
    predict_restart(db)
    fleet.findings += [entry for entry in api_findings(node) if entry["id"] == "server-empty"]
    fleet.findings += [*storage_gaps(node), *metadata_findings(node, node["version"]), *task_findings(node)]


def _load_saved_servers(db: InfluxDB2, node: Node2) -> None:
    """Set servers to both sides of the change that this run may finish or undo. A new upgrade plans its own."""
    recovery = db.fleet.recovery
    change = recovery["unfinished"]
    if not change and not db.fleet.is_forward:
        change = recovery["last"]
    if db.fleet.is_downgrade:
        db.servers = servers_within_v2(node)
    elif change:
        db.servers = dict(node["changes"].get(change["id"], {}))
    else:
        db.servers = {}

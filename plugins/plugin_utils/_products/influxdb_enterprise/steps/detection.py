# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects a node and its membership, without changing it."""

from __future__ import annotations

from typing import cast

from .....module_utils._product_names import INFLUXDB
from ...._node import live_process, restart
from ...._node.packages import describe_target
from ...._node.state import node_state, record_state
from ...._steps.modules import NODE_INFO
from ...influxdb.records import EnterpriseNode
from ...influxdb.steps.restart import compare_edited_config
from ...influxdb.verification import current_http
from ..instances import kind_of
from ..node import (
    BINARIES,
    CLUSTER_PATHS,
    CONFIGURATIONS,
    DATA,
    META,
    config_path,
    configured,
    endpoints,
    in_cluster,
    rollback_state,
    running_version,
    summary,
    with_unfinished_restart,
)
from ..peers import candidates, peers
from ..scope import ClusterNode
from .cluster import query_cluster

PACKAGES = {META: "influxdb-meta", DATA: "influxdb-data"}
SERVICES = {META: "influxdb-meta", DATA: "influxdb"}


def inspect_node(db: ClusterNode) -> None:
    """Find out which kind of node the host has, and record its package, service and settings."""
    fleet = db.fleet
    db.reset()
    result = db.host.call(
        NODE_INFO,
        **_installation_names(db, META),
        others=[_installation_names(db, DATA)],
        product=INFLUXDB,
        environment_prefix="INFLUXDB_",
        files=list(CONFIGURATIONS.values()),
        state_dir=fleet.state_dir,
        wait=fleet.swap_timeout,
    )
    info = cast(EnterpriseNode, kind_of(result, db.instance, fleet.state_dir))
    live_process.watch(fleet, info)
    path = db.config_path or config_path(info)
    config = result["files"].get(path, {})
    if "content" not in config:  # node_info was asked only for the packaged paths
        config = db.host.read(path)
    node = configured(info, config, path, db.address)
    db.node = in_cluster(node, cluster={}, names=[db.host.name, db.address])
    db.locate_api()
    db.node = {**db.node, "address": {"host": db.address, "port": current_http(db.node)["port"]}}
    if fleet.direction == "restart" and restart.is_unfinished(fleet) and not db.node["resume"]:
        db.node = with_unfinished_restart(db.node)
    fleet.unprotected_conffiles = result["node"]["unprotected_conffiles"]


def _installation_names(db: ClusterNode, kind: str) -> dict[str, str]:
    """Return the options with which node_info looks for one kind of node."""
    return {
        "package": db.package or PACKAGES[kind],
        "program": BINARIES[kind],
        "service": db.service or SERVICES[kind],
    }


def inspect_cluster(db: ClusterNode) -> None:
    """Find the peers and the node's membership, and describe the node for the planner."""
    fleet = db.fleet
    # Neither query names the data nodes of the run: which of them have finished this step is a matter of timing.
    possible_peers = candidates(db.inventory, db.host.hostvars, db.hosts, db.meta_port)
    if possible_peers:
        cluster = query_cluster(db, possible_peers, data_nodes=[])
        db.peers = peers(cluster, db.nodes, possible_peers)
    peer_endpoints = endpoints(cast(list[EnterpriseNode], db.peers))
    cluster = query_cluster(db, data_nodes=peer_endpoints)
    db.node = in_cluster(db.node, cluster, [db.host.name, db.address])

    state = node_state(db.node, CLUSTER_PATHS, running_version(db.node))
    if state["running"] and not db.node["resume"]:
        db.node = {**db.node, "version": state["running"]}
    if not db.node["resume"]:
        describe_target(fleet, db.node["version"])
    db.is_balanced = bool(db.own_balancers)
    fleet.recovery = rollback_state(db.node)
    fleet.node = summary(db.node, fleet.packages["new"], fleet.cluster, fleet.rank, fleet.direction)
    record_state(fleet, state)
    if fleet.direction == "status":  # which has no preflight
        compare_edited_config(db, db.observer)

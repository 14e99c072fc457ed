# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects a node and its membership, without changing it."""

from __future__ import annotations

from typing import cast

from ...._node.state import node_state, record_state
from ...influxdb.records import EnterpriseNode
from ...influxdb.steps.restart import compare_edited_config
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
)
from ..peers import candidates, peers
from ..scope import ClusterNode
from .cluster import query_cluster


def inspect_node(db: ClusterNode) -> None:
    fleet = db.fleet
    db.reset()
    meta, data = (
        {"package": db.package or package, "program": BINARIES[kind], "service": db.service or service}
        for kind, package, service in ((META, "influxdb-meta", "influxdb-meta"), (DATA, "influxdb-data", "influxdb"))
    )
    found = db.host.call(
        "node_info",
        **meta,
        others=[data],
        environment_prefix="INFLUXDB_",
        files=list(CONFIGURATIONS.values()),
        state_dir=fleet.state_dir,
        wait=fleet.swap_timeout,
    )
    info = cast(EnterpriseNode, kind_of(found, db.instance, fleet.state_dir))
    path = db.config_path or config_path(info)
    if "content" not in (config := found["files"].get(path, {})):
        config = db.host.read(path)
    node = configured(info, config, path, db.address, {})
    db.node = in_cluster(node, {}, [db.host.name, db.address])
    fleet.unprotected_conffiles = found["node"]["unprotected_conffiles"]


def inspect_cluster(db: ClusterNode) -> None:
    """The data nodes of the run are not named in these queries: which of them have finished this step is a matter of timing."""
    fleet = db.fleet
    if outside := candidates(db.inventory, db.host.hostvars, db.hosts, db.meta_port):
        db.peers = peers(query_cluster(db, outside, data_nodes=[]), db.nodes, outside)
    cluster = query_cluster(db, data_nodes=endpoints(cast(list[EnterpriseNode], db.peers)))
    db.node = in_cluster(db.node, cluster, [db.host.name, db.address])
    state = node_state(db.node, CLUSTER_PATHS, running_version(db.node))
    if state["running"] and not db.node["resume"]:
        db.node = {**db.node, "version": state["running"]}
    fleet.recovery = rollback_state(db.node)
    fleet.node = summary(db.node, fleet.packages["new"], fleet.cluster, fleet.rank, fleet.direction)
    record_state(fleet, state)
    if fleet.direction == "status":  # which has no preflight
        compare_edited_config(db, f"influxdb_{db.node['kind']}")

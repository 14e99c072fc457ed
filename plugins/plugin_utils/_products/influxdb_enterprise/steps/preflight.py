# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the findings for an upgrade, a restart, a rollback or a recovery, without changing the node."""

from __future__ import annotations

from functools import partial
from typing import cast

from ...._node import packages, restart
from ...._node.checks import rollback_package_findings
from ...._plan.unknowns import can_inspect
from ...influxdb.checks import elsewhere_findings
from ...influxdb.records import InfluxNode
from ...influxdb.steps import data, plain_restart, preview
from ...influxdb.steps.clients import check_clients
from ...influxdb.steps.restart import compare_edited_config
from .. import checks
from ..balancers import balancer_findings
from ..indexes import index_findings
from ..instances import instance_findings
from ..node import has_begun_rollback, rewrites_metadata, runs, started_uniform, unverified_change
from ..scope import ClusterNode
from .cluster import health_findings, membership_findings
from .service import predict_service
from .stage import full_backup_options
from .traffic import query_balancers


def check_instances(db: ClusterNode) -> None:
    """Check the inventory entries of a host that has both a meta node and a data node."""
    fleet = db.fleet
    fleet.findings += instance_findings(
        db.node, db.inventory, db.host.hostvars, fleet.target_version, fleet.direction, db.instance
    )


def preflight(db: ClusterNode) -> None:
    """Run the checks that apply to the run's direction."""
    if db.fleet.direction == "restart":
        _restart_preflight(db)
        return
    compare_edited_config(db, db.observer)
    if db.fleet.direction == "upgrade":
        _upgrade_preflight(db)
    elif db.fleet.direction == "rollback":
        _rollback_preflight(db)
    elif db.is_data_node:  # recovery must not depend on the health of other nodes
        _inspect_shards(db)
    if db.fleet.direction != "upgrade" and not db.is_data_node:
        _check_written_metadata(db)


def _check_written_metadata(db: ClusterNode) -> None:
    """Require a decision before an unfinished upgrade is undone, if that replaces metadata of a version that has served."""
    fleet = db.fleet
    change = db.node["resume"]
    if not change or not rewrites_metadata(db.node, change["source"], change["target"]):
        return
    if fleet.has_finding("metadata-since") or has_begun_rollback(db.node):
        return
    if db.host.stat(f"{fleet.backup_dir_of(change['id'])}/swap/served")["stat"]["exists"]:
        fleet.findings += [checks.restored_metadata_finding(change)]


def _upgrade_preflight(db: ClusterNode) -> None:
    fleet = db.fleet
    needs_upgrade = "revision" in fleet.node or not runs(db.node, fleet.target_version)
    begins_upgrade = needs_upgrade and not db.node["resume"]

    fleet.findings = [*health_findings(db, fleet.target_version), *fleet.findings]
    if db.is_data_node:
        _inspect_shards(db)
    if needs_upgrade:
        _check_restart(db)
    if begins_upgrade and db.is_data_node:
        fleet.findings += checks.shard_list_findings(db.shard_info, db.cluster_info)
        fleet.findings += checks.replication_findings(db.node, fleet.target_version, db.cluster_info)
        fleet.findings += elsewhere_findings(cast(InfluxNode, {**db.node, "shards": db.shard_info}))
    if db.is_data_node and can_inspect(fleet.findings):
        _check_unverified_change(db)
    if begins_upgrade:
        _check_upgrade(db)


def _restart_preflight(db: ClusterNode) -> None:
    """Decide whether the node is restarted, and check that the cluster can spare it and that it starts again if so."""
    fleet = db.fleet
    if db.node["resume"] and not restart.is_unfinished(fleet):  # the engine refuses it
        return
    fleet.findings = [*health_findings(db, db.node["version"]), *fleet.findings]
    if db.is_data_node:
        _inspect_shards(db)
        fleet.findings += elsewhere_findings(cast(InfluxNode, {**db.node, "shards": db.shard_info}))
    if not plain_restart.decide(db, responds=db.node["service"]["active"]):
        return
    _check_restart(db)
    if db.is_data_node and not db.node["resume"]:
        fleet.findings += checks.shard_list_findings(db.shard_info, db.cluster_info)
    plain_restart.check_next_start(db, partial(_check_data, db))


def _check_data(db: ClusterNode) -> None:
    if db.is_data_node and can_inspect(db.fleet.findings):
        data.check_data(db)


def _rollback_preflight(db: ClusterNode) -> None:
    fleet = db.fleet
    joint_findings = checks.joint_rollback_findings(db.node)
    fleet.findings = [*health_findings(db, fleet.target_version), *joint_findings, *fleet.findings]
    if db.is_data_node:
        _inspect_shards(db)
    _check_restart(db)
    if db.node["resume"]:
        return

    last_change = fleet.recovery.get("last")
    if db.is_data_node and last_change:
        check_clients(db, last_change["source"])
    if fleet.node.get("stages_rollback") and can_inspect(fleet.findings):
        _preview_rollback(db)


def _inspect_shards(db: ClusterNode) -> None:
    """Store the list of a data node's shards on disk, and check their indexes."""
    fleet = db.fleet
    db.shard_info = db.host.attempt(
        "influxdb_shard_info", **db.directories, state_dir=fleet.state_dir, process=db.node["service"].get("pid")
    )
    fleet.findings += index_findings(db.node, db.shard_info, fleet.target_version, fleet.direction)


def _check_restart(db: ClusterNode) -> None:
    """Check that the node finds its cluster after a restart, and what clients notice meanwhile."""
    fleet = db.fleet
    fleet.findings = [*membership_findings(db), *fleet.findings]
    other_nodes = db.nodes[1:]
    fleet.findings += balancer_findings(query_balancers(db), other_nodes)
    if db.is_data_node and fleet.direction != "restart":  # these arise between versions
        fleet.findings += checks.remote_read_findings(db.cluster_info)
        fleet.findings += checks.deletion_findings(db.node, db.cluster_info)


def _preview_rollback(db: ClusterNode) -> None:
    """In check mode, which stages nothing, check that the old version reads the settings with the same effect."""
    change = db.fleet.recovery["last"]
    if not change:
        return
    path = preview.old_package(db, change, db.node["package"]["name"], db.node["service"]["name"])
    if path:
        predict_service(db, {"version": change["source"], "path": path})


def _check_unverified_change(db: ClusterNode) -> None:
    """Compare the data of a change that an earlier run left unverified, if all data nodes have one version."""
    change = unverified_change(db.node)
    if change and started_uniform(db.nodes) and checks.is_uniform(db.cluster_info):
        db.unverified = change
        data.compare_earlier_change(db)


def _check_upgrade(db: ClusterNode) -> None:
    """Check the packages, the TLS files, the backup, the data and the clients, before an upgrade that has not begun."""
    fleet = db.fleet
    node = db.node
    rollback_package = packages.find_rollback_package(fleet, node["package"]["name"], node["version"])
    fleet.findings += rollback_package_findings(rollback_package)

    tls_files = [db.host.stat(path, follow=True) for path in node["settings"]["tls_limits"]]
    fleet.findings += checks.tls_file_findings(node, fleet.target_version, {"results": tls_files})

    if backup_options := full_backup_options(db, f"{fleet.state_dir}/backup"):
        backup_check = db.host.dry_run.attempt("influxdb_cluster_backup", **backup_options)
        fleet.findings += checks.backup_findings(backup_check)

    packages.check_installation(
        fleet,
        fleet.packages["new"],
        directories=node["directories"],
        service=node["service"]["name"],
        keep_unit=node["keeps_unit"],
    )
    if db.is_data_node and can_inspect(fleet.findings):
        data.check_data(db)
        check_clients(db, fleet.target_version)

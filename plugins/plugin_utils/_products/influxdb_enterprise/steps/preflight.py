# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the findings for an upgrade, a rollback or a recovery, without changing the node."""

from __future__ import annotations

from typing import cast

from ...._node import packages
from ...._node.checks import rollback_package_findings
from ...._plan.unknowns import can_inspect
from ...influxdb.checks import elsewhere_findings
from ...influxdb.records import InfluxNode
from ...influxdb.steps import data, preview
from ...influxdb.steps.clients import check_clients
from ...influxdb.steps.restart import compare_edited_config
from .. import checks
from ..balancers import balancer_findings
from ..indexes import index_findings
from ..instances import instance_findings
from ..node import runs, started_uniform, unverified_change
from ..scope import ClusterNode
from .cluster import health_findings, membership_findings
from .service import predict_service
from .stage import full_backup_options
from .traffic import query_balancers


def check_instances(db: ClusterNode) -> None:
    fleet = db.fleet
    fleet.findings += instance_findings(
        db.node, db.inventory, db.host.hostvars, fleet.target_version, fleet.direction, db.instance
    )


def preflight(db: ClusterNode) -> None:
    compare_edited_config(db, f"influxdb_{db.node['kind']}")
    fleet, node = db.fleet, db.node
    upgrades, rolls_back = fleet.direction == "upgrade", fleet.direction == "rollback"
    has_upgrade = upgrades and ("revision" in fleet.node or not runs(node, fleet.target_version))
    if upgrades or rolls_back:  # recovery must not depend on the health of other nodes
        joint = []
        if rolls_back:
            joint = checks.joint_rollback_findings(node)
        fleet.findings = [*health_findings(db, fleet.target_version), *joint, *fleet.findings]
    if db.is_data_node:
        options = {**db.directories, "state_dir": fleet.state_dir, "process": node["service"].get("pid")}
        db.shard_info = db.host.attempt("influxdb_shard_info", **options)
        fleet.findings += index_findings(node, db.shard_info, fleet.target_version, fleet.direction)
    if has_upgrade or rolls_back:
        fleet.findings = [*membership_findings(db), *fleet.findings]
        fleet.findings += balancer_findings(query_balancers(db), db.nodes[1:])
    if (has_upgrade or rolls_back) and db.is_data_node:
        fleet.findings += checks.remote_read_findings(db.cluster_info)
        fleet.findings += checks.deletion_findings(node, db.cluster_info)
    if has_upgrade and db.is_data_node and not node["resume"]:
        fleet.findings += checks.shard_list_findings(db.shard_info, db.cluster_info)
        fleet.findings += elsewhere_findings(cast(InfluxNode, {**node, "shards": db.shard_info}))
    if upgrades and db.is_data_node and can_inspect(fleet.findings):
        _check_unverified_change(db)
    if has_upgrade and not node["resume"]:
        _check_upgrade(db)
    elif rolls_back and db.is_data_node and not node["resume"] and (last := fleet.recovery.get("last")):
        check_clients(db, last["source"])
    if rolls_back and fleet.node.get("stages_rollback") and not node["resume"] and can_inspect(fleet.findings):
        _preview_rollback(db)


def _preview_rollback(db: ClusterNode) -> None:
    change, node = db.fleet.recovery["last"], db.node
    if change and (path := preview.old_package(db, change, node["package"]["name"], node["service"]["name"])):
        predict_service(db, {"version": change["source"], "path": path})


def _check_unverified_change(db: ClusterNode) -> None:
    if (change := unverified_change(db.node)) and started_uniform(db.nodes) and checks.is_uniform(db.cluster_info):
        db.unverified = change
        data.compare_earlier_change(db)


def _check_upgrade(db: ClusterNode) -> None:
    fleet, node = db.fleet, db.node
    rollback_package = packages.find_rollback_package(fleet, node["package"]["name"], node["version"])
    fleet.findings += rollback_package_findings(rollback_package)
    tls_files = [db.host.stat(path, follow=True) for path in node["settings"]["tls_limits"]]
    fleet.findings += checks.tls_file_findings(node, fleet.target_version, {"results": tls_files})
    if options := full_backup_options(db, f"{fleet.state_dir}/backup"):
        fleet.findings += checks.backup_findings(db.host.dry_run.attempt("influxdb_cluster_backup", **options))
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

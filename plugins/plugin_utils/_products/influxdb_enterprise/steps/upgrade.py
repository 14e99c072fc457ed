# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the cluster once more, and changes a node's version."""

from __future__ import annotations

from .....module_utils._evidence import not_checked
from ...._node import outage, packages
from ...._node.checks import some
from ...._node.gates import require_no_blockers, require_swapped
from ...._records import Facts
from ...._records.change import SnapshotPlan
from ...influxdb.verification import snapshot_option
from ..indexes import storage
from ..node import left_by_new, owned_directories, ready
from ..scope import ClusterNode
from .cluster import health_findings, membership_findings, query_cluster
from .service import observe_service


def require_healthy_cluster(db: ClusterNode) -> None:
    """Repeat the checks of the cluster just before the restart. In a large one, preflight may have been hours ago."""
    query_cluster(db)
    findings = membership_findings(db) + health_findings(db, db.fleet.plan_node["to"])
    require_no_blockers(db.fleet, findings)


def record_backup(db: ClusterNode) -> None:
    """Save the baseline of the service unless the upgrade is resumed, and report the backup that staging took."""
    fleet = db.fleet
    cluster_backup = db.variables["__influxdb_enterprise_backup"]
    if not db.node["resume"]:
        observe_service(db, "recorded")
    if unconfirmed := cluster_backup.get("unconfirmed"):
        cause = f"the meta nodes report no sizes, and the backup has no points of the shards {some(unconfirmed)}"
        fleet.findings += [not_checked("whether the backup has every shard", cause)]
    kind = "full" if db.takes_full_backup else "metadata"
    snapshot: SnapshotPlan = {}
    if db.uses_snapshot:
        snapshot = db.data_check.get("snapshot", {})
    fleet.record_backup(kind, cluster_backup.get("bytes", 0), snapshot=snapshot)
    fleet.phase_detail = "configuration and metadata copied; the cluster is healthy"


def swap_options(db: ClusterNode) -> Facts:
    """Return the options of node_swap that an upgrade and its rollback share."""
    node = db.node
    old = db.fleet.plan_node["from"]
    new = db.fleet.plan_node["to"]
    return {
        "service": node["service"]["name"],
        "preserve": [node["config_path"]],
        "keep": [node["settings"]["meta_dir"]],
        "folders": owned_directories(node),
        "storage": storage(node, old, new, db.compaction_guard) or None,
        "left_by_new": left_by_new(node, old, new) + db.unknown_shards,
        "snapshot": snapshot_option(node) if db.uses_snapshot else None,
        "ready": ready(node, new, db.ready_timeout),
        "rollback_ready": ready(node, old, db.ready_timeout),
    }


def _restores_metadata(db: ClusterNode) -> bool:
    """Return whether a rollback replaces this node's metadata, because the old version cannot read the new one."""
    return not db.is_data_node and db.rewrites_metadata


def swap(db: ClusterNode) -> None:
    restores_metadata = _restores_metadata(db)
    rollback = db.fleet.rollback
    if restores_metadata:  # require_new_version() decides, once it is known whether the new version has served
        rollback = "manual"
    packages.swap_to_new(
        db.fleet,
        **swap_options(db),
        put_back="always" if restores_metadata else "if_needed",
        stop_first=restores_metadata,
        rollback=rollback,
        keep_unit=db.node["keeps_unit"],
    )


def _disable_rollback(db: ClusterNode) -> None:
    """Make a later failure report the node's state instead of rolling back."""
    state = (
        f"The node stays on {db.fleet.plan_node['to']} and no further node is changed. Fix the cause and run again to resume,"
        " or run the playbook dbfleet.upgrade.rollback."
    )
    if db.node["out"]:
        state += " Until then, the node stays drained."
    db.fleet.safe_state = state


def require_new_version(db: ClusterNode) -> None:
    """Require that the swap has succeeded, and disable the automatic rollback from here on."""
    fleet = db.fleet
    # After an interruption, the new version may have served without a record of that.
    may_have_served = fleet.swap.get("served_by_new") or db.node["resume"]
    if may_have_served and _restores_metadata(db):
        fleet.safe_state = (
            f"There is no automatic rollback, because it would discard the metadata that {fleet.plan_node['to']} may have"
            " written. Fix the cause and run again to resume, or run dbfleet.upgrade.recover."
        )
    require_swapped(fleet.swap)
    _disable_rollback(db)  # another restart would not help a cluster that waits for something


def record_downtime(db: ClusterNode) -> None:
    _disable_rollback(db)  # renews the text, because the node is no longer drained
    db.fleet.phase_detail = f"{db.fleet.plan_node['to']} serves, down for {outage.describe(db.fleet)}"

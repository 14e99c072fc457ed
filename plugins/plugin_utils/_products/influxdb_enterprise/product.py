# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of InfluxDB Enterprise and InfluxDB Cluster."""

from __future__ import annotations

from collections.abc import Iterator

from ..._inputs.values import target_version
from ..._node.product import (
    Health,
    Installation,
    Product,
    Restarter,
    StartNeeds,
    degraded_by,
    if_rolled_back,
    package_footprint,
    recorded_change,
    swap_footprint,
)
from ..._node.readiness import PROBE_SECONDS
from ..._records import Facts
from ..influxdb.footprint import MAY_RESTORE_METADATA, MOVES_INDEXES, SNAPSHOT, compaction_guard, is_enabled
from ..influxdb.start import start_needs
from .instances import entry_error
from .membership import membership_file
from .node import DATA, ready
from .scope import ClusterNode
from .steps import (
    cluster,
    detection,
    full_backup,
    plain_restart,
    preflight,
    rollback,
    stage,
    traffic,
    upgrade,
    verification,
)


def footprint(facts: Facts) -> Iterator[str]:
    """Yield what an upgrade does on a host, for the plan."""
    yield from package_footprint(facts)
    yield from _restart_footprint(facts, target_version(facts))
    yield from if_rolled_back(_rollback_writes(facts))


def rollback_footprint(facts: Facts) -> Iterator[str]:
    yield from swap_footprint(facts)
    yield from _restart_footprint(facts, recorded_change(facts)["source"])
    yield from _rollback_writes(facts)


def restart_footprint(facts: Facts) -> Iterator[str]:
    node = facts.get("influxdb_enterprise_node") or {}
    yield from _restart_footprint(facts, node.get("version") or "")


def _restart_footprint(facts: Facts, starting_version: str) -> Iterator[str]:
    node = facts.get("influxdb_enterprise_node") or {}
    if node.get("kind") != DATA:
        return
    yield "Drains the node in the load balancers, if any are given"
    if facts.get("influxdb_uses_snapshot"):
        yield from SNAPSHOT
    if is_enabled(facts, "influxdb_enterprise_compaction_guard"):
        shard_info = facts.get("influxdb_enterprise_shard_info") or {}
        yield from compaction_guard(node, shard_info, starting_version)


def _rollback_writes(facts: Facts) -> Iterator[str]:
    node = facts.get("influxdb_enterprise_node") or {}
    yield MAY_RESTORE_METADATA
    if node.get("kind") == DATA:
        yield MOVES_INDEXES
        yield "Moves the shards that restored metadata lacks to DATA_DIR.dbfleet-aside"


def needs_at_start(db: ClusterNode) -> StartNeeds:
    """Return what the service must be able to open. A data node does not start if it may not read client.json."""
    needs = start_needs(db.node)
    if db.node.get("kind") == DATA and not db.fleet.has_finding("membership-lost"):
        needs["read"] = [*needs["read"], membership_file(db.node)]
    return needs


def health(node: Facts) -> Health:
    """Return the health of the node's cluster, which is unknown unless the cluster lists the node."""
    problems = " ".join(node["problems"])
    if not node["member"]:
        return Health("unknown", problems or "The cluster does not list this node")
    return degraded_by(problems)


def inventory_error(facts: Facts) -> str:
    """Return what is wrong with the inventory entry of a host that has both nodes, or ""."""
    error = entry_error(facts["influxdb_enterprise_node"], facts)
    if not error:
        return ""
    return f"{error['message']}. What to do: {error['remedy']}"


def ready_probe(db: ClusterNode) -> Facts:
    return ready(db.node, "", PROBE_SECONDS)


def can_stay_out(facts: Facts, direction: str) -> bool:
    """Return whether the node is drained, or may be stopped for a joint rollback."""
    return direction not in ("upgrade", "restart") or bool(facts.get("influxdb_enterprise_is_balanced"))


PRODUCT = Product(
    name="influxdb_enterprise",
    scope=ClusterNode,
    steps=(
        detection.inspect_node,
        detection.inspect_cluster,
        preflight.check_instances,
        preflight.preflight,
        stage.stage_packages,
        stage.back_up_files,
        stage.save_baseline,
        upgrade.require_healthy_cluster,
        upgrade.record_backup,
        traffic.drain,
        traffic.undo_drain,
        traffic.undrain_unchanged,
        traffic.return_to_balancers,
        upgrade.swap,
        upgrade.require_new_version,
        upgrade.record_downtime,
        plain_restart.record_restart_baseline,
        plain_restart.summarize_restart,
        cluster.wait_for_version,
        cluster.wait_for_handoff,
        verification.check_version,
        verification.select_data_nodes,
        verification.compare_data_node,
        verification.mark_data_node,
        verification.compare_replicas_and_service,
        verification.finish_verification,
        rollback.stage_old_version,
        rollback.prepare_rollback,
        rollback.stop,
        rollback.require_all_stopped,
        rollback.restart_new_version,
        rollback.find_unknown_shards,
        rollback.restore,
    ),
    footprint=footprint,
    rollback_footprint=rollback_footprint,
    restart_footprint=restart_footprint,
    restarter=Restarter(plain_restart.stop_for_hook, plain_restart.restart_server),
    can_stay_out=can_stay_out,
    start_needs=needs_at_start,
    ready_probe=ready_probe,
    login_variables={"username": "influxdb_enterprise_admin_user", "password": "influxdb_enterprise_admin_password"},
    installations=[
        Installation("influxdb enterprise (meta node)", "influxdb-meta", "influxd-meta", "influxdb-meta"),
        Installation("influxdb enterprise (data node)", "influxdb-data", "influxd", "influxdb"),
    ],
    health=health,
    inventory_error=inventory_error,
    full_backup=full_backup.FULL_BACKUP,
)

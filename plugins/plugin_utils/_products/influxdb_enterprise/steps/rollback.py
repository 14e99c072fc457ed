# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages a requested rollback, and returns a node to its old version.

Usually one node rolls back at a time. In a joint rollback, the old version cannot read what the new one writes, so all
nodes stop first, and start the new version again if any of them fails to stop. If the metadata is restored too, the
data nodes wait for the meta nodes, and then move aside the shards that the restored metadata does not list.
"""

from __future__ import annotations

from contextlib import suppress

from .....module_utils._errors import FleetError
from ...._node import outage, packages
from ...._node.gates import require_together
from ...._steps.errors import reason
from ...._steps.modules import NODE_HOLD
from ...influxdb.steps import data
from ..node import unknown_shards
from ..scope import ClusterNode
from .cluster import wait_until_settled
from .service import observe_service, predict_service
from .upgrade import swap_options


def stage_old_version(db: ClusterNode) -> None:
    """Locate the rollback package, and check that it reads the current settings with the same effect."""
    packages.locate_rollback_package(db.fleet, db.node["package"]["name"], db.node["service"]["name"])
    predict_service(db, db.fleet.old_package)


def prepare_rollback(db: ClusterNode) -> None:
    """Locate the rollback package, save the baselines, and set the conditions of the following tasks."""
    fleet = db.fleet
    fleet.serving = fleet.plan_node["from"]
    packages.locate_rollback_package(fleet, db.node["package"]["name"])
    if db.is_data_node:
        # While versions are mixed only metadata queries are reliable, and some rollbacks restore the earlier metadata.
        data.save_rollback_baseline(db, may_query=not db.rewrites_metadata)
    if fleet.direction == "rollback" and not db.node["resume"]:
        # With the earlier metadata, clients get the answers from before the upgrade.
        observe_service(db, "recorded", keep_answers=db.rewrites_metadata)
    elif fleet.failure:  # the upgrade's comparison may have passed, and must not stand for this one
        with suppress(FleetError):  # as on a full disk
            observe_service(db, "reopened")
    db.stops_cluster = db.changes_at_once
    db.awaits_metadata = db.is_data_node and db.rewrites_metadata


def stop(db: ClusterNode) -> None:
    """Stop the service for a joint rollback, and keep it stopped."""
    fleet = db.fleet
    service = db.node["service"]
    require_together(fleet, "package manager idle")
    outage.begin(fleet, is_exact=service.get("active", True), ends_with_swap=True)
    db.host.call(NODE_HOLD, state="stopped", service=service["name"], state_dir=fleet.state_dir, binary=fleet.binary)
    fleet.steps += ["stopped"]


def require_all_stopped(db: ClusterNode) -> None:
    require_together(db.fleet, "stopped")


def restart_new_version(db: ClusterNode) -> None:
    """Start the node again because not all nodes have stopped, and repeat that failure."""
    db.host.call(NODE_HOLD, state="released", state_dir=db.fleet.state_dir)
    db.host.call("ansible.builtin.service", name=db.node["service"]["name"], state="started")
    outage.end(db.fleet)
    failure = reason(db.variables["ansible_failed_result"])
    raise FleetError(f"{failure} {db.fleet.plan_node['to']} was started again")


def find_unknown_shards(db: ClusterNode) -> None:
    """Wait for the meta nodes to serve the old metadata, and list the shards that restore() must move aside."""
    wait_until_settled(db, version="")
    on_disk = db.host.call("influxdb_shard_info", **db.directories, state_dir=db.fleet.state_dir)
    db.unknown_shards = unknown_shards(db.node, on_disk, db.cluster_info)


def restore(db: ClusterNode) -> None:
    packages.swap_to_old(db.fleet, **swap_options(db), stop_first=db.rewrites_metadata)

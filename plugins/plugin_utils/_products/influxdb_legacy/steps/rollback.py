# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns all members to the old version and its data.

The members of a cluster roll back only together: all of them stop before any is restored. The upgrade marker exists
until the old version has been verified, so the next run finds an interrupted rollback.
"""

from __future__ import annotations

from .....module_utils._errors import FleetError
from ...._node import outage, packages
from ...._node.gates import require_together
from ...._steps.modules import NODE_HOLD
from ...._versions import same
from ..scope import InfluxLegacy
from . import server
from .upgrade import note_earlier_outage, record_downtime


def _require_all_members(db: InfluxLegacy) -> None:
    """Fail if a member that is not part of this rollback has the new version."""
    for name in db.node["hosts"]:
        if name in db.members:
            continue
        # A member without an upgrade marker is not part of a resumed run or a recovery.
        node = db.host.hostvars[name].get("influxdb_legacy_node", {})
        if same(node.get("installed", ""), db.fleet.plan_node["to"]):
            raise FleetError(
                f"{name} has finished the upgrade, and the members of a cluster roll back only together",
                remedy="finish the upgrade, or roll back the whole cluster with the playbook dbfleet.upgrade.rollback",
            )


def prepare_rollback(db: InfluxLegacy) -> None:
    """Record the service of a finished upgrade and mark it as unfinished, and begin counting the downtime."""
    _require_all_members(db)
    server.read_addresses(db)
    was_finished = not db.node["resume"] and not db.fleet.failure
    if was_finished and db.node["server"]:
        server.observe_service(db, "recorded")
    note_earlier_outage(db)
    if db.is_cluster:
        outage.begin(db.fleet)
    if was_finished:
        server.write_marker(db)
    db.procedure = {"stops": db.is_cluster}
    db.fleet.steps += ["rollback begun"]


def restore(db: InfluxLegacy) -> None:
    """Restore the old version with its data and its configuration."""
    fleet = db.fleet
    if db.is_cluster:
        require_together(fleet, "stopped for the rollback")  # a member may run again since the upgrade's stop
    has_swap_begun = db.host.stat(f"{fleet.backup_dir}/swap/before.json")["stat"]["exists"]
    db.restarts = not has_swap_begun
    if not has_swap_begun:  # the node was only stopped, or restarted with the temporary configuration
        db.host.call(NODE_HOLD, state="released", state_dir=fleet.state_dir)
        if db.is_closed:
            server.restore_config(db)
        return
    packages.locate_rollback_package(fleet, db.package)
    preserve = []
    if not db.is_closed:  # the temporary configuration must not stay
        preserve.append(db.config_path)
    packages.swap_to_old(fleet, **db.swap_options(db.own_address), preserve=preserve, roll_forward=None)
    if db.migrates:
        _remove_migration_markers(db)


def _remove_migration_markers(db: InfluxLegacy) -> None:
    """Remove the markers that shards without a backup have kept. A second attempt would skip these shards."""
    shard_db = f"{db.node['settings']['storage_dir']}/shard_db"
    is_marker = ["-mindepth", "2", "-maxdepth", "2", "-name", "MIGRATED", "-type", "f"]
    db.host.call("ansible.builtin.command", argv=["find", shard_db, *is_marker, "-print", "-delete"])


def record_restored(db: InfluxLegacy) -> None:
    db.fleet.steps += ["rolled back"]


def verify_old_version(db: InfluxLegacy) -> None:
    require_together(db.fleet, "rolled back")
    server.require_version(db, db.fleet.plan_node["from"])
    record_downtime(db)


def finish_rollback(db: InfluxLegacy) -> None:
    """Remove the upgrade's verification record and its marker."""
    db.host.remove(f"{db.fleet.backup_dir}/proved.json")
    db.fleet.record_open("influxdb_legacy", {})

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages a requested rollback, and returns a server to its old version."""

from __future__ import annotations

from ...._node import downgrade, packages
from .. import arguments
from ..node import has_raft
from ..scope import InfluxDB
from . import data
from .service import carry_back_config, observe_service
from .upgrade import locate_metastore_backup, staged_config_file, swap_options


def stage_old_version(db: InfluxDB) -> None:
    """Locate the rollback package, and stage the old version's configuration."""
    if db.fleet.is_downgrade:
        downgrade.begin(db.fleet, db.node, notes={})
    packages.locate_rollback_package(db.fleet, db.package, db.service)
    if change := db.fleet.recovery["last"]:
        carry_back_config(db, change, db.staged_config)


def save_known_problems(db: InfluxDB) -> None:
    """Save what preflight found damaged or unserved, so that the verification does not blame the rollback for it."""
    # After an unverified upgrade, what the new version does not serve may be what the rollback must bring back.
    if db.data_check and not db.node["state"]["unproved"]:
        db.host.write_json(f"{db.fleet.backup_dir}/checked-rollback.json", {**db.data_check["baseline"], "files": {}})


def prepare_rollback(db: InfluxDB) -> None:
    """Locate the rollback package and the metastore backup, and record the baselines of the data and the service."""
    fleet = db.fleet
    packages.locate_rollback_package(fleet, db.package)
    locate_metastore_backup(db)
    data.save_rollback_baseline(db)
    if not db.rollback_is_staged or not db.node["server"]:
        return
    # A restored snapshot, 0.10 and 0.11 have the metadata from before the upgrade, and so keep its baseline.
    returns_to_earlier_metadata = db.restores or has_raft(fleet.plan_node["from"])
    if not returns_to_earlier_metadata:
        observe_service(db, "recorded", fleet.backup_dir)
    elif fleet.runtime:  # a container keeps what its owner has changed since the upgrade
        observe_service(db, "recorded", fleet.backup_dir, only_container=True, clients=None)


def restore(db: InfluxDB) -> None:
    """Swap back to the old version, with the staged configuration if there is one."""
    db.fleet.serving = db.fleet.plan_node["from"]
    files = []
    if db.rollback_is_staged:
        files.append(staged_config_file(db))
    packages.swap_to_old(
        db.fleet,
        **swap_options(db),
        rollback_files=files,
        shards=arguments.conversion(db.node, db.staged_converter),
    )

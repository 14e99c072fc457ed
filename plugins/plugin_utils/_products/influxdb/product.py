# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of InfluxDB OSS from 0.10 on."""

from __future__ import annotations

from ..._node.product import FullBackup, Installation, Product, Restarter, StartNeeds
from ..._node.readiness import PROBE_SECONDS
from ..._records import Facts
from . import arguments, footprint, full_backup
from .kept_data import check_kept_data
from .scope import InfluxDB
from .start import start_needs
from .steps import (
    catch_up,
    detection,
    lost_metadata,
    plain_restart,
    preflight,
    rollback,
    service,
    stage,
    trial,
    upgrade,
)


def next_start_needs(db: InfluxDB) -> StartNeeds:
    """Return what the next start opens. An upgrade has a test start instead."""
    if db.fleet.direction == "upgrade":
        return {}
    return start_needs(db.node)


def ready_probe(db: InfluxDB) -> Facts:
    """Return the readiness probe, unless reading the clients' usage on the node has already needed it."""
    is_tested = db.fleet.usage.get("sources") and not db.fleet.earlier_upgrade  # whose health checks need it
    if is_tested or not db.node.get("server"):
        return {}
    return arguments.ready(db.node, "", PROBE_SECONDS)


PRODUCT = Product(
    name="influxdb",
    scope=InfluxDB,
    steps=(
        detection.detect,
        preflight.preflight,
        stage.stage_packages,
        stage.start_old_version,
        stage.stage_config,
        service.test_start,
        stage.stage_converter,
        trial.try_restart,
        upgrade.back_up_files,
        upgrade.record_baseline,
        upgrade.swap,
        upgrade.verify,
        catch_up.make_up_queries,
        rollback.stage_old_version,
        rollback.save_known_problems,
        rollback.prepare_rollback,
        rollback.restore,
        plain_restart.record_restart_baseline,
    ),
    footprint=footprint.of_upgrade,
    carries_phase_start=True,
    rollback_footprint=footprint.of_rollback,
    restart_footprint=footprint.of_restart,
    restarter=Restarter(plain_restart.stop_for_hook, plain_restart.restart_server),
    idle_footprint=footprint.of_idle_node,
    start_needs=next_start_needs,
    kept_paths=lambda db: start_needs(db.node),
    ready_probe=ready_probe,
    check_rolled_back=check_kept_data,
    rollback_objection=lost_metadata.rollback_objection,
    login_variables={"username": "influxdb_admin_user", "password": "influxdb_admin_password"},
    full_backup=FullBackup(full_backup.contents, full_backup.prove),
    installations=[Installation(label="influxdb", package="influxdb", program="influxd", service="influxdb")],
)

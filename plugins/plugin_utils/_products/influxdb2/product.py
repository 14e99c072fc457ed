# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of InfluxDB 2."""

from __future__ import annotations

from ..._node.product import FullBackup, Health, Installation, Product, Restarter, StartNeeds, api_health
from ..._records import Facts
from ..influxdb import full_backup
from ..influxdb.kept_data import check_kept_data
from ..influxdb.product import ready_probe
from ..influxdb.start import start_needs
from ..influxdb.steps import plain_restart, rollback
from . import footprint
from .checks import failing_tasks_message
from .scope import PACKAGE, InfluxDB2
from .steps import change, detection, preflight, stage, tasks


def health(node: Facts) -> Health:
    """Judge a running node for the playbook status."""
    if node["api"]["reason"] == "empty":  # such a server responds, but serves no client
        return Health("down", node["api"]["message"])
    if node.get("other_bolt") and node["api"].get("version"):
        return Health("degraded", "The server runs on other files than its configuration names")
    server = node["server"] or {}
    if failing := server.get("failing_tasks"):
        return Health("degraded", failing_tasks_message(failing))
    return api_health(node)


def next_start_needs(db: InfluxDB2) -> StartNeeds:
    """Return what the next start opens. A rollback to 1.x has a test start instead."""
    if db.fleet.direction == "rollback" and db.converts:
        return {}
    return start_needs(db.node)


PRODUCT = Product(
    name="influxdb2",
    scope=InfluxDB2,
    steps=(
        detection.detect,
        preflight.preflight,
        stage.stage_packages,
        stage.stage_config,
        tasks.try_restart,
        change.back_up,
        change.swap,
        change.require_new_version,
        change.verify_service,
        change.verify_data,
        change.make_up_tasks,
        stage.stage_old_version,
        rollback.save_known_problems,
        change.prepare_rollback,
        change.restore,
        plain_restart.record_restart_baseline,
    ),
    footprint=footprint.of_upgrade,
    carries_phase_start=True,
    rollback_footprint=footprint.of_rollback,
    restart_footprint=footprint.of_restart,
    restarter=Restarter[InfluxDB2](plain_restart.stop_for_hook, plain_restart.restart_server),
    idle_footprint=footprint.of_idle_node,
    start_needs=next_start_needs,
    kept_paths=lambda db: start_needs(db.node),
    ready_probe=ready_probe,
    check_rolled_back=check_kept_data,
    login_variables={
        "username": "influxdb_admin_user",
        "password": "influxdb_admin_password",
        "token": "influxdb_token",
    },
    full_backup=FullBackup[InfluxDB2](full_backup.contents, full_backup.prove),
    installations=[Installation(label=PACKAGE, package=PACKAGE, program="influxd", service="influxdb")],
    health=health,
)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observes the service, and stages and tests the configuration of the version that is to run."""

from __future__ import annotations

from typing import Any

from .....module_utils._errors import FleetError
from ...._node.images import access_remedy
from ...._records import Change, Facts
from ..node import has_raft
from ..preflight import rehearsed
from ..scope import InfluxDB
from ..summaries import config_summary


def observe_service(db: InfluxDB, state: str, backup_dir: str, **options: Any) -> None:
    """Record, predict or compare the settings, ports, access and background work."""
    options.setdefault("clients", None if state == "predicted" else db.fleet.client_options)
    db.fleet.service = db.host.call("node_service", **{**service_options(db, state, backup_dir), **options})


def service_options(db: InfluxDB, state: str, backup_dir: str) -> Facts:
    """Return the options of node_service."""
    return {
        "state": state,
        "product": db.observer,
        **db.service_names,
        **db.local_options,
        "token": db.data_options.get("token"),
        "backup_dir": backup_dir,
        "accept": db.fleet.accept,
        "target": {"config": db.staged_config},
        "announced": db.announced,
    }


def stage_merge(db: InfluxDB, options: Facts) -> Facts:
    """Run influxdb_config, and keep what the swap and the service comparison need of its result."""
    merged = db.host.call("influxdb_config", **options)
    db.merge = {key: merged[key] for key in ("sha256", "announced")}
    return merged


def carry_back_config(db: InfluxDB, change: Change, dest: str | None = None) -> Facts:
    """Carry the settings that were made since the upgrade back into the old version's configuration."""
    options = {
        "direction": "rollback",
        "path": db.node["config_path"],
        "program": db.binary,
        "from_version": change["target"],
        "to_version": change["source"],
        "backup_dir": db.fleet.backup_dir_of(change["id"]),
        "environment": db.node["environment"],
        "dest": dest,
    }
    merged = stage_merge(db, options)
    db.fleet.findings += [one for one in merged["findings"] if one not in db.fleet.findings]
    db.fleet.config = config_summary(merged)
    return merged


def test_start(db: InfluxDB) -> None:
    """Start the staged version with the staged configuration on empty directories, and announce how the service would change."""
    fleet, upgrades = db.fleet, db.fleet.direction == "upgrade"
    version = fleet.target_version if upgrades else fleet.plan_node["from"]
    package = (fleet.new_package if upgrades else fleet.old_package)["path"]
    if not has_raft(version):
        started = db.host.call(
            "influxdb_rehearsal",
            **db.unit_options,
            package=package,
            config=db.node["config_path"],
            staged_config=db.staged_config,
        )
        if not started.get("starts", True) or (upgrades and rehearsed(started)):
            raise FleetError(
                f"{version} does not start with this node's configuration (tested on empty directories): {rehearsed(started)}",
                remedy=access_remedy(fleet, rehearsed(started)) or "fix this error and run again",
            )
    if db.node["server"]:
        announce_changes(
            db, {"version": version, "package": package, "config": db.staged_config}, db.merge["announced"]
        )


def announce_changes(db: InfluxDB, target: Facts, known: list[Facts]) -> None:
    """Add the findings for the service that a staged version would run. known: the changes that other findings name."""
    fleet = db.fleet
    observe_service(db, "predicted", fleet.backup_dir, target=target, announced=known)
    findings = fleet.service["findings"]
    fleet.findings += findings
    fleet.staged_detail = ". ".join(filter(None, [fleet.staged_detail, *(one["message"] for one in findings)]))
    db.announced = fleet.service["announced"]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observes the service, and stages and tests the configuration of the version that is to run."""

from __future__ import annotations

from functools import partial
from typing import Any

from .....module_utils._errors import FleetError
from ...._node.images import access_remedy
from ...._records import Facts
from ...._records.change import Service
from ...._records.node import Change
from ...._steps.errors import require_success
from ...._steps.modules import NODE_SERVICE
from ..node import has_raft
from ..preflight import rehearsed
from ..scope import InfluxDB
from ..summaries import config_summary
from . import data


def observe_service(db: InfluxDB, state: str, backup_dir: str, **options: Any) -> None:
    """Record, predict or compare the settings, ports, access and background work, and set the fact fleet_service.

    options replace those of service_options(). With clients=None, the clients are not observed.
    """
    observe_service_later(db, state, backup_dir, **options)
    db.host.flush()


def observe_service_later(db: InfluxDB, state: str, backup_dir: str, **options: Any) -> None:
    """The same, together with the step's next call."""

    def keep(service: Service) -> None:
        db.fleet.service = service

    options.setdefault("clients", None if state == "predicted" else db.fleet.client_options)
    all_options = {**service_options(db, state, backup_dir), **options}
    db.host.call_later(NODE_SERVICE, keep, **all_options)


def compare_unverified_change(db: InfluxDB) -> None:
    """Compare the service and the data with the baseline of an earlier change without a verdict. Add the findings."""
    fleet = db.fleet
    observe_service(db, "compared", fleet.backup_dir_of(db.unverified["id"]), clients=None)
    fleet.findings += fleet.service["findings"]
    data.compare_earlier_change(db)


def service_options(db: InfluxDB, state: str, backup_dir: str) -> Facts:
    """Return the options of node_service."""
    return {
        "state": state,
        "product": db.observer,
        **db.service_names,
        **db.local_options,
        "token": db.token_option,
        "backup_dir": backup_dir,
        "accept": db.fleet.accept,
        "target": {"config": db.staged_config},
        "announced": db.announced,
    }


def stage_merge(db: InfluxDB, options: Facts) -> Facts:
    """Run influxdb_config, and keep what the swap and the service comparison need of its result."""
    merged = db.host.call("influxdb_config", **options)
    db.merge = {"sha256": merged["sha256"], "announced": merged["announced"]}
    return merged


def carry_back_config(db: InfluxDB, change: Change, dest: str | None = None) -> Facts:
    """Carry the settings that were made since the upgrade back into the old version's configuration.

    Add the findings that are new, and return the result of influxdb_config. Without dest, no file is staged.
    """
    options = {
        "direction": "rollback",
        "path": db.node["config_path"],
        "program": db.binary,
        "from_version": change["target"],
        "to_version": change["source"],
        "backup_dir": None if db.fleet.is_downgrade else db.fleet.backup_dir_of(change["id"]),
        "environment": db.node["environment"],
        "dest": dest,
    }
    merged = stage_merge(db, options)
    db.fleet.findings += [entry for entry in merged["findings"] if entry not in db.fleet.findings]
    db.fleet.config = config_summary(merged)
    return merged


def test_start(db: InfluxDB) -> None:
    """Start the staged version and configuration on empty directories, and announce how the service would change."""
    fleet = db.fleet
    if fleet.direction == "upgrade":
        version = fleet.target_version
        package = fleet.new_package["path"]
    else:
        version = fleet.plan_node["from"]
        package = fleet.old_package["path"]
    if not has_raft(version):
        _require_start_later(db, version, package)
    if db.node["server"]:
        target = {"version": version, "package": package, "config": db.staged_config}
        announce_changes(db, target, db.merge["announced"])
    db.host.flush()


def _require_start_later(db: InfluxDB, version: str, package: str) -> None:
    """Start a version with the staged configuration, together with the step's next call."""
    options = {
        **db.unit_options,
        "package": package,
        "config": db.node["config_path"],
        "staged_config": db.staged_config,
    }
    db.host.queue(
        "influxdb_rehearsal", options, ["failed", "problem", "deprecated"], partial(_require_start, db, version)
    )


def _require_start(db: InfluxDB, version: str, result: Facts) -> None:
    """Fail if the version has not started. An upgrade also fails on a deprecation."""
    require_success(result)
    problem = rehearsed(result)
    has_failed = not result.get("starts", True)
    if has_failed or (problem and db.fleet.direction == "upgrade"):
        raise FleetError(
            f"{version} does not start with this node's configuration (tested on empty directories): {problem}",
            remedy=access_remedy(db.fleet, problem) or "fix this error and run again",
        )


def announce_changes(db: InfluxDB, target: Facts, known: list[Facts]) -> None:
    """Add the findings for the service that a staged version would run. known: changes that other findings name."""
    fleet = db.fleet
    observe_service(db, "predicted", fleet.backup_dir, target=target, announced=known)
    fleet.findings += fleet.service["findings"]
    db.announced = fleet.service["announced"]

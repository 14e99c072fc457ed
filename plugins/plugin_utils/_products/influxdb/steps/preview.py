# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shows under --check what the staging of a rollback would refuse. Unlike a new package, the old one is already on the node."""

from __future__ import annotations

from functools import partial

from .....module_utils._errors import split_remedy
from ...._node.checks import finding
from ...._records import Change, Facts
from ..preflight import rehearsed
from ..scope import InfluxDB, InfluxServer
from .service import service_options


def old_package(db: InfluxServer, change: Change, name: str, service: str | None) -> str:
    """Return the path of the rollback package, or "" if there is nothing to preview."""
    fleet = db.fleet
    if not db.host.check_mode:
        return ""
    wanted = {"name": name, "version": change["source"], "binary": fleet.binary, "backup_id": change["id"]}
    locate = partial(db.host.dry_run.attempt, "node_package", **wanted, dest=fleet.stage_dir, sources=["cache"])
    found = locate()
    if found.get("changed"):  # staging would fetch it from the package manager's cache
        return ""
    if service and not found.get("failed"):
        found = locate(service=service)
    if found.get("failed"):
        problem, remedy = split_remedy(found["msg"])
        fleet.findings += [finding("rollback-none", "error", problem, remedy or "fix that and run again")]
    return str(found.get("path") or "")


def starts(db: InfluxDB, version: str, package: str, config: str, unit: Facts) -> bool:
    """Start a version of 1.x on empty directories."""
    started = db.host.call("influxdb_rehearsal", **unit, package=package, staged_config=config)
    if started.get("starts", True):
        return True
    message = f"{version} does not start with {config} (tested on empty directories): {rehearsed(started)}"
    db.fleet.findings += [finding("restart-fails", "error", message, "fix this error and run again")]
    return False


def service(db: InfluxDB, change: Change, target: Facts, known: list[Facts]) -> None:
    """Add the findings for the service that the old version would run. known: the changes that other findings name."""
    if db.node["server"]:
        options = service_options(db, "predicted", db.fleet.backup_dir_of(change["id"]))
        predicted = db.host.call("node_service", **{**options, "target": target, "announced": known})
        db.fleet.findings += predicted["findings"]

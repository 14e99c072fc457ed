# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shows under --check what the staging of a rollback would refuse.

That is possible because the old package, unlike a new one, is already on the node.
"""

from __future__ import annotations

from functools import partial

from .....module_utils._errors import error_in
from ...._node.checks import finding
from ...._records import Facts
from ...._records.node import Change
from ...._records.packages import StagedPackage
from ...._steps.modules import NODE_PACKAGE, NODE_SERVICE
from ..preflight import rehearsed
from ..scope import InfluxDB, InfluxServer
from .service import service_options


def old_package(db: InfluxServer, change: Change, name: str, service: str | None) -> str:
    """Return the path of the rollback package, or "" if there is nothing to preview. Add an error if it is unusable."""
    fleet = db.fleet
    if not db.host.check_mode or fleet.is_downgrade:  # the latter's package is not on the node yet
        return ""
    locate: partial[StagedPackage] = partial(
        db.host.dry_run.attempt,
        NODE_PACKAGE,
        name=name,
        version=change["source"],
        binary=fleet.binary,
        backup_id=change["id"],
        dest=fleet.stage_dir,
        sources=["cache"],
    )
    package = locate()
    if package.get("changed"):  # staging would fetch it from the package manager's cache
        return ""
    if service and not package.get("failed"):
        package = locate(service=service)
    if package.get("failed"):
        error = error_in(package)
        fleet.findings += [
            finding("rollback-none", "error", error.description, error.remedy or "fix that and run again")
        ]
    return str(package.get("path") or "")


def starts(db: InfluxDB, version: str, package: str, config: str, unit: Facts) -> bool:
    """Return whether a version of 1.x starts on empty directories. Add an error if it does not."""
    started = db.host.call("influxdb_rehearsal", **unit, package=package, staged_config=config)
    if started.get("starts", True):
        return True
    message = f"{version} does not start with {config} (tested on empty directories): {rehearsed(started)}"
    db.fleet.findings += [finding("restart-fails", "error", message, "fix this error and run again")]
    return False


def service(db: InfluxDB, change: Change, target: Facts, known: list[Facts]) -> None:
    """Add the findings for the service that the old version would run. known: changes that other findings name."""
    if not db.node["server"]:
        return
    options = {
        **service_options(db, "predicted", db.fleet.backup_dir_of(change["id"])),
        "target": target,
        "announced": known,
    }
    predicted = db.host.call(NODE_SERVICE, **options)
    db.fleet.findings += predicted["findings"]

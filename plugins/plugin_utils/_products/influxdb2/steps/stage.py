# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages what a change to 2.x or its rollback needs, while the server runs."""

from __future__ import annotations

import json
import posixpath

from .....module_utils._errors import FleetError
from ...._node import downgrade, packages
from ...._node.gates import require_no_blockers
from ...._steps.modules import NODE_NOTE
from ...influxdb.preflight import rehearsed
from ...influxdb.steps import data
from ...influxdb.steps.service import announce_changes
from ..checks import CONFIG_PATH, metadata_findings
from ..scope import PACKAGE, InfluxDB2
from .preflight import plan_conversion
from .rollback_preflight import unit_of_1x


def staged_path(db: InfluxDB2, dest: str) -> str:
    """Return where a file waits until the swap places it at dest."""
    return f"{db.fleet.stage_dir}/{posixpath.basename(dest)}"


def _write(db: InfluxDB2, path: str, content: str) -> None:
    db.host.call(NODE_NOTE, path=path, content=content)


def stage_packages(db: InfluxDB2) -> None:
    """Write the verdict of an earlier change, and stage the new package and the rollback package."""
    data.save_earlier_verdict(db)
    packages.stage_packages(db.fleet, PACKAGE, db.node["version"], old_name=db.servers["old"]["package"])


def stage_config(db: InfluxDB2) -> None:
    """Stage the files to place. Within 2.x the settings stay: announce how the new binary reads it."""
    db.announced = db.servers["announced"]
    for dest, content in db.staged_files.items():
        _write(db, staged_path(db, dest), content)
    if not db.converts:
        target = {"package": db.fleet.new_package["path"], "version": db.fleet.target_version}
        announce_changes(db, target, db.announced)


def stage_rehearsal(db: InfluxDB2, config: str) -> None:
    """Make the checks that a rehearsal needs in place of a preflight. For a conversion, write the file config."""
    if db.is_v2:
        require_no_blockers(db.fleet, metadata_findings(db.node, db.fleet.target_version))
    else:
        plan_conversion(db)
        setup_findings = [entry for entry in db.fleet.findings if entry["id"] == "setup-incomplete"]
        require_no_blockers(db.fleet, setup_findings)
        _write(db, config, db.staged_files[CONFIG_PATH])


def stage_old_version(db: InfluxDB2) -> None:
    """Locate the rollback package. Test that 1.x would start, or announce how an earlier 2.x changes the service."""
    fleet = db.fleet
    old = db.servers["old"]
    if fleet.is_downgrade:
        # With fingerprint.json, the change counts as unverified while it has no verdict.
        downgrade.begin(fleet, db.node, notes={"servers.json": json.dumps(db.servers), "fingerprint.json": "{}"})
    packages.locate_rollback_package(fleet, old["package"], None if db.converts else db.service)
    package = fleet.old_package["path"]
    if db.converts:
        started = db.host.call(
            "influxdb_rehearsal", **unit_of_1x(db), package=package, staged_config=old["config_path"]
        )
        if not started["starts"]:
            raise FleetError(
                f"{fleet.plan_node['from']} does not start with {old['config_path']} (tested on empty directories): {rehearsed(started)}",
                remedy="fix this error and run again",
            )
    elif db.node["server"]:
        announce_changes(db, {"package": package}, db.servers["announced"])

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks and runs the installer of Cloudant Local, which has no rollback."""

from __future__ import annotations

import time

from ...._steps.modules import CLOUDANT_INSTALL
from ...cloudant import installer, local
from ..configuration import ready_probe
from ..scope import CloudantDb


def check_maintenance(db: CloudantDb) -> None:
    """Check that every load balancer shows the node as UP."""
    db.fleet.findings += local.server_findings(db.balancer_pages, db.server_names)


def check_upgrade(db: CloudantDb) -> None:
    """Check the installer, and that the cluster has no traffic."""
    if db.balancers:
        # Their request counters were read at the start of preflight.
        time.sleep(max(1, db.traffic_watch))
    db.fleet.findings += local.traffic_findings(db.balancer_pages, db.query_balancers(), db.traffic_is_off)
    installer.check(db.fleet, db.candidate)


def check_rollback(db: CloudantDb) -> None:
    """Refuse the rollback."""
    db.fleet.findings += local.one_way(db.node)


def stage(db: CloudantDb) -> None:
    installer.stage(db.fleet, "db")


def install(db: CloudantDb) -> None:
    _run_installer(db, db.fleet.installer)


def undo(db: CloudantDb) -> None:
    """Finish the upgrade if the old version is already uninstalled. Before that, there is nothing to undo."""
    if db.fleet.plan_node["one_way"]:
        _run_installer(db, db.node["resume"]["installer"])


def _run_installer(db: CloudantDb, path: str) -> None:
    """Replace the installation, or resume an interrupted replacement."""
    result = db.host.call(CLOUDANT_INSTALL, **installer.options(db.fleet, "db", path), timeout=db.fleet.swap_timeout)
    db.fleet.swap = {"outcome": "swapped", "downtime": result["downtime"], "notes": result["notes"]}
    # Without a login, the server may tell only the version of its CouchDB.
    probe = {**ready_probe(db.local_address, "", db.ready_timeout), "ca_path": db.ca_path or None}
    if db.validate_certs or not db.local_address.get("ssl"):  # a probe always verifies the certificate
        db.fleet.health_options = {"ready": probe}

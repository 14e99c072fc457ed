# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks and runs the installer of Cloudant Local, which has no rollback."""

from __future__ import annotations

import time

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import packages
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Result

from ...cloudant import local
from ..scope import CloudantDb


def check_maintenance(db: CloudantDb) -> None:
    db.fleet.findings += local.server_findings(db.balancer_pages, db.server_names)


def check_upgrade(db: CloudantDb) -> None:
    names = ["ansible_distribution", "ansible_distribution_major_version", "ansible_os_family"]
    db.host.call("ansible.builtin.setup", gather_subset=["distribution"], filter=names)
    if db.balancers:
        time.sleep(max(1, db.traffic_watch))
    db.fleet.findings += local.traffic_findings(db.balancer_pages, db.query_balancers(), db.traffic_is_off)
    db.fleet.findings += local.of_installer(db.candidate, db.variables["fleet_package"], db.host.facts)


def check_rollback(db: CloudantDb) -> None:
    db.fleet.findings += local.one_way(db.node)


def stage(db: CloudantDb) -> None:
    """The dry run finds a mismatched host name or an unhashed password while the old version still serves."""
    fleet = db.fleet
    packages.stage_installer(fleet)
    fleet.staged_detail = f"{fleet.installer.rpartition('/')[2]}, no rollback"
    db.host.dry_run.call("cloudant_install", **_install_options(db, fleet.installer))


def install(db: CloudantDb) -> None:
    _run_installer(db, db.fleet.installer)


def undo(db: CloudantDb) -> None:
    """Once the old version is uninstalled, the upgrade can only be finished."""
    if db.fleet.plan_node["one_way"]:
        _run_installer(db, db.node["resume"]["installer"])


def _run_installer(db: CloudantDb, installer: str) -> None:
    """The module resumes after an interruption."""
    result = db.host.call("cloudant_install", **_install_options(db, installer), timeout=db.fleet.swap_timeout)
    db.fleet.swap = {"outcome": "swapped", "downtime": result["downtime"], "notes": result["notes"]}


def _install_options(db: CloudantDb, installer: str) -> Result:
    change = {"id": db.fleet.plan_node["backup_id"], "version": db.fleet.plan_node["to"]}
    return {"kind": "db", **change, "installer": installer, "state_dir": db.fleet.state_dir}

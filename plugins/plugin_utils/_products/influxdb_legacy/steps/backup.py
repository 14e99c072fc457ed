# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages a change, and saves what its rollback and its verification need. The server keeps running."""

from __future__ import annotations

import time

from .....module_utils._errors import FleetError
from ...._node import packages
from ...._node.gates import require_complete
from ..node import quiet_config
from ..scope import InfluxLegacy
from .server import fingerprint, observe_service, require_version


def stage_packages(db: InfluxLegacy) -> None:
    packages.stage_packages(db.fleet, db.package, db.node["version"])


def stage_config(db: InfluxLegacy) -> None:
    if db.migrates:
        content = quiet_config(db.host.slurp(db.config_path), db.config_path, db.quiet_port)
        private = {"owner": "root", "group": "root", "mode": "0600"}
        db.host.call("ansible.builtin.copy", content=content, dest=db.staged_config, **private)


def back_up_files(db: InfluxLegacy) -> None:
    fleet, unit, is_fresh = db.fleet, db.node["service"], db.is_first_attempt
    if is_fresh:  # in a large fleet, detection may have run hours ago
        require_version(db, fleet.plan_node["from"])
    paths = [db.config_path, *unit["unit_files"], *unit["environment_files"]]
    fleet.back_up_files(paths, fleet.run.id if is_fresh else None)
    if is_fresh:
        observe_service(db, "recorded")


def take_baseline(db: InfluxLegacy) -> None:
    if db.is_first_attempt and db.is_first:
        until = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()) if db.fleet.has_finding("future-points") else None
        db.baseline = fingerprint(db, until=until)["fingerprint"]


def store_baseline(db: InfluxLegacy) -> None:
    """Every node stores the fingerprint, so that any of them can be compared later."""
    fleet = db.fleet
    if db.is_first_attempt:
        if not (baseline := db.host.hostvars[db.members[0]]["influxdb_legacy_baseline"]):
            raise FleetError(f"{db.members[0]} could not take the fingerprint of the cluster's data")
        require_complete(fleet, baseline)
        db.host.write_json(f"{fleet.backup_dir}/fingerprint.json", baseline)
        db.host.write_json(f"{fleet.backup_dir}/cluster.json", {"nodes": db.members})
    kind = "directories, copied while the service is stopped" if db.backup == "copy" else "raft and wal, without shards"
    fleet.record_backup(kind)
    fleet.phase_detail = "configuration copied, fingerprint taken; the data is copied when the service stops"
    fleet.steps += ["backed up"]

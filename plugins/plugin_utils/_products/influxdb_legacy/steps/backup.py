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
    """Stage the configuration that keeps clients out during a migration."""
    if not db.migrates:
        return
    content = quiet_config(db.host.slurp(db.config_path), db.config_path, db.quiet_port)
    db.host.call(
        "ansible.builtin.copy", content=content, dest=db.staged_config, owner="root", group="root", mode="0600"
    )


def back_up_files(db: InfluxLegacy) -> None:
    """Copy the configuration and the service's files, and record the service. A resumed change keeps its own."""
    fleet = db.fleet
    service = db.node["service"]
    is_first_attempt = db.is_first_attempt
    if is_first_attempt:  # in a large fleet, detection may have run hours ago
        require_version(db, fleet.plan_node["from"])
    paths = [db.config_path, *service["unit_files"], *service["environment_files"]]
    if is_first_attempt:
        fleet.back_up_files(paths, attempt=fleet.run.id)
        observe_service(db, "recorded")
    else:
        fleet.back_up_files(paths, attempt=None)


def take_baseline(db: InfluxLegacy) -> None:
    """Take the cluster's fingerprint on its first node, unless the change is resumed."""
    if not db.is_first_attempt or not db.is_first:
        return
    until = None
    if db.fleet.has_finding("future-points"):  # the operator has accepted that they are not migrated
        until = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    db.baseline = fingerprint(db, until=until)["fingerprint"]


def store_baseline(db: InfluxLegacy) -> None:
    """Store the fingerprint and the list of members on every node, so that any of them can be compared later."""
    fleet = db.fleet
    if db.is_first_attempt:
        first_node = db.members[0]
        baseline = db.host.hostvars[first_node]["influxdb_legacy_baseline"]
        if not baseline:
            raise FleetError(f"{first_node} could not take the fingerprint of the cluster's data")
        require_complete(fleet, baseline)
        db.host.write_json(f"{fleet.backup_dir}/fingerprint.json", baseline)
        db.host.write_json(f"{fleet.backup_dir}/cluster.json", {"nodes": db.members})
    kind = "directories, copied while the service is stopped" if db.backup == "copy" else "raft and wal, without shards"
    fleet.record_backup(kind)
    fleet.phase_detail = "configuration copied, fingerprint taken; the data is copied when the service stops"
    fleet.steps += ["backed up"]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages the packages, and saves the backup and the baseline, before any node of the cluster changes."""

from __future__ import annotations

import posixpath

from .....module_utils._evidence import unknown
from ...._node import packages
from ...._node.gates import require_no_blockers
from ...._records import Facts
from ...influxdb.arguments import files_of_service
from ...influxdb.steps import data
from ..node import host_of, started_uniform
from ..scope import ClusterNode
from .service import predict_service


def stage_packages(db: ClusterNode) -> None:
    """Stage both packages. Unless the upgrade is resumed, also predict how the new version changes the service."""
    data.save_earlier_verdict(db)
    packages.stage_packages(db.fleet, db.node["package"]["name"], db.node["version"])
    if not db.node["resume"]:
        predict_service(db, db.fleet.new_package)


def full_backup_options(db: ClusterNode, directory: str) -> Facts:
    """Return the options of influxdb_cluster_backup, or {} unless this node takes a full backup."""
    if not db.takes_full_backup:
        return {}
    return {**influxd_ctl_options(db), "dest": f"{directory}/data"}


def influxd_ctl_options(db: ClusterNode) -> Facts:
    """Return the options with which a module runs influxd-ctl on this meta node."""
    influxd_ctl = None
    if db.fleet.binary:  # an archive install has it beside the server
        influxd_ctl = f"{posixpath.dirname(db.fleet.binary)}/influxd-ctl"
    return {
        **db.api,
        "host": host_of(db.node["member"]),
        "validate_certs": db.validate_certs,
        "program": influxd_ctl,
    }


def back_up_files(db: ClusterNode) -> None:
    """Copy the service's files into the backup, and decide whether the next task backs up the cluster's data."""
    fleet = db.fleet
    is_resumed = bool(db.node["resume"])
    # Queries on mixed versions can be incomplete, so a resumed run keeps the earlier copies and their baseline.
    keeps_earlier_backup = is_resumed or not started_uniform(db.nodes)
    attempt = None if keeps_earlier_backup else fleet.run.id
    fleet.back_up_files(files_of_service(db.node), attempt)
    if is_resumed:
        db.full_backup = {}
    else:
        db.full_backup = full_backup_options(db, fleet.backup_dir)


def save_baseline(db: ClusterNode) -> None:
    """Save a baseline of the data unless there is one. For a resumed change, a new baseline must be accepted."""
    fleet = db.fleet
    path = f"{fleet.backup_dir}/fingerprint.json"
    if db.host.stat(path)["stat"]["exists"]:
        data.inspect_snapshots(db, fleet.backup_dir)
        return
    if db.node["resume"]:
        remedy = "restore the file, or add baseline-unchecked to fleet_accept to continue from the current data"
        question = "whether the interrupted change kept the data"
        gap = unknown("baseline-unchecked", question, f"{path} is missing", remedy, subjects=[path])
        fleet.findings += [gap]
        require_no_blockers(fleet, [gap])
    data.save_baseline(db)

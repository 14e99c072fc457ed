# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages what an upgrade needs, while the old version serves."""

from __future__ import annotations

import posixpath

from .....module_utils._errors import FleetError
from ...._node import packages
from ...._node.checks import blocker_messages
from ...._steps.modules import INFLUXDB_CONVERT_SHARDS, NODE_PACKAGE
from .. import arguments
from ..scope import InfluxDB
from . import data
from .detection import detect
from .preflight import preflight
from .service import stage_merge


def stage_packages(db: InfluxDB) -> None:
    """Write the verdict of an earlier change, and stage the new package and the rollback package."""
    data.save_earlier_verdict(db)
    packages.stage_packages(db.fleet, db.package, db.node["version"])


def start_old_version(db: InfluxDB) -> None:
    """Reinstall the old version where a newer one was installed over raft.db, and repeat detection and preflight."""
    fleet = db.fleet
    earlier_findings = fleet.findings
    fleet.live_process = {}  # detection finds the one that this swap starts
    # The newer version refuses to start on raft.db and leaves it intact, so the rollback package can still use it.
    packages.call_swap(
        fleet,
        id=db.node["installed_over_raft"]["swap"],
        service=db.service,
        serving=False,
        package=packages.swap_package(fleet.old_package),
        keep=[db.node["settings"]["meta_dir"]],
        ready=arguments.ready(db.node, db.node["version"], db.ready_timeout),
        rollback="manual",
    )
    detect(db)
    preflight(db)
    if blockers := blocker_messages(fleet.findings, fleet.accept):
        raise FleetError(
            f"{fleet.plan_node['from']} is running again, but the preflight refuses the upgrade: {'; '.join(blockers)}"
        )
    fleet.findings = earlier_findings + fleet.findings


def stage_config(db: InfluxDB) -> None:
    """Stage the configuration of the new version."""
    stage_merge(db, db.merge_options(db.staged_config))


def stage_converter(db: InfluxDB) -> None:
    """Stage influx_tsm, and rehearse the conversion of the b1 and bz1 shards with it."""
    stage_dir = db.fleet.stage_dir
    unpack_dir = f"{stage_dir}/unpacked"
    try:
        program = _locate_converter(db, unpack_dir)
        # The rehearsal and the conversion use one copy, because the installation may replace or remove the original.
        db.host.call(
            "ansible.builtin.copy",
            src=program,
            dest=db.staged_converter,
            remote_src=True,
            owner="root",
            group="root",
            mode="0700",
        )
    finally:
        db.host.remove(unpack_dir)
    db.host.call(
        INFLUXDB_CONVERT_SHARDS,
        state="rehearsed",
        program=db.staged_converter,
        **db.directories,
        scratch=f"{stage_dir}/rehearsal",
    )


def _locate_converter(db: InfluxDB, unpack_dir: str) -> str:
    """Return the path of influx_tsm: the operator's, or else that of the unpacked new package. Fail without it."""
    if db.tsm_program:
        program = db.tsm_program
        problem = f"{program} does not exist"
    else:
        package = db.fleet.new_package
        db.host.call(
            NODE_PACKAGE,
            name=package["name"],
            version=package["version"],
            binary=db.fleet.binary,
            dest=posixpath.dirname(package["path"]),
            unpack=unpack_dir,
        )
        program = f"{unpack_dir}{posixpath.dirname(db.binary)}/influx_tsm"
        problem = "The new package has no influx_tsm"
    if not db.host.stat(program)["stat"]["exists"]:
        remedy = "copy influx_tsm of 0.10.3, or of 0.12 to 1.8.6, to the node and set influxdb_tsm_program to its path"
        raise FleetError(problem, remedy=remedy)
    return program

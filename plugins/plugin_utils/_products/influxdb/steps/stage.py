# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages what an upgrade needs, while the old version serves."""

from __future__ import annotations

import posixpath

from .....module_utils._errors import FleetError
from ...._node import packages
from ...._node.checks import blocker_messages
from .. import arguments
from ..scope import InfluxDB
from . import data
from .detection import detect
from .preflight import preflight
from .service import stage_merge


def stage_packages(db: InfluxDB) -> None:
    data.save_earlier_verdict(db)
    packages.stage_packages(db.fleet, db.package, db.node["version"], db.candidate.get("sha256", ""))


def start_old_version(db: InfluxDB) -> None:
    """A newer version refuses to start on raft.db and leaves it intact, so the staged rollback package can still use it."""
    fleet, earlier = db.fleet, db.fleet.findings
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
    fleet.findings = earlier + fleet.findings


def stage_config(db: InfluxDB) -> None:
    stage_merge(db, db.merge_options(db.staged_config))


def stage_converter(db: InfluxDB) -> None:
    """The rehearsal and the conversion use one copy, because the installation may replace or remove the original."""
    host, fleet = db.host, db.fleet
    unpacked = f"{fleet.stage_dir}/unpacked"
    source = db.tsm_program or f"{unpacked}{posixpath.dirname(db.binary)}/influx_tsm"
    try:
        if not db.tsm_program:
            staged = {key: fleet.new_package[key] for key in ("name", "version")}
            host.call(
                "node_package",
                **staged,
                binary=fleet.binary,
                dest=posixpath.dirname(fleet.new_package["path"]),
                unpack=unpacked,
            )
        if not host.stat(source)["stat"]["exists"]:
            raise FleetError(
                f"{source} does not exist" if db.tsm_program else "The new package has no influx_tsm",
                remedy="copy influx_tsm of 0.10.3, or of 0.12 to 1.8.6, to the node and set influxdb_tsm_program to its path",
            )
        host.call(
            "ansible.builtin.copy",
            src=source,
            dest=db.staged_converter,
            remote_src=True,
            owner="root",
            group="root",
            mode="0700",
        )
    finally:
        host.remove(unpacked)
    scratch = f"{fleet.stage_dir}/rehearsal"
    host.call(
        "influxdb_convert_shards", state="rehearsed", program=db.staged_converter, **db.directories, scratch=scratch
    )

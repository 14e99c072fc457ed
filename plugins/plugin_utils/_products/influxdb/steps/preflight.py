# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the findings for an upgrade, a rollback or a recovery, without changing the node."""

from __future__ import annotations

import posixpath

from .....module_utils._evidence import unknown
from ...._node import packages
from ...._node.checks import finding
from ...._plan.unknowns import can_inspect
from ...._records import Change, Facts
from ..indexes import rollback_index_findings
from ..node import has_raft
from ..preflight import LOST, node_findings, with_copies
from ..rollback import metadata_loss_findings
from ..scope import InfluxDB
from ..summaries import config_summary
from ..trial import trial_outcome, trial_refusal
from ..verification import (
    restore_findings,
)
from . import data, preview
from .clients import check_clients
from .restart import compare_edited_config
from .service import carry_back_config, observe_service
from .trial import note_missing_trial, plan_trial


def preflight(db: InfluxDB) -> None:
    fleet = db.fleet
    upgrades = fleet.direction == "upgrade"
    compare_edited_config(db)
    if upgrades and not fleet.is_at_target(db.node["version"]):
        _check_upgrade(db)
    elif upgrades or (fleet.direction == "rollback" and fleet.recovery["last"]):
        fleet.findings = node_findings(db.node, fleet.target_version, db.candidate, {}, {}, fleet.direction)
        fleet.config = {}
    if fleet.has_finding(LOST):
        _find_metastore_copies(db)
    if not upgrades and db.node["settings"] is not None:
        _check_rollback(db)
    if db.unverified:
        observe_service(db, "compared", fleet.backup_dir_of(db.unverified["id"]), clients=None)
        fleet.findings += fleet.service["findings"]
        data.compare_earlier_change(db)
    note_missing_trial(db)


def _check_upgrade(db: InfluxDB) -> None:
    fleet, node = db.fleet, db.node.copy()
    is_fresh = node["settings"] is not None and not node["resume"]
    merged: Facts = {"findings": []}
    if is_fresh and not node["installed_over_raft"] and "conffiles" in db.candidate:
        merged = db.host.attempt(
            "influxdb_config", **db.merge_options(db.staged_config if db.host.check_mode else None)
        )
    node["rehearsal"] = {}
    if is_fresh and node["service"]["active"] and not has_raft(node["version"]):
        node["rehearsal"] = db.host.call("influxdb_rehearsal", **db.unit_options, config=node["config_path"])
    rollback_package: Facts = {}
    if not node["resume"]:
        rollback_package = packages.find_rollback_package(fleet, db.package, node["version"])
    http = (node["settings"] or {}).get("http", {})
    node["tls_files"] = [db.host.stat(http[name], follow=True) for name in ("certificate", "key") if http.get("https")]

    fleet.findings = node_findings(node, fleet.target_version, db.candidate, merged, rollback_package)
    fleet.config = config_summary(merged)
    if is_fresh and db.convert_shards and node.get("shards", {}).get("b1"):
        _check_converter(db)
    packages.check_installation(
        fleet,
        db.candidate,
        replaced=[node["config_path"]],
        resumes=bool(node["resume"]),
        directories=node.get("directories"),
        service=db.service,
        keep_unit=node.get("keeps_unit"),
    )
    if node["server"] and not node["resume"] and can_inspect(fleet.findings):
        data.check_data(db, trial_follows=not trial_refusal(node, fleet.target_version, {}, db.trial))
        plan_trial(db, fleet.target_version)
        if not db.tries:
            fleet.findings += data.query_deferred(db)
    if node["server"] and not node["resume"]:
        check_clients(db, fleet.target_version)


def _check_converter(db: InfluxDB) -> None:
    if db.tsm_program:
        problem = "" if db.host.stat(db.tsm_program)["stat"]["exists"] else f"{db.tsm_program} does not exist"
    else:
        programs = {posixpath.basename(path) for path in db.candidate.get("files", ())}
        problem = "the new package has no influx_tsm" if "influxd" in programs and "influx_tsm" not in programs else ""
    if problem:
        message = f"The b1 and bz1 shards cannot be converted: {problem}"
        remedy = "copy influx_tsm of 0.10.3, or of 0.12 to 1.8.6, to the node and set influxdb_tsm_program to its path"
        db.fleet.findings += [finding("shards-b1", "error", message, remedy)]


def _find_metastore_copies(db: InfluxDB) -> None:
    found = db.host.call(
        "ansible.builtin.find",
        paths=[posixpath.dirname(db.node["settings"]["meta_dir"]), db.fleet.state_dir],
        patterns=["raft.db*", "meta.db*", "meta.[0-9]*"],
        recurse=True,
        depth=6,
    )
    db.fleet.findings = with_copies(db.fleet.findings, found)


def _check_rollback(db: InfluxDB) -> None:
    """An unfinished change is rolled back without a check of its data and metadata: its node may be down."""
    fleet, last = db.fleet, db.fleet.recovery["last"]
    finished = last if db.rollback_is_staged else None
    if finished and has_raft(finished["source"]):
        _check_lost_metadata(db, finished)
    if finished and db.node["server"] and not db.restores:
        data.check_data(db)
        plan_trial(db, finished["source"])
    elif finished:
        why = "the snapshot replaces the current data" if db.restores else "the server does not respond"
        fleet.findings += trial_outcome({"msg": why, "reason": "unsupported"}, finished["source"], [], "auto")[
            "findings"
        ]
    fleet.findings += rollback_index_findings(db.node, fleet.recovery, fleet.direction, db.data_check)
    if finished:
        _preview_staging(db, finished, carry_back_config(db, finished))
        check_clients(db, finished["source"])
    if db.restores and (change := fleet.recovery["unfinished"] or last):
        snapshots = data.inspect_snapshots(db, fleet.backup_dir_of(change["id"]), check_restore=True)
        fleet.findings += restore_findings(snapshots, db.node)


def _preview_staging(db: InfluxDB, change: Change, merged: Facts) -> None:
    """A configuration that has to be rewritten exists only after staging."""
    version, config = change["source"], merged.get("same_as")
    package = preview.old_package(db, change, db.package, db.service)
    if package and config and (has_raft(version) or preview.starts(db, version, package, config, db.unit_options)):
        preview.service(db, change, {"version": version, "package": package, "config": config}, merged["announced"])


def _check_lost_metadata(db: InfluxDB, change: Change) -> None:
    """0.10 and 0.11 continue with the metadata from before the upgrade."""
    settings, directory = db.node["settings"], f"{db.fleet.backup_dir_of(change['id'])}/metastore"
    current = f"{settings['meta_dir']}/meta.db"
    if not db.host.stat(current)["stat"]["exists"]:
        db.fleet.findings += [
            unknown(
                "metastore-unchecked",
                f"which databases, users and shards a rollback to {change['source']} discards",
                f"{current} does not exist",
                "export what was created since the upgrade, then add metastore-unchecked to fleet_accept",
            )
        ]
        return
    backup = "{}/{attempt}/{file}".format(directory, **db.host.read_json(f"{directory}/verified.json"))
    before = db.host.call("influxdb_metastore_info", path=backup)
    now = db.host.call("influxdb_metastore_info", path=current)
    db.fleet.findings += metadata_loss_findings(before, now, change["source"], settings["requires_login"])

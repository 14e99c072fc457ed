# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the findings for an upgrade, a rollback or a recovery, without changing the node.

An upgrade gets a merge of its configuration, a test start of the running version, and checks of its packages, data and
clients. The rollback of a finished upgrade gets similar checks for the old version, and names what it would lose. In
either direction, an earlier change without a verdict is compared with its baseline.

An interrupted change gets no check of its data or clients, because its node may be down, and a server that does not
respond gets no check of its data. The new version itself first starts during staging.
"""

from __future__ import annotations

import posixpath
from collections.abc import Callable
from functools import partial

from ...._node import packages
from ...._node.checks import finding
from ...._plan.unknowns import can_inspect
from ...._records import Facts
from ...._records.node import Change
from ...._records.packages import PackageInfo, StagedPackage
from ..indexes import rollback_index_findings
from ..node import has_raft
from ..preflight import METASTORE_LOST, node_findings, with_copies
from ..scope import InfluxDB
from ..summaries import config_summary
from ..trial import trial_outcome
from ..verification import restore_findings
from . import data, lost_metadata, preview
from .clients import check_clients
from .plain_restart import check_restart
from .restart import compare_edited_config
from .service import carry_back_config, compare_unverified_change
from .trial import check_data_and_plan_trial, note_missing_trial

COPY_SEARCH_DEPTH = 6


def preflight(db: InfluxDB) -> None:
    """Set the findings for the run's direction."""
    fleet = db.fleet
    if fleet.direction == "restart":
        check_restart(db)
        return
    is_upgrade = fleet.direction == "upgrade"
    compare_edited_config(db)
    if is_upgrade and not fleet.is_at_target(db.node["version"]):
        _check_upgrade(db)
    elif is_upgrade or (fleet.direction == "rollback" and fleet.recovery["last"]):
        # Only the node's health: it runs the target already, or has an upgrade to roll back.
        fleet.findings = node_findings(
            db.node, fleet.target_version, db.candidate, merged={}, rollback_package={}, direction=fleet.direction
        )
        fleet.config = {}
    if fleet.has_finding(METASTORE_LOST):
        _find_metastore_copies(db)
    if not is_upgrade and db.node["settings"] is not None:
        _check_rollback(db)
    if db.unverified:
        compare_unverified_change(db)
    note_missing_trial(db)


def _check_upgrade(db: InfluxDB) -> None:
    fleet = db.fleet
    node = db.node.copy()  # the facts that only preflight needs are not published
    is_fresh = node["settings"] is not None and not node["resume"]

    merged: Facts = {"findings": []}
    if is_fresh and not node["installed_over_raft"] and "conffiles" in db.candidate:
        dest = db.staged_config if db.host.check_mode else None
        merged = db.host.attempt("influxdb_config", **db.merge_options(dest))
    node["tls_files"] = _stat_tls_files(db)

    node["rehearsal"] = {}
    if is_fresh and node["service"]["active"] and not has_raft(node["version"]):
        db.host.call_later(
            "influxdb_rehearsal",
            lambda result: node.update({"rehearsal": result}),
            **db.unit_options,
            config=node["config_path"],
        )
    find_rollback_package: Callable[[], PackageInfo | StagedPackage] = StagedPackage
    if not node["resume"]:
        find_rollback_package = packages.find_rollback_package_later(fleet, db.package, node["version"])
    record_installation = packages.check_installation_later(
        fleet,
        db.candidate,
        replaced=[node["config_path"]],
        resumes=bool(node["resume"]),
        directories=node.get("directories"),
        service=db.service,
        keep_unit=node.get("keeps_unit"),
    )
    db.host.flush()

    rollback_package = find_rollback_package()
    fleet.findings = node_findings(node, fleet.target_version, db.candidate, merged, rollback_package)
    if fleet.has_finding("metastore-cluster"):
        fleet.config = {}
        return
    fleet.config = config_summary(merged)
    if is_fresh and db.convert_shards and node.get("shards", {}).get("b1"):
        _check_converter(db)
    record_installation()
    if node["server"] and not node["resume"]:
        if can_inspect(fleet.findings):
            check_data_and_plan_trial(db, fleet.target_version, partial(data.check_data, db))
        check_clients(db, fleet.target_version)


def _stat_tls_files(db: InfluxDB) -> list[Facts]:
    """Return the results of stat for the certificate and the key, or [] without HTTPS."""
    settings = db.node["settings"] or {}
    http = settings.get("http", {})
    if not http.get("https"):
        return []
    return [db.host.stat(http["certificate"], follow=True), db.host.stat(http["key"], follow=True)]


def _check_converter(db: InfluxDB) -> None:
    """Add an error if influx_tsm is known to be missing."""
    if problem := _converter_problem(db):
        message = f"The b1 and bz1 shards cannot be converted: {problem}"
        remedy = "copy influx_tsm of 0.10.3, or of 0.12 to 1.8.6, to the node and set influxdb_tsm_program to its path"
        db.fleet.findings += [finding("shards-b1", "error", message, remedy)]


def _converter_problem(db: InfluxDB) -> str:
    if db.tsm_program:
        exists = db.host.stat(db.tsm_program)["stat"]["exists"]
        return "" if exists else f"{db.tsm_program} does not exist"
    programs = {posixpath.basename(path) for path in db.candidate.get("files", ())}
    # Without influxd among them, the package's files are not known. Staging then looks for the program.
    if "influxd" in programs and "influx_tsm" not in programs:
        return "the new package has no influx_tsm"
    return ""


def _find_metastore_copies(db: InfluxDB) -> None:
    """Search the node for copies of its lost metadata, and name them in the finding."""
    search = db.host.call(
        "ansible.builtin.find",
        paths=[posixpath.dirname(db.node["settings"]["meta_dir"]), db.fleet.state_dir],
        patterns=["raft.db*", "meta.db*", "meta.[0-9]*"],
        recurse=True,
        depth=COPY_SEARCH_DEPTH,
    )
    db.fleet.findings = with_copies(db.fleet.findings, search)


def _check_rollback(db: InfluxDB) -> None:
    """Add the findings for a rollback or a recovery."""
    fleet = db.fleet
    last = fleet.recovery["last"]
    if unfinished := fleet.recovery["unfinished"]:
        lost_metadata.check_unfinished(db, unfinished)
    # An unfinished change is rolled back without a check of its data: its node may be down.
    finished = last if db.rollback_is_staged else None
    if finished:
        _check_data_for_rollback(db, finished)
    fleet.findings += rollback_index_findings(db.node, fleet.recovery, fleet.direction, db.data_check)
    if finished:
        merged = carry_back_config(db, finished)
        _preview_staging(db, finished, merged)
        check_clients(db, finished["source"])

    if db.restores:
        change = fleet.recovery["unfinished"] or last
        if change:
            snapshots = data.inspect_snapshots(db, fleet.backup_dir_of(change["id"]), check_restore=True)
            fleet.findings += restore_findings(snapshots, db.node)


def _check_data_for_rollback(db: InfluxDB, change: Change) -> None:
    """Check the metadata and the data, and plan the trial of the old version or say why there is none."""
    old_version = change["source"]
    if has_raft(old_version):
        lost_metadata.check_finished(db, change)
    if db.node["server"] and not db.restores:
        check_data_and_plan_trial(db, old_version, partial(data.check_data, db))
        return
    reason = "the snapshot replaces the current data" if db.restores else "the server does not respond"
    # With the policy auto, the missing trial does not stop the rollback, whatever influxdb_trial says.
    outcome = trial_outcome({"msg": reason, "reason": "unsupported"}, old_version, accept=[], policy="auto")
    db.fleet.findings += outcome["findings"]


def _preview_staging(db: InfluxDB, change: Change, merged: Facts) -> None:
    """In check mode, add what staging would refuse. merged is the result of influxdb_config for the rollback."""
    version = change["source"]
    package = preview.old_package(db, change, db.package, db.service)
    # A configuration that has to be rewritten exists only after staging.
    config = merged.get("same_as")
    if not package or not config:
        return
    # 0.10 and 0.11 get no test start.
    if not has_raft(version) and not preview.starts(db, version, package, config, db.unit_options):
        return
    preview.service(db, change, {"version": version, "package": package, "config": config}, merged["announced"])

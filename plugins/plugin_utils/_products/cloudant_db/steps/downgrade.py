# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks and stages the downgrade of a CouchDB that was upgraded from outside. The rollback then makes the change.

An upgrade of ours keeps the formats that the old version reads. One from outside does not, so the files are tested.
"""

from __future__ import annotations

import json
import posixpath

from ...._node import downgrade
from ...._node.checks import finding
from ...._node.gates import require_no_blockers
from ...._records import Facts, Finding
from ...._records.couchdb import Trial
from ...._steps.modules import CLOUDANT_TRIAL
from .. import compatibility, erlang_gap, formats
from ..health import excused, of_cluster
from ..scope import CloudantDb


def select(db: CloudantDb) -> None:
    """End the detection: let a rollback undo an upgrade from outside, if the node needs that."""
    if not db.is_couchdb:
        return
    downgrade.note_support(db.fleet, "couchdb")
    if not db.fleet.downgrade_package:
        return
    obstacle = None
    if not db.node["server"]:
        message = f"The data and the password hashes cannot be checked: {db.node['api']['message']}"
        obstacle = (message, "start the server, and check cloudant_db_admin_user and cloudant_db_admin_password")
    downgrade.select(db.fleet, db.node, "couchdb", obstacle)
    if db.fleet.is_downgrade:
        db.candidate = db.fleet.packages["old"]


def check(db: CloudantDb) -> None:
    """Check that the old version can read the data, and work with the node's peers and design documents."""
    fleet = db.fleet
    old = db.checked_version
    files = db.config["files"]
    inspected = db.host.dry_run.call(CLOUDANT_TRIAL, **_trial_options(db))
    fleet.findings += formats.downgrade_setting_findings(files, old, db.node["running"])
    fleet.findings += trial_findings(inspected, old)
    designs = db.prediction.get("javascript")
    fleet.findings += compatibility.engine_findings(
        db.node["server"] or {}, files, db.candidate, old, designs, db.check_views
    )
    if db.has_peers:
        fleet.findings += erlang_gap.downgrade_findings(db.node, db.candidate, old)


def stage_downgrade(db: CloudantDb) -> None:
    """Stage both packages, record what the rollback expects of an upgrade, and try the old version."""
    fleet = db.fleet
    cluster = db.query_cluster(security=True)
    require_no_blockers(fleet, of_cluster(cluster, excused(db.node, db.host.hostvars)))
    notes = {
        "cluster.json": json.dumps(formats.record(cluster)),
        posixpath.join("files", db.etc_dir.lstrip("/"), "default.ini"): db.candidate.get("defaults") or "",
    }
    downgrade.begin(fleet, db.node, notes)
    if fleet.has_finding(downgrade.UNTRIED):  # it is accepted
        return
    old = db.checked_version
    unpacked_bytes = db.candidate.get("installed_size") or 0
    tried = db.host.call(
        CLOUDANT_TRIAL, **_trial_options(db), package=fleet.old_package["path"], package_bytes=unpacked_bytes
    )
    fleet.findings += trial_findings(tried, old)
    if "documents" in tried:
        fleet.staged_detail = f"trial of {old}: read {tried['documents']:,} documents in {tried['files']:,} files"


def _trial_options(db: CloudantDb) -> Facts:
    return {
        "version": db.checked_version,
        "running": db.node["running"],
        "etc_dir": db.etc_dir,
        "state_dir": db.fleet.state_dir,
    }


def trial_findings(trial: Trial, version: str) -> list[Finding]:
    """Return the findings for a result of cloudant_trial."""
    if trial["unreadable"]:
        return [formats.unreadable_finding(trial["unreadable"], version)]
    if "obstacle" in trial:
        return [downgrade.untried(version, trial["obstacle"])]
    if "problem" in trial:
        message = f"The trial of {version} on a clone of the data failed: {trial['problem']}"
        remedy = "fix the cause, which the real start would probably meet too; or add trial-failed to fleet_accept"
        return [finding("trial-failed", "blocker", message, remedy, subjects=[])]
    return []

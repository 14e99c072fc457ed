# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what a return to 0.10 or 0.11 loses, because they continue with the metadata from before the upgrade.

Only files are read, so the server may be down. Any loss needs a decision, so it also rules out an automatic rollback.
"""

from __future__ import annotations

from .....module_utils._errors import FleetError, problem_of
from .....module_utils._evidence import unknown
from .....module_utils._influxdb.metastore.effects import MIGRATION_STEP, is_blank
from ...._records import Finding
from ...._records.node import Change
from ..node import has_raft
from ..rollback import metadata_loss_findings
from ..scope import InfluxDB

WAYS_ON = "Fix the cause and run again, or run dbfleet.upgrade.rollback, whose plan names what must be accepted."


def check_finished(db: InfluxDB, change: Change) -> None:
    """Add the findings for the rollback of a finished upgrade."""
    if _has_meta_db(db):
        db.fleet.findings += _losses(db, change["id"], change["source"])
    else:
        db.fleet.findings += [_unchecked(db, change["source"], f"{_meta_db(db)} does not exist")]


def check_unfinished(db: InfluxDB, change: Change) -> None:
    """Add the findings for undoing an unfinished upgrade, whose new version may have served."""
    if not has_raft(change["source"]):
        return
    swap = db.node["state"]["swap"] or {}
    has_rollback_begun = swap.get("state") == "restored"  # so the decision was made
    if has_rollback_begun or not _has_meta_db(db):
        return
    try:
        db.fleet.findings += _losses(db, change["id"], change["source"])
    except FleetError as error:
        if swap.get("step") != MIGRATION_STEP:  # a migration that was cut off leaves half a file
            db.fleet.findings += [_unchecked(db, change["source"], problem_of(error))]


def rollback_objection(db: InfluxDB) -> str:
    """Return why a failed upgrade is not rolled back automatically, or ""."""
    plan = db.fleet.plan_node
    if not has_raft(plan.get("from", "")):
        return ""
    try:
        if not _has_meta_db(db):
            return ""
        losses = _losses(db, plan["backup_id"], plan["from"])
    except FleetError as error:
        if not db.fleet.swap.get("served_by_new", True):  # a swap without a result may have got that far
            return ""
        losses = [_unchecked(db, plan["from"], problem_of(error))]
    if not losses:
        return ""
    return f"There is no automatic rollback. {losses[0]['message']}. {WAYS_ON}"


def _meta_db(db: InfluxDB) -> str:
    return f"{db.node['settings']['meta_dir']}/meta.db"


def _has_meta_db(db: InfluxDB) -> bool:
    return bool(db.host.stat(_meta_db(db))["stat"]["exists"])


def _losses(db: InfluxDB, change_id: str, old_version: str) -> list[Finding]:
    directory = f"{db.fleet.backup_dir_of(change_id)}/metastore"
    note = db.host.read_json(f"{directory}/verified.json")
    before = db.host.call("influxdb_metastore_info", path=f"{directory}/{note['attempt']}/{note['file']}")
    now = db.host.call("influxdb_metastore_info", path=_meta_db(db))
    if is_blank(now) and now["cluster_id"] != before["cluster_id"]:  # the new version started without its metadata
        return []
    return metadata_loss_findings(before, now, old_version, db.node["settings"]["requires_login"])


def _unchecked(db: InfluxDB, old_version: str, cause: str) -> Finding:
    gap: Finding = unknown(
        "metastore-unchecked",
        f"which databases, users and shards a rollback to {old_version} discards",
        cause,
        "export what was created since the upgrade, then add metastore-unchecked to fleet_accept",
        subjects=[_meta_db(db)],
    )
    return gap

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the findings for the rollback or recovery of a change to 2.x, without changing the node.

It names the objects that the rollback loses and the logins that it makes valid again. If the metadata cannot be read,
that is an error, or a blocker where the snapshot replaces it; only an interrupted change continues regardless, because
it must be able to end. A rollback to 1.x also names the settings of 2.x that it undoes.

A server that is down or hangs is a reason to roll back, so that does not stop the run: its data is listed under "Not
checked". An unfinished change gets no check of its data or clients.
"""

from __future__ import annotations

import posixpath
from functools import partial

from .....module_utils._errors import FleetError, error_in, problem_of
from .....module_utils._evidence import not_checked, unknown
from ...._node.checks import finding, of_restart
from ...._plan.unknowns import can_inspect
from ...._records import Facts, Finding
from ...._records.change import Service
from ...._records.influxdb import ChangeInfo
from ...._records.node import Change
from ...._steps.modules import INFLUXDB2_CHANGE_INFO, NODE_SERVICE
from ...._toml import slurp_text
from ...influxdb.checks import check
from ...influxdb.settings import settings as v1_settings
from ...influxdb.steps import preview
from ...influxdb.steps.clients import check_clients
from ...influxdb.steps.data import inspect_snapshots
from ...influxdb.steps.service import service_options
from ...influxdb.steps.trial import check_data_and_plan_trial
from ...influxdb.verification import restore_findings
from .. import checks, conversion, estimates, replications
from ..scope import InfluxDB2
from .data import check_data


def check_rollback(db: InfluxDB2) -> None:
    """Set the findings for the change that this run undoes, if there is one."""
    fleet = db.fleet
    node = db.node
    change = fleet.recovery["unfinished"]
    if not change and fleet.direction == "rollback":
        change = fleet.recovery["last"]
    if not change:
        fleet.findings = []
        return
    if not node["settings"]:
        fleet.findings = check(node, node["version"], ("config",))
        return

    if not node["resume"]:
        fleet.findings = [
            *of_restart(node["service"], node.get("pending", ()), node.get("pending_subjects", ())),
            *check(node, node["version"], ("process",)),
        ]
    if db.is_v2:
        losses = _check_losses(db, change)
        # An unfinished change is rolled back without a check of its data: its node may be down.
        if db.rollback_is_staged:
            _check_finished_change(db, change, losses.get("edited", []))
        fleet.findings += estimates.stop_findings(node["server"])
    if db.restores:
        _check_restore(db, change)


def _check_losses(db: InfluxDB2, change: Change) -> ChangeInfo:
    """Add the findings for the metadata that the rollback loses. Return the result of influxdb2_change_info."""
    # The module may fail: damaged metadata can be the reason for the rollback.
    losses = db.host.attempt(
        INFLUXDB2_CHANGE_INFO,
        **db.directories,
        backup_dir=db.fleet.backup_dir_of(change["id"]),
        restore=db.restores,
        downgrade_to=change["source"] if db.fleet.is_downgrade else None,
        token=db.token or None,
    )
    if "lost" in losses:
        db.lost = losses["lost"]
        if db.fleet.is_downgrade:
            db.fleet.findings += checks.lost_token_findings(losses, change["source"], db.node["config_path"])
        else:
            db.fleet.findings += checks.loss_findings(losses, change["source"])
    else:
        db.fleet.findings += [_unknown_losses(db, error_in(losses))]
    return losses


def _unknown_losses(db: InfluxDB2, error: FleetError) -> Finding:
    """Return the finding for metadata that could not be compared with that from before the upgrade."""
    question = "which objects the rollback loses, and which logins it makes valid again"
    cause = problem_of(error)
    if db.node["resume"]:  # an interrupted change must be able to end
        return not_checked(question, cause)
    if error.remedy:  # the snapshot does not help then
        return finding("metadata-unreadable", "error", cause, error.remedy)
    if db.fleet.is_downgrade:
        return finding("metadata-unreadable", "error", cause, "return to a full backup with dbfleet.upgrade.restore")
    if db.restores:
        remedy = "add metadata-unchecked to fleet_accept, and afterwards revoke again what you have revoked since the upgrade"
        return unknown("metadata-unchecked", question, cause, remedy, subjects=["rollback"])
    remedy = "set influxdb_rollback_data to snapshot, which returns to the data from before the upgrade"
    return finding("metadata-unreadable", "error", cause, remedy)


def _check_finished_change(db: InfluxDB2, change: Change, edited_files: list[str]) -> None:
    """Check the server, the old version, the data and the clients. edited_files: those of 2.x, since a conversion."""
    fleet = db.fleet
    node = db.node
    old_version = change["source"]
    fleet.findings += checks.storage_findings(node)
    # A server that is down or hangs is a reason to roll back.
    fleet.findings += [entry for entry in checks.api_findings(node, "blocker") if entry["id"] != "api-unreachable"]

    requires_login = True  # every 2.x does
    if db.converts:
        requires_login = _v1_requires_login(db, change)
        fleet.findings += conversion.start_findings(node["custom_start_files"], old_version)
        lost_settings = _settings_since_conversion(db, change, edited_files)
        db.lost_settings = list(lost_settings.values())
        fleet.findings += conversion.rollback_findings(requires_login, lost_settings)
    elif not db.restores:
        fleet.findings += checks.metadata_findings(node, old_version)
        fleet.findings += replications.queue_findings(node["server"], node["version"], old_version)

    if not node["server"]:
        fleet.findings += [not_checked("the data and the metadata before the rollback", "the server does not respond")]
    elif not db.restores and can_inspect(fleet.findings):
        if db.converts:
            check_data(db, trial_follows=False)
        else:
            check_data_and_plan_trial(db, old_version, partial(check_data, db))
    check_clients(db, old_version, requires_login=requires_login)
    if db.converts:
        _note_series_limits(db)
        _estimate_rollback_to_1x(db)
    _preview_staging(db, change)


def _v1_requires_login(db: InfluxDB2, change: Change) -> bool:
    """Return whether 1.x required a login at the conversion, or its configuration does now."""
    old = db.servers["old"]
    if old["settings"]["requires_login"]:
        return True
    # The operator may have turned authentication on for the rollback.
    path = old["config_path"]
    text = slurp_text(db.host.slurp(path), path)
    settings = v1_settings(text, environment={}, version=change["source"], what=path)
    return bool(settings["requires_login"])


def _settings_since_conversion(db: InfluxDB2, change: Change, edited_files: list[str]) -> dict[str, str]:
    """Describe by subject how the service differs from the conversion's. Without the settings, name the edited files."""
    comparison: Service = {}
    if db.node["server"]:  # only a running server shows which settings differ
        options = service_options(db, "compared", db.fleet.backup_dir_of(change["id"]))
        comparison = db.host.dry_run.attempt(NODE_SERVICE, **options)
    texts = {}
    for subject, difference in zip(comparison.get("change_subjects", ()), comparison.get("changes", ()), strict=True):
        # Access without credentials follows from the settings, or from the version.
        if difference["status"] != "announced" and difference.get("kind") not in ("anonymous", "answers"):
            texts[subject] = difference["text"]
    if "settings" in comparison.get("compared", ()):
        return texts
    cause = "the settings of 2.x could not be compared with the conversion's; only its files were"
    db.fleet.findings += [not_checked("which settings the rollback undoes", cause)]
    return texts | {path: f"{path} was edited" for path in edited_files}


def _note_series_limits(db: InfluxDB2) -> None:
    """List under "Not checked" that the series written under 2.x may exceed the limits of 1.x."""
    old = db.servers["old"]
    # Only the index inmem enforces them, and the snapshot has no series of 2.x.
    if db.restores or old["settings"]["index_version"] != "inmem":
        return
    if "series_limits" in old:
        # This is the sum over all shards, so no database has more series, and no tag more values.
        series = db.data_check.get("size", {}).get("series", float("inf"))
        if all(series < limit for limit in old["series_limits"]):
            return
    question = "whether the data has outgrown max-series-per-database or max-values-per-tag of 1.x"
    cause = f"2.x has no such limits. If 1.x refuses new series, set both to 0 in {old['config_path']} and restart it"
    db.fleet.findings += [not_checked(question, cause)]


def _estimate_rollback_to_1x(db: InfluxDB2) -> None:
    old = db.servers["old"]
    size_at_conversion = old.get("size", {})
    size_now = estimates.size_of(db.data_check, size_at_conversion.get("databases", 1))
    db.fleet.findings += estimates.rollback_findings(size_at_conversion, size_now, old["settings"]["index_version"])


def _preview_staging(db: InfluxDB2, change: Change) -> None:
    """In check mode, add what staging would refuse."""
    old = db.servers["old"]
    service = None if db.converts else db.service
    package = preview.old_package(db, change, old["package"], service)
    if not package:
        return
    if db.converts:
        preview.starts(db, change["source"], package, old["config_path"], unit_of_1x(db))
    else:
        preview.service(db, change, {"package": package}, db.servers["announced"])


def unit_of_1x(db: InfluxDB2) -> Facts:
    """Return the options for a test start of 1.x while 2.x is installed."""
    return {**db.unit_options, "environment_files": [f"/etc/default/{db.service}"]}


def _check_restore(db: InfluxDB2, change: Change) -> None:
    """Add the findings for a rollback that returns to the data from before the upgrade."""
    if db.converts:
        db.fleet.findings += [_restore_of_1x(db, change)]
    else:
        snapshots = inspect_snapshots(db, db.fleet.backup_dir_of(change["id"]), check_restore=True)
        db.fleet.findings += restore_findings(snapshots, db.node)


def _restore_of_1x(db: InfluxDB2, change: Change) -> Finding:
    """Return the warning that 1.x starts without the writes under 2.x, or an error if it has them already."""
    if not db.is_v2 and not db.node["resume"]:
        message = f"The rollback to {change['source']} has already carried the later writes into its directories"
        return finding("snapshot-unusable", "error", message, "set influxdb_rollback_data to keep")
    engine = posixpath.dirname(db.servers["new"]["settings"]["data_dir"])
    message = (
        f"{change['source']} starts on its directories as it left them. That leaves out every write, delete and metadata change under"
        f" 2.x, whose data is moved to {engine}/data.dbfleet-newer-N, and WAL and metadata likewise"
    )
    remedy = "to keep the later points, set influxdb_rollback_data to keep"
    return finding("snapshot-restore", "warning", message, remedy)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the findings for a change to 2.x, a rollback or a recovery, without changing the node."""

from __future__ import annotations

import posixpath

from .....module_utils._errors import problem_of, split_remedy
from .....module_utils._evidence import not_checked, unknown
from ...._node import packages
from ...._node.checks import finding, of_restart
from ...._node.installation import of_repositories
from ...._plan.path import Path
from ...._plan.resolve import resolve
from ...._plan.unknowns import can_inspect
from ...._records import Change, Facts, Finding
from ...._toml import mask, slurp_text
from ...influxdb.checks import check
from ...influxdb.estimates import upgrade as upgrade_estimate
from ...influxdb.preflight import resumable, rollback_source
from ...influxdb.settings import settings as v1_settings
from ...influxdb.steps import data, preview
from ...influxdb.steps.clients import check_clients
from ...influxdb.steps.restart import compare_edited_config
from ...influxdb.steps.service import observe_service, service_options
from ...influxdb.steps.trial import note_missing_trial, plan_trial
from ...influxdb.summaries import config_summary
from ...influxdb.verification import paths_of, restore_findings
from .. import checks, conversion, estimates
from ..scope import PACKAGE, InfluxDB2

HEALTH = ("service", "process", "config")
V1_SUBJECTS = ("shards", "metastore", "database")
"""Id prefixes of the checks of the role influxdb: those for any node, and the further ones for a node that runs 1.x."""
HASHING = {"kind": "settings", "name": "use-hashed-tokens"}
"""Versions before 2.8 ignore this setting."""
SPACE_REMEDY = (
    "free disk space; or add snapshot-space to fleet_accept and run dbfleet.upgrade.cleanup right after the change"
)
"""2.x cannot be verified by query instead."""


def preflight(db: InfluxDB2) -> None:
    compare_edited_config(db)
    fleet, node = db.fleet, db.node
    if fleet.direction != "upgrade":
        _check_rollback(db)
    elif node["resume"]:
        fleet.findings = resumable(node["resume"], fleet.target_version)
        packages.check_installation(fleet, db.candidate, resumes=True, succeeds=db.package)
    elif not node["settings"] or not _has_change(db):
        fleet.findings = [*_health(db), *checks.metadata_findings(node, node["version"], "warning")]
    else:
        _check_upgrade(db)
    if db.unverified:
        observe_service(db, "compared", fleet.backup_dir_of(db.unverified["id"]), clients=None)
        fleet.findings += fleet.service["findings"]
        data.compare_earlier_change(db)
    note_missing_trial(db)


def _has_change(db: InfluxDB2) -> bool:
    """Without a path, the planner refuses the node."""
    return "revision" in db.fleet.node or isinstance(
        resolve("influxdb", db.node["version"], db.fleet.target_version), Path
    )


def _health(db: InfluxDB2) -> list[Finding]:
    node, target = db.node, db.fleet.target_version
    if node["package"]["name"] != PACKAGE:
        return check(node, target, (*HEALTH, "api"))
    findings = [*checks.health_findings(check(node, target, HEALTH)), *checks.api_findings(node)]
    if node["settings"]:
        findings += checks.storage_findings(node)
    return findings


def _check_upgrade(db: InfluxDB2) -> None:
    fleet, node = db.fleet, db.node
    old = {"package": node["package"]["name"], "config_path": node["config_path"], "settings": node["settings"]}
    db.servers = {"old": old, "new": {**old, "package": PACKAGE}, "announced": [HASHING]}
    known = node.copy()
    known["rollback"] = rollback_source(node, packages.find_rollback_package(fleet, old["package"], node["version"]))
    subjects = ["package", "ownership", "rollback"]
    if node.get("other_bolt"):  # the configured directories need not exist then
        subjects.remove("ownership")
    if not db.is_v2:
        subjects += V1_SUBJECTS
    fleet.findings = [
        *of_repositories(db.candidate),
        *of_restart(node["service"], node.get("pending", ())),
        *_health(db),
        *checks.metadata_findings(node, fleet.target_version),
        *check(known, fleet.target_version, tuple(subjects)),
        *checks.option_findings(db.backup, db.verify_method),
    ]
    if db.is_v2:
        fleet.findings += checks.config_findings(node)
    found: Facts = {}
    if db.converts:
        found = _check_conversion(db)
    packages.check_installation(
        fleet,
        db.candidate,
        replaced=list(db.staged_files),
        directories=["/var/lib/influxdb", "/var/log/influxdb", *paths_of(node["settings"]).values()],
        succeeds=db.package if db.converts else "",
        service=None if db.converts else db.service,
    )
    if node["server"] and can_inspect(fleet.findings):
        _check_data(db)
        plan_trial(db, fleet.target_version)
    if node["server"]:
        check_clients(db, fleet.target_version, org=db.org, buckets=found.get("buckets", {}))
    if found:
        unused = conversion.access_findings(found["observation"], fleet.usage)
        fleet.findings += [one for one in unused if one["severity"] == "blocker" or not fleet.has_finding(one["id"])]
        _check_passwords(db, found)


def _check_passwords(db: InfluxDB2, found: Facts) -> None:
    """The remedy of anonymous-clients creates users. Whoever accepts only that finding has chosen tokens instead."""
    fleet = db.fleet
    uses_tokens = "anonymous-clients" in fleet.accept and "passwords-short" not in fleet.accept
    is_blocked = any((one["id"], one["severity"]) == ("anonymous-clients", "blocker") for one in fleet.findings)
    fleet.findings += conversion.password_findings(
        found, fleet.target_version, db.admin_user, is_blocked and not uses_tokens
    )


def _check_data(db: InfluxDB2) -> None:
    fleet = db.fleet
    data.check_data(db)
    ignored = ("snapshot-none", "estimate") if db.converts else ("snapshot-none",)
    kept = [entry for entry in fleet.findings if entry["id"] not in ignored]
    fleet.findings = [{**entry, "remedy": SPACE_REMEDY} if entry["id"] == "snapshot-space" else entry for entry in kept]
    if not db.is_v2:
        _estimate_conversion(db)
        _require(db, "field-conflict")  # every index is rebuilt
    if not db.data_check["snapshot"]["fits"] and fleet.direction == "upgrade":
        fleet.findings += [
            checks.snapshot_required(
                f"{db.data_check['snapshot']['path']} has too little disk space for it", "free some"
            )
        ]


def _estimate_conversion(db: InfluxDB2) -> None:
    """The size is saved for a rollback that does not check the data."""
    if size := estimates.size_of(db.data_check, len(db.node["server"]["metadata"]["databases"])):
        db.servers = {**db.servers, "old": {**db.servers["old"], "size": size}}
        db.fleet.findings += upgrade_estimate(db.data_check, estimates.conversion(size))


def _require(db: InfluxDB2, id_: str) -> None:
    """Make a finding an error."""
    db.fleet.findings = [{**one, "severity": "error"} if one["id"] == id_ else one for one in db.fleet.findings]


def _check_conversion(db: InfluxDB2) -> Facts:
    """Return the result of plan_conversion."""
    fleet = db.fleet
    _require(db, "rollback-none")
    fleet.findings += conversion.start_findings(db.node["custom_start_files"], fleet.target_version)
    if not (found := plan_conversion(db)):
        return {}
    fleet.findings += conversion.service_findings(found)
    fleet.findings += conversion.setting_findings(found)
    present = db.host.slurp(checks.CONFIG_PATH)
    before = slurp_text(present, checks.CONFIG_PATH) if "content" in present else ""
    after = db.staged_files[checks.CONFIG_PATH]
    fleet.findings += conversion.replaced_findings(before, after)
    diff = {
        "before": mask(before),
        "after": after,
        **dict.fromkeys(("before_header", "after_header"), checks.CONFIG_PATH),
    }
    fleet.config = config_summary(
        {"diff": diff, **dict.fromkeys(("carried", "renamed", "dropped", "unchanged_defaults_that_change"), ())}
    )
    return found


def plan_conversion(db: InfluxDB2) -> Facts:
    """Decide the paths and files of 2.x, and add their findings. Return the result of influxdb2_change_info, or {} if 1.x is down."""
    fleet, node = db.fleet, db.node
    fleet.findings += conversion.setup_findings(db.token, db.org, db.admin_user, db.admin_password, db.v2_dir)
    if not node["server"]:
        return {}
    paths = conversion.v2_paths(node["settings"]["data_dir"], db.v2_dir)
    engine = {f"{part}_dir": posixpath.join(paths["engine-path"], part) for part in ("data", "wal")}
    source = {
        **db.directories,
        **db.local_options,
        **db.service_names,
    }
    found = db.host.call(
        "influxdb2_change_info", bolt_path=paths["bolt-path"], sqlite_path=paths["sqlite-path"], **engine, source=source
    )
    values, settings = conversion.new_server(paths, found["observation"])
    announced = [{"kind": "settings", "name": name, "after": value} for name, value in paths.items()]
    db.servers = {
        **db.servers,
        "new": {"package": PACKAGE, "config_path": checks.CONFIG_PATH, "settings": settings},
        "announced": announced,
    }
    db.staged_files = conversion.files(values, found["runtime"])
    fleet.findings += conversion.place_findings(found, paths)
    fleet.findings += conversion.override_findings(found["overrides"], values)
    return found


def _check_rollback(db: InfluxDB2) -> None:
    """An unfinished change is rolled back without a check of its data: its node may be down."""
    fleet, node = db.fleet, db.node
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
            *of_restart(node["service"], node.get("pending", ())),
            *check(node, node["version"], ("process",)),
        ]
    if db.is_v2:
        losses = _check_losses(db, change)
        if db.rollback_is_staged:
            _check_finished(db, change, losses.get("edited", []))
    if db.restores and not db.converts:
        fleet.findings += restore_findings(
            data.inspect_snapshots(db, fleet.backup_dir_of(change["id"]), check_restore=True), node
        )
    elif db.restores:
        fleet.findings += [_without_later_writes(db, change)]


def _check_losses(db: InfluxDB2, change: Change) -> Facts:
    """Return the result of influxdb2_change_info. Damaged metadata may be the reason for the rollback."""
    options = {"backup_dir": db.fleet.backup_dir_of(change["id"]), "restore": db.restores, "token": db.token or None}
    losses = db.host.attempt("influxdb2_change_info", **db.directories, **options)
    if "lost" in losses:
        db.lost = losses["lost"]
        db.fleet.findings += checks.loss_findings(losses, change["source"])
        return losses
    question, cause = (
        "which objects the rollback loses, and which logins it makes valid again",
        problem_of(losses["msg"]),
    )
    if db.node["resume"]:  # an interrupted change must be able to end
        db.fleet.findings += [not_checked(question, cause)]
    elif own_remedy := split_remedy(losses["msg"])[1]:  # the snapshot does not help then
        db.fleet.findings += [finding("metadata-unreadable", "error", cause, own_remedy)]
    elif db.restores:
        remedy = "add metadata-unchecked to fleet_accept, and afterwards revoke again what you have revoked since the upgrade"
        db.fleet.findings += [unknown("metadata-unchecked", question, cause, remedy)]
    else:
        remedy = "set influxdb_rollback_data to snapshot, which returns to the data from before the upgrade"
        db.fleet.findings += [finding("metadata-unreadable", "error", cause, remedy)]
    return losses


def _check_finished(db: InfluxDB2, change: Change, edited: list[str]) -> None:
    """A server that is down or hangs is a reason to roll back."""
    fleet, node = db.fleet, db.node
    fleet.findings += checks.storage_findings(node)
    fleet.findings += [one for one in checks.api_findings(node, "blocker") if one["id"] != "api-unreachable"]
    requires_login = not db.converts or _requires_login(db, change)
    if db.converts:
        fleet.findings += conversion.start_findings(node["custom_start_files"], change["source"])
        db.lost_settings = _settings_since(db, change, edited)
        fleet.findings += conversion.rollback_findings(requires_login, db.lost_settings)
        _note_series_limits(db)
    elif not db.restores:
        fleet.findings += checks.metadata_findings(node, change["source"])
    if not node["server"]:
        fleet.findings += [not_checked("the data and the metadata before the rollback", "the server does not respond")]
    if node["server"] and not db.restores and can_inspect(fleet.findings):
        _check_data(db)
        if not db.converts:
            plan_trial(db, change["source"])
    check_clients(db, change["source"], requires_login=requires_login)
    if db.converts:
        then = db.servers["old"].get("size", {})
        now = estimates.size_of(db.data_check, then.get("databases", 1))
        fleet.findings += estimates.rollback(then, now, db.servers["old"]["settings"]["index_version"])
    _preview_staging(db, change)


def _note_series_limits(db: InfluxDB2) -> None:
    """List under "Not checked" that the series written under 2.x may exceed the limits of 1.x."""
    old = db.servers["old"]
    # Only the index inmem enforces them, and the snapshot has no series of 2.x.
    if db.restores or old["settings"]["index_version"] != "inmem":
        return
    question = "whether the data has outgrown max-series-per-database or max-values-per-tag of 1.x"
    cause = f"2.x has no such limits. If 1.x refuses new series, set both to 0 in {old['config_path']} and restart it"
    db.fleet.findings += [not_checked(question, cause)]


def _preview_staging(db: InfluxDB2, change: Change) -> None:
    old = db.servers["old"]
    package = preview.old_package(db, change, old["package"], None if db.converts else db.service)
    if package and db.converts:
        preview.starts(db, change["source"], package, old["config_path"], unit_of_1x(db))
    elif package:
        preview.service(db, change, {"package": package}, db.servers["announced"])


def unit_of_1x(db: InfluxDB2) -> Facts:
    """Return the options for a test start of 1.x while 2.x is installed."""
    return {**db.unit_options, "environment_files": [f"/etc/default/{db.service}"]}


def _requires_login(db: InfluxDB2, change: Change) -> bool:
    """The operator may have turned authentication on for the rollback."""
    old = db.servers["old"]
    if old["settings"]["requires_login"]:
        return True
    text = slurp_text(db.host.slurp(old["config_path"]), old["config_path"])
    return bool(v1_settings(text, {}, change["source"], old["config_path"])["requires_login"])


def _settings_since(db: InfluxDB2, change: Change, edited: list[str]) -> list[str]:
    """Only a running server shows which settings differ. Access without credentials follows from them, or from the version."""
    service: Facts = {}
    if db.node["server"]:
        options = service_options(db, "compared", db.fleet.backup_dir_of(change["id"]))
        service = db.host.dry_run.attempt("node_service", **options)
    changes = [
        change["text"]
        for change in service.get("changes", ())
        if change["status"] != "announced" and change.get("kind") not in ("anonymous", "answers")
    ]
    if "settings" in service.get("compared", ()):
        return changes
    cause = "the settings of 2.x could not be compared with the conversion's; only its files were"
    db.fleet.findings += [not_checked("which settings the rollback undoes", cause)]
    return changes + [f"{path} was edited" for path in edited]


def _without_later_writes(db: InfluxDB2, change: Change) -> Finding:
    if not db.is_v2 and not db.node["resume"]:
        message = f"The rollback to {change['source']} has already carried the later writes into its directories"
        return finding("snapshot-unusable", "error", message, "set influxdb_rollback_data to keep")
    engine = posixpath.dirname(db.servers["new"]["settings"]["data_dir"])
    message = (
        f"{change['source']} starts on its directories as it left them. That leaves out every write, delete and metadata change under"
        f" 2.x, whose data is moved to {engine}/data.dbfleet-newer-N, and WAL and metadata likewise"
    )
    return finding(
        "snapshot-restore", "warning", message, "to keep the later points, set influxdb_rollback_data to keep"
    )

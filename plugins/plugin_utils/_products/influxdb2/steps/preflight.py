# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the findings for a change to 2.x, without changing the node. A rollback's are in rollback_preflight.py.

An upgrade gets checks of the service, the packages, the metadata, the data and the clients. A conversion from 1.x also
plans the paths and files of 2.x, and names what 2.x will no longer do; it cannot do without a rollback package. Both
set db.servers, on which the later steps rely.

A node without a change gets only health checks, and an interrupted change only those of its target and installation. A
server that does not respond gets no check of its data or clients, and no plan of its conversion.
"""

from __future__ import annotations

import posixpath
from functools import partial

from ...._node import packages
from ...._node.checks import of_restart
from ...._node.installation import of_repositories
from ...._plan.path import Path
from ...._plan.resolve import resolve
from ...._plan.unknowns import can_inspect
from ...._records import Finding
from ...._records.influxdb import ChangeInfo
from ...._steps.modules import INFLUXDB2_CHANGE_INFO
from ...._toml import mask, slurp_text
from ...influxdb.checks import check
from ...influxdb.preflight import resumable, rollback_source
from ...influxdb.steps.clients import check_clients
from ...influxdb.steps.plain_restart import check_server
from ...influxdb.steps.restart import compare_edited_config
from ...influxdb.steps.service import compare_unverified_change
from ...influxdb.steps.trial import check_data_and_plan_trial, note_missing_trial
from ...influxdb.summaries import config_summary
from ...influxdb.verification import paths_of
from .. import checks, conversion, estimates, replications
from ..node import TOKEN_HASHING
from ..scope import PACKAGE, InfluxDB2
from . import tasks
from .data import check_data, make_error
from .rollback_preflight import check_rollback

HEALTH_SUBJECTS = ("service", "process", "config")
"""Id prefixes of the checks of the role influxdb that apply to any node."""
V1_SUBJECTS = ("shards", "metastore", "database")
"""Id prefixes of its further checks for a node that runs 1.x."""


def preflight(db: InfluxDB2) -> None:
    """Set the findings for the run's direction."""
    fleet = db.fleet
    if fleet.direction == "restart":
        _check_restart(db)
        return
    compare_edited_config(db)
    node = db.node
    if fleet.direction != "upgrade":
        check_rollback(db)
    elif node["resume"]:
        fleet.findings = resumable(node["resume"], fleet.target_version)
        packages.check_installation(fleet, db.candidate, resumes=True, succeeds=db.package)
    elif not node["settings"] or not _has_change(db):
        fleet.findings = [*_health_findings(db), *checks.metadata_findings(node, node["version"], "warning")]
    else:
        _check_upgrade(db)
    if db.unverified:
        compare_unverified_change(db)
    note_missing_trial(db)


def _check_restart(db: InfluxDB2) -> None:
    node = db.node
    server = {"package": node["package"]["name"], "config_path": node["config_path"], "settings": node["settings"]}
    db.servers = {"old": server, "new": server, "announced": []}
    check_server(db, _health_findings(db), partial(_check_data_for_restart, db))


def _check_data_for_restart(db: InfluxDB2) -> None:
    db.fleet.findings += checks.metadata_findings(db.node, db.node["version"])
    db.fleet.findings += checks.option_findings("metadata", db.verify_method)
    check_data(db, trial_follows=False)


def _has_change(db: InfluxDB2) -> bool:
    """Return whether the node gets a new package revision, or has a path to the target version."""
    if "revision" in db.fleet.node:
        return True
    # Without a path, the planner refuses the node.
    resolved = resolve("influxdb", db.node["version"], db.fleet.target_version)
    return isinstance(resolved, Path)


def _health_findings(db: InfluxDB2) -> list[Finding]:
    """Return the findings about the service, the configuration and the API of the installed version."""
    node = db.node
    target = db.fleet.target_version
    if node["package"]["name"] != PACKAGE:
        return check(node, target, (*HEALTH_SUBJECTS, "api"))
    findings = checks.health_findings(check(node, target, HEALTH_SUBJECTS))
    findings += checks.api_findings(node)
    if node["settings"]:
        findings += checks.storage_findings(node)
    return findings


def _check_upgrade(db: InfluxDB2) -> None:
    fleet = db.fleet
    node = db.node
    old = {"package": node["package"]["name"], "config_path": node["config_path"], "settings": node["settings"]}
    db.servers = {"old": old, "new": {**old, "package": PACKAGE}, "announced": [TOKEN_HASHING]}
    _check_node(db)
    change_info: ChangeInfo = {}
    if db.converts:
        change_info = _check_conversion(db)
    packages.check_installation(
        fleet,
        db.candidate,
        replaced=list(db.staged_files),
        directories=["/var/lib/influxdb", "/var/log/influxdb", *paths_of(node["settings"]).values()],
        succeeds=db.package if db.converts else "",
        service=None if db.converts else db.service,
    )
    if node["server"]:
        if can_inspect(fleet.findings):
            check_data_and_plan_trial(db, fleet.target_version, partial(check_data, db))
        check_clients(db, fleet.target_version, org=db.org, buckets=change_info.get("buckets", {}))
    if change_info:
        tasks.check_translations(db)
        _check_access(db, change_info)
        _check_passwords(db, change_info)


def _check_node(db: InfluxDB2) -> None:
    """Set the findings about the installed version, its rollback package and the role's variables."""
    fleet = db.fleet
    node = db.node
    rollback_package = packages.find_rollback_package(fleet, node["package"]["name"], node["version"])
    node_with_rollback = node.copy()
    node_with_rollback["rollback"] = rollback_source(node, rollback_package)
    subjects = ["package", "rollback"]
    if not node.get("other_bolt"):  # otherwise the configured directories need not exist
        subjects.append("ownership")
    if not db.is_v2:
        subjects += V1_SUBJECTS
    fleet.findings = [
        *of_repositories(db.candidate),
        *of_restart(node["service"], node.get("pending", ()), node.get("pending_subjects", ())),
        *_health_findings(db),
        *checks.metadata_findings(node, fleet.target_version),
        *estimates.stop_findings(node["server"]),
        *check(node_with_rollback, fleet.target_version, subjects),
        *checks.option_findings(db.backup, db.verify_method),
    ]
    if db.is_v2:
        fleet.findings += checks.config_findings(node)
        if checks.needs_placeholder(node):
            db.staged_files = {checks.CONFIG_PATH: checks.PLACEHOLDER}
        fleet.findings += replications.queue_findings(node["server"], node["version"], fleet.target_version)


def _check_access(db: InfluxDB2, change_info: ChangeInfo) -> None:
    """Add the configured ways into 1.x that 2.x lacks. A warning is left out if a finding already names its clients."""
    fleet = db.fleet
    findings = conversion.access_findings(change_info["observation"], fleet.usage)
    fleet.findings += [
        entry for entry in findings if entry["severity"] == "blocker" or not fleet.has_finding(entry["id"])
    ]


def _check_passwords(db: InfluxDB2, change_info: ChangeInfo) -> None:
    """Add the findings for the passwords of the present users, and of those that the operator is told to create."""
    fleet = db.fleet
    # The remedy of anonymous-clients creates users. Whoever accepts only that finding has chosen tokens instead.
    uses_tokens = "anonymous-clients" in fleet.accept and "passwords-short" not in fleet.accept
    blocker_ids = [entry["id"] for entry in fleet.findings if entry["severity"] == "blocker"]
    gets_users = "anonymous-clients" in blocker_ids and not uses_tokens
    fleet.findings += conversion.password_findings(change_info, fleet.target_version, db.admin_user, gets_users)


def _check_conversion(db: InfluxDB2) -> ChangeInfo:
    """Plan the conversion, and add what it would lose. Return the result of plan_conversion()."""
    fleet = db.fleet
    make_error(db, "rollback-none")
    fleet.findings += conversion.start_findings(db.node["custom_start_files"], fleet.target_version)
    change_info = plan_conversion(db)
    if not change_info:
        return {}
    old = {**db.servers["old"], **conversion.facts_for_rollback(change_info["observation"])}
    db.servers = {**db.servers, "old": old}
    fleet.findings += conversion.service_findings(change_info)
    fleet.findings += conversion.user_findings(change_info, db.admin_user)
    fleet.findings += conversion.setting_findings(change_info)
    fleet.findings += conversion.reserved_tag_findings(change_info["reserved_tags"])
    _check_replaced_config(db)
    return change_info


def _check_replaced_config(db: InfluxDB2) -> None:
    """Compare the planned configuration with one that is already there, for a finding and for the report's diff."""
    path = checks.CONFIG_PATH
    slurped = db.host.slurp(path)
    present = slurp_text(slurped, path) if "content" in slurped else ""
    planned = db.staged_files[path]
    db.fleet.findings += conversion.replaced_findings(present, planned)
    # In the shape of a result of influxdb_config.
    merged = {
        "diff": {"before": mask(present), "after": planned, "before_header": path, "after_header": path},
        "carried": (),
        "renamed": (),
        "dropped": (),
        "unchanged_defaults_that_change": (),
    }
    db.fleet.config = config_summary(merged)


def plan_conversion(db: InfluxDB2) -> ChangeInfo:
    """Decide the paths and files of 2.x, and add their findings.

    Return the result of influxdb2_change_info, or {} if 1.x is down.
    """
    fleet = db.fleet
    node = db.node
    fleet.findings += conversion.setup_findings(db.token, db.org, db.admin_user, db.admin_password, db.v2_dir)
    if not node["server"]:
        return {}
    paths = conversion.v2_paths(node["settings"]["data_dir"], db.v2_dir)
    change_info = db.host.call(
        INFLUXDB2_CHANGE_INFO,
        bolt_path=paths["bolt-path"],
        sqlite_path=paths["sqlite-path"],
        data_dir=posixpath.join(paths["engine-path"], "data"),
        wal_dir=posixpath.join(paths["engine-path"], "wal"),
        period=fleet.clients_period,
        source={**db.directories, **db.local_options, **db.service_names},
    )
    new_server = conversion.new_server(paths, change_info["observation"])
    db.servers = {
        **db.servers,
        "new": {"package": PACKAGE, "config_path": checks.CONFIG_PATH, "settings": new_server.settings},
        "announced": [{"kind": "settings", "name": name, "after": path} for name, path in paths.items()],
    }
    db.staged_files = conversion.files(new_server.config, change_info["runtime"])
    tasks.translate_queries(db, change_info)
    fleet.findings += conversion.place_findings(change_info, paths)
    fleet.findings += conversion.override_findings(change_info["overrides"], new_server.config)
    return change_info

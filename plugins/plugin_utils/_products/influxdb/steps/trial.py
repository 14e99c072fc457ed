# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tries the restart on a clone of the data.

Preflight decides whether a trial can run, and staging runs it and removes the clone. ../trial.py judges the result. A
node that will change without a trial gets a line under "Not checked".

The data check may defer its most expensive queries to the trial. Those that the trial does not pass are sent to the
live server afterwards, unless the node is refused anyway. The baseline then knows what was not served before the change.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from .....module_utils._influxdb.trial import files
from .....module_utils._influxdb.verify import deferral
from .....module_utils._version_rules.influxdb import V2
from ...._node import downgrade
from ...._node.checks import blocker_messages
from ...._records import Facts, Finding, Result
from ...._versions import release
from ..scope import InfluxDB
from ..trial import TRIAL_MISSING, UNOPENED, missing_trial, trial_outcome, trial_refusal
from ..trial_queries import input_findings, not_run
from .data import query_deferred

POLL_SECONDS = 12
"""Each poll costs the node up to half a second of CPU."""


def trial_id(db: InfluxDB) -> str:
    """Return the id with which a trial holds the node."""
    # With the host name in it, two inventory names of one machine do not share a lock.
    return f"{db.fleet.run.id}-{db.host.name}"


def run_trial(db: InfluxDB, dry_run: bool = False, **options: Any) -> Result:
    """Return the result of influxdb_trial, or its error. A dry run checks only memory and disk space."""
    host = db.host.dry_run if dry_run else db.host
    return host.attempt("influxdb_trial", **{**_options(db), **options})


def _options(db: InfluxDB) -> Facts:
    """Return the options of influxdb_trial that do not depend on the version that is tried."""
    fleet = db.fleet
    return {
        "state_dir": fleet.state_dir,
        "run_id": trial_id(db),
        **db.data_options,
        **db.unit_options,
        "package_bytes": int(db.candidate.get("size") or 0) + int(db.candidate.get("installed_size") or 0),
        "process": db.node["service"]["pid"] or 0,
        "ready_timeout": db.ready_timeout,
        "reconnect_timeout": fleet.reconnect_timeout,
        "workers": fleet.workers,
        "bandwidth": fleet.bandwidth,
        "level": fleet.verify_level,
        "accept_damage": "data-damaged" in fleet.accept,
        "full_census": db.trial_full_census,
        "queries": db.trial_queries,
        "usage": fleet.usage,
        "installed_package": _replaced_package(db),
        "running_config": db.node["config_path"],
        "force": db.trial == "always",
        "config": db.staged_config,
        "verify_files": False,
        "replace": True,
    }


def _replaced_package(db: InfluxDB) -> str | None:
    """Return the package whose unit the change replaces, or None if the swap keeps the unit."""
    is_upgrade_to_1x = db.fleet.role == "influxdb" and db.fleet.direction == "upgrade"
    if is_upgrade_to_1x and db.node.get("keeps_unit"):
        return None
    return db.node["package"].get("name")


def check_data_and_plan_trial(db: InfluxDB, version: str, check_data: Callable[[bool], None]) -> None:
    """Run a role's data check, which is told whether a trial may follow, and decide whether one of a version will."""
    refusal = trial_refusal(db.node, version, package={}, policy=db.trial)
    record_plan = _plan_trial_later(db, version, refusal)
    check_data(not refusal)
    record_plan()
    if not db.tries:  # the check may have left queries to a trial that then lacks memory or disk space
        problems = query_deferred(db)
        db.fleet.findings += problems


def _plan_trial_later(db: InfluxDB, version: str, refusal: str) -> Callable[[], None]:
    """Ask together with the step's next call whether a trial can run. Return the function that records the decision."""
    if errors := input_findings(db.trial_queries, db.runs_flux):
        return partial(_add_findings, db, errors)
    if refusal:
        return partial(_record_plan, db, version, {"msg": refusal, "reason": "unsupported"})
    planned = db.host.dry_run.attempt_later("influxdb_trial", **_options(db))
    return lambda: _record_plan(db, version, planned())


def _add_findings(db: InfluxDB, findings: list[Finding]) -> None:
    db.fleet.findings += findings


def _record_plan(db: InfluxDB, version: str, result: Result) -> None:
    outcome = trial_outcome(result, version, db.fleet.accept, db.trial)
    db.tries = outcome["status"] == "ready"
    db.fleet.findings += outcome["findings"]
    if not db.tries and result.get("reason") != "query":  # an invalid query has its own error
        db.fleet.findings += not_run(db.trial_queries)


def note_missing_trial(db: InfluxDB) -> None:
    """End a preflight: if the node will change without a trial, list that under "Not checked", once."""
    if db.tries:
        return
    is_noted = any(entry.get("kind") == TRIAL_MISSING for entry in db.fleet.findings)
    if not is_noted and _will_change(db):
        db.fleet.findings += [missing_trial(_why_no_trial(db))]
    _require_trial_of_downgrade(db)


def _require_trial_of_downgrade(db: InfluxDB) -> None:
    """Add a blocker if a downgrade has no trial, unless the trial has failed or another error refuses the node."""
    fleet = db.fleet
    if not fleet.is_downgrade or fleet.has_finding("trial-failed") or fleet.has_finding("trial-limit"):
        return
    if any(entry["severity"] == "error" for entry in fleet.findings):
        return
    cause = "see trial-skipped" if fleet.has_finding("trial-skipped") else _why_no_trial(db)
    fleet.findings += [downgrade.untried(fleet.packages["old"]["version"], cause)]


def _will_change(db: InfluxDB) -> bool:
    fleet = db.fleet
    if fleet.direction == "upgrade":
        has_error = any(entry["severity"] == "error" for entry in fleet.findings)
        return not has_error and not fleet.is_at_target(db.node["version"])
    if fleet.recovery["unfinished"]:
        return True
    return fleet.direction == "rollback" and bool(fleet.recovery["last"])


def _why_no_trial(db: InfluxDB) -> str:
    if db.node["resume"] or db.fleet.recovery["unfinished"]:
        return "an interrupted change continues without a trial"
    if not db.node["server"]:
        return "the server does not respond"
    if db.restores:
        return "the snapshot replaces the current data"
    undone = db.fleet.recovery["last"] if db.fleet.direction == "rollback" else None
    if undone and V2.is_crossed(release(undone["source"]), release(db.node["version"])):
        return "a rollback from 2.x to 1.x has no trial"
    return "the findings of this node prevent a trial"


def try_restart(db: InfluxDB) -> None:
    """Run the trial of the staged version, add its findings, and note in the baseline what it has shown."""
    run_staged_trial(db)


def run_staged_trial(db: InfluxDB) -> Result:
    """Do the work of try_restart(), and return the result of influxdb_trial."""
    fleet = db.fleet
    baseline = db.data_check["baseline"]
    deferred = db.data_check.get("deferred", {})
    if fleet.direction == "rollback":
        version = fleet.plan_node["from"]
        package = fleet.old_package
    else:
        version = fleet.plan_node["to"]
        package = fleet.new_package

    # The scope's options come last, because those of 2.x replace exclude.
    options = {"exclude": baseline["damaged"], "unserved": baseline["unserved"], **db.trial_options}
    result = run_trial(
        db,
        **options,
        served_shards=baseline.get("served_shards"),
        deferred_shards=deferred.get("shards", []),
        deferred_policies=list(deferred.get("policies", {})),
        package=package.get("path"),
        interval=POLL_SECONDS,
    )
    outcome = trial_outcome(result, version, fleet.accept, db.trial)
    _remove_trial(db, result)

    _report_outcome(db, outcome, result)
    if outcome["status"] == "failed":
        _require_trial_of_downgrade(db)
    # A shard whose loss is accepted must not fail the verification again.
    damaged = baseline["damaged"] + outcome["lost_shards"]
    db.data_check = {**db.data_check, "baseline": {**baseline, "damaged": damaged}}
    _settle_deferred(db, result)
    return result


def _remove_trial(db: InfluxDB, result: Result) -> None:
    """Remove what a trial has left. One with a result has removed its clone, and removes the rest with its lease."""
    state_dir = db.fleet.state_dir
    if result.get("failed"):
        db.host.call("influxdb_trial", state="absent", state_dir=state_dir)
    else:
        db.host.remove_files([f"{state_dir}/{files.NAME}/{files.LEASE}"])


def _report_outcome(db: InfluxDB, outcome: Facts, result: Result) -> None:
    """Add the findings of a trial, and extend the stage line."""
    fleet = db.fleet
    for entry in outcome["findings"]:
        if entry["id"] == "trial-surplus" and _is_repair(db, result["served"]):
            entry["severity"] = "warning"
            if entry.get("kind") != UNOPENED:
                entry["remedy"] = "if these values were deleted, delete them again afterwards"
        fleet.findings += [entry]
    if outcome["status"] == "failed" and fleet.has_finding("trial-skipped"):
        fleet.findings += not_run(db.trial_queries)

    if fleet.staged_detail:
        fleet.staged_detail = f"{fleet.staged_detail}; {outcome['detail']}"
    else:
        fleet.staged_detail = outcome["detail"]


def _settle_deferred(db: InfluxDB, result: Result) -> None:
    """Credit the trial with the queries that it has passed, and send any other deferred ones to the live server."""
    baseline, remaining = deferral.after_trial(
        db.data_check["baseline"],
        db.data_check.get("deferred", {}),
        passed_shards=result.get("probes_passed", ()),
        passed_policies=result.get("tags_passed", ()),
    )
    db.data_check = {**db.data_check, "baseline": baseline, "deferred": remaining}
    if blocker_messages(db.fleet.findings, db.fleet.accept):  # the node will not change
        return
    problems = query_deferred(db, were_tried=bool(result.get("comparison")))
    db.fleet.findings += problems


def _is_repair(db: InfluxDB, served: Facts) -> bool:
    """Return whether a rollback only brings back what the newer version does not serve, as it may be meant to."""
    unserved = db.data_check["baseline"]["unserved"]
    return db.fleet.direction == "rollback" and set(served["surplus_shards"]) <= set(unserved)

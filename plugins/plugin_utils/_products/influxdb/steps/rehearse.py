# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of the role influxdb_rehearse, which runs a trial without an upgrade."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from .....module_utils._clients.usage import new_usage
from .....module_utils._errors import FleetError, error_in
from .....module_utils._evidence import not_checked
from ...._ansible import console
from ...._node import containers, images, live_process
from ...._node.gates import fail_on, require_no_blockers
from ...._node.packages import describe_target
from ...._node.sources import PLATFORM_PROBE, packages_of
from ...._node.state import with_state
from ...._plan.resolve import role_for
from ...._records import Finding, Result
from ...._report import files, interruptions
from ...._steps.errors import reason
from ...._steps.modules import NODE_LOCK, NODE_PACKAGE, NODE_SERVICE
from ...._steps.scope import Role, flag
from ...influxdb2.scope import PACKAGE, InfluxDB2
from ...influxdb2.steps.stage import stage_rehearsal
from ...influxdb2.steps.tasks import add_to_rehearsal
from ..scope import InfluxDB
from ..start import start_needs
from ..trial import trial_lines, trial_outcome, trial_refusal, trial_report
from ..trial_queries import input_findings
from .trial import run_trial, trial_id


def select_package(db: InfluxDB) -> None:
    """Choose the node's package, the role that detects it, and its container if it has one."""
    fleet = db.fleet
    # The role collects the settings again after the run's start. A later run must not take them for its own.
    fleet.request = {**fleet.request, "previous_run": "rehearsal"}
    platform = db.host.shell(PLATFORM_PROBE)["stdout"]
    fleet.packages = packages_of(fleet.run.packages_read["results"], fleet.request, platform)
    fleet.role = role_for("influxdb", fleet.requested_version)
    containers.select_if_given(fleet)


def _detected_scope(db: InfluxDB) -> InfluxDB:
    """Return the scope of the role that has detected the node."""
    return InfluxDB2(db.host) if db.fleet.role == "influxdb2" else db


def _trial_dir(db: InfluxDB) -> str:
    """Return the directory of the trial. A rehearsal also stages its package and configuration there."""
    return f"{db.fleet.state_dir}/trial"


def lock(db: InfluxDB) -> None:
    """Lock the node. Fail first if it cannot be rehearsed."""
    fleet = db.fleet
    db = _detected_scope(db)
    findings = with_state(input_findings(db.trial_queries, db.runs_flux), fleet.state, "upgrade")
    require_no_blockers(fleet, findings)
    if db.node["version"] == fleet.requested_version:  # detection read only a newer package
        db.candidate = describe_target(fleet)
    fail_on(trial_refusal(db.node, fleet.requested_version, db.candidate))
    result = db.host.call(
        NODE_LOCK,
        state_dir=fleet.state_dir,
        run_id=trial_id(db),
        target=fleet.requested_version,
        path="influxdb_rehearse",
        break_lock=fleet.break_lock,
    )
    if not db.host.check_mode:
        fleet.lock = result


def _run_trial(db: InfluxDB, **options: Any) -> Result:
    """Run the trial of a rehearsal, and return its result or its error."""
    return run_trial(
        db,
        verify_files=True,  # no preflight has checked them
        replace=False,  # the trial's directory holds the staged package
        memory_limit=db.variables["influxdb_rehearse_memory_limit"],
        **options,
    )


def stage(db: InfluxDB) -> None:
    """Remove an earlier trial, check the node's memory and disk space, and stage the package and configuration."""
    fleet = db.fleet
    db = _detected_scope(db)
    directory = _trial_dir(db)
    db.host.call("influxdb_trial", state="absent", state_dir=fleet.state_dir)
    resources = _run_trial(db, dry_run=True)
    if "memory_limit_bytes" not in resources:
        raise error_in(resources)
    fleet.new_package = db.host.call(
        NODE_PACKAGE,
        name=PACKAGE if isinstance(db, InfluxDB2) else db.package,
        binary=fleet.binary,
        version=fleet.requested_version,
        dest=directory,
        src=fleet.packages["new"].get("path"),
        image=fleet.image,
        sources=["repository"],
        sha256=db.candidate.get("sha256") or None,
    )
    require_no_blockers(fleet, [*images.start_findings(fleet), *images.owner_findings(fleet, start_needs(db.node))])
    config = f"{directory}/influxdb.conf"
    if isinstance(db, InfluxDB2):
        stage_rehearsal(db, config)
    else:
        db.host.call("influxdb_config", **db.merge_options(config))
    fleet.entered = True


def try_restart(db: InfluxDB) -> None:
    """Run the trial, and set the node's outcome."""
    fleet = db.fleet
    db = _detected_scope(db)
    config = f"{_trial_dir(db)}/influxdb.conf"
    log_gaps = _find_request_log(db)
    result = _run_trial(db, **db.trial_options, package=fleet.new_package["path"], config=config)
    result["findings"] = [*(result.get("findings") or ()), *log_gaps]
    if isinstance(db, InfluxDB2):
        add_to_rehearsal(db, result)
    db.host.set(fleet_outcome=trial_outcome(result, fleet.requested_version, fleet.accept))


def _find_request_log(db: InfluxDB) -> list[Finding]:
    """Set the usage from which the trial takes the logged queries. Return its gaps, which no plan reports here."""
    if db.observer != "influxdb":  # 2.x has no request log
        return []
    survey = db.host.attempt(NODE_SERVICE, state="surveyed", product=db.observer, **db.survey, **db.local_options)
    usage = survey.get("usage") or new_usage(gaps=[reason(survey)])
    db.fleet.usage = {**usage, "sources": []}  # so that the trial still tries every grant
    causes = usage["gaps"] + [horizon["cause"] for horizon in usage["horizons"] if not horizon["endpoints"]]
    if not causes:
        return []
    return [not_checked("the syntax of every client's queries", "; ".join(causes))]


def clean_up(db: InfluxDB) -> None:
    """Remove the trial."""
    db.host.call("influxdb_trial", state="absent", state_dir=db.fleet.state_dir)
    _fail_if_interrupted(db)


def record_failure(db: InfluxDB) -> None:
    """Set the outcome after a failed task: refused until staging has finished, and failed afterwards."""
    db.fleet.outcome = {
        "status": "failed" if db.fleet.entered else "refused",
        "reason": reason(db.variables["ansible_failed_result"]),
    }
    if "held_by" not in db.variables["ansible_failed_result"]:  # the run that has the lock may restart the server
        _fail_if_interrupted(db)


def _fail_if_interrupted(db: InfluxDB) -> None:
    """Replace the outcome if the live server has ended. The trial's comparison then says nothing about the version."""
    fleet = db.fleet
    live_process.check(fleet, "during the rehearsal")
    if interrupted := interruptions.among(fleet.findings):
        error = FleetError(interrupted[-1]["message"], remedy=live_process.REMEDY)
        fleet.outcome = {"status": "failed", "reason": str(error)}


def report(db: InfluxDB) -> None:
    """Print the outcome of all nodes, and write rehearsal.json unless this is a dry run."""
    run = db.fleet.run
    results = trial_report(run.selected_hosts, db.host.hostvars, run.id)
    hostvars = db.host.hostvars
    if interrupted := [
        name for name in results["failed"] if interruptions.among(hostvars[name].get("fleet_findings", ()))
    ]:
        console.show(interruptions.headline(interrupted))
    db.host.set(influxdb_rehearse_report=results)
    console.show("\n".join(trial_lines(results)))
    if db.host.check_mode or flag(run.settings["plan_only"]):
        return
    directory = Path(run.settings["report_dir"]).expanduser()
    files.write(directory, {"rehearsal.json": files.dumped(results)})


REHEARSE = Role(
    "influxdb_rehearse", InfluxDB, (select_package, lock, stage, try_restart, clean_up, record_failure, report)
)

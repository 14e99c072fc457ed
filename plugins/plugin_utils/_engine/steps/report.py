# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that write reports, and publish them as job artifacts."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from ..._ansible import console
from ..._inputs.values import as_list
from ..._node.fleet import Fleet
from ..._records import Facts
from ..._records.plan import PlanRecord
from ..._records.run import ReportedRun
from ..._report import earlier, files, out_of_service
from ..._report.model import build
from ..._steps.scope import flag
from .. import reporting
from ..results import blamed, progress_nodes, refuse_lost_in_stage, report_nodes, unfinished_nodes
from ..start import refusal
from . import absent_nodes
from .review import given_entries


def discard_report(fleet: Fleet) -> None:
    """Set an earlier run's report aside first of all, so that no failure can leave it to be taken for this run's."""
    if fleet.host.check_mode:
        return
    directory = Path(fleet.report_dir).expanduser()
    try:
        earlier.keep(directory)
    except OSError as error:
        console.show(f"WARNING: The previous report could not be kept in {directory / earlier.DIRECTORY}: {error}")
    names = [files.HTML, files.MARKDOWN, files.JUNIT]
    if not fleet.variables.get("fleet_rollback_run"):  # which may name this file
        names.append(files.JSON)
    if absent := earlier.run_of(directory)["out_of_service"]:  # which must outlast any failure of this run
        nodes = unfinished_nodes(out_of_service.hosts(absent))
        report = build({"out_of_service": absent}, None, nodes)
        texts = {**files.rendered(report), files.JSON: files.dumped(report)}
        files.write(directory, {name: texts[name] for name in names})
        return
    for name in names:
        with suppress(OSError):  # writing the report gives the better error
            (directory / name).unlink()


def report_start(fleet: Fleet) -> Facts:
    """Report bad input, or else that the run has not finished.

    Ansible ends a playbook that loses all its hosts. Then, as after a kill, this is the report that remains.
    """
    if error := fleet.run.input_error:
        return _report(fleet, refusal(error, fleet.direction))
    if not fleet.host.check_mode:  # first, so that the log of a killed job has it too
        console.show(f"Run {fleet.run.info['id']}")
    return _report(fleet, {})


def report_progress(fleet: Fleet, under_way: Sequence[str]) -> None:
    """Write the report that remains if the run is killed before its next wave. A killed job may keep only its log."""
    plan = fleet.run.plan
    absent = absent_nodes.for_report(fleet, plan, under_way)
    reporting.write_run(
        fleet.run.settings["report_dir"],
        fleet.host.check_mode,
        run={**_run_record(fleet, is_unfinished=True), "out_of_service": absent},
        plan=plan,
        nodes=progress_nodes(fleet.host.hostvars, plan, under_way),
        is_quiet=True,
    )
    if leaving := out_of_service.narrowed(absent, lambda name: name in under_way):
        console.show("\n".join(out_of_service.lines(leaving, is_ahead=True)))


def report_results(fleet: Fleet) -> Facts:
    """Write the final report. Unless it is ok, choose the hosts that fail the playbook."""
    run = fleet.run
    result = _report(fleet, run.plan)
    run.blamed = []
    if not result["ok"]:
        run.blamed = blamed(result["failed_nodes"], fleet.variables["ansible_play_hosts"])
    return result


def _run_record(fleet: Fleet, is_unfinished: bool = False) -> ReportedRun:
    settings = fleet.run.settings
    return {
        **fleet.run.info,
        "plan_only": flag(settings["plan_only"]),
        "slice": settings["slice"],
        "unfinished": is_unfinished,
    }


def _report(fleet: Fleet, plan: PlanRecord) -> Facts:
    """Write the report, and publish it as an artifact. With an empty plan, it says that the run has not finished."""
    run = fleet.run
    if plan:
        hosts = [node["name"] for node in plan["nodes"]] or run.selected_hosts
        nodes = report_nodes(hosts, fleet.host.hostvars, plan)
        refuse_lost_in_stage(nodes, run.planned, fleet.host.hostvars)
    else:
        nodes = unfinished_nodes(run.selected_hosts)
    accepted = []
    if plan.get("nodes"):
        accepted = given_entries(fleet)
    result = reporting.write_run(
        run.settings["report_dir"],
        fleet.host.check_mode,
        run={**_run_record(fleet), "out_of_service": absent_nodes.for_report(fleet, plan)},
        plan=plan,
        nodes=nodes,
        accept=accepted,
        is_quiet=not plan,
    )
    return {**result, **artifact(run.start["job"], result["artifact"])}


def render_report(fleet: Fleet) -> Facts:
    """Render report.json again, or merge several reports."""
    variables = fleet.variables
    sources = as_list(variables["fleet_report_sources"])
    if not sources:
        sources = [variables[name] for name in variables if name.startswith("fleet_artifact_")]
    if not sources:
        return reporting.render_again(fleet.report_dir, fleet.host.check_mode)
    result = reporting.write_merged(fleet.report_dir, fleet.host.check_mode, sources)
    return {**result, "merged": True, **artifact("fleet_merged", result["artifact"])}


def artifact(name: str, content: Facts) -> Facts:
    """Return the keys of a task's result that publish a job artifact, as set_stats does."""
    return {"ansible_stats": {"data": {name: content}, "per_host": False, "aggregate": False}}

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that need no node: they collect the settings, start the run and plan it.

collect_settings runs for each host. The others run once for the whole fleet, and their tasks store the facts on
localhost. Bad input and a failed planner do not fail their step: they are recorded, so that they reach the report.
A dry run or a refused plan leaves no planned nodes, and the plays that change nodes then have no hosts to work on.
"""

from __future__ import annotations

from datetime import datetime, timezone
from functools import partial
from typing import Any

from ....module_utils._errors import FleetError
from ....module_utils._product_names import HAPROXY, product_of
from ..._ansible import console
from ..._ansible.invocation import given_options
from ..._node import restart
from ..._node.fleet import Fleet, new_run_id
from ..._node.inventory import playbook_group, possible_peers
from ..._records import Facts
from ..._records.packages import PackageRequest, RequestedPackage
from ..._records.plan import PlannerNode, PlannerOptions, Planning
from ..._records.run import HostSelection, RunInfo, RunSettings
from ..._steps.errors import reason
from ..._steps.scope import flag
from ..._versions import is_later
from .. import hooks, package_files, planning, refused_upgrades, unused_package, waves
from ..backup_plan import BackupPlan
from ..detection import plan_nodes
from ..packages import architecture_errors
from ..playbook_command import PlaybookCommand
from ..spelling import spelling_warning
from ..start import refusal, start
from ..undo import continued_runs, without_bystanders
from . import review
from .selection import doubts

HOOKS = ("preflight", "before_node", "after_node", "on_failure", "always")


def collect_settings(fleet: Fleet) -> None:
    """Reset a host's facts, and copy its settings to a fact: hostvars has no role defaults or play variables."""
    variables = fleet.variables
    fleet.reset()
    fleet.role = "" if fleet.path == "auto" else fleet.path
    fleet.request = {
        "target_version": variables["fleet_target_version"],
        "package": variables["fleet_package"],
        "rollback_package": variables["fleet_rollback_package"],
        "package_checksum": variables["fleet_package_checksum"],
        "rollback_package_checksum": variables["fleet_rollback_package_checksum"],
        "cluster_members": variables["fleet_cluster_members"],
        **review.accept_settings(fleet),
        "hold": fleet.hold,
        "joins": variables.get("influxdb_to_enterprise_method") == "join",
        "hooks": {name: variables[f"fleet_hook_{name}"] for name in _hook_names(variables)},
        "run": _run_settings(variables),
        "previous_run": _latest_run_id(fleet),
    }


def _hook_names(variables: Facts) -> tuple[str, ...]:
    if variables.get("fleet_direction") == "restart":
        return (*HOOKS, restart.HOOK)
    return HOOKS


def _run_settings(variables: Facts) -> RunSettings:
    return {
        "canary": variables["fleet_canary"],
        "wave_limit": variables["fleet_wave_limit"],
        "pause_after": variables["fleet_pause_after"],
        "soak_time": variables["fleet_soak_time"],
        "deadline": variables["fleet_deadline"],
        "waves": variables["fleet_waves"],
        "max_failures": variables["fleet_max_failures"],
        "skip_refused": variables["fleet_skip_refused"],
        "rollback_run": _if_set(variables, "fleet_rollback_run"),
        "rollback_version": _if_set(variables, "fleet_rollback_version"),
        "restart_all": variables["fleet_restart_all"],
        "slice": variables["fleet_slice"],
        "plan": variables["fleet_plan"],
        "plan_only": variables["fleet_plan_only"],
        "report_dir": variables["fleet_report_dir"],
        "cache_dir": variables["fleet_cache_dir"],
    }


def _if_set(variables: Facts, name: str) -> Any:
    """Return a variable that has no default, or None. A null, as from an empty field of a job, counts as empty."""
    if name not in variables:
        return None
    value = variables[name]
    return "" if value is None else value


def record_settings_failure(fleet: Fleet) -> None:
    """Keep a host with invalid variables in the run, so that the error reaches the report."""
    result = fleet.variables["ansible_failed_result"]
    fleet.reset()
    fleet.settings_error = "; ".join(result.get("argument_errors", ())) or reason(result)


def _latest_run_id(fleet: Fleet) -> str:
    """Return the id of the playbook's latest run, or "". It tells new settings from those of an earlier import."""
    run_info: RunInfo = fleet.run.variables.get("fleet_run", {})
    return str(run_info.get("id", ""))


def check_spelling(fleet: Fleet) -> None:
    if warning := spelling_warning(fleet.variables, fleet.host.hostvars, fleet.variables["ansible_play_hosts_all"]):
        console.show(warning)


def start_run(fleet: Fleet) -> None:
    """Select the hosts, validate their settings and read the packages. Bad input is recorded in fleet_input_error."""
    check_spelling(fleet)
    run = fleet.run
    now = datetime.now(timezone.utc)
    selection = _selection(fleet)  # before this run becomes the latest
    run.info = {
        "id": new_run_id(now),
        "started": now.timestamp(),
        "path": fleet.path,
        "direction": fleet.variables.get("fleet_direction", "upgrade"),
        "check": fleet.host.check_mode,
    }
    run.start = start(run.info, fleet.host.hostvars, selection)
    run.selected_hosts = run.start["hosts"]
    run.settings = run.start["settings"]
    run.info = {**run.info, "undoes": run.start.get("undoes", [])}
    if version := run.settings.get("rollback_version"):
        run.info = {**run.info, "returns_to": version}
    run.planned = []
    run.postponed = []
    run.queue = []
    run.locked = []
    run.watched = []
    results = [_read_package(fleet, request) for request in run.start["packages"]]
    run.packages_read = {"results": results}
    run.input_error = run.start["error"]
    if not run.input_error and run.info["direction"] != "rollback":  # there, only some nodes may need the package
        run.input_error = _package_errors(results)


def _selection(fleet: Fleet) -> HostSelection:
    """Return how the hosts were selected, as start() takes it."""
    variables = fleet.variables
    matched = variables["__fleet_matched"]
    is_limited = bool(variables.get("ansible_limit"))
    is_migration = variables.get("fleet_group", "").endswith("[0]")
    group = []
    if not is_migration:  # there, one host acts for its cluster
        group = possible_peers(matched, variables)
    return {
        "matched": matched,
        "limit": variables["ansible_play_hosts_all"] if is_limited else [],
        "group": group,
        "groups": variables["groups"],
        "named": "fleet_hosts" in variables or is_limited,
        "default_group": "" if "fleet_hosts" in variables else playbook_group(variables),
        "awx_sliced": review.is_awx_sliced(variables),
        "report_dir": fleet.report_dir,
        "previous_run": _latest_run_id(fleet),
    }


def _read_package(fleet: Fleet, request: PackageRequest) -> RequestedPackage:
    """Return a package's metadata or error, with the request as its item."""
    cache_dir = fleet.run.settings["cache_dir"]
    # Preflight reports an expired key.
    result = package_files.read(fleet.host, request["package"], cache_dir, request["version"], allows_expired_key=True)
    return {**result, "item": request}


def _package_errors(results: list[RequestedPackage]) -> str:
    """Return why packages could not be read, each reason once; or ""."""
    errors = [reason(result) for result in results if "source" not in result]
    errors += architecture_errors(results)
    return " ".join(dict.fromkeys(errors))


def plan(fleet: Fleet) -> None:
    """Compute the plan, and select the nodes that the rest of the run works on."""
    run = fleet.run
    nodes = plan_nodes(run.selected_hosts, fleet.host.hostvars, fleet.direction)
    errors = doubts(run.selected_hosts, fleet.host.hostvars)
    is_reviewed = bool(run.settings.get("plan")) or flag(run.settings["plan_only"])
    for node in nodes:
        if node["name"] in errors:
            node["findings"].insert(0, errors[node["name"]])
        if is_reviewed:
            node["findings"] += hooks.review_blockers(fleet.host.hostvars[node["name"]])
    if fleet.direction == "rollback" and not run.settings["rollback_version"] and not run.settings["rollback_run"]:
        unused_package.add_findings(nodes, fleet.host.hostvars, partial(_read_package, fleet))
    backups = BackupPlan(nodes, fleet.host.hostvars, has_deadline=bool(run.settings.get("deadline")))
    backups.decide()
    result = _call_planner(fleet, nodes)
    if "plan" in result:
        run.planning = result
    else:
        run.planning = {"verdict": "refused", "plan": refusal(reason(result), fleet.direction)}

    if fleet.direction == "upgrade":
        run.info = {**run.info, "continues": continued_runs(run.selected_hosts, fleet.host.hostvars)}

    if fleet.is_dry_run:
        run.planned = []
    elif run.planning["verdict"] == "refused":
        run.planned = []
        if fleet.direction == "upgrade":
            _note_refusal(fleet, nodes)
    else:
        run.backed_up = backups.written_in(run.plan)
        run.reused_backups = backups.reused
        planned = waves.planned(run.plan, fleet.host.hostvars)
        run.planned = list(dict.fromkeys([*planned, *run.backed_up]))
    is_upgrading = bool(run.planned) and fleet.direction == "upgrade"
    if is_upgrading:
        run.postponed = waves.postponed(run.plan, fleet.host.hostvars)
    is_rolling_out = bool(run.planned) and fleet.is_forward
    run.resumes_first = is_rolling_out and waves.resumes_first(run.plan, fleet.host.hostvars)


def _note_refusal(fleet: Fleet, nodes: list[PlannerNode]) -> None:
    """Keep a rollback from taking the nodes' previous upgrade for the one that has just been refused."""
    targets = {}
    for node in nodes:
        if node["last"] and is_later(node["target_version"], node["version"]):
            targets[product_of(node["role"]), node["name"]] = node["target_version"]
    refused_upgrades.add(fleet.run.settings["report_dir"], targets)


def _restarts_balancers_and_servers(nodes: list[PlannerNode]) -> bool:
    products = {product_of(node["role"]) for node in nodes if node["restart_reasons"]}
    return HAPROXY in products and len(products) > 1


def _call_planner(fleet: Fleet, nodes: list[PlannerNode]) -> Planning:
    """Return the plan, or the error that keeps it from being made."""
    run = fleet.run
    settings = run.settings
    if settings["rollback_run"]:
        nodes = without_bystanders(nodes, fleet.host.hostvars)
        if not nodes:
            return {"msg": f"Run {', '.join(settings['rollback_run'])} has upgraded none of the selected nodes"}
    options: PlannerOptions = {
        "direction": fleet.direction,
        "path": None if fleet.path == "auto" else fleet.path,
        "canary": settings["canary"] if str(settings["canary"]).strip() else None,
        "wave_limit": settings["wave_limit"] or 0,
        "pause_after": settings["pause_after"] or 0,
        "soak_time": settings["soak_time"] or 0,
        "deadline": settings["deadline"] or 0,
        "wave_sizes": settings["waves"],
        "max_failures": settings["max_failures"],
        "skip_refused": settings["skip_refused"],
        "rollback_run": settings["rollback_run"],
    }
    if fleet.direction == "restart":
        options["restart_all"] = settings["restart_all"]
    if fleet.direction == "restart" and _restarts_balancers_and_servers(nodes):
        options["wave_limit"] = 1  # a member is drained through its load balancers, which must then be up
        options["wave_sizes"] = []
    if fleet.direction == "rollback":
        command = PlaybookCommand(given_options(), fleet.variables)
        options["rollback_command"] = command.rollback()
        options["omitted_options"] = list(command.omitted())
        options["rollback_version"] = settings["rollback_version"]

    # The setting fleet_plan names an approved plan: a file, or the artifact of an earlier job.
    saved_file = None
    artifact = None
    if settings["plan"] == "artifact":
        artifact = review.plan_artifact(fleet)
    elif settings["plan"]:
        saved_file = settings["plan"]
    dest = f"{settings['report_dir']}/plan.json"
    try:
        return planning.plan_run(nodes, options, dest, fleet.host.check_mode, saved=saved_file, artifact=artifact)
    except FleetError as error:
        return {"msg": str(error)}

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that need no node: they collect the settings, start the run and plan it.

collect_settings runs for each host. The others run once for the whole fleet, and their tasks store the facts on
localhost. Bad input and a failed planner do not fail their step: they are recorded, so that they reach the report.
A dry run or a refused plan leaves no planned nodes, and the plays that change nodes then have no hosts to work on.
"""

from __future__ import annotations

import random
from datetime import datetime, timezone

from ..._ansible import console
from ..._node.fleet import Fleet
from ..._node.inventory import playbook_group, possible_peers
from ..._records import Facts, Result
from ..._steps.errors import reason
from ..._steps.scope import flag
from .. import waves
from ..detection import plan_nodes
from ..packages import architecture_errors
from ..spelling import spelling_warning
from ..start import refusal, start
from ..undo import without_bystanders
from . import review

HOST_SETTINGS = (
    "target_version",
    "package",
    "rollback_package",
    "package_checksum",
    "rollback_package_checksum",
    "cluster_members",
)
SCHEDULE = ("canary", "wave_limit", "pause_after", "soak_time", "deadline")
ROLLOUT = ("waves", "max_failures", "skip_refused", "rollback_run")
RUN_SETTINGS = (*SCHEDULE, *ROLLOUT, "slice", "plan", "plan_only", "report_dir", "cache_dir")
HOOKS = ("preflight", "before_node", "after_node", "on_failure", "always")


def collect_settings(fleet: Fleet) -> None:
    """Reset a host's facts, and copy its settings to a fact: hostvars has no role defaults or play variables."""
    variables = fleet.variables
    fleet.reset()
    fleet.role = "" if fleet.path == "auto" else fleet.path
    request = {name: variables[f"fleet_{name}"] for name in HOST_SETTINGS}
    request.update(review.accept_settings(fleet))
    request["hold"] = fleet.hold
    request["joins"] = variables.get("influxdb_to_enterprise_method") == "join"
    request["hooks"] = {name: variables[f"fleet_hook_{name}"] for name in HOOKS}
    request["run"] = {name: variables[f"fleet_{name}"] for name in RUN_SETTINGS}
    request["previous_run"] = _latest_run_id(fleet)
    fleet.request = request


def record_settings_failure(fleet: Fleet) -> None:
    """Keep a host with invalid variables in the run, so that the error reaches the report."""
    result = fleet.variables["ansible_failed_result"]
    fleet.reset()
    fleet.settings_error = "; ".join(result.get("argument_errors", ())) or reason(result)


def _latest_run_id(fleet: Fleet) -> str:
    """Return the id of the playbook's latest run, or "". It tells new settings from those of an earlier import."""
    run_info = fleet.run.variables.get("fleet_run", {})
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
        "id": f"{now:%Y%m%dT%H%M%SZ}-{random.SystemRandom().randrange(99999)}",
        "started": now.timestamp(),
        "path": fleet.path,
        "direction": fleet.variables.get("fleet_direction", "upgrade"),
        "check": fleet.host.check_mode,
    }
    run.start = start(run.info, fleet.host.hostvars, selection)
    run.selected_hosts = run.start["hosts"]
    run.settings = run.start["settings"]
    run.info = {**run.info, "undoes": run.start.get("undoes", [])}
    run.planned = []
    run.queue = []
    run.locked = []
    results = [_read_package(fleet, request) for request in run.start["packages"]]
    run.packages_read = {"results": results}
    run.input_error = run.start["error"] or _package_errors(results)


def _selection(fleet: Fleet) -> Facts:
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
        "named": "fleet_hosts" in variables or is_limited,
        "default_group": "" if "fleet_hosts" in variables else playbook_group(variables),
        "awx_sliced": review.is_awx_sliced(variables),
        "report_dir": fleet.report_dir,
        "previous_run": _latest_run_id(fleet),
    }


def _read_package(fleet: Fleet, request: Facts) -> Result:
    """Return the result of fleet_package, also if it failed, with the request as its item."""
    result = fleet.host.attempt(
        "fleet_package",
        package=request["package"],
        cache_dir=fleet.run.settings["cache_dir"],
        expect_version=request["version"],
        allow_expired_key=True,  # preflight reports it
    )
    return {**result, "item": request}


def _package_errors(results: list[Result]) -> str:
    """Return why packages could not be read, each reason once; or ""."""
    errors = [reason(result) for result in results if "source" not in result]
    errors += architecture_errors(results)
    return " ".join(dict.fromkeys(errors))


def plan(fleet: Fleet) -> None:
    """Compute the plan, and select the nodes that the rest of the run works on."""
    run = fleet.run
    result = _call_planner(fleet)
    if "plan" in result:
        run.planning = result
    else:
        run.planning = {"verdict": "refused", "plan": refusal(reason(result), fleet.direction)}

    is_dry_run = fleet.host.check_mode or flag(run.settings["plan_only"])
    if is_dry_run or run.planning["verdict"] == "refused":
        run.planned = []
    else:
        run.planned = waves.planned(run.plan, fleet.host.hostvars)


def _call_planner(fleet: Fleet) -> Result:
    """Return the result of fleet_plan, also if it failed."""
    run = fleet.run
    settings = run.settings
    nodes = plan_nodes(run.selected_hosts, fleet.host.hostvars, fleet.direction)
    if settings["rollback_run"]:
        nodes = without_bystanders(nodes, fleet.host.hostvars)
        if not nodes:
            return {"msg": f"Run {', '.join(settings['rollback_run'])} has upgraded none of the selected nodes"}
    options: Result = {"direction": fleet.direction, "path": None if fleet.path == "auto" else fleet.path}
    for name in SCHEDULE:
        options[name] = settings[name] or 0
    options["wave_sizes"] = settings["waves"]
    for name in ("max_failures", "skip_refused", "rollback_run"):
        options[name] = settings[name]

    # The setting fleet_plan names an approved plan: a file, or the artifact of an earlier job.
    saved_file = None
    artifact = None
    if settings["plan"] == "artifact":
        artifact = review.plan_artifact(fleet)
    elif settings["plan"]:
        saved_file = settings["plan"]
    dest = f"{settings['report_dir']}/plan.json"
    return fleet.host.attempt(
        "fleet_plan", nodes=nodes, options=options, saved=saved_file, artifact=artifact, dest=dest
    )

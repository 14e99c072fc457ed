# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the hosts of a run and validates its input before any node is contacted."""

from __future__ import annotations

from ...module_utils._errors import FleetError
from .._inputs.values import as_list, require_quoted_version, version_text
from .._node.inventory import in_slice
from .._plan.amounts import read_amount, read_wave_sizes
from .._plan.model import DEFAULT_WAVE_LIMIT
from .._records import HostVars
from .._records.plan import PlanRecord
from .._records.run import HostSelection, RunInfo, RunSettings, RunStart
from .._report.artifacts import job_name
from .._versions import parse
from .hooks import hook_files
from .packages import packages, running_packages
from .peers import outside_peers
from .settings import deadline_time, requested, require_current, settings, soak_seconds
from .undo import run_ids


def start(run: RunInfo, hostvars: HostVars, selection: HostSelection) -> RunStart:
    """Return the run's input. Bad input is returned in "error", so that it reaches the report."""
    allowed = set(selection["limit"] or selection["matched"])
    result: RunStart = {
        "hosts": [host for host in selection["matched"] if host in allowed],
        "settings": {"report_dir": selection["report_dir"], "plan_only": False, "slice": ""},
        "packages": [],
        "error": "",
    }
    try:
        _read_input(result, run, hostvars, selection)
    except FleetError as error:
        result["error"] = str(error)
    result["job"] = job_name(run["path"], run["direction"], result["hosts"])
    return result


def _read_input(result: RunStart, run: RunInfo, hostvars: HostVars, selection: HostSelection) -> None:
    """Fill in the result of start(). Each part is stored once it is read, so that the report of an error can use it."""
    direction = run["direction"]
    if not selection["matched"] and selection.get("default_group"):
        raise FleetError(
            f"The group {selection['default_group']} matches no host of the inventory",
            remedy="check the inventory (-i), or select another group with -e fleet_hosts=GROUP",
        )
    for host in result["hosts"]:
        require_current(host, hostvars, selection.get("previous_run", ""))
    run_settings = settings(result["hosts"], hostvars)
    result["settings"] = run_settings
    result["undoes"] = _runs_to_undo(run_settings.get("rollback_run"), direction)
    run_settings["rollback_run"] = result["undoes"]
    run_settings["rollback_version"] = _version_to_return_to(run_settings.get("rollback_version"), direction)
    if run_settings["rollback_run"] and run_settings["rollback_version"]:
        raise FleetError("fleet_rollback_run and fleet_rollback_version are both set", remedy="set only one of them")
    _read_rollout(run_settings)
    if direction == "rollback" and not selection["named"] and not run_settings["rollback_run"]:
        raise FleetError(
            "No nodes were selected for the rollback",
            remedy="use --limit PATTERN or -e fleet_hosts=PATTERN; all selects every node. Or undo one run with -e fleet_rollback_run=ID",
        )
    if direction == "restore" and not selection["named"]:
        remedy = "use --limit PATTERN or -e fleet_hosts=PATTERN; all selects every node"
        raise FleetError("No nodes were selected for the restore", remedy=remedy)
    if run_settings["slice"]:
        # Slices divide all hosts of the pattern, so --limit moves none to another slice.
        slice_hosts = set(in_slice(selection["matched"], hostvars, str(run_settings["slice"])))
        result["hosts"] = [host for host in result["hosts"] if host in slice_hosts]
    hosts = result["hosts"]
    for host in hosts:
        if error := requested(host, hostvars).get("accept_error"):
            raise FleetError(error)

    run_settings["restart_all"] = _restart_request(run_settings.get("restart_all"), direction)
    if direction == "restart":
        run_settings["max_failures"] = run_settings["max_failures"] or "0"
    if direction in ("upgrade", "restart"):
        run_settings["soak_time"] = soak_seconds(run_settings["soak_time"])
        run_settings["deadline"] = deadline_time(run_settings["deadline"], float(run["started"]))
    else:
        run_settings["soak_time"] = 0
        run_settings["deadline"] = 0
    result["hooks"] = hook_files(hosts, hostvars)
    if direction == "recover":
        result["peers"] = {}
    else:
        result["peers"] = outside_peers(hosts, hostvars, selection)
    if direction == "upgrade":
        result["packages"] = packages(hosts, hostvars, run["path"])
    elif direction == "backup" or run_settings["rollback_version"]:
        result["packages"] = running_packages(hosts, hostvars)


def _read_rollout(run_settings: RunSettings) -> None:
    """Validate and convert the settings of the rollout policy."""
    for name in ("canary", "wave_limit", "pause_after"):
        if str(run_settings.get(name)).startswith("-"):
            raise FleetError(f"fleet_{name} is {run_settings[name]}", "a whole number, 0 or more")
    run_settings["waves"] = list(read_wave_sizes(as_list(run_settings.get("waves")), "fleet_waves"))
    if run_settings.get("wave_limit", 0) is None and not run_settings["waves"]:
        run_settings["wave_limit"] = DEFAULT_WAVE_LIMIT
    run_settings["max_failures"] = read_amount(run_settings.get("max_failures"), "fleet_max_failures")
    run_settings["skip_refused"] = read_amount(run_settings.get("skip_refused"), "fleet_skip_refused")


def _runs_to_undo(value: object, direction: str) -> list[str]:
    """Return the ids in fleet_rollback_run."""
    if value and direction in ("upgrade", "restart", "recover"):
        raise FleetError("fleet_rollback_run is set, but this is no rollback", remedy="run dbfleet.upgrade.rollback")
    if value is None or direction != "rollback":
        return []
    ids = run_ids(value)
    if not ids:  # an unset variable of a pipeline must not select every node
        raise FleetError("fleet_rollback_run is empty", "a run's id or its report.json")
    return ids


def _restart_request(value: object, direction: str) -> str:
    """Return the name in fleet_restart_all, or "" if it does not apply."""
    name = str(value or "").strip()
    if direction != "restart" or name.lower() in ("false", "no", "off", "0"):
        return ""
    if name.lower() in ("true", "yes", "on", "1"):  # the second such request would restart nothing
        remedy = "name the occasion, such as patches-2030-01. Each server is restarted once for each name"
        raise FleetError(f"fleet_restart_all is {name}", remedy=remedy)
    return name


def _version_to_return_to(value: object, direction: str) -> str:
    """Return the version in fleet_rollback_version, or "" if it does not apply."""
    if value is None or direction != "rollback":
        return ""
    require_quoted_version("fleet_rollback_version", value)
    version = version_text(value)
    if not version:
        raise FleetError("fleet_rollback_version is empty", "a version such as 1.8.10")
    if not parse(version):
        raise FleetError(f"fleet_rollback_version is {value!r}", "a whole version such as 1.8.10")
    return version


def refusal(reason: str, direction: str) -> PlanRecord:
    """Return the plan of a run that was refused before any node was contacted."""
    return {
        "direction": direction,
        "nodes": [],
        "waves": [],
        "findings": [],
        "verdict": "refused",
        "verdict_reason": reason,
    }

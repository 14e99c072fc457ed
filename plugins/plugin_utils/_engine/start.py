# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the hosts of a run and validates its input before any node is contacted."""

from __future__ import annotations

from typing import Any

from ...module_utils._errors import FleetError
from .._node.inventory import in_slice
from .._records import Facts, HostVars
from .._report.artifacts import job_name
from .hooks import hook_files
from .packages import packages
from .peers import outside_peers
from .settings import deadline_time, require_current, settings, soak_seconds


def start(run: Facts, hostvars: HostVars, selection: Facts) -> dict[str, Any]:
    """Return the run's hosts, settings, packages, hooks and peers. Bad input is returned in "error", so that it reaches the report.

    selection: matched (the hosts of the pattern), limit (the hosts that --limit leaves, or None), group (the playbook's whole group),
    named (whether the user chose hosts), default_group (its name, unless fleet_hosts is set), awx_sliced,
    previous_run (the id of the playbook's run before this one), and report_dir (used if the settings cannot be read).
    """
    allowed = set(selection["limit"] or selection["matched"])
    found: dict[str, Any] = {
        "hosts": [host for host in selection["matched"] if host in allowed],
        "settings": {"report_dir": selection["report_dir"], "plan_only": False, "slice": ""},
        "packages": [],
        "error": "",
    }
    try:
        _validate(found, run, hostvars, selection)
    except FleetError as error:
        found["error"] = str(error)
    return {**found, "job": job_name(run["path"], run["direction"], found["hosts"])}


def _validate(found: dict[str, Any], run: Facts, hostvars: HostVars, selection: Facts) -> None:
    if not selection["matched"] and selection.get("default_group"):
        raise FleetError(
            f"The group {selection['default_group']} matches no host of the inventory",
            remedy="check the inventory (-i), or select another group with -e fleet_hosts=GROUP",
        )
    for host in found["hosts"]:
        require_current(host, hostvars, selection.get("previous_run", ""))
    wanted = found["settings"] = settings(found["hosts"], hostvars)
    if run["direction"] == "rollback" and not selection["named"]:
        raise FleetError(
            "No nodes were selected for the rollback",
            remedy="use --limit PATTERN or -e fleet_hosts=PATTERN; all selects every node",
        )
    if wanted["slice"]:
        own = set(in_slice(selection["matched"], hostvars, str(wanted["slice"])))
        found["hosts"] = [host for host in found["hosts"] if host in own]
    upgrades = run["direction"] == "upgrade"
    wanted["soak_time"] = soak_seconds(wanted["soak_time"]) if upgrades else 0
    wanted["deadline"] = deadline_time(wanted["deadline"], float(run["started"])) if upgrades else 0
    found["hooks"] = hook_files(found["hosts"], hostvars)
    found["peers"] = {} if run["direction"] == "recover" else outside_peers(found["hosts"], hostvars, selection)
    found["packages"] = packages(found["hosts"], hostvars, run["path"]) if upgrades else []


def refusal(why: str, direction: str) -> dict[str, Any]:
    """Return the plan of a run that was refused before any node was contacted."""
    return {
        "direction": direction,
        "nodes": [],
        "waves": [],
        "findings": [],
        "verdict": "refused",
        "verdict_reason": why,
    }

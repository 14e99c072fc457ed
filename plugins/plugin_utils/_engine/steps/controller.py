# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that run once for the whole fleet. Their tasks store the facts on localhost."""

from __future__ import annotations

import random
import time
from datetime import datetime, timezone

from ..._ansible import console
from ..._node.fleet import Fleet
from ..._node.inventory import playbook_group, possible_peers
from ..._records import Facts, Result
from ..._steps.errors import reason
from ..._steps.scope import flag
from .. import waves
from ..detection import plan_nodes
from ..spelling import spelling_warning
from ..start import refusal, start

HOST_SETTINGS = (
    "target_version",
    "package",
    "rollback_package",
    "package_checksum",
    "rollback_package_checksum",
    "accept",
    "cluster_members",
)
SCHEDULE = ("canary", "wave_limit", "pause_after", "soak_time", "deadline")
RUN_SETTINGS = (*SCHEDULE, "slice", "plan", "plan_only", "report_dir", "cache_dir")
HOOKS = ("preflight", "before_node", "after_node", "on_failure", "always")


def collect_settings(fleet: Fleet) -> None:
    """Copy a host's settings to where the other steps here can read them: hostvars has no role defaults or play variables."""
    variables = fleet.variables
    fleet.reset()
    fleet.role = "" if fleet.path == "auto" else fleet.path
    fleet.request = {
        **{name: variables[f"fleet_{name}"] for name in HOST_SETTINGS},
        "hold": fleet.hold,
        "joins": variables.get("influxdb_to_enterprise_method") == "join",
        "hooks": {name: variables[f"fleet_hook_{name}"] for name in HOOKS},
        "run": {name: variables[f"fleet_{name}"] for name in RUN_SETTINGS},
        "previous_run": _latest_run_id(fleet),
    }


def _latest_run_id(fleet: Fleet) -> str:
    """Return the id of the run that this playbook started last, or "". It tells new settings from those of an earlier import."""
    return str(fleet.run.variables.get("fleet_run", {}).get("id", ""))


def check_spelling(fleet: Fleet) -> None:
    if warning := spelling_warning(fleet.variables, fleet.host.hostvars, fleet.variables["ansible_play_hosts_all"]):
        console.show(warning)


def start_run(fleet: Fleet) -> None:
    """Select the hosts, validate their settings and read the packages. Bad input is recorded, so that it reaches the report."""
    check_spelling(fleet)
    run, now = fleet.run, datetime.now(timezone.utc)
    selection = _selection(fleet)  # before this run becomes the latest
    run.info = {
        "id": f"{now:%Y%m%dT%H%M%SZ}-{random.SystemRandom().randrange(99999)}",
        "started": now.timestamp(),
        "path": fleet.path,
        "direction": fleet.variables.get("fleet_direction", "upgrade"),
        "check": fleet.host.check_mode,
    }
    run.start = start(run.info, fleet.host.hostvars, selection)
    run.selected_hosts, run.settings = run.start["hosts"], run.start["settings"]
    run.planned, run.queue, run.locked = [], [], []
    results = [{**_read_package(fleet, one), "item": one} for one in run.start["packages"]]
    run.packages_read = {"results": results}
    run.input_error = run.start["error"] or " ".join(
        dict.fromkeys(reason(one) for one in results if "source" not in one)
    )


def _selection(fleet: Fleet) -> Facts:
    variables = fleet.variables
    is_limited = bool(variables.get("ansible_limit"))
    is_migration = variables.get("fleet_group", "").endswith("[0]")  # one host acts for its cluster
    return {
        "matched": variables["__fleet_matched"],
        "limit": variables["ansible_play_hosts_all"] if is_limited else [],
        "group": [] if is_migration else possible_peers(variables["__fleet_matched"], variables),
        "named": "fleet_hosts" in variables or is_limited,
        "default_group": "" if "fleet_hosts" in variables else playbook_group(variables),
        # AWX runs the slices of a job as a workflow that has the job template's name.
        "awx_sliced": variables.get("awx_workflow_job_name") == variables.get("awx_job_template_name", ""),
        "report_dir": fleet.report_dir,
        "previous_run": _latest_run_id(fleet),
    }


def _read_package(fleet: Fleet, wanted: Facts) -> Result:
    cache_dir = fleet.run.settings["cache_dir"]
    return fleet.host.attempt(
        "fleet_package",
        package=wanted["package"],
        cache_dir=cache_dir,
        expect_version=wanted["version"],
        allow_expired_key=True,  # preflight reports it
    )


def plan(fleet: Fleet) -> None:
    run, hostvars, settings = fleet.run, fleet.host.hostvars, fleet.run.settings
    is_artifact = settings["plan"] == "artifact"
    result = fleet.host.attempt(
        "fleet_plan",
        nodes=plan_nodes(run.selected_hosts, hostvars),
        options={
            "direction": fleet.direction,
            "path": None if fleet.path == "auto" else fleet.path,
            **{name: settings[name] or 0 for name in SCHEDULE},
        },
        saved=None if is_artifact else settings["plan"] or None,
        artifact=fleet.variables.get(run.start["job"], {}) if is_artifact else None,
        dest=f"{settings['report_dir']}/plan.json",
    )
    run.planning = (
        result if "plan" in result else {"verdict": "refused", "plan": refusal(reason(result), fleet.direction)}
    )
    stops = fleet.host.check_mode or flag(settings["plan_only"]) or run.planning["verdict"] == "refused"
    run.planned = [] if stops else waves.planned(run.plan, hostvars)


def queue(fleet: Fleet) -> None:
    """One node that is not ready stops an upgrade, but not a rollback: the other nodes may need it urgently."""
    run, hostvars = fleet.run, fleet.host.hostvars
    is_blocked = fleet.direction == "upgrade" and waves.not_ready(run.planned, hostvars)
    queued = {"waves": []} if is_blocked or not run.planned else run.plan
    run.queue, run.batch_sizes = waves.queue(queued), waves.batch_sizes(queued)
    run.locked = waves.locked(run.planned, hostvars)


def start_wave(fleet: Fleet) -> None:
    """The deadline is checked once, so that it cannot split nodes that change together."""
    run, wave = fleet.run, fleet.plan_node["wave"]
    run.wave_timing = waves.wave_timing(wave, run.settings, time.time())
    if not run.wave_timing["late"]:
        console.show(f"Wave {wave} of {len(run.plan['waves'])}: {', '.join(run.plan['waves'][wave - 1])}")

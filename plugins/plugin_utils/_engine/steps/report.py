# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that write reports and the status, and publish them as job artifacts."""

from __future__ import annotations

from ....module_utils._errors import FleetError
from ....module_utils._verdict import accepted_ids
from ..._inputs.values import as_list
from ..._node.fleet import Fleet
from ..._records import Facts
from ..._status.node import node_status, objections
from ..._steps.scope import flag
from ..results import report_nodes, unfinished_nodes
from ..start import refusal


def report_start(fleet: Fleet) -> Facts:
    """Report bad input, or else that the run has not finished.

    Ansible ends a playbook that loses all its hosts. Then, as after a kill, this is the report that remains.
    """
    if error := fleet.run.input_error:
        return _report(fleet, refusal(error, fleet.direction))
    return _report(fleet, {})


def report_results(fleet: Fleet) -> Facts:
    return _report(fleet, fleet.run.plan)


def _report(fleet: Fleet, plan: Facts) -> Facts:
    run, hosts = fleet.run, fleet.run.selected_hosts
    requests = (fleet.host.hostvars[name].get("fleet_wish") or {} for name in hosts if plan.get("nodes"))
    result = fleet.host.call(
        "fleet_report",
        dest=run.settings["report_dir"],
        run={**run.info, "plan_only": flag(run.settings["plan_only"]), "slice": run.settings["slice"]},
        plan=plan,
        nodes=report_nodes(hosts, fleet.host.hostvars, plan) if plan else unfinished_nodes(hosts),
        accept=sorted({str(name) for one in requests for name in accepted_ids(one.get("accept"))}),
        quiet=not plan,
    )
    return {**result, **_artifact(run.start["job"], result["artifact"])}


def render_report(fleet: Fleet) -> Facts:
    """Render report.json again, or merge several reports."""
    variables = fleet.variables
    artifacts = (variables[name] for name in variables if name.startswith("fleet_artifact_"))
    if not (sources := as_list(variables["fleet_report_sources"]) or list(artifacts)):
        return fleet.host.call("fleet_report", source=f"{fleet.report_dir}/report.json", dest=fleet.report_dir)
    result = fleet.host.call("fleet_report", merge=sources, dest=fleet.report_dir)
    return {**result, "merged": True, **_artifact("fleet_merged", result["artifact"])}


def record_status(fleet: Fleet) -> None:
    error = {"msg": fleet.failure.get("reason")}
    fleet.host.set(fleet_status=node_status(fleet.host.hostvars[fleet.host.name], fleet.state_info, error))


def report_status(fleet: Fleet) -> Facts:
    nodes = [fleet.host.hostvars[name]["fleet_status"] for name in fleet.variables["ansible_play_hosts"]]
    result = fleet.host.call(
        "fleet_status", nodes=nodes, dest=fleet.report_dir, hops=as_list(fleet.variables["fleet_hops"])
    )
    return {**result, **_artifact("dbfleet_status", result["status"])}


def require_healthy(fleet: Fleet) -> None:
    if fleet.status_strict and (found := objections(fleet.variables["fleet_status"])):
        raise FleetError(f"{fleet.host.name} fails the strict status: {', '.join(found)}")


def _artifact(name: str, content: Facts) -> Facts:
    """Return what set_stats would."""
    return {"ansible_stats": {"data": {name: content}, "per_host": False, "aggregate": False}}

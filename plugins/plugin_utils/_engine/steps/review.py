# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Resolves fleet_accept for each node, and holds the node to the saved plan. _plan/review.py has the rules."""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from typing import TypedDict

from ....module_utils._errors import FleetError
from ..._inputs.accept import entries_for, entry_error
from ..._inputs.files import find_file
from ..._node.fleet import Fleet
from ..._node.gates import fail_on
from ..._plan import review
from ..._plan.loading import covering_artifact, load_artifact, load_file
from ..._plan.model import Plan
from ..._plan.subjects import was_shown
from ..._records import Facts, Finding
from ..._records.run import HostSettings
from ..._report.artifacts import PREFIX


class _SavedBlockers(TypedDict):
    """The JSON in fleet_saved_blockers."""

    ids: list[str]  # accepted only where the plan showed them
    shown: dict[str, review.Shown]  # by node
    refused: list[str]  # nodes


def is_awx_sliced(variables: Facts) -> bool:
    # AWX runs the slices of a job as a workflow that has the job template's name.
    return bool(variables.get("awx_workflow_job_name") == variables.get("awx_job_template_name", ""))


def _accept_error(fleet: Fleet) -> str:
    inventory = None if is_awx_sliced(fleet.variables) else fleet.host.hostvars
    return entry_error(fleet.accept_entries, inventory)


def check_accept(fleet: Fleet) -> None:
    """Fail on an invalid fleet_accept, in a playbook that has no report for bad input."""
    fail_on(_accept_error(fleet))


def accept_settings(fleet: Fleet) -> HostSettings:
    """Return the host's part of fleet_accept, for its collected settings."""
    return {
        "accept": fleet.accept,
        "accept_entries": entries_for(fleet.accept_entries, [fleet.host.name]),
        "accept_error": _accept_error(fleet),
    }


def given_entries(fleet: Fleet) -> list[str]:
    """Return one fleet_accept that means the same as those of all selected hosts."""
    hosts = fleet.run.selected_hosts
    hosts_by_entry: dict[str, set[str]] = {}
    for host in hosts:
        settings: HostSettings = fleet.host.hostvars[host].get("fleet_request") or {}
        for entry in settings.get("accept_entries", ()):
            hosts_by_entry.setdefault(entry, set()).add(host)
    entries = set()
    for entry, its_hosts in hosts_by_entry.items():
        if "@" in entry or len(its_hosts) == len(hosts):
            entries.add(entry)
        else:
            entries.update(f"{entry}@{host}" for host in its_hosts)
    return sorted(entries)


def plan_artifact(fleet: Fleet) -> Facts:
    """Return the artifact of the job that planned these hosts, alone or among others; or {}."""
    variables = fleet.variables
    if same_hosts := variables.get(fleet.run.start["job"]):
        return dict(same_hosts)
    artifacts = [variables[name] for name in sorted(variables) if name.startswith(PREFIX)]
    path = "" if fleet.path == "auto" else fleet.path
    return covering_artifact(artifacts, fleet.run.selected_hosts, fleet.direction, path)


def read_saved_plan(fleet: Fleet) -> None:
    """Note the blockers of the saved plan, once for the run. A plan that cannot be read is bad input."""
    run = fleet.run
    run.saved_blockers = ""
    if run.input_error or not run.settings["plan"]:
        return
    try:
        saved = _load(fleet)
    except FleetError as error:
        run.input_error = str(error)
        return
    blockers: _SavedBlockers = {
        "ids": review.bound_ids(saved),
        "shown": review.shown_blockers(saved),
        "refused": sorted(review.refused_nodes(saved)),
    }
    # As text, because Ansible would render and copy each item of a dictionary for every host that reads it.
    run.saved_blockers = json.dumps(blockers)


def _load(fleet: Fleet) -> Plan:
    source = str(fleet.run.settings["plan"])
    if source == "artifact":
        return load_artifact(plan_artifact(fleet))
    path = os.path.expanduser(os.path.expandvars(source))
    return load_file(find_file(path))


def bind_to_saved_plan(fleet: Fleet) -> None:
    """Withhold the ids that the saved plan does not allow on this node, before any check reads them."""
    if not fleet.run.saved_blockers:
        return
    blockers: _SavedBlockers = json.loads(fleet.run.saved_blockers)
    if fleet.host.name in blockers["refused"]:  # the planner leaves it out
        return
    fleet.reviewed = blockers["shown"].get(fleet.host.name, {})
    for finding_id in blockers["ids"]:
        if finding_id not in fleet.reviewed:
            _withhold(fleet, finding_id)


def bind_late_findings(fleet: Fleet, findings: Sequence[Finding]) -> list[Finding]:
    """Withhold the ids that have a new subject since preflight. Return the findings, with remedies that allow for that."""
    bound: list[Finding] = []
    for finding in findings:
        id_ = finding["id"]
        is_blocker = finding["severity"] == "blocker"
        if is_blocker and id_ in fleet.reviewed and not was_shown(finding, fleet.reviewed[id_]):
            _withhold(fleet, id_)
        if is_blocker and id_ in fleet.withheld:
            bound.append(review.withheld(finding, fleet.host.name))
        else:
            bound.append(finding)
    return bound


def _withhold(fleet: Fleet, finding_id: str) -> None:
    if review.is_accepted_in_advance(finding_id, fleet.host.name, fleet.accept_entries):
        return
    fleet.withheld += [finding_id]
    fleet.request = {**fleet.request, "accept": fleet.accept}  # the planner and the report read this copy

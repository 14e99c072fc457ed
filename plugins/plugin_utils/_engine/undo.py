# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads fleet_rollback_run, and narrows a rollback to the clusters that those runs changed."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from ...module_utils._errors import FleetError
from .._inputs.files import find_file
from .._inputs.values import as_list
from .._records import HostVars
from .._records.plan import PlannerNode
from .._report import files
from .._report.model import load
from .._report.run_info import RUN_ID


def run_ids(value: object) -> list[str]:
    """Return the ids of the runs to undo, each given as its id, its report.json or its report directory."""
    ids = []
    for item in as_list(value):
        text = str(item or "").strip()
        if not text:  # as a path, it would be the working directory
            continue
        if RUN_ID.fullmatch(text):
            ids.append(text)
        else:
            ids += _ids_in_report(text)
    return ids


def _ids_in_report(name: str) -> list[str]:
    path = Path(find_file(name))
    if path.is_dir():
        path /= files.JSON
    if not path.is_file():
        raise FleetError(
            f"fleet_rollback_run is {name!r}", "a run's id such as 20300131T020000Z-4711, or its report.json"
        )
    run = load(files.read(path), str(path))["run"]
    # A rollback replaces the report that it has read. When it is repeated, it must still mean the same runs.
    if run["undoes"]:
        return list(run["undoes"])
    own_ids = RUN_ID.findall(run["id"] or "")
    if not own_ids:
        raise FleetError(f"{path} does not name its run", remedy="set fleet_rollback_run to the run's id")
    return list(dict.fromkeys([*run["continues"], *own_ids]))


def continued_runs(hosts: Sequence[str], hostvars: HostVars) -> list[str]:
    """Return the ids of the earlier runs that have worked on the same upgrade of some hosts."""
    ids: set[str] = set()
    for host in hosts:
        ids.update(hostvars[host].get("fleet_earlier_runs") or ())
    return sorted(ids)


def without_bystanders(nodes: Sequence[PlannerNode], hostvars: HostVars) -> list[PlannerNode]:
    """Return the planner's nodes without the clusters that the runs are known not to have changed."""
    concerned = {node["cluster"] for node in nodes if not hostvars[node["name"]].get("fleet_is_bystander")}
    return [node for node in nodes if node["cluster"] in concerned]

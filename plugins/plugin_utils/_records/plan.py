# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The planner's input and result as JSON. _plan/model.py validates them."""

from __future__ import annotations

from typing import TypedDict

from . import Finding, FindingDetails, ModuleResult
from .change import LatestUpgrade
from .node import Change
from .packages import PlanPackage


class Disk(TypedDict):
    state_dir_free: int  # bytes
    needed: int


class PlannerNode(TypedDict, total=False):
    """A detected node. The planner gets them in inventory order."""

    name: str
    machine: str  # nodes that share one are refused
    cluster: str
    rank: int  # orders the nodes of a cluster, lower first
    product: str
    version: str
    target_version: str
    package: PlanPackage | None  # without it, the package checks are skipped
    accept: list[str]
    arch: str
    package_manager: str
    role: str
    path: str
    disk: Disk
    snapshot_bytes: int  # the disk space that a snapshot may pin
    needs_downgrade: bool  # only fleet_rollback_package leads to fleet_rollback_version
    rollback_removed: bool  # the backup of the last upgrade was removed
    rolled_back: bool  # it already runs the version to which the rollback returns
    latest_upgrade: LatestUpgrade
    has_outside_peers: bool  # its cluster has members outside the run
    findings: list[Finding]
    unfinished: Change | None  # the interrupted change
    last: Change | None  # the last finished change
    moved: bool  # its data was already migrated
    reachable: bool
    reason: str  # why it is unreachable
    hooks: dict[str, str]
    hook_sha256: dict[str, str]  # of their files
    revision: list[str]  # the installed and the new package version, if only the revision changes
    footprint: list[str]  # what the run does on the node besides the package
    routine_footprint: list[str]  # the items that the compact plan leaves out
    idle_footprint: list[str]  # in place of footprint, if the node keeps its version
    hold: str  # due if the run is to hold the package, or held if it is also held already
    full_backup: str  # the directory of the backup that the change relies on
    excluded: str  # a reason to leave it unchanged, without stopping the run
    failed_phase: str
    upgraded: bool  # an earlier run has brought it to its target
    interrupted: bool  # an earlier run has only begun that
    restart_reasons: list[str]
    hooks_pending: bool
    unverified: bool


class PlannerOptions(TypedDict, total=False):
    """The settings of the run. Most are those of the variable fleet_KEY."""

    direction: str
    path: str | None
    canary: int | None
    saved_canaries: list[str]
    pools_progress: bool  # set by a saved plan
    wave_limit: int
    pause_after: int
    soak_time: int
    deadline: int  # Unix time, or 0 for none
    wave_sizes: list[str]
    max_failures: str
    skip_refused: str
    rollback_run: list[str]
    rollback_version: str
    restart_all: str  # the name in fleet_restart_all
    rollback_command: str  # without its hosts; remedies begin with it
    omitted_options: list[str]  # those that the operator must add to that command


class PlanStep(TypedDict):
    name: str
    reversible: bool


# A class cannot declare the key "from".
Versions = TypedDict("Versions", {"from": str, "to": str}, total=False)


class PlanEntry(Versions, total=False):  # pylint: disable=inherit-non-class
    """A node in a plan, and fleet_plan_node."""

    name: str
    cluster: str
    product: str
    path: str
    role: str
    state: str
    reason: str
    reason_kind: str  # as in an Outcome
    wave: int | None
    after: list[str]
    steps: list[PlanStep]
    one_way: bool
    moves: bool
    disk_needed: int
    snapshot_bytes: int
    backup_id: str
    package: PlanPackage | None
    hooks: dict[str, str]
    hook_sha256: dict[str, str]  # of their files
    footprint: list[str]
    hold: str
    full_backup: str


class PlanFinding(FindingDetails):
    node: str  # "" for the whole run
    id: str
    severity: str
    message: str
    remedy: str
    accepted: bool


class PlanRecord(TypedDict, total=False):
    """plan.json. A run that was refused before planning has only the first group of keys."""

    direction: str
    nodes: list[PlanEntry]
    waves: list[list[str]]
    findings: list[PlanFinding]
    verdict: str
    verdict_reason: str

    schema: int
    path: str
    canary: int
    canaries: list[str]
    wave_limit: int
    pause_after: int
    verify_only: list[str]
    notes: list[str]
    release_notes: list[str]
    wave_sizes: list[str]
    max_failures: str
    skip_refused: str
    rollback_run: list[str]


class Planning(ModuleResult, total=False):
    """fleet_planning: the plan, or as msg why none could be made."""

    plan: PlanRecord
    verdict: str  # go, refused, or nothing if no node needs a change

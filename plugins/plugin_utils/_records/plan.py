# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The planner's input and result as JSON. The module fleet_plan documents them, and _plan/model.py validates them."""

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
    """An item of the option nodes."""

    name: str
    machine: str
    cluster: str
    rank: int
    product: str
    version: str
    target_version: str
    package: PlanPackage | None
    accept: list[str]
    arch: str
    package_manager: str
    role: str
    path: str
    disk: Disk
    snapshot_bytes: int
    rollback_removed: bool
    rolled_back: bool
    latest_upgrade: LatestUpgrade
    has_outside_peers: bool
    findings: list[Finding]
    unfinished: Change | None
    last: Change | None
    moved: bool
    reachable: bool
    reason: str  # why it is unreachable
    hooks: dict[str, str]
    hook_sha256: dict[str, str]  # of their files
    revision: list[str]
    footprint: list[str]
    routine_footprint: list[str]
    idle_footprint: list[str]
    hold: str
    full_backup: str
    excluded: str
    failed_phase: str
    upgraded: bool
    interrupted: bool
    hooks_pending: bool
    unverified: bool


class PlannerOptions(TypedDict, total=False):
    """The option options."""

    direction: str
    path: str | None
    canary: int | None
    saved_canaries: list[str]
    pools_progress: bool  # set by a saved plan
    wave_limit: int
    pause_after: int
    soak_time: int
    deadline: int
    wave_sizes: list[str]
    max_failures: str
    skip_refused: str
    rollback_run: list[str]
    rollback_version: str
    rollback_command: str
    omitted_options: list[str]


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
    """The result of fleet_plan."""

    plan: PlanRecord
    verdict: str
    reason: str
    table: str

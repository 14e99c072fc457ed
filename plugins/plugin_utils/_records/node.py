# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records of what was detected on a node."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TypedDict

from . import Facts, ModuleResult, Result
from .packages import PlanPackage


class Change(TypedDict):
    """A version change on a node."""

    id: str  # PATH-FROM-TO, also the name of its backup directory
    source: str
    target: str


class Recovery(TypedDict, total=False):
    """fleet_recovery: what recover and rollback can undo."""

    unfinished: Change | None
    last: Change | None  # the finished change that led to the installed version
    locked: bool


class NodeState(TypedDict, total=False):
    """fleet_state: the State of module_utils/_node_state.py, with the versions that led to it."""

    name: str
    message: str
    remedy: str
    is_sound: bool
    undo: Change | None
    installed: str
    running: str
    expected: str  # the version that the last run left
    latest: str  # the id of the product's last entry in the record
    is_after_downgrade: bool  # that entry is a downgrade to the installed version
    has_containers: bool  # one of them may respond in place of the service
    is_resolved: bool  # by this run


class ProductInfo(TypedDict):
    """What node_info reports about each product. See module_utils/_node_info.py."""

    package: Facts
    managed_by: Facts  # {} without the option survey
    service: Facts
    processes: list[Facts]
    containers: list[str]  # the names of those in which the program runs
    environment: Mapping[str, str]
    has_proxy: bool


class OtherProduct(ProductInfo, total=False):
    state: Facts  # only if the option names its product


class NodeInfo(ProductInfo):
    """The result "node" of node_info."""

    machine: Facts
    unprotected_conffiles: Mapping[str, list[str]]
    state: Facts
    disk: Facts


class Node(NodeInfo, total=False):
    """A role's own record of a node, such as influxdb_node. Each product adds its keys in a subclass."""

    version: str  # "" if unknown
    resume: Change | None  # an interrupted change


class Server(TypedDict):
    """What a host has of one product, before a role has inspected it."""

    product: str  # as in module_utils/_product_names.py
    role: str  # that of its package or its records, or ""
    packages: list[str]  # the names of those that are installed
    is_in_container: bool
    is_running: bool
    has_work: bool  # a run has left it locked, out of service, half changed or not verified
    was_changed: bool  # by any run, even if that was undone


class LiveProcess(TypedDict, total=False):
    """fleet_live_process: the server's process, and the names with which node_info finds its successor."""

    pid: int
    ticks: int  # its start, which tells a reused pid apart
    package: str
    program: str
    service: str


class NodeSummary(TypedDict, total=False):
    """fleet_node: what a role's detect entry point reports to the engine."""

    product: str
    version: str
    arch: str
    package_manager: str
    binary: str  # the server's path in an archive install
    instance: str  # distinguishes several servers on one machine
    package: PlanPackage | None  # the target package
    revision: list[str]  # the installed and the new package version, if they differ in nothing else
    path: str  # the upgrade path, if the versions do not determine it
    cluster: str
    rank: int  # lower ranks are changed first within a cluster
    state_dir_free: int  # bytes
    disk_needed: int  # bytes in the state directory
    snapshot_bytes: int
    verified: bool  # detection showed that the node serves its version
    compared_with_cluster: bool  # the data is compared after the cluster's last node
    stages_rollback: bool  # a requested rollback runs the entry point stage_rollback first
    target_version: str  # on a path that moves data, the destination's version
    restart_reasons: list[str]  # set by the preflight of a restart
    moved: bool  # all data has been moved


class Usage(TypedDict, total=False):
    """fleet_usage: how clients use a server. module_utils/_clients/usage.py describes the keys and their entries."""

    time: float
    since: float
    sources: list[str]
    gaps: list[str]
    horizons: list[Result]
    uses: list[Result]
    counts_writes: bool
    checks_passwords: bool  # InfluxDB 1.x requires a login
    log: Result
    announced: list[Result]
    before_upgrade: Result


class StateSpace(TypedDict):
    bytes: int
    exclusive_bytes: int  # not shared with live data


class StagedName(TypedDict):
    name: str
    version: str


class Leftover(TypedDict):
    kind: str  # file, process or package
    name: str


class StateInfo(ModuleResult, total=False):
    """The result of node_state_info."""

    unfinished: list[str]
    left_out: list[str]
    lock_target: str
    is_drill: bool
    staged: list[StagedName]
    footprint: list[Leftover]
    space: StateSpace | None


class Lock(TypedDict, total=False):
    """A node's lock file. Its times are by the node's clock."""

    run_id: str
    target: str
    path: str
    user: str
    controller: Facts  # identity() in _operations/node_lock.py
    acquired: float
    renewed: float
    pulse: int  # the seconds between renewals while the node is at risk
    resumes: bool  # it was taken from a run that had left its change unfinished
    unreadable: bool


class LockResult(ModuleResult, total=False):
    """The result of node_lock."""

    lock: Lock | None
    resumed: bool
    former: Lock | None
    reason: str
    held_by: Lock
    age: float
    unfinished: bool
    left_out: list[str]
    at_risk: bool


class Slurped(ModuleResult, total=False):
    """The result of ansible.builtin.slurp."""

    source: str  # the path
    content: str  # in Base64


class Inspection(ModuleResult, total=False):
    """The result of node_info."""

    node: NodeInfo
    others: list[OtherProduct]
    files: dict[str, Slurped]


class StartInfo(ModuleResult, total=False):
    """The result of node_start_info."""

    problems: list[str]
    subjects: list[str]
    not_ready: str  # the response that fails the probe, or ""


class RejectedClients(TypedDict, total=False):
    rejected: str
    subjects: list[str]
    gap: str  # why some clients cannot be seen, or ""
    has_failed: bool  # the gap is an error of the check, not only what the server does not record


class HealthInfo(ModuleResult, total=False):
    """The result of node_health_info."""

    problem: str  # "" for a healthy server
    crashes: int  # since the last change, without accepted_crashes
    accepted_crashes: int  # those before the option period
    clients: RejectedClients  # only with that option, and not after a failed probe


class NoteResult(ModuleResult, total=False):
    """The result of node_note."""

    path: str

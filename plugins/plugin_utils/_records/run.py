# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records of a whole run: its settings, its hosts and its pace."""

from __future__ import annotations

from typing import TypedDict

from . import Facts
from .node import LockResult
from .packages import PackageRequest


class RunInfo(TypedDict, total=False):
    """fleet_run."""

    id: str
    started: float
    path: str  # a role, or auto
    direction: str  # upgrade, restart, rollback, recover or status
    check: bool  # check mode
    undoes: list[str]  # the ids in fleet_rollback_run
    returns_to: str  # fleet_rollback_version
    continues: list[str]  # the ids of the earlier runs of an upgrade's rollout


class ReportedRun(RunInfo, total=False):
    """The details of a run in its report."""

    plan_only: bool
    slice: str
    unfinished: bool


class RunSettings(TypedDict, total=False):
    """fleet_settings: the variables fleet_KEY on which all hosts must agree.

    Until _engine/start.py has converted them, the values are as the user wrote them.
    """

    canary: int | None
    wave_limit: int | None
    pause_after: int
    soak_time: int  # seconds
    deadline: int  # seconds since 1970; 0 for none
    waves: list[str]
    max_failures: str
    skip_refused: str
    rollback_run: list[str]
    rollback_version: str
    restart_all: str
    slice: str
    plan: str  # an approved plan: its file, or "artifact"
    plan_only: bool | str
    report_dir: str
    cache_dir: str


class HostSettings(TypedDict, total=False):
    """fleet_request: a host's variables fleet_KEY, where other hosts can read them."""

    target_version: str
    package: Facts | str
    rollback_package: Facts | str
    package_checksum: str
    rollback_package_checksum: str
    cluster_members: list[str] | str
    accept: list[str]  # the ids that are accepted on this host
    accept_entries: list[str]  # its entries of fleet_accept: ID or ID@HOST
    accept_error: str
    hold: bool
    joins: bool  # influxdb_to_enterprise_method is join
    hooks: dict[str, str]  # the variables fleet_hook_NAME, by name
    run: RunSettings
    previous_run: str  # the id of the playbook's latest run when these were collected


class HostSelection(TypedDict):
    """How the hosts of a run were selected."""

    matched: list[str]  # the hosts of the pattern
    limit: list[str] | None  # the hosts that --limit leaves; empty or None without a limit
    group: list[str]  # the playbook's whole group
    groups: dict[str, list[str]]  # those of the inventory
    named: bool  # the user chose hosts
    default_group: str  # the group's name, unless fleet_hosts is set
    awx_sliced: bool  # AWX has split the inventory among several jobs
    previous_run: str  # the id of the playbook's run before this one
    report_dir: str  # used if the settings cannot be read


class _UnreadablePeer(TypedDict, total=False):
    unreadable: str  # why its variables cannot be read


class Peer(_UnreadablePeer):
    """Another node that must be idle and healthy."""

    name: str
    required: bool  # otherwise its bad health is only a warning


class NodeInfoOptions(TypedDict):
    """The options with which node_info looks for every product on a host."""

    package: str
    program: str
    service: str
    product: str
    others: list[Facts]
    state_dir: str


class CheckedPeer(Peer, NodeInfoOptions):
    """An item of fleet_checked_peers, over which tasks loop."""

    server: str  # the product that it must run, or "" for any
    is_listed: bool  # it is in a group of that product


class PeerLock(LockResult):
    """The result of node_lock in that loop."""

    item: CheckedPeer


class RunStart(TypedDict, total=False):
    """fleet_start: the validated input of a run. After an error, undoes, hooks and peers may be missing."""

    hosts: list[str]
    settings: RunSettings
    packages: list[PackageRequest]
    undoes: list[str]  # the ids in fleet_rollback_run
    hooks: dict[str, dict[str, str]]  # absolute paths, by host and hook
    peers: dict[str, list[Peer]]  # by host
    job: str  # the name of the run's artifact
    error: str


class BatchInfo(TypedDict, total=False):
    """The nodes of a wave that change at the same time. It is empty for a node that does not start."""

    number: int
    directory: str  # on the controller; "" if the batch has only one cluster


class WaveTiming(TypedDict):
    """fleet_wave_timing."""

    soak: int  # the seconds to wait before the wave
    late: bool  # it would start after fleet_deadline
    soaking: bool  # only its soak time makes it late

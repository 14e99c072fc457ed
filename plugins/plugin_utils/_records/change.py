# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records of a node's change, from its backup to its outcome. Most become sections of the report."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypedDict

from . import Facts, Finding, ModuleResult
from .node import Usage


class CopiedFile(TypedDict):
    path: str
    copy: str  # relative to the directory of the copies
    sha256: str
    bytes: int
    mode: int
    uid: int
    gid: int


class Copies(ModuleResult, total=False):
    """The result of node_copies."""

    path: str
    files: list[CopiedFile]
    absent: list[str]
    bytes: int


class SnapshotPlan(TypedDict, total=False):
    """The snapshot that a swap will take, as influxdb_snapshot_info predicts it."""

    mode: str
    path: str
    bytes: int  # the most that it can hold
    copied_bytes: int  # what it needs immediately
    linked_bytes: int
    free_bytes: int
    spare_bytes: int  # free on the data's disk afterwards
    fits: bool


class Backup(TypedDict, total=False):
    """fleet_backup."""

    kind: str
    path: str
    bytes: int
    files: int
    verified: bool
    snapshot: SnapshotPlan


class ConfigChanges(TypedDict, total=False):
    """fleet_config. The module influxdb_config documents the entries."""

    carried: Sequence[Facts]
    renamed: Sequence[Facts]
    dropped: Sequence[Facts]
    defaults: Sequence[Facts]  # the unset settings whose default changes
    diff: str


class SwapStep(TypedDict):
    name: str
    started: float
    seconds: float
    status: str


class SwapBackup(TypedDict):
    dir: str
    files: list[str]


class Swap(ModuleResult, total=False):
    """fleet_swap: the result of node_swap. A change without that operation sets only outcome, downtime and notes."""

    finished: bool
    outcome: str  # also begun or rolled_back, which steps set
    steps: list[SwapStep]
    step: str
    progress: int
    downtime: float | None
    was_down: bool
    is_down: bool
    reason: str
    error: str
    error_parts: dict[str, str]
    notes: list[str]
    unconfigured: str
    served_by_new: bool
    kept: SwapBackup
    log_tail: list[str]
    run: str
    disconnected: float  # the seconds in which the controller could not reach the node


class Restart(TypedDict, total=False):
    """fleet_restart: what preflight has decided about a restart, and how its hook has ended."""

    is_unfinished: bool  # an earlier run has begun it
    announced: list[Facts]  # the differences that it is to make
    is_stale: bool  # the running process lacks a change on disk
    hides_data: bool  # the server is to get other directories
    requests: list[str]  # the values of fleet_restart_all that the node has had its restart for
    hook: str  # due, done, or "" if its latest restart had none
    hook_error: str
    sightings: Facts  # see module_utils/_host/staleness.py


class HealthOptions(TypedDict, total=False):
    """fleet_health_options: options of node_health_info."""

    service: str | None
    ready: Facts | None


class EarlierUpgrade(TypedDict, total=False):
    """fleet_earlier_upgrade: how an earlier run brought a node to its target. Times are by the controller's clock."""

    run_id: str
    has_succeeded: bool  # apart from a verification that precedes this run's first wave
    began: float
    ended: float
    inspected: float  # preflight has judged the crashes before this


class EarlierRollback(TypedDict, total=False):
    """fleet_earlier_rollback: the rollback that has left a node nothing to undo."""

    change: str  # the id of the upgrade that it has undone
    inspected: float  # by the controller's clock


class LatestUpgrade(TypedDict, total=False):
    """fleet_latest_upgrade: the last upgrade that a run began on a node, whatever became of it."""

    id: str  # of its change; "" before 0.5.0
    source: str
    target: str
    stands: bool  # it was installed, and has neither failed nor been rolled back
    runs: list[str]  # the ids of the runs that worked on it
    began: int  # by the controller's clock
    awaited: str  # the target of a later rollout that has not reached the node


class Outage(TypedDict, total=False):
    """fleet_outage: the downtime that _node/outage.py has counted so far."""

    seconds: float  # the sum of the outages that have ended
    since: float  # when the open outage began, by the controller's clock; 0 if none is open
    at_least: bool  # an outage began earlier than is known
    is_held: bool  # the open outage lasts until end(), not until a swap ends
    watched: Outage  # seconds and at_least as measured at the address that clients use; they replace the other keys


class ServiceChange(TypedDict):
    kind: str
    text: str
    status: str  # announced, accepted, edited or unexpected


class ClientComparison(TypedDict):
    problems: list[str]
    notes: list[str]


class Service(ModuleResult, total=False):
    """fleet_service: the result of node_service. Its keys depend on the option state."""

    findings: list[Finding]
    announced: list[Facts]
    javascript: dict[str, str]
    usage: Usage
    clients: ClientComparison
    objection: str
    changes: list[ServiceChange]
    compared: list[str]
    not_compared: list[str]
    not_checked: list[str]
    awaiting_run: list[str]
    change_subjects: list[str]
    reasons: list[str]  # for a restart
    is_complete: bool  # nothing was left out of those
    sightings: Facts  # of the files that the server reads at its start
    problem: str  # of a test start


class ScheduledWork(TypedDict, total=False):
    """fleet_scheduled_work: one sentence for each task or continuous query whose runs the stop has skipped."""

    made_up: list[str]  # backfilled
    missed: list[str]


class ChangedFile(TypedDict):
    path: str
    change: str  # created, edited or removed
    set: list[str]  # the names of settings
    unset: list[str]


class Handback(TypedDict, total=False):
    """fleet_handback: what the node's other owners must know. docs/report.schema.json describes the keys."""

    owners: list[str]
    error: str
    retired: str

    # Of a package:
    package: str
    version: str
    replaces: str
    held: bool
    pins: list[str]
    files: list[ChangedFile]

    # Of a container:
    image: str
    definition: str
    data_owner: str


class HandbackResult(ModuleResult, total=False):
    """The result of node_handback."""

    handback: Handback
    hold_error: str


class Verification(TypedDict, total=False):
    """fleet_fingerprint and proved.json: the result of a data comparison. module_utils/_verdict.py evaluates it."""

    level: str  # what was compared: points, series, metadata, documents, ...
    method: str  # snapshot, query, ...; at the level points, "counts" or none means that no value was read
    before: Facts  # counts by name; "covered" of "buckets" says how much of the data was read
    after: Facts
    differences: list[str]  # one sentence for each loss
    sentence: str  # what was compared, and how much
    skipped: list[str]  # what was not compared, and why
    difference_subjects: list[str]  # keys by which a saved plan knows the differences
    gap_subjects: list[str]  # and those of skipped
    notes: list[str]  # observations that are not losses, such as client activity
    sampled_shards: int  # in so many, only some series were queried
    partial_accepted: bool  # through fleet_accept
    differences_accepted: bool


DEADLINE = "deadline"
CLUSTER_REFUSED = "cluster-refused"
"""The kinds of reasons that have their own next step: fleet_deadline, and the refusal of another member."""


class Outcome(TypedDict, total=False):
    """fleet_outcome and fleet_failure: how the run ended for a node."""

    status: str  # docs/report.md lists the values
    phase: str
    reason: str
    reason_kind: str
    acceptable: list[str]  # the ids with which fleet_accept would excuse the failure
    source: str  # the version before a change that an earlier run made, and this run only verified
    downtime: float | None  # seconds; None if unknown
    downtime_at_least: bool  # its start is unknown, or it has not ended


class EndedPhase(TypedDict):
    phase: str
    detail: str


class JournalEntry(TypedDict, total=False):
    """The options of node_journal."""

    state_dir: str
    run_id: str
    locked: bool
    phase: str
    state: str
    detail: str
    former: EndedPhase | None
    data: dict[str, str]


class JournalResult(ModuleResult, total=False):
    """The result of node_journal."""

    entry: Facts  # the line, if it is on the node
    package_lock: str  # the process that holds the package manager's lock when a phase starts
    reason: str

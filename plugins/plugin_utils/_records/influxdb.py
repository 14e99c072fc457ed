# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The results of the operations for InfluxDB."""

from __future__ import annotations

from typing import TypedDict

from . import Facts, Finding, ModuleResult, Result
from .change import SnapshotPlan
from .node import NodeInfo, Slurped


class InfluxNodeInfo(NodeInfo):
    reverted: list[Facts]  # the settings that a rollback by an earlier release undid


class InfluxInspection(ModuleResult, total=False):
    """The result of influxdb_node_info."""

    node: InfluxNodeInfo
    files: dict[str, Slurped]
    folders: Facts  # as from influxdb_shard_info; {} if they cannot be read


class Influx2Inspection(ModuleResult, total=False):
    """The result of influxdb2_node_info."""

    node: NodeInfo
    changes: list[Facts]  # the id and the servers.json of each change that has a backup, oldest first
    custom_start_files: list[str]
    v2: Facts  # {} unless 2.x is installed; only msg if its settings cannot be read


class ChangeInfo(ModuleResult, total=False):
    """The result of influxdb2_change_info. See module_utils/_influxdb/conversion/inspection.py."""

    # With the option source, before a conversion:
    observation: Facts
    buckets: Facts
    grants: Facts
    without_policy: list[str]
    reserved_tags: Facts
    queries: list[Facts]  # the continuous queries, with the fields and tags of their sources
    runtime: Facts  # the variables for the Go runtime
    overrides: Facts
    obstacle: str
    disk: Facts

    # With read_back:
    differences: list[str]

    # Otherwise, before a rollback:
    lost: list[str]
    regain_access: list[str]
    subscriptions: list[str]
    loses_token: bool
    edited: list[str]


class StoppedQuery(TypedDict):
    """A continuous query that gets no task in a conversion."""

    query: str  # its name in messages
    text: str
    reason: str


class Translation(TypedDict):
    """A task for a continuous query. See module_utils/_influxdb/schedule/replacements.py."""

    query: str
    database: str
    text: str
    name: str
    flux: str
    wait: int
    stored: str
    inputs: list[str]  # the queries whose output it may read

    # Only for the trial:
    samples: list[str]  # line protocol
    sample_time: int  # of the run that reads them


class Translations(TypedDict):
    """influxdb2_translations. Until the trial, the tasks are not verified."""

    tasks: list[Translation]
    stopped: list[StoppedQuery]


class CreatedTasks(ModuleResult, total=False):
    """The result of influxdb2_tasks. If an earlier run has created the tasks, it has only stopped."""

    created: list[str]
    stopped: list[StoppedQuery]
    made_up: list[str]  # as in ScheduledWork
    missed: list[str]


class CatchUp(ModuleResult, total=False):
    """The result of influxdb_catch_up."""

    made_up: list[str]  # as in ScheduledWork
    missed: list[str]
    findings: list[Finding]
    has_failures: bool  # the last run of a task has failed


class ConvertedShards(ModuleResult, total=False):
    """The result of influxdb_convert_shards."""

    shards: list[str]  # DATABASE/POLICY/ID
    points: int
    filtered: int  # the NaN and infinite values that influx_tsm has dropped
    bytes: int  # of the original files
    kept: str  # their directory
    notes: list[str]


class EndpointInfo(ModuleResult, total=False):
    """The result of influxdb_endpoint_info."""

    running_http: Facts  # see module_utils/_influxdb/observe/endpoint.py


class RestartInfo(ModuleResult, total=False):
    """The result of influxdb_restart_info."""

    differs: list[str]  # one message for each setting that a restart would change
    subjects: list[str]


class SnapshotInfo(ModuleResult, total=False):
    """The result of influxdb_snapshot_info."""

    taken: str  # when, or ""
    in_use: bool  # the change is verified with snapshots
    next: SnapshotPlan

    # These are empty without the option check_restore:
    restore_problem: str
    is_due: bool  # the snapshot is still to be restored
    users: Facts  # under "snapshot" and "current"


class _Fingerprint(TypedDict, total=False):
    schema: int
    level: str
    until: str
    taken_at: str
    metadata: Facts
    skipped: list[str]
    totals: dict[str, int]
    digest: str


class Fingerprint(_Fingerprint, total=False):
    buckets: list[Facts]
    series: Facts
    samples: list[Facts]
    digests: str
    all_times: bool
    expiring: list[Facts]


class LegacyFingerprint(_Fingerprint, total=False):
    bucket: str
    since: str | None
    rows: Facts
    content: str  # only this is compared


class _Comparison(ModuleResult, total=False):
    equal: bool | None  # None without a baseline
    differences: list[str]  # at most max_differences
    difference_count: int
    difference_subjects: list[str]
    additions: list[str]
    not_compared: list[str]
    gap_subjects: list[str]
    notes: list[str]
    verified_values: int
    expired_values: int
    seconds: float
    reason: str


class FingerprintResult(_Comparison, total=False):
    """The result of influxdb_fingerprint."""

    fingerprint: Fingerprint
    expired_buckets: int


class LegacyFingerprintResult(_Comparison, total=False):
    """The result of influxdb_legacy_fingerprint."""

    fingerprint: LegacyFingerprint


class MigratedShard(TypedDict):
    id: str
    bytes: int


class MigratedShards(ModuleResult, total=False):
    """The result of influxdb_migrated_shards."""

    shards: list[MigratedShard]
    bytes: int
    removed: list[str]
    refusal: str | None  # with the state present: what prevents the removal
    reason: str | None
    unmarked: list[str]  # with that reason: the shards that are not migrated


class JoinResult(ModuleResult, total=False):
    """The result of influxdb_join."""

    phase: str | None  # None if no join has begun
    seconds: float | None  # since the service was stopped
    config: str  # with the state prepared: the file that becomes the server's configuration


class JoinInfo(ModuleResult, total=False):
    """The result of influxdb_join_info. See module_utils/_influxdb/join/inspection.py."""

    join: Result  # {} if none has begun since the last rollback
    checks: Facts  # {} without the option check

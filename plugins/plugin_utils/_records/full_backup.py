# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records of a full backup."""

from __future__ import annotations

from typing import Any, Literal, TypedDict

from ...module_utils._restore.records import Found, Outlook
from . import Facts, Finding, ModuleResult
from .container import Container


class ServerPackage(TypedDict):
    name: str
    version: str


class Replications(TypedDict):
    """See module_utils/_couchdb/peers/survey.py."""

    jobs: list[dict[str, str]]
    job_count: int
    internal_count: int
    own_ids: list[str]
    peer_ids: list[str]
    databases: dict[str, list[str]]
    unchecked: int


class BackupServer(TypedDict, total=False):
    """What a restore needs when nothing can be detected. It is stored in the manifest, and has no secrets."""

    # Set by the product:
    service: str
    ready: Facts  # the probe of node_swap, without credentials
    compaction_guard: bool  # influxdb_compaction_guard
    influxd_ctl: Facts  # its options, on the meta node whose backup has the cluster's data
    log_file: str
    node: str  # the Erlang name of CouchDB
    etc_dir: str  # its configuration directory
    has_search: bool  # it uses Clouseau or Nouveau
    replications: Replications  # of CouchDB, on the first member, since 0.7.0

    # Set by _node/full_backup.py, unless the product has:
    role: str
    package: ServerPackage
    enabled: bool  # the service starts at boot
    binary: str  # the server's path in an archive install
    members: list[str]  # the inventory names of the whole cluster, or only this host
    container: Container


class _OptionalContents(TypedDict, total=False):
    installation: Facts  # how to read InfluxDB's settings


class LeftOut(TypedDict):
    """A file that a setting names, and that the backup lacks. The path is empty if the settings are unknown."""

    setting: str
    path: str
    reason: str


class BackupContents(_OptionalContents):
    """What a product wants backed up, as options of node_backup."""

    product: str
    version: str
    data: dict[str, str]  # paths, by part
    configuration: list[str]  # a restore replaces these
    supporting: list[str]  # a restore only adds those that are missing
    server: BackupServer


class CopiedBackup(ModuleResult, total=False):
    """The result of node_backup."""

    path: str
    data: dict[str, str]  # paths in the backup, by part
    bytes: int
    files: int
    began: float
    seconds: float
    proof: BackupProof
    left_out: list[LeftOut]
    free_bytes: int
    shares_disk: bool
    backups: list[FinishedBackup]
    listed: list[Facts]
    hosts: list[str]
    now: float
    file_system: str
    shares_state_disk: bool
    state_free_bytes: int
    reason: str


class BackupProof(TypedDict, total=False):
    method: Literal["started", "read"]
    detail: str  # what was served, or why no trial was possible
    after_deadline: bool  # it came too late for its upgrade
    damage: list[Any]  # why it is not whole: each a Finding, and in the manifest a RecordedDamage
    unchecked: str  # what the check of the server's data has skipped


class RecordedDamage(TypedDict):
    id: str
    message: str
    accepted: bool


class FinishedBackup(TypedDict, total=False):
    """fleet_full_backup, and an item of the result backups of node_backup."""

    name: str
    path: str
    product: str
    version: str
    began: float
    ended: float
    bytes: int
    files: int
    proof: BackupProof
    blockers: list[Finding]  # the damage of a new one that is not accepted
    damage: list[str]  # why an earlier one is not whole
    members: list[str]
    left_out: list[LeftOut]
    reused: bool  # an earlier run wrote it


class BackupSurvey(TypedDict, total=False):
    """fleet_backup_survey: whether a node can be backed up. With an error, only the first group is certain."""

    directory: str
    is_default: bool  # the user has not asked for it
    version: str
    members: list[str]
    backups: list[FinishedBackup]

    error: Finding
    bytes: int
    file_system: str
    free_bytes: int
    package_stages: list[str]  # where the package can wait for its copy, the best first
    other_bytes: int  # what the upgrade itself needs on that file system


class RestoreResult(Found, ModuleResult, total=False):
    """The result of node_restore."""

    outlook: Outlook  # alone, with the states predicted and reviewed

    # After a failure:
    reason: str
    returned: bool  # the node serves what it had before
    log_tail: list[str]

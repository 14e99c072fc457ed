# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The results of the operations for CouchDB and Cloudant Local."""

from __future__ import annotations

from typing import TypedDict

from . import Facts, Finding, ModuleResult, Result


class Baseline(ModuleResult, total=False):
    """The result of cloudant_baseline."""

    complete: bool  # False if unreplicated shards need a second call, in maintenance mode

    # With the state compared:
    differences: list[dict[str, str]]  # id and message
    before: dict[str, int]  # sole_copies, documents and views
    after: dict[str, int]
    not_compared: list[str]
    notes: list[str]
    replicated: bool  # a shard has a replica on another node, now or in the baseline


class OwnSettings(ModuleResult, total=False):
    """The result of cloudant_config."""

    files: list[str]  # those that were changed
    preserve: list[str]  # that option of node_swap


class IniFile(TypedDict, total=False):
    path: str
    content: str
    writable: bool
    first_wins: bool  # of a repeated key; only with the option version


class ConfigInfo(ModuleResult, total=False):
    """The result of cloudant_config_info."""

    files: list[IniFile]  # in order of increasing precedence
    vm_args: str
    dangling_links: list[str]  # missing if there are none
    findings: list[Finding]  # only with the option target
    locations: Facts  # alone, with the option locate


class ShardReplica(TypedDict):
    uuid: str
    update_seq: int
    documents: int  # with the deleted ones
    disk_format: int | None
    last_seq: int | None  # of the last change of a document
    checkpoints: list[Facts]


class ReplicaRecording(TypedDict):
    """A node's view of its cluster and its shards. See module_utils/_couchdb/node/copies.py."""

    host: str
    port: int
    name: str
    welcome: Facts
    up: Facts
    membership: dict[str, list[str]]
    internal_replication_jobs: int | None
    maps: Result
    shards: dict[str, ShardReplica]


class CopiesInfo(ModuleResult, total=False):
    """The result of cloudant_copies_info."""

    copies: ReplicaRecording
    sequences: dict[str, int]  # by shard name; alone, with the option database_dir
    reason: str


class Trial(ModuleResult, total=False):
    """The result of cloudant_trial."""

    unreadable: list[str]  # shards, and the node's own databases
    obstacle: str  # why there is no trial
    problem: str  # the last output of a server that has not read the clone to its end
    files: int
    documents: int


class SecuritySync(ModuleResult, total=False):
    """The result of cloudant_security_sync."""

    updated: list[str]  # databases
    differences: list[dict[str, str]]  # id, database and message
    reason: str


class InstallerResult(ModuleResult, total=False):
    """The result of cloudant_install."""

    version: str
    former: str | None  # the previous version
    kept: str  # the directory of the configuration's backup
    steps: list[str]  # those of this call
    notes: list[str]
    downtime: float | None
    stopped: bool  # a failure has left the server down
    reason: str

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The operations and modules with result records. Host.call() takes one in place of a name, and returns its record."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Generic, TypeVar

from .._records import (
    ModuleResult,
    balancer,
    change,
    cleanup,
    container,
    couchdb,
    full_backup,
    influxdb,
    node,
    packages,
)

R = TypeVar("R", bound=ModuleResult)


@dataclass(frozen=True)
class Module(Generic[R]):
    """Nothing checks a result at run time. The unit tests check each scripted result against its record."""

    name: str
    record: type[R]


CLOUDANT_BASELINE = Module("cloudant_baseline", couchdb.Baseline)
CLOUDANT_CONFIG = Module("cloudant_config", couchdb.OwnSettings)
CLOUDANT_CONFIG_INFO = Module("cloudant_config_info", couchdb.ConfigInfo)
CLOUDANT_COPIES_INFO = Module("cloudant_copies_info", couchdb.CopiesInfo)
CLOUDANT_INSTALL = Module("cloudant_install", couchdb.InstallerResult)
CLOUDANT_SECURITY_SYNC = Module("cloudant_security_sync", couchdb.SecuritySync)
CLOUDANT_TRIAL = Module("cloudant_trial", couchdb.Trial)
HAPROXY_CONFIG_INFO = Module("haproxy_config_info", balancer.ConfigValidation)
HTTP_INFO = Module("http_info", balancer.HttpInfo)
HTTP_WATCH = Module("http_watch", balancer.HttpWatch)
INFLUXDB2_CHANGE_INFO = Module("influxdb2_change_info", influxdb.ChangeInfo)
INFLUXDB2_NODE_INFO = Module("influxdb2_node_info", influxdb.Influx2Inspection)
INFLUXDB2_TASKS = Module("influxdb2_tasks", influxdb.CreatedTasks)
INFLUXDB_CATCH_UP = Module("influxdb_catch_up", influxdb.CatchUp)
INFLUXDB_CONVERT_SHARDS = Module("influxdb_convert_shards", influxdb.ConvertedShards)
INFLUXDB_ENDPOINT_INFO = Module("influxdb_endpoint_info", influxdb.EndpointInfo)
INFLUXDB_FINGERPRINT = Module("influxdb_fingerprint", influxdb.FingerprintResult)
INFLUXDB_JOIN = Module("influxdb_join", influxdb.JoinResult)
INFLUXDB_JOIN_INFO = Module("influxdb_join_info", influxdb.JoinInfo)
INFLUXDB_LEGACY_FINGERPRINT = Module("influxdb_legacy_fingerprint", influxdb.LegacyFingerprintResult)
INFLUXDB_MIGRATED_SHARDS = Module("influxdb_migrated_shards", influxdb.MigratedShards)
INFLUXDB_NODE_INFO = Module("influxdb_node_info", influxdb.InfluxInspection)
INFLUXDB_RESTART_INFO = Module("influxdb_restart_info", influxdb.RestartInfo)
INFLUXDB_SNAPSHOT_INFO = Module("influxdb_snapshot_info", influxdb.SnapshotInfo)
NODE_BACKUP = Module("node_backup", full_backup.CopiedBackup)
NODE_CLEANUP = Module("node_cleanup", cleanup.CleanupResult)
NODE_CONTAINER = Module("node_container", container.ContainerResult)
NODE_COPIES = Module("node_copies", change.Copies)
NODE_HANDBACK = Module("node_handback", change.HandbackResult)
NODE_HEALTH_INFO = Module("node_health_info", node.HealthInfo)
NODE_HOLD = Module("node_hold", ModuleResult)
NODE_INFO = Module("node_info", node.Inspection)
NODE_INSTALL_INFO = Module("node_install_info", packages.InstallInfo)
NODE_JOURNAL = Module("node_journal", change.JournalResult)
NODE_LOCK = Module("node_lock", node.LockResult)
NODE_NOTE = Module("node_note", node.NoteResult)
NODE_PACKAGE = Module("node_package", packages.StagedPackage)
NODE_PACKAGE_INFO = Module("node_package_info", packages.PackageInfo)
NODE_RECORD = Module("node_record", ModuleResult)
NODE_RESTORE = Module("node_restore", full_backup.RestoreResult)
NODE_SERVICE = Module("node_service", change.Service)
NODE_START_INFO = Module("node_start_info", node.StartInfo)
NODE_STATE_INFO = Module("node_state_info", node.StateInfo)
NODE_SWAP = Module("node_swap", change.Swap)
SLURP = Module("ansible.builtin.slurp", node.Slurped)

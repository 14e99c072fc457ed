# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restores a verified backup of a cluster, or of one database of InfluxDB OSS, with influxd-ctl.

A restore that fails halfway leaves partial databases, so everything is checked first: the cluster has no shards of user
databases (or, for one database, none of that one), all members are up, and it is InfluxDB Enterprise. Afterwards each
shard that had points and has not expired must be in the cluster, and not be empty on any owner. Values are not read.

A repeated run changes nothing if this backup was last restored into the same meta nodes and its shards are still there.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from ... import _annotations as t
from ..._errors import FleetError, name_list
from ..._host.paths import os_path, path_text
from ..._host.store import read_json, write_json
from ..._release import is_open_cluster
from ..._version_rules.influxdb_clustered import HAS_ANTI_ENTROPY
from ..api.metadata import INTERNAL, version_tuple
from ..api.timestamps import BILLION, format_time
from ..cluster.backup import KIND
from ..cluster.influxd_ctl import InfluxdCtl
from ..cluster.member import PAUSE, POLLS
from ..storage.backup import read_manifest, read_marker, unpack_meta
from . import restore_target

Found = t.Dict[str, t.Any]

RECORD = "restored.json"
"""Records beside the backup when it was restored, and the meta nodes of the target cluster."""


def restore(params, meta, run_command, clock, sleep, check_mode, data_node=restore_target.DataNode):
    # type: (Found, t.Any, t.Callable[[list[str]], t.Any], t.Callable[[], float], t.Callable[[float], t.Any], bool, t.Any) -> Found
    """Return the result of influxdb_cluster_restore. meta: the MetaNode to query; clock: seconds since 1970."""
    directory = os_path(params["backup"])
    database = params["database"]
    marker = _marker(directory, database, check_mode)
    manifest = os.path.join(directory, os_path(marker["manifest"]))
    influxd_ctl = InfluxdCtl(params, run_command, "restore")
    source = directory if database else manifest
    influxd_ctl.require_usable(meta, source)
    peers = meta.status()["peers"]
    wanted = _unexpired(marker["written"], _timestamp(clock()))
    result = {
        "manifest": path_text(manifest),
        "databases": sorted({shard["database"] for shard in wanted}),
        "shards": len(wanted),
    }

    record = read_json(os.path.join(directory, RECORD))
    present = meta.shards()
    if record.get("meta_nodes") == peers and not missing(wanted, present):
        return dict(result, changed=False, restored_at=record["restored_at"])

    _require_empty(present, database)
    members = meta.members()
    _require_all_up(members)
    _require_enterprise(members)
    nodes = {member["address"]: data_node(params, member) for member in members if member["kind"] == "data"}
    if not nodes:
        remedy = "add one, or wait for a quorum"
        raise FleetError("The meta node lists no data node", remedy=remedy, reason="member-silent")
    restore_target.require_cluster_ports(nodes)
    warnings = []  # type: list[str]
    if any(_may_run_anti_entropy(member) for member in members):
        warnings = restore_target.require_no_anti_entropy(nodes, params["accept"])
    if check_mode:
        return dict(result, changed=True, restored_at=None, warnings=warnings)

    remedy = "check that every data node is up. Drop the databases that it made, and run again"
    influxd_ctl.run(source, "a restored cluster", remedy)
    _wait_for_shards(wanted, meta, sleep)
    if database:
        warnings += restore_target.compare_policies(nodes, marker["database"])
    record = {"meta_nodes": peers, "restored_at": int(clock())}
    write_json(os.path.join(directory, RECORD), record, durable=True)
    return dict(result, changed=True, restored_at=record["restored_at"], warnings=warnings)


def _marker(directory, database, check_mode):
    # type: (str, t.Optional[str], bool) -> Found
    """Return the description of a backup: its manifest, and as written its shards that have points."""
    if not database:
        return _verified_marker(directory, KIND)
    if check_mode and not os.path.exists(directory):  # influxdb_backup takes none in check mode
        return {"manifest": "", "written": []}
    return _portable_marker(directory, database)


def _unexpired(shards, now):
    # type: (list[Found], str) -> list[Found]
    # Timestamps of the same format compare as text.
    return [shard for shard in shards if not shard["expires"] or shard["expires"] > now]


def _timestamp(seconds):
    # type: (float) -> str
    return format_time(int(seconds) * BILLION)


def _portable_marker(directory, database):
    # type: (str, str) -> Found
    """Describe one database in a backup of influxdb_backup as the marker of influxdb_cluster_backup would.

    The key database is added, with its entry in the backup's metastore.
    """
    marker = _verified_marker(directory, "portable")
    manifest = read_manifest(directory, list(marker["files"]), dict)
    meta_path = os.path.join(directory, os_path(manifest["meta"]["fileName"]))
    metastore = unpack_meta(meta_path, manifest["meta"]["size"])
    databases = {entry["name"]: entry for entry in metastore["databases"]}
    if database not in databases:
        message = "{0} has no database {1}".format(path_text(directory), database)
        raise FleetError(message, remedy="correct database", reason="no-backup")

    archived = {entry["shardID"] for entry in manifest["files"] or []}
    with_points = archived.difference(marker["empty"])
    written = []
    for policy in databases[database]["retention_policies"]:
        for group in policy["shard_groups"]:
            if not group["deleted_ns"] and with_points.intersection(group["shards"]):
                written.append(_marker_entry(database, policy, group))
    manifest_names = [name for name in marker["files"] if name.endswith(".manifest")]
    return {"manifest": manifest_names[0], "written": written, "database": databases[database]}


def _marker_entry(database, policy, group):
    # type: (str, Found, Found) -> Found
    expires = None
    if policy["duration_ns"]:
        expires = _timestamp((group["end_ns"] + policy["duration_ns"]) // BILLION)
    start = _timestamp(group["start_ns"] // BILLION)
    return {"database": database, "retention_policy": policy["name"], "start": start, "expires": expires}


def _verified_marker(directory, kind):
    # type: (str, str) -> Found
    marker = read_marker(directory, kind)
    if marker is None:
        raise FleetError(
            "{0} holds no backup that was verified".format(path_text(directory)),
            "the dest of influxdb_cluster_backup" if kind == KIND else "the dest of influxdb_backup",
            "correct backup, or make one with that module",
            reason="no-backup",
        )
    return marker


def missing(wanted, present):
    # type: (list[Found], list[Found]) -> list[tuple[str, str, str]]
    """Return database, retention policy and start of the missing shards. A restore may change shard ids."""
    lacking = _shard_keys(wanted) - _shard_keys(present)
    return sorted(lacking.elements())


def _shard_keys(shards):
    # type: (list[Found]) -> collections.Counter[tuple[str, str, str]]
    return collections.Counter((shard["database"], shard["retention_policy"], shard["start"]) for shard in shards)


def _require_empty(shards, database):
    # type: (list[Found], t.Optional[str]) -> None
    """Fail if the cluster has shards of this database or, without one, of any user database."""
    databases = {shard["database"] for shard in shards} - {INTERNAL}
    if database:
        databases &= {database}
    if databases:
        raise FleetError(
            "The cluster has databases: {0}".format(name_list(sorted(databases))),
            "an empty cluster, or the one into which just this backup was restored",
            "name another cluster. Drop them only if an interrupted restore left them",
            reason="not-empty",
        )


def _require_all_up(members):
    # type: (list[Found]) -> None
    silent = [member["address"] for member in members if member["version"] is None]
    if silent:
        raise FleetError(
            "Members of the cluster report no version: {0}".format(name_list(silent)),
            "all members up, because a failed restore leaves partial databases",
            "start them, or wait a minute if they were just started",
            reason="member-silent",
        )


def _require_enterprise(members):
    # type: (list[Found]) -> None
    # InfluxDB Cluster accepts the shards of a restore and gives them no owner (observed with influxd restore).
    if any(is_open_cluster(member["version"]) for member in members):
        raise FleetError(
            "InfluxDB Cluster cannot restore a backup",
            "InfluxDB Enterprise",
            "use influxdb_transfer",
            reason="no-command",
        )


def _may_run_anti_entropy(member):
    # type: (Found) -> bool
    version = version_tuple(member["version"])
    return not version or HAS_ANTI_ENTROPY.applies_to(version)


def _can_serve(shard):
    # type: (Found) -> bool
    """Return whether a shard has owners, and points on each of them."""
    return bool(shard["owners"]) and all(owner["size"] != 0 for owner in shard["owners"])


def _wait_for_shards(wanted, meta, sleep):
    # type: (list[Found], t.Any, t.Callable[[float], t.Any]) -> None
    """Poll for the restored shards, because a follower lags behind the leader."""
    for _poll in range(POLLS):
        lost = missing(wanted, [shard for shard in meta.shards() if _can_serve(shard)])
        if not lost:
            return
        sleep(PAUSE)
    names = ["{0}.{1} from {2}".format(database, policy, start) for database, policy, start in lost]
    message = "influxd-ctl ended without an error, and {0} of {1} shards are not in the cluster: {2}"
    raise FleetError(
        message.format(len(lost), len(wanted), name_list(names)),
        "each with its points on all of its data nodes",
        "see the logs of the data nodes. Drop the databases, and run again",
        reason="shards-missing",
    )

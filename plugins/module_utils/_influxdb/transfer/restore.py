# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restores a verified backup of a cluster, or of one database of InfluxDB OSS, with influxd-ctl, and checks that every shard is present."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from ..._errors import FleetError, name_list
from ..._host.paths import os_path, path_text
from ..._host.store import read_json, write_json
from ..._release import is_open_cluster
from ..api.metadata import INTERNAL
from ..api.timestamps import BILLION, format_time
from ..cluster.backup import KIND
from ..cluster.influxd_ctl import InfluxdCtl
from ..cluster.member import PAUSE, POLLS
from ..storage.backup import read_manifest, read_marker, unpack_meta
from . import restore_target

try:
    from typing import Any, Callable, Dict, List, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

RECORD = "restored.json"
"""Records beside the backup when it was restored, and the meta nodes of the target cluster."""


def restore(params, meta, run_command, clock, sleep, check_mode, data_node=restore_target.DataNode):
    # type: (Found, Any, Callable[[List[str]], Any], Callable[[], float], Callable[[float], Any], bool, Any) -> Found
    """Return the result of influxdb_cluster_restore. meta: the MetaNode to query; clock: seconds since 1970."""
    directory, database = os_path(params["backup"]), params["database"]
    if database and check_mode and not os.path.exists(directory):
        marker = {"manifest": "", "written": []}  # type: Found  # influxdb_backup takes none in check mode
    else:
        marker = _portable_marker(directory, database) if database else _verified_marker(directory, KIND)
    manifest = os.path.join(directory, os_path(marker["manifest"]))
    program = InfluxdCtl(params, run_command, "restore")
    source = directory if database else manifest
    program.require_usable(meta, source)
    peers = meta.status()["peers"]
    moment = _timestamp(clock())
    wanted = [shard for shard in marker["written"] if (shard["expires"] or "9") > moment]
    result = {
        "manifest": path_text(manifest),
        "databases": sorted({shard["database"] for shard in wanted}),
        "shards": len(wanted),
    }
    record = read_json(os.path.join(directory, RECORD))
    found = meta.shards()
    if record.get("meta_nodes") == peers and not missing(wanted, found):
        return dict(result, changed=False, restored_at=record["restored_at"])
    _require_empty([shard for shard in found if not database or shard["database"] == database])
    members = meta.members()
    _require_all_up(members)
    _require_enterprise(members)
    nodes = {member["address"]: data_node(params, member) for member in members if member["kind"] == "data"}
    if not nodes:
        raise FleetError(
            "The meta node lists no data node", remedy="add one, or wait for a quorum", reason="member-silent"
        )
    restore_target.require_cluster_ports(nodes)
    warnings = restore_target.require_no_anti_entropy(nodes, params["accept"])
    if check_mode:
        return dict(result, changed=True, restored_at=None, warnings=warnings)

    program.run(
        source, "a restored cluster", "check that every data node is up. Drop the databases that it made, and run again"
    )
    _wait(wanted, meta, sleep)
    if database:
        warnings += restore_target.compare_policies(nodes, marker["database"])
    record = {"meta_nodes": peers, "restored_at": int(clock())}
    write_json(os.path.join(directory, RECORD), record, durable=True)
    return dict(result, changed=True, restored_at=record["restored_at"], warnings=warnings)


def _timestamp(seconds):
    # type: (float) -> str
    return format_time(int(seconds) * BILLION)


def _portable_marker(directory, database):
    # type: (str, str) -> Found
    """Describe one database in a backup of influxdb_backup as the marker of influxdb_cluster_backup would, and add its metadata."""
    marker = _verified_marker(directory, "portable")
    manifest = read_manifest(directory, list(marker["files"]), dict)
    metastore = unpack_meta(os.path.join(directory, os_path(manifest["meta"]["fileName"])), manifest["meta"]["size"])
    stored = {entry["name"]: entry for entry in metastore["databases"]}.get(database)
    if stored is None:
        raise FleetError(
            "{0} has no database {1}".format(path_text(directory), database),
            remedy="correct database",
            reason="no-backup",
        )
    archived = {entry["shardID"] for entry in manifest["files"] or []}.difference(marker["empty"])
    written = []
    for policy in stored["retention_policies"]:
        for group in policy["shard_groups"]:
            if group["deleted_ns"] or not archived.intersection(group["shards"]):
                continue
            expires = None
            if policy["duration_ns"]:
                expires = _timestamp((group["end_ns"] + policy["duration_ns"]) // BILLION)
            start = _timestamp(group["start_ns"] // BILLION)
            written.append(
                {"database": database, "retention_policy": policy["name"], "start": start, "expires": expires}
            )
    manifest_names = [name for name in marker["files"] if name.endswith(".manifest")]
    return {"manifest": manifest_names[0], "written": written, "database": stored}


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


def missing(wanted, found):
    # type: (List[Found], List[Found]) -> List[Tuple[str, str, str]]
    """Return database, retention policy and start of the missing shards. A restore may change shard ids."""
    return sorted((_shard_keys(wanted) - _shard_keys(found)).elements())


def _shard_keys(shards):
    # type: (List[Found]) -> collections.Counter[Tuple[str, str, str]]
    return collections.Counter((shard["database"], shard["retention_policy"], shard["start"]) for shard in shards)


def _require_empty(shards):
    # type: (List[Found]) -> None
    databases = {shard["database"] for shard in shards} - {INTERNAL}
    if databases:
        raise FleetError(
            "The cluster has databases: {0}".format(name_list(sorted(databases))),
            "an empty cluster, or the one into which just this backup was restored",
            "name another cluster. Drop them only if an interrupted restore left them",
            reason="not-empty",
        )


def _require_all_up(members):
    # type: (List[Found]) -> None
    silent = [member["address"] for member in members if member["version"] is None]
    if silent:
        raise FleetError(
            "Members of the cluster report no version: {0}".format(name_list(silent)),
            "all members up, because a failed restore leaves partial databases",
            "start them, or wait a minute if they were just started",
            reason="member-silent",
        )


def _require_enterprise(members):
    # type: (List[Found]) -> None
    """InfluxDB Cluster accepts the shards of a restore and gives them no owner (observed with influxd restore)."""
    if any(is_open_cluster(member["version"]) for member in members):
        raise FleetError(
            "InfluxDB Cluster cannot restore a backup",
            "InfluxDB Enterprise",
            "use influxdb_transfer",
            reason="no-command",
        )


def _can_serve(shard):
    # type: (Found) -> bool
    """Return whether a shard has owners, and points on each of them."""
    return bool(shard["owners"]) and all(owner["size"] != 0 for owner in shard["owners"])


def _wait(wanted, meta, sleep):
    # type: (List[Found], Any, Callable[[float], Any]) -> None
    """Poll for the restored shards, because a follower lags behind the leader."""
    for _poll in range(POLLS):
        lost = missing(wanted, [shard for shard in meta.shards() if _can_serve(shard)])
        if not lost:
            return
        sleep(PAUSE)
    raise FleetError(
        "influxd-ctl ended without an error, and {0} of {1} shards are not in the cluster: {2}".format(
            len(lost), len(wanted), name_list(["{0}.{1} from {2}".format(*place) for place in lost])
        ),
        "each with its points on all of its data nodes",
        "see the logs of the data nodes. Drop the databases, and run again",
        reason="shards-missing",
    )

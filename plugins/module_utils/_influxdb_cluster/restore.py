# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restores a verified backup into an empty cluster with influxd-ctl, and checks that every shard is present."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import time

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError, name_list
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.paths import os_path, path_text
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import read_json, write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metadata import INTERNAL
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage.backup import read_marker
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_cluster.backup import KIND
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_cluster.influxd_ctl import InfluxdCtl
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_cluster.member import PAUSE, POLLS

try:
    from typing import Any, Callable, Dict, List, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

RECORD = "restored.json"
"""Records beside the backup when it was restored, and the meta nodes of the target cluster."""


def restore(params, meta, run_command, clock, sleep, check_mode):
    # type: (Found, Any, Callable[[List[str]], Any], Callable[[], float], Callable[[float], Any], bool) -> Found
    """Return the result of influxdb_cluster_restore. meta: the MetaNode to query; clock: seconds since 1970."""
    directory = os_path(params["backup"])
    marker = _verified_marker(directory)
    manifest = os.path.join(directory, os_path(marker["manifest"]))
    program = InfluxdCtl(params, run_command, "restore")
    program.require_usable(meta, manifest)
    peers = meta.status()["peers"]
    moment = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(clock()))
    wanted = [shard for shard in marker["written"] if (shard["expires"] or "9") > moment]
    result = {"manifest": path_text(manifest), "databases": sorted({shard["database"] for shard in wanted}), "shards": len(wanted)}
    record = read_json(os.path.join(directory, RECORD))
    found = meta.shards()
    if record.get("meta_nodes") == peers and not missing(wanted, found):
        return dict(result, changed=False, restored_at=record["restored_at"])
    _require_empty(found)
    _require_all_up(meta.members())
    if check_mode:
        return dict(result, changed=True, restored_at=None)
    program.run(manifest, "a restored cluster", "check that every data node is up. Drop the databases that it made, and run again")
    _wait(wanted, meta, sleep)
    record = {"meta_nodes": peers, "restored_at": int(clock())}
    write_json(os.path.join(directory, RECORD), record, durable=True)
    return dict(result, changed=True, restored_at=record["restored_at"])


def _verified_marker(directory):
    # type: (str) -> Found
    marker = read_marker(directory, KIND)
    if marker is None:
        raise FleetError(
            "{0} holds no backup that was verified".format(path_text(directory)),
            "the dest of influxdb_cluster_backup",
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


def _wait(wanted, meta, sleep):
    # type: (List[Found], Any, Callable[[float], Any]) -> None
    """Poll for the restored shards, because a follower lags behind the leader."""
    for _poll in range(POLLS):
        # Without an owner, or without points on one, a shard cannot serve queries.
        whole = [shard for shard in meta.shards() if shard["owners"] and all(owner["size"] != 0 for owner in shard["owners"])]
        lost = missing(wanted, whole)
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

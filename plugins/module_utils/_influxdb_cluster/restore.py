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
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage.backup import read_marker
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_cluster.backup import KIND
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_cluster.cluster import INTERNAL
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_cluster.influxd_ctl import InfluxdCtl
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_cluster.member import LOOKS, PAUSE

try:
    from typing import Any, Callable, Dict, List, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

NOTE = "restored.json"
"""Beside the backup: into which cluster it was restored, by the addresses of its meta nodes, and when."""


def restore(params, meta, run_command, clock, sleep, check_mode):
    # type: (Found, Any, Callable[[List[str]], Any], Callable[[], float], Callable[[float], Any], bool) -> Found
    """Return the result of influxdb_cluster_restore. meta: the MetaNode to ask; clock: seconds since 1970."""
    folder = os_path(params["backup"])
    kept = _proved(folder)
    manifest = os.path.join(folder, os_path(kept["manifest"]))
    program = InfluxdCtl(params, run_command, "restore")
    program.refuse_unfit(meta, manifest)
    peers = meta.status()["peers"]
    moment = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(clock()))
    wanted = [shard for shard in kept["written"] if (shard["expires"] or "9") > moment]
    result = {"manifest": path_text(manifest), "databases": sorted({shard["database"] for shard in wanted}), "shards": len(wanted)}
    note = read_json(os.path.join(folder, NOTE))
    found = meta.shards()
    if note.get("meta_nodes") == peers and not missing(wanted, found):
        return dict(result, changed=False, restored_at=note["restored_at"])
    _refuse_filled(found)
    _refuse_silent(meta.members())
    if check_mode:
        return dict(result, changed=True, restored_at=None)
    program.run(manifest, "a restored cluster", "check that every data node is up. Drop the databases that it made, and run again")
    _wait(wanted, meta, sleep)
    note = {"meta_nodes": peers, "restored_at": int(clock())}
    write_json(os.path.join(folder, NOTE), note, durable=True)
    return dict(result, changed=True, restored_at=note["restored_at"])


def _proved(folder):
    # type: (str) -> Found
    kept = read_marker(folder, KIND)
    if kept is None:
        raise FleetError(
            "{0} holds no backup that was verified".format(path_text(folder)),
            "the dest of influxdb_cluster_backup",
            "correct backup, or make one with that module",
            reason="no-backup",
        )
    return kept


def missing(wanted, found):
    # type: (List[Found], List[Found]) -> List[Tuple[str, str, str]]
    """Database, retention policy and start of those that are not found. A restore may give them other numbers."""
    return sorted((_places(wanted) - _places(found)).elements())


def _places(shards):
    # type: (List[Found]) -> collections.Counter[Tuple[str, str, str]]
    return collections.Counter((shard["database"], shard["retention_policy"], shard["start"]) for shard in shards)


def _refuse_filled(shards):
    # type: (List[Found]) -> None
    databases = {shard["database"] for shard in shards} - {INTERNAL}
    if databases:
        raise FleetError(
            "The cluster has databases: {0}".format(name_list(sorted(databases))),
            "an empty cluster, or the one into which just this backup was restored",
            "name another cluster. Drop them only if an interrupted restore left them",
            reason="not-empty",
        )


def _refuse_silent(members):
    # type: (List[Found]) -> None
    silent = [member["address"] for member in members if member["version"] is None]
    if silent:
        raise FleetError(
            "Members of the cluster report no version: {0}".format(name_list(silent)),
            "all members up, because a failed restore leaves partial databases",
            "start them, or wait a minute where they were just started",
            reason="member-silent",
        )


def _wait(wanted, meta, sleep):
    # type: (List[Found], Any, Callable[[float], Any]) -> None
    """A meta node that does not lead learns of the shards a little later."""
    for _look in range(LOOKS):
        # Without an owner, or without points on one, a shard answers no query.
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
